// What the author of an artifact does in the registry: releases, and corrections of bad ones.
//
// Each function acts for one PtahSchema or PtahMigration. One that pushes under a new tag returns
// the reference that the caller must put into the spec. Each artifact that is built gets the
// registry's next defect.

#ifndef SIM_USERS_ARTIFACTS_H_
#define SIM_USERS_ARTIFACTS_H_

#include <string>

#include "sim/state/world.h"

namespace sim {

// Returns `content` with the registry's next defect, as its author would build it.
Content BuildArtifact(World& world, Content content);

// Adds a statement or a file to the resource's artifact.
std::string PushNextReleaseUnderNewTag(World& world, const StoredObject& resource);
void PushNextReleaseUnderSameTag(World& world, const StoredObject& resource);

// Builds the resource's release again, without its defects.
std::string PushCorrectionUnderNewTag(World& world, const StoredObject& resource);
void PushCorrectionUnderSameTag(World& world, const StoredObject& resource);

// Pushes the same content under another tag.
std::string PushCopyUnderNewTag(World& world, const StoredObject& resource);

// Returns the reference of the release before the one that the spec names, or "" if there is none.
std::string PreviousRelease(const StoredObject& resource);

// Whether the resource's tag has an artifact that is unparsable, or that fails in some database.
bool HasBadArtifact(const World& world, const StoredObject& resource);

// Whether a condition of the resource has `error` as its reason, or in its message.
bool StatusShowsError(const StoredObject& resource, absl::string_view error);

// Whether the resource's status shows the cause of a lasting failure that its current inputs have.
bool ShowsLastingFailure(const World& world, const StoredObject& resource);

}  // namespace sim

#endif  // SIM_USERS_ARTIFACTS_H_
