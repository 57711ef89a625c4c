#include "try/oracles/reference/readiness.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/oracles/json.h"

namespace try_ {
namespace {

using protocol::ClusterView;
using protocol::Condition;
using protocol::ObjectView;

// Returns the last condition of this type, or null.
const Condition* FindCondition(const ObjectView& object, absl::string_view type) {
  const Condition* found = nullptr;
  for (const Condition& condition : object.conditions()) {
    if (condition.type() == type) found = &condition;
  }
  return found;
}

// Returns the generation that the condition is about, or 0 if the object does not say.
int64_t ObservedGenerationOf(const ObjectView& object, const Condition& condition) {
  if (condition.observed_generation() != 0) return condition.observed_generation();
  const Json status = ParseJson(object.status()).value_or(Json());
  const auto observed = status.find("observedGeneration");
  return observed != status.end() && observed->is_number_integer() ? observed->get<int64_t>() : 0;
}

// Returns whether the condition states the success of another spec.
bool IsOutdated(const ObjectView& object, const Condition& condition) {
  if (!absl::c_linear_search(kSuccessTypes, condition.type())) return false;
  const int64_t observed = ObservedGenerationOf(object, condition);
  return observed != 0 && observed != object.generation();
}

bool IsTrueAndCurrent(const ObjectView& object, const Condition* condition) {
  return condition != nullptr && absl::EqualsIgnoreCase(condition->status(), "true") &&
         !IsOutdated(object, *condition);
}

// Returns the condition that denies the object's success, if it has one.
std::optional<std::string> DenialOf(const ObjectView& object) {
  const Condition* condition = SuccessConditionOf(object);
  if (condition == nullptr || StatesSuccess(object)) return std::nullopt;
  return ConditionText(object, *condition);
}

// Returns "KIND/NAMESPACE/NAME".
std::string ViewName(const ObjectView& object) {
  return JoinPath({object.kind(), object.namespace_(), object.name()});
}

// A custom resource in the last view in which it exists and is not terminating.
struct TrackedResource {
  const ObjectView* object = nullptr;
  const ClusterView* view = nullptr;
  std::optional<std::string> unready = {};  // DenialOf, unless it need not be ready.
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
      TrackedResource resource = {.object = &object, .view = &view};
      if (!HasOwnerWithReadyCondition(object, view) && !was_ready_before_deletion)
        resource.unready = DenialOf(object);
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
  for (const protocol::BlockedWrite& write : view.blocked_writes()) {
    if (absl::c_linear_search(write.owner_uids(), object.uid()))
      return absl::StrCat("cannot ", write.verb(), " a ", write.kind(), ": ", write.message());
  }
  const protocol::Obstacle& obstacle = object.obstacle();
  const std::string detail = obstacle.message().empty() ? "" : ": " + obstacle.message();
  if (obstacle.kind() == protocol::Obstacle::POD_NOT_CREATED) return "cannot create a Pod" + detail;
  if (obstacle.kind() == protocol::Obstacle::POD_NOT_STARTED) return "cannot start" + detail;
  if (obstacle.kind() == protocol::Obstacle::POD_FAILED)
    return absl::StrCat("exited with code ", obstacle.exit_code(), detail);
  if (obstacle.kind() == protocol::Obstacle::CONTAINER_KEEPS_FAILING)
    return "keeps failing" + detail;
  if (obstacle.kind() == protocol::Obstacle::PROBE_FAILS) return "is not ready" + detail;
  return std::nullopt;
}

// As StuckDependentOf. `seen` has the UIDs already visited.
std::optional<std::string> StuckDependent(const ObjectView& owner, const ClusterView& view,
                                          std::set<std::string>& seen) {
  seen.insert(owner.uid());
  for (const ObjectView& object : view.objects()) {
    if (!Owns(owner, object) || seen.contains(object.uid())) continue;
    // The Pods of a completed Job are not ready, but nobody waits for them.
    if (object.kind() == "Job" && StatesSuccess(object)) continue;
    const std::string owns = absl::StrCat("owns ", ViewName(object), ", which ");
    if (const auto chain = StuckDependent(object, view, seen)) return owns + *chain;
    if (const auto obstacle = ObstacleText(object, view)) return owns + *obstacle;
    if (const auto sign = DenialOf(object)) return owns + "has " + *sign;
  }
  return std::nullopt;
}

Problem UnreadyProblem(const ObjectView& object, const std::string& text) {
  return {.kind = Problem::Kind::kUnready, .object = SubjectOf(object), .text = OneLine(text)};
}

Problem NeverReadyProblem(const TrackedResource& resource, const std::string& name) {
  Problem problem =
      UnreadyProblem(*resource.object, name + " did not become ready: " + resource.unready.value());
  problem.cause = OneLine(StuckDependentOf(*resource.object, *resource.view).value_or(""));
  return problem;
}

Problem TerminatingProblem(const ObjectView& object) {
  return UnreadyProblem(object,
                        absl::StrCat(ViewName(object), " is still terminating, with finalizers [",
                                     absl::StrJoin(object.finalizers(), " "), "]"));
}

bool CannotStart(const ObjectView& object, const ClusterView& view) {
  if (object.obstacle().kind() == protocol::Obstacle::POD_NOT_STARTED) return true;
  if (object.obstacle().kind() == protocol::Obstacle::CONTAINER_KEEPS_FAILING) return true;
  const auto is_its_pod = [&](const ObjectView& other) { return Owns(object, other); };
  return object.obstacle().kind() == protocol::Obstacle::POD_NOT_CREATED &&
         absl::c_none_of(view.objects(), is_its_pod);
}

// Returns the object and its owners, from the innermost to the outermost.
std::vector<const ObjectView*> WithOwners(const ObjectView& object, const ClusterView& view) {
  std::vector<const ObjectView*> chain = {&object};
  for (;;) {
    const auto owner = absl::c_find_if(view.objects(), [&](const ObjectView& other) {
      return Owns(other, *chain.back()) && !absl::c_linear_search(chain, &other);
    });
    if (owner == view.objects().end()) return chain;
    chain.push_back(&*owner);
  }
}

// Adds a problem for the outermost owner of each Pod that cannot start in the last view that has
// it, unless one of its owners has a problem already. A deletion may rightly keep a Pod waiting.
void AddStuckPods(const ClusterViews& views, Problems& problems) {
  std::map<std::string, std::pair<const ObjectView*, const ClusterView*>> last_by_uid;
  for (const ClusterView& view : views) {
    if (view.follows_deletion()) continue;
    for (const ObjectView& object : view.objects()) last_by_uid[object.uid()] = {&object, &view};
  }
  const auto has_problem = [&](const ObjectView* object) {
    return absl::c_any_of(problems,
                          [&](const Problem& one) { return one.object == SubjectOf(*object); });
  };
  for (const auto& [uid, place] : last_by_uid) {
    const auto& [object, view] = place;
    if (object->is_terminating() || !CannotStart(*object, *view)) continue;
    const std::vector<const ObjectView*> chain = WithOwners(*object, *view);
    if (absl::c_any_of(chain, has_problem)) continue;
    const std::string of_owner = chain.size() > 1 ? " of " + ViewName(*chain.back()) : "";
    problems.push_back(UnreadyProblem(
        *chain.back(),
        absl::StrCat(ViewName(*object), of_owner, " ", ObstacleText(*object, *view).value())));
    problems.back().lacks_input =
        object->obstacle().kind() != protocol::Obstacle::CONTAINER_KEEPS_FAILING;
  }
}

// Returns a clause such as "exited with code 1". A Job may have deleted its failed Pods.
std::optional<std::string> FailureOf(const ObjectView& object, const ClusterView& view) {
  if (object.is_terminating()) return std::nullopt;
  if (object.obstacle().kind() == protocol::Obstacle::POD_FAILED) return ObstacleText(object, view);
  const bool is_job = object.kind() == "Job" && !object.is_custom();
  const Condition* failed = FindCondition(object, "Failed");
  if (is_job && IsTrueAndCurrent(object, failed)) return "has " + ConditionText(object, *failed);
  return std::nullopt;
}

Problem UnmetProblem(const protocol::InvariantResult& result) {
  std::string text = absl::StrCat("expect '", result.invariant(), "' does not hold");
  if (!result.object().empty()) absl::StrAppend(&text, ": ", result.object());
  if (!result.values().empty()) absl::StrAppend(&text, ": ", result.values());
  if (!result.error().empty()) absl::StrAppend(&text, ": ", result.error());
  return {.kind = Problem::Kind::kUnmet, .text = text};
}

}  // namespace

const Condition* SuccessConditionOf(const ObjectView& object) {
  // An object that has finished its work need not be ready.
  for (const char* type : {"Succeeded", "Complete"}) {
    const Condition* condition = FindCondition(object, type);
    if (IsTrueAndCurrent(object, condition)) return condition;
  }
  for (const char* type : kSuccessTypes) {
    if (const Condition* condition = FindCondition(object, type)) return condition;
  }
  return nullptr;
}

bool StatesSuccess(const ObjectView& object) {
  return IsTrueAndCurrent(object, SuccessConditionOf(object));
}

std::string ConditionText(const ObjectView& object, const Condition& condition) {
  std::string text = absl::StrCat(condition.type(), "=", condition.status());
  if (IsOutdated(object, condition)) {
    absl::StrAppend(&text, " for generation ", ObservedGenerationOf(object, condition), " of ",
                    object.generation());
  }
  const std::string why = absl::StrCat(condition.reason(), ": ", condition.message());
  const size_t first = why.find_first_not_of(": ");
  if (first == std::string::npos) return text;
  return absl::StrCat(text, " (", why.substr(first, why.find_last_not_of(": ") + 1 - first), ")");
}

bool StatesFailure(const ObjectView& object) {
  return IsTrueAndCurrent(object, FindCondition(object, "Failed"));
}

Subject SubjectOf(const ObjectView& object) {
  return ObjectNamed(object.kind(), object.namespace_(), object.name());
}

bool Owns(const ObjectView& owner, const ObjectView& object) {
  return absl::c_linear_search(object.owner_uids(), owner.uid());
}

bool HasOwnerWithReadyCondition(const ObjectView& object, const ClusterView& view) {
  return absl::c_any_of(view.objects(), [&](const ObjectView& other) {
    return Owns(other, object) && FindCondition(other, "Ready") != nullptr;
  });
}

std::optional<std::string> StuckDependentOf(const ObjectView& owner, const ClusterView& view) {
  std::set<std::string> seen;
  return StuckDependent(owner, view, seen);
}

std::optional<std::string> ObstacleAfter(int32_t step, const ClusterViews& views) {
  const auto view = std::find_if(views.rbegin(), views.rend(),
                                 [&](const ClusterView& one) { return one.step() == step; });
  if (view == views.rend()) return std::nullopt;
  for (const ObjectView& object : view->objects()) {
    if (const auto obstacle = ObstacleText(object, *view))
      return OneLine(absl::StrCat(ViewName(object), " ", *obstacle));
  }
  return std::nullopt;
}

std::optional<std::string> FailedWorkOf(const ObjectView& sample, const ClusterView& view) {
  for (const ObjectView& object : view.objects()) {
    const std::optional<std::string> failure = FailureOf(object, view);
    if (!failure) continue;
    const std::vector<const ObjectView*> chain = WithOwners(object, view);
    const auto at_sample = absl::c_find(chain, &sample);
    const bool is_of_another = at_sample == chain.end() && chain.back()->is_given();
    const bool was_retried = std::any_of(chain.begin(), at_sample, [](const ObjectView* owner) {
      return !owner->is_custom() && StatesSuccess(*owner);
    });
    if (!is_of_another && !was_retried) return absl::StrCat(ViewName(object), " ", *failure);
  }
  return std::nullopt;
}

Readiness ReadinessOf(const ClusterViews& views) {
  Readiness readiness;
  if (views.empty()) return readiness;
  const ClusterView& last = *views.rbegin();
  for (const auto& [uid, resource] : TrackResources(views)) {
    const bool is_deleted = resource.view != &last;
    const std::string name =
        ViewName(*resource.object) + (is_deleted ? " (before its deletion)" : "");
    for (const Condition& condition : resource.object->conditions()) {
      readiness.conditions.push_back(
          OneLine(name + " " + ConditionText(*resource.object, condition)));
    }
    if (resource.unready) readiness.unready.push_back(NeverReadyProblem(resource, name));
  }
  for (const ObjectView& object : last.objects()) {
    if (IsTerminatingResource(object)) readiness.unready.push_back(TerminatingProblem(object));
  }
  AddStuckPods(views, readiness.unready);
  absl::c_sort(readiness.conditions);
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
