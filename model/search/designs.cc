#include "model/search/designs.h"

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "engine/retake.h"
#include "model/judge/excuses.h"

namespace model {
namespace {

bool IsPossible(sim::Act act, const Concessions& concessions) {
  using enum sim::Act;
  if (act == kDropCopy || act == kGarbleCopy || act == kRestoreCopy) return concessions.has_copy;
  if (act == kAcknowledge || act == kRestoreAcknowledgment) return concessions.has_acknowledgment;
  return true;
}

// Executes step `at` of `replayed` again, up to the crash point `ordinal`, or to its end for 0.
engine::Retaken<sim::World> RetakeEntry(OperatorSystem& system,
                                        const engine::Replayed<sim::World>& replayed, size_t at,
                                        uint32_t ordinal) {
  const sim::World& state = at == 0 ? *replayed.start : *replayed.steps[at - 1].state;
  const engine::PathEntry& entry = replayed.steps[at].entry;
  std::vector<OperatorSystem::Step> steps;
  system.Steps(state, steps);
  const auto step = absl::c_find_if(
      steps, [&](const auto& one) { return system.Label(state, one) == entry.step; });
  STOPGAP_CHECK(step != steps.end(), "a replayed step is no longer offered");
  engine::Picks picks;
  for (const engine::Choice& choice : entry.choices) picks.push_back({choice.point, choice.picked});
  return engine::Retake(system, state, *step, picks, ordinal, replayed.steps[at].faults);
}

}  // namespace

void AdaptWorld(const Concessions& concessions, sim::World& initial) {
  initial.truth.kills_at_deadline = concessions.kills_at_deadline;
  if (concessions.runs_ptah) {
    initial.truth.assumptions.Drop(sim::Assumption::kSessionsHoldTheDatabaseLock);
    initial.truth.assumptions.Drop(sim::Assumption::kLostCommitIsReported);
    initial.truth.schemas_have_a_lock = true;
  }
  const sim::ActBudget listed = initial.person;
  for (const auto& [key, left] : listed) {
    if (IsPossible(key.act, concessions)) continue;
    initial.person.Edit(key) = 0;
    if (key.act == sim::Act::kAcknowledge) initial.person.Edit(sim::Act::kRepair) += left;
  }
}

std::vector<KnownWindow> WindowsOpenedBy(const engine::Replayed<sim::World>& replayed) {
  std::vector<KnownWindow> opened;
  for (const auto& step : replayed.steps) {
    for (uint32_t number = 0; number < kKnownWindowCount; ++number) {
      const auto window = static_cast<KnownWindow>(number);
      if (absl::c_linear_search(step.goals, GoalOf(window)) &&
          !absl::c_linear_search(opened, window)) {
        opened.push_back(window);
      }
    }
  }
  return opened;
}

engine::Path WithStopIn(KnownWindow window, OperatorSystem& system, engine::Path path) {
  const engine::Replayed<sim::World> replayed = engine::Replay(system, path);
  for (uint32_t ordinal = 1;; ++ordinal) {
    const auto stopped = RetakeEntry(system, replayed, path.entries.size() - 1, ordinal);
    STOPGAP_CHECK(stopped.crash_taken, "no crash point follows the write that opens a window");
    if (stopped.crash_label.starts_with("stop after") &&
        absl::c_linear_search(stopped.goals, GoalOf(window))) {
      path.entries.back().crash_point = {ordinal, stopped.crash_label};
      path.entries.back().key = system.Key(*stopped.state);
      return path;
    }
  }
}

}  // namespace model
