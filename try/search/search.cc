#include "try/search/search.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "try/config/campaign.h"
#include "try/faults/selection.h"
#include "try/oracles/learn.h"
#include "try/oracles/outcome.h"
#include "try/oracles/state.h"
#include "try/search/cut.h"
#include "try/search/injected.h"
#include "try/search/order.h"
#include "try/search/recording.h"
#include "try/search/replayer.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Only for a controller that is not deterministic: how often a fault is injected until it fires.
constexpr uint32_t kInjectionAttempts = 3;

constexpr char kPreemption[] = "a thread that did not block was preempted";

// Returns an error if the reference run has no write to inject a fault into.
absl::Status CheckControllerWrote(const RunRecord& record) {
  const bool wrote =
      std::any_of(record.writes.begin(), record.writes.end(), [](const WriteRecord& write) {
        return write.by() == WriteRecord::CONTROLLER && !write.election();
      });
  if (!wrote) {
    return absl::InvalidArgumentError(
        absl::StrCat("the controller made no writes in the reference run",
                     record.output.empty() ? "" : "\n  ", absl::StrJoin(record.output, "\n  ")));
  }
  return absl::OkStatus();
}

absl::Status InvariantError(const protocol::InvariantResult& violation, const std::string& advice) {
  return absl::InvalidArgumentError(
      absl::StrCat("the reference run violates the invariant ", violation.invariant(),
                   violation.object().empty() ? "" : ": ", violation.object(),
                   violation.error().empty() ? "" : ": ", violation.error(), advice));
}

// Returns an error if the workload or the invariants do not fit the reference run.
absl::Status CheckInputs(const RunRecord& record, SnapshotStore& snapshots) {
  constexpr int64_t kNotFound = 404;
  const auto missing =
      std::find_if(record.writes.begin(), record.writes.end(), [](const WriteRecord& write) {
        return write.by() == WriteRecord::USER && write.code() == kNotFound;
      });
  if (missing != record.writes.end()) {
    return absl::InvalidArgumentError(absl::StrCat("workload step failed: there is no ",
                                                   TitleOf(snapshots.SubjectOf(*missing)), " to ",
                                                   missing->verb()));
  }
  for (const protocol::Converged& point : record.converged) {
    if (!point.violations().empty()) return InvariantError(point.violations(0), "");
    if (point.states().empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the rule's state ", point.states(0), " also holds without faults; make it more specific"));
  }
  if (std::any_of(record.writes.begin(), record.writes.end(),
                  std::mem_fn(&WriteRecord::out_of_focus)) &&
      std::none_of(record.writes.begin(), record.writes.end(), IsFaultTarget)) {
    return absl::InvalidArgumentError("focus selects no write of the reference run");
  }
  for (const WriteRecord& write : record.writes) {
    if (write.violations().empty()) continue;
    return InvariantError(
        write.violations(0),
        absl::StrCat(
            "\n  It does not hold after \"", write.verb(), " ", TitleOf(snapshots.SubjectOf(write)),
            "\". If it must hold only after convergence, move it to converged-invariant."));
  }
  return absl::OkStatus();
}

// Returns an error if the API server keeps rejecting a write as invalid. The controller then cannot
// do its work, and equal end states would prove nothing.
absl::Status CheckNoInvalidWrites(const RunRecord& record, SnapshotStore& snapshots) {
  constexpr int64_t kInvalid = 422;
  for (const auto& [label, write] : RejectedWrites(record, snapshots)) {
    if (write->code() != kInvalid) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "in the reference run, the controller could not ", label, ": ", write->message()));
  }
  return absl::OkStatus();
}

// Returns an error if the controller did not do its work. The end state then cannot serve as the
// expected one: an equal state would prove nothing, and a faulty run may differ by getting further.
absl::Status CheckHealth(const Health& health) {
  if (health.problems.empty()) return absl::OkStatus();
  const bool are_errors = absl::c_all_of(
      health.problems, [](const Problem& one) { return one.kind == Problem::Kind::kError; });
  const char* remedy =
      " If the error is harmless, add a rule that matches {check: [error], value: ['*TEXT*']}.";
  return absl::InvalidArgumentError(absl::StrCat("in the reference run, ", health.problems[0].text,
                                                 "\n  No fault was injected.",
                                                 are_errors ? remedy : ""));
}

// Returns the error for a reference run that has not converged. What the controller could not do
// comes first, because its last output is often only that of its shutdown.
absl::Status FailureOf(const RunRecord& reference, const Health& health) {
  const absl::Status error = RunError(reference);
  if (health.problems.empty() || reference.observations.has_hot_loop()) return error;
  return {error.code(), absl::StrCat(health.problems[0].text, "\n  ", error.message())};
}

