#include "try/config/document.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/status_macros.h"

namespace try_::config {
namespace {

constexpr size_t kProjectBytesMax = kProjectMebibytesMax << 20;
constexpr size_t kValuesMax = 50'000;
// Longer paths lead into patches, which are not located.
constexpr size_t kPathBytesMax = 512;

[[noreturn]] void FailAt(const YAML::Mark& mark, const std::string& message) {
  throw YAML::Exception(mark, message);  // NOLINT(exceptions): caught in ParseDocument.
}

// Measures a text as it would be with its aliases expanded, without expanding them.
class Meter final : public YAML::EventHandler {
 public:
  // yaml-cpp 0.7 takes a stray "," for an empty document and does not consume it.
  void OnDocumentStart(const YAML::Mark& mark) override {
    if (std::exchange(last_start_, mark.pos) == mark.pos) FailAt(mark, "unexpected character");
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    OnScalar(mark, "", anchor, "");
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (!anchors_.contains(anchor)) FailAt(mark, "an alias is inside its own anchor");
    Add(mark, anchors_.at(anchor));
  }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                const std::string& text) override {
    Add(mark, anchors_[anchor] = {.bytes = text.size(), .values = 1});
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back({.anchor = anchor, .before = total_});
    Add(mark, {.values = 1});
  }
  void OnSequenceEnd() override {
    const Open ended = open_.back();
    open_.pop_back();
    anchors_[ended.anchor] = {.bytes = total_.bytes - ended.before.bytes,
                              .values = total_.values - ended.before.values,
                              .depth = ended.depth + 1};
    if (!open_.empty()) open_.back().depth = std::max(open_.back().depth, ended.depth + 1);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    OnSequenceStart(mark, tag, anchor, style);
  }
  void OnMapEnd() override { OnSequenceEnd(); }

 private:
  struct Size {
    size_t bytes = 0, values = 0, depth = 0;
  };
  struct Open {
    YAML::anchor_t anchor;
    Size before;
    size_t depth = 0;  // Of its deepest member so far.
  };

  void Add(const YAML::Mark& mark, const Size& size) {
    total_.bytes += size.bytes;
    total_.values += size.values;
    if (!open_.empty()) open_.back().depth = std::max(open_.back().depth, size.depth);
    if (open_.size() + size.depth > kYamlDepthMax)
      FailAt(mark, absl::StrCat("nested deeper than the limit of ", kYamlDepthMax, " levels"));
    if (total_.bytes > kProjectBytesMax)
      FailAt(mark, "larger than the limit of 1 MiB, with its aliases expanded");
    if (total_.values > kValuesMax)
      FailAt(mark, absl::StrCat("more keys and values than the limit of ", kValuesMax));
  }

