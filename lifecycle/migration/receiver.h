// Handles the requests of an executor that uploads its result. Any manager may, without memory.
//
// See: lifecycle/api/upload.h.

#ifndef LIFECYCLE_MIGRATION_RECEIVER_H_
#define LIFECYCLE_MIGRATION_RECEIVER_H_

#include "lifecycle/api/entry.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::migration {

// Lets the executor run its SQL if it is in the pinned Pod of the current claim. Writes nothing.
api::PassResult GiveClearance(const dispatch::Context& context, const api::Input& input);

// Stores the result of that executor, and accepts the request only once it has read the record
// back. Accepts the same bytes again, and refuses any others.
api::PassResult ReceiveResult(const dispatch::Context& context, const api::Input& input);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RECEIVER_H_
