#include "try/search/search.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "try/config/campaign.h"
#include "try/oracles/state.h"
#include "try/search/replayer.h"
#include "try/search/targets.h"

namespace try_ {
namespace {

// The default fault bound: two crashes, or one fault of cost 2. See system.h.
constexpr uint32_t kFaultsMax = 2;
// A schedule is reliable if it reproduces this many times in a row.
constexpr uint32_t kConfirmations = 3;
// The number of a cause's schedules among which a reliable one is sought.
constexpr size_t kCandidatesMax = 6;
// A schedule that reproduces every other time is missed in 1 of 4096 replays.
constexpr uint32_t kReplaysMax = 12;

// The value of `cluster-fault` that adds a run, instead of a fault in every run.
constexpr char kBusy[] = "busy";

// Returns the error for a reference run that did not converge.
absl::Status RunError(const RunRecord& record) {
  const std::string hint = record.hint.empty() ? "" : absl::StrCat(": ", record.hint);
  const std::string output =
      record.output.empty() ? "" : absl::StrCat("\n  ", absl::StrJoin(record.output, "\n  "));
  switch (record.end) {
    case RunRecord::End::kExited:
      return absl::InvalidArgumentError(
          absl::StrCat("the controller exited with code ", record.code, hint, output));
    case RunRecord::End::kTimeout:
      return absl::InvalidArgumentError(
          absl::StrCat("the controller did not converge", hint, output));
    default:
      return absl::UnavailableError(absl::StrCat("the controller could not be run", hint, output));
  }
}

// Returns an error if the reference run has no write to inject a fault into.
absl::Status CheckControllerWrote(const RunRecord& record) {
  const bool wrote =
      std::any_of(record.writes.begin(), record.writes.end(), [](const WriteRecord& write) {
        return write.by() == WriteRecord::CONTROLLER && !write.election();
      });
  if (!wrote) {
    return absl::InvalidArgumentError(
        absl::StrCat("the controller made no writes in the reference run; check that it "
                     "reconciles the kinds and namespaces of the samples, or raise --horizon if it "
                     "waits that long",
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
                                                   snapshots.TitleOf(*missing), " to ",
                                                   missing->verb()));
  }
  for (const protocol::Converged& point : record.converged) {
    if (!point.violations().empty()) return InvariantError(point.violations(0), "");
    if (point.allowed_outcome().empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "allow-outcome ", point.allowed_outcome(),
        " also holds without faults, so states would not be compared; make it more specific"));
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
            "\n  It does not hold after \"", write.verb(), " ", snapshots.TitleOf(write),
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
        "in the reference run, the controller could not ", label, ": ", write->message(),
        "\n  If a webhook normally sets this field, set it in your manifests."));
  }
  return absl::OkStatus();
}

// Returns an error after a panic, even a recovered one. The state then depends on where the work
// was cut short, so it cannot serve as the expected state. See sandbox/internal/health/errors.go.
absl::Status CheckNoPanic(const protocol::Health& health) {
  for (const std::string& error : health.errors()) {
    if (!error.starts_with("the controller panicked")) continue;
    return absl::InvalidArgumentError(
        "the controller panicked without any fault; if a webhook normally sets defaults, apply its "
        "configuration, or add a part of the panic to allow-error in stopgap.yaml");
  }
  return absl::OkStatus();
}

// Adds a reason for each binary file of a stub that differs between the reference runs. Its digest
// is masked, so nothing of it is compared. See viewOf in sandbox/internal/sandbox/stub_files.go.
void AddOpaqueFiles(const RunRecord& reference, const std::vector<IgnoreRule>& rules,
                    SnapshotStore& snapshots, protocol::Health& health) {
  std::set<std::string> paths;
  for (const protocol::Converged& point : reference.converged) {
    const Object* state = snapshots.Get(point.snapshot()).Find(kExternalState);
    if (state == nullptr) continue;
    for (const auto& [path, values] : state->symbols) {
      if (state->Text(path).starts_with("binary sha256:")) paths.insert(path);
    }
  }
  for (const std::string& path : paths) {
    const auto ignores = [&](const IgnoreRule& rule) {
      return Ignores(rule, {.object = kExternalState, .field = path});
    };
    if (std::any_of(rules.begin(), rules.end(), ignores)) continue;
    health.add_unmet(absl::StrCat(
        "the stub's binary file ", path,
        " differs in every run; keep its state as JSON or text, or add external:", path,
        " to ignore in stopgap.yaml"));
  }
}

