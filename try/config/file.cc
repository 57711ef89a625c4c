#include "try/config/file.h"

#include <regex.h>

#include <filesystem>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/command.h"
#include "base/files.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "try/config/schema_json.h"

namespace try_ {
namespace {

std::string TypeOf(const Yaml& value) {
  return value.is_number_integer() ? "integer" : value.type_name();
}

std::string TypeNoun(const std::string& type) {
  if (type == "null") return "nothing";
  if (type == "integer") return "an integer";
  return type == "array" ? "a list" : type == "object" ? "a mapping" : "a " + type;
}

bool MatchesPattern(const std::string& pattern, const std::string& text) {
  regex_t compiled;
  STOPGAP_CHECK(regcomp(&compiled, pattern.c_str(), REG_EXTENDED | REG_NOSUB) == 0, pattern);
  const bool matches = regexec(&compiled, text.c_str(), 0, nullptr, 0) == 0;
  regfree(&compiled);
  return matches;
}

class SchemaChecker {
 public:
  explicit SchemaChecker(const ProjectFile& file) : file_(file) {}

  absl::Status Check() const { return Check(file_.root, root_, ""); }

 private:
  // Merges `schema` into the definition that it refers to.
  Yaml Resolve(const Yaml& schema) const {
    const std::string reference = TextAt(schema, {"$ref"});
    if (reference.empty()) return schema;
    Yaml merged = Resolve(root_[Yaml::json_pointer(reference.substr(1))]);
    merged.merge_patch(schema);
    return merged;
  }

  // Returns what is wrong with `value` itself, or "".
  static std::string ProblemOf(const Yaml& value, const Yaml& schema) {
    const std::vector<std::string> types = TextsAt(schema, {"type"});
    if (!types.empty() && !absl::c_linear_search(types, TypeOf(value))) {
      const char* remedy = types[0] == "string" && !value.is_null() && !value.is_array()
                               ? " (put it in quotes)"
                           : types[0] == "array" && value.is_string() ? " (put it in brackets)"
                                                                      : "";
      return absl::StrCat("expected ", TypeNoun(types[0]), ", got ", TypeNoun(TypeOf(value)),
                          remedy);
    }
    if (schema.contains("enum") && !absl::c_linear_search(schema["enum"], value)) {
      return absl::StrCat("expected one of ", absl::StrJoin(TextsAt(schema, {"enum"}), ", "));
    }
    const size_t size = value.is_string() ? TextAt(value, {}).size() : value.size();
    for (const char* keyword : {"minItems", "minProperties", "minLength"}) {
      if (size < schema.value(keyword, size)) return "must not be empty";
    }
    if (size > schema.value("maxProperties", size)) return "has too many keys";
    if (schema.contains("pattern") && !MatchesPattern(schema["pattern"], value))
      return absl::StrCat(CompactJson(value), " is malformed");
    return "";
  }

  absl::Status Check(const Yaml& value, const Yaml& unresolved, const std::string& path) const {
    const Yaml schema = Resolve(unresolved);
    const auto fail = [&](const std::string& problem, const Yaml& about) {
      const std::string description = TextAt(about, {"description"});
      return file_.Error(path, problem + (description.empty() ? "" : ". " + description));
    };
    if (const std::string problem = ProblemOf(value, schema); !problem.empty())
      return fail(problem, schema);
    for (size_t i = 0; value.is_array() && i < value.size(); ++i)
      RETURN_IF_ERROR(Check(value[i], schema["items"], ItemPath(path, i)));
    if (!value.is_object()) return absl::OkStatus();
    for (const auto& [key, member] : value.items())
      RETURN_IF_ERROR(CheckMember(key, member, schema, KeyPath(path, key)));
    for (const std::string& key : TextsAt(schema, {"required"})) {
      if (value.contains(key)) continue;
      return fail("the key " + key + " is missing",
                  path.empty() ? schema["properties"][key] : schema);
    }
    return absl::OkStatus();
  }

  absl::Status CheckMember(const std::string& key, const Yaml& value, const Yaml& schema,
                           const std::string& path) const {
    if (schema.contains("propertyNames"))
      RETURN_IF_ERROR(Check(key, schema["propertyNames"], path));
    const Yaml& properties = At(schema, {"properties"});
    if (properties.contains(key)) return Check(value, properties[key], path);
    const Yaml& others = At(schema, {"additionalProperties"});
    if (others.is_object()) return Check(value, others, path);
    if (others != false && At(schema, {"unevaluatedProperties"}) != false) return absl::OkStatus();
    std::vector<std::string> keys;
    for (const auto& property : properties.items()) keys.push_back(property.key());
    absl::c_sort(keys);
    if (key.ends_with('s') && properties.contains(key.substr(0, key.size() - 1)))
      keys = {key.substr(0, key.size() - 1)};
    return file_.Error(path, base::NearestTo(key, keys).empty()
                                 ? "unknown key; expected one of " + absl::StrJoin(keys, ", ")
                                 : "unknown key" + base::DidYouMean(key, keys));
  }

  const ProjectFile& file_;
  const Yaml root_ = Yaml::parse(kSchemaJson);
};

}  // namespace

const char* ProjectSchema() { return kSchemaJson; }

std::string ProjectFile::Place(std::string path) const {
  while (!path.empty() && !lines.contains(path)) {
    const size_t end = path.find_last_of(".[");
    path.resize(end == std::string::npos ? 0 : end);
  }
  return absl::StrCat(name, ":", path.empty() ? 1 : lines.at(path));
}

absl::Status ProjectFile::Error(const std::string& path, const std::string& message) const {
  return base::UsageError(Place(path), ": ", path, path.empty() ? "" : ": ", message);
}

absl::Status ProjectFile::CheckExists(const std::string& path, const std::string& named) const {
  if (std::error_code error; std::filesystem::exists(named, error)) return absl::OkStatus();
  return Error(path, named + " does not exist; paths are relative to the working directory");
}

absl::StatusOr<ProjectFile> ParseProject(const std::string& text, const std::string& name) {
  ProjectFile file;
  file.name = name;
  ASSIGN_OR_RETURN(std::vector<Yaml> documents, ParseYaml(text, name, &file.lines));
  if (documents.size() != 1)
    return base::UsageError(name, ":1: expected exactly one YAML document");
  file.root = std::move(documents[0]);
  RETURN_IF_ERROR(SchemaChecker(file).Check());
  return file;
}

absl::StatusOr<ProjectFile> LoadProject(const std::string& name) {
  const absl::StatusOr<std::string> text = base::ReadFile(name);
  if (text.ok()) return ParseProject(*text, name);
  return base::UsageError(text.status().message(), "; write it with `stopgap init`, or name a ",
                          "controller: stopgap try [OPTIONS] -- bin/manager");
}

}  // namespace try_
