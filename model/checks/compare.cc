#include "model/checks/compare.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/retirement.h"
#include "model/passes/memo.h"
#include "sim/state/world_hooks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
// The first kViewsAll distinct views are all compared, then one in kViewShare.
constexpr size_t kViewsAll = 32;
constexpr uint64_t kViewShare = 16;

}  // namespace

Comparer::Comparer(sim::Interner& interner, const api::Admission& webhook, const PassRunner& runner,
                   const CompareOptions& options)
    : interner_(interner),
      webhook_(webhook),
      runner_(runner),
      digest_(options.digest),
      vary_jobs_(options.vary_jobs),
      vary_in_search_(options.vary_in_search),
      agreed_(options.agreed),
      bare_(interner, {}, sim::WorldHooks()) {}

void Comparer::OfWrite(const SentWrite& write, Findings& findings) {
  Takeover(write, findings);
  Create(write, findings);
}

bool Comparer::IsSampled(const sim::World& world) {
  if (all_) return true;
  const base::Hash128 view = sim::ViewDigest(world, digest_);
  if (views_.size() >= kViewsAll && view.lo % kViewShare != 0) return false;
  return views_.insert({view.hi, view.lo}).second;
}

void Comparer::OfState(const sim::World& world, Findings& findings) {
  CleanupTtls(world, findings);
  if (!IsSampled(world)) return;
  Scramble(world, findings);
  Harvests(world, findings);
}

void Comparer::Scramble(const sim::World& world, Findings& findings) {
  // Losing a retirement reason is an admitted window of such a design, which a scenario explores.
  const auto is_retiring = [](const sim::Entry& entry) {
    return entry.object->key.kind == api::Kind::kPtahSchema &&
           api::HasRetirement(entry.object->As<api::PtahSchema>().status());
  };
  if (!runner_.concessions().has_retirement_record &&
      std::any_of(world.objects.begin(), world.objects.end(), is_retiring)) {
    return;
  }
  for (size_t process = 0; process < world.processes.size(); ++process) {
    if (!world.processes[process].running) continue;
    const sim::World fresh = Stopped(world, process, digest_);
    const sim::World scrambled = Scrambled(fresh, interner_);
    for (size_t work = 0; work < fresh.processes[process].work.size(); ++work) {
      if (!fresh.processes[process].work[work].Reconciles()) continue;
      const Conclusion original = ConclusionOf(runner_, fresh, {process, work});
      const Conclusion other = ConclusionOf(runner_, scrambled, {process, work});
      findings.For("phases-decide-nothing").Expect(original == other, [&] {
        std::string text =
            absl::StrCat(api::ShortName(fresh.processes[process].work[work].resource),
                         ": changing only phases and condition reasons changes the conclusions:");
        for (int verdict = 0; verdict < kVerdictCount; ++verdict) {
          const Verdict one = static_cast<Verdict>(verdict);
          if (original.verdicts.Has(one) == other.verdicts.Has(one)) continue;
          absl::StrAppend(&text, original.verdicts.Has(one) ? " no " : " ", VerdictName(one));
        }
        if (original.cleans != other.cleans) {
          absl::StrAppend(&text, original.cleans ? " no " : " ", "cleanup");
        }
        return text;
      });
    }
  }
}

void CheckDeterminism(PassMemo& memo, Findings& findings) {
  const std::string departure = memo.TakeNondeterminism();
  findings.For(kMemoryIsLostInACrash).Expect(departure.empty(), [&] { return departure; });
}

std::vector<PropertyInfo> RerunInvariants() {
  return {
      {.name = "phases-decide-nothing",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kMisreported,
       .definition = "Phases and condition reasons never determine dispatch, adoption, cleanup, "
                     "release or settlement.",
       .check = "In some states, a pass is rerun with all of them replaced and must reach the "
                "same conclusions and cleanup. `Failed` is preserved because it controls retry "
                "delays."},
      {.name = "memory-is-lost-in-a-crash",
       .level = Level::kInvariant,
       .risk = Risk::kUnforeseen,
       .definition = "A pass depends only on its responses and on the process's `Memory`, which a "
                     "crash discards.",
       .check = "Whenever a cached pass is run again, it makes the same calls after the same "
                "responses. Hidden state, such as a `static` cache, would survive a simulated "
                "crash and invalidate the search, so a violation ends it. `--no-memo` disables "
                "the check."},
  };
}

}  // namespace model
