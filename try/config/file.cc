#include "try/config/file.h"

#include <regex.h>

#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/command.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "engine/text_errors.h"
#include "try/config/campaign.h"
#include "try/config/document.h"
#include "try/config/yaml.h"

namespace try_::config {
namespace {

using google::protobuf::Message;
using Locations = google::protobuf::TextFormat::ParseInfoTree;

constexpr char kString[] = "a string", kList[] = "a list", kMapping[] = "a mapping",
               kInteger[] = "an integer", kBoolean[] = "a boolean";

std::string NounOf(const Yaml& value) {
  if (value.is_null()) return "nothing";
  if (value.is_number()) return value.is_number_integer() ? kInteger : "a number";
  if (value.is_structured()) return value.is_array() ? kList : kMapping;
  return value.is_string() ? kString : kBoolean;
}

// Returns why `value` is not of the `expected` type, or "".
std::string TypeProblem(const Yaml& value, const std::string& expected) {
  if (NounOf(value) == expected) return "";
  const bool needs_quotes = expected == kString && !value.is_null() && !value.is_array();
  const bool needs_brackets = expected == kList && value.is_string();
  return absl::StrCat("expected ", expected, ", got ", NounOf(value),
                      needs_quotes ? " (put it in quotes)" : "",
                      needs_brackets ? " (put it in brackets)" : "");
}

bool MatchesPattern(const std::string& pattern, const std::string& text) {
  regex_t compiled;
  STOPGAP_CHECK(regcomp(&compiled, pattern.c_str(), REG_EXTENDED | REG_NOSUB) == 0, pattern);
  const bool matches = regexec(&compiled, text.c_str(), 0, nullptr, 0) == 0;
  regfree(&compiled);
  return matches;
}

std::string TextProblem(const std::string& text, const Field& field) {
  const Setting& setting = SettingOf(field);
  const std::vector<std::string> choices = ChoicesOf(field);
  if (text.empty()) return setting.may_be_empty() ? "" : "must not be empty";
  if (engine::FirstNotUtf8(text) || absl::StrContains(text, '\0'))
    return "expected UTF-8 text without NUL characters";
  if (!choices.empty() && !absl::c_linear_search(choices, text))
    return "expected one of " + absl::StrJoin(choices, ", ");
  if (setting.has_pattern() && !MatchesPattern(setting.pattern(), text))
    return CompactJson(text) + " is malformed";
  if (setting.has_not_pattern() && MatchesPattern(setting.not_pattern(), text))
    return CompactJson(text) + " is not allowed";
  if (setting.has_min() && (Milliseconds(text) < Milliseconds(setting.min()) ||
                            Milliseconds(text) > Milliseconds(setting.max()))) {
    return absl::StrCat("expected a duration such as 1m30s, from ", setting.min(), " to ",
                        setting.max(), ", got ", text);
  }
  return "";
}

// Returns why `value` does not fit a field that is not a message, or one item of it, or "".
std::string ScalarProblem(const Yaml& value, const Field& field) {
  const Setting& setting = SettingOf(field);
  if (field.type() == Field::TYPE_BOOL) return TypeProblem(AsBoolean(value), kBoolean);
  if (field.type() == Field::TYPE_UINT32) {
    const bool fits = value.is_number_integer() && value >= Yaml::parse(setting.min()) &&
                      value <= Yaml::parse(setting.max());
    return fits ? ""
                : absl::StrCat("expected an integer from ", setting.min(), " to ", setting.max(),
                               ", got ", CompactJson(value));
  }
  if (setting.json()) return value.empty() ? "must not be empty" : TypeProblem(value, kMapping);
  if (setting.has_min() && value.is_number()) return TextProblem(CompactJson(value), field);
  return value.is_string() ? TextProblem(value, field) : TypeProblem(value, kString);
}

// Sets or appends a valid value.
void StoreScalar(const Yaml& value, const Field& field, Message& message) {
  const auto& access = *message.GetReflection();
  if (field.type() == Field::TYPE_BOOL) return access.SetBool(&message, &field, AsBoolean(value));
  if (field.type() == Field::TYPE_UINT32) return access.SetUInt32(&message, &field, value);
  const std::string text = value.is_string() ? value.get<std::string>() : CompactJson(value);
  field.is_repeated() ? access.AddString(&message, &field, text)
                      : access.SetString(&message, &field, text);
}

// Returns why the keys of a step do not fit together, or "".
std::string ProblemOf(const Step& step) {
  if (step.has_propagation() && !step.has_delete_()) return "`propagation` needs `delete`";
  if (step.has_when() && (step.has_expect() || step.has_run()))
    return "`expect` and `run` wait for convergence, so they cannot have `when`";
  if (step.has_upgrade() && !step.upgrade()) return "expected `upgrade: true`";
  return "";
}

// Fills a File from a document. Each function reads `value`, which is at `path`.
class Reader {
 public:
  // Without `read_mapping`, the values are already JSON.
  Reader(File& file, MappingReader read_mapping)
      : file_(file), read_mapping_(std::move(read_mapping)) {}

