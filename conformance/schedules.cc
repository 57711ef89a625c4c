// Writes schedules for conformance_test.py.
//
//   schedules SCENARIO_DIRECTORY OUTPUT_DIRECTORY WRITE,WRITE... SCENARIO...
//     For the first occurrence of each durable write, one run with a crash before it and one with a
//     crash after it: SCENARIO.before.WRITE.schedule. If the scenario has an upgrade, it happens
//     while the Apply runs.
//   schedules SCENARIO_DIRECTORY OUTPUT_DIRECTORY SEED SCENARIO...
//     One random run of each scenario that can be replayed live: SCENARIO.SEED.schedule.
//
// Every run continues until it has recovered.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/files.h"
#include "base/hash.h"
#include "conformance/limits.h"
#include "model/check.h"
#include "model/engine/retake.h"

namespace conformance {
namespace {

using SystemStep = model::OperatorSystem::Step;

constexpr size_t kStepsMax = 100;
constexpr uint32_t kRandomFaultsMax = 4;

// An execution under construction.
struct Walk {
  model::Workbench* bench;
  sim::World state;
  model::Path path = {};
  uint32_t faults = 0;

  // Returns the enabled steps that can be done live. The clock's is last.
  std::vector<SystemStep> Steps() const {
    std::vector<SystemStep> steps;
    bench->system().Steps(state, steps);
    std::erase_if(steps, [&](const SystemStep& step) {
      if (step.pass) return false;
      // See docs/operator/conformance.md#known-divergences.
      if (step.world->Is(sim::Act::kAlter) || step.world->Is(sim::KillPodStep::kEvict)) return true;
      sim::World end = state;
      bench->actors().Take(end, *step.world);
      return !LimitOf(state, *step.world, end).empty();
    });
    return steps;
  }

  // Returns false, and changes nothing, if the step has no such crash point or choice.
  bool Take(const SystemStep& step, uint32_t crash = 0, const model::Picks& picks = {}) {
    const auto taken = model::Retake(bench->system(), state, step, picks, crash, faults);
    if (!taken.state || !taken.all_picks_made || !taken.state->in_flight.empty()) return false;
    for (const model::Choice& choice : taken.choices) {
      if (choice.options == 2) return false;  // A pause or a failed read.
    }
    path.entries.push_back({bench->system().Label(state, step),
                            taken.choices,
                            {crash, taken.crash_label},
                            bench->system().Key(*taken.state)});
    state = *taken.state;
    faults = taken.faults;
    return true;
  }

  // Returns the next step of recovery, or nullopt if the run is over.
  std::optional<SystemStep> Next() const {
    model::FindingList findings;
    model::Visit visit(findings, model::kNoNode, faults);
    for (const SystemStep& step : Steps()) {
      if (!step.traits.recovers || path.entries.size() >= kStepsMax) continue;
      const bool waits = !step.pass && step.world->kind() == sim::StepKind::kAdvanceClock;
      if (!waits || bench->system().Check(state, visit) == model::StateStatus::kOpen) return step;
    }
    return std::nullopt;
  }

  void Recover() {
    while (const std::optional<SystemStep> step = Next()) Take(*step);
  }
};

class Generator {
 public:
  Generator(const model::LoadedScenario& scenario, const std::string& directory)
      : scenario_(scenario), directory_(directory) {
    options_.design = lifecycle::dispatch::CurrentDesign();
    options_.vary_jobs = false;
    bench_ = model::Workbench::Make(scenario, options_).value();
  }

  void WriteCrashes(const std::set<std::string>& writes) {
    Walk walk{bench_.get(), bench_->initial()};
    std::set<std::string> seen;
    while (const std::optional<SystemStep> step = walk.Next()) {
      for (uint32_t ordinal = 1;; ++ordinal) {
        Walk crashed = walk;
        if (!crashed.Take(*step, ordinal)) break;
        // "stop after job-created job/x"
        const std::vector<std::string> words =
            absl::StrSplit(crashed.path.entries.back().crash_point.label, ' ');
        for (const absl::string_view write : absl::StrSplit(words[2], '+')) {
          const std::string name = absl::StrCat(words[1], ".", write);
          if (!seen.insert(name).second || !writes.contains(std::string(write))) continue;
          crashed.Recover();
          Save(crashed, name);
        }
      }
      walk.Take(*step);
      if (!seen.contains("after.job-recorded")) continue;
      for (const SystemStep& other : walk.Steps()) {
        if (!other.pass && other.world->Is(sim::Act::kUpgrade)) walk.Take(other);
      }
    }
  }

  void WriteRandom(const std::string& seed) {
    if (!LimitOf(*scenario_.scenario, bench_->initial()).empty()) return;
    int64_t draws = 0;
    const auto draw = [&](size_t count) {
      return static_cast<uint32_t>(
          base::Hasher().Text(seed).Text(scenario_.name).Int(++draws).Finish().lo % count);
    };
    Walk walk{bench_.get(), bench_->initial()};
    while (walk.Next() && walk.faults < kRandomFaultsMax) {
      const std::vector<SystemStep> steps = walk.Steps();
      const SystemStep& step = steps[draw(steps.size())];
      const uint32_t roll = draw(16);
      if (!step.traits.recovers && roll >= 4) {
        walk.Take(*walk.Next());
      } else if (roll == 0) {
        walk.Take(step, /*crash=*/1 + draw(6)) || walk.Take(step);
      } else if (roll == 1) {
        walk.Take(step, 0, {{draw(4), 1 + draw(4)}}) || walk.Take(step);
      } else {
        walk.Take(step);
      }
    }
    walk.Recover();
    Save(walk, seed);
  }

 private:
  void Save(const Walk& walk, const std::string& name) {
    const model::Schedule schedule = model::Recorded(
        scenario_, options_, walk.path, model::Replay(bench_->system(), walk.path), "");
    const absl::Status written =
        base::WriteFile(absl::StrCat(directory_, "/", scenario_.name, ".", name, ".schedule"),
                        model::FormatSchedule(schedule));
    STOPGAP_CHECK(written.ok(), written.message());
  }

  const model::LoadedScenario& scenario_;
  const std::string directory_;
  model::CheckOptions options_;
  std::unique_ptr<model::Workbench> bench_;
};

}  // namespace
}  // namespace conformance

int main(int argc, char** argv) {
  STOPGAP_CHECK(argc >= 5, "usage: schedules SCENARIOS OUTPUT WRITES|SEED SCENARIO...");
  const auto scenarios = model::LoadScenarios(argv[1], {argv + 4, argv + argc});
  STOPGAP_CHECK(scenarios.ok(), scenarios.status().message());
  for (const model::LoadedScenario& scenario : *scenarios) {
    conformance::Generator generator(scenario, argv[2]);
    if (absl::ascii_isdigit(argv[3][0])) {
      generator.WriteRandom(argv[3]);
    } else {
      generator.WriteCrashes(absl::StrSplit(argv[3], ','));
    }
  }
}