// Returns whether further reference runs also have the cause's field values. The first two can miss
// a choice among few values, such as the iteration order of a map.
bool VariesWithoutFaults(const Cause& cause, const std::string& start, Runner& runner,
                         Oracle& oracle) {
  constexpr uint32_t kReferenceRunsMax = 8;
  for (const Difference& difference : cause.differences) {
    if (difference.kind != Difference::Kind::kField) return false;
  }
  for (RunRequest request = {.snapshot = start, .attempt = 2}; request.attempt < kReferenceRunsMax;
       ++request.attempt) {
    const RunRecord* run = runner.Run(request);
    if (run == nullptr || run->end != RunRecord::End::kConverged) return false;
    const Differences found = oracle.Check({WholeRun(request, *run)});
    const auto is_shown = [&](const Difference& root) {
      return Shows(found, {.differences = {root}, .results = {}});
    };
    if (std::all_of(cause.differences.begin(), cause.differences.end(), is_shown)) return true;
  }
  return false;
}

}  // namespace

Search::Search(SearchOptions options)
    : options_(std::move(options)), snapshots_(options_.pool.directory), pool_(options_.pool) {}

absl::Status Search::Begin() {
  OracleOptions oracle;
  oracle.at_most_once = {campaign().at_most_once().begin(), campaign().at_most_once().end()};
  oracle.may_repeat = {campaign().may_repeat().begin(), campaign().may_repeat().end()};
  for (const std::string& rule : campaign().ignore()) {
    ASSIGN_OR_RETURN(oracle.ignore.emplace_back(), ParseIgnoreRule(rule));
  }
  ASSIGN_OR_RETURN(opened_, pool_.Open());
  oracle.start = opened_.snapshot();
  oracle_ = std::make_unique<Oracle>(pool_, snapshots_, oracle);
  const bool has_cluster_faults = absl::c_any_of(
      campaign().cluster_fault(), [](const std::string& fault) { return fault != kBusy; });
  const RunRequest without_faults = {.snapshot = opened_.snapshot(),
                                     .fault = {.kind = Fault::Kind::kNoClusterFaults}};
  if (has_cluster_faults) pool_.Prefetch(without_faults, 1);
  const RunRecord* reference = oracle_->Learn();
  if (reference == nullptr) return absl::CancelledError("interrupted");
  health_ = reference->health;
  if (reference->end != RunRecord::End::kConverged) return RunError(*reference);
  RETURN_IF_ERROR(CheckControllerWrote(*reference));
  if (absl::Status status = CheckInputs(*reference, snapshots_); !status.ok()) {
    health_.Clear();  // Invalid input takes precedence.
    return status;
  }
  RETURN_IF_ERROR(CheckNoInvalidWrites(*reference, snapshots_));
  RETURN_IF_ERROR(CheckNoPanic(health_));
  if (has_cluster_faults) {
    const RunRecord* baseline = pool_.Run(without_faults);
    if (baseline == nullptr) return absl::CancelledError("interrupted");
    if (baseline->end != RunRecord::End::kConverged) return RunError(*baseline);
    cluster_fault_effects_ =
        Compare(snapshots_.Get(baseline->snapshot), snapshots_.Get(reference->snapshot));
    // A cluster fault may rightly leave a resource unready.
    *health_.mutable_unmet() = baseline->health.unmet();
  }
  AddOpaqueFiles(*reference, oracle.ignore, snapshots_, health_);
  if (Plan().upgrade) RETURN_IF_ERROR(CheckOldVersion());
  reference_ = reference;
  labels_ = LabelsOf(*reference, snapshots_);
  return absl::OkStatus();
}

PlannerOptions Search::Plan() const {
  PlannerOptions plan = {.start = opened_.snapshot(),
                         .thorough = campaign().thorough(),
                         .busy = absl::c_linear_search(campaign().cluster_fault(), kBusy),
                         .upgrade = campaign().has_upgrade_from()};
  for (const config::Step& step : config::ChangesOf(campaign()))
    plan.workload.push_back(config::LabelOf(step));
  return plan;
}

absl::Status Search::CheckOldVersion() {
  const RunRecord* record = pool_.Run({.snapshot = opened_.snapshot(), .old_version = true});
  if (record == nullptr) return absl::CancelledError("interrupted");
  absl::Status status =
      record->end == RunRecord::End::kConverged ? CheckControllerWrote(*record) : RunError(*record);
  status.Update(CheckInputs(*record, snapshots_));
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat("upgrade-from: ", status.message()));
}

