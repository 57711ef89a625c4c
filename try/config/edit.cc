#include "try/config/edit.h"

#include <vector>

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

constexpr char kCannotAdd[] = "cannot add entries; start each key and entry on its own line";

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
  ASSIGN_OR_RETURN(const File before, ParseFile(text, name));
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

absl::StatusOr<std::string> WithWorkload(const std::string& text, const std::string& name,
                                         const std::string& key, const Campaign& workload) {
  ASSIGN_OR_RETURN(const File before, ParseFile(text, name));
  if (!ParseFile(absl::StrCat("workloads: {", CompactJson(key), ": {}}"), name).ok())
    return base::UsageError(key, ": a workload's name has lowercase letters, digits and hyphens");
  if (before.lines.contains(KeyPath("workloads", key)))
    return before.Error(KeyPath("workloads", key), "exists; remove it, or choose another name");
  for (const char* shared : {"steps", "sample"}) {
    if (before.lines.contains(shared))
      return before.Error(shared, "would also apply to a new workload; move it under `workloads`");
  }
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
