#include "try/config/yaml.h"

#include <yaml-cpp/yaml.h>

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "try/config/reader.h"

namespace try_::config {

absl::StatusOr<std::vector<Yaml>> ParseYaml(const std::string& text, const std::string& file) {
  // `init` and the edits of a project read the same texts many times.
  static auto* const known =
      new std::map<std::pair<std::string, std::string>, absl::StatusOr<std::vector<std::string>>>();
  const auto [entry, is_new] = known->try_emplace({file, text});
  if (is_new) entry->second = RunReader({"--decode", file.empty() ? "-" : file}, text);
  RETURN_IF_ERROR(entry->second.status());
  std::vector<Yaml> documents;
  for (const std::string& line : *entry->second) {
    documents.push_back(Yaml::parse(line, nullptr, /*allow_exceptions=*/false));
    if (documents.back().is_discarded()) return base::UsageError(file, ":1: invalid YAML");
  }
  return documents;
}

Yaml JsonScalar(const std::string& text) {
  if (text.find_first_of("[{\"") != std::string::npos) return text;
  const Yaml value = Yaml::parse(text, nullptr, /*allow_exceptions=*/false);
  return value.is_number() || value.is_boolean() ? value : Yaml(text);
}

Yaml AsBoolean(const Yaml& value) {
  bool boolean = false;
  const bool is_word = value.is_string() &&
                       YAML::convert<bool>::decode(YAML::Node(value.get<std::string>()), boolean);
  return is_word ? Yaml(boolean) : value;
}

const Yaml& At(const Yaml& value, std::initializer_list<const char*> keys) {
  static const Yaml kNull;
  const Yaml* at = &value;
  for (const char* key : keys) at = at->contains(key) ? &(*at)[key] : &kNull;
  return *at;
}

std::string TextAt(const Yaml& value, std::initializer_list<const char*> keys) {
  const Yaml& found = At(value, keys);
  return found.is_string() ? found.get<std::string>() : "";
}

std::vector<std::string> TextsAt(const Yaml& value, std::initializer_list<const char*> keys) {
  std::vector<std::string> texts;
  for (const Yaml& item : At(value, keys)) texts.push_back(TextAt(item, {}));
  return texts;
}

std::string CompactJson(const Yaml& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, Yaml::error_handler_t::replace);
}

std::string YamlScalar(const std::string& text) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || absl::string_view(" -_./*=()\"").find(c) != std::string::npos;
  };
  const bool has_plain_form = !text.empty() && absl::ascii_isalpha(text[0]) && text.back() != ' ' &&
                              absl::c_all_of(text, is_plain);
  const bool reads_as_string = AsBoolean(text).is_string() && absl::AsciiStrToLower(text) != "null";
  if (has_plain_form && reads_as_string) return text;
  if (absl::c_any_of(text, absl::ascii_iscntrl)) return CompactJson(text);
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

}  // namespace try_::config
