// Decides whether the custom resources of a run have become ready, and its expectations are met.
// See: "Inconclusive results" in docs/try/debugging.md

#ifndef TRY_ORACLES_READINESS_H_
#define TRY_ORACLES_READINESS_H_

#include <string>
#include <vector>

#include "try/oracles/problem.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// The views of one run, oldest first.
using ClusterViews = google::protobuf::RepeatedPtrField<protocol::ClusterView>;

// The last state of the custom resources. That of a deleted one is the state before its deletion.
// All lists are sorted.
struct Readiness {
  std::vector<std::string> conditions;  // A line for each condition.
  // A line with the status of each resource that has no condition for its readiness.
  std::vector<std::string> unstated;
  std::vector<std::string> untouched;  // The names of those among them that have no status.
  Problems unready;                    // Of the kind kUnready.
};
Readiness ReadinessOf(const ClusterViews& views);

// Returns a problem of the kind kUnmet for each expectation that does not hold in the last view of
// its workload step, in the order of the steps.
Problems UnmetExpectations(const ClusterViews& views);

// Returns whether the last view has a custom resource that is unready or terminating, or an unmet
// expectation. This is the answer to a protocol::Question.
bool HasWorkLeft(const ClusterViews& views);

}  // namespace try_

#endif  // TRY_ORACLES_READINESS_H_
