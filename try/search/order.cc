#include "try/search/order.h"

#include <algorithm>
#include <compare>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/faults/actions.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Returns whether the write deletes or scales down something.
bool IsRemoval(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  return IsSignificant(write) && snapshots.Removes(StateBefore(run, index), write.snapshot());
}

bool LeavesCluster(const WriteRecord& write) {
  return write.by() == WriteRecord::EXTERNAL || write.verb() == "exec" ||
         write.group() == kCallGroup;
}

// Returns whether the write has an effect that repeating it would not merely restore: it runs
// something, or makes up a name or a value.
bool IsOneTimeEffect(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  if (LeavesCluster(write) || !write.generate_name().empty()) return true;
  const Subject subject = snapshots.SubjectOf(write);
  const Object* object = snapshots.Get(write.snapshot()).Find(subject);
  if (object == nullptr || !write.subresource().empty()) return false;
  const Object* before = snapshots.Get(StateBefore(run, index)).Find(subject);
  if (before == nullptr) return object->is_one_off || !object->symbols.empty();
  return object->symbols != before->symbols;
}

// Returns whether the controller's next change follows before anybody else's, and is to another
// object. It may then rely on this one.
bool HasSequel(const RunRecord& run, size_t index) {
  const WriteRecord& write = run.writes[index];
  for (size_t i = index + 1; i < run.writes.size(); ++i) {
    const WriteRecord& next = run.writes[i];
    if (!IsSignificant(next)) continue;
    const bool is_same_object = next.kind() == write.kind() && next.name() == write.name();
    return next.by() == WriteRecord::CONTROLLER && !is_same_object;
  }
  return false;
}

// The risk of a restart at `crash` with a cache that lacks the write at `index` and later ones.
// A controller that sees an old removal repeats it, and hits whatever has replaced the object.
Risk RiskOfStaleState(const RunRecord& past, const Position& crash, size_t index,
                      SnapshotStore& snapshots) {
  const std::vector<WriteRecord>& writes = past.writes;
  const int32_t step = writes[index].step();
  bool shows_removal = false;
  const WriteRecord* last_shown = nullptr;
  for (size_t i = 0; i < index; ++i) {
    const bool by_user = writes[i].by() == WriteRecord::USER;
    const bool is_in_step = writes[i].step() + (by_user ? 1 : 0) == step;
    if (!is_in_step || !IsSignificant(writes[i])) continue;
    last_shown = &writes[i];
    shows_removal |= writes[i].by() != WriteRecord::CLUSTER && IsRemoval(past, i, snapshots);
  }
  const bool lacks_a_step = step < snapshots.Get(StateAt(past, crash)).steps_done;
  if (!lacks_a_step) return Risk::kLow;
  // The user's change is then there and no reaction yet, or all of the reaction.
  const bool borders_on_step = writes[index].by() == WriteRecord::USER ||
                               (last_shown != nullptr && last_shown->by() == WriteRecord::USER);
  const bool is_at_end = crash.converged() == past.converged.size();
  if (!is_at_end) return borders_on_step ? Risk::kMedium : Risk::kLow;
  if (shows_removal) return borders_on_step ? Risk::kHighest : Risk::kHigh;
  return borders_on_step ? Risk::kHigh : Risk::kLow;
}

bool IsOwnChange(const WriteRecord& write) {
  return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
}

// Returns whether the controller changes nothing more in the write's step. If it drops the error of
// such a write, no later reconcile is likely to repair that.
bool IsLastOfStep(const RunRecord& run, size_t index) {
  return std::none_of(run.writes.begin() + index + 1, run.writes.end(), [&](const auto& later) {
    return IsOwnChange(later) && later.step() == run.writes[index].step();
  });
}

// Returns whether a Pod is about to start or to go when the write is made. The Pod's event hides
// the loss of a single request.
bool PrecedesEventOfPod(const RunRecord& run, size_t index) {
  return index > 0 &&
         (run.writes[index - 1].awaits_pod() || run.writes[index - 1].cluster_pending());
}

// Returns whether a controller that drops the error of the write is unlikely to repeat it in time.
// Rejections that outlast the Pods have few turns. They leave the status, which nearly each
// reconcile writes again, to the faults that lose one request.
bool MayStayLost(const Fault& fault, const RunRecord& run, size_t index) {
  if (!fault.outlasts_pods()) return IsLastOfStep(run, index);
  return run.writes[index].subresource() != "status" &&
         (IsLastOfStep(run, index) || PrecedesEventOfPod(run, index));
}

