#include "try/oracles/identity.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

bool IsStorage(const Object& object) {
  return IsOneOf(object.kind, {"PersistentVolumeClaim", "PersistentVolume", "Namespace"});
}

// Built-in controllers replace these as a consequence of other changes.
bool IsDerived(const Object& object) {
  return IsOneOf(object.kind, {"Endpoints", "EndpointSlice"}) ||
         (object.kind == "ReplicaSet" && KindInTitle(object.owner) == "Deployment") ||
         (object.kind == "PersistentVolume" && absl::StrContains(object.family, '<')) ||
         KindInTitle(object.owner) == "Job";
}

// Any other kind, including a custom one, may hold data, an address or a running process.
Severity SeverityOfReplacing(const Object& object) {
  const bool stateless =
      IsOneOf(object.kind, {"ConfigMap", "ServiceAccount", "Role", "RoleBinding", "ClusterRole",
                            "ClusterRoleBinding", "NetworkPolicy", "Ingress", "PodDisruptionBudget",
                            "HorizontalPodAutoscaler", "Lease", "ControllerRevision",
                            "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration",
                            "Job"});  // executions.h covers Jobs.
  return stateless ? Severity::kWarning : Severity::kError;
}

// Whether a deletion matters even before the object is established. A controller may remove a
// duplicate with a generated name, and a workload's Pods may start before its template is final.
bool MustSurviveFromCreation(const Object& object) {
  if (absl::StrContains(object.family, '*') || IsOneOff(object)) return false;
  return IsStorage(object) || ManagesPods(object.kind) ||
         (object.kind == "Pod" && !ManagesPods(KindInTitle(object.owner)));
}

bool HasSurvivor(const Stage& stage, const std::string& family) {
  return absl::c_any_of(stage.before->objects, [&](const auto& entry) {
    return entry.second->family == family && stage.state->FindUid(entry.second->uid) != nullptr;
  });
}

bool RunsJob(const Stage& stage) {
  return absl::c_any_of(stage.effects,
                        [](const auto& entry) { return entry.first.type == Effect::Type::kJob; });
}

void CheckFamily(const Object& object, const Stage& stage, const Outcomes& outcomes,
                 Differences& differences) {
  using enum Difference::Kind;
  const auto add = [&](Difference::Kind kind, int64_t expected, int64_t found) {
    differences.push_back({.kind = kind,
                           .object = object.family,
                           .expected = std::to_string(expected),
                           .found = std::to_string(found),
                           .owner = object.owner,
                           .severity = SeverityOfReplacing(object)});
  };
  // An early change or a new version may supersede unfinished work.
  const bool superseded = stage.is_coalesced() || outcomes.back().origin >= Origin::kOldVersion;
  const Effect deletion = {Effect::Type::kDeletion, object.family};
  const Tally deleted = stage.Count(deletion), most = Most(outcomes, deletion);
  const int64_t fewest = Fewest(outcomes, deletion).established;
  if (deleted.established > most.established) {
    add(kDeleted, most.established, deleted.established);
  } else if (deleted.all > most.all && !superseded && MustSurviveFromCreation(object)) {
    add(kDeleted, most.all, deleted.all);
  } else if (stage.converged != nullptr && deleted.all < fewest &&
             HasSurvivor(stage, object.family)) {
    add(kNotReplaced, fewest, deleted.all);
  }
  const Effect restart = {Effect::Type::kRestart, object.family};
  if (stage.Count(restart).established > Most(outcomes, restart).all && !superseded) {
    add(kRolled, Most(outcomes, restart).all, stage.Count(restart).established);
  }
}

}  // namespace

Differences CheckIdentity(const Stage& stage, const Outcomes& outcomes) {
  // Neither skipping a step nor upgrading justifies losing storage, or keeping outdated storage.
  Outcomes strict = outcomes;
  std::erase_if(strict, [](const Outcome& outcome) {
    return outcome.origin == Origin::kCoalesced || outcome.origin == Origin::kUpgrade;
  });
  Differences differences;
  for (const auto& [title, object] : outcomes[0].state->objects) {
    if (title != object->family || IsDerived(*object)) continue;
    CheckFamily(*object, stage, IsStorage(*object) ? strict : outcomes, differences);
  }
  // A new version may drop the old version's claim only if it runs a Job, which can copy the data.
  if (strict.back().origin != Origin::kOldVersion || RunsJob(stage)) return differences;
  for (const auto& [title, object] : strict.back().state->objects) {
    if (object->kind == "PersistentVolumeClaim" && outcomes[0].state->Find(title) == nullptr)
      CheckFamily(*object, stage, strict, differences);
  }
  return differences;
}

}  // namespace try_