// Adds a problem for each binary file of a stub that differs between the reference runs. Its digest
// is masked, so nothing of it is compared. See viewOf in sandbox/internal/node/stubs/files.go.
void AddOpaqueFiles(const RunRecord& reference, const Rules& rules, SnapshotStore& snapshots,
                    std::set<size_t>& used, Health& health) {
  std::set<std::string> paths;
  for (const protocol::Converged& point : reference.converged) {
    const Object* state = snapshots.Get(point.snapshot()).Find(ExternalState());
    if (state == nullptr) continue;
    for (const auto& [path, values] : state->symbols) {
      if (state->Text(path).starts_with("binary sha256:")) paths.insert(path);
    }
  }
  for (const std::string& path : paths) {
    Difference difference = {.object = ExternalState(), .field = path};
    if (!rules.Apply(difference, {}, used) || difference.severity == Severity::kWarning) continue;
    health.problems.push_back(OpaqueFileProblem(path));
  }
}

std::vector<WriteTarget> TargetsOfController(const RunRecord& record, SnapshotStore& snapshots) {
  const std::vector<WriteTarget> all = TargetsOf(record, snapshots);
  std::vector<WriteTarget> own;
  for (size_t i = 0; i < all.size(); ++i) {
    if (all[i].by() == WriteRecord::CONTROLLER && IsSignificant(record.writes[i]))
      own.push_back(all[i]);
  }
  return own;
}

std::vector<config::Rule> RulesOf(const config::Campaign& campaign) {
  return {campaign.rules().begin(), campaign.rules().end()};
}

