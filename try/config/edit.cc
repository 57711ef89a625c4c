#include "try/config/edit.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "try/config/keys.h"
#include "try/config/yaml.h"

namespace try_::config {
namespace {

// Returns `text` with `added` as the first lines under a top-level key, so that the end of its
// value need not be found. `first` is the path of its first entry, if it has one.
std::string WithEntries(const std::string& text, const File& file, const std::string& key,
                        const std::string& first, const std::vector<std::string>& added) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  const bool has_key = file.lines.contains(key);
  if (!has_key) lines.insert(lines.end(), {"", key + ":"});
  std::string& out = has_key ? lines[file.lines.at(key) - 1] : lines.back();
  std::string indent = "  ";
  if (file.lines.contains(first)) {
    const std::string& line = lines[file.lines.at(first) - 1];
    indent = line.substr(0, line.find_first_not_of(' '));
  } else {
    out = absl::StrReplaceAll(out, {{" []", ""}, {" {}", ""}});
  }
  for (const std::string& line : added) absl::StrAppend(&out, "\n", indent, line);
  return absl::StrJoin(lines, "\n") + "\n";
}

absl::StatusOr<File> ParseForEditing(const std::string& text, const std::string& name) {
  if (absl::StrContains(text, '\0'))
    return base::UsageError(name, ": cannot edit a file in UTF-16; save it as UTF-8");
  return ParseFile(text, name);
}

constexpr char kCannotAdd[] = "cannot add entries; start each key and entry on its own line";

// Returns the offset of the first byte of a line, counted from 1, or the size of a shorter text.
size_t StartOfLine(const std::string& text, int line) {
  size_t at = 0;
  for (; line > 1 && at < text.size(); --line) at = std::min(text.find('\n', at), text.size()) + 1;
  return std::min(at, text.size());
}

// Returns each way of adding `expect` items to the mapping at `path` that one of YAML's styles
// needs. Most are wrong for any given text, which must end with a newline.
std::vector<std::string> ExpectationEdits(const std::string& text, const File& file,
                                          const std::string& path,
                                          const std::vector<std::string>& items) {
  const auto line_of = [&](const std::string& at) {
    return file.lines.contains(at) ? file.lines.at(at) : 1;
  };
  const auto indent_of = [&](int line) {
    const size_t start = StartOfLine(text, line);
    return std::string(text.find_first_not_of(' ', start) - start, ' ');
  };
  const auto block = [&](const std::string& indent) {
    return absl::StrCat(indent, "- ", absl::StrJoin(items, "\n" + indent + "- "), "\n");
  };
  std::vector<std::string> edits;
  const auto insert_after_each = [&](char bracket, int line, const std::string& added) {
    for (size_t at = StartOfLine(text, line); (at = text.find(bracket, at)) != text.npos;) {
      edits.push_back(std::string(text).insert(++at, added));
      edits.push_back(std::string(text).insert(at, added + ", "));
    }
  };
  const std::string key = KeyPath(path, "expect"), flow = absl::StrJoin(items, ", ");
  if (file.lines.contains(key)) {
    const int first = line_of(ItemPath(key, 0));
    edits.push_back(std::string(text).insert(StartOfLine(text, first), block(indent_of(first))));
    insert_after_each('[', line_of(key), flow);
    return edits;
  }
  if (path.empty()) edits.push_back(absl::StrCat(text, "expect:\n", block("  ")));
  for (const auto& [member, line] : file.lines) {
    if (!member.starts_with(path + ".")) continue;
    const std::string indent = indent_of(line);
    edits.push_back(std::string(text).insert(
        StartOfLine(text, line + 1), absl::StrCat(indent, "expect:\n", block(indent + "  "))));
    edits.push_back(std::string(text).insert(
        StartOfLine(text, line), absl::StrCat(indent, "expect:\n", block(indent + "  "))));
  }
  insert_after_each('{', line_of(path), absl::StrCat("expect: [", flow, "]"));
  return edits;
}

std::string StepText(const Step& step) {
  if (step.has_apply()) return "apply: " + YamlScalar(step.apply());
  if (step.has_delete_()) return "delete: " + YamlScalar(step.delete_());
  const Patch& patch = step.patch();
  return absl::StrCat(
      "patch: {object: ", YamlScalar(patch.object()),
      patch.has_file() ? ", file: " + YamlScalar(patch.file()) : ", merge: " + patch.merge(), "}");
}

std::string FlowMapping(const google::protobuf::Message& message);

// Returns the items of a list of strings or messages.
std::vector<std::string> FlowItems(const google::protobuf::Message& message, const Field& field) {
  const auto& access = *message.GetReflection();
  std::vector<std::string> items;
  for (int at = 0; at < access.FieldSize(message, &field); ++at) {
    items.push_back(field.message_type() != nullptr
                        ? FlowMapping(access.GetRepeatedMessage(message, &field, at))
                        : YamlScalar(access.GetRepeatedString(message, &field, at)));
  }
  return items;
}

std::string FlowValue(const google::protobuf::Message& message, const Field& field) {
  const auto& access = *message.GetReflection();
  if (field.is_repeated())
    return absl::StrCat("[", absl::StrJoin(FlowItems(message, field), ", "), "]");
  if (field.message_type() != nullptr) return FlowMapping(access.GetMessage(message, &field));
  if (field.type() == Field::TYPE_UINT32) return absl::StrCat(access.GetUInt32(message, &field));
  return YamlScalar(access.GetString(message, &field));
}

std::string FlowMapping(const google::protobuf::Message& message) {
  std::vector<const Field*> present;
  message.GetReflection()->ListFields(message, &present);
  std::vector<std::string> entries;
  for (const Field* field : present)
    entries.push_back(absl::StrCat(KeyOf(*field), ": ", FlowValue(message, *field)));
  return absl::StrCat("{", absl::StrJoin(entries, ", "), "}");
}

}  // namespace

