// The reconciler's part in an Apply that uploads its result: it pins the Pod, reads the result and
// seals it.
//
// See: lifecycle/api/upload.h.

#ifndef LIFECYCLE_MIGRATION_UPLOADED_RUN_H_
#define LIFECYCLE_MIGRATION_UPLOADED_RUN_H_

#include <string>

#include "absl/status/statusor.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Whether the claim is an Apply that uploads its result.
bool UploadsItsResult(const Pass& pass);

// Names the first Pod of the claim's running Job in a record, once the Job has exactly one.
absl::Status PinPod(const api::Job& job, Pass& pass);

// Returns the text that this Pod has uploaded, or an empty string.
absl::StatusOr<std::string> ReadUploadOf(const std::string& pod_uid, Pass& pass);

// Records that this Pod was the only one of the claim's finished Job, and has ended. Must precede
// the Job's TTL, after which nothing else may show that.
absl::Status SealResult(const std::string& pod_uid, Pass& pass);

// Records the outcome of a claim whose Job is gone, if its result is sealed and its inputs hold.
// Otherwise returns nullopt.
dispatch::StepResult SettleSealedRun(Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_UPLOADED_RUN_H_
