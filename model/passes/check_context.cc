#include "model/passes/check_context.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/kube/kubelet.h"
#include "sim/ptah/database.h"
#include "sim/state/actor.h"
#include "sim/users/administrator.h"

namespace model {

namespace api = lifecycle::api;
using sim::OperationTruth;

const OperationTruth* CheckContext::OperationOf(const std::string& id) const {
  const auto found = world.truth.operations.find(id);
  return found == world.truth.operations.end() ? nullptr : &found->second;
}

ResourceView CheckContext::Resource() const {
  const sim::Entry* entry = world.Find(trace.resource);
  return ViewOf(entry == nullptr ? nullptr : entry->object);
}

std::string CheckContext::Name() const { return api::ShortName(trace.resource); }
std::string PassContext::Name() const { return api::ShortName(trace.resource); }

bool HasSeenTheResource(const CheckContext& context) {
  return !context.trace.resumed ||
         (context.write.stored && context.write.request.key == context.trace.resource);
}

bool RetiresApply(const CheckContext& context) {
  return context.before.claim != nullptr && context.after.claim == nullptr &&
         context.after.key != nullptr && IsApply(*context.before.claim);
}

std::string OutcomeOf(const CheckContext& context) {
  const std::string& id = context.before.claim->id();
  if (context.after.proof != nullptr && context.after.proof->apply_operation_id() == id) {
    return context.after.proof->outcome();
  }
  if (context.after.unresolved != nullptr && context.after.unresolved->operation_id() == id) {
    return context.after.unresolved->outcome();
  }
  return context.write.writes.Has(Write::kRunAccounted)
             ? context.after.migration->status().last_run().outcome()
             : "";
}

bool IsUnknownOutcome(const std::string& outcome) {
  return outcome == api::proof_outcome::kOutcomeUnknown || outcome == api::run_outcome::kUnknown;
}

bool IsAccount(const CheckContext& context) {
  if (!RetiresApply(context)) return false;
  const std::string outcome = OutcomeOf(context);
  return !outcome.empty() && !IsUnknownOutcome(outcome);
}

bool IsMark(const CheckContext& context) {
  return context.before.claim != nullptr && context.after.claim != nullptr &&
         context.before.claim->id() == context.after.claim->id() && IsApply(*context.after.claim) &&
         !context.before.claim->dispatch_started() && context.after.claim->dispatch_started() &&
         context.operation != nullptr;
}

bool IsJobCreate(const api::Request& request) {
  return request.verb == api::Verb::kCreate && request.key.kind == api::Kind::kJob;
}

const OperationTruth* OperationOfJob(const sim::World& world, const std::string& name) {
  for (const auto& [id, operation] : world.truth.operations) {
    if (std::find(operation.job_names.begin(), operation.job_names.end(), name) !=
        operation.job_names.end()) {
      return &operation;
    }
  }
  return nullptr;
}

std::vector<const api::Pod*> PodsOf(const sim::World& world, const std::string& job_uid) {
  std::vector<const api::Pod*> pods;
  if (job_uid.empty()) return pods;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kPod) continue;
    const api::Pod& pod = entry.object->As<api::Pod>();
    for (const auto& owner : pod.metadata().owner_references()) {
      if (owner.uid() == job_uid) pods.push_back(&pod);
    }
  }
  return pods;
}

bool IsOverdue(const sim::World& world, const OperationTruth& operation) {
  if (world.now_ms < operation.execution_not_after_ms + operation.grace_ms) return false;
  if (operation.job_names.empty()) return true;
  const std::string& space = operation.resource.namespace_;
  const std::string& name = operation.job_names.back();
  if (!EndIsSeen(world, space, name, "")) return true;
  // A Pod shows only the end of its container's last execution.
  for (const api::Pod* pod : PodsOf(world, world.Get<api::Job>(space, name)->metadata().uid())) {
    for (const api::ContainerStatus& container : pod->status().container_statuses()) {
      if (container.restart_count() > 0) return true;
    }
  }
  return false;
}

bool WasSeenToEnd(const api::ContainerStatus& container) {
  return container.state().has_terminated() &&
         container.state().terminated().reason() != api::reason::kContainerStatusUnknown;
}

