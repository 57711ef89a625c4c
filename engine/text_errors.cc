#include "engine/text_errors.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/stubs/common.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace engine {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;

std::string FieldsOf(const Descriptor* type) {
  std::vector<std::string> names;
  for (int i = 0; i < type->field_count(); ++i) names.push_back(type->field(i)->name());
  return absl::StrJoin(names, ", ");
}

// Returns the type of the first enum field with this name in `type` or its nested types.
const EnumDescriptor* EnumNamed(const Descriptor* type, absl::string_view field) {
  for (int i = 0; i < type->field_count(); ++i) {
    if (type->field(i)->name() == field && type->field(i)->enum_type() != nullptr) {
      return type->field(i)->enum_type();
    }
  }
  for (int i = 0; i < type->nested_type_count(); ++i) {
    if (const EnumDescriptor* found = EnumNamed(type->nested_type(i), field)) return found;
  }
  return nullptr;
}

std::string AboutNames(absl::string_view error, const Descriptor* root) {
  // The odd elements are the quoted strings.
  const std::vector<std::string> parts = absl::StrSplit(error, '"');
  if (parts.size() < 4) return "";
  if (absl::StartsWith(error, "Message type ")) {
    const Descriptor* type = root->file()->pool()->FindMessageTypeByName(parts[1]);
    if (type == nullptr) return "";
    return absl::StrCat("expected a field of ", type->name(), " (", FieldsOf(type), "), got \"",
                        parts[3], "\"");
  }
  if (absl::StartsWith(error, "Unknown enumeration value ")) {
    const EnumDescriptor* type = EnumNamed(root, parts[3]);
    if (type == nullptr) return "";
    return absl::StrCat("expected ", parts[3], " to be one of ", ValuesOf(type), ", got \"",
                        parts[1], "\"");
  }
  if (absl::StartsWith(error, "Invalid value for boolean field ")) {
    return absl::StrCat("expected ", parts[1], " to be true or false, got \"", parts[3], "\"");
  }
  return "";
}

std::string AboutTokens(absl::string_view error) {
  if (error == "Unexpected end of string.") {
    return "expected a closing quote before the end of the file";
  }
  if (error == "String literals cannot cross line boundaries.") {
    return "expected a closing quote on this line";
  }
  if (absl::ConsumePrefix(&error, "Interpreting non ascii codepoint ")) {
    return absl::StrCat("expected a field's name in ASCII, got byte ",
                        absl::StripSuffix(error, "."));
  }
  if (absl::StartsWith(error, "Invalid control characters")) {
    return "expected text, got control characters";
  }
  if (absl::StartsWith(error, "Non-repeated field ")) {
    const std::vector<std::string> parts = absl::StrSplit(error, '"');
    return absl::StrCat("expected ", parts.size() > 1 ? parts[1] : "the field", " only once");
  }
  if (absl::StartsWith(error, "Expected ")) {
    return absl::StrCat("expected ", absl::StripSuffix(error.substr(9), "."));
  }
  return "";
}

// Rewords a protobuf parse error as "expected ...".
std::string ExpectedByParser(absl::string_view error, const Descriptor* root) {
  std::string expected = AboutNames(error, root);
  if (expected.empty()) expected = AboutTokens(error);
  if (expected.empty()) expected = absl::StrCat("expected text format: ", error);
  // The message may quote arbitrary input.
  std::replace_if(
      expected.begin(), expected.end(), [](unsigned char c) { return std::iscntrl(c) != 0; }, '?');
  return expected;
}

// Returns the invalid enum or bool value that `error` quotes, or "" for other errors.
absl::string_view RefusedValue(absl::string_view error) {
  const std::vector<absl::string_view> parts = absl::StrSplit(error, '"');
  if (parts.size() < 4) return "";
  if (absl::StartsWith(error, "Unknown enumeration value ")) return parts[1];
  if (absl::StartsWith(error, "Invalid value for boolean field ")) return parts[3];
  return "";
}

// Records the first parse error as "file:line: expected ...".
class FirstError final : public google::protobuf::io::ErrorCollector {
 public:
  FirstError(absl::string_view file, absl::string_view text, const Descriptor* root)
      : file_(file), source_(text), root_(root) {}
  void AddError(int line, int, const std::string& message) override {
    if (!text_.empty()) return;
    text_ = absl::StrCat(file_, ":", LineOf(message, std::max(line, 0) + 1), ": ",
                         ExpectedByParser(message, root_));
  }
  void AddWarning(int line, int column, const std::string& message) override {
    AddError(line, column, message);
  }
  const std::string& text() const { return text_; }

 private:
  // For an invalid value, protobuf reports the line of the next token. Returns that of the value.
  int LineOf(absl::string_view message, int line) const {
    const absl::string_view value = RefusedValue(message);
    if (value.empty()) return line;
    size_t end = 0;
    for (int passed = 0; passed < line && end != absl::string_view::npos; ++passed) {
      end = source_.find('\n', end + (passed == 0 ? 0 : 1));
    }
    const size_t at = source_.rfind(value, end);
    return at == absl::string_view::npos ? line : LineAt(source_, at);
  }

  std::string file_;
  absl::string_view source_;
  const Descriptor* root_;
  std::string text_;
};

}  // namespace

std::string ValuesOf(const EnumDescriptor* type) {
  std::vector<std::string> names;
  for (int i = 0; i < type->value_count(); ++i) {
    if (!absl::EndsWith(type->value(i)->name(), "_UNSPECIFIED")) {
      names.push_back(type->value(i)->name());
    }
  }
  return absl::StrJoin(names, ", ");
}

absl::Status ParseTextProto(absl::string_view text, absl::string_view file,
                            google::protobuf::Message& message,
                            google::protobuf::TextFormat::ParseInfoTree& locations) {
  if (const std::optional<size_t> at = FirstNotUtf8(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ":", LineAt(text, *at), ": expected UTF-8 text"));
  }
  FirstError errors(file, text, message.GetDescriptor());
  google::protobuf::TextFormat::Parser parser;
  parser.SetRecursionLimit(100);  // As for binary protos. The default overflows the stack.
  parser.RecordErrorsTo(&errors);
  parser.WriteLocationsTo(&locations);
  if (parser.ParseFromString(std::string(text), &message)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      errors.text().empty() ? absl::StrCat(file, ":1: expected text format") : errors.text());
}

std::optional<size_t> FirstNotUtf8(absl::string_view text) {
  const size_t valid =
      google::protobuf::internal::UTF8SpnStructurallyValid({text.data(), text.size()});
  if (valid < text.size()) return valid;
  return std::nullopt;
}

int LineAt(absl::string_view text, size_t at) {
  return 1 + static_cast<int>(std::count(text.begin(), text.begin() + at, '\n'));
}

}  // namespace engine
