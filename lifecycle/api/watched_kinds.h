// Lists the kinds whose changes trigger passes. The manager starts an informer for each, and the
// gate checks that its role allows that.
//
// See: docs/lifecycle/objects.md#watches.

#ifndef LIFECYCLE_API_WATCHED_KINDS_H_
#define LIFECYCLE_API_WATCHED_KINDS_H_

#include "lifecycle/api/kind.h"

namespace lifecycle::api {

struct WatchedKind {
  Kind kind;
  bool is_cached = true;  // Otherwise the manager keeps only each object's identity and owners.
};

inline constexpr WatchedKind kWatchedKinds[] = {
    {.kind = Kind::kPtahSchema},
    {.kind = Kind::kPtahMigration},
    {.kind = Kind::kPtahSchemaApproval},
    {.kind = Kind::kPtahMigrationApproval},
    {.kind = Kind::kPtahMigrationRunAcknowledgment},
    {.kind = Kind::kPtahRealm},
    {.kind = Kind::kJob, .is_cached = false},
    {.kind = Kind::kConfigMap, .is_cached = false},
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_WATCHED_KINDS_H_
