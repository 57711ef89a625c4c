#include "operator/conformance/limits.h"

#include <algorithm>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/runner_contract.h"
#include "model/scenarios/scenario.pb.h"
#include "operator/conformance/database.h"
#include "sim/kube/kubelet.h"
#include "sim/ptah/runner.h"
#include "sim/state/actor.h"

namespace conformance {
namespace {

constexpr char kWholeRuns[] = "the runner cannot be interrupted or made to fail";

bool HasAct(const sim::World& world, sim::Act act) {
  return std::any_of(world.person.begin(), world.person.end(),
                     [act](const auto& one) { return one.first.act == act && one.second > 0; });
}

sim::RunView RunOfStep(const sim::World& world, const sim::WorldStep& step) {
  return sim::ViewOf(world, *sim::RunOf(world, sim::RunUidOf(world, step.target)));
}

std::string LimitOfRun(const sim::World& before, const sim::WorldStep& step) {
  if (!step.Is(sim::RunStep::kFinish)) return kWholeRuns;
  const sim::RunView run = RunOfStep(before, step);
  const sim::Entry* pod = sim::PodOf(before, run.run);
  if (pod != nullptr && pod->object->As<lifecycle::api::Pod>().metadata().deletion_timestamp_ms()) {
    return "the kubelet stops a deleted Pod before it can finish";
  }
  // A real container keeps the volumes with which it has started.
  if (sim::WhyPodWaits(before, run.pod).has_value())
    return "the runner gets its volumes only when it runs, and one of them is gone";
  const bool is_protected = run.instructions.reads &&
                            sim::ReportOf(run, sim::ExitCause::kFinished).frame.error().code() ==
                                lifecycle::api::error_code::kProtectedTable;
  return is_protected ? "the database has no protected table" : "";
}

std::string LimitOfKill(const sim::World& before, const sim::WorldStep& step) {
  using sim::KillPodStep;
  if (step.Is(KillPodStep::kEvict) || step.Is(KillPodStep::kAfterFrame)) return "";
  const int32_t statements = step.As<KillPodStep>().statements;
  if (step.Is(KillPodStep::kGraceful) && step.cost == 0) return "";  // The Pod is being deleted.
  const bool is_whole =
      statements == 0 || statements == sim::StatementsLeft(RunOfStep(before, step));
  return step.Is(KillPodStep::kHard) && is_whole ? "" : kWholeRuns;
}

std::string LimitOfRelease(const sim::Database& database) {
  if (database.statements > kSchemaStatementsMax) return "the runner's schemas have no privileges";
  const bool both_have_shipped = database.schema_release > 1 && database.migration_release > 1;
  return both_have_shipped ? "the two families share the registry's tags" : "";
}

std::string LimitOfUser(const sim::WorldStep& step, const sim::World& end) {
  using sim::Act;
  switch (step.As<sim::UserStep>().act) {
    case Act::kEditReference:
    case Act::kInstallOlder:
    case Act::kInstallRewritten:
    case Act::kRemoveFile:
    case Act::kRenumberFile:
    case Act::kPushRelease:
    case Act::kPushTag:
    case Act::kPushTagAndPrune:
    case Act::kShipCorrection:
      return "the registry has only one artifact for each release";
    case Act::kShipRelease:
      return LimitOfRelease(*end.truth.databases.front());
    case Act::kWithdrawSignature:
      return "the runner does not verify signatures";
    case Act::kDeleteNamespace:
      return "the namespace controller does not run";
    case Act::kRenameSecret:
    case Act::kDeleteSecret:
    case Act::kRestoreSecret:
      return "the Secrets do not change";
    case Act::kPlantPod:
      return "the Job controller would start the planted Pod";
    default:
      break;
  }
  if (step.As<sim::UserStep>().refused) return "a manager that refuses to start is not run";
  if (end.processes.size() > 1) return "only one manager can run";
  const lifecycle::api::Configuration initial, &now = *end.processes.front().configuration;
  const bool has_flags = now.controller_state_version == initial.controller_state_version &&
                         now.runner_protocol_version == initial.runner_protocol_version &&
                         now.builder_revision == initial.builder_revision;
  return has_flags ? "" : "that release would be a different binary";
}

}  // namespace

std::string LimitOf(const model::Scenario& scenario, const sim::World& initial) {
  if (initial.truth.databases.size() != 1) return "there is only one database";
  if (std::string limit = LimitOfRelease(*initial.truth.databases.front()); !limit.empty())
    return limit;
  if (!scenario.artifacts().empty()) return "only a migration file can have a defect";
  if (!scenario.lasting_failure().empty()) return "no operation can be made to fail for good";
  if (scenario.upload_results()) return "the manager has no receiver for uploads";
  if (scenario.chunk_bytes() != 0) return "the manager has no flag for the chunk size";
  if (scenario.clock_ahead_seconds() != 0) return "all processes share one clock";
  if (scenario.foreign() != model::Scenario::NOTHING) return "no newer manager exists";
  if (initial.processes.front().cache != nullptr) return "the manager's caches are never stale";
  if (HasAct(initial, sim::Act::kSign)) return "the runner does not verify signatures";
  if (HasAct(initial, sim::Act::kStopInjection)) return "no webhook injects a sidecar";
  if (HasAct(initial, sim::Act::kInstallCrds)) return "only the current CRDs are installed";
  return "";
}

std::string LimitOf(const model::PassRecord& record) {
  if (!record.result || record.trace.resumed) return "a pass cannot be paused";
  const bool has_write_fault =
      std::any_of(record.writes.begin(), record.writes.end(), [](const model::SentWrite& sent) {
        return sent.fault != model::WriteFault::kNone || sent.rejection != model::WriteFault::kNone;
      });
  if (record.trace.read_failed || (record.trace.faulted && !has_write_fault)) {
    return "reads cannot be made to fail";
  }
  const auto is_not_sent = [](const model::SentWrite& sent) {
    const auto error = lifecycle::api::ApiErrorOf(sent.response.status);
    return error && error->code == 0;
  };
  if (std::ranges::any_of(record.writes, is_not_sent)) return "a connection cannot be refused";
  return record.end.in_flight.empty() ? "" : "a write cannot stay in flight";
}

std::string LimitOf(const sim::World& before, const sim::WorldStep& step, const sim::World& end) {
  switch (step.kind()) {
    case sim::StepKind::kStartPod:
      if (step.Is(sim::StartPodStep::kRefused)) return "the kubelet accepts every Pod";
      if (!step.Is(sim::StartPodStep::kNormal)) return "a Job has only one Pod and one database";
      return step.target.kind == lifecycle::api::Kind::kJob &&
                     end.objects.size() == before.objects.size()
                 ? "the Job controller sets no start time if its Pod is rejected"
                 : "";
    case sim::StepKind::kRun:
      return LimitOfRun(before, step);
    case sim::StepKind::kKillPod:
      return LimitOfKill(before, step);
    case sim::StepKind::kFinishJob:
      return step.Is(sim::FinishJobStep::kNormal) || step.Is(sim::FinishJobStep::kWithdraw)
                 ? ""
                 : "no kubelet enforces deadlines";
    case sim::StepKind::kLoseLog:
      return step.Is(sim::LogStep::kTruncate) || step.Is(sim::LogStep::kForeignFrame)
                 ? "the runner's log is never modified"
                 : "";
    case sim::StepKind::kCollect:
      return step.Is(sim::CollectStep::kExpiredJob) || step.Is(sim::CollectStep::kAllGarbage)
                 ? ""
                 : "the garbage collector cannot be stopped between two objects";
    case sim::StepKind::kAdvanceClock:
    case sim::StepKind::kRival:
      return "";
    case sim::StepKind::kPerson:
      return LimitOfUser(step, end);
    case sim::StepKind::kDeliver:
      return "a write cannot stay in flight";
    case sim::StepKind::kInformers:
      return "the manager's caches are never stale";
    case sim::StepKind::kNode:
      return "there are no real nodes";
    case sim::StepKind::kRestore:
      return "the cluster cannot be restored from a backup";
    case sim::StepKind::kStall:
      return "no actor can be stalled";
  }
  return "";
}

}  // namespace conformance
