#include "try/search/executor.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/config/campaign.h"
#include "try/search/recording.h"
#include "try/search/replayer.h"

namespace try_ {
namespace {

// Only for a controller that is not deterministic: how often a fault is injected until it fires.
constexpr uint32_t kInjectionAttempts = 3;

// Completes an exploration whose runs are over.
Exploration Concluded(Exploration found, const Judge& judge, Session& session) {
  found.incomplete.insert(found.incomplete.begin(), judge.withheld().begin(),
                          judge.withheld().end());
  // The oracles execute runs too, and one that is missing may have excused a difference.
  for (const std::string& error : session.pool().errors())
    found.incomplete.push_back("a run could not be executed: " + error);
  found.causes = GroupByCause(found.results);
  return found;
}

}  // namespace

Executor::Executor(Plan plan, const Reference& reference, Session& session)
    : plan_(std::move(plan)),
      reference_(reference),
      session_(session),
      judge_(reference, session),
      found_(Unexplored(session)) {
  CheckDeterminism();
  for (RunResult& result : judge_.ResultsWithoutFaults()) AddResult(std::move(result));
  for (SavedTrigger& saved : found_.triggers) {
    session.activity().phase = Activity::Phase::kSavedTriggers;
    const std::optional<RunResult> result = judge_.Follow(saved);
    if (result && HasError(result->differences)) AddResult(*result);
  }
  if (reference.old_version != nullptr)
    found_.upgrade_effects =
        EffectsOfUpgrade(*reference.old_version, session.pool(), session.snapshots());
  if (!reference.permits_faults) {
    found_.incomplete.push_back("no faults were injected, because the reference run failed");
  } else if (plan_.first().empty()) {
    found_.incomplete.push_back("none of the selected faults applies to this workload");
  }
}

void Executor::CheckDeterminism() {
  if (!session_.opened().virtual_clock()) {
    found_.nondeterminism = "they use real time";
    return;
  }
  const RunRecord* again =
      session_.pool().Run({.snapshot = session_.opened().snapshot(), .repetition = 1});
  if (again == nullptr) return;
  if (const std::optional<std::string> line =
          FirstDifference(*reference_.run, *again, session_.snapshots())) {
    found_.nondeterminism = "two executions of the reference run differ at " + *line;
    if (reference_.run->was_preempted || again->was_preempted)
      found_.nondeterminism += absl::StrCat(", and ", kPreemption);
  }
}

void Executor::Queue(Selection selection) {
  STOPGAP_CHECK(found_.selection.order.empty(), "an executor gets a second selection");
  for (const size_t i : selection.order)
    session_.judging_runner().AddPlanned(plan_.first().at(i).request);
  for (const QueuedRun& run : selection.runs) Enqueue(run);
  found_.selection = std::move(selection);
  session_.activity().phase = Activity::Phase::kFaults;
  ReportQueue();
}

void Executor::Enqueue(QueuedRun next) {
  session_.pool().Prefetch(next.run.request, 1);
  pending_.push_back(std::move(next));
}

void Executor::ReportQueue() {
  session_.activity().runs_queued = pending_.size();
  session_.activity().extra_runs = ExtraRunsForLongFaults(pending_, *reference_.run);
}

// Returns whether to inject further faults into a history. In one with a new or known bug, they
// would only find that bug again. A prefix of the plan has only first faults.
bool Executor::MayExtend(const RunResult& result) const {
  const bool is_prefix = found_.selection.order.size() != plan_.first().size();
  const bool has_known_bug = absl::c_any_of(result.rules, [&](size_t rule) {
    return IsForKnownBug(session_.campaign().rules(static_cast<int>(rule)));
  });
  return !is_prefix && !HasError(result.differences) && !has_known_bug && result.questions.empty();
}

// Returns whether a long jump in the last run of a history may have hidden or caused a difference.
bool Executor::NeedsOrdinaryJumps(const History& history) {
  const RunRecord& run = *history.back().record;
  if (!run.has_silent_timers || run.end != RunRecord::End::kConverged) return false;
  if (!reference_.run->has_silent_timers) return true;
  const RunResult result = judge_.ResultOf(history);
  return HasError(result.differences) || !result.questions.empty();
}

void Executor::RunFirst(size_t count) {
  RunWhile([&](const QueuedRun& next) {
    const bool is_first_fault = next.position.size() == 1;
    return is_first_fault && next.position[0] < count;
  });
}

void Executor::RunWhile(absl::FunctionRef<bool(const QueuedRun&)> is_due) {
  const auto has_runs_left = [&] { return !pending_.empty() && is_due(pending_.front()); };
  while (has_runs_left() && !session_.was_interrupted() &&
         plan_.states() <= session_.campaign().states_max()) {
    Inject(pending_.front());
    pending_.pop_front();
    ++session_.activity().runs_done;
    ReportQueue();
  }
}

// Executes and checks a run, and queues those that continue it.
void Executor::Inject(const QueuedRun& next) {
  session_.judging_runner().Allow(session_.campaign().judging_runs_max());
  std::optional<History> history = RunUntilFired(next);
  if (history && NeedsOrdinaryJumps(*history)) {
    QueuedRun again = next;
    again.run.request.shortcuts = Shortcuts::kLearned;
    history = RunUntilFired(again);
  }
  if (!history) return;
  const RunRecord& record = *history->back().record;
  if (record.was_preempted && found_.nondeterminism.empty()) found_.nondeterminism = kPreemption;
  const bool is_shut_down = record.end == RunRecord::End::kTerminated;
  const bool differs = !is_shut_down && Check(*history, next.position);
  std::vector<PlannedRun> further;
  if (is_shut_down || MayExtend(found_.results.back())) further = plan_.After(*history);
  for (uint32_t i = 0; i < further.size(); ++i) {
    std::vector<uint32_t> position = next.position;
    position.push_back(i);
    Enqueue({std::move(further[i]), std::move(position)});
  }
  // A plain restart from a snapshot may serve another history too.
  const bool is_plain_restart = !next.run.request.has_fault();
  const bool may_be_reported = differs || !further.empty() || is_plain_restart;
  if (!may_be_reported) session_.snapshots().DiscardLog(record);
}

Exploration Executor::Finish() && {
  RunWhile([](const QueuedRun&) { return true; });
  if (!pending_.empty() && !session_.was_interrupted()) {
    found_.incomplete.push_back(absl::StrCat("the search reached its limit of ",
                                             session_.campaign().states_max(),
                                             " states; raise states-max in stopgap.yaml"));
  }
  found_.has_skipped_masked_crash = plan_.has_skipped_masked_crash();
  pending_.clear();
  ReportQueue();
  session_.pool().DropQueued();
  if (absl::c_any_of(found_.untested, [](const UntestedFault& one) {
        return one.reason == UntestedFault::Reason::kOutOfTime;
      })) {
    found_.incomplete.push_back(
        "the time budget ran out; raise --time-budget, or use --max-runs or --shard");
  } else if (session_.opened().virtual_clock() && session_.campaign().images().empty()) {
    LookBeyondHorizon();
  }
  return Concluded(std::move(found_), judge_, session_);
}

// Returns a history whose last fault has fired. Otherwise records the reason, unless the run is
// missing.
std::optional<History> Executor::RunUntilFired(const QueuedRun& next) {
  RunRequest request = next.run.request;
  const auto skip = [&](UntestedFault::Reason reason, const std::string& obstacle = "") {
    found_.untested.push_back({reason, next.run, next.position, obstacle});
    return std::nullopt;
  };
  if (session_.listener().IsOutOfTime()) return skip(UntestedFault::Reason::kOutOfTime);
  for (; request.repetition < (found_.nondeterminism.empty() ? 1 : kInjectionAttempts);
       ++request.repetition) {
    const absl::StatusOr<Segment> segment = Execute(request, session_.pool());
    if (!segment.ok()) return std::nullopt;
    // A run that failed before its fault is no evidence that the fault is impossible.
    const bool has_failed = segment->record->end != RunRecord::End::kConverged;
    if (!request.has_fault() || segment->record->fault_fired || has_failed) {
      History history = next.run.before;
      history.push_back(*segment);
      return history;
    }
    const std::string& obstacle = segment->record->fault_obstacle;
    // The reference run has made each read that a run from the initial snapshot is to fail.
    const bool must_read = ActionOf(request.fault).fails_reads && next.run.before.empty();
    if (!obstacle.empty() && !must_read) return skip(UntestedFault::Reason::kImpossible, obstacle);
  }
  return skip(UntestedFault::Reason::kNeverFired);
}

// Adds the result of a history, and returns whether it has any difference.
bool Executor::Check(const History& history, const std::vector<uint32_t>& position) {
  RunResult run = judge_.ResultOf(history);
  run.position = position;
  AddResult(std::move(run));
  return !found_.results.back().differences.empty();
}

// Announces the result if it shows a new bug.
void Executor::AddResult(RunResult result) {
  const RunResult& run = found_.results.emplace_back(std::move(result));
  session_.quoted().Add(run);
  if (!HasError(run.differences)) return;
  if (absl::c_none_of(run.roots, [&](const auto& root) { return announced_.contains(root); })) {
    const Exploration alone = {.results = {run}, .causes = {{.results = {0}, .roots = run.roots}}};
    session_.listener().OnBug({session_, reference_, alone});
  }
  announced_.insert(run.roots.begin(), run.roots.end());
}

void Executor::LookBeyondHorizon() {
  found_.late_write = FindLateWrite(*reference_.run, session_.opened().snapshot(),
                                    config::Milliseconds(session_.campaign().horizon()),
                                    session_.pool(), session_.snapshots());
  const std::vector<config::Step> steps = config::ChangesOf(session_.campaign());
  if (!found_.late_write || steps.empty()) return;
  const bool workload_awaits_it =
      config::Milliseconds(steps[0].advance()) >= found_.late_write->delay_ms;
  if (workload_awaits_it) found_.late_write.reset();
}

Exploration ReplayTriggers(const Reference& reference, Session& session) {
  Judge judge(reference, session);
  Exploration found = Unexplored(session);
  const auto add = [&](RunResult result) {
    session.quoted().Add(found.results.emplace_back(std::move(result)));
  };
  for (RunResult& result : judge.ResultsWithoutFaults()) add(std::move(result));
  for (SavedTrigger& saved : found.triggers) {
    session.activity().phase = Activity::Phase::kSavedTriggers;
    if (std::optional<RunResult> result = judge.Follow(saved)) add(*std::move(result));
  }
  return Concluded(std::move(found), judge, session);
}

Exploration Unexplored(const Session& session) { return {.triggers = session.options().triggers}; }

}  // namespace try_
