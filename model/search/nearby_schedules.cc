#include "model/search/nearby_schedules.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "model/search/walk.h"

namespace model {
namespace {

class NearbyGenerator {
 public:
  NearbyGenerator(OperatorSystem& system, const Neighbourhood& around)
      : system_(system), around_(around) {}

  std::vector<NearbySchedule> Generate() && {
    if (around_.misfit) {
      AddVariantsOfMisfit(*around_.misfit);
    } else {
      AddVariantsOfEachStep();
    }
    absl::c_stable_partition(found_, [](const NearbySchedule& one) { return one.shift == 0; });
    return std::move(found_);
  }

 private:
  void AddVariantsOfMisfit(size_t step) {
    const engine::PathEntry& saved = around_.saved.entries[step];
    if (!saved.HasFaults() || StateBefore(step) == nullptr) return;
    for (const engine::PathEntry& entry : engine::Substitutes(system_, *StateBefore(step), saved))
      found_.push_back(Variant(step, entry));
    // The bug may no longer need a fault.
    found_.push_back(Variant(step, {saved.step, {}, {}, {}}));
    found_.back().is_without_faults = true;
    // A change may end a pass early, and leave the faulty part to a later one.
    for (int shift = 1; shift <= around_.shift_max; ++shift) {
      const auto before = engine::Replay(system_, Variant(step, saved, shift, saved.step).path,
                                         {.entries_max = step + shift});
      if (before.divergence || before.last() == nullptr) return;
      for (const engine::PathEntry& entry : engine::Substitutes(system_, *before.last(), saved))
        found_.push_back(Variant(step, entry, shift, saved.step));
    }
  }

  void AddVariantsOfEachStep() {
    int passes_before = 0;  // Without a fault, and right before `step`.
    for (size_t step = 0; step < around_.path.entries.size(); ++step) {
      const sim::World* state = StateBefore(step);
      if (state == nullptr) return;
      const engine::PathEntry& entry = around_.replayed.steps[step].entry;
      const std::vector<std::string> passes = PassesOffered(*state);
      if (!entry.HasFaults() && absl::c_linear_search(passes, entry.step)) {
        ++passes_before;
        continue;
      }
      const int removable = std::exchange(passes_before, 0);
      if (IsRoutine(*state, entry)) continue;
      // Another request can take over the label of the one that the fault was meant for.
      for (const engine::PathEntry& other :
           engine::Substitutes(system_, *state, around_.path.entries[step])) {
        const bool is_same = other.choices == entry.choices &&
                             other.crash_point.ordinal == entry.crash_point.ordinal;
        if (!is_same) found_.push_back(Variant(step, other));
      }
      const engine::PathEntry& saved = around_.saved.entries[step];  // It may fit elsewhere.
      for (int shift = 1; shift <= around_.shift_max; ++shift) {
        for (const std::string& pass : passes) found_.push_back(Variant(step, saved, shift, pass));
        if (shift <= removable) found_.push_back(Variant(step, saved, -shift));
      }
    }
  }

  // Puts `entry` at `step`, after `shift` more steps with the label `pass`.
  NearbySchedule Variant(size_t step, const engine::PathEntry& entry, int shift = 0,
                         const std::string& pass = "") const {
    NearbySchedule variant = {.path = around_.path, .step = step, .shift = shift};
    std::vector<engine::PathEntry>& entries = variant.path.entries;
    entries[step] = entry;
    const auto at = entries.begin() + static_cast<ptrdiff_t>(step);
    if (shift > 0) entries.insert(at, shift, {pass, {}, {}, {}});
    if (shift < 0) entries.erase(at + shift, at);
    return variant;
  }

  const sim::World* StateBefore(size_t step) const {
    const std::optional<sim::World>& state =
        step == 0 ? around_.replayed.start : around_.replayed.steps[step - 1].state;
    return state ? &*state : nullptr;
  }

  // Returns whether the cluster takes this step by itself, even after all faults have stopped.
  bool IsRoutine(const sim::World& state, const engine::PathEntry& entry) {
    if (entry.HasFaults()) return false;
    std::vector<OperatorSystem::Step> steps;
    system_.Steps(state, steps);
    QuietSteps quiet = QuietStepsOf(std::move(steps));
    if (quiet.clock) quiet.automatic.push_back(*quiet.clock);
    return absl::c_any_of(quiet.automatic, [&](const OperatorSystem::Step& step) {
      return system_.Label(state, step) == entry.step;
    });
  }

  std::vector<std::string> PassesOffered(const sim::World& state) {
    std::vector<OperatorSystem::Step> steps;
    system_.Steps(state, steps);
    std::vector<std::string> labels;
    for (const OperatorSystem::Step& step : steps) {
      if (step.pass) labels.push_back(system_.Label(state, step));
    }
    return labels;
  }

  OperatorSystem& system_;
  const Neighbourhood& around_;
  std::vector<NearbySchedule> found_;
};

}  // namespace

std::vector<NearbySchedule> NearbySchedules(OperatorSystem& system, const Neighbourhood& around) {
  return NearbyGenerator(system, around).Generate();
}

}  // namespace model
