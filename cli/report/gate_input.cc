#include "cli/report/gate_input.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/common/command.h"
#include "cli/gate/explore.h"
#include "base/files.h"
#include "cli/tree.h"
#include "reports/causes.h"
#include "reports/tables/durable_writes.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

std::string Docs(const std::string& name) { return absl::StrCat(Root(), "/docs/", name); }

bool IsComplete(const reports::ScenarioReport& scenario) {
  return scenario.verdict() != reports::kUndecided && scenario.error().empty();
}

// Whether the tree has these scenarios and no other.
bool IsOfEveryScenario(const reports::GateReport& report) {
  const absl::StatusOr<std::vector<model::LoadedScenario>> scenarios = ScenariosNamed({});
  return scenarios.ok() && std::equal(scenarios->begin(), scenarios->end(),
                                      report.scenarios().begin(), report.scenarios().end(),
                                      [](const model::LoadedScenario& scenario,
                                         const reports::ScenarioReport& found) {
                                        return scenario.name == found.scenario();
                                      });
}

absl::StatusOr<Observed> ReadObserved(const std::string& file) {
  const absl::StatusOr<std::string> json = ReadFile(file);
  if (!json.ok()) return json.status();
  absl::StatusOr<reports::GateReport> report = reports::GateReportOf(*json);
  if (!report.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(file,
                                                   ": expected what stopgap gate --json writes: ",
                                                   absl::string_view(report.status().message())));
  }
  if (report->interrupted()) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": is of a gate that was stopped"));
  }
  if (!reports::HasThisBuildsProperties(*report)) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ": was written by another build, whose properties are not this one's"));
  }
  for (const reports::ScenarioReport& scenario : report->scenarios()) {
    if (scenario.error().empty() && scenario.design() != reports::kCurrentDesign) {
      return absl::InvalidArgumentError(
          absl::StrCat(file, ": is of the design ", scenario.design(), ", and not of the current"));
    }
  }
  Observed observed;
  observed.whole = report->whole() && IsOfEveryScenario(*report);
  observed.report = *std::move(report);
  return observed;
}

absl::StatusOr<Observed> Explore(const Arguments& arguments) {
  const absl::StatusOr<int> at_once = AtOnce(arguments);
  if (!at_once.ok()) return at_once.status();
  absl::StatusOr<std::vector<model::LoadedScenario>> scenarios =
      ScenariosNamed(arguments.All("--scenario"));
  if (!scenarios.ok()) return scenarios.status();

  ExploreRequest explore;
  explore.scenarios = *std::move(scenarios);
  explore.at_once = *at_once;
  explore.quiet = arguments.Has("--quiet");
  Observed observed;
  observed.whole = !arguments.Has("--scenario");
  for (reports::ScenarioReport& scenario : ExploreAll(explore)) {
    *observed.report.add_scenarios() = std::move(scenario);
  }
  reports::Total(observed.report);
  return observed;
}

// Why what a command asks for cannot be done with what was observed; empty when it can.
std::string WhyNot(const Arguments& arguments, const Observed& observed) {
  if (!arguments.Has("--write")) return "";
  if (!observed.whole) return "--write takes the whole table, and this is of a part";
  if (!observed.complete) return "a limit came first, so nothing is written";
  return "";
}

}  // namespace

OptionNames ObservingOptions(const std::vector<std::string>& with_value,
                             const std::vector<std::string>& without_value) {
  OptionNames names = {.with_value = {"--scenario", "--from", "--jobs"},
                       .without_value = {"--quiet", "--help"},
                       .repeated = {"--scenario"}};
  names.with_value.insert(with_value.begin(), with_value.end());
  names.without_value.insert(without_value.begin(), without_value.end());
  return names;
}

absl::StatusOr<int> AtOnce(const Arguments& arguments) {
  const auto jobs = arguments.Count("--jobs", 64);
  if (!jobs.ok()) return jobs.status();
  return static_cast<int>(jobs->value_or(2));
}

