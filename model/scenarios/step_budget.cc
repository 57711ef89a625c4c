#include "model/scenarios/step_budget.h"

#include <algorithm>
#include <cstdint>

#include "lifecycle/api/timing.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"

namespace model {
namespace {

// A faster run is in a busy loop. A resource that fails after each retry delay takes up to four
// steps per second.
constexpr int64_t kStepsPerSecondMax = 20;
// By which a Job, a Pod's termination and a Lease together can outlast the window.
constexpr int64_t kGraceMs = 300'000;

// Each resource may wait out its own Apply, and then the Lease's holder. A rival may hold it too.
int64_t LongestWaitsMs(const sim::World& world) {
  int64_t window_ms = lifecycle::api::Timing{}.default_apply_window_ms;
  int64_t waits = 1;
  for (const sim::Work& work : world.processes[0].work) {
    const sim::Entry* entry = work.Reconciles() ? world.Find(work.resource) : nullptr;
    if (entry == nullptr) continue;
    window_ms = std::max(window_ms, sim::WindowMsOf(*entry->object));
    waits += 2;
  }
  return waits * (window_ms + kGraceMs);
}

}  // namespace

StepBudget::StepBudget(const sim::World& start, int64_t steps)
    : start_ms_(start.now_ms), waits_ms_(LongestWaitsMs(start)), steps_left_(steps) {}

bool StepBudget::Spend(int64_t now_ms) {
  const int64_t waited_ms = now_ms - start_ms_;
  const int64_t for_waiting = waited_ms < waits_ms_ ? kStepsPerSecondMax * waited_ms / 1000 : 0;
  return --steps_left_ + for_waiting >= 0;
}

}  // namespace model
