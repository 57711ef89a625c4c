#include "try/search/replayer.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "google/protobuf/util/message_differencer.h"
#include "try/search/schedule.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// A sample taken from another execution might omit the recorded fault.
PlannerOptions WithoutSampling(PlannerOptions options) {
  options.thorough = true;
  options.faults.clear();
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

schedule::Run WithoutOccurrence(schedule::Run run) {
  if (run.fault().has_write()) run.mutable_fault()->mutable_write()->clear_occurrence();
  return run;
}

schedule::CrashPoint WithoutOccurrence(schedule::CrashPoint crash) {
  if (crash.has_after_write()) crash.mutable_after_write()->clear_occurrence();
  return crash;
}

// These return the write that a fault or a crash names, or null.
schedule::Write* WriteIn(schedule::Run& run) {
  return run.fault().has_write() ? run.mutable_fault()->mutable_write() : nullptr;
}
schedule::Write* WriteIn(schedule::CrashPoint& crash) {
  return crash.has_after_write() ? crash.mutable_after_write() : nullptr;
}

// Returns whether `wanted` writes to a generated name, and `saved` differs only in that name.
template <typename Saved>
bool ReplacesGeneratedName(Saved saved, Saved wanted) {
  schedule::Write *const now = WriteIn(saved), *const before = WriteIn(wanted);
  if (now == nullptr || before == nullptr || !absl::StrContains(before->name(), '*')) return false;
  now->set_name(before->name());
  return google::protobuf::util::MessageDifferencer::Equals(saved, wanted);
}

// Returns the items that a schedule would save as `wanted`. With `any_occurrence`, those that
// differ from it only in the occurrence follow. Many fixes replace a generated name by a fixed one,
// so without any such item, those with another name count.
template <typename Item, typename Saved>
std::vector<Item> Matching(const std::vector<Item>& items, const auto& save, const Saved& wanted,
                           bool any_occurrence) {
  using google::protobuf::util::MessageDifferencer;
  std::vector<Item> matches, other_occurrences, renamed;
  for (const Item& item : items) {
    const Saved saved = save(item);
    if (MessageDifferencer::Equals(saved, wanted)) {
      matches.push_back(item);
    } else if (MessageDifferencer::Equals(WithoutOccurrence(saved), WithoutOccurrence(wanted))) {
      other_occurrences.push_back(item);
    } else if (ReplacesGeneratedName(saved, wanted)) {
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
          histories.emplace_back(history).push_back(end);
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
  schedule::Run start = run;
  start.clear_crash();
  start.clear_recording();
  const auto save = [&](const RunRequest& one) { return ScheduledStartOf(one, snapshots_); };
  ASSIGN_OR_RETURN(const std::vector<RunRequest> requests, RunsAfter(history, seed));
  std::vector<Segment> executed;
  for (RunRequest request : Matching(requests, save, start, any_occurrence)) {
    request.seed += seed;
    ASSIGN_OR_RETURN(const Segment whole, Execute(request, runner_));
    if (request.fault.kind == Fault::Kind::kNone || whole.record->fault_fired)
      executed.push_back(whole);
  }
  return executed;
}

// Returns the prefixes of `whole` that end as `run` does.
std::vector<Segment> Replayer::EndsOf(const Segment& whole, const schedule::Run& run,
                                      bool any_occurrence) {
  if (!run.has_crash()) return {whole};
  const std::vector<WriteTarget> targets = TargetsOf(*whole.record, snapshots_);
  const auto save = [&](const Segment& crash) { return CrashPointOf(crash, targets); };
  return Matching(CrashesOf(whole, snapshots_), save, run.crash(), any_occurrence);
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
