#include "try/config/keys.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "try/checks/check.h"
#include "try/checks/qualifier.h"
#include "try/config/yaml.h"

namespace try_::config {
namespace {

// campaign.proto as a FileDescriptorSet. Unlike the generated classes, it has the comments.
constexpr unsigned char kDescriptorSet[] = {
#include "try/config/campaign_descriptor.inc"
};

const google::protobuf::DescriptorPool& CommentedPool() {
  static const auto* const pool = [] {
    auto* pool = new google::protobuf::DescriptorPool();
    google::protobuf::FileDescriptorProto imported;
    google::protobuf::FieldOptions::descriptor()->file()->CopyTo(&imported);
    google::protobuf::FileDescriptorSet set;
    STOPGAP_CHECK(set.ParseFromArray(kDescriptorSet, sizeof(kDescriptorSet)) &&
                      pool->BuildFile(imported) && pool->BuildFile(set.file(0)),
                  "the embedded descriptor is invalid");
    return pool;
  }();
  return *pool;
}

// Returns each paragraph of a field's or message's comment on one line. There is at least one.
std::vector<std::string> ParagraphsOf(const auto* commented) {
  google::protobuf::SourceLocation location;
  commented->GetSourceLocation(&location);
  std::vector<std::string> paragraphs = absl::StrSplit(location.leading_comments, "\n\n");
  for (std::string& paragraph : paragraphs) {
    absl::StrReplaceAll({{"\n", ""}}, &paragraph);
    absl::StripAsciiWhitespace(&paragraph);
  }
  return paragraphs;
}

std::string DescriptionOf(const Field& field) {
  return absl::StrJoin(ParagraphsOf(CommentedPool().FindFieldByName(field.full_name())), " ");
}

std::string DescriptionOf(const Type& type) {
  return absl::StrJoin(ParagraphsOf(CommentedPool().FindMessageTypeByName(type.full_name())), " ");
}

Yaml ObjectSchema(const Type& type, bool is_top_level);

// Returns the schema of one value, or of one item of a list.
Yaml ValueSchema(const Field& field) {
  const Setting& setting = SettingOf(field);
  if (field.message_type() != nullptr)
    return ObjectSchema(*field.message_type(), /*is_top_level=*/false);
  if (field.type() == Field::TYPE_BOOL) return {{"type", "boolean"}};
  if (field.type() == Field::TYPE_UINT32) {
    return {{"type", "integer"},
            {"minimum", Yaml::parse(setting.min())},
            {"maximum", Yaml::parse(setting.max())}};
  }
  if (setting.json()) return {{"type", "object"}, {"minProperties", 1}};
  Yaml schema = {{"type", "string"}};
  if (!setting.may_be_empty()) schema["minLength"] = 1;
  if (setting.has_pattern()) schema["pattern"] = setting.pattern();
  if (setting.has_min()) schema["pattern"] = "^([0-9.]+(ns|us|ms|s|m|h))+$";
  if (setting.has_not_pattern()) schema["not"]["pattern"] = setting.not_pattern();
  for (const std::string& choice : ChoicesOf(field)) schema["enum"].push_back(choice);
  return schema;
}

Yaml FieldSchema(const Field& field) {
  if (const Field* wrapped = WrappedBy(field)) return FieldSchema(*wrapped);
  if (!field.is_repeated()) return ValueSchema(field);
  if (const Field* key = MappingKeyOf(field)) {
    return {{"type", "object"},
            {"minProperties", 1},
            {"propertyNames", ValueSchema(*key)},
            {"additionalProperties", ValueSchema(field)}};
  }
  if (SettingOf(field).required())
    return {{"type", "array"}, {"minItems", 1}, {"items", ValueSchema(field)}};
  return {{"type", Yaml::array({"array", "null"})}, {"items", ValueSchema(field)}};
}

Yaml ObjectSchema(const Type& type, bool is_top_level) {
  Yaml schema = {{"type", "object"}, {"additionalProperties", false}};
  for (const Field* field : FieldsOf(type)) {
    if (SettingOf(*field).top_level() && !is_top_level) continue;
    const std::string key = KeyOf(*field);
    schema["properties"][key] = FieldSchema(*field);
    schema["properties"][key]["description"] = DescriptionOf(*field);
    if (SettingOf(*field).required()) schema["required"].push_back(key);
    if (field->containing_oneof() != nullptr)
      schema["oneOf"].push_back({{"required", Yaml::array({key})}});
  }
  return schema;
}

// Returns a text such as "list of [Step](#step)".
std::string TypeText(const Field& field) {
  if (const Field* wrapped = WrappedBy(field)) return TypeText(*wrapped);
  const Setting& setting = SettingOf(field);
  std::string text = setting.json() ? "mapping" : setting.path() ? "path" : "string";
  if (const Type* type = field.message_type()) {
    text = absl::StrCat("[", type->name(), "](#", absl::AsciiStrToLower(type->name()), ")");
  } else if (field.type() == Field::TYPE_BOOL) {
    text = "boolean";
  } else if (setting.has_min()) {
    text = absl::StrCat(field.type() == Field::TYPE_STRING ? "duration" : "integer", " from ",
                        setting.min(), " to ", setting.max());
  } else if (!ChoicesOf(field).empty()) {
    text = absl::StrCat("`", absl::StrJoin(ChoicesOf(field), "`, `"), "`");
  }
  if (!field.is_repeated()) return text;
  return (MappingKeyOf(field) != nullptr ? "mapping to " : "list of ") + text;
}

std::string RowOf(const Field& field) {
  const Setting& setting = SettingOf(field);
  std::string text = DescriptionOf(field);
  if (setting.required()) text += " Required.";
  if (field.has_default_value()) absl::StrAppend(&text, " Default: `", DefaultOf(field), "`.");
  if (setting.top_level()) text += " Top level only.";
  if (setting.has_flag()) absl::StrAppend(&text, " Flag: `--", KeyOf(field), "`.");
  return absl::StrCat("| `", KeyOf(field), "` | ", TypeText(field), " | ", text, " |\n");
}

std::string ChecksSection() {
  std::string text =
      "\n## Checks\n\n"
      "The values of `check` in a [Match](#match). Unless stated, a check compares a run with the\n"
      "reference run. Those of `recovery` apply only after a [fault of Pods or "
      "nodes](requirements.md).\n\n"
      "| check | oracle | meaning |\n| --- | --- | --- |\n";
  for (const Check& check : AllChecks())
    absl::StrAppend(&text, "| `", check.name, "` | `", NameOf(check.oracle), "` | ", check.meaning,
                    " |\n");
  return text;
}

std::string CircumstancesSection() {
  std::string text =
      "\n## Circumstances\n\nThe values of `when` in a [Match](#match).\n\n"
      "| when | meaning |\n| --- | --- |\n";
  for (const QualifierDefinition& one : AllQualifiers())
    absl::StrAppend(&text, "| `", one.name, "` | ", one.meaning, " |\n");
  return text;
}

constexpr char kLimitsSection[] = R"(
## Limits

Stopgap refuses a larger input at once. Sizes count each alias as the value that it stands for.

| input | size | nesting |
| --- | --- | --- |
| `stopgap.yaml` | 1 MiB, and 50,000 keys and values | 200 levels |
| a manifest, a patch file or a bundle | 64 MiB, and 16 MiB for each document | 200 levels |
| a schedule or a regression | 16 MiB | 100 levels |
)";

}  // namespace

