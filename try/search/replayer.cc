#include "try/search/replayer.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "try/search/schedule.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// A sample taken from another execution might omit the recorded fault.
PlannerOptions WithoutSampling(PlannerOptions options) {
  options.thorough = true;
  options.faults.clear();
  for (const FaultAction* action : kFaultActions) options.faults.emplace_back(action->name);
  return options;
}

absl::Status DidNotOccur(const std::string& event) {
  return absl::FailedPreconditionError(absl::StrCat("this did not occur: ", event));
}

bool IsDown(const History& history) {
  return history.empty() || history.back().crashed ||
         history.back().record->end == RunRecord::End::kTerminated;
}

// Describes the version or the fault with which a run starts.
std::string DescribeStart(const schedule::Run& run, const std::vector<std::string>& workload) {
  const RunRecord none;
  const RunRequest request = {
      .snapshot = "", .fault = FaultOf(run, workload), .old_version = run.old_version()};
  const std::string fault = DescribedRun(request, none).fault_text;
  return fault.empty() ? "the controller restarts" : fault;
}

Fault WithoutOccurrence(Fault fault) {
  fault.mutable_trigger()->mutable_write()->clear_occurrence();
  return fault;
}

// Gives `saved` the redacted path of the call in `wanted`, if its own path fits that one.
Fault RedactedLike(Fault saved, const Fault& wanted) {
  const std::string& path = wanted.trigger().write().subresource();
  const std::string pattern = absl::StrReplaceAll(path, {{kRedactedSecret, "*"}});
  if (pattern != path && MatchesGlob(pattern, saved.trigger().write().subresource()))
    saved.mutable_trigger()->mutable_write()->set_subresource(path);
  return saved;
}

// Returns whether `wanted` writes to a generated name, and `saved` differs only in having a name
// that is new.
bool ReplacesGeneratedName(Fault saved, const Fault& wanted, const schedule::Run& run) {
  if (absl::c_linear_search(run.known_names(), saved.trigger().write().name())) return false;
  const std::string& name = wanted.trigger().write().name();
  saved.mutable_trigger()->mutable_write()->set_name(name);
  return absl::StrContains(name, '*') && saved == wanted;
}

// Returns the items that a schedule would save as `wanted`. With `any_occurrence`, those that
// differ from it only in the occurrence follow. Many fixes replace a generated name by a fixed one,
// so without any such item, those with a name that `run` does not know count.
template <typename Item>
std::vector<Item> Matching(const std::vector<Item>& items, const auto& fault_of,
                           const Fault& wanted, const schedule::Run& run, bool any_occurrence) {
  std::vector<Item> matches, other_occurrences, renamed;
  for (const Item& item : items) {
    const Fault saved = RedactedLike(AsScheduled(fault_of(item)), wanted);
    if (saved == wanted) {
      matches.push_back(item);
    } else if (WithoutOccurrence(saved) == WithoutOccurrence(wanted)) {
      other_occurrences.push_back(item);
    } else if (ReplacesGeneratedName(saved, wanted, run)) {
      renamed.push_back(item);
    }
  }
  if (any_occurrence)
    matches.insert(matches.end(), other_occurrences.begin(), other_occurrences.end());
  return matches.empty() ? renamed : matches;
}

}  // namespace

Replayer::Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options)
    : runner_(runner),
      snapshots_(snapshots),
      planner_(snapshots, WithoutSampling(std::move(options))) {}

absl::StatusOr<std::vector<History>> Replayer::Follow(const schedule::Schedule& schedule,
                                                      uint32_t seed, bool any_occurrence) {
  std::vector<History> histories = {{}};
  for (const schedule::Run& run : schedule.runs()) {
    bool has_started = false;
    for (const History& history : std::exchange(histories, {})) {
      if (!IsDown(history)) continue;
      ASSIGN_OR_RETURN(const std::vector<Segment> executed,
                       ExecuteAfter(history, run, seed, any_occurrence));
      for (const Segment& whole : executed) {
        has_started = true;
        for (const Segment& end : EndsOf(whole, run, any_occurrence))
          histories.emplace_back(Continuing(history, whole.request).before).push_back(end);
      }
    }
    if (!has_started) return DidNotOccur(DescribeStart(run, planner_.options().workload));
    if (histories.empty()) return DidNotOccur(Describe(run.crash()));
  }
  std::erase_if(histories, IsDown);
  if (histories.empty())
    return absl::FailedPreconditionError("the schedule ends without a restart");
  return histories;
}

// Executes the requests that can follow `history` and that start as `run` does. Returns the whole
// runs whose fault has fired.
absl::StatusOr<std::vector<Segment>> Replayer::ExecuteAfter(const History& history,
                                                            const schedule::Run& run, uint32_t seed,
                                                            bool any_occurrence) {
  const auto fault_of = [](const RunRequest& one) { return one.fault; };
  ASSIGN_OR_RETURN(std::vector<RunRequest> requests, RunsAfter(history, seed));
  if (run.fault().has_background()) {
    schedule::Run alone;
    *alone.mutable_fault() = run.fault().background();
    ASSIGN_OR_RETURN(const std::vector<Segment> failures,
                     ExecuteAfter(history, alone, seed, false));
    if (failures.empty()) return failures;
    std::vector<size_t> writes(failures[0].writes);
    absl::c_iota(writes, 0);
    requests = planner_.RunsBeside(failures[0], writes);
  }
  std::vector<Segment> executed;
  for (RunRequest request : Matching(requests, fault_of, run.fault(), run, any_occurrence)) {
    if (request.old_version != run.old_version()) continue;
    request.seed += seed;
    ASSIGN_OR_RETURN(const Segment whole, Execute(request, runner_));
    if (!request.has_fault() || whole.record->fault_fired) executed.push_back(whole);
  }
  return executed;
}

// Returns the prefixes of `whole` that end as `run` does.
std::vector<Segment> Replayer::EndsOf(const Segment& whole, const schedule::Run& run,
                                      bool any_occurrence) {
  if (!run.has_crash()) return {whole};
  const std::vector<WriteTarget> targets = TargetsOf(*whole.record, snapshots_);
  const auto crash_of = [&](const Segment& one) { return CrashOf(one, targets); };
  return Matching(CrashesOf(whole, snapshots_), crash_of, run.crash(), run, any_occurrence);
}

absl::StatusOr<std::vector<RunRequest>> Replayer::RunsAfter(const History& history, uint32_t seed) {
  const std::string& start = planner_.options().start;
  // The writes to inject a fault into may depend on a random choice.
  ASSIGN_OR_RETURN(const Segment reference,
                   Execute({.snapshot = start, .seed = history.empty() ? seed : 0}, runner_));
  std::vector<RunRequest> runs = planner_.RunsAfter(history, *reference.record);
  if (!history.empty()) return runs;
  runs.push_back({.snapshot = start});
  if (planner_.options().upgrade) runs.push_back({.snapshot = start, .old_version = true});
  return runs;
}

absl::StatusOr<Segment> Execute(const RunRequest& request, Runner& runner) {
  const RunRecord* record = runner.Run(request);
  if (record == nullptr) return absl::CancelledError("interrupted");
  if (record->end == RunRecord::End::kError) {
    return absl::UnavailableError("a run could not be executed: " + record->detail);
  }
  return DescribedRun(request, *record);
}

}  // namespace try_
