// Summarizes the state in which the controller has left a sample, for the user to judge. The same
// facts become the `expect` of `stopgap check --confirm`. No field is chosen by its name.
//
// The facts have two levels:
//   1. Its conditions, and the Booleans and words in its status: "Running", but not "10.0.0.1".
//   2. The other values in its status, its children, and whether the controller has changed its
//      spec. These count only if the first level is empty or merely repeats words of the spec.

#ifndef TRY_ORACLES_REFERENCE_OUTCOME_H_
#define TRY_ORACLES_REFERENCE_OUTCOME_H_

#include <set>
#include <string>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/subject.h"

namespace try_ {

// Returns a text such as "status.phase: Failed", or "no status, child Job (Complete)".
std::string DescribeOutcome(const protocol::ObjectView& sample, const protocol::ClusterView& view,
                            const RunRecord& run);

// Returns the last view of each predecessor of a sample: an object with its name that the workload
// has deleted, and that once had the sample's final spec. A controller may write to specs, so those
// of `without_controller` count too. The pointers refer to `run`.
std::vector<const protocol::ClusterView*> ViewsBeforeRecreation(
    const Subject& sample, const RunRecord& run, const RunRecord& without_controller);

// Returns values of `expect` that state the outcome of `samples` before the final deletions and in
// ViewsBeforeRecreation, or none for a sample that is gone by then. They hold in all `runs`, which
// must not be empty, have converged, and differ only in their random numbers. None of them holds in
// `without_controller`.
std::vector<std::string> ExpectationsOf(const std::set<Subject>& samples,
                                        const std::vector<const RunRecord*>& runs,
                                        const RunRecord& without_controller = {});

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_OUTCOME_H_
