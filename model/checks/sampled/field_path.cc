#include "model/checks/sampled/field_path.h"

#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>

#include <memory>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "lifecycle/api/fields.h"

namespace model::sampled {
namespace {

namespace api = lifecycle::api;

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::TextFormat;

// The last field of a path, in the message that has it.
struct Place {
  Message* message;
  const FieldDescriptor* field = nullptr;  // Null for the message itself.
  std::optional<std::string> selector = {};

  const google::protobuf::Reflection& fields() const { return *message->GetReflection(); }
  bool holds_messages() const {
    return field == nullptr ||
           (!field->is_map() && field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE);
  }
};

absl::Status BadPath(absl::string_view what, absl::string_view path) {
  return absl::InvalidArgumentError(absl::StrCat(what, " \"", path, "\""));
}

// Returns the field that identifies an element of the list, or null.
const FieldDescriptor* IdentityField(const FieldDescriptor* list) {
  for (const char* name : {"type", "name", "key"}) {
    const auto* type = list->message_type();
    if (const auto* field = type == nullptr ? nullptr : type->FindFieldByName(name)) return field;
  }
  return nullptr;
}

// Returns the index of the selected list element, or -1.
int SelectedIndex(const Place& at) {
  const int size = at.fields().FieldSize(*at.message, at.field);
  if (int index = 0; absl::SimpleAtoi(*at.selector, &index)) return index < size ? index : -1;
  const FieldDescriptor* identity = IdentityField(at.field);
  for (int index = 0; index < size && identity != nullptr; ++index) {
    const Message& element = at.fields().GetRepeatedMessage(*at.message, at.field, index);
    if (element.GetReflection()->GetString(element, identity) == *at.selector) return index;
  }
  return -1;
}

// Returns the message at a place, creating it if necessary.
absl::StatusOr<Message*> MessageAt(const Place& at) {
  if (at.field == nullptr) return at.message;
  if (!at.holds_messages() || at.field->is_repeated() != at.selector.has_value())
    return BadPath("expected one message in", at.field->name());
  if (!at.selector) return at.fields().MutableMessage(at.message, at.field);
  if (const int index = SelectedIndex(at); index >= 0)
    return at.fields().MutableRepeatedMessage(at.message, at.field, index);
  Message* const added = at.fields().AddMessage(at.message, at.field);
  const FieldDescriptor* identity = IdentityField(at.field);
  if (int index = 0; identity != nullptr && !absl::SimpleAtoi(*at.selector, &index))
    added->GetReflection()->SetString(added, identity, *at.selector);
  return added;
}

absl::StatusOr<Place> PlaceOf(Message& root, absl::string_view path) {
  Place at{&root};
  while (!path.empty()) {
    ASSIGN_OR_RETURN(Message* const message, MessageAt(at));
    const std::string name(path.substr(0, path.find_first_of(".[")));
    at = {message, message->GetDescriptor()->FindFieldByName(name)};
    if (at.field == nullptr) return BadPath("there is no field", name);
    path.remove_prefix(name.size());
    if (absl::ConsumePrefix(&path, "[")) {
      at.selector = std::string(path.substr(0, path.find(']')));
      path.remove_prefix(at.selector->size());
      if (!at.field->is_repeated() || !absl::ConsumePrefix(&path, "]"))
        return BadPath("invalid selector for", name);
    }
    absl::ConsumePrefix(&path, ".");
  }
  return at;
}

// Scripts only compare this text and parse it again; it is in no key. NOLINT(proto-bytes)
std::string Braced(const Message& message) { return "{" + message.ShortDebugString() + "}"; }

// `index` is -1 for a singular field.
std::string TextAt(const Place& at, int index) {
  const auto& fields = at.fields();
  if (at.field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
    return Braced(index < 0 ? fields.GetMessage(*at.message, at.field)
                            : fields.GetRepeatedMessage(*at.message, at.field, index));
  }
  if (at.field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
    return index < 0 ? fields.GetString(*at.message, at.field)
                     : fields.GetRepeatedString(*at.message, at.field, index);
  }
  std::string text;
  TextFormat::PrintFieldValueToString(*at.message, at.field, index, &text);
  return text;
}

std::optional<std::string> ValueAt(const Place& at) {
  if (at.field == nullptr) return Braced(*at.message);
  const api::Field& field = api::FieldOf(at.field);
  if (!api::IsPresent(*at.message, field)) return std::nullopt;
  if (!at.field->is_repeated()) return TextAt(at, -1);
  if (at.selector && at.field->is_map()) {
    const std::string* value = api::FindEntry(*at.message, field, *at.selector);
    return value == nullptr ? std::nullopt : std::optional(*value);
  }
  if (at.selector)
    return SelectedIndex(at) < 0 ? std::nullopt : std::optional(TextAt(at, SelectedIndex(at)));
  std::vector<std::string> elements;
  if (at.field->is_map()) {
    for (const api::MapEntry& entry : api::SortedEntries(*at.message, field))
      elements.push_back(absl::StrCat(*entry.key, "=", *entry.value));
  } else {
    for (int index = 0; index < at.fields().FieldSize(*at.message, at.field); ++index)
      elements.push_back(TextAt(at, index));
  }
  return absl::StrJoin(elements, ",");
}

void Clear(const Place& at) {
  if (at.field == nullptr) return at.message->Clear();
  if (!at.selector) return at.fields().ClearField(at.message, at.field);
  if (at.field->is_map())
    return api::SetEntry(at.message, api::FieldOf(at.field), *at.selector, nullptr);
  const int size = at.fields().FieldSize(*at.message, at.field);
  for (int index = SelectedIndex(at); index + 1 < size; ++index)
    at.fields().SwapElements(at.message, at.field, index, index + 1);
  at.fields().RemoveLast(at.message, at.field);
}

// Sets a singular field or map entry, or appends to a list.
absl::Status Parse(const Place& at, const std::string& value) {
  if (at.field == nullptr) {
    const std::string inside(absl::StripSuffix(absl::StripPrefix(value, "{"), "}"));
    return TextFormat::ParseFromString(inside, at.message) ? absl::OkStatus()
                                                           : BadPath("invalid value", value);
  }
  if (at.field->is_map() && at.selector) {
    api::SetEntry(at.message, api::FieldOf(at.field), *at.selector, &value);
    return absl::OkStatus();
  }
  const bool quoted = at.field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
  const std::string text = quoted ? absl::StrCat("\"", absl::CEscape(value), "\"") : value;
  if (!at.selector && TextFormat::ParseFieldValueFromString(text, at.field, at.message))
    return absl::OkStatus();
  return BadPath("invalid value", value);
}

// Digests, epochs and UIDs stay well formed.
absl::Status Alter(const Place& at, std::optional<std::string> value) {
  const auto type = at.field == nullptr ? FieldDescriptor::CPPTYPE_MESSAGE : at.field->cpp_type();
  if (type == FieldDescriptor::CPPTYPE_BOOL) return Parse(at, value == "true" ? "false" : "true");
  if (type == FieldDescriptor::CPPTYPE_INT32 || type == FieldDescriptor::CPPTYPE_INT64)
    return Parse(at, absl::StrCat(std::stoll(value.value_or("0")) + 1));
  if (!value || value->empty() || at.holds_messages())
    return absl::InvalidArgumentError("there is no value to change");
  value->back() = value->back() == '9' ? '8' : '9';
  return Parse(at, *value);
}

}  // namespace

absl::StatusOr<std::optional<std::string>> ReadField(const Message& message,
                                                     absl::string_view path) {
  const std::unique_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  ASSIGN_OR_RETURN(const Place at, PlaceOf(*copy, path));
  return ValueAt(at);
}

absl::Status EditField(Message& message, absl::string_view path, FieldEdit edit,
                       const std::string& value) {
  ASSIGN_OR_RETURN(const Place at, PlaceOf(message, path));
  switch (edit) {
    case FieldEdit::kSet:
      if (!at.selector) Clear(at);
      return Parse(at, value);
    case FieldEdit::kAppend:
      return Parse(at, value);
    case FieldEdit::kChange:
      return Alter(at, ValueAt(at));
    case FieldEdit::kClear:
      if (!ValueAt(at)) return absl::InvalidArgumentError("there is no value to clear");
      Clear(at);
      return absl::OkStatus();
    case FieldEdit::kExtend:
      break;
  }
  ASSIGN_OR_RETURN(Message* const extended, MessageAt(at));
  auto& unknown = *extended->GetReflection()->MutableUnknownFields(extended);
  unknown.AddLengthDelimited(api::kUnknownName, "unknown");
  unknown.AddLengthDelimited(api::kUnknownValue, value);
  return absl::OkStatus();
}

}  // namespace model::sampled