  int last_start_ = -1;
  Size total_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, Size> anchors_;
};

void CheckLimits(const std::string& text) {
  std::istringstream input(text);
  YAML::Parser parser(input);
  Meter meter;
  while (parser.HandleNextDocument(meter)) continue;
}

bool IsPlain(const YAML::Node& node) { return node.Tag() == "?"; }

using Members = std::vector<std::pair<YAML::Node, YAML::Node>>;

// Returns the mapping's own members, and then the others that its merge keys bring.
// See: https://yaml.org/type/merge.html
Members MembersOf(const YAML::Node& mapping) {
  Members members;
  std::vector<YAML::Node> merged;
  std::set<std::string> keys;
  for (const auto& entry : mapping) {
    const std::string& key = entry.first.Scalar();
    if (key != "<<" || !IsPlain(entry.first)) {
      if (!keys.insert(key).second) FailAt(entry.first.Mark(), "repeated key " + key);
      members.emplace_back(entry.first, entry.second);
    } else if (entry.second.IsSequence()) {
      for (const YAML::Node& item : entry.second) merged.push_back(item);
    } else {
      merged.push_back(entry.second);
    }
  }
  for (const YAML::Node& source : merged) {
    if (!source.IsMap()) FailAt(mapping.Mark(), "expected mappings after the merge key <<");
    for (const auto& member : MembersOf(source)) {
      if (keys.insert(member.first.Scalar()).second) members.push_back(member);
    }
  }
  return members;
}

using MappingsByPath = std::map<std::string, YAML::Node>;

Yaml Convert(const YAML::Node& node, const std::string& path, Lines& lines,
             MappingsByPath& mappings) {
  if (node.IsScalar()) return IsPlain(node) ? JsonScalar(node.Scalar()) : Yaml(node.Scalar());
  if (!node.IsMap() && !node.IsSequence()) return nullptr;
  const auto convert = [&](const YAML::Node& member, const YAML::Mark& mark, std::string inner) {
    if (inner.size() > kPathBytesMax) inner = path;
    lines.emplace(inner, mark.line + 1);
    return Convert(member, inner, lines, mappings);
  };
  if (node.IsSequence()) {
    Yaml list = Yaml::array();
    for (const YAML::Node& item : node)
      list.push_back(convert(item, item.Mark(), ItemPath(path, list.size())));
    return list;
  }
  mappings.emplace(path, node);
  Yaml object = Yaml::object();
  for (const auto& [key, member] : MembersOf(node))
    object[key.Scalar()] = convert(member, key.Mark(), KeyPath(path, key.Scalar()));
  return object;
}

// Writes a node without aliases. YAML::Dump would drop the quotes that make a scalar a string.
void Emit(const YAML::Node& node, YAML::Emitter& out) {
  if (node.IsMap()) {
    out << YAML::BeginMap;
    for (const auto& entry : node) {
      Emit(entry.first, out << YAML::Key);
      Emit(entry.second, out << YAML::Value);
    }
    out << YAML::EndMap;
  } else if (node.IsSequence()) {
    out << YAML::BeginSeq;
    for (const YAML::Node& item : node) Emit(item, out);
    out << YAML::EndSeq;
  } else if (node.IsScalar()) {
    if (node.Tag().size() > 1) out << YAML::VerbatimTag(node.Tag());
    if (!IsPlain(node)) out << YAML::DoubleQuoted;
    out << node.Scalar();
  } else {
    out << YAML::Null;
  }
}

// The decoder sorts keys, but a regression recognizes a step by the text of its patch.
Yaml InOrderOf(const YAML::Node& node, Yaml value) {
  for (size_t at = 0; value.is_array() && at < std::min(value.size(), node.size()); ++at)
    value[at] = InOrderOf(node[at], std::move(value[at]));
  if (!value.is_object() || !node.IsMap()) return value;
  Yaml ordered = Yaml::object();
  for (const auto& [key, member] : MembersOf(node)) {
    if (const auto found = value.find(key.Scalar()); found != value.end())
      ordered[key.Scalar()] = InOrderOf(member, std::move(*found));
  }
  for (const auto& [key, member] : value.items()) ordered.emplace(key, std::move(member));
  return ordered;
}

absl::StatusOr<Yaml> AsKubectlReads(const YAML::Node& mapping) {
  YAML::Emitter out;
  out.SetOutputCharset(YAML::EscapeNonAscii);
  Emit(mapping, out);
  ASSIGN_OR_RETURN(const std::vector<Yaml> documents, ParseYaml(out.c_str(), "the mapping"));
  return InOrderOf(mapping, documents.at(0));
}

}  // namespace

absl::StatusOr<Document> ParseDocument(const std::string& text, const std::string& file) {
  if (text.size() > kProjectBytesMax)
    return base::UsageError(file, ":1: larger than the limit of 1 MiB");
  // yaml-cpp would take such a file for one line.
  if (absl::StrContains(text, '\r') && !absl::StrContains(text, '\n'))
    return base::UsageError(file, ":1: the lines end with CR; save the file with LF or CRLF");
  try {  // NOLINT(exceptions): yaml-cpp reports errors by throwing.
    CheckLimits(text);
    std::vector<YAML::Node> nodes;
    for (const YAML::Node& node : YAML::LoadAll(text)) {
      if (!node.IsNull()) nodes.push_back(node);
    }
    if (nodes.size() != 1) return base::UsageError(file, ":1: expected exactly one YAML document");
    Document document;
    MappingsByPath mappings;
    document.value = Convert(nodes[0], "", document.lines, mappings);
    document.read_mapping = [mappings](const std::string& path) -> absl::StatusOr<Yaml> {
      if (!mappings.contains(path)) return base::UsageError("the keys that lead here are too long");
      return AsKubectlReads(mappings.at(path));
    };
    return document;
  } catch (const YAML::Exception& error) {  // NOLINT(exceptions)
    return base::UsageError(file, ":", error.mark.line + 1, ": invalid YAML: ", error.msg);
  }
}

}  // namespace try_::config
