// Writes and validates an executor's results: the frame in its container log and the summary in its
// termination message. Both are parsed as untrusted input.
//
// A frame is a header with the payload's length and digest, one line of JSON, and a footer:
//
//     ptah-result-begin 212 sha256:5f...
//     {"protocolVersion":1,"operation":"apply",...}
//     ptah-result-end sha256:5f...
//
// Other output may appear between these lines. The payload must match the header's digest, so a
// truncated or corrupted frame is never read as a different result.
//
// See: parse-the-frame, fall-back-to-the-summary, lifecycle/api/frame.proto.

#ifndef LIFECYCLE_API_FRAME_H_
#define LIFECYCLE_API_FRAME_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/frame.pb.h"

namespace lifecycle::api {

// Limits on other output inside a frame, and on payload bytes (enough for an escaped 8 MiB plan).
inline constexpr size_t kFrameNoiseBytesMax = 64 * 1024;
inline constexpr int kFrameNoiseLinesMax = 64;
inline constexpr int64_t kFramePayloadMax = 32 * 1024 * 1024;
// The maximum length of a summary line, including its marker.
inline constexpr size_t kSummaryBytesMax = 2 * 1024;

// The `error.code` of a runner that does not support the requested protocol version and started no
// executor. Every protocol version can read and write this error.
inline constexpr char kProtocolMismatchCode[] = "ProtocolMismatch";

// The values that a frame or summary must contain to be accepted. Does not own the strings.
struct FrameExpectation {
  absl::string_view operation = "";  // The runner operation (lifecycle/rules/operation.h).
  absl::string_view operation_id = "";
  int64_t protocol_version = 1;
};

enum class FrameFailure {
  kNone,
  // Transient: a later read of the log may find a complete frame.
  kNotFound,
  kIncomplete,
  // Permanent: reading the log again will not help.
  kMalformed,
  kWrongDigest,
  kWrongOperation,
  kWrongAttempt,
  kTooLarge,
  kProtocolMismatch,
};

struct FrameResult {
  FrameFailure failure = FrameFailure::kNotFound;
  std::string why;       // A description of the failure; empty if ok().
  FramePayload payload;  // Valid only if ok().

  bool ok() const { return failure == FrameFailure::kNone; }
  bool MayStillArrive() const {
    return failure == FrameFailure::kNotFound || failure == FrameFailure::kIncomplete;
  }
};

// Returns the frame as the executor writes it, ending in a newline.
std::string RenderFrame(const FramePayload& payload);
// Returns the digest that RenderFrame(payload) puts in the header.
std::string FrameDigestOf(const FramePayload& payload);

// Returns the last valid frame in `log` that matches `expected`. If there is none, returns the last
// frame's failure, or kNotFound if the log has no frame.
FrameResult ParseFrame(absl::string_view log, const FrameExpectation& expected);

// Returns the digests of all well-formed frame headers in `log`, in order.
std::vector<std::string> FrameHeaderDigests(absl::string_view log);
// Returns whether every well-formed header in `log` has `digest`. True if there are none.
bool FrameHeadersAgree(absl::string_view log, absl::string_view digest);

// Returns the summary as the executor writes it into its termination message, without a newline.
std::string RenderSummary(const TerminationSummary& summary);

// Parses the summary in a termination message. It must be the last line, start with the only
// marker, fit in kSummaryBytesMax, have no unknown fields, match `expected`, and have flags
// consistent with its outcome. Otherwise returns InvalidArgument with the reason.
absl::StatusOr<TerminationSummary> ParseSummary(absl::string_view termination_message,
                                                const FrameExpectation& expected);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_FRAME_H_
