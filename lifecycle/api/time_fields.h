// Separates an object's timestamps from the rest of its content.
//
// The simulator stores the two separately, so that it can recognize objects that differ only in
// their timestamps. The split is lossless: two objects are equal exactly if EncodeWithoutTimes and
// ForEachTime both give equal results.
//
// See: docs/internals/design.md.

#ifndef LIFECYCLE_API_TIME_FIELDS_H_
#define LIFECYCLE_API_TIME_FIELDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/time.pb.h"

namespace google::protobuf {
class Descriptor;
class Message;
}  // namespace google::protobuf

namespace lifecycle::api {

struct TimeField {
  // The JSON path without list indices, such as "status.conditions.lastTransitionTime".
  std::string path;
  TimeRole role = TIME_ROLE_UNSPECIFIED;
  // For role SINCE: all elapsed times above this cap are equivalent.
  int64_t since_cap_ms = 0;
  friend bool operator==(const TimeField&, const TimeField&) = default;
};

// Returns all timestamp fields of a message type, including nested ones, in field order. Cached.
const std::vector<TimeField>& TimeFieldsOf(const google::protobuf::Descriptor* descriptor);

// Calls `visit` for every time that is set, in field order, list elements in list order. `value_ms`
// is never 0. The TimeField lives as long as the program.
void ForEachTime(const google::protobuf::Message& message,
                 absl::FunctionRef<void(const TimeField& field, int64_t value_ms)> visit);

// Returns whether a string in `object` may contain a timestamp; see EncodeWithoutTimes.
bool HoldsTimesInText(const google::protobuf::Message& object);

// Appends `message` to `out`, encoding only the presence of timestamps and not their values.
//
// The timestamps in a PtahMigration's unresolved-run annotation are inside a string. They are also
// omitted, and visited by ForEachTime. The encoding records whether each equals the one in status,
// because the controller compares them (hold-copy-and-record-together).
void EncodeWithoutTimes(const google::protobuf::Message& message, Encoder& out);

// Returns true for approvals and acknowledgments. The controller picks the oldest, so the order of
// their creation timestamps is part of the state even though the values are not.
bool CreationOrderMatters(Kind kind);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_TIME_FIELDS_H_