std::string MatchText(const Match& match) { return FlowMapping(match); }

absl::StatusOr<std::string> WithRules(const std::string& text, const std::string& name,
                                      const std::vector<std::string>& matches,
                                      const std::string& reason) {
  ASSIGN_OR_RETURN(const File before, ParseForEditing(text, name));
  std::vector<std::string> lines;
  for (const std::string& match : matches) {
    lines.insert(lines.end(),
                 {"- match: " + match, "  action: ignore", "  reason: " + YamlScalar(reason)});
  }
  const std::string extended = WithEntries(text, before, "rules", "rules[0]", lines);
  const absl::StatusOr<File> after = ParseFile(extended, name);
  if (after.ok() &&
      after->campaign.rules_size() == before.campaign.rules_size() + std::ssize(matches))
    return extended;
  return before.Error("rules", kCannotAdd);
}

absl::StatusOr<std::string> WithExpectations(const std::string& text, const std::string& name,
                                             const std::string& entry,
                                             const std::vector<std::string>& expectations) {
  File before = {.name = name};
  if (!text.empty()) {
    ASSIGN_OR_RETURN(before, ParseForEditing(text, name));
  }
  Campaign wanted = before.campaign;
  Campaign* workload = &wanted;
  for (Campaign& one : *wanted.mutable_workloads()) {
    if (one.name() == entry) workload = &one;
  }
  std::vector<std::string> all = expectations, items;
  all.insert(all.end(), workload->expect().begin(), workload->expect().end());
  workload->mutable_expect()->Assign(all.begin(), all.end());
  for (const std::string& one : expectations) {
    // Single quotes need no escapes for the strings of CEL.
    items.push_back(absl::StrCat("'", absl::StrReplaceAll(one, {{"'", "''"}}), "'"));
  }
  const std::string path = entry.empty() ? "" : KeyPath("workloads", entry);
  const std::string whole_lines = text.empty() || text.ends_with('\n') ? text : text + "\n";
  for (const std::string& edit : ExpectationEdits(whole_lines, before, path, items)) {
    const absl::StatusOr<File> after = ParseFile(edit, name);
    if (!after.ok() || after->campaign.DebugString() != wanted.DebugString()) continue;
    const std::string start = absl::StrCat("  ", entry, ":\n");
    return absl::StrReplaceAll(edit, {{kUnconfirmedComment + start, start}});
  }
  return before.Error(path, absl::StrCat("cannot edit this layout; add expect: [",
                                         absl::StrJoin(items, ", "), "]"));
}

absl::StatusOr<std::string> WithWorkload(const std::string& text, const std::string& name,
                                         const std::string& key, const Campaign& workload) {
  ASSIGN_OR_RETURN(const File before, ParseForEditing(text, name));
  if (!ParseFile(absl::StrCat("workloads: {", CompactJson(key), ": {}}"), name).ok())
    return base::UsageError(key, ": a workload's name has lowercase letters, digits and hyphens");
  if (before.lines.contains(KeyPath("workloads", key)))
    return before.Error(KeyPath("workloads", key), "exists; remove it, or choose another name");
  if (before.lines.contains("steps"))
    return before.Error("steps", "would also apply to a new workload; move it under `workloads`");
  std::vector<std::string> lines = {YamlScalar(key) + ":"};
  for (const std::string& path : workload.apply())
    lines.push_back(absl::StrCat("  apply: [", YamlScalar(path), "]"));
  lines.push_back(workload.steps().empty() ? "  steps: []" : "  steps:");
  for (const Step& step : workload.steps()) lines.push_back("    - " + StepText(step));
  const auto& others = before.campaign.workloads();
  const std::string extended =
      WithEntries(text, before, "workloads",
                  KeyPath("workloads", others.empty() ? key : others[0].name()), lines);
  const absl::StatusOr<File> after = ParseFile(extended, name);
  if (after.ok() && after->campaign.workloads_size() == others.size() + 1) return extended;
  return before.Error("workloads", kCannotAdd);
}

}  // namespace try_::config
