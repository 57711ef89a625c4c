#include "try/search/reference.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "try/faults/selection.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/experiments/learn.h"
#include "try/oracles/reference/outcome.h"
#include "try/search/endless_deletions.h"
#include "try/search/selectors.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Returns an error if the reference run has no write to inject a fault into.
absl::Status CheckControllerWrote(const RunRecord& record) {
  const bool wrote =
      std::any_of(record.writes.begin(), record.writes.end(), [](const WriteRecord& write) {
        return write.by() == WriteRecord::CONTROLLER && !write.election();
      });
  if (!wrote) {
    return absl::InvalidArgumentError(
        absl::StrCat("the controller made no writes in the reference run",
                     record.output.empty() ? "" : "\n  ", absl::StrJoin(record.output, "\n  ")));
  }
  return absl::OkStatus();
}

using Violations = std::vector<const protocol::InvariantResult*>;

Violations AllViolationsIn(const RunRecord& record) {
  Violations all;
  for (const WriteRecord& write : record.writes) {
    for (const protocol::InvariantResult& one : write.violations()) all.push_back(&one);
  }
  for (const protocol::Converged& point : record.converged) {
    for (const protocol::InvariantResult& one : point.violations()) all.push_back(&one);
  }
  return all;
}

// Without a fault, an invariant that cannot be evaluated is more likely wrong than the controller.
absl::Status CheckEvaluated(const RunRecord& record) {
  for (const protocol::InvariantResult* one : AllViolationsIn(record)) {
    if (one->error().empty()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("cannot evaluate the invariant ", one->invariant(),
                     one->object().empty() ? "" : " for ", one->object(), ": ", one->error(),
                     "\n  Correct a misspelt key, or guard an optional one with has() or `in`."));
  }
  return absl::OkStatus();
}

// Returns an error if the workload or the invariants do not fit the reference run.
absl::Status CheckInputs(const RunRecord& record, Session& session) {
  SnapshotStore& snapshots = session.snapshots();
  constexpr int64_t kNotFound = 404;
  const auto missing =
      std::find_if(record.writes.begin(), record.writes.end(), [](const WriteRecord& write) {
        return write.by() == WriteRecord::USER && write.code() == kNotFound;
      });
  if (missing != record.writes.end()) {
    return absl::InvalidArgumentError(absl::StrCat("workload step failed: there is no ",
                                                   TitleOf(snapshots.SubjectOf(*missing)), " to ",
                                                   missing->verb()));
  }
  for (const protocol::Converged& point : record.converged) {
    if (point.states().empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the rule's state ", point.states(0), " also holds without faults; make it more specific"));
  }
  if (NamesInFocus(session.campaign()).empty() &&  // FocusUse checks those.
      std::any_of(record.writes.begin(), record.writes.end(),
                  std::mem_fn(&WriteRecord::out_of_focus)) &&
      std::none_of(record.writes.begin(), record.writes.end(), IsFaultTarget)) {
    return absl::InvalidArgumentError("focus selects no write of the reference run");
  }
  return CheckEvaluated(record);
}

// Returns an error if the API server keeps rejecting a write as invalid. The controller then cannot
// do its work, and equal end states would prove nothing.
absl::Status CheckNoInvalidWrites(const RunRecord& record, SnapshotStore& snapshots) {
  constexpr int64_t kInvalid = 422;
  for (const auto& [label, write] : RejectedWrites(record, snapshots)) {
    if (write->code() != kInvalid) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "in the reference run, the controller could not ", label, ": ", write->message()));
  }
  return absl::OkStatus();
}

// Returns an error if the controller did not do its work. The end state then cannot serve as the
// expected one: an equal state would prove nothing, and a faulty run may differ by getting further.
absl::Status CheckHealth(const Health& health) {
  if (health.problems.empty()) return absl::OkStatus();
  const bool are_errors = absl::c_all_of(
      health.problems, [](const Problem& one) { return one.kind == Problem::Kind::kError; });
  const char* remedy =
      " Give the controller what it lacks. Only if the error is harmless, add a rule that matches "
      "{check: [error], value: ['*TEXT*']}.";
  return absl::InvalidArgumentError(absl::StrCat("in the reference run, ", health.problems[0].text,
                                                 "\n  No fault was injected.",
                                                 are_errors ? remedy : ""));
}

