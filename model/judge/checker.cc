#include "model/judge/checker.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/retake.h"
#include "model/checks/compare.h"
#include "model/checks/queries.h"
#include "model/passes/paused.h"
#include "sim/state/old_crd.h"

namespace model {
namespace {

template <class Context>
struct PlacedHook {
  Property property;
  size_t position;  // In HookNamesOf().
  Hook<Context> hook;
};

// Runs the checks that all properties have in their member `kHooks`. `trace` is null unless they
// are about a call of an entry point.
template <auto kHooks, class Context>
void RunHooks(const Context& context, const Findings& findings, const PassTrace* trace = nullptr) {
  static const auto& hooks = *new auto([] {
    std::vector<PlacedHook<Context>> all;
    for (const PropertyInfo& info : Properties()) {
      size_t position = FirstHookOf(info, &(info.*kHooks));
      for (const auto hook : info.*kHooks)
        all.push_back({PropertyNamed(info.name), position++, hook});
    }
    return all;
  }());
  const bool is_of_a_handler = trace != nullptr && !trace->Reconciles();
  for (const auto& [property, position, hook] : hooks) {
    if (is_of_a_handler && hook.only == Scope::kReconcilers) continue;
    Findings own = findings.ForHook(property, position);
    hook.check(context, own);
  }
}

void CheckWrite(const SentWrite& write, Findings& findings) {
  CheckContext context = ContextOfWrite(write);
  if (write.stored || write.fault == WriteFault::kLate)
    Judge(guarantees::TransitionOf(write), findings);
  RunHooks<&PropertyInfo::at_request>(context, findings, &write.trace);
  if (!write.stored) return;
  if (sim::PrunedFields(context.world).empty()) {
    context.undeclared =
        write.memo().Call<UndeclaredFields>(write.writes, write.request, write.before, write.after);
  }
  // The webhook admits a Job by the state at the write, so a pause of the pass excuses nothing.
  RunHooks<&PropertyInfo::at_write>(
      context, IsJobCreate(write.request) ? findings.Through(nullptr) : findings, &write.trace);
  if (context.before.key != nullptr && context.after.key != nullptr)
    RunHooks<&PropertyInfo::at_change>(context, findings, &write.trace);
}

// Whether the pass has left its work to the next one, which follows at once: it has changed only
// its resource, and neither the phase nor a record of work.
bool HasYielded(const PassContext& context) {
  const ResourceView &start = context.start, &now = context.now;
  const auto is_same = [](const auto* one, const auto* other) {
    return one == nullptr || other == nullptr ? one == other : lifecycle::api::Equal(*one, *other);
  };
  const auto is_of_resource = [&](const SentWrite& write) {
    return write.stored && write.request.key == *start.key;
  };
  return context.result.requeue_after_ms == 0 && !context.IsDisturbed() && now.key != nullptr &&
         now.object != start.object && absl::c_all_of(context.record.writes, is_of_resource) &&
         *now.phase == *start.phase && is_same(now.claim, start.claim) &&
         is_same(now.proof, start.proof) && is_same(now.release, start.release);
}

CheckedPass CheckRecord(const PassRecord& record, Findings& findings,
                        const PassCheckOptions& options) {
  CheckedPass checked;
  for (const SentWrite& write : record.writes) {
    Findings at_write = findings.At(write.position);
    const bool is_fault_free = at_write.faults() == 0 && !options.probe;
    for (CheckedVerdict& one : VerdictsOf(write)) {
      RunHooks<&PropertyInfo::at_verdict>(VerdictContext{one, write, is_fault_free}, at_write,
                                          &write.trace);
      checked.verdicts.push_back(std::move(one));
    }
    // The engine would discard findings about a write that an earlier run has covered.
    if (!write.position.fresh) continue;
    CheckWrite(write, at_write);
    if (options.comparer != nullptr) options.comparer->OfWrite(write, at_write);
  }
  RunHooks<&PropertyInfo::of_record>(record, findings, &record.trace);
  if (!record.result || !record.trace.Reconciles()) return checked;
  const PassContext context = ContextOfPass(record);
  if (context.start.key == nullptr) return checked;
  const Findings::Filter is_guarantee = [](Property property, const CheckId&) {
    return LevelOf(property) == Level::kGuarantee;
  };
  Findings after_pass = HasYielded(context) ? findings.Through(&is_guarantee) : findings;
  RunHooks<&PropertyInfo::after_pass>(context, after_pass);
  checked.used_stale_census = ClaimedByStaleCensus(context);
  return checked;
}

// Whether the same check also fails if the pass is judged at the time of each of its pauses.
// Another check of the property does not count, because it may be about a read after the pause.
bool FailsAtEveryPause(const PassRecord& resumed, Property property, const CheckId& check) {
  return absl::c_all_of(WithoutPauses(resumed), [&](const PassRecord& record) {
    bool fails = false;
    const Findings::Filter note_failure = [&](Property violated, const CheckId& at) {
      fails |= violated == property && at == check;
      return false;
    };
    engine::FindingList ignored;
    engine::Visit visit(ignored, engine::kNoNode, /*faults=*/1);
    Findings findings = Findings(visit).Through(&note_failure);
    CheckRecord(record, findings, {});
    return fails;
  });
}

}  // namespace

CheckedPass CheckPass(const PassRecord& record, Findings& findings,
                      const PassCheckOptions& options) {
  if (record.earlier.empty()) return CheckRecord(record, findings, options);
  // A pause excuses no harm, so the guarantees are judged only at the write.
  const Findings::Filter filter = [&](Property property, const CheckId& check) {
    return LevelOf(property) == Level::kGuarantee || FailsAtEveryPause(record, property, check);
  };
  Findings filtered = findings.Through(&filter);
  return CheckRecord(record, filtered, options);
}

void CheckStep(const StepContext& context, Findings& findings) {
  Judge(guarantees::TransitionOf(context.before, context.step, context.after,
                                 context.runner.concessions()),
        findings);
  RunHooks<&PropertyInfo::at_step>(context, findings);
}

void CheckState(const sim::World& world, Findings& findings, const Concessions& concessions) {
  RunHooks<&PropertyInfo::in_state>(world, findings);
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key != nullptr)
      RunHooks<&PropertyInfo::of_resource>(ResourceContext{world, view, concessions}, findings);
  }
}

}  // namespace model
