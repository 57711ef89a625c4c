#include "try/search/upgrade.h"

#include <set>

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"
#include "try/faults/lists.h"
#include "try/oracles/trace.h"

namespace try_ {

std::optional<UpgradeEffects> EffectsOfUpgrade(const RunRecord& old_version, Runner& runner,
                                               SnapshotStore& snapshots) {
  const auto size_at = [&](const protocol::Converged& point) {
    return snapshots.Get(point.snapshot()).objects.size();
  };
  const auto fullest = absl::c_max_element(
      old_version.converged, [&](const auto& a, const auto& b) { return size_at(a) < size_at(b); });
  if (fullest == old_version.converged.end()) return std::nullopt;
  const RunRecord* upgrade =
      runner.Run(With(old_version.request, {kUpgrade.At(WhileIdle(fullest->step()))}));
  const size_t next = fullest - old_version.converged.begin() + 1;
  if (upgrade == nullptr || upgrade->converged.size() <= next) return std::nullopt;
  return EffectsBetween(snapshots.Get(upgrade->converged[next - 1].snapshot()),
                        snapshots.Get(upgrade->converged[next].snapshot()));
}

UpgradeEffects EffectsBetween(const Snapshot& before, const Snapshot& after) {
  std::set<Subject> deleted, rolled;
  for (const auto& [subject, object] : before.objects) {
    if (subject.type != Subject::Type::kObject) continue;
    const Object* now = after.FindUid(object->uid);
    if (now == nullptr || (now->is_deleting && !object->is_deleting)) {
      deleted.insert(subject);
    } else if (ManagesPods(subject.kind) && now->pod_template != object->pod_template) {
      rolled.insert(subject);
    }
  }
  UpgradeEffects effects = {.rolled = {rolled.begin(), rolled.end()}};
  for (const Subject& subject : deleted) {
    const std::optional<Subject>& owner = before.Find(subject)->owner;
    const bool follows_owner = owner && (deleted.contains(*owner) || rolled.contains(*owner));
    const bool is_derived = IsOneOf(subject.kind, {"Endpoints", "EndpointSlice"});
    if (!follows_owner && !is_derived) effects.deleted.push_back(subject);
  }
  return effects;
}

}  // namespace try_
