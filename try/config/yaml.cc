#include "try/config/yaml.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <cstdlib>
#include <sstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"

namespace try_::config {
namespace {

class YamlConverter {
 public:
  explicit YamlConverter(Lines* lines) : lines_(lines) {}

  Yaml Convert(const YAML::Node& node, const std::string& path, int depth) {
    // An alias can refer to its own ancestor, or multiply the document's size.
    constexpr int kNodesMax = 5'000'000;
    if (depth > kYamlDepthMax || ++nodes_ > kNodesMax) Fail(node, "the document is too large");
    if (node.IsScalar())
      return node.Tag() == "?" ? PlainScalar(node.Scalar()) : Yaml(node.Scalar());
    if (!node.IsMap() && !node.IsSequence()) return nullptr;
    Yaml value = node.IsMap() ? Yaml::object() : Yaml::array();
    for (const auto& entry : node) {
      if (node.IsSequence()) {
        value.push_back(Convert(entry, Note(entry, path, "", value.size()), depth + 1));
        continue;
      }
      const std::string& key = entry.first.Scalar();
      if (lines_ != nullptr && value.contains(key)) Fail(entry.first, "repeated key " + key);
      value[key] = Convert(entry.second, Note(entry.first, path, key, 0), depth + 1);
    }
    return value;
  }

 private:
  [[noreturn]] static void Fail(const YAML::Node& node, const std::string& message) {
    throw YAML::Exception(node.Mark(), message);  // NOLINT(exceptions): caught in ParseYaml.
  }

  // Records the line of a member or item, and returns its path.
  std::string Note(const YAML::Node& node, const std::string& parent, const std::string& key,
                   size_t index) {
    if (lines_ == nullptr) return "";
    const std::string path = key.empty() ? ItemPath(parent, index) : KeyPath(parent, key);
    (*lines_)[path] = node.Mark().line + 1;
    return path;
  }

  Lines* lines_;
  int nodes_ = 0;
};

// yaml-cpp 0.7 takes a stray "," for an empty document and does not consume it, so YAML::LoadAll
// would fill the memory. This handler fails at a document that starts where the last one did.
class StallDetector final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (std::exchange(last_start_, mark.pos) == mark.pos)
      throw YAML::Exception(mark, "unexpected character");  // NOLINT(exceptions): see ParseYaml.
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {}
  void OnMapEnd() override {}

 private:
  int last_start_ = -1;
};

void ThrowIfParserStalls(const std::string& text) {
  std::istringstream input(text);
  YAML::Parser parser(input);
  StallDetector detector;
  while (parser.HandleNextDocument(detector)) continue;
}

}  // namespace

Yaml PlainScalar(const std::string& text) {
  if (text == "true" || text == "True") return true;
  if (text == "false" || text == "False") return false;
  if (text.starts_with('0') && text.find_first_not_of("01234567") == std::string::npos)
    return std::strtoll(text.c_str(), nullptr, 8);
  const Yaml number = Yaml::parse(text, nullptr, /*allow_exceptions=*/false);
  return number.is_number() ? number : Yaml(text);
}

absl::StatusOr<std::vector<Yaml>> ParseYaml(const std::string& text, const std::string& file,
                                            Lines* lines) {
  std::vector<Yaml> documents;
  try {  // NOLINT(exceptions): yaml-cpp reports errors by throwing.
    ThrowIfParserStalls(text);
    for (const YAML::Node& node : YAML::LoadAll(text)) {
      if (!node.IsNull()) documents.push_back(YamlConverter(lines).Convert(node, "", 0));
    }
  } catch (const YAML::Exception& error) {  // NOLINT(exceptions)
    return base::UsageError(file, ":", error.mark.line + 1, ": invalid YAML: ", error.msg);
  }
  return documents;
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
  const bool reads_as_string =
      PlainScalar(text).is_string() && absl::AsciiStrToLower(text) != "null";
  if (has_plain_form && reads_as_string) return text;
  if (absl::c_any_of(text, absl::ascii_iscntrl)) return CompactJson(text);
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

}  // namespace try_::config
