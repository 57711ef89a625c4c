// The names that the manager and an executor share if Configuration::uploads_results is set.
//
// The executor asks for clearance, runs its SQL, writes its termination summary and uploads its
// frame. The manager keeps up to four PtahResultRecords for the Apply, named after its Job.
//
// See: docs/lifecycle/uploads.md.

#ifndef LIFECYCLE_API_UPLOAD_H_
#define LIFECYCLE_API_UPLOAD_H_

#include <cstdint>

namespace lifecycle::api::upload {

// "true" in the executor of a Job that uploads its result.
inline constexpr char kEnvUploadResult[] = "PTAH_UPLOAD_RESULT";

// The entry points that take an ExecutorRequest.
inline constexpr char kClearanceEntry[] = "clearance";
inline constexpr char kUploadEntry[] = "upload";

// How long an executor retries each of them, and its exit code if its result was not accepted.
inline constexpr int64_t kRetryWindowMs = 120'000;
inline constexpr int32_t kUndeliveredExitCode = 2;

// The types of records, in the order in which they are created.
inline constexpr char kPin[] = "credential";   // Names the only Pod that the receiver listens to.
inline constexpr char kResult[] = "intent";    // Holds the frame.
inline constexpr char kSeal[] = "seal";        // That Pod was the Job's only one, and has ended.
inline constexpr char kRetired[] = "retired";  // Bars further uploads.

}  // namespace lifecycle::api::upload

#endif  // LIFECYCLE_API_UPLOAD_H_
