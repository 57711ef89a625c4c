#include "try/config/findings.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "google/protobuf/reflection.h"
#include "try/config/keys.h"
#include "try/config/yaml.h"

namespace try_::config {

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
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  if (lines.back().empty()) lines.pop_back();
  const int existing = before.campaign.rules_size();
  if (!before.lines.contains("rules")) lines.insert(lines.end(), {"", "rules:"});
  // The new entries directly follow the key, so that the end of the list need not be found.
  const size_t after = before.lines.contains("rules") ? before.lines.at("rules") : lines.size();
  std::string indent = "  ";
  if (existing > 0) {
    const std::string& first = lines[before.lines.at("rules[0]") - 1];
    indent = first.substr(0, first.find_first_not_of(' '));
  } else if (const size_t at = lines[after - 1].find(" []"); at != std::string::npos) {
    lines[after - 1].erase(at, 3);
  }
  std::string& out = lines[after - 1];
  for (const std::string& match : matches) {
    absl::StrAppend(&out, "\n", indent, "- match: ", match, "\n", indent, "  action: ignore\n",
                    indent, "  reason: ", YamlScalar(reason));
  }
  const std::string extended = absl::StrJoin(lines, "\n") + "\n";
  const absl::StatusOr<File> result = ParseFile(extended, name);
  if (!result.ok() || result->campaign.rules_size() != existing + std::ssize(matches))
    return before.Error("rules", "cannot add entries; start each key and entry on its own line");
  return extended;
}

}  // namespace try_::config
