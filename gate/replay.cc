#include "gate/replay.h"

#include <cstdio>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "gate/debug.h"
#include "gate/documents.h"
#include "gate/explore.h"
#include "gate/regressions.h"
#include "model/catalog/assumptions.h"
#include "model/judge/properties.h"
#include "model/search/replay.h"
#include "reports/gate/causes.h"
#include "reports/gate/summarize.h"
#include "reports/render/colour.h"
#include "reports/render/gate_text.h"
#include "reports/render/outputs.h"
#include "reports/render/timeline.h"
#include "reports/result.h"

namespace gate {
namespace {

int CodeOf(const model::ReplayResult& result) {
  switch (result.outcome) {
    case model::ReplayResult::Outcome::kHolds:
      return result.deviations.empty() ? base::kExitOk : base::kExitStale;
    case model::ReplayResult::Outcome::kViolated:
      return base::kExitFailed;
    case model::ReplayResult::Outcome::kDiverged:
      return base::kExitDiverged;
  }
  return base::kExitUsage;
}

void PrintEndState(const model::ReplayResult& result) {
  std::puts("\nat the end of the schedule");
  for (const engine::Fact& fact : result.end_state)
    std::printf("  %-12s %s\n", fact.of().c_str(), fact.is().c_str());
  for (const model::KnownWindow window : result.known_windows) {
    const model::KnownWindowInfo& info = model::InfoOf(window);
    std::puts("");
    for (const std::string& line : reports::Wrapped(
             absl::StrCat(info.is_hole ? "KNOWN HOLE  " : "HARM  ", info.text, " ", info.harm),
             /*columns=*/100))
      std::puts(line.c_str());
  }
  for (const reports::ChangeReport& change : reports::ChangesOf(result.deviations))
    reports::Print("\n" + reports::ChangeText(change));
  if (!result.excused.empty()) std::puts("");
  for (const auto& [excuse, step] : result.excused) {
    reports::Print(absl::StrCat("EXCUSED  ", model::InfoOf(excuse.property).name, " at step ", step,
                                ", by the assumption ", model::InfoOf(excuse.assumption).name,
                                "\n"));
  }
}

// Adds the trace as a cause, even if it passes, because the HTML report displays only causes.
reports::Result WithTrace(reports::Result page, const engine::ScheduleFile& file,
                          const model::ReplayResult& result) {
  AddDefinitions(page);
  reports::CauseReport* run = page.add_causes();
  if (absl::c_linear_search(result.violated, result.claimed)) {
    *run = reports::CauseOf(std::string(model::InfoOf(*result.claimed).name),
                            MessageOf(*result.claimed, result.timeline), result.timeline);
  } else {
    run->set_title(absl::StrCat("A run of ", file.schedule.scenario));
    for (std::string& fault : reports::FaultsIn(result.timeline))
      run->add_injected_faults(std::move(fault));
    *run->mutable_timeline() = result.timeline;
  }
  run->set_number(1);
  run->add_seen_in(file.schedule.scenario);
  run->set_scenario(file.schedule.scenario);
  run->set_faults(static_cast<uint32_t>(run->injected_faults_size()));
  run->set_steps(static_cast<uint32_t>(result.timeline.steps_size()));
  run->set_schedule_file(file.file);
  run->set_replay(base::ReplayCommand(file.file));
  return page;
}

bool WriteReplayOutputs(const reports::OutputFiles& outputs, const engine::ScheduleFile& file,
                        const model::ReplayResult& replayed) {
  reports::Result result = reports::NewResult("stopgap replay");
  result.set_revision(base::Revision());
  result.set_verdict(VerdictName(replayed.outcome));
  result.set_headline(Conclusion(file, replayed));
  for (const model::Property property : replayed.violated) {
    result.mutable_replay()->add_violated(std::string(model::InfoOf(property).name));
  }
  for (const model::KnownWindow window : replayed.known_windows) {
    const model::KnownWindowInfo& info = model::InfoOf(window);
    if (info.is_hole) result.mutable_replay()->add_holes(std::string(info.name));
  }
  *result.mutable_replay()->mutable_changes() = reports::ChangesOf(replayed.deviations);
  *result.mutable_replay()->mutable_timeline() = replayed.timeline;
  const reports::Result page =
      outputs.html.empty() ? reports::Result() : WithTrace(result, file, replayed);
  return reports::WriteOutputs(outputs, result, &page);
}

// Prints the step of --step, and returns the exit code.
int PrintStep(const ReplayOptions& options, const engine::ScheduleFile& file,
              const model::ReplayResult& result) {
  if (result.until_step.steps().empty()) {
    std::puts(Conclusion(file, result).c_str());
    return base::kExitDiverged;
  }
  reports::Print(reports::LastStepText(result.until_step, *options.step));
  if (options.objects) {
    std::puts("\nobjects");
    for (const std::string& line : result.view) std::printf("  %s\n", line.c_str());
  }
  // The violation may be in an earlier step.
  if (result.outcome == model::ReplayResult::Outcome::kViolated || result.substitution)
    std::printf("\n%s\n", Conclusion(file, result).c_str());
  return CodeOf(result);
}

// Prints the whole run, and returns the exit code.
int PrintRun(const ReplayOptions& options, const engine::ScheduleFile& file,
             const model::ReplayResult& result) {
  reports::Print(options.all ? reports::WholeTimelineText(result.timeline, result.setup)
                             : reports::TimelineText(result.timeline));
  PrintEndState(result);
  std::printf("\n%s\n", Conclusion(file, result).c_str());
  return CodeOf(result);
}

}  // namespace

absl::StatusOr<int> RunReplay(const ReplayOptions& options, const AfterReplay& then) {
  ASSIGN_OR_RETURN(engine::ScheduleFile file, engine::LoadSchedule(options.file));
  if (!options.design.empty()) file.schedule.design = options.design;
  ASSIGN_OR_RETURN(const model::LoadedScenario scenario, ScenarioOf(file));
  model::ReplayRequest request = {.step = options.step, .shows_setup = options.all};
  request.detailed = options.step || !options.outputs.json.empty() || !options.outputs.html.empty();
  ASSIGN_OR_RETURN(const model::ReplayResult result,
                   model::ReplaySchedule(scenario, file, request));

  for (const std::string& warning : result.warnings) base::Warn(warning);
  const int code =
      options.step ? PrintStep(options, file, result) : PrintRun(options, file, result);
  // After a divergence, the steps have other numbers than in the schedule.
  if (options.debug && code != base::kExitDiverged)
    RETURN_IF_ERROR(RunPassForDebugger(scenario, file, result, options.step));
  if (options.step) return code;
  if (then && result.divergence) return base::kExitDiverged;
  if (then) {
    file.schedule.path = result.recorded.path;  // Its choices are where their labels now are.
    return then(scenario, file, code);
  }
  const bool written = WriteReplayOutputs(options.outputs, file, result);
  if (options.save_regression.empty()) return base::FinalExitCode(code, written);
  RETURN_IF_ERROR(SaveRegression(options.save_regression, file, scenario, result));
  for (const size_t step : result.skipped)
    std::printf("left out step %zu: %s\n", step, file.schedule.path.entries[step].step.c_str());
  std::printf("saved as %s\n", RegressionFileNamed(options.save_regression).c_str());
  return base::FinalExitCode(base::kExitOk, written);
}

}  // namespace gate
