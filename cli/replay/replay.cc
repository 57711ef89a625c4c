// `stopgap replay FILE`: runs a saved schedule again, and says whether it still breaks anything.

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/arguments.h"
#include "cli/common/colour.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "cli/gate/regressions.h"
#include "cli/report/gate_input.h"
#include "cli/gate/baseline.h"
#include "model/check.h"
#include "model/engine/schedule.h"
#include "model/properties/properties.h"
#include "model/scenarios/scenario.h"
#include "reports/causes.h"
#include "reports/difference.h"
#include "reports/render/page.h"
#include "reports/report.pb.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"

namespace cli {
namespace {

constexpr char kReplayUsage[] =
    "stopgap replay FILE [OPTIONS]: run a saved schedule again on the code as it is now\n"
    "\n"
    "  --all             every step by itself, with each field that it changed\n"
    "  --step N          only step N, and all about it: what it changed, what is true then, and\n"
    "                    what the next process would do\n"
    "  --objects         with --step, whole objects too\n"
    "  --against PROGRAM runs another build beside it, and says where the two part\n"
    "  --json FILE       write the run in detail, for other programs\n"
    "  --html FILE       the same as a page to look at it step by step\n"
    "  --keep NAME       keep a run that holds now in scenarios/regressions/, where every gate "
    "runs it "
    "again\n"
    "  --bisect          end with 125 also where this tree cannot be built or cannot read the "
    "schedule,\n"
    "                    so that `git bisect run ./stopgap replay FILE --bisect` passes over it\n"
    "\n"
    "Exit codes: 0 nothing breaks any more; 1 it still does; 2 the input was wrong; 125 the run\n"
    "goes another way now, so nothing can be said of the rest of it (`git bisect run` skips that\n"
    "revision). What `stopgap try` saved ends as `try` does: 0 when the fault does not show.\n";

int CodeOf(const model::ReplayResult& result) {
  switch (result.outcome) {
    case model::ReplayResult::Outcome::kHolds:
      return kAllReadable;
    case model::ReplayResult::Outcome::kViolated:
      return kUnreadableWindow;
    case model::ReplayResult::Outcome::kDiverged:
      return kCannotCompare;
  }
  return kWrongInput;
}

// Says that a schedule means nothing to this tree. `git bisect run` passes over one that cannot
// tell.
int CannotRead(const Arguments& arguments, const absl::Status& why) {
  const int code = Refuse(std::string(why.message()));
  return arguments.Has("--bisect") ? kCannotCompare : code;
}

// One run as an outcome, for the page.
reports::Outcome OutcomeOf(const model::ScheduleFile& file, const model::ReplayResult& result) {
  reports::Outcome outcome;
  outcome.set_command("stopgap replay");
  outcome.set_verdict(VerdictName(result.outcome));
  outcome.set_headline(Conclusion(file, result));
  outcome.set_program(Program());
  outcome.set_revision(Revision());
  AddDefinitions(outcome);
  reports::CauseReport* run = outcome.add_causes();
  run->set_number(1);
  run->set_title(absl::StrCat("A run of ", file.schedule.scenario));
  run->add_seen_in(file.schedule.scenario);
  run->set_scenario(file.schedule.scenario);
  if (result.claimed && result.outcome == model::ReplayResult::Outcome::kViolated) {
    const model::PropertyInfo& info = model::InfoOf(*result.claimed);
    run->set_title(std::string(info.broken));
    run->set_property(std::string(info.name));
    const std::map<std::string, std::string> words = Definitions();
    const auto promise = words.find(run->property());
    run->set_must_hold(promise == words.end() ? std::string(info.promise) : promise->second);
    for (reports::PlaceReport& place : reports::WhereBroken(result.timeline, run->property())) {
      *run->add_where() = std::move(place);
    }
  }
  for (std::string& fault : reports::FaultsIn(result.timeline)) run->add_needs(std::move(fault));
  run->set_faults(static_cast<uint32_t>(run->needs_size()));
  run->set_steps(static_cast<uint32_t>(result.timeline.steps_size()));
  run->set_schedule_file(file.file);
  run->set_replay(ReplayCommand(file.file));
  *run->mutable_timeline() = result.timeline;
  return outcome;
}

reports::ReplayReport ReportOf(const model::ReplayResult& result) {
  reports::ReplayReport report;
  report.set_version(reports::kReportVersion);
  report.set_verdict(VerdictName(result.outcome));
  for (const model::Property property : result.violated) {
    report.add_broken(std::string(model::InfoOf(property).name));
  }
  *report.mutable_timeline() = result.timeline;
  return report;
}

}  // namespace

int Replay(const std::vector<std::string>& words) {
  const absl::StatusOr<Arguments> arguments =
      Arguments::Parse(words, {.with_value = {"--step", "--against", "--json", "--html", "--keep"},
                               .without_value = {"--help", "--all", "--objects", "--bisect"}});
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(kReplayUsage, stdout);
    return kAllReadable;
  }
  if (arguments->rest().size() != 1) return Refuse("expected one schedule: stopgap replay FILE");
  const auto step = arguments->Number("--step", 1'000'000);
  if (!step.ok()) return Refuse(std::string(step.status().message()));
  if (arguments->Has("--objects") && !*step) return Refuse("--objects is of one step: --step N");
  for (const char* option : {"--json", "--html", "--keep", "--against"}) {
    if (*step && arguments->Has(option)) {
      return Refuse(absl::StrCat(option, " is of the whole run, so it goes without --step"));
    }
  }
  const std::string& file = arguments->rest()[0];
  const std::string told = arguments->Get("--json").value_or("");
  const std::string shown = arguments->Get("--html").value_or("");
  if ((!told.empty() && (AreOneFile(told, file) || AreOneFile(told, shown))) ||
      (!shown.empty() && AreOneFile(shown, file))) {
    return Refuse("--json, --html and the schedule have to be different files");
  }
  const absl::StatusOr<model::ScheduleFile> read = model::LoadSchedule(file);
  if (!read.ok()) return CannotRead(*arguments, read.status());
  if (read->schedule.design == kTryDesign) {
    if (*step) return Refuse("--step is for schedules of `gate`; what `try` saved is shown whole");
    return TryAgain(read->schedule);
  }
  const absl::StatusOr<model::LoadedScenario> scenario =
      model::LoadNamedScenario(absl::StrCat(Root(), "/scenarios"),
                               std::filesystem::path(read->schedule.scenario).stem().string());
  if (!scenario.ok()) {
    const absl::Status wrong =
        read->Expected(read->scenario_line,
                       absl::StrCat("a scenario that can be read: ", scenario.status().message()));
    return CannotRead(*arguments, wrong);
  }
  const size_t entries = read->schedule.path.entries.size();
  if (*step && **step >= entries) {
    return Refuse(entries == 0
                      ? absl::StrCat(file, " has no steps")
                      : absl::StrCat("expected --step from 0 to ", entries - 1, ", got ", **step));
  }
  model::ReplayRequest request;
  if (*step) request.step = static_cast<size_t>(**step) + 1;
  const std::optional<std::string> against = arguments->Get("--against");
  const std::optional<std::string> json = arguments->Get("--json");
  if (json) {
    if (absl::Status may = MayWriteReport(*json); !may.ok())
      return Refuse(std::string(may.message()));
  }
  const std::optional<std::string> page = arguments->Get("--html");
  if (page) {
    if (absl::Status may = MayWriteFile(*page); !may.ok())
      return Refuse(std::string(may.message()));
  }
  request.detailed = *step || against || json || page;
  const absl::StatusOr<model::ReplayResult> result =
      model::ReplaySchedule(*scenario, *read, request);
  if (!result.ok()) return CannotRead(*arguments, result.status());

