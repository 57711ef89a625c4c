// API objects as JSON, shaped as Kubernetes shapes it, and the strict reading of it.
//
// People read objects this way, a migration carries a copy of its unresolved run this way, and
// frames and summaries travel this way. The text is a function of the value: fields in number
// order, maps by key, no spelling left open.
//
// See: docs/lifecycle/objects.md#copy-of-an-unresolved-run, docs/lifecycle/objects.md#frame,
// docs/lifecycle/objects.md#termination-summary.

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
  kPretty,   // Two spaces a level, no newline at the end.
};

// Returns `message` as JSON. Absent fields are left out, times are RFC 3339, lengths of time are
// Go's
// ("10m0s"), bytes are base64, all integers are numbers. An object of a Kind opens with apiVersion
// and kind.
std::string ToJson(const google::protobuf::Message& message, JsonStyle style = JsonStyle::kCompact);

// Replaces `message` by what `text` says. Strict: an unknown or repeated field, a value of another
// type, a null, or anything after the value is an InvalidArgument that says where. Whitespace
// between tokens is allowed.
absl::Status FromJson(absl::string_view text, google::protobuf::Message* message);

// The same for what other releases, other clients and the API server write too: a field that is not
// known is kept beside the message's own and written back by ToJson, and a null is an absent field.
// apiVersion and kind of an object must be its own.
//
// What is kept counts where two messages are compared (api::Equal), never in a digest or a patch.
absl::Status FromObjectJson(absl::string_view text, google::protobuf::Message* message);

// Returns `text`, of each digest in it only the first eight digits: "sha256:01234567...".
std::string WithShortDigests(absl::string_view text);

// Returns what a write changed, for people, an item for each field: `phase "Pending" ->
// "Applying"`, `+activeOperation{type "Apply", ...}` with every field of it,
// `activeOperation.jobUID
// "" -> "uid-1"`. Both are of one type. "status." is left out; of a digest the first eight digits
// are shown, and of a text of more than 120 characters how long it is.
std::vector<std::string> DescribeChange(const google::protobuf::Message& base,
                                        const google::protobuf::Message& next);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_JSON_H_
