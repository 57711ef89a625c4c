// Implements FromJson and FromObjectJson (json.h) on top of nlohmann-json.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/rfc3339.h"
#include "lifecycle/api/runner_contract.h"

namespace lifecycle::api {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Parses a Go duration such as "1h2m3s". It must be a non-negative whole number of seconds.
std::optional<int64_t> ParseDurationSeconds(absl::string_view text) {
  absl::Duration duration;
  if (!absl::ParseDuration(text, &duration)) return std::nullopt;
  const int64_t seconds = absl::ToInt64Seconds(duration);
  if (seconds < 0 || absl::Seconds(seconds) != duration) return std::nullopt;
  return seconds;
}

// Moves the value of a deadline variable (runner_contract.h) into its time field.
void ConvertDeadline(EnvVar* variable) {
  if (variable->name() != kEnvDispatchNotAfter && variable->name() != kEnvExecutionNotAfter) return;
  const std::optional<int64_t> ms = ParseRfc3339(variable->value());
  if (!ms.has_value()) return;
  variable->clear_value();
  variable->set_time_ms(*ms);
}

// An input iterator whose position is stored outside it. SAX events carry no byte offsets, so this
// is how the reader sees how much the parser has consumed.
struct SharedCursor {
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  reference operator*() const { return **position; }
  SharedCursor& operator++() {
    ++*position;
    return *this;
  }
  bool operator==(const SharedCursor& other) const { return *position == *other.position; }

  const char** position;
};

// Fills a message from nlohmann-json's SAX events. Unlike the DOM, SAX exposes duplicate keys and
// allocates no tree. Each event handler returns false to stop parsing.
class Reader final : public nlohmann::json::json_sax_t {
 public:
  Reader(absl::string_view text, bool is_strict, Message* root)
      : text_(text), is_strict_(is_strict), root_(root), position_(text.data()) {}

  absl::Status Read() {
    root_->Clear();
    const char* end = text_.data() + text_.size();
    // The library would skip a byte order mark, and treat a NUL byte as the end of the input.
    if (absl::StartsWith(text_, "\xEF\xBB\xBF")) {
      Fail("unexpected byte order mark");
    } else if (nlohmann::json::sax_parse(SharedCursor{&position_}, SharedCursor{&end}, this) &&
               position_[-1] == '\0') {
      Fail("unexpected NUL byte");
    }
    return status_;
  }

  bool start_object(size_t) override {
    if (unknown_) return CopyUnknown(position_, +1);
    if (scopes_.empty()) return Enter(Shape::kMessage, root_, nullptr);
    const Scope& scope = scopes_.back();
    if (ExpectsContainer(Shape::kMap)) return Enter(Shape::kMap, scope.message, scope.field);
    if (!Expects(FieldDescriptor::CPPTYPE_MESSAGE)) return Fail("unexpected object");
    const Reflection* reflection = scope.message->GetReflection();
    Message* child = scope.shape == Shape::kRepeated
                         ? reflection->AddMessage(scope.message, scope.field->descriptor)
                         : reflection->MutableMessage(scope.message, scope.field->descriptor);
    return Enter(Shape::kMessage, child, nullptr);
  }

  bool start_array(size_t) override {
    if (unknown_) return CopyUnknown(position_, +1);
    if (!ExpectsContainer(Shape::kRepeated)) return Fail("unexpected array");
    return Enter(Shape::kRepeated, scopes_.back().message, scopes_.back().field);
  }

  bool end_object() override { return Leave(); }
  bool end_array() override { return Leave(); }

  bool key(std::string& name) override {
    if (unknown_) return CopyUnknown(position_);
    Scope& scope = scopes_.back();
    if (scope.shape == Shape::kMessage) {
      // If two fields share a JSON name, the first is the plain string field.
      scope.field = nullptr;
      for (const Field& field : FieldsOf(scope.message->GetDescriptor())) {
        if (field.json_name != name) continue;
        if (absl::c_linear_search(scope.seen_fields, &field)) return FailDuplicate(name);
        scope.seen_fields.push_back(&field);
        scope.field = &field;
        return true;
      }
    }
    if (!scope.seen_keys.insert(name).second) return FailDuplicate(name);
    key_ = name;
    if (scope.shape == Shape::kMap) return true;
    if ((name == "apiVersion" || name == "kind") && KindOfMessage(*scope.message)) return true;
    if (is_strict_) return Fail(absl::StrCat("unknown field ", name));
    unknown_ = UnknownValue{position_, 0, ""};
    return true;
  }

