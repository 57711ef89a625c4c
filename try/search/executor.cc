#include "try/search/executor.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/config/campaign.h"
#include "try/search/recording.h"
#include "try/search/replayer.h"
#include "try/search/shrink.h"

namespace try_ {
namespace {

// Only for a controller that is not deterministic: how often a fault is injected until it fires.
constexpr uint32_t kInjectionAttempts = 3;

// The walks that take turns, so that each sandbox has a run.
constexpr size_t kWalksAtOnce = 16;

constexpr char kOutOfTime[] =
    "the time budget ran out; raise --time-budget, or use --max-runs or --shard";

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
  const RunRecord* again = session_.pool().Run({.repetition = 1});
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
  for (const size_t i : selection.order) session_.judging_runner().AddPlanned(plan_.first().at(i));
  for (const QueuedRun& run : selection.runs) Enqueue(run);
  found_.selection = std::move(selection);
  session_.activity().phase = Activity::Phase::kFaults;
  ReportQueue();
}

void Executor::Enqueue(QueuedRun next) {
  session_.pool().Prefetch(next.run, 1);
  pending_.push_back(std::move(next));
}

void Executor::ReportQueue() {
  session_.activity().runs_queued = pending_.size();
  session_.activity().extra_runs = ExtraRunsForLongFaults(pending_, *reference_.run);
}

// Returns whether to inject further faults into a run. In one with a new or known bug, they
// would only find that bug again. A prefix of the plan has only first faults.
bool Executor::MayExtend(const RunResult& result) const {
  const bool is_prefix = found_.selection.order.size() != plan_.first().size();
  const bool has_known_bug = absl::c_any_of(result.rules, [&](size_t rule) {
    return IsForKnownBug(session_.campaign().rules(static_cast<int>(rule)));
  });
  return !is_prefix && !HasError(result.differences) && !has_known_bug && result.questions.empty();
}

// Returns whether a long jump may have hidden or caused a difference.
bool Executor::NeedsOrdinaryJumps(const RunRecord& run) {
  if (run.request.shortcuts != Shortcuts::kLongJumps) return false;
  if (!run.has_silent_timers || run.end != RunRecord::End::kConverged) return false;
  if (!reference_.run->has_silent_timers) return true;
  const RunResult result = judge_.ResultOf(run);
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
  Outcome outcome = RunToJudge(next.run);
  if (!outcome) {
    if (std::optional<UntestedFault>& untested = outcome.error())
      found_.untested.emplace_back(*std::move(untested)).position = next.position;
    return;
  }
  const RunRecord* run = *outcome;
  RunResult result = judge_.ResultOf(*run);
  if (!result.obstacle.empty()) {
    found_.untested.push_back(
        {UntestedFault::Reason::kImpossible, next.run, next.position, result.obstacle});
    return;
  }
  result.position = next.position;
  AddResult(std::move(result));
  std::vector<RunRequest> further;
  if (MayExtend(found_.results.back())) further = plan_.After(*run);
  for (uint32_t i = 0; i < further.size(); ++i) {
    std::vector<uint32_t> position = next.position;
    position.push_back(i);
    Enqueue({std::move(further[i]), std::move(position)});
  }
  const bool may_be_reported = std::ranges::any_of(found_.results, [&](const RunResult& one) {
    return one.run == run && !one.differences.empty();
  });
  if (!may_be_reported) session_.snapshots().DiscardLog(*run);
}

void Executor::MakeWalks() {
  const Planner planner(session_.snapshots(), OptionsOfWalks(plan_.planner().options()));
  const std::vector<uint32_t>& numbers = found_.selection.walks;
  const size_t earlier_results = found_.results.size();
  std::deque<Walking> walking;
  const auto queue = [&](Walking one) {
    if (one.next) session_.pool().Prefetch(*one.next, 1);
    walking.push_back(std::move(one));
  };
  for (size_t begun = 0; begun < numbers.size() || !walking.empty();) {
    found_.has_walks_left = session_.listener().IsOutOfTime();
    if (found_.has_walks_left || session_.was_interrupted()) break;
    while (begun < numbers.size() && walking.size() < kWalksAtOnce) {
      Walk walk(session_.campaign().seed(), numbers[begun++], *reference_.run, planner);
      std::optional<RunRequest> first = walk.Next();
      queue({std::move(walk), std::move(first)});
    }
    Walking one = std::move(walking.front());
    walking.pop_front();
    if (one.next && StepOn(one)) {
      queue(std::move(one));
    } else if (one.last) {
      one.last->position = {one.walk.number()};
      AddResult(*std::move(one.last));
    }
    session_.activity().runs_queued = (numbers.size() - begun + walking.size()) * kUsualRunsOfWalk;
  }
  for (Walking& one : walking) {  // Their faults so far have passed.
    if (!one.last) continue;
    one.last->position = {one.walk.number()};
    AddResult(*std::move(one.last));
  }
  std::ranges::sort(found_.results | std::views::drop(earlier_results), {}, &RunResult::position);
  if (!numbers.empty() && found_.results.size() == earlier_results && !session_.was_interrupted())
    found_.incomplete.emplace_back(found_.has_walks_left ? kOutOfTime : "no walk has had a fault");
}

// Executes and checks the walk's next run, and returns whether the walk goes on.
bool Executor::StepOn(Walking& one) {
  const RunRecord* run = RunToJudge(*one.next).value_or(nullptr);
  ++session_.activity().runs_done;
  if (run != nullptr) {
    RunResult result = judge_.ResultOf(*run);
    if (!result.differences.empty()) result = Shrunk(std::move(result));
    if (result.differences.empty()) session_.snapshots().DiscardLog(*run);
    // A further fault must not hide a finding, nor turn an accepted outcome into one.
    const bool is_final = !result.differences.empty() || !result.rules.empty();
    one.last = std::move(result);
    if (is_final) return false;
    one.walk.Advance(*run);
  }
  one.next = one.walk.Next();
  return one.next.has_value();
}

RunResult Executor::Shrunk(RunResult failure) {
  if (!HasError(failure.differences)) return failure;
  const std::string harm = HarmKeyOf(failure.Leading());
  Replayer replayer(session_.pool(), session_.snapshots(), plan_.planner().options());
  Shrink(*failure.run, *reference_.run, replayer, [&](const RunRecord& run) {
    session_.judging_runner().Allow(session_.campaign().judging_runs_max());
    RunResult result = judge_.ResultOf(run);
    const bool fails = HasError(result.differences) && HarmKeyOf(result.Leading()) == harm;
    if (fails) failure = std::move(result);
    return fails;
  });
  return failure;
}

Exploration Executor::Finish() && {
  RunWhile([](const QueuedRun&) { return true; });
  if (reference_.permits_faults) MakeWalks();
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
    found_.incomplete.push_back(kOutOfTime);
  } else if (!found_.has_walks_left && session_.opened().virtual_clock() &&
             session_.campaign().images().empty()) {
    LookBeyondHorizon();
  }
  return Concluded(std::move(found_), judge_, session_);
}

