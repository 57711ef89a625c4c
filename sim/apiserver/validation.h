// Validation of object metadata and of the built-in kinds, such as their immutable fields.
//
// See: docs/lifecycle/objects.md#plans-of-a-schema, lifecycle/api/migration.proto,
// docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_APISERVER_VALIDATION_H_
#define SIM_APISERVER_VALIDATION_H_

#include "absl/status/status.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"

namespace sim {

// Validates a new object. Errors: Invalid.
absl::Status ValidateCreate(const lifecycle::api::Key& key,
                            const google::protobuf::Message& object);

// Validates a change of the main resource from `before` to `after`. Errors: Invalid.
absl::Status ValidateChange(const lifecycle::api::Key& key, const google::protobuf::Message& before,
                            const google::protobuf::Message& after);

// Returns Invalid if the request sets deletionTimestamp on an object that has none. Other
// server-owned metadata in the request is ignored.
absl::Status ValidateServerMetadata(const lifecycle::api::Key& key,
                                    const google::protobuf::Message& before,
                                    const lifecycle::api::Request& request);

}  // namespace sim

#endif  // SIM_APISERVER_VALIDATION_H_
