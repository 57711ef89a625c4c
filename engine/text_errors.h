// Parses protobuf text format with one-line "file:line: expected ..." errors. Used for scenarios
// and schedules.

#ifndef ENGINE_TEXT_ERRORS_H_
#define ENGINE_TEXT_ERRORS_H_

#include <google/protobuf/text_format.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace engine {

// Parses `text` into `message` and records each field's position in `locations`. `file` is used
// only in errors. Errors: InvalidArgument, "file:line: expected ..."; `message` is then partly
// filled.
absl::Status ParseTextProto(absl::string_view text, absl::string_view file,
                            google::protobuf::Message& message,
                            google::protobuf::TextFormat::ParseInfoTree& locations);

// Returns the enum's value names, comma-separated, without *_UNSPECIFIED.
std::string ValuesOf(const google::protobuf::EnumDescriptor* type);

// Returns the offset of the first invalid UTF-8 sequence, or nullopt if `text` is valid.
std::optional<size_t> FirstNotUtf8(absl::string_view text);

// Returns the 1-based line number of byte offset `at`.
int LineAt(absl::string_view text, size_t at);

}  // namespace engine

#endif  // ENGINE_TEXT_ERRORS_H_