std::vector<const Field*> FieldsOf(const Type& type) {
  std::vector<const Field*> fields;
  for (int at = 0; at < type.field_count(); ++at) {
    if (!SettingOf(*type.field(at)).is_key()) fields.push_back(type.field(at));
  }
  return fields;
}

std::string KeyOf(const Field& field) { return absl::StrReplaceAll(field.name(), {{"_", "-"}}); }

const Setting& SettingOf(const Field& field) { return field.options().GetExtension(setting); }

std::vector<std::string> ChoicesOf(const Field& field) {
  const Field* check = Match::descriptor()->FindFieldByNumber(Match::kCheckFieldNumber);
  if (field.full_name() == check->full_name()) return CheckSelectors();
  const Field* when = Match::descriptor()->FindFieldByNumber(Match::kWhenFieldNumber);
  if (field.full_name() == when->full_name()) {
    std::vector<std::string> names;
    for (const QualifierDefinition& one : AllQualifiers()) names.emplace_back(one.name);
    return names;
  }
  return {SettingOf(field).choices().begin(), SettingOf(field).choices().end()};
}

std::string SummaryOf(const Field& field) {
  return ParagraphsOf(CommentedPool().FindFieldByName(field.full_name()))[0];
}

std::string DefaultOf(const Field& field) {
  google::protobuf::FieldDescriptorProto declaration;
  field.CopyTo(&declaration);
  return declaration.default_value();
}

