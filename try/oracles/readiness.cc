#include "try/oracles/readiness.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

using protocol::ClusterView;
using protocol::Condition;
using protocol::ObjectView;

// The condition types that state readiness. The first one that an object has decides.
constexpr const char* kReadyTypes[] = {"Ready",      "Available",        "Succeeded",
                                       "Healthy",    "AllReplicasReady", "Synced",
                                       "Reconciled", "ReconcileSuccess"};
// An object that has finished its work need not be ready.
constexpr const char* kFinishedTypes[] = {"Complete", "Completed", "Succeeded"};
constexpr const char* kFailureTypes[] = {"Failed", "Stalled", "Degraded", "NotReady"};

// Returns the last condition of this type, or null.
const Condition* FindCondition(const ObjectView& object, absl::string_view type) {
  const Condition* found = nullptr;
  for (const Condition& condition : object.conditions()) {
    if (condition.type() == type) found = &condition;
  }
  return found;
}

bool StatesReadiness(const Condition& condition) {
  return absl::c_linear_search(kReadyTypes, condition.type());
}

// Returns whether the condition states the readiness of an earlier spec.
bool IsOutdated(const ObjectView& object, const Condition& condition) {
  const int64_t observed = condition.observed_generation();
  return StatesReadiness(condition) && 0 < observed && observed < object.generation();
}

bool IsTrueAndCurrent(const ObjectView& object, absl::string_view type) {
  const Condition* condition = FindCondition(object, type);
  return condition != nullptr && absl::EqualsIgnoreCase(condition->status(), "true") &&
         !IsOutdated(object, *condition);
}

// The phase is considered only in place of conditions.
bool HasOnlyAPhase(const ObjectView& object) {
  return object.conditions().empty() && !object.phase().empty();
}

// Returns a text such as "Ready=False (Creating: waiting for a Pod)".
std::string ConditionText(const ObjectView& object, const Condition& condition) {
  std::string text = absl::StrCat(condition.type(), "=", condition.status());
  if (IsOutdated(object, condition)) {
    absl::StrAppend(&text, " for generation ", condition.observed_generation(), " of ",
                    object.generation());
  }
  const std::string why = absl::StrCat(condition.reason(), ": ", condition.message());
  const size_t first = why.find_first_not_of(": ");
  if (first == std::string::npos) return text;
  return absl::StrCat(text, " (", why.substr(first, why.find_last_not_of(": ") + 1 - first), ")");
}

std::string PhaseText(const ObjectView& object) { return "phase=" + object.phase(); }

// The rule for readiness. Returns the condition or the phase that shows the object to be unready.
std::optional<std::string> SignOfUnreadiness(const ObjectView& object) {
  for (const char* type : kFinishedTypes) {
    if (IsTrueAndCurrent(object, type)) return std::nullopt;
  }
  for (const char* type : kReadyTypes) {
    if (IsTrueAndCurrent(object, type)) return std::nullopt;
    if (const Condition* condition = FindCondition(object, type))
      return ConditionText(object, *condition);
  }
  for (const char* type : kFailureTypes) {
    if (IsTrueAndCurrent(object, type)) return ConditionText(object, *FindCondition(object, type));
  }
  const bool has_unready_phase =
      HasOnlyAPhase(object) &&
      IsOneOf(absl::AsciiStrToLower(object.phase()), {"failed", "error", "pending"});
  if (has_unready_phase) return PhaseText(object);
  return std::nullopt;
}

// Returns "KIND/NAMESPACE/NAME".
std::string ViewName(const ObjectView& object) {
  return JoinPath({object.kind(), object.namespace_(), object.name()});
}

bool Owns(const ObjectView& owner, const ObjectView& object) {
  return absl::c_linear_search(object.owner_uids(), owner.uid());
}

// The `Ready` condition of an owner speaks for the objects that it owns.
bool HasOwnerWithReadyCondition(const ObjectView& object, const ClusterView& view) {
  return absl::c_any_of(view.objects(), [&](const ObjectView& other) {
    return Owns(other, object) && FindCondition(other, "Ready") != nullptr;
  });
}

// A custom resource in the last view in which it exists and is not terminating.
struct TrackedResource {
  const ObjectView* object = nullptr;
  const ClusterView* view = nullptr;
  bool is_part_of_owner = false;            // See HasOwnerWithReadyCondition.
  std::optional<std::string> unready = {};  // SignOfUnreadiness, unless it need not be ready.
};

// Returns the custom resources by UID. The pointers refer to `views`.
std::map<std::string, TrackedResource> TrackResources(const ClusterViews& views) {
  std::map<std::string, TrackedResource> resources;
  for (const ClusterView& view : views) {
    for (const ObjectView& object : view.objects()) {
      if (!object.is_custom() || object.is_terminating()) continue;
      const auto before = resources.find(object.uid());
      // The deletion of one object may rightly make another one unready.
      const bool was_ready_before_deletion =
          view.follows_deletion() && before != resources.end() && !before->second.unready;
      TrackedResource resource = {.object = &object,
                                  .view = &view,
                                  .is_part_of_owner = HasOwnerWithReadyCondition(object, view)};
      if (!resource.is_part_of_owner && !was_ready_before_deletion)
        resource.unready = SignOfUnreadiness(object);
      resources[object.uid()] = resource;
    }
  }
  return resources;
}

bool IsTerminatingResource(const ObjectView& object) {
  return object.is_custom() && object.is_terminating();
}

