#include "try/config/findings.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"

namespace try_ {

KnownFindings KnownIn(const ProjectFile& file) {
  KnownFindings known;
  for (const Yaml& entry : At(file.root, {"known"})) {
    KnownFinding& finding = known.emplace_back();
    finding.id = TextAt(entry, {"id"});
    for (const std::string& text : TextsAt(entry, {"symptoms"})) finding.symptoms.insert(text);
    for (const std::string& text : TextsAt(entry, {"faults"})) finding.faults.insert(text);
  }
  return known;
}

absl::StatusOr<std::string> WithKnown(const std::string& text, const std::string& name,
                                      const KnownFindings& added, const std::string& reason) {
  ASSIGN_OR_RETURN(const ProjectFile before, ParseProject(text, name));
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  const size_t existing = At(before.root, {"known"}).size();
  if (!before.root.contains("known")) lines.insert(lines.end(), {"", "known:"});
  // The new entries directly follow the key, so that the end of the list need not be found.
  const size_t after = before.root.contains("known") ? before.lines.at("known") : lines.size();
  std::string indent = "  ";
  if (existing > 0) {
    const std::string& first = lines[before.lines.at("known[0]") - 1];
    indent = first.substr(0, first.find_first_not_of(' '));
  } else if (const size_t at = lines[after - 1].find(" []"); at != std::string::npos) {
    lines[after - 1].erase(at, 3);
  }
  std::string& out = lines[after - 1];
  for (const KnownFinding& finding : added) {
    absl::StrAppend(&out, "\n", indent, "- id: ", finding.id, "\n", indent,
                    "  reason: ", YamlScalar(reason));
    for (const auto* texts : {&finding.symptoms, &finding.faults}) {
      absl::StrAppend(&out, "\n", indent, texts == &finding.faults ? "  faults:" : "  symptoms:");
      for (const std::string& one : *texts)
        absl::StrAppend(&out, "\n", indent, "    - ", YamlScalar(one));
    }
  }
  const std::string extended = absl::StrJoin(lines, "\n") + "\n";
  const absl::StatusOr<ProjectFile> result = ParseProject(extended, name);
  if (!result.ok() || At(result->root, {"known"}).size() != existing + added.size())
    return before.Error("known", "cannot add entries; start each key and entry on its own line");
  return extended;
}

}  // namespace try_
