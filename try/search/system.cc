#include "try/search/system.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/hash.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

constexpr uint32_t kCrashCost = 1;
constexpr uint32_t kFaultCost = 2;
constexpr uint32_t kInjectionAttempts = 3;
// How many second crashes follow a write that occurs only during recovery. Others get one.
constexpr size_t kRecoveryCrashesMax = 4;

uint32_t CostOf(const Fault& fault) {
  using Kind = Fault::Kind;
  if (fault.kind == Kind::kNone) return 0;
  const bool at_restart = fault.kind == Kind::kTermination || fault.kind == Kind::kStaleState ||
                          fault.kind == Kind::kEarlyStep || fault.kind == Kind::kDowntime ||
                          fault.kind == Kind::kFailedRead;
  return at_restart ? kCrashCost : kFaultCost;
}

}  // namespace

uint32_t FaultCostOf(const History& history) {
  uint32_t cost = 0;
  for (const Segment& segment : history) {
    cost += CostOf(segment.request.fault) + (segment.crashed ? kCrashCost : 0);
  }
  return cost;
}

System::System(Runner& runner, SnapshotStore& snapshots, Oracle& oracle, const RunRecord& reference,
               PlannerOptions options, Shard& shard, std::function<bool()> is_out_of_time,
               SearchResults& results)
    : runner_(runner),
      snapshots_(snapshots),
      oracle_(oracle),
      reference_(reference),
      reference_targets_(TargetsOf(reference, snapshots)),
      planner_(snapshots, std::move(options)),
      shard_(shard),
      is_out_of_time_(std::move(is_out_of_time)),
      results_(results) {}

// The key also covers the properties of a history that change the planner's choice of faults.
System::State System::StateOf(History history) {
  const engine::Key128 key = oracle_.KeyOf(history);
  const base::Hash128 hash = base::Hasher()
                                 .Hash({key.hi, key.lo})
                                 .Bool(history.empty())
                                 .Bool(!history.empty() && history[0].request.old_version)
                                 .Bool(!history.empty() && EndsConverged(history.back()))
                                 .Finish();
  return {.history = std::move(history), .key = {hash.hi, hash.lo}};
}

void System::Steps(const State& state, std::vector<Step>& steps) {
  for (const RunRequest& request : planner_.RunsAfter(state.history, reference_)) {
    if (!shard_.Takes(state.history, request)) continue;
    steps.push_back({.traits = {.faults = CostOf(request.fault)}, .request = request});
  }
}

void System::Expect(const State& state, uint32_t faults, uint32_t faults_left) {
  for (const RunRequest& request : planner_.RunsAfter(state.history, reference_)) {
    if (CostOf(request.fault) <= faults_left && shard_.Takes(state.history, request))
      runner_.Prefetch(request, faults);
  }
}

std::optional<System::State> System::Execute(const State& state, const Step& step,
                                             engine::StepRun<State>& run) {
  const bool is_reference = state.history.empty() && run.faults() == 0 && !step.request.old_version;
  if (!is_reference && is_out_of_time_()) {
    Skip(state.history, step.request);
    return std::nullopt;
  }
  const std::optional<Segment> segment = RunUntilFired(state.history, step.request);
  if (!segment) return std::nullopt;
  History history = state.history;
  history.push_back(*segment);
  if (segment->record->end == RunRecord::End::kTerminated) return StateOf(std::move(history));

  bool failed = false, differs = false;
  if (!step.request.old_version) {
    Differences differences = oracle_.Check(history);
    failed = HasError(differences);
    differs = !differences.empty();
    results_.checked.push_back(
        {.history = history, .faults = run.faults(), .differences = std::move(differences)});
  }
  const size_t offered = offered_.size();
  // Further faults in a failed history would only find the same bug again.
  if (run.faults() == 0 || (planner_.options().thorough && !failed)) {
    OfferCrashes(std::move(history), run);
  } else if (!failed && run.faults() == kCrashCost && !state.history.empty()) {
    OfferSecondCrashes(std::move(history), run);
  }
  // No report will show this run. The first restart from a snapshot may serve another history too.
  const bool is_shared = step.request.fault.kind == Fault::Kind::kNone && state.history.size() < 2;
  if (!differs && !is_shared && offered_.size() == offered) snapshots_.DiscardLog(*segment->record);
  return std::nullopt;
}

