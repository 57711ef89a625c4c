// What a server refuses as Invalid: the schema's and the built-in kinds' own rules.
//
// See: docs/lifecycle/objects.md#plans-of-a-schema,
// docs/lifecycle/objects.md#ptahmigrationrunacknowledgment, docs/internals/api-server.md#admission.

#ifndef SIM_APISERVER_VALIDATION_H_
#define SIM_APISERVER_VALIDATION_H_

#include "absl/status/status.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"

namespace sim {

// Judges an object that is to be created. Errors: Invalid.
absl::Status ValidateCreate(const lifecycle::api::Key& key,
                            const google::protobuf::Message& object);

// Judges a change of the main resource from `before` to `after`. Errors: Invalid.
absl::Status ValidateChange(const lifecycle::api::Key& key, const google::protobuf::Message& before,
                            const google::protobuf::Message& after);

// Judges what a client says about the metadata that only the server sets. All of it is ignored, but
// for a time of deletion where there is none.
absl::Status ValidateServerMetadata(const lifecycle::api::Key& key,
                                    const google::protobuf::Message& before,
                                    const lifecycle::api::Request& request);

}  // namespace sim

#endif  // SIM_APISERVER_VALIDATION_H_