  absl::Status ReadMessage(const Yaml& value, const std::string& path, Message& message) {
    const std::vector<const Field*> fields = FieldsOf(*message.GetDescriptor());
    std::vector<std::string> keys, exclusive;
    for (const Field* field : fields) {
      keys.push_back(KeyOf(*field));
      if (field->containing_oneof() != nullptr) exclusive.push_back(keys.back());
    }
    for (const auto& [key, member] : value.items()) {
      const auto found = absl::c_find(keys, key);
      if (found == keys.end()) return file_.Error(KeyPath(path, key), UnknownKey(key, keys));
      const Field& field = *fields[found - keys.begin()];
      if (SettingOf(field).top_level() && !path.empty())
        return file_.Error(KeyPath(path, key), "is allowed only at the top level");
      RETURN_IF_ERROR(ReadField(member, KeyPath(path, key), field, message));
    }
    for (const Field* field : fields) {
      if (SettingOf(*field).required() && !value.contains(KeyOf(*field)))
        return Check("the key " + KeyOf(*field) + " is missing", path, *field);
    }
    const auto is_present = [&](const std::string& key) { return value.contains(key); };
    if (!exclusive.empty() && absl::c_count_if(exclusive, is_present) != 1)
      return file_.Error(path, "expected exactly one of " + absl::StrJoin(exclusive, ", "));
    const auto* step = dynamic_cast<const Step*>(&message);
    const std::string problem = step == nullptr ? "" : ProblemOf(*step);
    return problem.empty() ? absl::OkStatus() : file_.Error(path, problem);
  }

 private:
  static std::string UnknownKey(std::string key, std::vector<std::string> keys) {
    absl::c_replace(key, '_', '-');
    if (base::NearestTo(key, keys).empty())
      return "unknown key; expected one of " + absl::StrJoin(keys, ", ");
    // Of several keys that contain the mistyped one, the shortest is the closest.
    absl::c_stable_sort(keys, [](const auto& a, const auto& b) { return a.size() < b.size(); });
    return "unknown key" + base::DidYouMean(key, keys);
  }

  absl::Status Check(const std::string& problem, const std::string& path, const Field& field) {
    if (problem.empty()) return absl::OkStatus();
    return file_.Error(path, absl::StrCat(problem, ". ", SummaryOf(field)));
  }

  absl::Status ReadField(const Yaml& value, const std::string& path, const Field& field,
                         Message& message) {
    const auto& access = *message.GetReflection();
    if (const Field* wrapped = WrappedBy(field))
      return ReadField(value, path, *wrapped, *access.MutableMessage(&message, &field));
    if (!field.is_repeated()) return ReadItem(value, path, field, message);
    const Field* key = MappingKeyOf(field);
    if (value.empty() && (key != nullptr || SettingOf(field).required()))
      return Check("must not be empty", path, field);
    if (value.is_null()) return absl::OkStatus();
    RETURN_IF_ERROR(Check(TypeProblem(value, key != nullptr ? kMapping : kList), path, field));
    int at = 0;
    for (const auto& [name, item] : value.items()) {
      const std::string place = key != nullptr ? KeyPath(path, name) : ItemPath(path, at);
      RETURN_IF_ERROR(ReadItem(item, place, field, message));
      if (key != nullptr) {
        RETURN_IF_ERROR(Check(ScalarProblem(name, *key), place, *key));
        StoreScalar(name, *key, *access.MutableRepeatedMessage(&message, &field, at));
      }
      ++at;
    }
    return absl::OkStatus();
  }

