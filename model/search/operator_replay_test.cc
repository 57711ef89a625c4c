// Checks that a random execution, saved as a schedule, replays identically without memoization.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/replay.h"
#include "engine/retake.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"
#include "model/search/replay.h"
#include "model/search/timeline.h"

namespace model {
namespace {

using Step = OperatorSystem::Step;
using State = OperatorSystem::State;

constexpr const char* kScenarios[] = {"schema-always", "schema-approved", "migration-always",
                                      "migration-pod-killed"};
constexpr int kEntriesMax = 25;

CheckOptions RememberingPasses(bool memo) {
  CheckOptions options;
  options.memo = memo;
  return options;
}

OperatorSystem::Options WithoutProbes() {
  OperatorSystem::Options options;
  options.probe = false;
  return options;
}

// A workbench and a system with probing disabled, since only transitions matter here.
struct Bench {
  Bench(const LoadedScenario& scenario, bool memo)
      : workbench(std::move(*Workbench::Make(scenario, RememberingPasses(memo)))),
        system(workbench->initial(), workbench->runner(), workbench->actors(), workbench->goals(),
               WithoutProbes()) {}

  std::unique_ptr<Workbench> workbench;
  OperatorSystem system;
};

// Created once per scenario. Only the memo persists between executions.
struct Pair {
  explicit Pair(const LoadedScenario& scenario)
      : scenario(scenario), recording(scenario, true), replaying(scenario, false) {}
  const LoadedScenario scenario;
  Bench recording;
  Bench replaying;
};

Pair& PairOf(size_t index) {
  static std::vector<std::unique_ptr<Pair>> pairs(std::size(kScenarios));
  if (pairs[index] == nullptr) {
    pairs[index] = std::make_unique<Pair>(*LoadNamedScenario("scenarios", kScenarios[index]));
  }
  return *pairs[index];
}

// Executes `step` with a random choice and crash point.
engine::Retaken<State> TakeAny(OperatorSystem& system, const State& state, const Step& step,
                               uint32_t faults, engine::PathEntry& entry) {
  const engine::Retaken<State> fault_free = engine::Retake(system, state, step, {}, 0, faults);
  engine::Picks picks;
  if (!fault_free.options.empty() && *rc::gen::inRange(0, 3) == 0) {
    const auto point = *rc::gen::inRange<uint32_t>(0, fault_free.options.size());
    picks = {{point, *rc::gen::inRange<uint32_t>(1, fault_free.options[point])}};
  }
  const auto crash_point = *rc::gen::weightedOneOf<uint32_t>(
      {{3, rc::gen::just(uint32_t{0})}, {1, rc::gen::inRange<uint32_t>(1, 9)}});
  engine::Retaken<State> retaken = engine::Retake(system, state, step, picks, crash_point, faults);
  if (crash_point != 0 && retaken.crash_taken) {
    entry.crash_point = {crash_point, retaken.crash_label};
  } else if (crash_point != 0) {
    retaken = engine::Retake(system, state, step, picks, 0, faults);
  }
  entry.choices = retaken.choices;
  return retaken;
}

// An execution of at most kEntriesMax entries, with its events and violations.
struct Recorded {
  engine::Path path;
  std::vector<std::string> events;
  std::vector<engine::Finding> findings;
};

Recorded AnyRun(OperatorSystem& system) {
  Recorded run;
  State state = system.Initial()[0];
  uint32_t faults = 0;
  const int entries = *rc::gen::inRange(1, kEntriesMax + 1);
  for (int i = 0; i < entries; ++i) {
    std::vector<Step> steps;
    system.Steps(state, steps);
    if (steps.empty()) break;
    const Step& step = steps[*rc::gen::inRange<size_t>(0, steps.size())];
    engine::PathEntry entry;
    entry.step = system.Label(state, step);
    engine::Retaken<State> taken = TakeAny(system, state, step, faults, entry);
    if (!taken.state) break;
    state = *std::move(taken.state);
    faults = taken.faults;
    entry.key = system.Key(state);
    run.path.entries.push_back(std::move(entry));
    for (const engine::Event& event : taken.events) run.events.push_back(event.ShortDebugString());
    run.findings.insert(run.findings.end(), taken.findings.begin(), taken.findings.end());
  }
  return run;
}

RC_GTEST_PROP(OperatorReplayTest, ARecordedRunReplaysToTheSameRun, ()) {
  Pair& pair = PairOf(*rc::gen::inRange<size_t>(0, std::size(kScenarios)));
  const Recorded run = AnyRun(pair.recording.system);
  RC_CLASSIFY(run.path.entries.size() >= kEntriesMax / 2, "at least half as long as can be");
  const std::string text = engine::FormatSchedule({.scenario = pair.scenario.path,
                                                   .scenario_sha256 = pair.scenario.sha256,
                                                   .design = "current",
                                                   .options = {},
                                                   .violates = "",
                                                   .path = run.path});
  const auto read = engine::ParseSchedule(text, "recorded");
  RC_ASSERT(read.ok());

  const engine::Replayed<State> replayed =
      engine::Replay(pair.replaying.system, read->schedule.path);
  RC_ASSERT(!replayed.divergence);
  RC_ASSERT(replayed.path() == run.path);
  std::vector<std::string> events;
  std::vector<engine::Finding> findings;
  for (const auto& step : replayed.steps) {
    for (const engine::Event& event : step.events) events.push_back(event.ShortDebugString());
    findings.insert(findings.end(), step.findings.begin(), step.findings.end());
  }
  RC_ASSERT(events == run.events);
  RC_ASSERT(findings == run.findings);
}

}  // namespace
}  // namespace model
