// Converts API objects, frames and summaries to and from Kubernetes-style JSON.
//
// The output feeds digests, so it is canonical: fields in field-number order, map entries in key
// order, and one spelling per value.
//
// See: docs/lifecycle/objects.md#copy-of-an-unresolved-run, lifecycle/api/frame.h,
// lifecycle/api/frame.proto.

#ifndef LIFECYCLE_API_JSON_H_
#define LIFECYCLE_API_JSON_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::api {

enum class JsonStyle {
  kCompact,  // One line, no spaces.
  kPretty,   // Indented by two spaces, without a trailing newline.
};

// Returns `message` as JSON. Absent fields are omitted unless marked `is_required`. Timestamps are
// RFC 3339, durations are Go-style ("10m0s"), bytes are base64 and integers are numbers. API
// objects start with apiVersion and kind.
std::string ToJson(const google::protobuf::Message& message, JsonStyle style = JsonStyle::kCompact);

// Parses `text` into `message`, replacing its contents. Returns InvalidArgument, with a byte
// offset, for invalid JSON or UTF-8, an unknown or duplicate key, a null, a value of the wrong type
// or range, or the wrong apiVersion or kind. On error, `message` may be partly filled.
absl::Status FromJson(absl::string_view text, google::protobuf::Message* message);

// Like FromJson, but for objects that other releases or clients also write: null means an absent
// field, and unknown fields are preserved for ToJson.
//
// Preserved fields affect api::Equal, but not digests or patches.
absl::Status FromObjectJson(absl::string_view text, google::protobuf::Message* message);

// Shortens each run of 32 or more hex digits in `text` to eight: "sha256:01234567...".
std::string WithShortDigests(absl::string_view text);

// Describes the differences between two messages of the same type, one item per changed field:
//
//     phase "Pending" -> "Applying"
//     +activeOperation{type "Apply", ...}
//
// Omits the "status." prefix, shortens digests, and shows only the length of strings over 120
// characters.
std::vector<std::string> DescribeChange(const google::protobuf::Message& base,
                                        const google::protobuf::Message& next);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_JSON_H_