  for (const std::string& warning : result->warnings) {
    std::fprintf(stderr, "stopgap: %s\n", warning.c_str());
  }
  if (*step) {
    if (result->divergence) {
      std::fprintf(stdout, "%s\n", Conclusion(*read, *result).c_str());
      return kCannotCompare;
    }
    const int last = result->timeline.steps_size() - 1;
    Say(reports::StepText(result->timeline, last));
    if (arguments->Has("--objects")) {
      std::fputs("\nobjects\n", stdout);
      for (const std::string& line : result->view) std::fprintf(stdout, "  %s\n", line.c_str());
    }
    return CodeOf(*result);
  }
  Say(arguments->Has("--all") ? reports::WholeTimelineText(result->timeline)
                              : reports::TimelineText(result->timeline));
  std::fprintf(stdout, "\n%s\n", Conclusion(*read, *result).c_str());
  if (against) {
    const absl::StatusOr<model::Timeline> other = TimelineBy(*against, file);
    if (!other.ok()) return Refuse(std::string(other.status().message()));
    const auto difference = reports::FirstDifference(*other, result->timeline);
    std::fprintf(stdout, "the other build %s\n",
                 difference ? reports::DifferenceText(*difference).c_str() : "does the same");
  }
  bool all = true;
  const auto write = [&all](const std::optional<std::string>& to, const auto& text) {
    const absl::Status written = to ? WriteFile(*to, text()) : absl::OkStatus();
    if (!written.ok()) Refuse(std::string(written.message()));
    all &= written.ok();
  };
  write(page, [&] { return reports::PageOf(OutcomeOf(*read, *result)); });
  write(json, [&] { return reports::ToJson(ReportOf(*result)); });
  if (const auto name = arguments->Get("--keep")) {
    const absl::Status kept = Keep(*name, file, *result);
    if (!kept.ok()) return Refuse(std::string(kept.message()));
    std::fprintf(stdout, "kept as scenarios/regressions/%s.schedule\n", name->c_str());
    return all ? kAllReadable : kWrongInput;
  }
  // What was found is worth more than what could not be written.
  return all || CodeOf(*result) == kUnreadableWindow ? CodeOf(*result) : kWrongInput;
}

}  // namespace cli
