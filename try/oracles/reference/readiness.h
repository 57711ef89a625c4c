// Finds the signs of failure in the objects of a run: a condition that denies success, a Pod that
// cannot start, or an unmet expectation. Their absence proves nothing; see success.h.
// See: docs/try/requirements.md#inconclusive-results

#ifndef TRY_ORACLES_REFERENCE_READINESS_H_
#define TRY_ORACLES_REFERENCE_READINESS_H_

#include <optional>
#include <string>
#include <vector>

#include "try/oracles/reference/problem.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// The views of one run, oldest first.
using ClusterViews = google::protobuf::RepeatedPtrField<protocol::ClusterView>;

// The only condition types that mean anything to Stopgap, in their order of precedence.
inline constexpr const char* kSuccessTypes[] = {"Ready", "Available", "Succeeded", "Complete"};

// Returns the condition that states whether the object has succeeded, or null if it has none. That
// is a true and current `Succeeded` or `Complete`, or else the first of kSuccessTypes.
const protocol::Condition* SuccessConditionOf(const protocol::ObjectView& object);

// Returns whether that condition is true and current. A condition is current unless its
// observedGeneration, or else that of the status, is set and differs from the object's generation.
bool StatesSuccess(const protocol::ObjectView& object);

// Returns whether the object has a true condition `Failed`.
bool StatesFailure(const protocol::ObjectView& object);

// Returns whether the object is a custom resource of the user.
inline bool IsSample(const protocol::ObjectView& object) {
  return object.is_given() && object.is_custom();
}

// Returns a text such as "Ready=False (Creating: waiting for a Pod)".
std::string ConditionText(const protocol::ObjectView& object, const protocol::Condition& condition);

Subject SubjectOf(const protocol::ObjectView& object);

bool Owns(const protocol::ObjectView& owner, const protocol::ObjectView& object);

// The `Ready` condition of an owner speaks for the objects that it owns.
bool HasOwnerWithReadyCondition(const protocol::ObjectView& object,
                                const protocol::ClusterView& view);

// Follows owner references down to the deepest object that is stuck. Returns a clause such as "owns
// Job/a/b, which owns Pod/a/b-c, which cannot start: ...".
std::optional<std::string> StuckDependentOf(const protocol::ObjectView& owner,
                                            const protocol::ClusterView& view);

// Returns a clause such as "Pod/a/b is not ready: ..." for the first object that has an obstacle
// in the last view after `step` workload steps.
std::optional<std::string> ObstacleAfter(int32_t step, const ClusterViews& views);

// Returns a clause such as "Pod/a/b exited with code 1" if a Pod or Job has failed that belongs
// to `sample` or to no given object, and no owner below the sample has succeeded all the same.
std::optional<std::string> FailedWorkOf(const protocol::ObjectView& sample,
                                        const protocol::ClusterView& view);

// The last state of the custom resources. That of a deleted one is the state before its deletion.
// All lists are sorted.
struct Readiness {
  std::vector<std::string> conditions;  // A line for each condition.
  Problems unready;                     // Of the kind kUnready, also for Pods.
};
Readiness ReadinessOf(const ClusterViews& views);

// Returns a problem of the kind kUnmet for each expectation that does not hold in the last view of
// its workload step, in the order of the steps.
Problems UnmetExpectations(const ClusterViews& views);

// Returns whether the last view has a custom resource that is unready or terminating, or an unmet
// expectation. This is the answer to a protocol::Question.
bool HasWorkLeft(const ClusterViews& views);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_READINESS_H_
