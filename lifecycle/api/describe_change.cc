// Implements DescribeChange and WithShortDigests (json.h).
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/rfc3339.h"

namespace lifecycle::api {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

constexpr size_t kTextMax = 120;

std::string ShortText(absl::string_view text) {
  const std::string shown = WithShortDigests(text);
  if (shown.size() > kTextMax) return absl::StrCat("a string of ", text.size(), " characters");
  return absl::StrCat("\"", shown, "\"");
}

std::string ShortScalar(const Message& message, const Field& field) {
  const Reflection* reflection = message.GetReflection();
  std::string scratch;
  switch (field.descriptor->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return ShortText(reflection->GetStringReference(message, field.descriptor, &scratch));
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection->GetBool(message, field.descriptor) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::StrCat(reflection->GetInt32(message, field.descriptor));
    case FieldDescriptor::CPPTYPE_INT64: {
      const int64_t value = reflection->GetInt64(message, field.descriptor);
      if (field.role == TIME_ROLE_UNSPECIFIED) return absl::StrCat(value);
      return value == 0 ? "none" : FormatRfc3339(value);
    }
    default:
      return "";
  }
}

std::string ShortMessage(const Message& message);

std::string ShortList(const Message& message, const Field& field) {
  const Reflection* reflection = message.GetReflection();
  std::vector<std::string> shown;
  const int size = reflection->FieldSize(message, field.descriptor);
  for (int i = 0; i < size; ++i) {
    switch (field.descriptor->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        shown.push_back(ShortMessage(reflection->GetRepeatedMessage(message, field.descriptor, i)));
        break;
      case FieldDescriptor::CPPTYPE_STRING:
        shown.push_back(ShortText(reflection->GetRepeatedString(message, field.descriptor, i)));
        break;
      case FieldDescriptor::CPPTYPE_INT64:
        shown.push_back(absl::StrCat(reflection->GetRepeatedInt64(message, field.descriptor, i)));
        break;
      default:
        shown.push_back("?");
    }
  }
  return absl::StrCat("[", absl::StrJoin(shown, ", "), "]");
}

// Formats a map's entries in sorted order.
std::string ShortMap(const Message& message, const Field& field) {
  const Reflection* reflection = message.GetReflection();
  std::vector<std::string> shown;
  for (int i = 0; i < reflection->FieldSize(message, field.descriptor); ++i) {
    const Message& entry = reflection->GetRepeatedMessage(message, field.descriptor, i);
    const FieldDescriptor* key = entry.GetDescriptor()->field(0);
    const FieldDescriptor* value = entry.GetDescriptor()->field(1);
    shown.push_back(absl::StrCat(entry.GetReflection()->GetString(entry, key), " ",
                                 ShortText(entry.GetReflection()->GetString(entry, value))));
  }
  std::sort(shown.begin(), shown.end());
  return absl::StrCat("{", absl::StrJoin(shown, ", "), "}");
}

// Formats all present fields: {type "Apply", id "sha256:01234567...", target{engine "postgresql"}}.
std::string ShortMessage(const Message& message) {
  std::vector<std::string> shown;
  for (const Field& field : FieldsOf(message.GetDescriptor())) {
    if (!IsPresent(message, field)) continue;
    const std::string& name = field.descriptor->json_name();
    if (field.shape == Shape::kScalar) {
      shown.push_back(absl::StrCat(name, " ", ShortScalar(message, field)));
    } else if (field.shape == Shape::kMessage) {
      shown.push_back(absl::StrCat(
          name, ShortMessage(message.GetReflection()->GetMessage(message, field.descriptor))));
    } else if (field.shape == Shape::kMap) {
      shown.push_back(absl::StrCat(name, ShortMap(message, field)));
    } else {
      shown.push_back(absl::StrCat(name, " ", ShortList(message, field)));
    }
  }
  return absl::StrCat("{", absl::StrJoin(shown, ", "), "}");
}

// The message that holds the last field of `path`, or a default one where it is absent.
const Message& ParentOf(const FieldPath& path, const Message& root) {
  const Message* message = &root;
  for (size_t i = 0; i + 1 < path.fields.size(); ++i) {
    message = &message->GetReflection()->GetMessage(*message, path.fields[i]);
  }
  return *message;
}

std::string StatusOf(const Condition* condition) {
  return condition == nullptr ? "none" : condition->status();
}

const Condition* FindCondition(const Message& parent, const FieldDescriptor* field,
                               const std::string& type) {
  const Reflection* reflection = parent.GetReflection();
  for (int i = 0; i < reflection->FieldSize(parent, field); ++i) {
    const auto& condition =
        static_cast<const Condition&>(reflection->GetRepeatedMessage(parent, field, i));
    if (condition.type() == type) return &condition;
  }
  return nullptr;
}

// Adds an item per condition whose status or reason changed: "conditions[Ready] True -> False".
void DescribeConditions(const Message& base, const Message& next, const FieldDescriptor* field,
                        const std::string& name, std::vector<std::string>* items) {
  const Reflection* reflection = next.GetReflection();
  const size_t before = items->size();
  for (int i = 0; i < reflection->FieldSize(next, field); ++i) {
    const auto& now = static_cast<const Condition&>(reflection->GetRepeatedMessage(next, field, i));
    const Condition* was = FindCondition(base, field, now.type());
    if (was != nullptr && was->status() == now.status() && was->reason() == now.reason()) continue;
    items->push_back(
        absl::StrCat(name, "[", now.type(), "] ", StatusOf(was), " -> ", now.status(),
                     now.reason().empty() ? "" : absl::StrCat(" (", now.reason(), ")")));
  }
  // Summarize removals and changes to messages or timestamps in one item.
  if (items->size() == before) items->push_back(absl::StrCat(name, " refreshed"));
}

std::string DescribeEntry(const std::string& name, const std::string* was, const std::string* now) {
  if (was == nullptr) return absl::StrCat("+", name, " ", ShortText(*now));
  if (now == nullptr) return absl::StrCat("-", name);
  return absl::StrCat(name, " ", ShortText(*was), " -> ", ShortText(*now));
}

void DescribePath(const FieldPath& path, const Message& base, const Message& next,
                  std::vector<std::string>* items) {
  const Field& field = FieldOf(path.fields.back());
  const Message& was = ParentOf(path, base);
  const Message& now = ParentOf(path, next);
  const std::string full = path.ToString();
  const std::string name(absl::StripPrefix(full, "status."));
  if (path.map_key.has_value()) {
    items->push_back(DescribeEntry(name, FindEntry(was, field, *path.map_key),
                                   FindEntry(now, field, *path.map_key)));
  } else if (field.shape == Shape::kScalar) {
    items->push_back(
        absl::StrCat(name, " ", ShortScalar(was, field), " -> ", ShortScalar(now, field)));
  } else if (field.shape == Shape::kMessage) {
    items->push_back(
        IsPresent(now, field)
            ? absl::StrCat("+", name,
                           ShortMessage(now.GetReflection()->GetMessage(now, field.descriptor)))
            : absl::StrCat("-", name));
  } else if (field.descriptor->message_type() == Condition::descriptor()) {
    DescribeConditions(was, now, field.descriptor, name, items);
  } else {
    items->push_back(absl::StrCat(name, " ", ShortList(was, field), " -> ", ShortList(now, field)));
  }
}

}  // namespace

std::string WithShortDigests(absl::string_view text) {
  constexpr size_t kDigestDigits = 32;  // Hex strings of at least this length are shortened.
  constexpr size_t kDigitsShown = 8;
  std::string shown;
  while (!text.empty()) {
    const size_t digits = std::min(text.find_first_not_of("0123456789abcdef"), text.size());
    if (digits >= kDigestDigits) {
      absl::StrAppend(&shown, text.substr(0, kDigitsShown), "...");
      text.remove_prefix(digits);
      continue;
    }
    const size_t taken = std::min(digits + 1, text.size());
    absl::StrAppend(&shown, text.substr(0, taken));
    text.remove_prefix(taken);
  }
  return shown;
}

std::vector<std::string> DescribeChange(const Message& base, const Message& next) {
  std::vector<std::string> items;
  for (const FieldPath& path : Diff(base, next)) DescribePath(path, base, next, &items);
  return items;
}

}  // namespace lifecycle::api
