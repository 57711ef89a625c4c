#include "sim/kube/clock.h"

#include <algorithm>
#include <optional>
#include <string>

#include "base/check.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/timing.h"
#include "sim/kube/job_controller.h"
#include "sim/kube/kubelet.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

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
      case api::Kind::kPod:
        return AddPod(entry.object->As<api::Pod>());
      default:
        return;
    }
  }

  // Deadlines are compared with the wall clocks of the processes.
  void AddResource(const Entry& entry) {
    for (const TimeValue& time : entry.object->times) {
      if (time.role != TimeRole::kDeadline) continue;
      earliest_.Consider(time.at_ms);
      for (const Process& process : world_.processes) {
        earliest_.Consider(time.at_ms - process.wall_offset_ms);
      }
    }
    // A run whose exit was not observed has ended by the end of its grace period.
    const api::ActiveOperation& claim = ClaimOf(entry);
    if (claim.dispatch_started() && claim.execution_not_after_ms() != 0) {
      const int64_t over_ms =
          claim.execution_not_after_ms() + 1000 * claim.termination_grace_period_seconds();
      AddWallTime(over_ms);
      // Its Job should have ended by then.
      AddWallTime(over_ms + timing_.migration_job_grace_ms);
    }
  }

  // Only orphaned Pods need this. AddJob and AddRun cover the others.
  void AddPod(const api::Pod& pod) {
    if (HasEnded(pod) || pod.status().start_time_ms() == 0 || JobOf(world_, pod) != nullptr) return;
    AddPodTimeout(pod.status().start_time_ms(), pod.spec().active_deadline_seconds());
  }

  // Adds the time at which the controller assumes that an unreachable Pod has hit its own deadline.
  void AddPodTimeout(int64_t start_ms, int64_t deadline_seconds) {
    AddWallTime(start_ms + 1000 * deadline_seconds + 1000 * timing_.termination_grace_seconds +
                timing_.frame_window_ms);
  }

  void AddJob(const api::Job& job) {
    if (const auto deadline = DeadlineOf(job)) earliest_.Consider(*deadline);
    if (const auto removal = RemovalTimeOf(job)) earliest_.Consider(*removal);
    if (IsTerminatingWithPods(job)) {
      AddPodTimeout(job.status().start_time_ms(), job.spec().active_deadline_seconds());
    }
    int64_t finished_ms = 0;
    if (!IsFinished(job, &finished_ms)) return;
    const std::optional<int64_t> claimed_ms = ClaimedSince(job);
    if (!claimed_ms.has_value()) return;
    // A frame may still arrive, or a Pod still become visible.
    const bool has_pod = !PodsOf(world_, job).empty();
    if (!has_pod) AddWallTime(*claimed_ms + timing_.pod_visible_window_ms);
    AddWallTime(finished_ms + timing_.frame_window_ms);
  }

  bool IsTerminatingWithPods(const api::Job& job) const {
    if (!IsFinished(job, nullptr) && !TerminatingSince(job).has_value()) return false;
    const std::vector<const api::Pod*> pods = PodsOf(world_, job);
    return std::any_of(pods.begin(), pods.end(),
                       [](const api::Pod* pod) { return !HasEnded(*pod); });
  }

  void AddWallTime(int64_t at_ms) {
    earliest_.Consider(at_ms);
    for (const Process& process : world_.processes) {
      earliest_.Consider(at_ms - process.wall_offset_ms);
    }
  }

  // Returns the start time of the claim that names the Job, or nullopt.
  std::optional<int64_t> ClaimedSince(const api::Job& job) const {
    std::optional<int64_t> since;
    const auto visit = [&](const Entry& entry) {
      if (entry.object->key.namespace_ == job.metadata().namespace_() &&
          ClaimOf(entry).job_name() == job.metadata().name()) {
        since = ClaimOf(entry).started_at_ms();
      }
      return !since.has_value();
    };
    ForEachOfKind(world_, api::Kind::kPtahSchema, visit);
    ForEachOfKind(world_, api::Kind::kPtahMigration, visit);
    return since;
  }

  void AddRun(const PodRun& run) {
    if (run.lost_at_ms != 0 && PodOf(world_, run) != nullptr) {
      earliest_.Consider(NodeForgottenAtMs(run));
    }
    if (run.state == RunState::kEnded || run.pod == nullptr) return;
    const ProcessSpec spec = process_.SpecOf(run);
    if (!spec.mutating) return;
    if (run.state == RunState::kWaiting) return earliest_.Consider(spec.start_by_ms);
    earliest_.Consider(spec.stop_at_ms);
    earliest_.Consider(spec.kill_at_ms);
  }

  void AddProcess(const Process& process) {
    for (const Work& work : process.work) {
      if (work.due.when == Due::When::kAt) earliest_.Consider(work.due.at_ms);
    }
    for (const auto& [name, lease] : process.memory->leases) {
      earliest_.Consider(process.started_ms + lease.first_seen_ms + lease.duration_seconds * 1000);
    }
    for (const auto& [pod, failure] : process.memory->log_failures) {
      earliest_.Consider(process.started_ms + failure.first_failed_ms + timing_.log_loss_window_ms);
    }
    for (const auto& [resource, absent] : process.memory->absent_jobs) {
      earliest_.Consider(process.started_ms + absent.first_missed_ms + timing_.create_window_ms);
    }
  }

  const ContainerProcess& process_;
  const World& world_;
  const api::Timing timing_;
  Earliest earliest_;
};

bool SomethingIsDue(const KubeContext& context, const World& world) {
  for (const Process& process : world.processes) {
    if (!process.running) continue;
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
                const std::vector<int64_t>& other_deadlines_ms, std::vector<WorldStep>& steps) {
  const bool busy = SomethingIsDue(context, world) ||
                    std::any_of(steps.begin(), steps.end(), [](const WorldStep& step) {
                      return step.cost == 0 && !step.may_be_delayed;
                    });
  if (busy && !context.rules.late_clock) return;
  if (!NextDeadline(context.process, world, other_deadlines_ms).has_value()) return;
  OfferStep(steps, {.action = ClockStep{}, .cost = busy ? 1 : 0},
            busy ? "advance the clock early" : "advance the clock");
}

void TakeClockStep(const KubeContext& context, World& world,
                   const std::vector<int64_t>& other_deadlines_ms) {
  const std::optional<int64_t> target = NextDeadline(context.process, world, other_deadlines_ms);
  STOPGAP_CHECK(target.has_value(), "no deadline to advance to");
  world.now_ms = *target;
  // A poll may depend on the time.
  WakeParked(world);
  EndOverdueRuns(context, world);
}

}  // namespace sim
