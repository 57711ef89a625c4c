// What a parser of text format says, in this project's words: what was expected, on one line.

#ifndef MODEL_ENGINE_TEXT_ERRORS_H_
#define MODEL_ENGINE_TEXT_ERRORS_H_

#include <google/protobuf/text_format.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace model {

// Parses `text` into `message` and records each field's position in `locations`. `file` is used
// only in errors. Errors: InvalidArgument, "file:line: expected ..."; `message` is then partly
// filled.
absl::Status ParseTextProto(absl::string_view text, absl::string_view file,
                            google::protobuf::Message& message,
                            google::protobuf::TextFormat::ParseInfoTree& locations);

// Returns the names that a field of this type may hold, as a list for such a message.
std::string ValuesOf(const google::protobuf::EnumDescriptor* type);

// Returns where the first byte stands that is no part of UTF-8; nullopt: all of it is text.
std::optional<size_t> FirstNotUtf8(absl::string_view text);

// Returns the line, from 1, on which the byte at `at` stands.
int LineAt(absl::string_view text, size_t at);

}  // namespace model

#endif  // MODEL_ENGINE_TEXT_ERRORS_H_
