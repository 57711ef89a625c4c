#include "sim/state/old_crd.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/schema.pb.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// Resolves a dotted JSON path. Returns nullopt if the field does not exist or is inside a list.
std::optional<api::FieldPath> FieldAt(const google::protobuf::Descriptor* type,
                                      absl::string_view path) {
  api::FieldPath found;
  for (const absl::string_view name : absl::StrSplit(path, '.')) {
    if (type == nullptr) return std::nullopt;
    const google::protobuf::FieldDescriptor* field = nullptr;
    for (int i = 0; i < type->field_count(); ++i) {
      if (type->field(i)->json_name() == name) field = type->field(i);
    }
    if (field == nullptr) return std::nullopt;
    found.fields.push_back(field);
    type = field->is_repeated() ? nullptr : field->message_type();
  }
  return found;
}

// Whether the field is set in `message`.
bool Holds(const google::protobuf::Message& message, const api::FieldPath& path) {
  const google::protobuf::Message* at = &message;
  for (const google::protobuf::FieldDescriptor* field : path.fields) {
    const google::protobuf::Reflection* reflection = at->GetReflection();
    if (field->is_repeated()) return reflection->FieldSize(*at, field) > 0;
    if (!reflection->HasField(*at, field)) return false;
    if (field->message_type() != nullptr) at = &reflection->GetMessage(*at, field);
  }
  return true;
}

}  // namespace

std::vector<std::string> PrunedFields(const World& world) {
  std::vector<std::string> fields;
  for (const auto& [key, left] : world.person) {
    if (left > 0 && key.act == Act::kInstallCrds) fields.push_back(key.target);
  }
  return fields;
}

api::MessagePtr Prune(const World& world, api::MessagePtr sent) {
  for (const std::string& field : PrunedFields(world)) {
    const std::optional<api::FieldPath> path = FieldAt(sent->GetDescriptor(), field);
    if (!path || !Holds(*sent, *path)) continue;
    const std::unique_ptr<google::protobuf::Message> nothing(sent->New());
    std::shared_ptr<google::protobuf::Message> kept(sent->New());
    kept->CopyFrom(*sent);
    api::ApplyPatch({*path}, *nothing, kept.get());
    sent = std::move(kept);
  }
  return sent;
}

bool IsStatusField(absl::string_view path) {
  return absl::ConsumePrefix(&path, "status.") &&
         (FieldAt(api::PtahSchemaStatus::descriptor(), path) ||
          FieldAt(api::PtahMigrationStatus::descriptor(), path));
}

}  // namespace sim