// Returns whether the write is the controller's first change after an effect outside the cluster.
// It probably records that effect, so a controller that sees it fail may repeat the effect.
bool FollowsOutsideEffect(const RunRecord& run, size_t index) {
  while (index-- > 0) {
    const WriteRecord& write = run.writes[index];
    if (IsSignificant(write) && write.by() != WriteRecord::CLUSTER) return LeavesCluster(write);
  }
  return false;
}

// The risk of a cache that lags for one kind. A controller that does not see its own object creates
// the object again.
Risk RiskOfKind(const std::string& kind, const RunRecord& run, SnapshotStore& snapshots) {
  Risk risk = Risk::kLow;
  for (size_t i = 0; i < run.writes.size(); ++i) {
    const WriteRecord& write = run.writes[i];
    if (!IsOwnChange(write) || !IsCreation(write) || KindOf(write) != kind) continue;
    risk = std::max(risk, IsOneTimeEffect(run, i, snapshots) ? Risk::kHigh : Risk::kMedium);
  }
  return risk;
}

// Returns the value of RatedRun::call_site.
std::string CallSiteTitleOf(const WriteRecord& write) {
  if (write.by() != WriteRecord::CONTROLLER) return "";
  if (write.stack().empty()) {
    const std::string& subresource = write.subresource();
    return absl::StrCat(write.verb(), " ", write.kind(),
                        subresource.empty() ? "" : " (" + subresource + ")");
  }
  return absl::StrJoin(write.stack(), " < ", [](std::string* text, const protocol::Frame& frame) {
    absl::StrAppend(text, frame.file(), ":", frame.line());
  });
}

void RateByWrite(const RunRecord& run, size_t index, SnapshotStore& snapshots, RatedRun& rated) {
  const WriteRecord& write = run.writes[index];
  rated.call_site = CallSiteTitleOf(write);
  rated.object = write.by() == WriteRecord::CLUSTER ? "" : KindOf(write);
  rated.risk = RiskOfWrite(run, index, snapshots);
  rated.hits_uncompared_object = ChangesUncomparedObject(run, index, snapshots);
}

// `targets` are the TargetsOf `reference`.
RatedRun RatingOf(const RunRequest& run, const RunRecord& reference,
                  const std::vector<WriteTarget>& targets, SnapshotStore& snapshots) {
  const Fault& first = run.faults.at(0);
  const bool is_restart = IsCrash(first);
  // An early step is rated by the fault that holds up the controller for it.
  const Fault& fault = is_restart ? FaultOfLastProcess(run) : first;
  const FaultAction& action = ActionOf(run);
  const auto found = std::ranges::find(targets, fault.trigger().write());
  const auto target =
      found == targets.end() ? std::nullopt : std::optional<size_t>(found - targets.begin());
  RatedRun rated = {.kind = KindOf(run), .step = StepOf(run.faults.back()), .risk = Risk::kMedium};
  if (is_restart) {
    const Position crash = FurtherPositionOf(first.trigger(), reference, targets).value();
    if (action.serves_old_state) {
      rated.object = fault.group_kind();
      rated.risk = RiskOfStaleState(reference, crash, fault.stale_writes(), snapshots);
      return rated;
    }
    rated.step = snapshots.Get(StateAt(reference, crash)).steps_done;
    if (first.trigger().has_write()) RateByWrite(reference, crash.writes() - 1, snapshots, rated);
  } else if (fault.trigger().moment() == Trigger::START && run.faults.back().steps() == 0) {
    rated.step.reset();
  }
  if (!fault.group_kind().empty()) {
    rated.object = fault.group_kind();
    rated.risk = RiskOfKind(fault.group_kind(), reference, snapshots);
  } else if (target && !action.fails_cluster) {
    RateByWrite(reference, *target, snapshots, rated);
    const bool loses_write = action.fails_write && !action.hides_success;
    if (loses_write && MayStayLost(fault, reference, *target)) rated.risk = Risk::kHighest;
    if (action.fails_write && FollowsOutsideEffect(reference, *target)) rated.risk = Risk::kHighest;
  }
  return rated;
}