absl::StatusOr<Observed> Observe(const Arguments& arguments) {
  if (!arguments.rest().empty()) {
    return absl::InvalidArgumentError(absl::StrCat("unexpected \"", arguments.rest()[0], "\""));
  }
  if (arguments.Has("--write") && arguments.Has("--scenario")) {
    return absl::InvalidArgumentError(
        "--write takes the whole table, so it cannot be of some scenarios");
  }
  const std::optional<std::string> file = arguments.Get("--from");
  if (file && (arguments.Has("--scenario") || arguments.Has("--jobs"))) {
    return absl::InvalidArgumentError(
        "--from explores nothing, so neither --scenario nor --jobs can be said with it");
  }
  const std::optional<std::string> json = arguments.Get("--json");
  if (file && json && AreOneFile(*file, *json)) {
    return absl::InvalidArgumentError(
        absl::StrCat(*file, ": --json would replace what --from reads"));
  }
  if (file) {
    std::error_code none;
    const auto written = std::filesystem::last_write_time(*file, none);
    if (!none && IsNewerThan(Root(), ExploredFolders(), written)) {
      const std::string old = absl::StrCat(*file, ": is older than the tree that it is about");
      if (arguments.Has("--write")) return absl::FailedPreconditionError(old);
      std::fprintf(stderr, "stopgap: %s\n", old.c_str());
    }
  }
  absl::StatusOr<Observed> observed = file ? ReadObserved(*file) : Explore(arguments);
  if (!observed.ok()) return observed;
  for (const reports::ScenarioReport& scenario : observed->report.scenarios()) {
    observed->complete &= IsComplete(scenario);
    observed->broken |= scenario.violations_size() > 0;
  }
  const std::string why_not = WhyNot(arguments, *observed);
  if (!why_not.empty()) return absl::InvalidArgumentError(why_not);
  if (!observed->complete) {
    std::fputs("stopgap: a limit came first, so this is of a part of what there is\n", stderr);
  }
  if (observed->broken) {
    std::fputs("stopgap: a property broke; stopgap gate shows how\n", stderr);
  }
  return observed;
}

absl::StatusOr<reports::Exemptions> ReadExemptions() {
  const absl::StatusOr<std::string> decisions = ReadFile(Docs("internals/decisions.md"));
  if (!decisions.ok()) return decisions.status();
  return reports::ParseExemptions(*decisions);
}

std::string SourceOf(const std::string& file) {
  const absl::StatusOr<std::string> source = ReadFile(absl::StrCat(Root(), "/", file));
  return source.ok() ? *source : "";
}

std::map<std::string, std::string> Definitions() {
  std::map<std::string, std::string> words;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(absl::StrCat(Root(), "/docs"), error), end;
       !error && at != end; at.increment(error)) {
    if (at->path().extension() != ".md") continue;
    words.merge(reports::PromisesOf(SourceOf(at->path().lexically_relative(Root()).string())));
  }
  return words;
}

void AddDefinitions(reports::Outcome& outcome) {
  for (const auto& [name, meaning] : Definitions()) {
    reports::Word* word = outcome.add_words();
    word->set_name(name);
    word->set_meaning(meaning);
  }
}

std::string DriftFrom(const std::string& name, const std::string& text,
                      const std::string& command) {
  const absl::StatusOr<std::string> kept = ReadFile(Docs(name));
  if (!kept.ok()) {
    return absl::StrCat(kept.status().message(), "; ./stopgap ", command, " --write makes it");
  }
  if (*kept == text) return "";
  return absl::StrCat("docs/", name, " is not what was observed; ./stopgap ", command,
                      " --write renews it");
}

absl::StatusOr<reports::WritesPage> ReadWritesPage() {
  const std::string file = Docs("gate/durable-writes.textproto");
  const absl::StatusOr<std::string> text = ReadFile(file);
  if (!text.ok()) return text.status();
  absl::StatusOr<reports::WritesPage> page = reports::WritesPageOf(*text);
  if (page.ok()) return page;
  return absl::InvalidArgumentError(absl::StrCat(file, ": ", page.status().message()));
}

std::vector<std::string> StaleWritesPage(const reports::GateReport& report) {
  const absl::StatusOr<reports::WritesPage> page = ReadWritesPage();
  if (!page.ok()) return {std::string(page.status().message())};
  std::vector<std::string> wrong = reports::WordsThatDoNotHold(*page, report);
  if (!wrong.empty()) return wrong;
  const std::string now = reports::MarkdownOf(reports::Published(*page, report, ""));
  if (reports::WithoutFigures(SourceOf("docs/gate/durable-writes.md")) ==
      reports::WithoutFigures(now)) {
    return {};
  }
  return {
      "docs/gate/durable-writes.md is not what its sentences make; ./stopgap table --write renews "
      "it"};
}

bool PrintOrWrite(const Arguments& arguments, const std::string& name, const std::string& text) {
  if (!arguments.Has("--write")) {
    std::fputs(text.c_str(), stdout);
    return true;
  }
  const absl::Status written = WriteFile(Docs(name), text);
  if (!written.ok()) Refuse(std::string(written.message()));
  return written.ok();
}

}  // namespace cli