// Returns the run to judge for a request, or else why there is none.
Executor::Outcome Executor::RunToJudge(RunRequest request) {
  session_.judging_runner().Allow(session_.campaign().judging_runs_max());
  const Outcome outcome = RunUntilFired(request);
  if (!outcome || !NeedsOrdinaryJumps(**outcome)) return outcome;
  request.shortcuts = Shortcuts::kLearned;
  return RunUntilFired(std::move(request));
}

// Returns a run whose last fault has fired.
Executor::Outcome Executor::RunUntilFired(RunRequest request) {
  const auto skip = [&](UntestedFault::Reason reason, const std::string& obstacle = "") {
    return std::unexpected(UntestedFault{reason, request, {}, obstacle});
  };
  if (session_.listener().IsOutOfTime()) return skip(UntestedFault::Reason::kOutOfTime);
  for (; request.repetition < (found_.nondeterminism.empty() ? 1 : kInjectionAttempts);
       ++request.repetition) {
    const absl::StatusOr<const RunRecord*> result = Execute(request, session_.pool());
    if (!result.ok()) return std::unexpected(std::nullopt);
    const RunRecord& run = **result;
    if (run.was_preempted && found_.nondeterminism.empty()) found_.nondeterminism = kPreemption;
    // A run that failed before its fault is no evidence that the fault is impossible.
    if (run.has_fired() || run.end != RunRecord::End::kConverged) return &run;
    const std::string& obstacle = run.injections.back().obstacle();
    // The reference run has made each read that the first process is to fail.
    const bool must_read = ActionOf(request).fails_reads && request.faults.size() == 1;
    if (!obstacle.empty() && !must_read) return skip(UntestedFault::Reason::kImpossible, obstacle);
  }
  return skip(UntestedFault::Reason::kNeverFired);
}

// Announces the result if it shows a new bug.
void Executor::AddResult(RunResult result) {
  const RunResult& run = found_.results.emplace_back(std::move(result));
  session_.quoted().Add(run);
  if (!HasError(run.differences) || !session_.options().announces_bugs) return;
  if (absl::c_none_of(run.roots, [&](const auto& root) { return announced_.contains(root); })) {
    const Exploration alone = {.results = {run}, .causes = {{.results = {0}, .roots = run.roots}}};
    session_.listener().OnBug({session_, reference_, alone});
  }
  announced_.insert(run.roots.begin(), run.roots.end());
}

void Executor::LookBeyondHorizon() {
  found_.late_write =
      FindLateWrite(*reference_.run, config::Milliseconds(session_.campaign().horizon()),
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

Exploration ExecuteOnly(const std::vector<RunRequest>& runs, const Reference& reference,
                        Session& session) {
  Plan plan(reference, session);
  plan.Require(runs);
  Selection selection = SelectRuns(plan, {plan.required()}, reference, session);
  Executor executor(std::move(plan), reference, session);
  executor.Queue(std::move(selection));
  executor.RunFirst(runs.size());
  session.pool().DropQueued();
  return executor.found();
}

Exploration Unexplored(const Session& session) { return {.triggers = session.options().triggers}; }

}  // namespace try_
