#include "live/oracles/oracle.h"

#include <algorithm>

#include "absl/strings/match.h"

namespace live {
namespace {

using Kind = Difference::Kind;

// Allows for a timer firing late and for the work that it triggers.
constexpr int64_t kTimerSlackMs = 100;
// With wait_for_timers, timers due within this multiple of settle_ms are awaited.
constexpr int64_t kTimerHorizonFactor = 6;
// How long an unexpected state must persist during the search. Reruns use settle_ms.
constexpr int64_t kSearchSettleMs = 2500;

bool IsAbout(const Difference& a, const Difference& b) {
  return a.kind == b.kind && a.object == b.object && a.field == b.field;
}

}  // namespace

const RunRecord* Oracle::Learn() {
  const RunRequest first = {.snapshot = options_.start};
  const RunRequest second = {.snapshot = options_.start, .attempt = 1};
  runner_.Prefetch(first, 0);
  runner_.Prefetch(second, 0);
  const RunRecord* one = runner_.Run(first);
  if (one == nullptr || one->end != RunRecord::End::kConverged) return one;
  const RunRecord* other = runner_.Run(second);
  if (other == nullptr || other->end != RunRecord::End::kConverged) return other;
  if (!LearnFrom(*one, *other)) {
    // The runs may have finished between two timers. Do not mask a value that is about to change.
    snapshots_.SetMask({});
    const RunRequest third = {.snapshot = options_.start, .attempt = 2, .wait_for_timers = true};
    const RunRequest fourth = {.snapshot = options_.start, .attempt = 3, .wait_for_timers = true};
    runner_.Prefetch(third, 0);
    runner_.Prefetch(fourth, 0);
    one = runner_.Run(third);
    if (one == nullptr || one->end != RunRecord::End::kConverged) return one;
    other = runner_.Run(fourth);
    if (other == nullptr || other->end != RunRecord::End::kConverged) return other;
    LearnFrom(*one, *other);
  }
  end_ = one->snapshot;
  expected_ = {snapshots_.KeyOf(end_)};
  return one;
}

// Returns the last idle snapshot for each number of completed workload steps.
std::map<int64_t, std::string> Oracle::StagesOf(const RunRecord& record) {
  std::map<int64_t, std::string> stages;
  for (const std::string& snapshot : record.idle_snapshots)
    stages[snapshots_.Get(snapshot).steps_done] = snapshot;
  return stages;
}

// Compares two reference runs after each workload step, since objects that are later deleted also
// have random values. Returns true if the end states differ only in random-looking values.
bool Oracle::LearnFrom(const RunRecord& one, const RunRecord& other) {
  const std::map<int64_t, std::string> stages = StagesOf(one);
  const std::map<int64_t, std::string> others = StagesOf(other);
  // Early rounds mask names; later rounds mask the fields of the objects that then match.
  constexpr int kRounds = 4;
  bool all_random = true;
  for (int round = 0; round < kRounds; ++round) {
    Mask mask = snapshots_.mask();
    for (const auto& [steps_done, snapshot] : stages) {
      const auto same = others.find(steps_done);
      if (same == others.end()) continue;
      const Snapshot a = snapshots_.Get(snapshot);
      const Snapshot b = snapshots_.Get(same->second);
      const bool is_end = snapshot == one.snapshot;
      for (const Difference& difference : Compare(a, b)) {
        if (is_end && difference.kind == Kind::kField && !LooksRandom(difference)) {
          all_random = false;
        }
      }
      const MaskScope scope = is_end ? MaskScope::kAllFields : MaskScope::kRandomFields;
      mask = LearnMask(a, b, scope, std::move(mask));
    }
    if (mask == snapshots_.mask()) break;
    snapshots_.SetMask(std::move(mask));
  }
  nondeterministic_ = Compare(snapshots_.Get(one.snapshot), snapshots_.Get(other.snapshot));
  return all_random && nondeterministic_.empty();
}

int64_t Oracle::NextWaitMs(const RunRequest& request, const RunRecord& record, int64_t waited_ms) {
  const int64_t next = record.next_timer_ms;
  const bool reference = expected_.empty() && !request.wait_for_timers;
  // Some client libraries retry only after a minute.
  const int64_t timer_max_ms =
      request.wait_for_timers
          ? std::max(options_.timer_max_ms, kTimerHorizonFactor * options_.settle_ms)
          : options_.timer_max_ms;
  if (reference || next == 0 || next > timer_max_ms) return 0;
  if (waited_ms + next > timer_max_ms + options_.wait_max_ms) return 0;
  const model::Key128 key = snapshots_.KeyOf(record.snapshot);
  if (!request.wait_for_timers && (IsExpected(key) || final_.count(key) > 0)) return 0;
  // Check will need this run, in case the reference run finished too early.
  if (!request.wait_for_timers && expected_.size() == 1) runner_.Prefetch(LaterRequest(), 0);
  // Only the earliest timer is visible, and a library's periodic tick may hide a relevant one. The
  // state must therefore be stable for a while: briefly in the search, longer in a rerun.
  const int64_t enough_ms =
      request.wait_for_timers ? options_.settle_ms : std::min(kSearchSettleMs, options_.settle_ms);
  const StablePeriod stable = StablePeriodOf(record);
  if (stable.ms < enough_ms) return next + kTimerSlackMs;
  // A timer longer than all previous ones is not a periodic tick.
  if (request.wait_for_timers && next > stable.longest_ms) return next + kTimerSlackMs;
  final_.insert(key);  // Other runs that reach this state need not wait.
  // Start the likely rerun while the longer reference run is still in progress.
  if (!request.wait_for_timers && expected_.size() == 1) runner_.Prefetch(Rerun(request), 0);
  return 0;
}

Oracle::StablePeriod Oracle::StablePeriodOf(const RunRecord& record) {
  const model::Key128 key = snapshots_.KeyOf(record.snapshot);
  StablePeriod stable;
  for (size_t i = record.idle_snapshots.size(); i-- > 1;) {
    if (record.waits_ms[i] == 0 || snapshots_.KeyOf(record.idle_snapshots[i - 1]) != key) break;
    stable.ms += record.waits_ms[i];
    stable.longest_ms = std::max(stable.longest_ms, record.waits_ms[i]);
  }
  return stable;
}

// Like Compare, but omits differences that also occur between reference runs.
Differences Oracle::DeterministicDifferences(const Snapshot& expected,
                                             const Snapshot& found) const {
  Differences deterministic;
  for (Difference& difference : Compare(expected, found)) {
    const bool nondeterministic =
        std::any_of(nondeterministic_.begin(), nondeterministic_.end(),
                    [&](const Difference& known) { return IsAbout(known, difference); });
    if (!nondeterministic) deterministic.push_back(std::move(difference));
  }
  return deterministic;
}

Differences Oracle::Check(const RunRecord& record, bool early) {
  if (record.end == RunRecord::End::kExited) {
    return {{.kind = Kind::kExited, .object = "the controller", .found = record.hint}};
  }
  if (record.end == RunRecord::End::kTimeout) {
    return {{.kind = Kind::kNeverIdle, .object = "the controller", .found = record.hint}};
  }
  if (record.end != RunRecord::End::kConverged) return {};
  const model::Key128 key = snapshots_.KeyOf(record.snapshot);
  const Snapshot& found = snapshots_.Get(record.snapshot);
  Differences differences = CheckEndState(found);
  for (const protocol::InvariantResult& violation : record.violations) {
    const std::string object = violation.object().empty() ? "the cluster" : violation.object();
    differences.push_back(
        {.kind = Kind::kInvariant, .object = object, .field = violation.invariant()});
  }
  if (!IsExpected(key) && expected_.size() == 1) {
    const RunRecord* later = runner_.Run(LaterRequest());
    if (later != nullptr && later->end == RunRecord::End::kConverged) {
      const model::Key128 later_key = snapshots_.KeyOf(later->snapshot);
      if (expected_.insert(later_key).second) end_ = later->snapshot;
    }
  }
  const Snapshot& expected = snapshots_.Get(end_);
  if (!IsExpected(key)) {
    Differences others = DeterministicDifferences(expected, found);
    const RunRecord* first = nullptr;
    if (early && !others.empty()) {
      first = runner_.Run({.snapshot = options_.start, .fault = {.kind = Fault::Kind::kEarlyStep}});
    }
    if (first != nullptr && first->end == RunRecord::End::kConverged) {
      Differences fewer = DeterministicDifferences(snapshots_.Get(first->snapshot), found);
      if (fewer.size() < others.size()) others = std::move(fewer);
    }
    differences.insert(differences.end(), others.begin(), others.end());
  }
  CheckRepeatedExecs(expected, found, differences);
  if (!differences.empty()) final_.insert(key);
  return differences;
}

void Oracle::CheckRepeatedExecs(const Snapshot& expected, const Snapshot& found,
                                Differences& differences) {
  std::map<std::string, size_t> times;
  for (const std::string& command : found.execs) ++times[command];
  for (const auto& [command, count] : times) {
    const auto usual = std::count(expected.execs.begin(), expected.execs.end(), command);
    if (count <= std::max<size_t>(1, static_cast<size_t>(usual))) continue;
    repeated_[command] = std::max(repeated_[command], count);
    const bool at_most_once = std::any_of(
        options_.at_most_once.begin(), options_.at_most_once.end(),
        [&, &text = command](const std::string& one) { return absl::StrContains(text, one); });
    if (at_most_once) differences.push_back({.kind = Kind::kRunTwice, .object = command});
  }
}

}  // namespace live