// Returns a clause such as "cannot start: the Secret a does not exist".
std::optional<std::string> ObstacleText(const ObjectView& object, const ClusterView& view) {
  const protocol::BlockedWrite& write = view.blocked_write();
  if (absl::c_linear_search(write.owner_uids(), object.uid()))
    return absl::StrCat("cannot ", write.verb(), " a ", write.kind(), ": ", write.message());
  const protocol::Obstacle& obstacle = object.obstacle();
  const std::string detail = obstacle.message().empty() ? "" : ": " + obstacle.message();
  if (obstacle.kind() == protocol::Obstacle::POD_NOT_CREATED) return "cannot create a Pod" + detail;
  if (obstacle.kind() == protocol::Obstacle::POD_NOT_STARTED) return "cannot start" + detail;
  if (obstacle.kind() == protocol::Obstacle::POD_FAILED)
    return absl::StrCat("exited with code ", obstacle.exit_code(), detail);
  return std::nullopt;
}

// Follows owner references down to the deepest object that is stuck. Returns a clause such as "owns
// Job/a/b, which owns Pod/a/b-c, which cannot start: ...". `seen` has the UIDs already visited.
std::optional<std::string> StuckDependent(const ObjectView& owner, const ClusterView& view,
                                          std::set<std::string>& seen) {
  seen.insert(owner.uid());
  for (const ObjectView& object : view.objects()) {
    if (!Owns(owner, object) || seen.contains(object.uid())) continue;
    const std::string owns = absl::StrCat("owns ", ViewName(object), ", which ");
    if (const auto chain = StuckDependent(object, view, seen)) return owns + *chain;
    if (const auto obstacle = ObstacleText(object, view)) return owns + *obstacle;
    if (const auto sign = SignOfUnreadiness(object)) return owns + "has " + *sign;
  }
  return std::nullopt;
}

Problem UnreadyProblem(const ObjectView& object, const std::string& text) {
  return {.kind = Problem::Kind::kUnready,
          .object = ObjectNamed(object.kind(), object.namespace_(), object.name()),
          .text = OneLine(text)};
}

Problem NeverReadyProblem(const TrackedResource& resource, const std::string& name) {
  Problem problem =
      UnreadyProblem(*resource.object, name + " did not become ready: " + resource.unready.value());
  std::set<std::string> seen;
  problem.cause = OneLine(StuckDependent(*resource.object, *resource.view, seen).value_or(""));
  return problem;
}

Problem TerminatingProblem(const ObjectView& object) {
  return UnreadyProblem(object,
                        absl::StrCat(ViewName(object), " is still terminating, with finalizers [",
                                     absl::StrJoin(object.finalizers(), " "), "]"));
}

void AddConditionLines(const ObjectView& object, const std::string& name, Readiness& readiness) {
  for (const Condition& condition : object.conditions())
    readiness.conditions.push_back(OneLine(name + " " + ConditionText(object, condition)));
  if (HasOnlyAPhase(object))
    readiness.conditions.push_back(OneLine(name + " " + PhaseText(object)));
}

void AddIfUnstated(const TrackedResource& resource, Readiness& readiness) {
  const ObjectView& object = *resource.object;
  if (resource.is_part_of_owner || absl::c_any_of(object.conditions(), StatesReadiness)) return;
  const bool has_status = !object.status().empty();
  if (!has_status) readiness.untouched.push_back(ViewName(object));
  if (resource.unready) return;
  readiness.unstated.push_back(
      OneLine(absl::StrCat(ViewName(object), " has no condition for its readiness, and the status ",
                           has_status ? object.status() : "null")));
}

Problem UnmetProblem(const protocol::InvariantResult& result) {
  std::string text = absl::StrCat("expect '", result.invariant(), "' does not hold");
  if (!result.object().empty()) absl::StrAppend(&text, ": ", result.object());
  if (!result.error().empty()) absl::StrAppend(&text, ": ", result.error());
  return {.kind = Problem::Kind::kUnmet, .text = text};
}

}  // namespace

Readiness ReadinessOf(const ClusterViews& views) {
  Readiness readiness;
  if (views.empty()) return readiness;
  const ClusterView& last = *views.rbegin();
  for (const auto& [uid, resource] : TrackResources(views)) {
    const bool is_deleted = resource.view != &last;
    const std::string name =
        ViewName(*resource.object) + (is_deleted ? " (before its deletion)" : "");
    AddConditionLines(*resource.object, name, readiness);
    AddIfUnstated(resource, readiness);
    if (resource.unready) readiness.unready.push_back(NeverReadyProblem(resource, name));
  }
  for (const ObjectView& object : last.objects()) {
    if (IsTerminatingResource(object)) readiness.unready.push_back(TerminatingProblem(object));
  }

  absl::c_sort(readiness.conditions);
  absl::c_sort(readiness.unstated);
  // A resource that is created again has the same name.
  const std::set<std::string> untouched(readiness.untouched.begin(), readiness.untouched.end());
  readiness.untouched.assign(untouched.begin(), untouched.end());
  readiness.unready = Sorted(std::move(readiness.unready));
  return readiness;
}

Problems UnmetExpectations(const ClusterViews& views) {
  std::map<int32_t, const ClusterView*> last_by_step;
  for (const ClusterView& view : views) last_by_step[view.step()] = &view;
  Problems problems;
  for (const auto& [step, view] : last_by_step) {
    for (const protocol::InvariantResult& result : view->unmet())
      problems.push_back(UnmetProblem(result));
  }
  return problems;
}

bool HasWorkLeft(const ClusterViews& views) {
  if (views.empty()) return false;
  const ClusterView& last = *views.rbegin();
  for (const auto& [uid, resource] : TrackResources(views)) {
    if (resource.view == &last && resource.unready) return true;
  }
  return absl::c_any_of(last.objects(), IsTerminatingResource) || !last.unmet().empty();
}

}  // namespace try_
