// Brings a status that an earlier release has stored into its present form. Such a change needs no
// new state version, which would rotate the epoch and so void all plans and approvals.
//
// See: tests/releases/README.md

#ifndef LIFECYCLE_SCHEMA_UPGRADE_H_
#define LIFECYCLE_SCHEMA_UPGRADE_H_

#include "absl/status/status.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Writes the status if it has an earlier form. Errors: those of that write.
absl::Status UpgradeStatus(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_UPGRADE_H_
