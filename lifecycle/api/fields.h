// Cached protobuf reflection data for the code that encodes, compares, patches and prints messages.
//
// Provides fields in field-number order, map entries in key order, and the custom options of
// time.proto, which are slow to read from a descriptor.

#ifndef LIFECYCLE_API_FIELDS_H_
#define LIFECYCLE_API_FIELDS_H_

#include <google/protobuf/map.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/time.pb.h"

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
class Message;
}  // namespace google::protobuf

namespace lifecycle::api {

enum class Shape { kScalar, kMessage, kRepeated, kMap };

// The type of every map field: string keys, and string or bytes values.
using Texts = google::protobuf::Map<std::string, std::string>;

// One field of a message type, with its options from time.proto.
struct Field {
  const google::protobuf::FieldDescriptor* descriptor = nullptr;
  // Two fields may share a JSON name; at most one of them is set.
  absl::string_view json_name;
  Shape shape = Shape::kScalar;
  TimeRole role = TIME_ROLE_UNSPECIFIED;  // Any other role marks a timestamp in milliseconds.
  int64_t since_cap_ms = 0;
  bool is_duration = false;
  bool is_shown_count = false;
  bool has_microseconds = false;
  bool is_required = false;
  // The fields of the nested type for a singular or repeated message field; otherwise null.
  const std::vector<Field>* below = nullptr;
  // The generated accessors of a map field; otherwise null. Reflection only exposes a map as a
  // repeated field, which it rebuilds for every copy of the message.
  const Texts& (*map)(const google::protobuf::Message& message) = nullptr;
  Texts* (*mutable_map)(google::protobuf::Message* message) = nullptr;
};

// Returns the fields of a message type in number order. Cached; the reference stays valid.
const std::vector<Field>& FieldsOf(const google::protobuf::Descriptor* descriptor);

// Returns the Field of a descriptor.
const Field& FieldOf(const google::protobuf::FieldDescriptor* descriptor);

// Returns true for a set message or `optional`, a non-zero scalar, or a non-empty list or map.
bool IsPresent(const google::protobuf::Message& message, const Field& field);

// Reserved field numbers under which FromObjectJson (json.h) stores each unknown JSON member: first
// its name, then its value as JSON text.
inline constexpr int kUnknownName = 500000001;
inline constexpr int kUnknownValue = 500000002;

// A view of one map entry, valid until the map is modified.
struct MapEntry {
  const std::string* key;
  const std::string* value;
};

// Returns the entries of the map `field`, sorted by key.
std::vector<MapEntry> SortedEntries(const google::protobuf::Message& message, const Field& field);

// Returns the value for `key` in the map `field`, or null if the key is absent.
const std::string* FindEntry(const google::protobuf::Message& message, const Field& field,
                             const std::string& key);
// Sets `key` in the map `field`, or removes it if `value` is null.
void SetEntry(google::protobuf::Message* message, const Field& field, const std::string& key,
              const std::string* value);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_FIELDS_H_
