#include "sim/ptah/executor_rules.h"

#include <string>
#include <utility>

#include "lifecycle/api/names.h"
#include "sim/ptah/orphan.h"
#include "sim/ptah/refusal.h"
#include "sim/state/actor.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

bool IsOver(const PodRun* run) { return run == nullptr || run->state == RunState::kEnded; }

// Whether the step stops the process gracefully.
bool IsStopSignal(const WorldStep& step) {
  return step.Is(KillPodStep::kGraceful) || step.Is(FinishJobStep::kDeadline);
}

// Whether the step reaches the runner's checks for starting its child.
bool Decides(const WorldStep& step) {
  return step.kind() == StepKind::kRun && !step.Is(RunStep::kProtocolMismatch) &&
         !step.Is(RunStep::kEndRequest);
}

bool WroteItsLog(const World& before, const World& after, const std::string& uid) {
  const PodLog* was = before.logs.Get(uid);
  const PodLog* is = after.logs.Get(uid);
  return is != nullptr && is->text != nullptr && (was == nullptr || was->text == nullptr);
}

class Listing {
 public:
  Listing(const World& before, const World& after, const WorldStep& step)
      : before_(before), after_(after), step_(step) {}

  std::vector<ExecutorRule> List() {
    for (const Cow<PodRun>& run : before_.runs) {
      if (run->state != RunState::kEnded) AddOf(*run);
    }
    return std::move(rules_);
  }

 private:
  void AddOf(const PodRun& run) {
    const RunView view = ViewOf(before_, run);
    const bool schema = view.instructions.operation != api::runner_operation::kMigrationApply &&
                        view.instructions.operation != api::runner_operation::kMigrationHistory;
    family_ = schema ? Family::kSchema : Family::kMigration;
    if (WaitsForLock(view)) return Add("hold-the-database-lock");
    if (!view.instructions.mutating) return;
    const PodRun* after = RunOf(after_, run.pod_uid);
    const bool ended = IsOver(after);
    const bool was_waiting = run.state == RunState::kWaiting;
    if (was_waiting && Decides(step_) && (ended || after->state == RunState::kRunning)) {
      const Refusal refusal = RefusalOf(view);
      Add("configure-executor-limits");
      if (refusal == Refusal::kTooLate) Add("start-nothing-late");
      if (schema ? refusal == Refusal::kNone : refusal == Refusal::kMoved)
        Add("expect-the-approved-sequence");
    }
    if (!ended) return;
    if (!was_waiting && step_.kind() == StepKind::kAdvanceClock) Add("end-the-run-in-time");
    if (WroteItsLog(before_, after_, run.pod_uid)) Add("name-the-opened-database");
    if (IsStopSignal(step_)) Add("leave-time-for-the-frame");
  }

  void Add(absl::string_view rule) { rules_.push_back({family_, rule}); }

  const World& before_;
  const World& after_;
  const WorldStep& step_;
  Family family_ = Family::kSchema;
  std::vector<ExecutorRule> rules_;
};

}  // namespace

std::vector<ExecutorRule> ExecutorRulesOf(const World& before, const World& after,
                                          const WorldStep& step) {
  return Listing(before, after, step).List();
}

}  // namespace sim
