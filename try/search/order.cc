#include "try/search/order.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Returns whether the write deletes or scales down something.
bool IsRemoval(const Segment& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.record->writes[index];
  return IsSignificant(write) && snapshots.Removes(StateBefore(run, index), write.snapshot());
}

// Returns whether the write has an effect that repeating it would not merely restore: it runs
// something, or makes up a name or a value.
bool IsOneTimeEffect(const Segment& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.record->writes[index];
  const bool leaves_cluster = write.by() == WriteRecord::EXTERNAL || write.verb() == "exec" ||
                              write.group() == "application";
  if (leaves_cluster || !write.generate_name().empty()) return true;
  const Subject subject = snapshots.SubjectOf(write);
  const Object* object = snapshots.Get(write.snapshot()).Find(subject);
  if (object == nullptr || !write.subresource().empty()) return false;
  const Object* before = snapshots.Get(StateBefore(run, index)).Find(subject);
  if (before == nullptr) return object->is_one_off || !object->symbols.empty();
  return object->symbols != before->symbols;
}

// Returns whether the controller's next change follows before anybody else's, and is to another
// object. It may then rely on this one.
bool HasSequel(const RunRecord& run, size_t index) {
  const WriteRecord& write = run.writes[index];
  for (size_t i = index + 1; i < run.writes.size(); ++i) {
    const WriteRecord& next = run.writes[i];
    if (!IsSignificant(next)) continue;
    const bool is_same_object = next.kind() == write.kind() && next.name() == write.name();
    return next.by() == WriteRecord::CONTROLLER && !is_same_object;
  }
  return false;
}

// The risk of interrupting the controller at a write.
Risk RiskOfWrite(const Segment& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.record->writes[index];
  if (write.by() == WriteRecord::CLUSTER || !IsSignificant(write)) return Risk::kLow;
  if (write.by() == WriteRecord::USER) return Risk::kMedium;
  if (IsRemoval(run, index, snapshots) || IsOneTimeEffect(run, index, snapshots))
    return Risk::kHigh;
  if (!write.subresource().empty() || !HasSequel(*run.record, index)) return Risk::kLow;
  // A restart sees that an object is missing, but not that it has just been changed.
  return write.verb() == "create" ? Risk::kMedium : Risk::kHigh;
}

// The risk of a restart after `past` with a cache that lacks the write at `index` and later ones.
// A controller that sees an old removal repeats it, and hits whatever has replaced the object.
Risk RiskOfStaleState(const Segment& past, size_t index, SnapshotStore& snapshots) {
  const std::vector<WriteRecord>& writes = past.record->writes;
  const int32_t step = writes[index].step();
  bool shows_removal = false;
  const WriteRecord* last_shown = nullptr;
  for (size_t i = 0; i < index; ++i) {
    const bool by_user = writes[i].by() == WriteRecord::USER;
    const bool is_in_step = writes[i].step() + (by_user ? 1 : 0) == step;
    if (!is_in_step || !IsSignificant(writes[i])) continue;
    last_shown = &writes[i];
    shows_removal |= writes[i].by() != WriteRecord::CLUSTER && IsRemoval(past, i, snapshots);
  }
  const bool lacks_a_step = step < snapshots.Get(past.snapshot).steps_done;
  if (!lacks_a_step) return Risk::kLow;
  // The user's change is then there and no reaction yet, or all of the reaction.
  const bool borders_on_step = writes[index].by() == WriteRecord::USER ||
                               (last_shown != nullptr && last_shown->by() == WriteRecord::USER);
  const bool is_at_end = past.converged == past.record->converged.size();
  if (!is_at_end) return borders_on_step ? Risk::kMedium : Risk::kLow;
  if (shows_removal) return borders_on_step ? Risk::kHighest : Risk::kHigh;
  return borders_on_step ? Risk::kHigh : Risk::kLow;
}

Risk Lowered(Risk risk) {
  return risk == Risk::kLow ? risk : static_cast<Risk>(static_cast<int>(risk) - 1);
}

// Returns whether the run waits for a failing cluster, or for watches that lag by a minute.
bool IsSlow(const PlannedRun& run) {
  const bool lags_long = run.before.empty() && run.request.fault.seconds() >= kLongDelaySeconds;
  return ActionOf(run).fails_cluster || lags_long;
}

// `target` is the index of the reference run's write that the run's fault names, if it names one.
Risk RiskOf(const PlannedRun& run, std::optional<size_t> target, const Segment& reference,
            SnapshotStore& snapshots) {
  const FaultAction& action = ActionOf(run);
  if (action.serves_old_state)
    return RiskOfStaleState(run.before.back(), target.value(), snapshots);
  if (IsSlow(run)) return Risk::kLow;  // The first run of each kind is early anyway.
  Risk risk = Risk::kMedium;  // Of an idle restart, and of a fault that lasts for the whole run.
  if (!run.before.empty()) {
    const Segment& crash = run.before.back();
    if (!EndsConverged(crash)) risk = RiskOfWrite(crash, crash.writes - 1, snapshots);
  } else if (target) {
    risk = RiskOfWrite(reference, *target, snapshots);
  } else {
    const bool only_reorders = run.request.fault.order() != 0;
    return only_reorders ? Risk::kLow : risk;
  }
  return action.is_basic ? risk : Lowered(risk);
}

// Returns a key for each run. Smaller ones come first.
std::vector<uint64_t> KeysOf(const std::vector<RatedRun>& runs) {
  constexpr int kRoundBits = 32;
  std::vector<uint64_t> keys;
  std::map<std::pair<RunKind, Risk>, uint64_t> rounds;
  for (const RatedRun& run : runs) {
    const auto level = static_cast<uint64_t>(run.risk);
    const uint64_t rank = static_cast<uint64_t>(Risk::kHighest) - level + (run.is_slow ? 1 : 0);
    keys.push_back(rank << kRoundBits | rounds[{run.kind, run.risk}]++);
  }
  return keys;
}

}  // namespace

std::vector<RatedRun> Rate(const std::vector<PlannedRun>& runs, const Segment& reference,
                           SnapshotStore& snapshots) {
  std::map<WriteTarget, size_t> indexes;
  const std::vector<WriteTarget> targets = TargetsOf(*reference.record, snapshots);
  for (size_t i = 0; i < targets.size(); ++i) indexes.emplace(targets[i], i);
  std::vector<RatedRun> rated;
  for (const PlannedRun& run : runs) {
    const auto found = indexes.find(run.request.fault.trigger().write());
    const auto target = found == indexes.end() ? std::nullopt : std::optional(found->second);
    rated.push_back({KindOf(run), RiskOf(run, target, reference, snapshots), IsSlow(run)});
  }
  return rated;
}

std::vector<size_t> ExecutionOrder(const std::vector<RatedRun>& runs) {
  const std::vector<uint64_t> keys = KeysOf(runs);

  std::vector<size_t> order(runs.size());
  absl::c_iota(order, 0);
  absl::c_stable_sort(order, [&](size_t a, size_t b) {
    return std::pair(keys[a], runs[a].kind) < std::pair(keys[b], runs[b].kind);
  });
  std::vector<size_t> firsts, others;
  std::set<RunKind> kinds;
  for (const size_t i : order) (kinds.insert(runs[i].kind).second ? firsts : others).push_back(i);
  absl::c_sort(firsts, [&](size_t a, size_t b) { return runs[a].kind < runs[b].kind; });
  firsts.insert(firsts.end(), others.begin(), others.end());
  return firsts;
}

}  // namespace try_