// Returns what a campaign with real containers leaves unchecked, each as "WHAT: WHY".
std::vector<std::string> LimitsOfContainers(const RunRecord& reference,
                                            const config::Campaign& campaign) {
  const protocol::Observations& observed = reference.observations;
  if (observed.real_images().empty()) return {};
  std::vector<std::string> limits = {
      "killing an init container or a Job's container; a crash at a command that its Pod has "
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

std::string Approximately(int64_t ms) {
  const absl::Duration unit = ms > 120'000 ? absl::Minutes(1) : absl::Seconds(1);
  return absl::FormatDuration(absl::Ceil(absl::Milliseconds(std::max<int64_t>(ms, 1)), unit));
}

}  // namespace

std::string PlanSummary::Size() const {
  if (runs == 0) return "no runs";
  return absl::StrCat(runs, runs == 1 ? " run" : " runs",
                      shared == 0 ? "" : absl::StrCat(" (", shared, " shared)"), ", about ",
                      Approximately(estimate_ms));
}

std::vector<std::string> CostOf(const std::vector<PlanSummary>& plans, bool may_shorten) {
  constexpr int64_t kLongMs = 240'000;
  if (plans.empty()) return {};
  PlanSummary all;
  for (const PlanSummary& plan : plans) {
    all.runs += plan.runs;
    all.shared += plan.shared;
    all.estimate_ms += plan.estimate_ms;
    all.judging_ms = std::max(all.judging_ms, plan.judging_ms);
  }
  std::vector<std::string> lines = {absl::StrCat(
      "plan: ", all.Size(), "; judging a difference adds up to ", Approximately(all.judging_ms))};
  if (may_shorten && all.estimate_ms > kLongMs && all.runs - all.shared > kPullRequestRuns) {
    lines.push_back(
        absl::StrCat("for a first result in about ",
                     Approximately(all.estimate_ms * kPullRequestRuns / (all.runs - all.shared)),
                     ": stopgap try --max-runs ", kPullRequestRuns));
  }
  return lines;
}

Search::Search(SearchOptions options)
    : options_(std::move(options)),
      snapshots_(options_.pool.directory),
      pool_(options_.pool),
      judge_(pool_, {.is_out_of_time = [this] { return options_.is_out_of_time(); },
                     .before_new_run =
                         [this] {
                           if (!suspicion_.empty()) options_.suspect(suspicion_);
                         }}) {}

absl::Status Search::Open() {
  for (const config::Rule& rule : campaign().rules()) {
    const bool has_id = !rule.match().id().empty();
    if (has_id && ActionOf(rule) != Action::kIgnore) {
      return absl::InvalidArgumentError(
          absl::StrCat("the rule with the reason ", rule.reason(),
                       " has an `id`, which needs the action `ignore`"));
    }
    if (!has_id && rule.match().check().empty() && rule.match().field().empty()) {
      return absl::InvalidArgumentError(absl::StrCat("the rule with the reason ", rule.reason(),
                                                     " needs `check` or `field` in its match"));
    }
    for (const config::FaultMatch& fault : rule.match().fault()) {
      if (const std::optional<std::string> contradiction = ContradictionIn(fault)) {
        return absl::InvalidArgumentError(absl::StrCat("the rule with the reason ", rule.reason(),
                                                       " matches no fault: ", *contradiction));
      }
    }
  }
  ASSIGN_OR_RETURN(opened_, pool_.Open());
  return absl::OkStatus();
}

// Returns null if interrupted.
const RunRecord* Search::RunWithoutController() {
  RunRequest request = RunWithoutFaults();
  request.without_controller = true;
  return pool_.Run(request);
}

// Executes the run without the controller only if it can change the evidence.
Success Search::EvidenceIn(const RunRecord& without_faults) {
  const Success success = SuccessOf(without_faults);
  const bool may_need_verify = campaign().has_verify() && !success.IsProven();
  if (!may_need_verify && !success.may_hold_without_controller) return success;
  const RunRecord* without_controller = RunWithoutController();
  return without_controller == nullptr ? Success() : SuccessOf(without_faults, *without_controller);
}

// Keeps the problems and the missing evidence that make the result inconclusive.
void Search::SetHealth(Health health, const RunRecord& without_faults) {
  const bool has_converged = without_faults.end == RunRecord::End::kConverged;
  success_ = has_converged ? EvidenceIn(without_faults) : Success();
  Append(success_.untouched, health.problems);
  const Rules rules(RulesOf(campaign()));
  const auto is_accepted = [&](const Problem& problem) {
    if (problem.kind == Problem::Kind::kRefusal) return true;  // It may be a probe.
    if (problem.kind == Problem::Kind::kUnmet) return false;
    const bool is_unready = problem.kind == Problem::Kind::kUnready;
    Difference one = {.kind = is_unready ? Difference::Kind::kUnready : Difference::Kind::kError,
                      .object = problem.object,
                      .found = problem.text};
    return !rules.Apply(one, {}, reference_rules_) || one.severity == Severity::kWarning;
  };
  std::erase_if(health.problems, is_accepted);
  std::erase_if(success_.unproven, [&](const Unproven& one) {
    return is_accepted({.kind = Problem::Kind::kUnready, .object = one.object, .text = one.text});
  });
  for (Problem& problem : health.problems) problem.text = WithCauseOrRemedy(problem, health);
  health_ = std::move(health);
}

absl::Status Search::CheckReference(const RunRecord* reference) {
  if (reference == nullptr) {
    attempt_ = pool_.Interrupt();
    return absl::CancelledError("interrupted");
  }
  attempt_ = reference;
  SetHealth(HealthOf(*reference), *reference);
  if (reference->end != RunRecord::End::kConverged) return FailureOf(*reference, health_);
  RETURN_IF_ERROR(CheckControllerWrote(*reference));
  if (absl::Status status = CheckInputs(*reference, snapshots_); !status.ok()) {
    health_ = {};  // Invalid input takes precedence.
    return status;
  }
  return CheckNoInvalidWrites(*reference, snapshots_);
}

absl::Status Search::Probe() {
  RETURN_IF_ERROR(CheckReference(pool_.Run(RunWithoutShortcuts(opened_.snapshot()))));
  return CheckHealth(health_);
}

RunRequest Search::RunWithoutFaults() const { return {.snapshot = opened_.snapshot()}; }

std::vector<std::string> Search::ProposeExpectations() {
  std::set<Subject> samples;
  for (const Unproven& one : success_.unproven) {
    if (!one.follows_final_deletion) samples.insert(one.object);
  }
  if (samples.empty()) return {};
  // These are the seeds with which the oracles look for a random choice. See Alternatives::Orders.
  std::vector<const RunRecord*> runs;
  RunRequest request = RunWithoutFaults();
  for (request.seed = 0; request.seed <= kOrders; ++request.seed) {
    const RunRecord* run = pool_.Run(request);
    if (run == nullptr) return {};
    if (run->end == RunRecord::End::kConverged) runs.push_back(run);
  }
  const RunRecord* without_controller = RunWithoutController();
  if (runs.empty() || without_controller == nullptr) return {};
  return ExpectationsOf(samples, runs, *without_controller);
}

absl::Status Search::Begin() {
  results_.clear();
  const RunRecord* reference = pool_.Run(RunWithoutShortcuts(opened_.snapshot()));
  if (reference != nullptr && reference->end == RunRecord::End::kConverged) {
    pool_.set_longest_wait_ms(reference->longest_wait_ms);
    pool_.set_locks(reference->locks);
    if (options_.first_steps != nullptr && opened_.virtual_clock()) {
      first_step_ = &(*options_.first_steps)[BeginningOf(opened_, *reference)];
      pool_.ShareRuns(*first_step_);
    }
    PrefetchExperiments(opened_.snapshot(), pool_);
    reference = pool_.Run({.snapshot = opened_.snapshot()});
  }
  RETURN_IF_ERROR(CheckReference(reference));
  RETURN_IF_ERROR(CheckHealth(health_));
  oracle_ = std::make_unique<Oracle>(
      *reference, judge_, snapshots_,
      OracleOptions{opened_.snapshot(),
                    {campaign().at_most_once().begin(), campaign().at_most_once().end()},
                    RulesOf(campaign()),
                    [this](const Difference& one) {
                      if (suspicion_.empty()) suspicion_ = TitleOf(one);
                    }});
  if (was_interrupted()) return absl::CancelledError("interrupted");
  const auto runs_of = [&](std::vector<std::string> faults) {
    const Planner planner(snapshots_, {.start = opened_.snapshot(),
                                       .faults = std::move(faults),
                                       .has_images = !campaign().images().empty()});
    return planner.RunsAfter({}, *reference);
  };
  oracle_->bookkeeping().set_lagging_runs(runs_of({NameOf(Family::kWatches)}));
  if (!reference->observations.real_images().empty()) {  // Only real members hold elections.
    std::vector<RunRequest> failovers = runs_of({kKilledContainer.name, kEvictedPod.name});
    std::erase_if(failovers, [](const RunRequest& one) { return one.fault.trigger().has_write(); });
    oracle_->set_failovers(std::move(failovers));
  }
  oracle_->bookkeeping().set_targets(TargetsOfController(*reference, snapshots_));
  AddOpaqueFiles(*reference, Rules(RulesOf(campaign())), snapshots_, reference_rules_, health_);
  RETURN_IF_ERROR(CheckHealth(health_));
  if (campaign().has_upgrade_from()) RETURN_IF_ERROR(CheckOldVersion());
  reference_ = reference;
  targets_ = TargetsOf(*reference, snapshots_);
  labels_ = LabelsOf(*reference, snapshots_);
  return absl::OkStatus();
}

PlannerOptions Search::PlannerOptionsOf() const {
  PlannerOptions plan = {.start = opened_.snapshot(),
                         .thorough = campaign().thorough(),
                         .faults = {campaign().faults().begin(), campaign().faults().end()},

                         .can_run_twice = opened_.isolated(),
                         .upgrade = campaign().has_upgrade_from(),
                         .has_images = !campaign().images().empty(),
                         .has_virtual_clock = opened_.virtual_clock()};
  plan.cuts_runs = !config::HasWholeRuns(campaign()) && !plan.has_images;
  for (const config::Step& step : config::ChangesOf(campaign())) {
    if (step.has_run()) plan.client_steps.insert(plan.workload.size());
    plan.workload.push_back(config::LabelOf(step));
  }
  return plan;
}

absl::Status Search::CheckOldVersion() {
  const RunRecord* record = pool_.Run({.snapshot = opened_.snapshot(), .old_version = true});
  if (record == nullptr) return absl::CancelledError("interrupted");
  absl::Status status =
      record->end == RunRecord::End::kConverged ? CheckControllerWrote(*record) : RunError(*record);
  status.Update(CheckInputs(*record, snapshots_));
  old_version_ = record;
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat("upgrade-from: ", status.message()));
}