void Search::Explore() {
  engine::ExploreOptions options;
  options.faults_max = campaign().thorough() ? engine::kNoLimit : kFaultsMax;
  options.states_max = campaign().states_max();
  options.ask_every_states = 1;
  options.keep_going = [this](const engine::Statistics&) { return !was_interrupted(); };
  // Oracle::Learn has executed this run.
  const RunRecord& second = *pool_.Run({.snapshot = opened_.snapshot(), .attempt = 1});
  shard_ = Shard(options_.shard, Planner(snapshots_, Plan()), second, snapshots_);
  System system(pool_, snapshots_, *oracle_, *reference_, Plan(), shard_, options_.is_out_of_time,
                results_);
  const engine::Exploration exploration = engine::Explorer<System>(system, options).Explore();
  pool_.DropQueued();
  states_ = exploration.statistics.states;
  if (exploration.ended == engine::Ended::kStates) {
    results_.incomplete.push_back(absl::StrCat("the search reached its limit of ", states_,
                                               " states; raise states-max in stopgap.yaml"));
  }
  const bool skipped =
      std::any_of(untested().begin(), untested().end(), std::mem_fn(&UntestedFault::out_of_time));
  if (skipped) {
    results_.incomplete.push_back("the time budget ran out; raise --time-budget or use --shard");
  } else if (opened_.virtual_clock()) {
    late_write_ = FindLateWrite(*reference_, opened_.snapshot(),
                                config::Milliseconds(campaign().horizon()), pool_, snapshots_);
  }
  const std::vector<config::Step> steps = config::ChangesOf(campaign());
  if (late_write_ && !steps.empty() &&
      config::Milliseconds(steps[0].advance()) >= late_write_->delay_ms)
    late_write_.reset();
  for (RunResult& run : results_.checked)
    run.known = MatchKnown(options_.known, run, campaign().name(), snapshots_);
  causes_ = GroupByCause(results());
  for (Cause& cause : causes_) {
    if (cause.IsBug() && VariesWithoutFaults(cause, opened_.snapshot(), pool_, *oracle_))
      cause.reproduced = Cause::Reproduced::kWithoutFaults;
    if (cause.IsBug()) Confirm(cause);
  }
}

void Search::Confirm(Cause& cause) {
  const std::vector<size_t> candidates = Spread(cause.results, kCandidatesMax);
  size_t best = candidates[0];
  uint32_t best_count = 0;
  // Further rounds are needed only while nothing has reproduced.
  for (uint32_t first = 0; best_count == 0 && first * candidates.size() < kReplaysMax;
       first += kConfirmations) {
    for (size_t i = 0; i < candidates.size() && best_count < kConfirmations; ++i) {
      uint32_t count = 0;
      for (uint32_t attempt = first; attempt < first + kConfirmations; ++attempt) {
        if (Reproduces(cause, candidates[i], attempt)) ++count;
      }
      if (was_interrupted()) return;
      if (count > best_count) best = candidates[i];
      best_count = std::max(best_count, count);
    }
  }
  cause.reproduced = best_count > 0 ? Cause::Reproduced::kYes : Cause::Reproduced::kNo;
  const auto position = std::find(cause.results.begin(), cause.results.end(), best);
  std::rotate(cause.results.begin(), position, position + 1);
}

bool Search::Reproduces(const Cause& cause, size_t result, uint32_t attempt) {
  const absl::StatusOr<History> history =
      Replayer(pool_, snapshots_, Plan()).Execute(PathOf(results()[result].history), attempt);
  return history.ok() && Shows(oracle_->Check(*history), cause);
}

absl::Status Search::Replay(const engine::Path& path) {
  const auto check = [this](const History& history) {
    return RunResult{
        .history = history, .faults = FaultCostOf(history), .differences = oracle_->Check(history)};
  };
  // As in the search, a difference that also occurs without faults is not a bug.
  const RunResult baseline = check({WholeRun({.snapshot = opened_.snapshot()}, *reference_)});
  Replayer replayer(pool_, snapshots_, Plan());
  absl::Status error;
  for (uint32_t attempt = 0; attempt < kReplaysMax && !was_interrupted(); ++attempt) {
    const absl::StatusOr<History> history = replayer.Execute(path, attempt);
    error.Update(history.status());
    if (!history.ok()) continue;
    const RunResult result = check(*history);
    if (!results().empty() && result.differences.empty()) continue;
    results_.checked = {baseline, result};
    causes_ = GroupByCause(results());
    if (std::any_of(causes_.begin(), causes_.end(), std::mem_fn(&Cause::IsBug))) break;
  }
  return results().empty() && !was_interrupted() ? error : absl::OkStatus();
}

std::string Search::Progress() const {
  if (!has_begun()) return "executing the reference runs";
  if (!causes_.empty()) return "reproducing the findings";
  return absl::StrCat(pool_.runs_done(), " runs done, ", pool_.runs_pending(), " pending");
}

bool Search::was_interrupted() const {
  return options_.pool.interrupted != nullptr && *options_.pool.interrupted != 0;
}

}  // namespace try_
