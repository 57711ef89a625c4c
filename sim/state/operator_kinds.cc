#include "sim/state/operator_kinds.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/realm.pb.h"
#include "sim/apiserver/api_errors.h"
#include "sim/apiserver/object_rules.h"

namespace sim {
namespace {

namespace api = lifecycle::api;
using google::protobuf::Message;

// The fields that the CRDs require.
constexpr const char* kRequired[] = {
    "lifecycle.api.PtahSchema.spec",          "lifecycle.api.PtahSchemaSpec.target",
    "lifecycle.api.PtahSchemaSpec.desired",   "lifecycle.api.PtahMigration.spec",
    "lifecycle.api.PtahMigrationSpec.target", "lifecycle.api.PtahMigrationSpec.artifact",
    "lifecycle.api.TargetSpec.engine",        "lifecycle.api.TargetSpec.url_from",
    "lifecycle.api.ArtifactSpec.oci_ref",     "lifecycle.api.SecretKeySelector.name",
    "lifecycle.api.SecretKeySelector.key",    "lifecycle.api.ConfigMapKeySelector.name",
    "lifecycle.api.ConfigMapKeySelector.key"};

bool IsRequired(const google::protobuf::FieldDescriptor* field) {
  return std::any_of(std::begin(kRequired), std::end(kRequired),
                     [&](const char* name) { return field->full_name() == name; });
}

// Validation ratcheting: a required field may be missing only if it was missing before.
absl::Status ValidateRequired(const api::Key& key, const Message& before, const Message& after,
                              const std::string& path) {
  for (const api::Field& field : api::FieldsOf(after.GetDescriptor())) {
    if (field.shape != api::Shape::kScalar && field.shape != api::Shape::kMessage) continue;
    if (!api::IsPresent(before, field)) continue;
    const std::string& name = field.descriptor->json_name();
    if (!api::IsPresent(after, field)) {
      if (!IsRequired(field.descriptor)) continue;
      return InvalidError(key, absl::StrCat(path, name, ": Required value"));
    }
    if (field.shape != api::Shape::kMessage) continue;
    RETURN_IF_ERROR(ValidateRequired(
        key, before.GetReflection()->GetMessage(before, field.descriptor),
        after.GetReflection()->GetMessage(after, field.descriptor), absl::StrCat(path, name, ".")));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ValidateOperatorKind(const api::Key& key, const Message& before,
                                  const Message& after) {
  switch (key.kind) {
    case api::Kind::kPtahSchema:
    case api::Kind::kPtahMigration:
      return ValidateRequired(key, before, after, "");
    case api::Kind::kPtahRealm:
      if (static_cast<const api::PtahRealm&>(before).spec().engine() !=
          static_cast<const api::PtahRealm&>(after).spec().engine()) {
        return InvalidError(key, "spec.engine: Invalid value: \"string\": engine is immutable");
      }
      return absl::OkStatus();
    default:
      if (!api::TraitsOf(key.kind).has_immutable_spec || SameSpec(before, after))
        return absl::OkStatus();
      return InvalidError(key, "spec: Invalid value: \"object\": spec is immutable");
  }
}

}  // namespace sim
