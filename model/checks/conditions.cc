// Checks that status conditions are accurate and explain why a resource is waiting.
//
// See: lifecycle/api/schema.proto, lifecycle/api/migration.proto.

#include <algorithm>
#include <initializer_list>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "model/checks/documented_waits.h"
#include "model/checks/queries.h"
#include "model/guarantees/obstacles.h"
#include "sim/kube/node.h"
#include "sim/users/artifacts.h"

namespace model {
namespace {

namespace api = lifecycle::api;

bool IsOneOf(const std::string& phase, std::initializer_list<const char*> phases) {
  return std::find(phases.begin(), phases.end(), phase) != phases.end();
}

// Whether the phase is part of a periodic refresh.
bool IsRoutine(const ResourceView& view) {
  return IsOneOf(*view.phase,
                 {api::phase::kPending, api::phase::kResolving, api::phase::kVerifying,
                  api::phase::kObserving, api::phase::kReading, api::phase::kInSync}) ||
         (view.schema != nullptr && *view.phase == api::phase::kPlanning);
}

bool ArtifactIsVerified(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().source().verified()
                                : !view.migration->status().verification_policy_digest().empty();
}

// Whether the current claim has one of these types and its last attempt failed.
bool FailedLast(const ResourceView& view, std::initializer_list<const char*> types) {
  return view.claim != nullptr && *view.phase == api::phase::kFailed &&
         IsOneOf(view.claim->type(), types);
}

// Whether a migration's obstacle outlasts the write. A finding does until a reading of the same
// type has passed.
bool HasAnObstacle(const ResourceView& before, const ResourceView& after) {
  if (*after.phase == api::phase::kBlocked || after.unresolved != nullptr) return true;
  const absl::string_view reading = guarantees::ReadingThatBlocks(after);
  const bool has_passed =
      before.claim != nullptr && before.claim->type() == reading && after.claim == nullptr &&
      IsOneOf(*after.phase, {api::phase::kReading, api::phase::kPlanning, api::phase::kInSync});
  return !reading.empty() && !has_passed;
}

// Returns the type of a True condition that the rest of the status contradicts, or null.
const char* FalseCondition(const ResourceView& before, const ResourceView& after) {
  const auto& conditions = ConditionsOf(after);
  const bool open =
      after.proof != nullptr || after.unresolved != nullptr || !PlanUidOf(after).empty();
  const bool claimed = after.claim != nullptr;
  const bool refused_plan = before.claim != nullptr && !claimed &&
                            before.claim->type() == api::operation::kPlan &&
                            *after.phase == api::phase::kBlocked;
  const struct {
    const char* type;
    bool accurate;
  } shown[] = {
      {api::condition::kReady, !open && IsRoutine(after)},
      {api::condition::kInSync, !open && !refused_plan},
      {api::condition::kApprovalRequired, *after.phase == api::phase::kAwaitingApproval},
      {api::condition::kBlocked, HasAnObstacle(before, after)},
      {api::condition::kSuspended, *after.phase == api::phase::kSuspended},
      {api::condition::kApplying, claimed && IsApply(*after.claim)},
      {api::condition::kProgressing, claimed},
      {api::condition::kWaitingForLease, claimed || after.proof != nullptr},
      {api::condition::kReconciliationFailed,
       claimed || after.proof != nullptr || *after.phase == api::phase::kFailed},
      {api::condition::kPlanReady, !PlanUidOf(after).empty()},
      {api::condition::kArtifactVerified, ArtifactIsVerified(after)},
      {api::condition::kArtifactResolved, !FailedLast(after, {api::operation::kResolve})},
      {api::condition::kDatabaseReachable,
       !FailedLast(after, {api::operation::kObserve, api::operation::kPlan})},
  };
  for (const auto& [type, accurate] : shown) {
    if (!accurate && IsTrue(conditions, type)) return type;
  }
  return nullptr;
}

// Whether the condition that explains a Blocked phase has a message.
bool SaysWhy(const ResourceView& view) {
  const char* type = view.schema != nullptr ? api::condition::kReady : api::condition::kBlocked;
  const auto& conditions = ConditionsOf(view);
  return std::any_of(conditions.begin(), conditions.end(), [&](const api::Condition& condition) {
    return condition.type() == type && !condition.message().empty();
  });
}

// A suspended migration must still report its unresolved run.
void SuspendedRunIsShown(const CheckContext& context, Findings& findings) {
  const ResourceView& after = context.after;
  if (after.unresolved == nullptr || *after.phase != api::phase::kSuspended) return;
  const auto& conditions = after.migration->status().conditions();
  const bool reported =
      std::any_of(conditions.begin(), conditions.end(), [](const api::Condition& condition) {
        return condition.type() == api::condition::kReady && !condition.message().empty();
      });
  findings.Expect(reported, [&] {
    return absl::StrCat(context.Name(), ": is suspended and does not report its unresolved run");
  });
}

void WaitingSaysWhy(const CheckContext& context, Findings& findings) {
  if (*context.after.phase != api::phase::kBlocked) return;
  findings.Expect(SaysWhy(context.after), [&] {
    return absl::StrCat(context.Name(), ": is Blocked without a message explaining why");
  });
}

// A failure that no fault caused will recur, and users rarely read the manager's log. A conflict
// does not recur, and neither does a failure of a pass that paused after its reads.
void FailureIsReported(const PassContext& context, Findings& findings) {
  const absl::Status& status = context.result.status;
  if (status.ok() || api::IsConflict(status) || context.IsDisturbed()) return;
  // A stale cache is a fault too, and can list an object that is gone.
  const bool used_stale_cache = context.trace.cached && context.process().cache != nullptr;
  if (used_stale_cache && api::IsNotFound(status)) return;
  findings.Expect(guarantees::HasWarnedOf(context.trace, status.message()), [&] {
    return absl::StrCat(context.Name(),
                        ": fails without a Warning Event that has the error: ", status.message());
  });
}

// A condition that a write adds or changes must name the generation that the pass read.
void ChangedConditionsAreCurrent(const CheckContext& context, Findings& findings) {
  const auto& before = ConditionsOf(context.before);
  const int64_t generation = context.before.meta->generation();
  for (const api::Condition& condition : ConditionsOf(context.after)) {
    if (condition.observed_generation() == generation) continue;
    const bool unchanged =
        std::any_of(before.begin(), before.end(), [&](const api::Condition& old) {
          return old.type() == condition.type() && SameMessage(old, condition);
        });
    findings.Expect(unchanged, [&] {
      return absl::StrCat(context.Name(), ": ", condition.type(), " was written at generation ",
                          generation, " with observedGeneration ", condition.observed_generation());
    });
  }
}

void TrueConditionsAreAccurate(const CheckContext& context, Findings& findings) {
  const char* wrong = FalseCondition(context.before, context.after);
  findings.Expect(wrong == nullptr, [&] {
    return absl::StrCat(context.Name(), ": ", wrong, " is incorrectly True in phase ",
                        *context.after.phase);
  });
}

// Any other change to the status shows that the failing step has been passed or given up.
void StallEndsWithProgress(const CheckContext& context, Findings& findings) {
  if (!IsTrue(ConditionsOf(context.before), api::condition::kStalled)) return;
  if (context.write.request.subresource != api::Subresource::kStatus) return;
  const bool has_moved_on =
      context.write.writes != Write::kWaitingShown || *context.before.phase != *context.after.phase;
  const bool is_stalled = IsTrue(ConditionsOf(context.after), api::condition::kStalled);
  findings.Expect(!has_moved_on || !is_stalled, [&] {
    return absl::StrCat(context.Name(), ": Stalled is still True after its next step");
  });
}

void IdleResourceIsNotStalled(const PassContext& context, Findings& findings) {
  const ResourceView& now = context.now;
  if (now.key == nullptr || !context.result.status.ok() || context.IsDisturbed()) return;
  if (now.claim != nullptr || now.proof != nullptr || IsOwed(now) || IsDeleting(now)) return;
  findings.Expect(!IsTrue(ConditionsOf(now), api::condition::kStalled), [&] {
    return absl::StrCat(context.Name(), ": Stalled is still True after a pass that succeeded");
  });
}

void AwaitedLeaseIsNamed(const PassContext& context, Findings& findings) {
  // A resumed pass may have lost a race for the Lease, after which it must store nothing.
  const api::Lease* awaited = context.trace.resumed ? nullptr : AwaitedLease(context);
  if (awaited == nullptr) return;
  const auto& conditions = ConditionsOf(context.now);
  const bool named =
      std::any_of(conditions.begin(), conditions.end(), [&](const api::Condition& condition) {
        return absl::StrContains(condition.message(), awaited->metadata().name());
      });
  // A Lease that never expires is an error and no wait, so an Event reports it.
  const auto names_it = [&](const std::string& warning) {
    return absl::StrContains(warning, awaited->metadata().name());
  };
  const bool is_reported_as_invalid =
      NeverExpires(*awaited) &&
      std::any_of(context.trace.warnings.begin(), context.trace.warnings.end(), names_it);
  findings.Expect(named || is_reported_as_invalid, [&] {
    return absl::StrCat(context.Name(), ": waits for a Lease that no condition names");
  });
}

// Otherwise a lost node looks like slow SQL until the deadline.
void LostNodeIsNamed(const PassContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.now.claim;
  if (claim == nullptr || !RanWithoutFaults(context) || !OnlyWaited(context)) return;
  const std::optional<DocumentedWait> wait = DocumentedWaitOf(context);
  if (!wait || wait->subject != "the Job") return;
  const std::vector<const api::Pod*> pods = PodsOf(context.end, claim->job_uid());
  if (pods.size() != 1 || HasStopped(*pods[0]) || !sim::IsMarkedUnready(*pods[0])) return;
  // A Pod or a Job that someone has disturbed is reported for that instead.
  const sim::OperationTruth* operation = sim::OperationOf(context.end, claim->id());
  const auto* job = context.end.Get<api::Job>(context.now.key->namespace_, claim->job_name());
  if (operation == nullptr || !std::ranges::contains(operation->job_orders, sim::OrderOf(*job)))
    return;
  if (!pods[0]->metadata().annotations().contains(api::annotation::kAdmissionSnapshotDigest))
    return;
  findings.Expect(sim::StatusShowsError(*context.now.object, pods[0]->spec().node_name()), [&] {
    return absl::StrCat(context.Name(), ": waits for a Pod on a lost node that no condition names");
  });
}

}  // namespace

std::vector<PropertyInfo> ConditionInvariants() {
  return {
      {.name = "conditions-are-accurate",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "No True condition contradicts the rest of the status.",
       .check =
           "At each status write, conditions are compared with the phase, claim, plan and "
           "records. `ArtifactResolved` and `DatabaseReachable` are not True after the "
           "corresponding reading fails. A condition that is added or changed has the "
           "current generation as its `observedGeneration`. `Stalled` ends with the next step, "
           "or with a pass that succeeds and leaves no work.",
       .at_change = {ChangedConditionsAreCurrent, TrueConditionsAreAccurate, StallEndsWithProgress},
       .after_pass = {IdleResourceIsNotStalled}},
      {.name = "waiting-says-why",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A blocked resource explains the action needed, a suspended migration "
                     "reports its unresolved run, a claim or proof names the Lease that it waits "
                     "for, a claim names the lost node of its Pod, and a pass that fails without a "
                     "fault emits a Warning Event.",
       .check = "The relevant condition has a message: `Blocked` for a blocked migration, "
                "`WaitingForLease` for a Lease, otherwise `Ready`. A conflict is not a failure, "
                "and a pause counts as a fault.",
       .at_change = {WaitingSaysWhy, SuspendedRunIsShown},
       .after_pass = {FailureIsReported, AwaitedLeaseIsNamed, LostNodeIsNamed}},
  };
}

}  // namespace model