bool HasStopped(const api::Pod& pod) {
  return pod.status().phase() == api::pod_phase::kSucceeded ||
         pod.status().phase() == api::pod_phase::kFailed;
}

namespace {

// Returns the protocol version in the executor's environment, or 0 if there is none. After an
// upgrade it may differ from the manager's.
int64_t ProtocolVersionOf(const api::Pod& pod) {
  int64_t version = 0;
  for (const auto& container : pod.spec().containers()) {
    if (container.name() != api::kExecutorContainer) continue;
    for (const auto& variable : container.env()) {
      if (variable.name() == api::kEnvProtocolVersion &&
          !absl::SimpleAtoi(variable.value(), &version)) {
        return 0;
      }
    }
  }
  return version;
}

api::FrameExpectation ExpectationOf(const OperationTruth& operation, int64_t protocol_version) {
  const bool schema = operation.family == sim::Family::kSchema;
  return {
      .operation = schema ? api::runner_operation::kApply : api::runner_operation::kMigrationApply,
      .operation_id = operation.id,
      .protocol_version = protocol_version};
}

const api::Pod* OnePodOf(const sim::World& world, const OperationTruth* operation) {
  if (operation == nullptr || operation->job_uids.size() != 1) return nullptr;
  const auto pods = PodsOf(world, operation->job_uids[0]);
  return pods.size() == 1 ? pods[0] : nullptr;
}

}  // namespace

std::optional<api::FramePayload> FrameOf(const sim::World& world, const OperationTruth* operation) {
  if (operation == nullptr || operation->job_uids.size() != 1) return std::nullopt;
  const Result result = ResultOf(world, operation->job_uids[0]);
  const api::Pod* pod = OnePodOf(world, operation);
  if (!result.text || (pod == nullptr && !result.is_sealed)) return std::nullopt;
  const int64_t protocol_version =
      pod != nullptr ? ProtocolVersionOf(*pod)
                     : world.processes.back().configuration->runner_protocol_version;
  api::FrameResult parsed =
      api::ParseFrame(*result.text, ExpectationOf(*operation, protocol_version));
  // Checked again so that a bug in the parser cannot hide itself.
  if (!parsed.ok() || parsed.payload.operation_id() != operation->id) return std::nullopt;
  return std::move(parsed.payload);
}

std::optional<api::TerminationSummary> SummaryOf(const sim::World& world,
                                                 const OperationTruth* operation) {
  const api::Pod* pod = OnePodOf(world, operation);
  if (pod == nullptr || operation->family != sim::Family::kMigration) return std::nullopt;
  for (const auto& container : pod->status().container_statuses()) {
    if (!container.state().has_terminated()) continue;
    auto summary = api::ParseSummary(container.state().terminated().message(),
                                     ExpectationOf(*operation, ProtocolVersionOf(*pod)));
    if (summary.ok() && summary->operation_id() == operation->id) return *std::move(summary);
  }
  return std::nullopt;
}

std::optional<api::FramePayload> IntactFrame(const sim::World& world,
                                             const api::ActiveOperation* claim) {
  if (claim == nullptr) return std::nullopt;
  const Result result = ResultOf(world, claim->job_uid());
  if (result.state != Result::State::kReadable || result.is_damaged) return std::nullopt;
  for (const absl::string_view line : absl::StrSplit(result.text.value_or(""), '\n')) {
    api::FramePayload frame;
    if (absl::StartsWith(line, "{") && api::FromJson(line, &frame).ok()) return frame;
  }
  return std::nullopt;
}

std::string ReportOf(const OperationTruth& operation) {
  size_t recorded = 0;
  bool half = false;
  for (const sim::FileEffect& file : operation.effect) {
    recorded += file.recorded ? 1 : 0;
    half |= !file.recorded && file.committed > 0;
  }
  if (half) return api::run_outcome::kPartial;
  if (!operation.finished_ok) return api::run_outcome::kFailed;
  return recorded > 0 ? api::run_outcome::kApplied : api::run_outcome::kUpToDate;
}

bool SameComponents(const api::ExecutionBinding& binding, const api::Configuration& configuration) {
  return binding.controller_state_version() == configuration.controller_state_version &&
         binding.ptah_version() == configuration.ptah_version &&
         binding.executor_image() == configuration.executor_image &&
         binding.runner_protocol_version() == configuration.runner_protocol_version;
}

