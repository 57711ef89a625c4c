#include "try/config/findings.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "try/config/yaml.h"

namespace try_::config {

absl::StatusOr<std::string> WithKnown(const std::string& text, const std::string& name,
                                      const std::vector<Known>& added) {
  ASSIGN_OR_RETURN(const File before, ParseFile(text, name));
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  const int existing = before.campaign.known_size();
  if (!before.lines.contains("known")) lines.insert(lines.end(), {"", "known:"});
  // The new entries directly follow the key, so that the end of the list need not be found.
  const size_t after = before.lines.contains("known") ? before.lines.at("known") : lines.size();
  std::string indent = "  ";
  if (existing > 0) {
    const std::string& first = lines[before.lines.at("known[0]") - 1];
    indent = first.substr(0, first.find_first_not_of(' '));
  } else if (const size_t at = lines[after - 1].find(" []"); at != std::string::npos) {
    lines[after - 1].erase(at, 3);
  }
  std::string& out = lines[after - 1];
  for (const Known& finding : added) {
    absl::StrAppend(&out, "\n", indent, "- id: ", finding.id(), "\n", indent,
                    "  reason: ", YamlScalar(finding.reason()));
    for (const auto* texts : {&finding.symptoms(), &finding.faults()}) {
      absl::StrAppend(&out, "\n", indent, texts == &finding.faults() ? "  faults:" : "  symptoms:");
      for (const std::string& one : *texts)
        absl::StrAppend(&out, "\n", indent, "    - ", YamlScalar(one));
    }
  }
  const std::string extended = absl::StrJoin(lines, "\n") + "\n";
  const absl::StatusOr<File> result = ParseFile(extended, name);
  if (!result.ok() || result->campaign.known_size() != existing + std::ssize(added))
    return before.Error("known", "cannot add entries; start each key and entry on its own line");
  return extended;
}

}  // namespace try_::config
