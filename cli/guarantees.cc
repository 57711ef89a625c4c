// `stopgap guarantees`: what is promised, where it is enforced, and what proved it in this run.

#include "reports/tables/guarantees.h"

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/arguments.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "cli/report/gate_input.h"
#include "cli/test_record.h"

namespace cli {
namespace {

constexpr char kGuaranteesUsage[] =
    "stopgap guarantees [OPTIONS]: print the guarantees as Markdown: promise, where it is "
    "enforced,\n"
    "durable state, what happens when it cannot hold, and the scenarios and tests that prove it\n"
    "\n";
constexpr char kGuaranteesExitCodes[] =
    "\n"
    "Exit codes: 0 every promise is proved; 1 a property broke, had nothing to check or is not\n"
    "checked, or a test failed or is not there; 2 the input was wrong; 3 a limit came first. With\n"
    "--scenario nothing has to be proved. Tests are run by ./tools/test: one that was not since\n"
    "the tree changed is marked so, and fails nothing.\n";

}  // namespace

int ShowGuarantees(const std::vector<std::string>& words) {
  const absl::StatusOr<Arguments> arguments = Arguments::Parse(words, ObservingOptions());
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(absl::StrCat(kGuaranteesUsage, kObservingUsage, kGuaranteesExitCodes).c_str(),
               stdout);
    return kAllReadable;
  }
  const absl::StatusOr<Observed> observed = Observe(*arguments);
  if (!observed.ok()) return Refuse(std::string(observed.status().message()));
  const TestRecord tests = TestRecord::Of(Root());
  const reports::GuaranteesReport guarantees = reports::GuaranteesOf(
      observed->report, SourceOf, [&](const std::string& test) { return tests.OutcomeOf(test); });
  std::fputs(guarantees.table.c_str(), stdout);
  if (guarantees.not_run > 0) {
    std::fprintf(stdout, "\n%d named tests were not run since the tree changed: ./tools/test\n",
                 guarantees.not_run);
  }
  if (observed->whole) {
    for (const std::string& problem : guarantees.problems) {
      std::fprintf(stdout, "%sUNPROVED: %s\n", &problem == &guarantees.problems[0] ? "\n" : "",
                   problem.c_str());
    }
    if (!guarantees.problems.empty()) return kUnreadableWindow;
  }
  if (observed->broken) return kUnreadableWindow;
  return observed->complete ? kAllReadable : kLimitReached;
}

}  // namespace cli