const Field* MappingKeyOf(const Field& list) {
  const Type* type = list.message_type();
  for (int at = 0; type != nullptr && at < type->field_count(); ++at) {
    if (SettingOf(*type->field(at)).is_key()) return type->field(at);
  }
  return nullptr;
}

const Field* WrappedBy(const Field& field) {
  const Type* type = field.message_type();
  return type != nullptr && type->field_count() == 1 && !field.is_repeated() ? type->field(0)
                                                                             : nullptr;
}

std::string JsonSchema() {
  Yaml schema = {{"$schema", "https://json-schema.org/draft/2020-12/schema"},
                 {"title", "stopgap.yaml"},
                 {"description", DescriptionOf(*Campaign::descriptor())}};
  schema.update(ObjectSchema(*Campaign::descriptor(), /*is_top_level=*/true));
  return schema.dump(2) + "\n";
}

std::string ReferencePage() {
  std::string page =
      "# Reference of stopgap.yaml\n\n"
      "Generated from `try/config/campaign.proto` and `try/checks/` by `stopgap init "
      "--reference`.\n"
      "[The project file](project.md) is the introduction.\n\n"
      "## The keys that most projects need\n\n"
      "| key | meaning |\n| --- | --- |\n";
  for (const char* name :
       {"build", "processes", "install", "workloads", "apply", "steps", "expect", "env", "rules"}) {
    const Field* field =
        CommentedPool().FindFieldByName(absl::StrCat("try_.config.Campaign.", name));
    absl::StrAppend(&page, "| [`", name, "`](#campaign) | ", ParagraphsOf(field).at(0), " |\n");
  }
  std::vector<const Type*> types = {Campaign::descriptor()};
  for (size_t at = 0; at < types.size(); ++at) {
    const Type& type = *types[at];
    absl::StrAppend(&page, "\n## ", type.name(), "\n\n", DescriptionOf(type));
    std::vector<std::string> exclusive;
    std::string rows;
    for (const Field* field : FieldsOf(type)) {
      rows += RowOf(*field);
      if (field->containing_oneof() != nullptr) exclusive.push_back("`" + KeyOf(*field) + "`");
      const Type* nested = WrappedBy(*field) == nullptr ? field->message_type() : nullptr;
      if (nested != nullptr && !absl::c_linear_search(types, nested)) types.push_back(nested);
    }
    if (!exclusive.empty())
      absl::StrAppend(&page, "\nIt has exactly one of ", absl::StrJoin(exclusive, ", "), ".");
    absl::StrAppend(&page, "\n\n| key | value | meaning |\n| --- | --- | --- |\n", rows);
  }
  return page + ChecksSection() + CircumstancesSection() + kLimitsSection;
}

}  // namespace try_::config