  bool string(std::string& value) override {
    if (unknown_) return CopyUnknown(position_);
    if (scopes_.empty()) return Fail("unexpected string");
    const Scope& scope = scopes_.back();
    if (scope.field == nullptr) return CheckTypeMeta(*KindOfMessage(*scope.message), value);
    const Field& field = *scope.field;
    if (scope.shape == Shape::kMap) {
      if (!DecodeBytes(field.descriptor->message_type()->map_value(), value)) return false;
      SetEntry(scope.message, field, key_, &value);
      return true;
    }
    if (Expects(FieldDescriptor::CPPTYPE_STRING)) {
      return DecodeBytes(field.descriptor, value) &&
             Store(&Reflection::SetString, &Reflection::AddString, value);
    }
    if (field.role != TIME_ROLE_UNSPECIFIED) {
      const auto ms = field.has_microseconds ? ParseMicroTime(value) : ParseRfc3339(value);
      return ms ? StoreInteger(*ms) : Fail("invalid timestamp");
    }
    if (!field.is_duration) return Fail("unexpected string");
    const std::optional<int64_t> seconds = ParseDurationSeconds(value);
    return seconds ? StoreInteger(*seconds) : Fail("invalid duration");
  }

  bool number_integer(int64_t value) override {
    if (unknown_) return CopyUnknownNumber();
    const Field* field = CurrentField();
    if (field == nullptr || field->role != TIME_ROLE_UNSPECIFIED || field->is_duration) {
      return Fail("unexpected number");
    }
    return StoreInteger(value);
  }

  bool number_unsigned(uint64_t value) override {
    if (unknown_) return CopyUnknownNumber();
    if (!std::in_range<int64_t>(value)) return Fail("integer out of range");
    return number_integer(static_cast<int64_t>(value));
  }

  bool number_float(number_float_t, const std::string&) override {
    return unknown_ ? CopyUnknownNumber() : Fail("number is not a 64-bit integer");
  }

  bool boolean(bool value) override {
    if (unknown_) return CopyUnknown(position_);
    if (!Expects(FieldDescriptor::CPPTYPE_BOOL)) return Fail("unexpected boolean");
    return Store(&Reflection::SetBool, &Reflection::AddBool, value);
  }

  bool null() override {
    if (unknown_) return CopyUnknown(position_);
    const bool is_field = CurrentField() != nullptr && scopes_.back().shape == Shape::kMessage;
    return (is_field && !is_strict_) || Fail("unexpected null");
  }

  bool binary(binary_t&) override { STOPGAP_UNREACHABLE("JSON text has no binary values"); }

  bool parse_error(size_t, const std::string&, const nlohmann::json::exception&) override {
    return Fail("invalid syntax");
  }

 private:
  // An open JSON object or array: `message` itself, or its repeated or map field `field`.
  struct Scope {
    Shape shape;
    Message* message;
    const Field* field;  // Receives the next value. Null if the last key is not a field.
    absl::InlinedVector<const Field*, 16> seen_fields = {};
    std::set<std::string> seen_keys = {};  // Keys that are not fields.
  };

  // The value of an unknown field while it is being copied.
  struct UnknownValue {
    const char* copied_to;
    int depth;
    std::string text;
  };

  bool Enter(Shape shape, Message* message, const Field* field) {
    scopes_.push_back({shape, message, field});
    return true;
  }

  bool Leave() {
    if (unknown_) return CopyUnknown(position_, -1);
    Message* message = scopes_.back().message;
    if (message->GetDescriptor() == EnvVar::descriptor()) {
      ConvertDeadline(static_cast<EnvVar*>(message));
    }
    scopes_.pop_back();
    return true;
  }

  const Field* CurrentField() const { return scopes_.empty() ? nullptr : scopes_.back().field; }