void Search::CheckDeterminism() {
  if (!opened_.virtual_clock()) {
    nondeterminism_ = "they use real time";
    return;
  }
  const RunRecord* again = pool_.Run({.snapshot = opened_.snapshot(), .repetition = 1});
  if (again == nullptr) return;
  if (const std::optional<std::string> line = FirstDifference(*reference_, *again, snapshots_)) {
    nondeterminism_ = "two executions of the reference run differ at " + *line;
    if (reference_->was_preempted || again->was_preempted)
      nondeterminism_ += absl::StrCat(", and ", kPreemption);
  }
}

// `selected` has the runs of `plan` that are executed.
void Search::ExplainUnplanned(const Plan& plan, const std::vector<PlannedRun>& selected) {
  const Planner planner(snapshots_, PlannerOptionsOf());
  std::vector<std::string> reasons;  // In the order of their first kind.
  std::map<std::string, std::vector<std::string>> kinds;
  for (const FaultAction* action : kFaultActions) {
    const auto has_action = [&](const PlannedRun& run) { return &ActionOf(run) == action; };
    if (absl::c_any_of(selected, has_action)) continue;
    const std::string reason = absl::c_any_of(plan.first(), has_action)
                                   ? "beyond --max-runs"
                                   : planner.WhyUnplanned(*action, *reference_);
    if (!kinds.contains(reason)) reasons.push_back(reason);
    kinds[reason].emplace_back(action->name);
    unplanned_kinds_.emplace_back(action->name);
  }
  unplanned_.clear();
  for (const std::string& reason : reasons)
    unplanned_.push_back(absl::StrCat(absl::StrJoin(kinds[reason], ", "), ": ", reason));
  const bool has_cuts =
      absl::c_any_of(selected, [](const PlannedRun& run) { return run.request.may_be_cut(); });
  std::vector<std::string> cut;
  if (has_cuts && !planner.options().workload.empty()) cut.emplace_back("later steps");
  if ((has_cuts && reference_->polls_when_idle) || reference_->has_silent_timers)
    cut.emplace_back("idle polls");
  if (!cut.empty()) {
    unplanned_.push_back(
        absl::StrCat("the ", absl::StrJoin(cut, " and "),
                     " of most runs that reach the reference run's state: only with --whole-runs"));
  }
  if (const auto omissions = planner.Omissions(*reference_); !omissions.empty())
    unplanned_.push_back(absl::StrJoin(omissions, "; ") + ": only with --thorough");
  if (absl::c_any_of(selected, [](const PlannedRun& run) { return ActionOf(run).lasts; }))
    unplanned_.emplace_back(
        "a crash during a fault of the cluster that lasts for minutes: not supported");
  if (reference_->horizon_ms > 0) {
    unplanned_.push_back(absl::StrCat("timers beyond ", Approximately(reference_->horizon_ms),
                                      " in a cluster that looks finished: only with --horizon"));
  }
  if (planner.options().has_images && planner.options().thorough)
    unplanned_.emplace_back("more than two crashes, and long downtime: not with `images`");
  const bool has_running_stub = absl::c_any_of(reference_->writes, [&](const WriteRecord& write) {
    return write.changed() && snapshots_.Get(write.snapshot()).has_hidden_state;
  });
  if (!planner.options().has_images && planner.options().thorough && has_running_stub)
    unplanned_.emplace_back(
        "more than two crashes: not while `pod-stub` runs, or with files in the controller's "
        "claims");
  for (std::string& limit : LimitsOfContainers(*reference_, campaign()))
    unplanned_.push_back(std::move(limit));
  for (const std::string& image : reference_->observations.unused_images())
    unplanned_.push_back(absl::StrCat("the image ", image, ": no container names it"));
  if (old_version_ == nullptr) unplanned_.emplace_back("upgrade: `upgrade-from` is not set");
}

