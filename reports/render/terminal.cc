#include "reports/render/terminal.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "reports/render/details.h"
#include "reports/render/timeline.h"
#include "reports/result.h"

namespace reports {

std::string CauseText(const std::string& tag, const CauseReport& cause,
                      const std::vector<Detail>& details) {
  constexpr size_t kTextColumns = 106;
  std::string text = absl::StrCat("\n", tag, "  ", cause.title(), "\n");
  std::string previous;
  for (const Detail& detail : details) {
    for (const std::string& line :
         Wrapped(detail.text, detail.is_command ? detail.text.size() : kTextColumns)) {
      absl::StrAppendFormat(&text, "  %-12s%s\n", detail.label == previous ? "" : detail.label,
                            line);
      previous = detail.label;
    }
  }
  if (cause.replay().empty() && !cause.schedule().empty()) {
    absl::StrAppend(&text, "\nThe schedule could not be saved:\n", cause.schedule());
  }
  return text;
}

std::string MissingEvidenceText(const Result& result) {
  std::string text;
  for (const std::string& line : result.inconclusive()) absl::StrAppend(&text, "  ", line, "\n");
  const std::string& page = result.campaign().reference_file();
  return absl::StrCat(text, "  If that is success, run `stopgap check --confirm`. Otherwise ",
                      page.empty() ? "run `stopgap check`" : "see " + page, ".\n");
}

std::string RenderTerminal(const Result& result) {
  std::string text;
  if (!result.campaign().writes().empty()) {
    const CampaignReport& campaign = result.campaign();
    const std::string faults =
        absl::StrJoin(campaign.faults(), ", ", [](std::string* list, const Figure& one) {
          absl::StrAppend(list, one.name(), " (", one.value(), ")");
        });
    absl::StrAppend(&text, "Reference run: ", Plural(campaign.writes_size(), "write"),
                    ".\nFaults injected: ", faults.empty() ? "none" : faults, ".\n");
  }
  for (const std::string& notice : NoticesOf(result, {.warnings = false, .assumptions = false}))
    absl::StrAppend(&text, notice, "\n");
  for (const CauseReport& cause : result.warnings()) {
    const char* word = cause.questions().empty() ? "WARNING " : "UNCONFIRMED ";
    text += CauseText(absl::StrCat(word, cause.number()), cause, DetailsOf(cause));
  }
  for (const CauseReport& cause : result.causes()) {
    text += CauseText(absl::StrCat("BUG ", cause.number()), cause, DetailsOf(cause));
  }
  for (const std::string& problem : result.problems()) absl::StrAppend(&text, "\n", problem, "\n");
  if (result.campaign().lacks_evidence())
    return absl::StrCat(text, "\nverdict: ", result.headline(), ".\n", MissingEvidenceText(result));
  for (const std::string& reason : result.inconclusive()) {
    absl::StrAppend(&text, "\nINCONCLUSIVE  ", reason, "\n");
  }
  return absl::StrCat(text, "\nverdict: ", result.headline(), "\n");
}

}  // namespace reports
