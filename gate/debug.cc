#include "gate/debug.h"

#include <cstdio>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "model/judge/properties.h"
#include "reports/gate/causes.h"

namespace gate {

// This file has no debug information, so gdb can read a global but no argument.
extern "C" {
volatile model::EntryFunction stopgap_chosen_entry = nullptr;
}

// debug.gdb stops in the first call of `stopgap_chosen_entry` after this one. A replay has made
// many before it.
[[gnu::noinline]] void BeforeTheChosenPass() { std::fflush(stdout); }

namespace {

using engine::PropertyViolation;

// Returns the label of the first of `passes` that violates `property`, or "".
std::string PassThatViolates(const google::protobuf::RepeatedPtrField<engine::NextPass>& passes,
                             const std::string& property) {
  for (const engine::NextPass& pass : passes) {
    for (const PropertyViolation& violation : pass.violations()) {
      if (violation.property() == property) return pass.step();
    }
  }
  return "";
}

std::optional<model::ChosenPass> PassWithRole(const engine::Timeline& timeline,
                                              PropertyViolation::Role role) {
  for (int at = 0; at < timeline.steps_size(); ++at) {
    const engine::TimelineStep& step = timeline.steps(at);
    for (const PropertyViolation& violation : step.violations()) {
      if (violation.role() != role) continue;
      if (!violation.after_restart()) return model::ChosenPass{at};
      return model::ChosenPass{at, PassThatViolates(step.next(), violation.property())};
    }
  }
  return std::nullopt;
}

// Returns the last pass over the resource that hangs. If there is none, returns the last step.
int LastStepOfInterest(const engine::Timeline& timeline) {
  const engine::Cycle& hang = timeline.cycle();
  std::optional<int> last_pass;
  int number = 0;
  for (const auto* steps : {&timeline.steps(), &hang.stem(), &hang.loop()}) {
    if (steps == &hang.stem()) number += hang.steps_skipped();
    for (const engine::TimelineStep& step : *steps) {
      if (!step.about().empty() && absl::StartsWith(hang.text(), step.about())) last_pass = number;
      ++number;
    }
  }
  return last_pass.value_or(number - 1);
}

}  // namespace

model::ChosenPass SuspectPassOf(const model::ReplayResult& result) {
  if (result.violated.empty()) return {LastStepOfInterest(result.timeline)};
  const bool shows_the_claim = absl::c_linear_search(result.violated, result.claimed);
  const std::string property(
      model::InfoOf(shows_the_claim ? *result.claimed : result.violated.front()).name);
  engine::Timeline timeline = result.timeline;
  reports::AssignRoles(property, timeline);
  for (const auto role : {PropertyViolation::FIRST_SIGN, PropertyViolation::REPORTED}) {
    if (const std::optional<model::ChosenPass> pass = PassWithRole(timeline, role)) return *pass;
  }
  if (timeline.steps().empty() && timeline.cycle().property().empty())
    return {-1, PassThatViolates(timeline.next(), property)};
  return {LastStepOfInterest(timeline)};
}

absl::Status RunPassForDebugger(const model::LoadedScenario& scenario,
                                const engine::ScheduleFile& file, const model::ReplayResult& result,
                                std::optional<int> step) {
  const model::ChosenPass chosen = step ? model::ChosenPass{*step} : SuspectPassOf(result);
  return model::RerunPass(
      scenario, file, chosen, [&](int found, const std::string& label, model::EntryFunction run) {
        if (step && found != *step) std::printf("\nstep %d is no pass of the manager", *step);
        std::printf("\nstopping %s step %d: %s\n",
                    chosen.after_restart.empty() ? "at" : "in a manager that restarts after", found,
                    label.c_str());
        stopgap_chosen_entry = run;
        BeforeTheChosenPass();
      });
}

}  // namespace gate
