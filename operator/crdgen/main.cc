// Prints the CustomResourceDefinitions of the lifecycle's kinds. tools/generate_crds runs it.
//
// Field names and types come from the protos and follow lifecycle/api/json.h. The only argument is
// a YAML file with validation rules and printer columns.
#include <google/protobuf/descriptor.h>
#include <yaml-cpp/yaml.h>

#include <iostream>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/names.h"
#include "operator/kube/paths.h"

namespace {

namespace api = lifecycle::api;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

YAML::Node OfType(const char* type) {
  YAML::Node schema;
  schema["type"] = type;
  return schema;
}

YAML::Node ScalarSchema(const FieldDescriptor* field) {
  switch (field->type()) {
    case FieldDescriptor::TYPE_STRING:
      return YAML::Load("{type: string}");
    case FieldDescriptor::TYPE_BYTES:
      return YAML::Load("{type: string, format: byte}");
    case FieldDescriptor::TYPE_BOOL:
      return YAML::Load("{type: boolean}");
    case FieldDescriptor::TYPE_INT32:
      return YAML::Load("{type: integer, format: int32}");
    case FieldDescriptor::TYPE_INT64:
      return YAML::Load("{type: integer, format: int64}");
    default:
      STOPGAP_UNREACHABLE(field->full_name());
  }
}

class Generator {
 public:
  explicit Generator(const YAML::Node& additions) : additions_(additions) {
    for (const auto& entry : additions) unused_.insert(entry.first.Scalar());
  }

  YAML::Node Definition(api::Kind kind) {
    YAML::Node definition;
    definition["apiVersion"] = "apiextensions.k8s.io/v1";
    definition["kind"] = "CustomResourceDefinition";
    definition["metadata"]["name"] = ptah::kube::PluralOf(kind) + "." + api::kGroup;
    YAML::Node spec = definition["spec"];
    spec["group"] = api::kGroup;
    spec["names"]["kind"] = api::KindName(kind);
    spec["names"]["plural"] = ptah::kube::PluralOf(kind);
    spec["names"]["singular"] = absl::AsciiStrToLower(api::KindName(kind));
    spec["scope"] = api::IsNamespaced(kind) ? "Namespaced" : "Cluster";
    spec["versions"].push_back(Version(kind));
    return definition;
  }

  // The additions that have matched nothing so far.
  const std::set<std::string>& unused() const { return unused_; }

 private:
  YAML::Node Version(api::Kind kind) {
    const std::string group_version = api::ApiVersionOf(kind);
    YAML::Node version;
    version["name"] = group_version.substr(group_version.find('/') + 1);
    version["served"] = true;
    version["storage"] = true;
    if (api::HasStatusSubresource(kind)) version["subresources"] = YAML::Load("{status: {}}");
    YAML::Node schema = MessageSchema(api::DescriptorOf(kind));
    schema["properties"]["apiVersion"] = OfType("string");
    schema["properties"]["kind"] = OfType("string");
    schema["required"].push_back("spec");
    version["schema"]["openAPIV3Schema"] = schema;
    return Extended(version, ptah::kube::PluralOf(kind));
  }

  YAML::Node MessageSchema(const Descriptor* message) {
    YAML::Node schema = Extended(OfType("object"), message->name());
    if (message == api::ObjectMeta::descriptor()) return schema;
    for (const api::Field& field : api::FieldsOf(message)) {
      const std::string name(field.json_name);
      schema["properties"][name] = Extended(FieldSchema(field), message->name() + "." + name);
      if (field.is_required) schema["required"].push_back(name);
    }
    return schema;
  }

  YAML::Node FieldSchema(const api::Field& field) {
    if (field.shape == api::Shape::kMap) {
      YAML::Node map = OfType("object");
      map["additionalProperties"] = ScalarSchema(field.descriptor->message_type()->map_value());
      return map;
    }
    if (field.shape != api::Shape::kRepeated) return ValueSchema(field);
    YAML::Node list = OfType("array");
    list["items"] = ValueSchema(field);
    return list;
  }

  YAML::Node ValueSchema(const api::Field& field) {
    if (field.below != nullptr) return MessageSchema(field.descriptor->message_type());
    if (field.is_duration) return Extended(OfType("string"), "duration");
    if (field.role == api::TIME_ROLE_UNSPECIFIED) return ScalarSchema(field.descriptor);
    return YAML::Load("{type: string, format: date-time}");
  }

  YAML::Node Extended(YAML::Node node, const std::string& name) {
    unused_.erase(name);
    for (const auto& entry : additions_[name]) {
      node[entry.first.Scalar()] = YAML::Clone(entry.second);
      node.SetStyle(YAML::EmitterStyle::Block);
    }
    return node;
  }

  const YAML::Node additions_;
  std::set<std::string> unused_;
};

}  // namespace

int main(int argc, char** argv) {
  const std::optional<api::Kind> only = argc == 3 ? api::KindByName(argv[2]) : std::nullopt;
  if ((argc != 2 && !only) || argv[1][0] == '-') {
    std::cerr << "usage: crdgen ADDITIONS.yaml [KIND]\n";
    return 2;
  }
  Generator generator(YAML::LoadFile(argv[1]));
  std::ostream& out = std::cout;  // This is main. NOLINT(standard-output)
  out << "# Generated by tools/generate_crds. Do not edit.\n";
  for (const api::Kind kind : only ? std::vector{*only} : api::DefaultKinds()) {
    if (api::IsCustom(kind)) out << "---\n" << generator.Definition(kind) << "\n";
  }
  if (only) return 0;
  for (const std::string& name : generator.unused()) {
    std::cerr << argv[1] << ": " << name << " matches no resource, message or field\n";
  }
  return generator.unused().empty() ? 0 : 1;
}
