#include "sim/kube/clock.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/check.h"
#include "lifecycle/api/operation.pb.h"
#include "sim/kube/job_controller.h"
#include "sim/kube/kubelet.h"
#include "sim/kube/sql_time.h"
#include "sim/kube/upload.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

constexpr int64_t kLongestOutageMs = int64_t{100} * 24 * 3'600'000;

// Tracks the minimum of a set of future times.
class Earliest {
 public:
  explicit Earliest(int64_t now_ms) : now_ms_(now_ms) {}
  void Consider(int64_t at_ms) {
    if (at_ms <= now_ms_) return;
    if (!at_ms_.has_value() || at_ms < *at_ms_) at_ms_ = at_ms;
  }
  std::optional<int64_t> at_ms() const { return at_ms_; }

 private:
  int64_t now_ms_;
  std::optional<int64_t> at_ms_;
};

class Targets {
 public:
  Targets(const ContainerProcess& process, const World& world)
      : process_(process), world_(world), earliest_(world.now_ms) {}

  std::optional<int64_t> Find(const std::vector<int64_t>& other_deadlines_ms) {
    for (const Entry& entry : world_.objects) AddObject(entry);
    for (const Cow<PodRun>& run : world_.runs) AddRun(*run);
    for (const Process& process : world_.processes) {
      if (process.running) AddProcess(process);
    }
    for (const int64_t at_ms : other_deadlines_ms) earliest_.Consider(at_ms);
    return earliest_.at_ms();
  }

 private:
  void AddObject(const Entry& entry) {
    switch (entry.object->key.kind) {
      case api::Kind::kPtahSchema:
      case api::Kind::kPtahMigration:
        return AddResource(entry);
      case api::Kind::kJob:
        return AddJob(entry.object->As<api::Job>());
      default:
        return;
    }
  }

  // Deadlines are compared with the wall clocks of the processes.
  void AddResource(const Entry& entry) {
    for (const TimeValue& time : entry.object->times) {
      if (time.role == TimeRole::kDeadline) AddWallTime(time.at_ms);
    }
    // A run whose exit was not observed has ended by the end of its grace period.
    const api::ActiveOperation& claim = ClaimOf(entry);
    if (claim.dispatch_started() && claim.execution_not_after_ms() != 0) {
      AddWallTime(claim.execution_not_after_ms() + 1000 * claim.termination_grace_period_seconds());
    }
  }

  void AddJob(const api::Job& job) {
    if (const auto deadline = DeadlineOf(job)) earliest_.Consider(*deadline);
    if (const auto removal = RemovalTimeOf(job)) earliest_.Consider(*removal);
  }

  void AddWallTime(int64_t at_ms) {
    earliest_.Consider(at_ms);
    for (const Process& process : world_.processes) {
      earliest_.Consider(at_ms - process.wall_offset_ms);
    }
  }

  void AddRun(const PodRun& run) {
    if (run.lost_at_ms != 0 && PodOf(world_, run) != nullptr) {
      earliest_.Consider(NodeForgottenAtMs(run));
    }
    if (const auto give_up_at_ms = GiveUpTimeOf(world_, run)) earliest_.Consider(*give_up_at_ms);
    if (run.state == RunState::kEnded || run.pod == nullptr) return;
    const ProcessSpec spec = process_.SpecOf(world_, run);
    if (!spec.mutating) return;
    if (run.state == RunState::kWaiting) {
      const int64_t short_from_ms = ShortOfTimeFromMs(world_, run, spec.stop_at_ms);
      if (short_from_ms < spec.start_by_ms) earliest_.Consider(short_from_ms);
      return earliest_.Consider(spec.start_by_ms);
    }
    earliest_.Consider(spec.stop_at_ms);
    earliest_.Consider(spec.kill_at_ms);
  }

  void AddProcess(const Process& process) {
    for (const Work& work : process.work) {
      if (work.due.when == Due::When::kAt) earliest_.Consider(work.due.at_ms);
    }
    for (const auto& memory : process.memories) {
      for (const auto& [name, lease] : memory->leases) {
        earliest_.Consider(process.started_ms + lease.first_seen_ms +
                           lease.duration_seconds * 1000);
      }
    }
  }

  const ContainerProcess& process_;
  const World& world_;
  Earliest earliest_;
};

bool SomethingIsDue(const KubeContext& context, const World& world) {
  if (world.truth.stalls.Has(Stallable::kManager)) return false;
  for (const Process& process : world.processes) {
    if (!process.running || process.is_down) continue;
    for (const Work& work : process.work) {
      if (work.paused != nullptr && context.rules.long_pauses) continue;
      if (IsDue(world, process, work)) return true;
    }
  }
  return false;
}

}  // namespace

std::optional<int64_t> NextDeadline(const ContainerProcess& process, const World& world,
                                    const std::vector<int64_t>& other_deadlines_ms) {
  return Targets(process, world).Find(other_deadlines_ms);
}

void OfferClock(const KubeContext& context, const World& world,
                const std::vector<int64_t>& other_deadlines_ms, const PollTimeout& polls,
                std::vector<WorldStep>& steps) {
  const bool busy = SomethingIsDue(context, world) ||
                    std::any_of(steps.begin(), steps.end(), [](const WorldStep& step) {
                      return step.cost == 0 && !step.may_be_delayed;
                    });
  if (busy && !context.rules.late_clock) return;
  if (!NextDeadline(context.process, world, other_deadlines_ms) &&
      !(polls && polls(world, std::nullopt))) {
    return;
  }
  OfferStep(steps, {.action = ClockStep{}, .cost = busy ? 1 : 0},
            busy ? "advance the clock early" : "advance the clock");
}

void TakeClockStep(const KubeContext& context, World& world,
                   const std::vector<int64_t>& other_deadlines_ms, const PollTimeout& polls) {
  std::optional<int64_t> target = NextDeadline(context.process, world, other_deadlines_ms);
  if (const auto timeout = polls ? polls(world, target) : std::nullopt) target = timeout;
  STOPGAP_CHECK(target.has_value(), "no deadline to advance to");
  world.now_ms = *target;
  // A state's key does not tell how long ago its last deadline passed, so an outage takes the worst
  // case.
  const bool is_outage =
      !world.processes.empty() &&
      std::all_of(world.processes.begin(), world.processes.end(),
                  [](const Process& one) { return !one.running || one.is_down; });
  if (is_outage && !NextDeadline(context.process, world, other_deadlines_ms))
    world.now_ms += kLongestOutageMs;
  // A poll may depend on the time.
  WakeParked(world);
  EndOverdueRuns(context, world);
}

}  // namespace sim