void Search::MakePlan() {
  planner_.emplace(snapshots_, PlannerOptionsOf());
  plan_.emplace(*planner_, *oracle_, snapshots_, *reference_, old_version_);
  rated_ = Rate(plan_->first(), WholeRun(RunWithoutFaults(), *reference_), snapshots_);
}

PlanSummary Search::Queue() {
  std::vector<size_t> order;
  for (const RunIndex& index : ExecutionOrder({rated_}, options_.runs_max.value_or(SIZE_MAX)))
    order.push_back(index.run);
  return Queue(order, /*is_limited=*/options_.runs_max.has_value());
}

PlanSummary Search::Queue(const std::vector<size_t>& order, bool is_limited) {
  STOPGAP_CHECK(plan_.has_value(), "runs are queued before the search is prepared");
  if (is_limited) options_.runs_max = order.size();
  order_ = order;
  std::vector<PlannedRun> runs;
  for (const size_t i : order) runs.push_back(plan_->first().at(i));
  ExplainUnplanned(*plan_, runs);
  // Dealing the runs out by kind gives each shard its part of the slow and the fast ones.
  std::vector<uint32_t> by_kind(runs.size()), shards(runs.size());
  absl::c_iota(by_kind, 0);
  absl::c_stable_sort(by_kind,
                      [&](size_t a, size_t b) { return KindOf(runs[a]) < KindOf(runs[b]); });
  for (size_t i = 0; i < runs.size(); ++i) shards[by_kind[i]] = i % options_.shard.count + 1;
  std::map<size_t, size_t> counts;  // By the rank of the action.
  PlanSummary summary;
  for (uint32_t i = 0; i < runs.size(); ++i) {
    planned_.push_back(Describe(runs[i]));
    judge_.AddPlanned(runs[i].request);
    if (shards[i] != options_.shard.number) continue;
    taken_.push_back(planned_.back());
    ++counts[KindOf(runs[i]).rank];
    const RunRequest& request = runs[i].request;
    const bool ends_before_steps = request.may_be_cut() && StepOfRecovery(request, snapshots_) == 0;
    if (ends_before_steps && first_step_ != nullptr && !first_step_->Claim(request))
      ++summary.shared;
    Enqueue({std::move(runs[i]), {i}});
  }
  std::vector<std::string> parts;
  for (const auto& [rank, count] : counts)
    parts.push_back(absl::StrCat(kFaultActions.at(rank)->name, " (", count, ")"));
  summary.runs = pending_.size();
  summary.estimate_ms = pool_.EstimateMs(summary.runs - summary.shared + ExtraRunsForLongFaults());
  summary.judging_ms = pool_.EstimateMs(campaign().judging_runs_max());
  summary.kinds = absl::StrJoin(parts, ", ");
  return summary;
}

