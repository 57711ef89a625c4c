// Simulates outdated CRDs, for which the API server silently prunes unknown status fields.
//
// Helm does not upgrade CRDs, so a new manager may run against old ones. Each remaining
// Act::kInstallCrds entry in World::person names one missing field.
//
// See: docs/lifecycle/objects.md#reading-and-writing,
// docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_STATE_OLD_CRD_H_
#define SIM_STATE_OLD_CRD_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace sim {

// Returns the paths of the fields that the installed CRDs lack.
std::vector<std::string> PrunedFields(const World& world);

// Returns a copy of `sent` without those fields, or `sent` itself if it has none of them.
lifecycle::api::MessagePtr Prune(const World& world, lifecycle::api::MessagePtr sent);

// Returns true if `path`, such as "status.phase", names a PtahSchema or PtahMigration status field
// that is not inside a list.
bool IsStatusField(absl::string_view path);

}  // namespace sim

#endif  // SIM_STATE_OLD_CRD_H_