// Decides which run is next: the lowest. Each field counts the runs that are already in the order.
struct Priority {
  bool workload_has_run;
  double round;  // Those of the run's kind, divided by the kind's turns.
  size_t kind_rank;
  int of_kind_at_target;  // A target is a call site together with an object.
  int of_kind_in_step;
  int in_step;
  int at_call_site;  // Less one for each level of risk.
  friend auto operator<=>(const Priority&, const Priority&) = default;
};

// A run that is not yet in the order, and its counters, which it shares with other runs.
struct Candidate {
  RunIndex index;
  const RatedRun* run;
  int *in_workload, *of_kind, *of_kind_at_target, *of_kind_in_step, *in_step, *at_call_site;

  Priority priority() const {
    return {.workload_has_run = *in_workload > 0,
            .round = static_cast<double>(*of_kind) / kFaultActions.at(run->kind.rank)->turns,
            .kind_rank = run->kind.rank,
            .of_kind_at_target = *of_kind_at_target,
            .of_kind_in_step = *of_kind_in_step,
            .in_step = *in_step,
            .at_call_site = *at_call_site - static_cast<int>(run->risk)};
  }

  void Count() const {
    for (int* counter : {in_workload, of_kind, of_kind_at_target, of_kind_in_step, in_step})
      ++*counter;
    if (!run->call_site.empty()) ++*at_call_site;
  }
};

// Owns the counters of all candidates.
class Counters {
 public:
  Candidate CandidateFor(const RatedRun& run, RunIndex index) {
    const Step step = {index.plan, run.step};
    const bool tests_watch = run.kind.rank == RankOf(kDeletedChild.name);
    return {.index = index,
            .run = &run,
            .in_workload = &in_workload_[index.plan],
            .of_kind = &of_kind_[{run.kind, tests_watch ? run.object : ""}],
            .of_kind_at_target = &of_kind_at_target_[{run.kind, run.call_site, run.object}],
            .of_kind_in_step = &of_kind_in_step_[{run.kind, step}],
            .in_step = &in_step_[step],
            .at_call_site = &at_call_site_[run.call_site]};
  }

 private:
  using Step = std::pair<size_t, std::optional<int32_t>>;  // With the index of its plan.

  std::map<size_t, int> in_workload_;
  // A controller watches each kind of child by itself, so their deletions take separate turns.
  std::map<std::pair<RunKind, std::string>, int> of_kind_;
  std::map<std::tuple<RunKind, std::string, std::string>, int> of_kind_at_target_;
  std::map<std::pair<RunKind, Step>, int> of_kind_in_step_;
  std::map<Step, int> in_step_;
  std::map<std::string, int> at_call_site_;
};

}  // namespace

Risk RiskOfWrite(const RunRecord& run, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[index];
  if (write.by() == WriteRecord::CLUSTER || !IsSignificant(write)) return Risk::kLow;
  if (write.by() == WriteRecord::USER) return Risk::kMedium;
  if (IsRemoval(run, index, snapshots) || IsOneTimeEffect(run, index, snapshots))
    return Risk::kHigh;
  if (!write.subresource().empty() || !HasSequel(run, index)) return Risk::kLow;
  // A restart sees that an object is missing, but not that it has just been changed.
  return write.verb() == "create" ? Risk::kMedium : Risk::kHigh;
}

RatedPlan Rate(const std::vector<RunRequest>& runs, const RunRecord& reference,
               SnapshotStore& snapshots) {
  const std::vector<WriteTarget> targets = TargetsOf(reference, snapshots);
  RatedPlan rated;
  for (const RunRequest& run : runs) rated.push_back(RatingOf(run, reference, targets, snapshots));
  return rated;
}

std::vector<RunIndex> ExecutionOrder(const std::vector<RatedPlan>& plans, size_t count) {
  Counters counters;
  std::vector<Candidate> candidates;
  for (size_t plan = 0; plan < plans.size(); ++plan) {
    for (size_t run = 0; run < plans[plan].size(); ++run)
      candidates.push_back(counters.CandidateFor(plans[plan][run], {plan, run}));
  }
  std::vector<RunIndex> order;
  while (order.size() < count && !candidates.empty()) {
    const auto next = absl::c_min_element(candidates, [](const Candidate& a, const Candidate& b) {
      return a.priority() < b.priority();
    });
    next->Count();
    order.push_back(next->index);
    candidates.erase(next);
  }
  return order;
}

}  // namespace try_
