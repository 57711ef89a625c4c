// Digests and validates a claim's admission snapshot.
//
// The snapshot is stored before the Job is created. It records the Pod template's digest and the
// cluster objects that affect Pod admission, so that the Job can be checked later. The template
// digest excludes server-generated labels and the annotation that holds the snapshot's own digest.
// Timestamps are relative to the claim's start, so the digest does not depend on absolute time.
//
// See: docs/lifecycle/objects.md#admission-snapshot, lifecycle/rules/job_claim.h.

#ifndef LIFECYCLE_RULES_ADMISSION_SNAPSHOT_H_
#define LIFECYCLE_RULES_ADMISSION_SNAPSHOT_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace lifecycle::api {
class AdmissionSnapshot;
class PodTemplateSpec;
}  // namespace lifecycle::api

namespace lifecycle::rules {

inline constexpr char kSnapshotVersion[] = "v1";
inline constexpr int kLimitRangesMax = 32;

// Returns the digest of the normalized template. `started_at_ms` is the claim's start time.
std::string TemplateDigest(const api::PodTemplateSpec& pod_template, int64_t started_at_ms);

// Returns by how much the deadline of a schema's Apply Job exceeds the window. It counts on another
// clock than the claim, so without this it could take from the time that is reserved for the SQL.
// A claim whose two deadlines are equal reserves none.
inline int64_t SchemaJobGraceSeconds(int64_t dispatch_not_after_ms,
                                     int64_t execution_not_after_ms) {
  return dispatch_not_after_ms < execution_not_after_ms ? 60 : 0;
}

// Derives the claim's start time, in milliseconds, from an Apply Job's template: the execution
// deadline minus the window. Used for a schema's pending observation, which does not store the
// start time. Returns 0 if the template has no deadline; its digest then needs no start time.
int64_t StartedAtOf(const api::PodTemplateSpec& pod_template);

// Returns the digest of every field but `digest` itself.
std::string SnapshotDigest(const api::AdmissionSnapshot& snapshot);

// Returns FailedPrecondition if the snapshot is malformed or its digest is wrong. No Job matches an
// invalid snapshot.
absl::Status ValidateSnapshot(const api::AdmissionSnapshot& snapshot);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_ADMISSION_SNAPSHOT_H_