bool HoldsInvalidApproval(const sim::World& world, const ResourceView& view) {
  const auto is_invalid = [&](const auto* approval, const std::string& uid) {
    if (uid.empty()) return false;
    if (approval == nullptr || approval->metadata().uid() != uid) return true;
    const auto& conditions = approval->status().conditions();
    return approval->metadata().deletion_timestamp_ms() != 0 ||
           IsTrue(conditions, api::condition::kStale) ||
           (view.claim == nullptr && IsTrue(conditions, api::condition::kConsumed));
  };
  const std::string& space = view.key->namespace_;
  if (view.schema != nullptr) {
    const api::PlanApproval& held = view.schema->status().plan().approval();
    return is_invalid(world.Get<api::PtahSchemaApproval>(space, held.name()), held.uid());
  }
  const auto& held = view.migration->status().active_operation().approval_ref();
  return is_invalid(world.Get<api::PtahMigrationApproval>(space, held.name()), held.uid());
}

bool BuildsDifferentJob(const api::Configuration& configuration, const api::Job& job) {
  const auto& annotations = job.metadata().annotations();
  const auto made_by = annotations.find(api::annotation::kControllerImage);
  if (made_by == annotations.end() || made_by->second == configuration.controller_image) {
    return false;
  }
  for (const api::Configuration& release : sim::Releases()) {
    if (release.controller_image == made_by->second) {
      return release.builder_revision != configuration.builder_revision;
    }
  }
  return false;
}

bool HasOperatorFinalizer(const ResourceView& view) {
  if (view.key == nullptr) return false;
  const absl::string_view name =
      view.schema != nullptr ? api::kSchemaFinalizer : api::kMigrationFinalizer;
  const auto& names = view.meta->finalizers();
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool IsSettledByUser(const ResourceView& view) {
  if (view.proof == nullptr) return false;
  const auto named = view.meta->annotations().find(api::annotation::kSettleProof);
  return named != view.meta->annotations().end() &&
         named->second == view.proof->apply_operation_id();
}

bool HoldsProofsRealm(const sim::World& world, const ResourceView& schema) {
  const api::PendingObservation& proof = *schema.proof;
  const api::Lease* lease = LeaseOf(world, proof.coordination_digest());
  return lease != nullptr && EpochOf(*lease) == proof.lease_epoch() &&
         lease->spec().holder_identity() ==
             api::HolderIdentity(schema.meta->uid(), proof.apply_operation_id());
}

bool TakesOver(const SentWrite& write) {
  if (write.writes.Has(Write::kLeaseEvicted)) return true;
  if (!write.writes.Has(Write::kLeaseHeld) || write.before == nullptr) return false;
  const std::string& foreign = write.before->As<api::Lease>().spec().holder_identity();
  return !foreign.empty() && foreign != write.after->As<api::Lease>().spec().holder_identity();
}

const api::ExecutionBinding& BindingOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().execution_binding()
                                : view.migration->status().execution_binding();
}

const api::TargetSpec& TargetOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->spec().target() : view.migration->spec().target();
}

const api::Job* OwnJob(const CheckContext& context, const std::string& name,
                       const std::string& uid) {
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_, name);
  if (job == nullptr || (!uid.empty() && uid != job->metadata().uid())) return nullptr;
  const auto& owners = job->metadata().owner_references();
  return owners.size() == 1 && owners[0].uid() == context.before.meta->uid() ? job : nullptr;
}

const std::string& PlanUidOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().plan().uid()
                                : view.migration->status().plan().uid();
}

bool IsUnknownType(const ResourceView& view) {
  if (view.claim == nullptr) return false;
  const std::string& type = view.claim->type();
  const auto is_one_of = [&](std::initializer_list<const char*> known) {
    return std::any_of(known.begin(), known.end(), [&](const char* one) { return type == one; });
  };
  if (is_one_of({api::operation::kResolve, api::operation::kVerify, api::operation::kApply})) {
    return false;
  }
  return view.schema != nullptr ? !is_one_of({api::operation::kObserve, api::operation::kPlan})
                                : !is_one_of({api::operation::kHistory});
}

bool IsSuspended(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->spec().suspend() : view.migration->spec().suspend();
}

