#include "operator/manager/definitions.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/names.h"

namespace ptah::manager {
namespace {

namespace api = lifecycle::api;

// Pruning starts again at each property that such a schema does name.
bool KeepsUnknownFields(const kube::Json& schema) {
  return kube::Member(schema, "x-kubernetes-preserve-unknown-fields") == true;
}

void AddDropped(const std::vector<api::Field>& fields, const kube::Json& schema,
                const std::string& prefix, std::vector<std::string>& dropped) {
  for (const api::Field& field : fields) {
    const std::string name(field.json_name);
    const std::string path = prefix + name;
    if (path == "metadata") continue;
    const kube::Json& property = kube::Member(kube::Member(schema, "properties"), name);
    if (property.is_null()) {
      if (!KeepsUnknownFields(schema)) dropped.push_back(path);
    } else if (field.shape == api::Shape::kMap) {
      if (!property.contains("additionalProperties") && !KeepsUnknownFields(property))
        dropped.push_back(path);
    } else if (field.below != nullptr) {
      const bool is_list = field.shape == api::Shape::kRepeated;
      AddDropped(*field.below, is_list ? kube::Member(property, "items") : property, path + ".",
                 dropped);
    }
  }
}

}  // namespace

std::vector<std::string> DroppedFields(api::Kind kind, const kube::Json& definition) {
  std::vector<std::string> dropped;
  for (const kube::Json& version : kube::Member(kube::Member(definition, "spec"), "versions")) {
    // A write is pruned by the schema of its own version, and again by that of the stored one.
    const bool is_written =
        absl::StrCat(api::kGroup, "/", kube::TextMember(version, "name")) == api::kGroupVersion;
    const bool is_copied =
        kube::Member(version, "storage") == true &&
        kube::TextMember(kube::Member(kube::Member(definition, "spec"), "conversion"),
                         "strategy") != "Webhook";
    if (!is_written && !is_copied) continue;
    AddDropped(api::FieldsOf(api::DescriptorOf(kind)),
               kube::Member(kube::Member(version, "schema"), "openAPIV3Schema"), "", dropped);
    if (!dropped.empty()) break;
  }
  return dropped;
}

}  // namespace ptah::manager
