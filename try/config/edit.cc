#include "try/config/edit.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "google/protobuf/reflection.h"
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
  if (!file.lines.contains(key)) lines.insert(lines.end(), {"", key + ":"});
  std::string& out = lines[(file.lines.contains(key) ? file.lines.at(key) : lines.size()) - 1];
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

}  // namespace

std::string MatchText(const Match& match) {
  std::vector<std::string> keys;
  for (const Field* field : FieldsOf(*match.GetDescriptor())) {
    std::vector<std::string> items;
    for (const std::string& item :
         match.GetReflection()->GetRepeatedFieldRef<std::string>(match, field))
      items.push_back(YamlScalar(item));
    if (!items.empty())
      keys.push_back(absl::StrCat(KeyOf(*field), ": [", absl::StrJoin(items, ", "), "]"));
  }
  return absl::StrCat("{", absl::StrJoin(keys, ", "), "}");
}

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
