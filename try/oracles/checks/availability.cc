#include "try/oracles/checks/availability.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "try/faults/lists.h"

namespace try_ {
namespace {

using protocol::Converged;
using protocol::PodGroup;

bool IsBudget(const PodGroup& group) { return group.group_kind() == "policy/PodDisruptionBudget"; }

// Returns whether a group has no ready Pod, or a budget has fewer than it requires.
bool IsShort(const PodGroup& group) {
  return IsBudget(group) ? group.ready() < group.required() : group.ready() == 0;
}

// Checks the writes of one run that take a Pod out of service.
class DisruptionCheck {
 public:
  DisruptionCheck(const RunRecord& run, const RunRecord& reference, const RunRecord* old_version,
                  SnapshotStore& snapshots)
      : run_(run), reference_(reference), old_version_(old_version), snapshots_(snapshots) {}

  // `group` is one that `write` has disrupted, and `since` the convergence point before that.
  std::optional<Difference> Check(const PodGroup& group, const WriteRecord& write,
                                  const Converged& since) const {
    // A step that is taken back does not count as applied, but may disrupt as much as that step.
    const Fault* failure = ClusterFaultIn(run_.request);
    const bool is_in_undone_step =
        failure != nullptr && ActionOf(*failure).undoes_step && write.step() == StepOf(*failure);
    const int32_t step = write.step() + (is_in_undone_step ? 1 : 0);
    const uint32_t size = LastingSize(group, since, step);
    if (!IsDisrupted(group, size) || IsExcused(group, size, since, step)) return std::nullopt;
    const std::string cause =
        absl::StrCat(" after \"", write.verb(), " ", TitleOf(snapshots_.SubjectOf(write)), "\"");
    Difference difference = {.object = SubjectOf(group), .step = write.step()};
    if (IsBudget(group)) {
      difference.kind = CheckKind::kDisruptionBudget;
      difference.found = absl::StrCat("it has ", group.ready(), " of ", size, " Pods ready", cause,
                                      ", and requires ", group.required());
    } else {
      difference.kind = CheckKind::kOutage;
      difference.found = absl::StrCat("none of ", size, " Pods is ready", cause);
    }
    return difference;
  }

 private:
  // Any replacement takes one Pod down, even if the group is a single Pod or its budget allows no
  // eviction.
  static bool IsDisrupted(const PodGroup& group, uint32_t size) {
    return IsShort(group) && group.ready() + 2 <= size;
  }

  Subject SubjectOf(const PodGroup& group) const {
    return snapshots_.SubjectOf(snapshots_.KindOf(group.group_kind()), group.namespace_(),
                                group.name());
  }

  bool IsSame(const PodGroup& one, const PodGroup& other) const {
    return one.container() == other.container() && SubjectOf(one) == SubjectOf(other);
  }

  // `point` may be null.
  uint32_t ReadyAt(const Converged* point, const PodGroup& group) const {
    if (point == nullptr) return 0;
    // Groups with generated names may share a subject. The smallest one decides.
    std::optional<uint32_t> ready;
    for (const PodGroup& one : point->pod_groups()) {
      if (IsSame(one, group)) ready = std::min(one.ready(), ready.value_or(one.ready()));
    }
    return ready.value_or(0);
  }

  // Returns how many ready Pods the group has at `since`, and keeps at each convergence point of
  // the reference run from there to `step`. It is 0 for a first start, a scale to zero or a
  // deletion.
  uint32_t LastingSize(const PodGroup& group, const Converged& since, int32_t step) const {
    uint32_t size = ReadyAt(&since, group);
    for (int32_t at = since.step(); at <= step; ++at)
      size = std::min(size, ReadyAt(LastPointAfter(at, reference_), group));
    return size;
  }

  // Returns whether a run without faults disrupts the group too, in a step after `since` and up to
  // `step`. After an upgrade, the disruption may be the old version's work.
  bool IsExcused(const PodGroup& group, uint32_t size, const Converged& since, int32_t step) const {
    const auto disrupts = [&](const WriteRecord& write) {
      const bool is_in_steps = write.step() > since.step() && write.step() <= step;
      return is_in_steps && absl::c_any_of(write.disrupted(), [&](const PodGroup& one) {
               return IsSame(one, group) && IsDisrupted(one, size);
             });
    };
    if (&run_ == &reference_) return !IsBudget(group);
    return absl::c_any_of(reference_.writes, disrupts) ||
           (old_version_ != nullptr && absl::c_any_of(old_version_->writes, disrupts));
  }

  const RunRecord& run_;
  const RunRecord& reference_;
  const RunRecord* const old_version_;
  SnapshotStore& snapshots_;
};

// Checks that no lock is abandoned that the reference run keeps renewing.
void CheckHasLeader(const Converged& point, const RunRecord& reference, Differences& differences) {
  const Converged* usual = LastPointAfter(point.step(), reference);
  // A lock that is named after its process is succeeded by another one.
  if (usual == nullptr || point.renewed_locks_size() >= usual->renewed_locks_size()) return;
  for (const std::string& lock : point.abandoned_locks()) {
    if (!absl::c_linear_search(usual->renewed_locks(), lock)) continue;
    differences.push_back({.kind = CheckKind::kLeaderless,
                           .object = {Subject::Type::kController},
                           .found = absl::StrCat("no process renews or acquires ", lock),
                           .step = point.step()});
  }
}

}  // namespace

Differences CheckAvailability(const RunRecord& run, const RunRecord& reference,
                              SnapshotStore& snapshots, const RunRecord* old_version) {
  const DisruptionCheck disruptions(run, reference, old_version, snapshots);
  Differences differences;
  bool is_old = false;
  const Converged* since = nullptr;
  const auto on_start = [&](const protocol::Start& start) { is_old = start.old_version(); };
  const auto on_point = [&](const Converged& point) {
    since = &point;
    if (!is_old) CheckHasLeader(point, reference, differences);
  };
  const auto on_write = [&](size_t at) {
    if (is_old || since == nullptr) return;
    for (const PodGroup& group : run.writes[at].disrupted()) {
      if (const auto one = disruptions.Check(group, run.writes[at], *since))
        differences.push_back(*one);
    }
  };
  Visit(run, EndOf(run), {on_start, on_point, on_write});
  return differences;
}

}  // namespace try_