// The clock cannot jump over the timers of real containers. Returns the time that the queued faults
// of the cluster and their back-offs last, in lengths of the reference run.
size_t Search::ExtraRunsForLongFaults() const {
  if (reference_->observations.real_images().empty()) return 0;
  int64_t ms = 0;
  for (const Pending& one : pending_) {
    const Fault* fault = ClusterFaultIn(one.run.request.fault);
    if (fault != nullptr && ActionOf(*fault).lasts) ms += int64_t{2'000} * fault->seconds();
  }
  return ms / std::max<int64_t>(reference_->ms, 1);
}

PlanSummary Search::Preview() {
  MakePlan();
  const PlanSummary summary = Queue();
  pending_.clear();
  pool_.DropQueued();
  return summary;
}

void Search::Enqueue(Pending next) {
  pool_.Prefetch(next.run.request, 1);
  pending_.push_back(std::move(next));
}

// Returns whether to inject further faults into a history. In one with a new or known bug, they
// would only find that bug again. A prefix of the plan has only first faults.
bool Search::MayExtend(const RunResult& result) const {
  const bool is_prefix = planned_.size() != plan_size();
  const bool has_known_bug = absl::c_any_of(result.rules, [&](size_t rule) {
    return IsForKnownBug(campaign().rules(static_cast<int>(rule)));
  });
  return !is_prefix && !HasError(result.differences) && !has_known_bug;
}

// Returns whether a shortcut in the last run of a history may have hidden or caused a difference.
bool Search::NeedsWholeRun(const History& history) {
  const RunRecord& run = *history.back().record;
  const bool is_shortened = IsShortened(history.back());
  const bool has_long_jumps = run.has_silent_timers && run.end == RunRecord::End::kConverged;
  if (!is_shortened && !has_long_jumps) return false;
  const bool has_new_polls = is_shortened && run.polls_when_idle && !reference_->polls_when_idle;
  const bool has_new_timers = has_long_jumps && !reference_->has_silent_timers;
  if (has_new_polls || has_new_timers) return true;
  if (is_shortened && !HasRejoined(run, *reference_, snapshots_)) return true;
  const RunResult result = ResultOf(history);
  if (is_shortened) return !result.differences.empty() || !result.rules.empty();
  return HasError(result.differences);
}

void Search::Prepare() {
  STOPGAP_CHECK(has_begun() && !plan_, "a search is prepared once, after it has begun");
  CheckDeterminism();
  MakePlan();
  Check({WholeRun({.snapshot = opened_.snapshot()}, *reference_)}, {});
  for (SavedTrigger& saved : options_.triggers) {
    const std::optional<RunResult> result = Follow(saved);
    if (result && HasError(result->differences)) AddResult(*result);
  }
  if (old_version_ != nullptr)
    upgrade_effects_ = EffectsOfUpgrade(*old_version_, pool_, snapshots_);
  if (rated_.empty()) incomplete_.push_back("none of the selected faults applies to this workload");
}

void Search::ExploreFirst(size_t count) {
  ExploreWhile([&](const Pending& next) {
    const bool is_first_fault = next.position.size() == 1;
    return is_first_fault && next.position[0] < count;
  });
}

void Search::ExploreWhile(absl::FunctionRef<bool(const Pending&)> is_due) {
  STOPGAP_CHECK(plan_.has_value(), "a search is explored before it is prepared");
  const auto has_runs_left = [&] { return !pending_.empty() && is_due(pending_.front()); };
  while (has_runs_left() && !was_interrupted() && plan_->states() <= campaign().states_max()) {
    Inject(pending_.front());
    pending_.pop_front();
    ++done_;
  }
}

// Executes and checks a run, and queues those that continue it.
void Search::Inject(const Pending& next) {
  judge_.Allow(campaign().judging_runs_max());
  std::optional<History> history = RunUntilFired(next);
  if (history && NeedsWholeRun(*history)) {
    Pending whole = next;
    whole.run.request.shortcuts = Shortcuts::kLearned;
    history = RunUntilFired(whole);
  }
  if (!history) return;
  const RunRecord& record = *history->back().record;
  if (record.was_preempted && nondeterminism_.empty()) nondeterminism_ = kPreemption;
  const bool is_shut_down = record.end == RunRecord::End::kTerminated;
  const bool differs = !is_shut_down && Check(*history, next.position);
  std::vector<PlannedRun> further;
  if (is_shut_down || MayExtend(results_.back())) further = plan_->After(*history);
  for (uint32_t i = 0; i < further.size(); ++i) {
    std::vector<uint32_t> position = next.position;
    position.push_back(i);
    Enqueue({std::move(further[i]), std::move(position)});
  }
  // A plain restart from a snapshot may serve another history too, and a shared run another
  // workload.
  const bool is_plain_restart = !next.run.request.has_fault();
  const bool is_shared = first_step_ != nullptr && first_step_->Has(history->back().request);
  const bool may_be_reported = differs || !further.empty() || is_plain_restart || is_shared;
  if (!may_be_reported) snapshots_.DiscardLog(record);
}

void Search::Explore() {
  if (!plan_) {
    Prepare();
    Queue();
  }
  ExploreWhile([](const Pending&) { return true; });
  if (!pending_.empty() && !was_interrupted()) {
    incomplete_.push_back(absl::StrCat("the search reached its limit of ", campaign().states_max(),
                                       " states; raise states-max in stopgap.yaml"));
  }
  pending_.clear();
  pool_.DropQueued();
  if (absl::c_any_of(untested_, [](const UntestedFault& one) {
        return one.reason == UntestedFault::Reason::kOutOfTime;
      })) {
    incomplete_.push_back(
        "the time budget ran out; raise --time-budget, or use --max-runs or --shard");
  } else if (opened_.virtual_clock() && campaign().images().empty()) {
    LookBeyondHorizon();
  }
  Finish();
}

void Search::Finish() {
  // The oracles execute runs too, and one that is missing may have excused a difference.
  for (const std::string& error : pool_.errors())
    incomplete_.push_back("a run could not be executed: " + error);
  causes_ = GroupByCause(results_);
}

// Returns a history whose last fault has fired. Otherwise records the reason, unless the run is
// missing.
std::optional<History> Search::RunUntilFired(const Pending& next) {
  RunRequest request = next.run.request;
  const auto skip = [&](UntestedFault::Reason reason, const std::string& obstacle = "") {
    untested_.push_back({reason, next.run, next.position, obstacle});
    return std::nullopt;
  };
  if (options_.is_out_of_time()) return skip(UntestedFault::Reason::kOutOfTime);
  for (; request.repetition < (nondeterminism_.empty() ? 1 : kInjectionAttempts);
       ++request.repetition) {
    const absl::StatusOr<Segment> segment = Execute(request, pool_);
    if (!segment.ok()) return std::nullopt;
    // A run that failed before its fault is no evidence that the fault is impossible.
    const bool has_failed = segment->record->end != RunRecord::End::kConverged;
    if (!request.has_fault() || segment->record->fault_fired || has_failed) {
      History history = next.run.before;
      history.push_back(*segment);
      return history;
    }
    const std::string& obstacle = segment->record->fault_obstacle;
    // The reference run has made each read that a run from the initial snapshot is to fail.
    const bool must_read = ActionOf(request.fault).fails_reads && next.run.before.empty();
    if (!obstacle.empty() && !must_read) return skip(UntestedFault::Reason::kImpossible, obstacle);
  }
  return skip(UntestedFault::Reason::kNeverFired);
}

// Makes the differences warnings, and the search incomplete.
void Search::WithholdVerdict(const std::string& reason, RunResult& run) {
  run.is_unconfirmed = true;
  for (Difference& one : run.differences) one.severity = Severity::kWarning;
  const std::string line = "a difference is unconfirmed, because " + reason;
  if (!absl::c_linear_search(incomplete_, line)) incomplete_.push_back(line);
}

// Sets the run's roots, and removes the differences that a rule accepts by their id. Any other
// differences then have roots of their own.
void Search::AcceptKnownBugs(const std::string& shown_id, RunResult& run) {
  const History reference = {WholeRun({.snapshot = opened_.snapshot()}, *reference_)};
  run.roots = RootsOf(run.history, run.differences, reference, snapshots_);
  for (int at = 0; at < campaign().rules_size() && !run.roots.empty(); ++at) {
    const config::Match& match = campaign().rules(at).match();
    if (match.id().empty() || absl::c_linear_search(match.id(), shown_id)) continue;
    Circumstances around = {.faults = run.faults};
    const Difference& lead = run.differences[LeadOf(run.history, run.differences).index];
    for (const Root& root : run.roots) {
      if (root.is_link()) continue;
      for (const Root& one : WithGraverEffects(root, lead)) around.ids.insert(options_.id_of(one));
    }
    const auto is_accepted = [&](const Difference& one) { return Matches(match, one, around); };
    if (std::erase_if(run.differences, is_accepted) == 0) continue;
    run.rules.insert(at);
    return AcceptKnownBugs(shown_id, run);
  }
}

RunResult Search::ResultOf(const History& history, const std::string& shown_id) {
  const Segment reference = WholeRun({.snapshot = opened_.snapshot()}, *reference_);
  const InjectedFaults faults =
      InjectedFaultsOf(history, reference, targets_, config::StepNamesOf(campaign()), snapshots_);
  runs_before_check_ = pool_.runs_done();
  const Verdict verdict = oracle_->Check(history, faults);
  runs_before_check_.reset();
  suspicion_.clear();
  RunResult run = {.history = history,
                   .differences = verdict.differences,
                   .rules = verdict.rules,
                   .faults = faults,
                   .tolerated = verdict.tolerated,
                   .forgiven = verdict.forgiven};
  AcceptKnownBugs(shown_id, run);
  const bool is_known_bug = HasError(verdict.differences) && !HasError(run.differences);
  // A missing run may have excused a difference, or have failed to.
  if (const auto refusal = judge_.TakeRefusal(); refusal && !is_known_bug) {
    WithholdVerdict(refusal == JudgingRunner::Refusal::kOutOfTime
                        ? "the time budget ran out"
                        : absl::StrCat("judging it takes more than ", campaign().judging_runs_max(),
                                       " runs; raise judging-runs-max in stopgap.yaml"),
                    run);
  }
  if (was_interrupted() && HasError(run.differences))
    WithholdVerdict("the campaign was interrupted", run);
  // The preemption itself may have caused a difference, by the time that it let pass or used up.
  const bool was_preempted =
      reference_->was_preempted ||
      absl::c_any_of(history, [](const Segment& one) { return one.record->was_preempted; });
  if (was_preempted && HasError(run.differences)) WithholdVerdict(kPreemption, run);
  run.lead = LeadOf(history, run.differences);
  return run;
}

// Adds the result of a history, and returns whether it has any difference.
bool Search::Check(const History& history, const std::vector<uint32_t>& position) {
  RunResult run = ResultOf(history);
  run.position = position;
  AddResult(std::move(run));
  return !results_.back().differences.empty();
}

// Announces the result if it shows a new bug.
void Search::AddResult(RunResult result) {
  const RunResult& run = results_.emplace_back(std::move(result));
  if (!HasError(run.differences)) return;
  if (absl::c_none_of(run.roots, [&](const auto& root) { return announced_.contains(root); }))
    options_.announce(
        absl::StrCat("found: ", TitleOf(run.Leading()), ", when ", Describe(run.history)));
  announced_.insert(run.roots.begin(), run.roots.end());
}

void Search::LookBeyondHorizon() {
  late_write_ = FindLateWrite(*reference_, opened_.snapshot(),
                              config::Milliseconds(campaign().horizon()), pool_, snapshots_);
  const std::vector<config::Step> steps = config::ChangesOf(campaign());
  if (!late_write_ || steps.empty()) return;
  const bool workload_awaits_it = config::Milliseconds(steps[0].advance()) >= late_write_->delay_ms;
  if (workload_awaits_it) late_write_.reset();
}

absl::Status Search::Repeat(const schedule::Schedule& schedule) {
  ASSIGN_OR_RETURN(History history, try_::Repeat(schedule, PlannerOptionsOf(), pool_, snapshots_));
  results_ = {{.history = std::move(history), .differences = {}}};
  return absl::OkStatus();
}

std::string Search::HarmIdOf(const Difference& difference) const {
  return options_.id_of(
      {.subject = {.type = difference.object.type, .kind = difference.object.kind},
       .harm = HarmKeyOf(difference)});
}

// Returns whether a failing run has gone through the whole workload without the trigger's harm.
bool Search::LacksHarmOf(const SavedTrigger& saved, const RunResult& run) const {
  const bool has_converged = run.history.back().record->end == RunRecord::End::kConverged;
  return has_converged && success_.IsProven() && !saved.trigger.harm().empty() &&
         absl::c_none_of(run.differences, [&](const Difference& one) {
           return one.kind == Difference::Kind::kBlocked || HarmIdOf(one) == saved.trigger.harm();
         });
}

// Sets the trigger's outcome. Returns its first execution that does not pass, or else its first.
std::optional<RunResult> Search::Follow(SavedTrigger& saved) {
  using reports::TriggerReport;
  if (saved.report.outcome() != TriggerReport::undecided) return std::nullopt;
  Replayer replayer(pool_, snapshots_, PlannerOptionsOf());
  schedule::Schedule schedule;
  *schedule.mutable_runs() = saved.trigger.runs();
  absl::Status error;
  std::optional<RunResult> first, other_failure;
  for (uint32_t seed = 0; seed < saved.seeds; ++seed) {
    const auto histories = replayer.Follow(schedule, seed, /*any_occurrence=*/seed == 0);
    if (!histories.ok() && !absl::IsFailedPrecondition(histories.status()))
      return other_failure ? other_failure : first;
    error.Update(histories.status());
    for (const History& history : histories.value_or(std::vector<History>())) {
      judge_.Allow(campaign().judging_runs_max());
      const RunResult result = ResultOf(history, saved.finding_id);
      if (result.is_unconfirmed) return other_failure.value_or(result);
      if (!result.differences.empty() &&
          IsAtLeast(result.differences[0].severity, saved.severity)) {
        saved.report.set_reason(Describe(history));
        if (!LacksHarmOf(saved, result)) {
          saved.report.set_outcome(TriggerReport::fails);
          return result;
        }
        other_failure = result;
      }
      if (!first) first = result;
    }
  }
  if (other_failure) {
    saved.report.set_outcome(TriggerReport::fails_otherwise);
    return other_failure;
  }
  if (!first) {
    saved.report.set_outcome(TriggerReport::unreached);
    saved.report.set_reason(std::string(error.message()));
  } else if (success_.IsProven() && pool_.errors().empty() && !was_interrupted()) {
    saved.report.set_outcome(TriggerReport::gone);
    saved.trigger.set_faults(Describe(first->history));
  }
  return first;
}

void Search::Replay() {
  results_ = {ResultOf({WholeRun({.snapshot = opened_.snapshot()}, *reference_)})};
  for (SavedTrigger& saved : options_.triggers) {
    if (std::optional<RunResult> result = Follow(saved)) results_.push_back(*std::move(result));
  }
  Finish();
}

int64_t Search::RemainingMs() const {
  if (pending_.empty()) return 0;
  return pool_.EstimateMs(pending_.size() + ExtraRunsForLongFaults() +
                          (runs_before_check_ ? judge_.runs_left() : 0));
}

std::string Search::Progress(int64_t others_ms) const {
  if (opened_.snapshot().empty()) return "starting the API server and installing the objects";
  std::string text;
  if (order_.empty() && !results_.empty() && !triggers().empty()) {
    text = absl::StrCat("replaying the saved triggers; run ", pool_.runs_done() + 1);
  } else if (order_.empty()) {
    text = absl::StrCat("executing reference run ", pool_.runs_done() + 1);
    if (const RunRecord* run = pool_.current(); run != nullptr && !run->writes.empty()) {
      const WriteRecord& last = run->writes.back();
      absl::StrAppend(&text, "; write ", run->writes.size(), " is \"", last.verb(), " ",
                      last.kind(), "\"");
    }
  } else if (pending_.empty()) {
    text = "checking the findings";
  } else {
    text = absl::StrCat(done_, " of ", done_ + pending_.size(), " runs, about ",
                        Approximately(RemainingMs()), " left");
    if (others_ms > 0)
      absl::StrAppend(&text, " (", Approximately(RemainingMs() + others_ms), " in all)");
  }
  if (runs_before_check_) {
    absl::StrAppend(&text, "; further run ", pool_.runs_done() - *runs_before_check_ + 1,
                    " to judge a difference");
  }
  constexpr int64_t kSlowRunMs = 10'000;
  if (const int64_t run_ms = pool_.LongestRunMs(); run_ms >= kSlowRunMs)
    absl::StrAppend(&text, "; this run has taken ", Approximately(run_ms));
  return text;
}

bool Search::was_interrupted() const {
  return options_.pool.interrupted != nullptr && *options_.pool.interrupted != 0;
}

}  // namespace try_
