#include "lifecycle/api/fields.h"

#include <google/protobuf/reflection.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "model/catalog/objects.h"
#include "model/checks/sampled/fields.h"

namespace model::sampled {
namespace {

using google::protobuf::FieldDescriptor;

struct FieldOfMessage {
  const Message* message;
  const FieldDescriptor* field = nullptr;
};

FieldOfMessage Resolve(const Message& root, absl::string_view path) {
  FieldOfMessage at{&root};
  for (const absl::string_view name : absl::StrSplit(path, '.')) {
    if (at.field != nullptr)
      at.message = &at.message->GetReflection()->GetMessage(*at.message, at.field);
    at.field = at.message->GetDescriptor()->FindFieldByName(std::string(name));
    STOPGAP_CHECK(at.field != nullptr, absl::StrCat(root.GetTypeName(), " has no field ", path));
  }
  return at;
}

template <class T, class Same = std::equal_to<>>
bool SameList(FieldOfMessage a, FieldOfMessage b, Same same = {}) {
  const auto one = a.message->GetReflection()->GetRepeatedFieldRef<T>(*a.message, a.field);
  const auto other = b.message->GetReflection()->GetRepeatedFieldRef<T>(*b.message, b.field);
  return one.size() == other.size() && std::equal(one.begin(), one.end(), other.begin(), same);
}

bool SameMap(FieldOfMessage a, FieldOfMessage b) {
  const auto one = api::SortedEntries(*a.message, api::FieldOf(a.field));
  const auto other = api::SortedEntries(*b.message, api::FieldOf(b.field));
  return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                    [](auto x, auto y) { return *x.key == *y.key && *x.value == *y.value; });
}

bool SameValue(FieldOfMessage a, FieldOfMessage b) {
  if (a.field->is_map()) return SameMap(a, b);
  const auto& one = *a.message->GetReflection();
  const auto& other = *b.message->GetReflection();
  const bool list = a.field->is_repeated();
  switch (a.field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return list ? SameList<Message>(a, b, SameMessage)
                  : SameMessage(one.GetMessage(*a.message, a.field),
                                other.GetMessage(*b.message, b.field));
    case FieldDescriptor::CPPTYPE_STRING:
      return list ? SameList<std::string>(a, b)
                  : one.GetString(*a.message, a.field) == other.GetString(*b.message, b.field);
    case FieldDescriptor::CPPTYPE_INT64:
      return list ? SameList<int64_t>(a, b)
                  : one.GetInt64(*a.message, a.field) == other.GetInt64(*b.message, b.field);
    case FieldDescriptor::CPPTYPE_INT32:
      return one.GetInt32(*a.message, a.field) == other.GetInt32(*b.message, b.field);
    default:  // The API has no other types.
      return one.GetBool(*a.message, a.field) == other.GetBool(*b.message, b.field);
  }
}

}  // namespace

void Fields::Copied(const Message& to, const Message& from, absl::string_view pairs) {
  for (const absl::string_view pair : absl::StrSplit(pairs, ' ')) {
    const std::pair<absl::string_view, absl::string_view> paths = absl::StrSplit(pair, '=');
    if (SameValue(Resolve(to, paths.first),
                  Resolve(from, paths.second.empty() ? pair : paths.second)))
      continue;
    wrong_.push_back(absl::StrCat(to.GetDescriptor()->name(), ".", paths.first));
  }
}

void Fields::CopiedByName(const Message& to, const Message& from) {
  for (const api::Field& field : api::FieldsOf(to.GetDescriptor())) {
    const std::string& name = field.descriptor->name();
    if (from.GetDescriptor()->FindFieldByName(name) != nullptr) Copied(to, from, name);
  }
}

}  // namespace model::sampled