// A violated invariant is a finding whatever else is wrong. SQL that runs twice, for example, often
// fails an `expect` too.
absl::Status CheckHealthUnlessViolated(Reference& reference) {
  if (AllViolationsIn(*reference.run).empty()) return CheckHealth(reference.health);
  reference.permits_faults = reference.health.problems.empty();
  return absl::OkStatus();
}

// Returns the error for a reference run that has not converged. What the controller could not do
// comes first, because its last output is often only that of its shutdown.
absl::Status FailureOf(const RunRecord& reference, const Health& health) {
  const absl::Status error = RunError(reference);
  if (health.problems.empty() || reference.observations.has_hot_loop()) return error;
  return {error.code(), absl::StrCat(health.problems[0].text, "\n  ", error.message())};
}

// Adds a problem for each binary file of a stub that differs between the reference runs. Its digest
// is masked, so nothing of it is compared. See viewOf in sandbox/internal/node/stubs/files.go.
void AddOpaqueFiles(const RunRecord& reference, const Rules& rules, SnapshotStore& snapshots,
                    std::set<size_t>& used, Health& health) {
  std::set<std::string> paths;
  for (const protocol::Converged& point : reference.converged) {
    const Object* state = snapshots.Get(point.snapshot()).Find(ExternalState());
    if (state == nullptr) continue;
    for (const auto& [path, values] : state->symbols) {
      if (state->Text(path).starts_with("binary sha256:")) paths.insert(path);
    }
  }
  for (const std::string& path : paths) {
    Difference difference = {.object = ExternalState(), .field = path};
    if (!rules.Apply(difference, {}, used) || difference.severity == Severity::kWarning) continue;
    health.problems.push_back(OpaqueFileProblem(path));
  }
}

std::vector<WriteTarget> TargetsOfController(const RunRecord& record, SnapshotStore& snapshots) {
  const std::vector<WriteTarget> all = TargetsOf(record, snapshots);
  std::vector<WriteTarget> own;
  for (size_t i = 0; i < all.size(); ++i) {
    if (all[i].by() == WriteRecord::CONTROLLER && IsSignificant(record.writes[i]))
      own.push_back(all[i]);
  }
  return own;
}

std::vector<config::Rule> RulesOf(const config::Campaign& campaign) {
  return {campaign.rules().begin(), campaign.rules().end()};
}

// Returns null if interrupted.
const RunRecord* RunWithoutController(Session& session) {
  return session.pool().Run({.without_controller = true});
}

// Executes the run without the controller only if it can change the evidence.
Success EvidenceIn(const RunRecord& without_faults, Session& session) {
  const Success success = SuccessOf(without_faults);
  const bool may_need_verify = session.campaign().has_verify() && !success.IsProven();
  if (!may_need_verify && !success.may_hold_without_controller) return success;
  const RunRecord* without_controller = RunWithoutController(session);
  return without_controller == nullptr ? Success() : SuccessOf(without_faults, *without_controller);
}

// Keeps the problems and the missing evidence that make the result inconclusive. `judged` is the
// part of the run in which a problem is no bug.
void SetHealth(const RunRecord& without_faults, const RunRecord& judged, Session& session,
               Reference& reference) {
  Health health = HealthOf(judged);
  const bool has_converged = without_faults.end == RunRecord::End::kConverged;
  reference.success = has_converged ? EvidenceIn(without_faults, session) : Success();
  Append(reference.success.untouched, health.problems);
  const Rules rules(RulesOf(session.campaign()));
  const auto is_accepted = [&](const Problem& problem) {
    if (problem.kind == Problem::Kind::kRefusal) return true;  // It may be a probe.
    if (problem.kind == Problem::Kind::kUnmet) return false;
    const bool is_unready = problem.kind == Problem::Kind::kUnready;
    Difference one = {
        .kind = is_unready ? CheckKind::kUnready : CheckKind::kError,
        .object = problem.object,
        .found = problem.line.empty() ? problem.text : problem.text + "; " + problem.line};
    return !rules.Apply(one, {}, reference.rules) || one.severity == Severity::kWarning;
  };
  std::erase_if(health.problems, is_accepted);
  Texts listed;  // Several lines may have one cause.
  std::erase_if(health.problems,
                [&](const Problem& one) { return !listed.insert(one.text).second; });
  std::erase_if(reference.success.unproven, [&](const Unproven& one) {
    return is_accepted({.kind = Problem::Kind::kUnready, .object = one.object, .text = one.text});
  });
  // The sandbox cannot tell whether a call to a dependency has failed.
  if (has_converged && reference.success.IsProven() && session.campaign().dependency().empty())
    ExcuseStoppedErrors(without_faults.observations, health);
  if (!session.campaign().images().empty()) {
    for (std::string& warning : health.warnings)
      warning += "; the responses of real containers were not checked for errors";
  }
  for (Problem& problem : health.problems) problem.text = WithCauseOrRemedy(problem, health);
  reference.health = std::move(health);
}

