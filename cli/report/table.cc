// `stopgap table`: the page about durable writes, held to the exploration of every scenario.

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/arguments.h"
#include "cli/common/command.h"
#include "cli/report/gate_input.h"
#include "reports/tables/durable_writes.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

constexpr char kTableUsage[] =
    "stopgap table [OPTIONS]: print what a stop leaves at every durable write, and what the next\n"
    "pass makes of it. The sentences are those of docs/gate/durable-writes.textproto\n"
    "\n"
    "  --check          only say which words of it do not hold any more\n"
    "  --write          renew docs/gate/durable-writes.md instead of printing\n"
    "  --format FORMAT  markdown (the default), html or json\n";
constexpr char kTableExitCodes[] =
    "\n"
    "Exit codes: 0 every sentence holds over the whole space asked for; 2 the input was wrong; 3 "
    "a\n"
    "limit came first; 4 a sentence does not hold, or with --check docs/gate/durable-writes.md is "
    "not\n"
    "what would be written. With --scenario only the sentences are printed, and not held to it.\n";

// Says which sentences do not hold. Nothing that is not so is published.
int SayWhatDoesNotHold(const std::vector<std::string>& wrong) {
  for (const std::string& line : wrong) std::fprintf(stdout, "%s\n", line.c_str());
  std::fprintf(
      stderr,
      "stopgap: %zu %s of docs/gate/durable-writes.textproto not hold; correct the words there, "
      "or the lifecycle\n",
      wrong.size(), wrong.size() == 1 ? "sentence does" : "sentences do");
  return kStaleDocument;
}

}  // namespace

int Table(const std::vector<std::string>& words) {
  OptionNames names = ObservingOptions({"--format"}, {"--write", "--check"});
  const absl::StatusOr<Arguments> arguments = Arguments::Parse(words, names);
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(absl::StrCat(kTableUsage, kObservingUsage, kTableExitCodes).c_str(), stdout);
    return kAllReadable;
  }
  const std::string format = arguments->Get("--format").value_or("markdown");
  if (format != "markdown" && format != "html" && format != "json") {
    return Refuse(absl::StrCat("expected --format markdown, html or json, got ", format));
  }
  if (arguments->Has("--write") && (arguments->Has("--check") || format != "markdown")) {
    return Refuse(
        "--write renews the page in Markdown, so it goes with neither --check nor --format");
  }
  const absl::StatusOr<reports::WritesPage> page = ReadWritesPage();
  if (!page.ok()) return Refuse(std::string(page.status().message()));
  const absl::StatusOr<Observed> observed = Observe(*arguments);
  if (!observed.ok()) return Refuse(std::string(observed.status().message()));
  if (observed->whole && observed->complete) {
    const std::vector<std::string> wrong = reports::WordsThatDoNotHold(*page, observed->report);
    if (!wrong.empty()) return SayWhatDoesNotHold(wrong);
  }
  if (arguments->Has("--check")) {
    if (!observed->complete) return kLimitReached;
    if (!observed->whole) {
      return Refuse("--check holds the sentences to a whole gate, and this is of a part");
    }
    const std::vector<std::string> stale = StaleWritesPage(observed->report);
    for (const std::string& line : stale) std::fprintf(stdout, "%s\n", line.c_str());
    return stale.empty() ? kAllReadable : kStaleDocument;
  }
  const reports::WritesPage published = reports::Published(*page, observed->report, Revision());
  std::string text = reports::MarkdownOf(published);
  if (format == "html") text = reports::HtmlOf(published);
  if (format == "json") text = reports::ToJson(published);
  if (!PrintOrWrite(*arguments, "gate/durable-writes.md", text)) return kWrongInput;
  return observed->complete ? kAllReadable : kLimitReached;
}

}  // namespace cli
