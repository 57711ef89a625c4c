// Checks fault-free-run-loses-no-work. The liveness analysis accepts a cycle through a state that
// waits for a user, so it misses a controller that discards each plan and asks for another
// approval.

#ifndef MODEL_SAMPLES_SETBACKS_H_
#define MODEL_SAMPLES_SETBACKS_H_

#include "model/passes/pass_record.h"
#include "model/samples/fields.h"

namespace model::samples {

// Returns the ways in which a completed pass without faults loses or delays work. `fault_free`
// means that no fault came before it either. The pass's resource must have existed at its start.
Fields SetbacksOf(const PassRecord& record, bool fault_free);

}  // namespace model::samples

#endif  // MODEL_SAMPLES_SETBACKS_H_
