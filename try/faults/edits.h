// Finds the derived edit of a run, and the sample that it changes.

#ifndef TRY_FAULTS_EDITS_H_
#define TRY_FAULTS_EDITS_H_

#include <string>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/subject.h"

namespace try_ {

// Returns the run's derived edit, or null.
const protocol::Edit* EditOf(const RunRequest& request);

// Returns whether the run has a derived edit, and no other fault.
inline bool IsOnlyEdit(const RunRequest& request) {
  return request.faults.size() == 1 && EditOf(request) != nullptr;
}

// Returns the request in the other direction. `request` must have a derived edit.
RunRequest Reversed(RunRequest request);

Subject SampleOf(const protocol::Edit& edit);

// Returns the name under which reports count an edit: "App shop/main spec.size".
std::string FieldTitleOf(const protocol::Edit& edit);

// Omits the edits of objects that are mere inputs: the controller writes neither to them nor to a
// child of them.
std::vector<protocol::Edit> EditsOfSamples(std::vector<protocol::Edit> edits,
                                           const RunRecord& reference);

}  // namespace try_

#endif  // TRY_FAULTS_EDITS_H_
