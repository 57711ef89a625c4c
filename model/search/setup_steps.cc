#include "model/search/setup_steps.h"

#include <memory>
#include <utility>

#include "engine/retake.h"

namespace model {

void SetupSteps::Passed(const PassRecord& record) {
  OperatorSystem::Step step;
  step.pass = true;
  step.id = record.trace.id;
  steps_.push_back({*record.trace.start, std::move(step)});
}

void SetupSteps::Stepped(const sim::World& before, const sim::WorldStep& taken,
                         const sim::World& /*end*/) {
  OperatorSystem::Step step;
  step.world = std::make_shared<const sim::WorldStep>(taken);
  steps_.push_back({before, std::move(step)});
}

engine::Replayed<sim::World> SetupSteps::Retake(Workbench& bench, size_t at) const {
  const auto& [before, step] = steps_[at];
  OperatorSystem& system = bench.system();
  engine::Replayed<sim::World> replayed;
  replayed.start = before;
  auto& taken = replayed.steps.emplace_back();
  taken.entry.step = system.Label(before, step);
  taken.who = system.Who(before, step);
  taken.about = system.About(before, step);
  if (!step.pass) {
    taken.state = system.TakeUnchecked(before, *step.world);
    taken.does = system.Describe(before, step, *taken.state);
    return replayed;
  }
  engine::FindingList no_findings;
  engine::Retaken<sim::World> unused;
  engine::OneCrashPoint<sim::World> no_crash(/*ordinal=*/0, unused);
  engine::StepRun<sim::World> run(no_findings, no_crash);
  run.Start({.picks = {}, .describing = true});
  const lifecycle::dispatch::Design design = lifecycle::dispatch::CurrentDesign();
  const PassRunner runner(bench.server(), design, bench.runner().timing(), /*digest=*/{});
  taken.state = runner.Run(before, step.id, &run);
  taken.events = run.events();
  return replayed;
}

}  // namespace model