// `run` is null if it was interrupted.
absl::Status AdoptRun(const RunRecord* run, Session& session, Reference& reference) {
  reference.run = run != nullptr ? run : session.pool().Interrupt();
  session.quoted().reference = reference.run;
  if (run == nullptr) return absl::CancelledError("interrupted");
  const StuckDeletions endless = EndlessDeletionsIn(*run, session);
  const RunRecord judged = endless.empty() ? *run : RunBefore(endless[0].step, *run);
  SetHealth(*run, judged, session, reference);
  if (run->end != RunRecord::End::kConverged) return FailureOf(*run, reference.health);
  RETURN_IF_ERROR(CheckControllerWrote(*run));
  if (absl::Status status = CheckInputs(*run, session); !status.ok()) {
    reference.health = {};  // Invalid input takes precedence.
    return status;
  }
  RETURN_IF_ERROR(CheckNoInvalidWrites(judged, session.snapshots()));
  return CheckHealthUnlessViolated(reference);
}

absl::Status RunOldVersion(Session& session, Reference& reference) {
  const RunRecord* record = session.pool().Run({.old_version = true});
  if (record == nullptr) return absl::CancelledError("interrupted");
  absl::Status status =
      record->end == RunRecord::End::kConverged ? CheckControllerWrote(*record) : RunError(*record);
  status.Update(CheckInputs(*record, session));
  if (const Violations violations = AllViolationsIn(*record); !violations.empty()) {
    status.Update(absl::InvalidArgumentError("the old version violates the invariant " +
                                             violations[0]->invariant()));
  }
  reference.old_version = record;
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat("upgrade-from: ", status.message()));
}

// Lets later runs predict commits, unless that fails even without a fault.
void TryKnownCommits(Session& session) {
  if (config::HasWholeRuns(session.campaign())) return;
  WorkerPool& pool = session.pool();
  LearnCommits(pool);
  if (pool.known_commits().empty()) return;
  const RunRecord* run = pool.Run({});
  if (run != nullptr && run->was_mispredicted) pool.set_known_commits("");
}

// Executes a run without shortcuts and then, if that converges, one with those that it allows.
const RunRecord* RunWithLearnedShortcuts(Session& session) {
  WorkerPool& pool = session.pool();
  const RunRecord* run = pool.Run(RunWithoutShortcuts());
  if (run == nullptr || run->end != RunRecord::End::kConverged) return run;
  pool.set_longest_wait_ms(run->longest_wait_ms);
  pool.set_locks(run->locks);
  TryKnownCommits(session);
  PrefetchExperiments(pool);
  return pool.Run({});
}

// The names of writes are known once the oracle has learned its mask.
void FocusByNames(const RunRecord& reference, Session& session) {
  const std::vector<WriteSelector> selectors = NamesInFocus(session.campaign());
  if (selectors.empty()) return;
  session.pool().ReviseRecords([selectors, &snapshots = session.snapshots()](RunRecord& run) {
    ApplyFocus(selectors, run, snapshots);
  });
  session.pool().Run(reference.request);
}

absl::Status AdoptWorkingSteps(Session& session, Reference& reference) {
  const absl::Status status = AdoptRun(RunWithLearnedShortcuts(session), session, reference);
  if (!absl::IsInvalidArgument(status)) return status;
  const std::optional<BrokenStep> broken = FindBrokenStep(*reference.run, session);
  if (!broken) return status;
  reference = {};
  session.pool().EndBefore(broken->step);
  RETURN_IF_ERROR(AdoptRun(RunWithLearnedShortcuts(session), session, reference));
  reference.broken_step = WithShortcuts(*broken, session);
  return absl::OkStatus();
}

