// The requirements after a fault of Pods or nodes, over the facts of failure.h. Nothing else is
// judged. Their numbers are those of docs/try/requirements.md.
//
// Each clause returns its violations. A clause or WithExceptions may add a qualifier to one, and
// default_rules.yaml then says whether it passes or warns.

#include "try/oracles/checks/requirements.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/checks/availability.h"
#include "try/oracles/checks/effects.h"
#include "try/oracles/checks/failover.h"
#include "try/oracles/checks/progress.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/checks/unready.h"
#include "try/oracles/reference/readiness.h"

namespace try_ {
namespace {

using enum CheckKind;
using protocol::ObjectView;
using protocol::ServiceView;

Subject ServiceNamed(const ServiceView& service) {
  return ObjectNamed("Service", service.namespace_(), service.name());
}

// Returns the selected effects that the stage has more often than the run without faults. A step
// that is taken back may have its own effects in both directions.
Differences ExcessEffects(const Checkpoint& at, const Failure& run,
                          bool (*is_selected)(const Difference&)) {
  Differences excess = CompareEffects(at.expected, at.found, run.trace, /*is_upgrade=*/false);
  std::erase_if(excess, std::not_fn(is_selected));
  const Stage* undone = StepUndoneIn(at.found, run);
  if (undone == nullptr) return excess;
  Stage with_step = at.expected;
  for (const auto& [effect, tally] : undone->effects) {
    with_step.effects[effect].all += 2 * tally.all;
    with_step.effects[effect].established += tally.established;
  }
  const Differences beyond = CompareEffects(with_step, at.found, run.trace, /*is_upgrade=*/false);
  for (Difference& one : excess) {
    if (FindAlike(beyond, one) == nullptr) one.when.insert(Qualifier::kUndoneStep);
  }
  return excess;
}

Differences WithNamesOfVictims(Differences differences, const Failure& run) {
  for (Difference& one : differences) {
    if (run.pods.NamesVictim(one)) one.when.insert(Qualifier::kNamesPod);
  }
  return differences;
}

// --- 1. The controller works, and 2. your statements hold ---

Differences RunsAreSound(const Failure& run) {
  return CheckRun(run.record, run.reference, run.snapshots, EffectsOfFault(run.pods));
}

Differences DeletionsFinish(const Checkpoint& at, const Failure& run) {
  Differences stuck = CompareStates(*at.expected.state, *at.found.state);
  std::erase_if(stuck, [](const Difference& one) { return one.kind != kTerminating; });
  const bool has_sample = absl::c_any_of(at.expected.view->objects(), IsSample);
  for (Difference& one : stuck) {
    const bool is_wanted = has_sample && at.expected.state->Find(one.object) != nullptr;
    if (run.action.removes_inputs && is_wanted) one.when.insert(Qualifier::kStillWanted);
  }
  return stuck;
}

// --- 3. The controller causes no outage ---

Differences CausesNoOutage(const Failure& run) {
  return CheckAvailability(run.record, run.reference, run.snapshots);
}

// --- 6. Health returns ---

Differences PodsReturn(const Checkpoint& at, const Failure&) {
  Differences differences;
  for (const ReadyPods& pods : ReadyPodsAt(at)) {
    if (pods.surplus() >= 0) continue;
    differences.push_back({.kind = kTooFewReadyPods,
                           .object = pods.owner,
                           .found = absl::StrCat(pods.uids.size(), " instead of ", pods.wanted)});
  }
  return differences;
}

// A Service for the primary has neither none nor two. Each surplus Pod may add an endpoint.
Differences EndpointsReturn(const Checkpoint& at, const Failure& run) {
  const std::vector<ReadyPods> groups = ReadyPodsAt(at);
  Differences differences;
  for (const ServiceView& service : at.expected.view->services()) {
    const Texts endpoints = EndpointsOf(service, at, run);
    const auto is_endpoint = [&](const std::string& uid) { return endpoints.contains(uid); };
    const int64_t count = std::ssize(endpoints), least = service.pod_uids_size();
    int64_t most = least;
    for (const ReadyPods& pods : groups) {
      if (pods.surplus() > 0 && absl::c_any_of(pods.uids, is_endpoint)) most += pods.surplus();
    }
    if (count >= least && count <= most) continue;
    const CheckKind wrong_count = count > most ? kTooManyEndpoints : kTooFewEndpoints;
    differences.push_back({.kind = count == 0 ? kNoEndpoint : wrong_count,
                           .object = ServiceNamed(service),
                           .found = absl::StrCat(count, " instead of ", least)});
  }
  return differences;
}

// The old Pods of a Deployment keep the sample ready, even if the controller ignores the rollback.
Differences NoBrokenRevisionRemains(const Checkpoint& at, const Failure& run) {
  if (!run.action.undoes_step) return {};
  for (const Life* victim : run.pods.victims()) {
    const Object* pod = at.found.state->FindUid(victim->last->uid);
    const bool is_broken = pod != nullptr && IsLongRunningPod(*pod) && !IsReadyPod(*pod);
    if (is_broken) return {{.kind = kBrokenRevision, .object = pod->family}};
  }
  return {};
}

Differences NoDeadAddressRemains(const Checkpoint& at, const Failure& run) {
  return run.pods.StaleAddresses(*at.expected.state, *at.found.state);
}

// The Pods of the lost node are deleted when it returns. A Pod that was ready all along, and that
// takes over only then, could have taken over before. But nobody knows the result of one-off work
// on that node, so a controller may wait for it.
Differences AReadyPodTakesOver(const Failure& run) {
  const Stage* after = StageAfter(StepOf(run.fault), run.trace);
  if (!run.action.stops_pod || after == nullptr || HitsOneOffWork(run)) return {};
  const protocol::ClusterView& without_node = run.impact.idle_view();
  Differences differences;
  for (const ServiceView& service : without_node.services()) {
    const ServiceView* later = SameServiceIn(*after->view, service);
    if (!service.pod_uids().empty() || later == nullptr) continue;
    const auto pod = absl::c_find_if(without_node.objects(), [&](const ObjectView& one) {
      return absl::c_linear_search(later->pod_uids(), one.uid()) && StatesSuccess(one);
    });
    if (pod == without_node.objects().end()) continue;
    differences.push_back(
        {.kind = kNoFailover,
         .object = ServiceNamed(service),
         .found = TitleOf(run.snapshots.SubjectOf("Pod", pod->namespace_(), pod->name())) +
                  " is ready, but takes over only when the lost Pod is gone",
         .step = StepOf(run.fault)});
  }
  return differences;
}

// Once its successor is ready, a Pod of a lost node is no reason for a resource to stay unready.
Differences ResourcesRecoverWithoutNode(const Failure& run) {
  const Stage* after = StageAfter(StepOf(run.fault), run.trace);
  const Stage* usual = StageAfter(StepOf(run.fault), run.usual);
  if (!run.action.stops_pod || !run.impact.has_idle_view() || !run.pods.fault_end() ||
      after == nullptr || usual == nullptr || HitsOneOffWork(run))
    return {};
  const Stage without_node = {.state = run.pods.states()[*run.pods.fault_end()],
                              .view = &run.impact.idle_view()};
  const Checkpoint before_return = {.expected = *usual, .found = without_node};
  if (!PodsReturn(before_return, run).empty()) return {};
  const Differences lasting = LostEvidenceAt({.expected = *usual, .found = *after}, run);
  Differences differences;
  for (const Difference& one : LostEvidenceAt(before_return, run)) {
    // An expectation about all Pods may be false for the lost one.
    if (one.object.type != Subject::Type::kObject || FindAlike(lasting, one) != nullptr) continue;
    differences.push_back({.kind = kUnreadyWithoutNode,
                           .object = one.object,
                           .found = "all wanted Pods are ready; " + one.found,
                           .step = StepOf(run.fault)});
  }
  return differences;
}

// --- 7. Nothing is lost ---

Differences ClaimsStay(const Checkpoint& at, const Failure& run) {
  Differences deleted = ExcessEffects(at, run, [](const Difference& one) {
    return one.kind == kDeleted && one.object.kind == "PersistentVolumeClaim";
  });
  for (Difference& one : deleted) {
    if (HasOtherCopy(one.object, at, run)) one.when.insert(Qualifier::kKeptData);
  }
  return deleted;
}

Differences ClaimsStayInUse(const Checkpoint& at, const Failure& run) {
  return run.action.undoes_step ? Differences() : AbandonedClaims(at, run);
}

Differences SecretValuesStay(const Checkpoint& at, const Failure& run) {
  const auto replaces_value = [](const Difference& one) {
    return one.kind == kReplaced && one.object.kind == "Secret" && IsWithin(one.field, "data");
  };
  return WithNamesOfVictims(ExcessEffects(at, run, replaces_value), run);
}

Differences SettingsStay(const Checkpoint& at, const Failure& run) {
  const Differences all = CompareStates(*at.expected.state, *at.found.state);
  Differences lost;
  for (const Difference& one : all) {
    if (IsLostSetting(one, all, run) || IsLostLabel(one, at)) {
      lost.push_back(one);
    } else if (run.action.fails_cluster && IsChangedSetting(one, at, run)) {
      lost.emplace_back(one).when.insert(Qualifier::kChangedSetting);
    }
  }
  return lost;
}

// --- 8. Nothing is done twice ---

Differences ReplacementsStay(const Failure& run) {
  if (run.action.undoes_step || !run.action.fails_cluster || run.action.spares_pods) return {};
  Differences differences;
  for (const Life& pod : run.pods.lives()) {
    const bool is_replacement =
        IsLongRunningPod(*pod.last) && !pod.is_victim && pod.created > run.pods.fault_begin();
    const bool controller_deletes_it =
        pod.deleted && run.pods.WriteBefore(*pod.deleted).by() == WriteRecord::CONTROLLER;
    if (!is_replacement || !controller_deletes_it) continue;
    const Life* next = SuccessorInStep(pod, run.pods);
    if (next == nullptr) continue;
    if (HasItsTurnInStep(pod, run) && !IsStartedOver(pod, *next, run.pods)) continue;
    differences.push_back({.kind = kDeleted,
                           .object = pod.family,
                           .owner = pod.last->owner,
                           .stem = pod.last->stem,
                           .step = StepOfDeletion(pod, run.pods)});
  }
  return differences;
}

Differences FinishedWorkRunsOnce(const Checkpoint& at, const Failure& run) {
  if (run.action.undoes_step) return {};
  std::map<Subject, int64_t> finished = FinishedWorkUpTo(at.found.last, run.pods);
  Differences differences;
  for (const auto& [work, usual] : FinishedWorkUpTo(at.found.last, run.usual_pods)) {
    if (finished[work] <= usual) continue;
    differences.push_back({.kind = kRepeated,
                           .object = work,
                           .expected = absl::StrCat(usual),
                           .found = absl::StrCat(finished[work])});
  }
  differences = WithNamesOfVictims(std::move(differences), run);
  differences.append_range(RenamedRepetitions(at, run));
  return differences;
}

// These are the commands and calls of `at-most-once`.
Differences CommandsRunOnce(const Checkpoint& at, const Failure& run) {
  const auto repeats_command = [](const Difference& one) {
    return one.kind == kRepeated &&
           (one.object.type == Subject::Type::kCommand || one.object.type == Subject::Type::kCall);
  };
  return WithNamesOfVictims(ExcessEffects(at, run, repeats_command), run);
}

// --- 9. While Pods are unready, the controller stops no healthy one ---

Differences InStepOfFault(Differences differences, const Failure& run) {
  for (Difference& one : differences) one.step = StepOf(run.fault);
  return differences;
}

Differences HealthyPodsStay(const Failure& run) {
  const Stage* step = DisturbedStep(run);
  if (step == nullptr || !run.action.fails_probes) return {};
  return InStepOfFault(CheckHealthyPodsStay(run.pods, run.usual_pods, *step), run);
}

Differences SuccessWaits(const Failure& run) {
  const Stage* step = DisturbedStep(run);
  if (step == nullptr || !run.pods.fault_end()) return {};
  return InStepOfFault(CheckSuccessWaits(run.pods, *step), run);
}

// --- 10. Work succeeds, or the resource reports its failure ---

Differences WorkSucceeds(const Checkpoint& at, const Failure& run) {
  if (run.action.undoes_step || &at.found != StageAfter(StepOf(run.fault), run.trace)) return {};
  Differences differences;
  for (const Life* pod : run.pods.victims()) {
    if (!NeverSucceeds(*pod, run)) continue;
    const bool has_job = !pod->owners.empty() && pod->owners[0]->kind == "Job";
    differences.push_back({.kind = kLostWork,
                           .object = has_job ? pod->owners[0]->family : pod->family,
                           .found = "it is neither retried nor reported as Failed"});
  }
  return differences;
}

// --- The exceptions that concern several requirements ---

Differences WithExceptions(Differences differences, const Failure& run) {
  if (differences.empty()) return {};
  const FailureReport report = FailureReportOf(run);
  const bool runs_containers = !run.reference.observations.real_images().empty();
  for (Difference& one : differences) {
    if (IsUnrecovered(one))
      one.aftermath = *run.action.aftermath != 0 ? run.action.aftermath : "after a fault";
    const bool needs_work = IsUnrecovered(one) || one.kind == kBlocked || one.kind == kVerify;
    if (needs_work && report.has_condition) {
      one.when.insert(Qualifier::kReportedFailure);
    } else if (needs_work && !report.new_status.empty()) {
      one.when.insert(Qualifier::kNewStatus);
      one.found = OneLine(absl::StrCat(one.found, "; the condition Failed would pass, but the ",
                                       "status only has ", absl::StrJoin(report.new_status, ", ")));
    }
    // A stub's files outlast its Pods, so a check of their data still counts.
    if (run.impact.loses_all_copies() && (runs_containers || one.kind == kRepeated))
      one.when.insert(Qualifier::kNoCopy);
  }
  return differences;
}

// --- All clauses ---

// It has one of the three functions.
struct RequirementClause {
  const char* requirement;
  Differences (*during)(const Failure&) = nullptr;
  Differences (*in_stage)(const Checkpoint&, const Failure&) = nullptr;
  Differences (*at_convergence)(const Checkpoint&, const Failure&) = nullptr;
};

constexpr char kWorks[] = "The controller works, and your statements hold.";
constexpr char kStatementsHold[] = "The ready condition and each `expect` hold again.";
constexpr char kNoOutage[] = "The controller causes no outage, and keeps a leader.";
constexpr char kHealthReturns[] = "Health returns once the faults have ended.";
constexpr char kNothingIsLost[] = "No volume claim, Secret value or setting is lost.";
constexpr char kNothingTwice[] = "No replacement Pod is deleted, and no finished work runs again.";
constexpr char kWaitsForPods[] = "While Pods are unready, the controller waits for them.";
constexpr char kWorkEnds[] = "Work succeeds, or the resource reports its failure.";

constexpr RequirementClause kRequirementClauses[] = {
    {.requirement = kWorks, .during = RunsAreSound},
    {.requirement = kWorks, .at_convergence = DeletionsFinish},
    {.requirement = kStatementsHold, .at_convergence = LostEvidenceAt},
    {.requirement = kNoOutage, .during = CausesNoOutage},
    {.requirement = kHealthReturns, .at_convergence = PodsReturn},
    {.requirement = kHealthReturns, .at_convergence = EndpointsReturn},
    {.requirement = kHealthReturns, .at_convergence = NoBrokenRevisionRemains},
    {.requirement = kHealthReturns, .at_convergence = NoDeadAddressRemains},
    {.requirement = kHealthReturns, .during = AReadyPodTakesOver},
    {.requirement = kHealthReturns, .during = ResourcesRecoverWithoutNode},
    {.requirement = kNothingIsLost, .in_stage = ClaimsStay},
    {.requirement = kNothingIsLost, .at_convergence = ClaimsStayInUse},
    {.requirement = kNothingIsLost, .in_stage = SecretValuesStay},
    {.requirement = kNothingIsLost, .at_convergence = SettingsStay},
    {.requirement = kNothingTwice, .during = ReplacementsStay},
    {.requirement = kNothingTwice, .in_stage = FinishedWorkRunsOnce},
    {.requirement = kNothingTwice, .in_stage = CommandsRunOnce},
    {.requirement = kWaitsForPods, .during = HealthyPodsStay},
    {.requirement = kWaitsForPods, .during = SuccessWaits},
    {.requirement = kWorkEnds, .at_convergence = WorkSucceeds},
};

// `check` returns the violations of one clause. Without its inputs, a controller need only work.
Differences ViolationsOfClauses(const Failure& run, const auto& check) {
  Differences all;
  for (const RequirementClause& clause : kRequirementClauses) {
    if (run.action.removes_inputs && clause.requirement != kWorks) continue;
    for (Difference& one : check(clause)) {
      one.requirement = clause.requirement;
      all.push_back(std::move(one));
    }
  }
  return WithExceptions(std::move(all), run);
}

}  // namespace

Differences ViolationsDuring(const Failure& run) {
  return ViolationsOfClauses(run, [&](const RequirementClause& clause) {
    return clause.during != nullptr ? clause.during(run) : Differences();
  });
}

Differences ViolationsAt(const Checkpoint& at, const Failure& run) {
  const bool has_converged = at.expected.view != nullptr && at.found.view != nullptr;
  return ViolationsOfClauses(run, [&](const RequirementClause& clause) {
    if (clause.in_stage != nullptr) return clause.in_stage(at, run);
    const bool applies = clause.at_convergence != nullptr && has_converged;
    return applies ? clause.at_convergence(at, run) : Differences();
  });
}

}  // namespace try_
