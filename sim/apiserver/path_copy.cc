#include "sim/apiserver/path_copy.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "lifecycle/api/fields.h"

namespace sim {
namespace {

namespace api = lifecycle::api;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// The deleter of a copy. A message owns its submessages, so it first takes out the shared ones.
struct SharedParts {
  api::MessagePtr base;
  std::vector<std::pair<Message*, const FieldDescriptor*>> fields;

  void operator()(const Message* copy) const {
    for (const auto& [parent, field] : fields)
      parent->GetReflection()->UnsafeArenaReleaseMessage(parent, field);
    delete copy;
  }
};

using EditedPaths = absl::InlinedVector<const api::FieldPath*, 16>;

// All `paths` lead through `from`, and name one of its fields at `depth`.
void CopyAlong(const Message& from, const EditedPaths& paths, size_t depth, Message& to,
               SharedParts& shared) {
  const Reflection& reflection = *from.GetReflection();
  for (const api::Field& field : api::FieldsOf(from.GetDescriptor())) {
    if (!api::IsPresent(from, field)) continue;
    if (field.shape != api::Shape::kMessage) {
      api::MergeField(from, field, &to);
      continue;
    }
    EditedPaths below;
    for (const api::FieldPath* path : paths) {
      if (path->fields[depth] == field.descriptor) below.push_back(path);
    }
    const auto ends_here = [&](const auto* path) { return path->fields.size() == depth + 1; };
    const Message& part = reflection.GetMessage(from, field.descriptor);
    if (below.empty()) {
      reflection.UnsafeArenaSetAllocatedMessage(&to, const_cast<Message*>(&part), field.descriptor);
      shared.fields.emplace_back(&to, field.descriptor);
    } else if (std::ranges::any_of(below, ends_here)) {
      reflection.MutableMessage(&to, field.descriptor)->CopyFrom(part);
    } else {
      CopyAlong(part, below, depth + 1, *reflection.MutableMessage(&to, field.descriptor), shared);
    }
  }
  if (const auto& unknown = reflection.GetUnknownFields(from); !unknown.empty())
    reflection.MutableUnknownFields(&to)->MergeFrom(unknown);
}

}  // namespace

std::shared_ptr<Message> PathCopy(const api::MessagePtr& base,
                                  const std::vector<api::FieldPath>& paths) {
  EditedPaths edited;
  for (const api::FieldPath& path : paths) edited.push_back(&path);
  Message* const copy = base->New();
  SharedParts shared{base, {}};
  CopyAlong(*base, edited, 0, *copy, shared);
  return {copy, std::move(shared)};
}

}  // namespace sim