  // Returns whether the next value must open a repeated or map field.
  bool ExpectsContainer(Shape shape) const {
    const Field* field = CurrentField();
    return field != nullptr && field->shape == shape && scopes_.back().shape == Shape::kMessage;
  }

  // Returns whether the next value must be a singular field or list element of `type`.
  bool Expects(FieldDescriptor::CppType type) const {
    const Field* field = CurrentField();
    return field != nullptr && field->descriptor->cpp_type() == type &&
           field->descriptor->is_repeated() == (scopes_.back().shape == Shape::kRepeated);
  }

  template <class T>
  using Setter = void (Reflection::*)(Message*, const FieldDescriptor*, T) const;

  template <class T>
  bool Store(Setter<T> set, Setter<T> add, const T& value) {
    const Scope& scope = scopes_.back();
    const Setter<T> store = scope.shape == Shape::kRepeated ? add : set;
    (scope.message->GetReflection()->*store)(scope.message, scope.field->descriptor, value);
    return true;
  }

  bool StoreInteger(int64_t value) {
    if (Expects(FieldDescriptor::CPPTYPE_INT64)) {
      return Store(&Reflection::SetInt64, &Reflection::AddInt64, value);
    }
    if (!Expects(FieldDescriptor::CPPTYPE_INT32)) return Fail("unexpected number");
    if (!std::in_range<int32_t>(value)) return Fail("integer out of range");
    return Store(&Reflection::SetInt32, &Reflection::AddInt32, static_cast<int32_t>(value));
  }

  // Decodes `value` from base64 in place if it belongs to a bytes field.
  bool DecodeBytes(const FieldDescriptor* descriptor, std::string& value) {
    if (descriptor->type() != FieldDescriptor::TYPE_BYTES) return true;
    return absl::Base64Unescape(std::exchange(value, ""), &value) || Fail("invalid base64");
  }

  // Checks the value of "apiVersion" or "kind".
  bool CheckTypeMeta(Kind kind, absl::string_view value) {
    const char* expected = key_ == "kind" ? KindName(kind) : ApiVersionOf(kind);
    return value == expected || Fail(absl::StrCat("expected ", expected));
  }

  // Copies the input up to `token_end` into the unknown value, without whitespace between tokens.
  // Stores the value in the message once it is complete.
  bool CopyUnknown(const char* token_end, int depth_change = 0) {
    bool in_string = false;  // A string can only be the last token copied.
    for (const char*& at = unknown_->copied_to; at < token_end; ++at) {
      in_string = in_string || *at == '"';
      if (in_string || !absl::ascii_isspace(*at)) unknown_->text += *at;
    }
    unknown_->depth += depth_change;
    if (unknown_->depth > 0) return true;
    Message* message = scopes_.back().message;
    auto* fields = message->GetReflection()->MutableUnknownFields(message);
    fields->AddLengthDelimited(kUnknownName, key_);
    fields->AddLengthDelimited(kUnknownValue, unknown_->text.substr(1));  // Skips the colon.
    unknown_.reset();
    return true;
  }

  // The parser reads one byte past a number to find its end.
  bool CopyUnknownNumber() { return CopyUnknown(position_ - 1); }

  bool FailDuplicate(absl::string_view name) { return Fail(absl::StrCat("duplicate key ", name)); }

  bool Fail(absl::string_view problem) {
    status_ = absl::InvalidArgumentError(
        absl::StrCat("JSON, at byte ", position_ - text_.data(), ": ", problem));
    return false;
  }

  const absl::string_view text_;
  const bool is_strict_;
  Message* const root_;
  const char* position_;  // The next byte that the parser will read.
  absl::InlinedVector<Scope, 4> scopes_;
  std::string key_;  // The last key that was not a field.
  std::optional<UnknownValue> unknown_;
  absl::Status status_;
};

}  // namespace

absl::Status FromJson(absl::string_view text, Message* message) {
  return Reader(text, /*is_strict=*/true, message).Read();
}

absl::Status FromObjectJson(absl::string_view text, Message* message) {
  return Reader(text, /*is_strict=*/false, message).Read();
}

}  // namespace lifecycle::api