bool IsDeleting(const ResourceView& view) { return view.meta->deletion_timestamp_ms() != 0; }

int64_t ObservedGenerationOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().observed_generation()
                                : view.migration->status().observed_generation();
}

int64_t NextTimeOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().next_reconciliation_time_ms()
                                : view.migration->status().next_reconciliation_time_ms();
}

const std::string& ResolvedDigestOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().source().digest()
                                : view.migration->status().artifact().digest();
}

bool IsWithoutItsArtifact(const sim::World& world, const api::PendingObservation& proof) {
  return world.truth.registry->IsDeleted(proof.source().digest());
}

bool EndIsSeen(const sim::World& world, const std::string& namespace_, const std::string& job_name,
               const std::string& job_uid) {
  std::string uid = job_uid;
  const api::Job* job = world.Get<api::Job>(namespace_, job_name);
  if (uid.empty() && job != nullptr) uid = job->metadata().uid();
  if (uid.empty()) return false;
  if (job == nullptr || job->metadata().uid() != uid) return false;  // Its Pod may still run.
  const std::vector<const api::Pod*> pods = PodsOf(world, uid);
  const int64_t ended = job->status().succeeded() + job->status().failed();
  if (ended > static_cast<int64_t>(pods.size())) return false;
  // After a spec edit other than the TTL, the Job may have lost a Pod without counting it.
  const int64_t own_changes = job->spec().has_ttl_seconds_after_finished() ? 1 : 0;
  if (job->metadata().generation() > 1 + own_changes) return false;
  return !pods.empty() && std::all_of(pods.begin(), pods.end(), [](const api::Pod* pod) {
    const auto& containers = pod->status().container_statuses();
    return std::any_of(containers.begin(), containers.end(),
                       [](const auto& container) { return WasSeenToEnd(container); });
  });
}

const api::ExecutionSpec& ExecutionOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->spec().execution()
                                : view.migration->spec().execution();
}

const google::protobuf::RepeatedPtrField<api::Condition>& ConditionsOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().conditions()
                                : view.migration->status().conditions();
}

int64_t IntervalMs(const ResourceView& view, const api::Timing& timing) {
  const int64_t seconds = view.schema != nullptr ? view.schema->spec().interval_seconds()
                                                 : view.migration->spec().interval_seconds();
  return seconds > 0 ? 1000 * seconds : timing.default_interval_ms;
}

int64_t FailureRetryMs(const ResourceView& view, const api::Timing& timing) {
  const int64_t seconds = ExecutionOf(view).failure_retry_interval_seconds();
  return seconds > 0 ? 1000 * seconds : timing.default_failure_retry_ms;
}

int64_t WindowMs(const ResourceView& view, const api::Timing& timing) {
  const int64_t seconds = ExecutionOf(view).active_deadline_seconds();
  return seconds > 0 ? 1000 * seconds : timing.default_apply_window_ms;
}

// A claim whose two deadlines are equal reserves no time for its SQL.
bool IsLateApply(const api::ActiveOperation& claim, int64_t now_ms) {
  if (!IsApply(claim)) return false;
  if (now_ms >= claim.dispatch_not_after_ms()) return true;
  const int64_t window_ms = claim.execution_not_after_ms() - claim.started_at_ms();
  return claim.dispatch_not_after_ms() < claim.execution_not_after_ms() &&
         now_ms - claim.started_at_ms() >= window_ms / 3;
}

CheckContext ContextOfWrite(const SentWrite& write) {
  CheckContext context{write, write.trace, *write.world_before, *write.world_after, {}, {}};
  if (!write.stored) return context;
  context.before = ViewOf(write.before);
  context.after = ViewOf(write.after);
  if (context.before.claim != nullptr)
    context.operation = context.OperationOf(context.before.claim->id());
  return context;
}

PassContext ContextOfPass(const PassRecord& record) {
  const auto resource_in = [&](const sim::World& world) {
    const sim::Entry* entry = world.Find(record.trace.resource);
    return ViewOf(entry == nullptr ? nullptr : entry->object);
  };
  return {record,
          record.result.value(),
          record.trace,
          record.end,
          resource_in(*record.trace.start),
          resource_in(record.end)};
}

}  // namespace model