  // Sets a single field, or appends to a list.
  absl::Status ReadItem(const Yaml& value, const std::string& path, const Field& field,
                        Message& message) {
    const auto& access = *message.GetReflection();
    if (field.message_type() != nullptr) {
      RETURN_IF_ERROR(Check(TypeProblem(value, kMapping), path, field));
      return ReadMessage(value, path,
                         field.is_repeated() ? *access.AddMessage(&message, &field)
                                             : *access.MutableMessage(&message, &field));
    }
    RETURN_IF_ERROR(Check(ScalarProblem(value, field), path, field));
    if (SettingOf(field).json() && read_mapping_) {
      const absl::StatusOr<Yaml> mapping = read_mapping_(path);
      if (!mapping.ok()) return file_.Error(path, std::string(mapping.status().message()));
      StoreScalar(*mapping, field, message);
      return absl::OkStatus();
    }
    StoreScalar(value, field, message);
    if (field.type() == Field::TYPE_STRING && value.is_string() && ChoicesOf(field).empty())
      file_.values.push_back({path, value, &field});
    return absl::OkStatus();
  }

  File& file_;
  const MappingReader read_mapping_;
};

absl::StatusOr<File> Read(const Yaml& document, File file, MappingReader read_mapping = {}) {
  if (!document.is_object()) return file.Error("", TypeProblem(document, kMapping));
  RETURN_IF_ERROR(Reader(file, std::move(read_mapping)).ReadMessage(document, "", file.campaign));
  return file;
}

// The inverse of Reader, for a campaign without `workloads`. Collects the `paths` that it names.
struct Writer {
  Yaml Write(const Message& message) {
    Yaml object = Yaml::object();
    const auto& access = *message.GetReflection();
    for (const Field* field : FieldsOf(*message.GetDescriptor())) {
      if (field->is_repeated() ? access.FieldSize(message, field) > 0
                               : access.HasField(message, field)) {
        object[KeyOf(*field)] = Write(message, *field);
      }
    }
    return object;
  }

  Yaml Write(const Message& message, const Field& field) {
    const auto& access = *message.GetReflection();
    if (const Field* key = MappingKeyOf(field)) {
      Yaml mapping = Yaml::object();
      for (int at = 0; at < access.FieldSize(message, &field); ++at) {
        const Message& item = access.GetRepeatedMessage(message, &field, at);
        mapping[item.GetReflection()->GetString(item, key)] = Write(item);
      }
      return mapping;
    }
    if (field.is_repeated()) {
      Yaml list = Yaml::array();
      for (int at = 0; at < access.FieldSize(message, &field); ++at) {
        list.push_back(field.message_type() != nullptr
                           ? Write(access.GetRepeatedMessage(message, &field, at))
                           : Text(access.GetRepeatedString(message, &field, at), field));
      }
      return list;
    }
    if (const Field* wrapped = WrappedBy(field))
      return Write(access.GetMessage(message, &field), *wrapped);
    if (field.message_type() != nullptr) return Write(access.GetMessage(message, &field));
    if (field.type() == Field::TYPE_BOOL) return access.GetBool(message, &field);
    if (field.type() == Field::TYPE_UINT32) return access.GetUInt32(message, &field);
    return Text(access.GetString(message, &field), field);
  }

  Yaml Text(const std::string& text, const Field& field) {
    if (SettingOf(field).path()) paths.push_back(text);
    // Reader rejects malformed JSON, because it remains a string.
    if (!SettingOf(field).json()) return text;
    int deepest = 0;
    const auto note_depth = [&](int depth, Yaml::parse_event_t, Yaml&) {
      deepest = std::max(deepest, depth);
      return deepest <= kYamlDepthMax;
    };
    Yaml value = Yaml::parse(text, note_depth, /*allow_exceptions=*/false);
    if (value.is_discarded() || deepest > kYamlDepthMax) return text;
    return value;
  }

