// Helpers for rerunning a pass with altered phases and condition reasons (phases-decide-nothing).

#include <cstdint>
#include <memory>
#include <utility>

#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/compare.h"
#include "model/passes/check_context.h"

namespace model {
namespace {

namespace api = lifecycle::api;

constexpr char kOtherReason[] = "SaysSomethingElse";
// Distinguishes these cache keys from the API server's (sim/apiserver/interner.h).
constexpr uint64_t kScrambleRecipe = 0x5C4A;

template <class Conditions>
void ScrambleReasons(Conditions& conditions) {
  for (auto& condition : conditions) condition.set_reason(kOtherReason);
}

template <class Resource>
void ScrambleResource(Resource& resource) {
  ScrambleReasons(*resource.mutable_status()->mutable_conditions());
  const std::string& phase = resource.status().phase();
  if (phase == api::phase::kFailed) return;
  resource.mutable_status()->set_phase(phase == api::phase::kInSync ? api::phase::kPending
                                                                    : api::phase::kInSync);
}

// `change` is a function of the object alone, so each object is rewritten once per run.
template <class T, class Change>
void Rewrite(sim::Entry& entry, sim::Interner& interner, Change change) {
  const base::Hash128 recipe =
      base::Hasher().Int(kScrambleRecipe).Hash(entry.object->exact).Finish();
  sim::Handle rewritten = interner.Recall(recipe);
  if (rewritten == nullptr) {
    auto next = std::make_shared<T>(entry.object->As<T>());
    change(*next);
    rewritten = interner.Intern(entry.object->key.kind, std::move(next));
    interner.Remember(recipe, rewritten);
  }
  entry.object = rewritten;
}

}  // namespace

sim::World Scrambled(const sim::World& world, sim::Interner& interner) {
  sim::World scrambled = world;
  const auto reasons = [](auto& object) {
    ScrambleReasons(*object.mutable_status()->mutable_conditions());
  };
  for (sim::Entry& entry : scrambled.objects) {
    switch (entry.object->key.kind) {
      case api::Kind::kPtahSchema:
        Rewrite<api::PtahSchema>(entry, interner, [](auto& one) { ScrambleResource(one); });
        break;
      case api::Kind::kPtahMigration:
        Rewrite<api::PtahMigration>(entry, interner, [](auto& one) { ScrambleResource(one); });
        break;
      case api::Kind::kPtahSchemaApproval:
        Rewrite<api::PtahSchemaApproval>(entry, interner, reasons);
        break;
      case api::Kind::kPtahMigrationApproval:
        Rewrite<api::PtahMigrationApproval>(entry, interner, reasons);
        break;
      case api::Kind::kJob:
        Rewrite<api::Job>(entry, interner, reasons);
        break;
      default:
        break;
    }
  }
  return scrambled;
}

Conclusion ConclusionOf(const PassRunner& runner, const sim::World& world, PassId id) {
  const PassRecord record = runner.Record(world, id);
  VerdictSet verdicts = VerdictsOfPass(record);
  // Outside a deletion, nothing depends on how soon a spare finalizer goes.
  if (verdicts.Has(Verdict::kFinalizerOff) && !IsDeleting(ContextOfPass(record).start))
    verdicts.Remove(Verdict::kFinalizerOff);
  return {verdicts, record.trace.writes.Has(Write::kJobCleanupSet)};
}

}  // namespace model
