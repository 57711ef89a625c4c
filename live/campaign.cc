#include "live/campaign.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "model/engine/explorer.h"
#include "model/engine/replay.h"

namespace live {
namespace {

// The default fault bound: two crashes, or one fault of cost 2. See system.h.
constexpr uint32_t kFaultsMax = 2;
// A cause that none of this many reruns reproduces is flaky.
constexpr size_t kRerunsMax = 4;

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
          absl::StrCat("the controller never became idle", hint, output));
    default:
      return absl::UnavailableError(absl::StrCat("the controller could not be run", hint, output));
  }
}

// Returns an error if the reference run has no write to inject a fault into.
absl::Status CheckControllerWrote(const RunRecord& record) {
  const bool wrote =
      std::any_of(record.writes.begin(), record.writes.end(),
                  [](const WriteRecord& write) { return write.by() == WriteRecord::CONTROLLER; });
  if (!wrote) {
    return absl::InvalidArgumentError(
        absl::StrCat("the controller made no writes in the reference run; check that it "
                     "watches the kinds and namespaces passed to --apply",
                     record.output.empty() ? "" : "\n  ", absl::StrJoin(record.output, "\n  ")));
  }
  return absl::OkStatus();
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
  if (!record.violations.empty()) {
    const protocol::InvariantResult& violation = record.violations[0];
    return absl::InvalidArgumentError(
        absl::StrCat("the reference run violates the invariant ", violation.invariant(),
                     violation.object().empty() ? "" : ": ", violation.object()));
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

}  // namespace

Campaign::Campaign(CampaignOptions options)
    : options_(std::move(options)),
      snapshots_(options_.pool.directory, options_.at_most_once),
      pool_([this] {
        WorkerPoolOptions pool = options_.pool;
        pool.next_wait_ms = [this](const RunRequest& request, const RunRecord& record,
                                   int64_t waited_ms) {
          return oracle_->NextWaitMs(request, record, waited_ms);
        };
        pool.unfinished_wait_ms = [this](int32_t steps_left) {
          return !has_begun() || slow_stages_.contains(steps_left) ? options_.settle_ms : 0;
        };
        return pool;
      }()) {}

absl::Status Campaign::Begin() {
  ASSIGN_OR_RETURN(opened_, pool_.Open());
  OracleOptions oracle;
  oracle.start = opened_.snapshot();
  oracle.at_most_once = options_.at_most_once;
  oracle.timer_max_ms = options_.timer_max_ms;
  oracle.settle_ms = options_.settle_ms;
  oracle_ = std::make_unique<Oracle>(pool_, snapshots_, std::move(oracle));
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
  if (!options_.pool.open.cluster_faults().empty()) {
    const RunRecord* baseline = pool_.Run(
        {.snapshot = opened_.snapshot(), .fault = {.kind = Fault::Kind::kNoClusterFaults}});
    if (baseline == nullptr) return absl::CancelledError("interrupted");
    if (baseline->end != RunRecord::End::kConverged) return RunError(*baseline);
    cluster_fault_effects_ =
        Compare(snapshots_.Get(baseline->snapshot), snapshots_.Get(reference->snapshot));
    // A cluster fault may rightly leave a resource unready.
    *health_.mutable_unmet() = baseline->health.unmet();
  }
  for (const auto& [steps_left, stage] : reference->stages) {
    if (stage.waited_ms > 0 &&
        snapshots_.KeyOf(stage.first_snapshot) != snapshots_.KeyOf(stage.last_snapshot)) {
      slow_stages_.insert(steps_left);
    }
  }
  system_ = std::make_unique<System>(pool_, snapshots_, *oracle_, *reference,
                                     SystemOptions{.start = opened_.snapshot(),
                                                   .workload = options_.workload,
                                                   .thorough = options_.thorough,
                                                   .busy = options_.busy});
  return absl::OkStatus();
}

void Campaign::Explore() {
  model::ExploreOptions options;
  options.faults_max = options_.thorough ? model::kNoLimit : kFaultsMax;
  options.states_max = options_.snapshots_max;
  model::Explorer<System> explorer(*system_, options);
  exploration_ = explorer.Explore();
  causes_ = GroupByCause(results());
  if (was_interrupted()) return;
  for (const Cause& cause : causes_) {
    if (cause.reproduced == Cause::Reproduced::kWithoutFaults) continue;
    pool_.Prefetch(Rerun(results()[cause.results[0]].request), 0);
  }
  for (Cause& cause : causes_) {
    if (cause.reproduced == Cause::Reproduced::kWithoutFaults) continue;
    const size_t count = std::min(cause.results.size(), kRerunsMax);
    for (size_t i = 0; i < count && cause.reproduced != Cause::Reproduced::kYes; ++i) {
      const bool again = Reproduces(cause, cause.results[i]);
      if (was_interrupted()) return;
      cause.reproduced = again ? Cause::Reproduced::kYes : Cause::Reproduced::kNo;
      if (!again) continue;
      std::rotate(cause.results.begin(), cause.results.begin() + static_cast<ptrdiff_t>(i),
                  cause.results.begin() + static_cast<ptrdiff_t>(i) + 1);
    }
  }
}

bool Campaign::Reproduces(const Cause& cause, size_t index) {
  const RunRecord* record = pool_.Run(Rerun(results()[index].request));
  if (record == nullptr) return false;
  const Differences roots = Roots(oracle_->Check(*record, HasEarlyStep(*results()[index].trace)));
  return std::includes(roots.begin(), roots.end(), cause.differences.begin(),
                       cause.differences.end());
}

absl::Status Campaign::Replay(const model::Path& path) {
  const model::Replayed<System::State> replayed = model::Replay(*system_, path);
  causes_ = GroupByCause(results());
  if (replayed.divergence) return absl::FailedPreconditionError(replayed.divergence->text);
  return absl::OkStatus();
}

std::string Campaign::Progress() const {
  if (system_ == nullptr) return "executing the reference runs";
  const std::vector<RunRequest> running = pool_.Running();
  return absl::StrCat(pool_.runs_done(), " runs done, ", pool_.runs_waiting() + running.size(),
                      " pending, ", system_->results().size(), " end states checked");
}

bool Campaign::was_interrupted() const {
  return options_.pool.interrupted != nullptr && *options_.pool.interrupted != 0;
}

}  // namespace live