absl::Status FillReference(Session& session, Reference& reference) {
  RETURN_IF_ERROR(AdoptWorkingSteps(session, reference));
  const RunRecord& run = *reference.run;
  SnapshotStore& snapshots = session.snapshots();
  reference.oracle = LearnOracle(run, EndlessDeletionsIn(run, session), session.judging_runner(),
                                 snapshots, session);
  if (session.was_interrupted()) return absl::CancelledError("interrupted");
  FocusByNames(run, session);
  PlanExperiments(run, snapshots, session, *reference.oracle);
  AddOpaqueFiles(run, Rules(RulesOf(session.campaign())), snapshots, reference.rules,
                 reference.health);
  RETURN_IF_ERROR(CheckHealthUnlessViolated(reference));
  if (PlannerOptionsOf(session).upgrade) RETURN_IF_ERROR(RunOldVersion(session, reference));
  if (reference.permits_faults && !EndlessDeletionsIn(run, session).empty()) {
    reference.health.problems =
        ProblemsBesideDeletions(run, Rules(RulesOf(session.campaign())), reference.rules);
  }
  reference.targets = TargetsOf(run, snapshots);
  for (const WriteTarget& target : reference.targets) reference.labels.push_back(LabelOf(target));
  return CheckSelectors(session.campaign(), session.opened(), reference.targets);
}

}  // namespace

std::unique_ptr<Oracle> LearnOracle(const RunRecord& run, StuckDeletions endless_deletions,
                                    Runner& runner, SnapshotStore& snapshots, Session& session) {
  const config::Campaign& campaign = session.campaign();
  const auto on_suspicion = [&suspicion = session.activity().suspicion](const Difference& one) {
    if (suspicion.empty()) suspicion = TitleOf(one);
  };
  return std::make_unique<Oracle>(
      run, runner, snapshots,
      OracleOptions{
          .at_most_once = {campaign.at_most_once().begin(), campaign.at_most_once().end()},
          .rules = RulesOf(campaign),
          .horizon_seconds = static_cast<uint32_t>(config::Milliseconds(campaign.horizon()) / 1000),
          .creation_fields = Texts(std::from_range, session.opened().creation_fields()),
          .endless_deletions = std::move(endless_deletions),
          .on_suspicion = on_suspicion});
}

void PlanExperiments(const RunRecord& run, SnapshotStore& snapshots, const Session& session,
                     Oracle& oracle) {
  const auto runs_of = [&](std::vector<std::string> faults) {
    const Planner planner(snapshots, {.faults = std::move(faults),
                                      .has_images = !session.campaign().images().empty()});
    return planner.Extensions(planner.InputFor(run));
  };
  oracle.bookkeeping().set_lagging_runs(runs_of({NameOf(Family::kWatches)}));
  if (!run.observations.real_images().empty()) {  // Only real members hold elections.
    std::vector<RunRequest> failovers = runs_of({kKilledContainer.name, kEvictedPod.name});
    std::erase_if(failovers, [](const RunRequest& one) {
      return one.faults[0].trigger().moment() == Trigger::AFTER_WRITE;
    });
    oracle.set_failovers(std::move(failovers));
  }
  oracle.bookkeeping().set_targets(TargetsOfController(run, snapshots));
}

void LearnCommits(WorkerPool& pool) {
  const RunRequest first = RunWithoutShortcuts();
  RunRequest second = first;
  ++second.seed;
  second.skipped_seconds = kSkippedSeconds;
  for (const RunRequest& request : {first, second}) {
    const RunRecord* run = pool.Run(request);
    pool.set_known_commits(run != nullptr ? run->known_commits : "");
    if (pool.known_commits().empty()) return;
  }
}

Reference RunReference(Session& session) {
  Reference reference;
  reference.status = FillReference(session, reference);
  return reference;
}

Reference ProbeReference(Session& session) {
  Reference reference;
  const RunRecord* run = session.pool().Run(RunWithoutShortcuts());
  reference.status = AdoptRun(run, session, reference);
  if (absl::IsInvalidArgument(reference.status))
    reference.broken_step = FindBrokenStep(*run, session);
  return reference;
}

std::vector<std::string> ProposeExpectations(const Reference& reference, Session& session) {
  std::set<Subject> samples;
  for (const Unproven& one : reference.success.unproven) {
    if (!one.follows_final_deletion) samples.insert(one.object);
  }
  if (samples.empty()) return {};
  // These are the seeds with which the oracles look for a random choice. See Alternatives::Orders.
  std::vector<const RunRecord*> runs;
  RunRequest request;
  for (request.seed = 0; request.seed <= kOrders; ++request.seed) {
    const RunRecord* run = session.pool().Run(request);
    if (run == nullptr) return {};
    if (run->end == RunRecord::End::kConverged) runs.push_back(run);
  }
  const RunRecord* without_controller = RunWithoutController(session);
  if (runs.empty() || without_controller == nullptr) return {};
  return ExpectationsOf(samples, runs, *without_controller);
}

}  // namespace try_