void System::Skip(const History& before, const RunRequest& request) {
  History history = before;
  history.push_back(DescribedRun(request, reference_));
  results_.untested.push_back({.text = absl::StrJoin(FaultsIn(history), "; then "),
                               .out_of_time = true,
                               .before = before,
                               .request = request});
}

// Returns a run in which the fault fired. Otherwise records the reason, unless interrupted.
std::optional<Segment> System::RunUntilFired(const History& before, RunRequest request) {
  const Fault& fault = request.fault;
  UntestedFault untested = {.text = "", .required = before.empty() && fault.write.occurrence > 0};
  for (; request.attempt < kInjectionAttempts; ++request.attempt) {
    const RunRecord* record = runner_.Run(request);
    if (record == nullptr) return std::nullopt;
    if (record->end == RunRecord::End::kError) {
      const std::string reason = "a run could not be executed: " + record->hint;
      if (!absl::c_linear_search(results_.incomplete, reason))
        results_.incomplete.push_back(reason);
      return std::nullopt;
    }
    const Segment segment = DescribedRun(request, *record);
    // A run that failed before its fault is no evidence that the fault is impossible.
    if (fault.kind == Fault::Kind::kNone || record->fault_fired ||
        record->end != RunRecord::End::kConverged) {
      return segment;
    }
    // The step has to wait for the controller, so it cannot be early.
    if (fault.kind == Fault::Kind::kEarlyStep) return std::nullopt;
    // The controller reads only objects that do not exist yet.
    if (fault.kind == Fault::Kind::kFailedRead) return std::nullopt;
    untested.text = segment.fault_text;
    untested.required = untested.required && Recurs(fault.write, reference_, *record);
  }
  // A controller may start a watch only after the targeted write.
  if (fault.kind == Fault::Kind::kDisconnectedWatch) untested.required = false;
  if (!before.empty() && before.back().crashed) {
    untested.text = absl::StrCat(before.back().crash_text, "; then ", untested.text);
  }
  untested.before = before;
  untested.request = request;
  results_.untested.push_back(std::move(untested));
  return std::nullopt;
}

// Offers the crash that ends `history`, and returns whether it leads to a new state.
bool System::Offer(const History& history, engine::StepRun<State>& run) {
  const State state = StateOf(history);
  run.CrashPoint(
      {.faults = kCrashCost}, [&] { return state; }, [&] { return history.back().crash_text; });
  return offered_.insert(state.key).second;
}

void System::OfferCrashes(History history, engine::StepRun<State>& run) {
  const Segment whole = history.back();
  // The oracle does not compare states after this fault, so a restart would check nothing.
  if (whole.request.fault.kind == Fault::Kind::kPausedLeader) return;
  const std::vector<WriteRecord>& writes = whole.record->writes;
  const auto hit =
      absl::c_find_if(writes, [](const WriteRecord& write) { return write.faulted(); });
  const size_t before_fault = hit == writes.end() ? 0 : static_cast<size_t>(hit - writes.begin());
  for (const Segment& crash : CrashesOf(whole, snapshots_)) {
    history.back() = crash;
    if (crash.writes >= before_fault) Offer(history, run);
  }
}

// Crashes the controller again while it recovers. Concurrent writes and restart counters make most
// of these states distinct, so each write is sampled to keep the number of runs linear.
void System::OfferSecondCrashes(History history, engine::StepRun<State>& run) {
  const Segment whole = history.back();
  const std::vector<WriteTarget> targets = TargetsOf(*whole.record, snapshots_);
  for (const Segment& crash : CrashesOf(whole, snapshots_)) {
    if (EndsConverged(crash)) continue;
    const WriteTarget& write = targets[crash.writes - 1];
    if (write.by == WriteRecord::CLUSTER || write.by == WriteRecord::USER) continue;
    const bool is_usual = absl::c_linear_search(reference_targets_, write);
    if (is_usual && crash.converged > 0) continue;
    if (second_crashes_.count(write) >= (is_usual ? 1 : kRecoveryCrashesMax)) continue;
    history.back() = crash;
    if (Offer(history, run)) second_crashes_.insert(write);
  }
}

}  // namespace try_
