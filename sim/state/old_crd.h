// What a CustomResourceDefinition that is older than the manager keeps of a status: the server
// drops the fields that it does not know, without a word, and answers OK.
//
// Helm does not upgrade definitions, so a new manager may meet old ones. World.person says which
// fields they lack, for as long as somebody has yet to install the new ones.
//
// See: docs/lifecycle/objects.md#reading-and-writing,
// docs/internals/api-server.md#fields-that-a-definition-lacks.

#ifndef SIM_STATE_OLD_CRD_H_
#define SIM_STATE_OLD_CRD_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace sim {

// Returns the fields that the stored definitions lack.
std::vector<std::string> PrunedFields(const World& world);

// Returns what is stored of an object that was sent; `sent` itself where nothing is lost.
lifecycle::api::MessagePtr Prune(const World& world, lifecycle::api::MessagePtr sent);

// Whether the path names a field of the status of a PtahSchema or a PtahMigration that is in no
// list.
bool IsStatusField(absl::string_view path);

}  // namespace sim

#endif  // SIM_STATE_OLD_CRD_H_
