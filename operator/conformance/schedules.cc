// Writes schedules for tests/operator/conformance_test.py.
//
//   schedules SCENARIO_DIRECTORY OUTPUT_DIRECTORY WRITE SCENARIO...
//     For the first occurrence of a durable write, one run with a crash before it and one with a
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
#include "engine/retake.h"
#include "model/search/explore.h"
#include "operator/conformance/limits.h"

namespace conformance {
namespace {

using SystemStep = model::OperatorSystem::Step;

constexpr size_t kStepsMax = 100;
constexpr uint32_t kRandomFaultsMax = 4;

// An execution under construction.
struct Walk {
  model::Workbench* bench;
  sim::World state;
  engine::Path path = {};
  uint32_t faults = 0;

  // Returns the enabled steps that can be done live. The clock's is last.
  std::vector<SystemStep> Steps() const {
    std::vector<SystemStep> steps;
    bench->system().Steps(state, steps);
    std::erase_if(steps, [&](const SystemStep& step) {
      if (step.pass) return false;
      // See docs/operator.md#known-divergences.
      if (step.world->Is(sim::Act::kAlter) || step.world->Is(sim::KillPodStep::kEvict)) return true;
      sim::World end = state;
      bench->actors().Take(end, *step.world);
      return !LimitOf(state, *step.world, end).empty();
    });
    return steps;
  }

  // Returns false, and changes nothing, if the step has no such crash point or choice.
  bool Take(const SystemStep& step, uint32_t crash = 0, const engine::Picks& picks = {}) {
    const auto taken = engine::Retake(bench->system(), state, step, picks, crash, faults);
    if (!taken.state || !taken.all_picks_made || !taken.state->in_flight.empty()) return false;
    for (const engine::Choice& choice : taken.choices) {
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
    engine::FindingList findings;
    engine::Visit visit(findings, engine::kNoNode, faults);
    for (const SystemStep& step : Steps()) {
      if (!step.traits.recovers || path.entries.size() >= kStepsMax) continue;
      const bool waits = !step.pass && step.world->kind() == sim::StepKind::kAdvanceClock;
      if (!waits || bench->system().Check(state, visit) == engine::StateStatus::kOpen) return step;
    }
    return std::nullopt;
  }

  void Recover() {
    while (const std::optional<SystemStep> step = Next()) Take(*step);
  }
};

// Continues `walk` without faults up to a crash on one `side` of the next `write`, if there is one.
std::optional<Walk> CrashAt(Walk walk, const std::string& side, const std::string& write) {
  bool has_job = false;
  while (const std::optional<SystemStep> step = walk.Next()) {
    Walk crashed = walk;
    for (uint32_t ordinal = 1; crashed.Take(*step, ordinal); ++ordinal, crashed = walk) {
      // "stop after job-created job/x"
      const std::vector<std::string> words =
          absl::StrSplit(crashed.path.entries.back().crash_point.label, ' ');
      const std::set<std::string> writes = absl::StrSplit(words[2], '+');
      if (words[1] == side && writes.contains(write)) return crashed;
      has_job = has_job || writes.contains("job-recorded");
    }
    walk.Take(*step);
    for (const SystemStep& other : walk.Steps()) {
      if (has_job && !other.pass && other.world->Is(sim::Act::kUpgrade)) walk.Take(other);
    }
  }
  return std::nullopt;
}

class Generator {
 public:
  Generator(const model::LoadedScenario& scenario, const std::string& directory)
      : scenario_(scenario), directory_(directory) {
    options_.design = lifecycle::dispatch::CurrentDesign();
    options_.vary_jobs = false;
    bench_ = model::Workbench::Make(scenario, options_).value();
  }

  void WriteCrashes(const std::string& write) {
    Walk start{bench_.get(), bench_->initial()};
    // Some writes happen only in the recovery from an earlier crash.
    for (const char* earlier : {"", "dispatch-mark", "job-created"}) {
      const Walk walk = *earlier == '\0' ? start : CrashAt(start, "after", earlier).value();
      if (!CrashAt(walk, "before", write)) continue;
      for (const char* side : {"before", "after"}) {
        Walk crashed = CrashAt(walk, side, write).value();
        crashed.Recover();
        Save(crashed, absl::StrCat(side, ".", write));
      }
      return;
    }
    STOPGAP_UNREACHABLE(absl::StrCat(scenario_.name, " never makes the write ", write));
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
    const engine::Schedule schedule = model::Recorded(scenario_, options_, walk.path, "");
    const absl::Status written =
        base::WriteFile(absl::StrCat(directory_, "/", scenario_.name, ".", name, ".schedule"),
                        engine::FormatSchedule(schedule));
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
  STOPGAP_CHECK(argc >= 5, "usage: schedules SCENARIOS OUTPUT WRITE|SEED SCENARIO...");
  const auto scenarios = model::LoadScenarios(argv[1], {argv + 4, argv + argc});
  STOPGAP_CHECK(scenarios.ok(), scenarios.status().message());
  for (const model::LoadedScenario& scenario : *scenarios) {
    conformance::Generator generator(scenario, argv[2]);
    if (absl::ascii_isdigit(argv[3][0])) {
      generator.WriteRandom(argv[3]);
    } else {
      generator.WriteCrashes(argv[3]);
    }
  }
}
