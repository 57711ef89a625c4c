#include "try/search/selection.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/search/walk.h"

namespace try_ {
namespace {

// Returns what a campaign with real containers leaves unchecked, each as "WHAT: WHY".
std::vector<std::string> LimitsOfContainers(const RunRecord& reference,
                                            const config::Campaign& campaign) {
  const protocol::Observations& observed = reference.observations;
  if (observed.real_images().empty()) return {};
  std::vector<std::string> limits = {
      "killing an init container of a long-running Pod; a crash at a command that its Pod has "
      "already received in that step: not supported",
      "power loss, partitions other than a lost node, resource limits, file owners, and a Pod's "
      "readOnlyRootFilesystem, runAsNonRoot, shareProcessNamespace and activeDeadlineSeconds: "
      "not simulated",
      "what depends on the order of files that change within a second: their timestamps are equal"};
  if (!observed.simulated_images().empty()) {
    limits.push_back(absl::StrCat("the programs of ",
                                  absl::StrJoin(observed.simulated_images(), ", "),
                                  ": not among `images`"));
  }
  if (!campaign.has_verify())
    limits.emplace_back("a check of the application's data: `verify` is not set");
  return limits;
}

// `selected` has the runs of `plan` that are executed.
void ExplainUnplanned(const Plan& plan, const std::vector<RunRequest>& selected,
                      const Reference& reference, Session& session, Selection& selection) {
  const Planner& planner = plan.planner();
  std::vector<std::string> reasons;  // In the order of their first kind.
  std::map<std::string, std::vector<std::string>> kinds;
  for (const FaultAction* action : kFaultActions) {
    const auto has_action = [&](const RunRequest& run) { return &ActionOf(run) == action; };
    if (absl::c_any_of(selected, has_action)) continue;
    const std::string reason = absl::c_any_of(plan.first(), has_action)
                                   ? "beyond --max-runs"
                                   : planner.WhyUnplanned(*action, *reference.run);
    if (!kinds.contains(reason)) reasons.push_back(reason);
    kinds[reason].emplace_back(action->name);
    selection.unplanned_kinds.emplace_back(action->name);
  }
  for (const std::string& reason : reasons)
    selection.unplanned.push_back(absl::StrCat(absl::StrJoin(kinds[reason], ", "), ": ", reason));
  if (reference.run->has_silent_timers) {
    selection.unplanned.emplace_back(
        "the idle polls of most runs that reach the reference run's state: only with --whole-runs");
  }
  if (const auto omissions = planner.Omissions(*reference.run); !omissions.empty())
    selection.unplanned.push_back(absl::StrJoin(omissions, "; ") + ": only with --thorough");
  if (reference.run->horizon_ms > 0) {
    selection.unplanned.push_back(
        absl::StrCat("timers beyond ", Approximately(reference.run->horizon_ms),
                     " in a cluster that looks finished: only with --horizon"));
  }
  const bool has_programs =
      planner.options().has_images ||
      absl::c_any_of(reference.run->writes, [&](const WriteRecord& write) {
        return write.changed() && session.snapshots().Get(write.snapshot()).has_hidden_state;
      });
  if (planner.options().thorough && has_programs)
    selection.unplanned.emplace_back(
        "more than two crashes while programs run in Pods, or with "
        "state that has no dump: only with --swarm");
  if (planner.options().has_images && planner.options().thorough)
    selection.unplanned.emplace_back("long downtime: not with `images`");
  for (std::string& limit : LimitsOfContainers(*reference.run, session.campaign()))
    selection.unplanned.push_back(std::move(limit));
  for (const std::string& image : reference.run->observations.unused_images())
    selection.unplanned.push_back(absl::StrCat("the image ", image, ": no container names it"));
  if (!session.campaign().has_upgrade_from())
    selection.unplanned.emplace_back("upgrade: `upgrade-from` is not set");
}

}  // namespace

std::string PlanSummary::Size() const {
  if (runs == 0) return "no runs";
  return absl::StrCat(runs, runs == 1 ? " run" : " runs", ", about ", Approximately(estimate_ms));
}

std::vector<std::string> CostOf(const std::vector<PlanSummary>& plans, bool may_shorten) {
  constexpr int64_t kLongMs = 240'000;
  if (plans.empty()) return {};
  PlanSummary all;
  for (const PlanSummary& plan : plans) {
    all.runs += plan.runs;
    all.estimate_ms += plan.estimate_ms;
    all.judging_ms = std::max(all.judging_ms, plan.judging_ms);
  }
  std::vector<std::string> lines = {absl::StrCat(
      "plan: ", all.Size(), "; judging a difference adds up to ", Approximately(all.judging_ms))};
  if (may_shorten && all.estimate_ms > kLongMs && all.runs > kPullRequestRuns) {
    lines.push_back(absl::StrCat("for a first result in about ",
                                 Approximately(all.estimate_ms * kPullRequestRuns / all.runs),
                                 ": stopgap try --max-runs ", kPullRequestRuns));
  }
  return lines;
}

RunOrder OrderAlone(const Plan& plan, std::optional<size_t> runs_max) {
  RunOrder order = {.indexes = {}, .is_limited = runs_max.has_value()};
  for (const RunIndex& index : ExecutionOrder({plan.rated()}, runs_max.value_or(SIZE_MAX)))
    order.indexes.push_back(index.run);
  return order;
}

Selection SelectRuns(const Plan& plan, const RunOrder& order, const Reference& reference,
                     Session& session) {
  Selection selection = {.rated = plan.rated(),
                         .order = order.indexes,
                         .is_limited = order.is_limited,
                         .derived_fields = plan.derived_fields()};
  std::vector<RunRequest> runs;
  for (const size_t i : order.indexes) runs.push_back(plan.first().at(i));
  if (reference.permits_faults) ExplainUnplanned(plan, runs, reference, session, selection);
  // Dealing the runs out by kind gives each shard its part of the slow and the fast ones.
  std::vector<uint32_t> by_kind(runs.size()), shards(runs.size());
  absl::c_iota(by_kind, 0);
  absl::c_stable_sort(by_kind,
                      [&](size_t a, size_t b) { return KindOf(runs[a]) < KindOf(runs[b]); });
  for (size_t i = 0; i < runs.size(); ++i)
    shards[by_kind[i]] = i % session.options().shard.count + 1;
  std::map<size_t, size_t> counts;  // By the rank of the action.
  PlanSummary& summary = selection.summary;
  for (uint32_t i = 0; i < runs.size(); ++i) {
    selection.planned.push_back(Describe(runs[i]));
    if (shards[i] != session.options().shard.number) continue;
    selection.taken.push_back(selection.planned.back());
    ++counts[KindOf(runs[i]).rank];
    selection.runs.push_back({std::move(runs[i]), {i}});
  }
  std::vector<std::string> parts;
  for (const auto& [rank, count] : counts)
    parts.push_back(absl::StrCat(kFaultActions.at(rank)->name, " (", count, ")"));
  summary.runs = selection.runs.size();
  summary.estimate_ms = session.pool().EstimateMs(
      summary.runs + ExtraRunsForLongFaults(selection.runs, *reference.run));
  summary.judging_ms = session.pool().EstimateMs(session.campaign().judging_runs_max());
  summary.kinds = absl::StrJoin(parts, ", ");
  return selection;
}

Selection SelectWalks(uint32_t count, size_t workload, size_t workloads, Session& session) {
  Selection selection = {.all_walks = count};
  const ShardOptions& shard = session.options().shard;
  for (uint32_t walk = workload + 1; walk <= count; walk += workloads) {
    selection.planned.push_back(absl::StrCat("walk ", walk));
    if ((walk - 1) / workloads % shard.count + 1 != shard.number) continue;
    selection.taken.push_back(selection.planned.back());
    selection.walks.push_back(walk);
  }
  PlanSummary& summary = selection.summary;
  summary.runs = selection.walks.size() * kUsualRunsOfWalk;
  summary.estimate_ms = session.pool().EstimateMs(summary.runs);
  summary.judging_ms = session.pool().EstimateMs(session.campaign().judging_runs_max());
  summary.kinds = absl::StrCat("random walks (", selection.walks.size(), ")");
  return selection;
}

size_t ExtraRunsForLongFaults(const std::deque<QueuedRun>& runs, const RunRecord& reference) {
  if (reference.observations.real_images().empty()) return 0;
  int64_t ms = 0;
  for (const QueuedRun& one : runs) {
    const Fault* fault = ClusterFaultIn(one.run);
    if (fault != nullptr && ActionOf(*fault).lasts) ms += int64_t{2'000} * fault->seconds();
  }
  return ms / std::max<int64_t>(reference.ms, 1);
}

}  // namespace try_
