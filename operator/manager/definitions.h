// Compares an installed CustomResourceDefinition with the fields that this manager knows.
//
// The API server drops a field that the CRD lacks, and stores the rest of the write. The write that
// replaces a claim by its record would then store neither.
//
// See: docs/gate/assumptions.md#crds-keep-the-records.

#ifndef OPERATOR_MANAGER_DEFINITIONS_H_
#define OPERATOR_MANAGER_DEFINITIONS_H_

#include <string>
#include <vector>

#include "lifecycle/api/kind.h"
#include "operator/kube/codec.h"

namespace ptah::manager {

// Returns the paths of the fields of `kind` that `definition` would drop, such as "status.lastRun".
// The fields below such a path are not listed.
std::vector<std::string> DroppedFields(lifecycle::api::Kind kind, const kube::Json& definition);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_DEFINITIONS_H_
