// `stopgap compare OLD NEW`: which windows changed between two revisions.

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/arguments.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "reports/tables/revisions.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

constexpr char kCompareUsage[] =
    "stopgap compare OLD.json NEW.json: say in Markdown which windows opened, closed or are read\n"
    "otherwise between two revisions. Both files are what `stopgap gate --json FILE` wrote\n"
    "\n"
    "Exit codes: 0 nothing got worse; 1 a window was opened, or one newly ends in an unknown\n"
    "outcome; 2 the input was wrong.\n";

absl::StatusOr<reports::GateReport> ReadGate(const std::string& file) {
  const absl::StatusOr<std::string> json = ReadFile(file);
  if (!json.ok()) return json.status();
  absl::StatusOr<reports::GateReport> report = reports::GateReportOf(*json);
  if (report.ok() && (report->has_shard() || report->interrupted())) {
    return absl::InvalidArgumentError(absl::StrCat(
        file, ": is of ",
        report->has_shard() ? "a part of a gate; `stopgap merge` puts the parts together"
                            : "a gate that was stopped"));
  }
  if (report.ok()) return report;
  return absl::InvalidArgumentError(absl::StrCat(file, ": ", report.status().message()));
}

}  // namespace

int Compare(const std::vector<std::string>& words) {
  const absl::StatusOr<Arguments> arguments =
      Arguments::Parse(words, {.with_value = {}, .without_value = {"--help"}, .repeated = {}});
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(kCompareUsage, stdout);
    return kAllReadable;
  }
  if (arguments->rest().size() != 2) {
    return Refuse("expected two reports: stopgap compare OLD.json NEW.json");
  }
  const absl::StatusOr<reports::GateReport> old = ReadGate(arguments->rest()[0]);
  if (!old.ok()) return Refuse(std::string(old.status().message()));
  const absl::StatusOr<reports::GateReport> now = ReadGate(arguments->rest()[1]);
  if (!now.ok()) return Refuse(std::string(now.status().message()));
  if (old->options() != now->options()) {
    std::fprintf(stderr, "stopgap: the two were made with other options: \"%s\" and \"%s\"\n",
                 old->options().c_str(), now->options().c_str());
  }
  const reports::Revisions revisions = reports::CompareRevisions(*old, *now);
  std::fputs(revisions.text.c_str(), stdout);
  return revisions.is_worse ? kUnreadableWindow : kAllReadable;
}

}  // namespace cli
