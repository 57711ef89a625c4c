// Checks fault-free-run-loses-no-work. The liveness analysis accepts a cycle through a state that
// waits for a user, so it misses a controller that discards each plan and asks for another
// approval.

#ifndef MODEL_CHECKS_SAMPLED_SETBACKS_H_
#define MODEL_CHECKS_SAMPLED_SETBACKS_H_

#include "model/checks/sampled/fields.h"
#include "model/passes/pass_record.h"

namespace model::sampled {

// Returns the ways in which a completed pass without faults loses or delays work. `fault_free`
// means that no fault came before it either. The pass's resource must have existed at its start.
Fields SetbacksOf(const PassRecord& record, bool fault_free);

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_SETBACKS_H_