  std::vector<std::string> paths;
};

// Adds the line of each value of `message`, which is at `path`. A value that the parser has not
// located, or that is within a wrapper, has the line of its nearest ancestor.
void AddLines(const Message& message, const Locations& locations, const std::string& path,
              Lines& lines) {
  const auto& access = *message.GetReflection();
  for (const Field* field : FieldsOf(*message.GetDescriptor())) {
    const std::string key = KeyPath(path, KeyOf(*field));
    const bool is_list = field->is_repeated();
    const int count = is_list ? access.FieldSize(message, field) : 1;
    for (int at = 0; at < count; ++at) {
      const int index = is_list ? at : -1;
      const int line = locations.GetLocation(field, index).line;  // From 0; negative if unknown.
      if (line < 0) continue;
      const std::string place = is_list ? ItemPath(key, static_cast<size_t>(at)) : key;
      lines.emplace(key, line + 1);
      lines.emplace(place, line + 1);
      const Locations* nested = locations.GetTreeForNested(field, index);
      if (nested == nullptr || WrappedBy(*field) != nullptr) continue;
      AddLines(is_list ? access.GetRepeatedMessage(message, field, at)
                       : access.GetMessage(message, field),
               *nested, place, lines);
    }
  }
}

// Returns "FILE:LINE: ", or "" if there is no file.
std::string PlaceOf(const File& file, std::string path) {
  while (!path.empty() && !file.lines.contains(path)) {
    const size_t end = path.find_last_of(".[");
    path.resize(end == std::string::npos ? 0 : end);
  }
  if (file.name.empty()) return "";
  return absl::StrCat(file.name, ":", path.empty() ? 1 : file.lines.at(path), ": ");
}

}  // namespace

std::string KeyPath(const std::string& path, const std::string& key) {
  return path.empty() ? key : absl::StrCat(path, ".", key);
}

std::string ItemPath(const std::string& path, size_t index) {
  return absl::StrCat(path, "[", index, "]");
}

absl::Status File::Error(const std::string& path, const std::string& message) const {
  return base::UsageError(PlaceOf(*this, path), path, path.empty() ? "" : ": ", message);
}

absl::Status File::CheckPaths() const {
  for (const Value& value : values) {
    if (std::error_code error;
        !SettingOf(*value.field).path() || std::filesystem::exists(value.text, error))
      continue;
    return Error(value.path,
                 value.text + " does not exist; paths are relative to the working directory");
  }
  return absl::OkStatus();
}

std::string File::Locate(const std::string& workload, const std::string& message) const {
  const std::string line = absl::StrCat(" ", message.substr(0, message.find('\n')), " ");
  const Value* longest = nullptr;
  for (const Value& value : values) {
    const bool is_elsewhere = value.path.starts_with("workloads.") &&
                              !value.path.starts_with(KeyPath("workloads", workload) + ".");
    // Messages about any object mention these.
    const bool is_pattern =
        absl::StrContains(value.path, ".match.") && !absl::StrContains(value.path, ".match.state");
    const bool is_common_word = value.path == "namespace" || value.field->name() == "faults";
    if (is_elsewhere || is_pattern || is_common_word) continue;
    const bool is_quoted = absl::StrContains(line, " " + value.text + " ") ||
                           absl::StrContains(line, " " + value.text + ": ") ||
                           absl::StrContains(line, CompactJson(value.text));
    if (is_quoted && (longest == nullptr || value.text.size() > longest->text.size()))
      longest = &value;
  }
  return longest == nullptr ? message : PlaceOf(*this, longest->path) + message;
}

absl::StatusOr<File> ParseFile(const std::string& text, const std::string& name) {
  ASSIGN_OR_RETURN(const Document document, ParseDocument(text, name));
  return Read(document.value, {.name = name, .lines = document.lines}, document.read_mapping);
}

absl::Status SetFromFlag(const Field& field, const std::string& text, Campaign& campaign) {
  const Yaml value = field.type() == Field::TYPE_STRING ? Yaml(text) : JsonScalar(text);
  if (const std::string problem = ScalarProblem(value, field); !problem.empty())
    return base::UsageError(problem, ". ", SummaryOf(field));
  StoreScalar(value, field, campaign);
  return absl::OkStatus();
}

Settings SettingsOf(const Campaign& campaign) {
  Settings settings;
  const Yaml document = Writer().Write(campaign);
  for (const auto& [key, value] : document.items()) settings.emplace_back(key, CompactJson(value));
  return settings;
}

absl::StatusOr<File> FromTextFormat(const Campaign& campaign, const std::string& name,
                                    const Locations& locations) {
  File file = {.name = name};
  AddLines(campaign, locations, "", file.lines);
  return Read(Writer().Write(campaign), std::move(file));
}

std::vector<std::string> PathsIn(const Campaign& campaign) {
  Writer writer;
  writer.Write(campaign);
  return writer.paths;
}

}  // namespace try_::config
