// The startup configuration of a controller manager process.
//
// See: docs/lifecycle/objects.md#execution-binding.

#ifndef LIFECYCLE_API_CONFIGURATION_H_
#define LIFECYCLE_API_CONFIGURATION_H_

#include <cstdint>
#include <string>

namespace lifecycle::api {

// The maximum size of one PtahSchemaPlanChunk's data.
inline constexpr int64_t kPlanChunkBytesMax = 512 * 1024;

struct Configuration {
  // The components of the execution binding. Changing one invalidates plans and approvals.
  int64_t controller_state_version = 1;
  std::string ptah_version = "1.0.0";
  std::string executor_image;
  int64_t runner_protocol_version = 1;
  // The manager's identity. It is recorded for audit; changing it does not invalidate plans.
  std::string controller_image;
  std::string controller_revision;
  std::string runner_image;
  // Selects the Job template that this release builds. It is part of neither the binding nor the
  // identity. A manager does not accept a Job built from a different template
  // (hold-the-job-to-its-claim, changed-job-is-not-redispatched).
  int64_t builder_revision = 1;
  // The chunk size for schema plans; at most kPlanChunkBytesMax.
  int64_t plan_chunk_bytes = kPlanChunkBytesMax;
  // The namespace that holds every realm's Lease.
  std::string coordination_namespace = "ptah-system";
  // The user name under which the manager writes, as admission sees it.
  std::string user = "system:serviceaccount:ptah-system:ptah-operator";
  // A migration's Apply uploads its result, and does not log it (upload.h).
  bool uploads_results = false;
  // How long the records of such an Apply are kept once nothing needs them.
  int64_t record_retention_ms = 3'600'000;

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// Returns the configuration that scenarios start with. All its images are pinned by digest.
Configuration DefaultConfiguration();

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_CONFIGURATION_H_
