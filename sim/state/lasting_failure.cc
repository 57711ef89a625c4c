#include "sim/state/lasting_failure.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/state/actor.h"

namespace sim {
namespace {

namespace api = lifecycle::api;
namespace runner = api::runner_operation;
namespace code = api::error_code;

constexpr FailingOperation kFailingOperations[] = {
    {Family::kSchema, "resolve", runner::kResolve, code::kArtifactNotFound, false},
    {Family::kSchema, "verify", runner::kVerify, code::kArtifactNotFound, false},
    {Family::kSchema, "observe", runner::kObserve, code::kInvalidArtifact},
    {Family::kSchema, "plan", runner::kPlan, code::kInvalidArtifact},
    {.family = Family::kSchema,
     .name = "apply",
     .runner_operation = runner::kApply,
     .known_code = code::kDatabaseLocked,
     .is_apply = true},
    {.family = Family::kSchema,
     .name = "proof-observe",
     .runner_operation = runner::kObserve,
     .known_code = code::kInvalidArtifact,
     .follows_an_apply = true},
    {.family = Family::kSchema,
     .name = "proof-plan",
     .runner_operation = runner::kPlan,
     .known_code = code::kInvalidArtifact,
     .follows_an_apply = true},

    {Family::kMigration, "resolve", runner::kResolve, code::kArtifactNotFound, false},
    {Family::kMigration, "verify", runner::kVerify, code::kArtifactNotFound, false},
    {Family::kMigration, "history", runner::kMigrationHistory, code::kInvalidArtifact},
    {.family = Family::kMigration,
     .name = "apply",
     .runner_operation = runner::kMigrationApply,
     .known_code = code::kDatabaseLocked,
     .is_apply = true},
    {.family = Family::kMigration,
     .name = "proof-history",
     .runner_operation = runner::kMigrationHistory,
     .known_code = code::kInvalidArtifact,
     .follows_an_apply = true},
};

bool HasCorrectedLimit(const api::ResourceRequirements& resources) {
  const auto memory = resources.limits().find("memory");
  return memory != resources.limits().end() && memory->second == kCorrectedMemoryLimit;
}

// Returns the variable of the Pod's executor, or an empty one.
const api::EnvVar& VariableOf(const api::Container& executor, absl::string_view name) {
  for (const api::EnvVar& variable : executor.env()) {
    if (variable.name() == name) return variable;
  }
  return api::EnvVar::default_instance();
}

// What a resource's status says about its last Apply and its inputs.
struct ApplyOnRecord {
  bool has_succeeded = false;
  std::string artifact_digest;
  std::string database;
};

ApplyOnRecord OnRecord(const StoredObject& resource, const OperationTruth* apply) {
  if (resource.key.kind == api::Kind::kPtahSchema) {
    const api::PtahSchemaStatus& status = resource.As<api::PtahSchema>().status();
    const api::PendingObservation& proof = status.pending_observation();
    return {apply != nullptr && proof.apply_operation_id() == apply->id &&
                proof.outcome() == api::proof_outcome::kApplySucceeded,
            status.source().digest(), status.target().identity_digest()};
  }
  const api::PtahMigrationStatus& status = resource.As<api::PtahMigration>().status();
  return {apply != nullptr && Contains(apply->job_uids, status.last_run().job_uid()) &&
              status.last_run().outcome() == api::run_outcome::kApplied,
          status.artifact().digest(), status.history().target_identity_digest()};
}

}  // namespace

absl::string_view FailureModeName(FailureMode mode) {
  switch (mode) {
    case FailureMode::kNeverStarts:
      return "never-starts";
    case FailureMode::kKnownError:
      return "known-error";
    case FailureMode::kUnknownError:
      return "unknown-error";
    case FailureMode::kNoResult:
      return "no-result";
    case FailureMode::kLogUnreadable:
      return "log-unreadable";
    case FailureMode::kNoEffect:
      return "no-effect";
  }
  return "";
}

std::string FailureCell::Name() const {
  return absl::StrCat(operation->family == Family::kSchema ? "schema-" : "migration-",
                      operation->name, "-", FailureModeName(mode));
}

absl::string_view FailureCell::WhyImpossible() const {
  return mode == FailureMode::kNoEffect && !operation->is_apply ? "A reading sends no SQL." : "";
}

std::span<const FailureCell> FailureCells() {
  static const auto& cells = *new std::vector<FailureCell>([] {
    using enum FailureMode;
    std::vector<FailureCell> all;
    for (const FailingOperation& operation : kFailingOperations) {
      for (const FailureMode mode :
           {kNeverStarts, kKnownError, kUnknownError, kNoResult, kLogUnreadable, kNoEffect})
        all.push_back({&operation, mode});
    }
    return all;
  }());
  return cells;
}

std::optional<int32_t> FailureCellNamed(absl::string_view name) {
  for (int32_t at = 0; at < std::ssize(FailureCells()); ++at) {
    const FailureCell& cell = FailureCells()[at];
    if (cell.Name() == name && cell.WhyImpossible().empty()) return at;
  }
  return std::nullopt;
}

std::vector<std::string> CausesOf(FailureMode mode) {
  switch (mode) {
    case FailureMode::kNeverStarts:
      return {kCannotCreateMessage};
    case FailureMode::kKnownError:
    case FailureMode::kUnknownError:
      return {kLastingErrorMessage};
    case FailureMode::kNoResult:
      return {kOutOfMemoryReason, api::reason::kDeadlineExceeded};
    case FailureMode::kLogUnreadable:
      return {kKubeletUnreachableMessage};
    case FailureMode::kNoEffect:
      return {api::reason::kApplyHadNoEffect};
  }
  return {};
}

AttemptInputs CurrentInputsOf(const World& world, const StoredObject& resource) {
  const Wanted wanted = WantedBy(resource);
  const api::ExecutionSpec& execution = resource.key.kind == api::Kind::kPtahSchema
                                            ? resource.As<api::PtahSchema>().spec().execution()
                                            : resource.As<api::PtahMigration>().spec().execution();
  return {.artifact_digest = world.truth.registry->Resolve(wanted.reference),
          .secret = wanted.secret,
          .has_corrected_settings = HasCorrectedLimit(execution.resources())};
}

const FailureCell* FailureWith(const World& world, const api::Key& resource,
                               const AttemptInputs& inputs) {
  const std::optional<LastingFailure>& failure = *world.truth.lasting_failure;
  if (!failure.has_value() || failure->resource != resource) return nullptr;
  const FailureCell& cell = FailureCells()[failure->cell];
  if (cell.operation->follows_an_apply && world.truth.apply_claims == 0) return nullptr;
  const bool has_same_inputs =
      inputs.artifact_digest == failure->artifact_digest && !inputs.has_corrected_settings &&
      (inputs.secret == failure->secret || !cell.operation->opens_database);
  return has_same_inputs ? &cell : nullptr;
}

const FailureCell* FailureOfPod(const World& world, const api::Pod& pod) {
  if (!world.truth.lasting_failure->has_value()) return nullptr;
  const api::Container* executor = ExecutorOf(pod.spec());
  if (executor == nullptr) return nullptr;
  const auto value_of = [&](absl::string_view name) { return VariableOf(*executor, name).value(); };
  const OperationTruth* operation = OperationOf(world, value_of(api::kEnvOperationId));
  if (operation == nullptr) return nullptr;
  std::string digest = value_of(api::kEnvArtifactDigest);
  if (digest.empty()) digest = world.truth.registry->Resolve(value_of(api::kEnvArtifactReference));
  const FailureCell* cell = FailureWith(
      world, operation->resource,
      {.artifact_digest = digest,
       .secret = VariableOf(*executor, api::kEnvTargetUrl).value_from().secret_key_ref().name(),
       .has_corrected_settings = HasCorrectedLimit(executor->resources())});
  const bool is_its_operation =
      cell != nullptr && cell->operation->runner_operation == value_of(api::kEnvOperation);
  return is_its_operation ? cell : nullptr;
}

bool FailsBy(FailureMode mode, const World& world, const api::Pod& pod) {
  const FailureCell* cell = FailureOfPod(world, pod);
  return cell != nullptr && cell->mode == mode;
}

void ObserveUnseenSql(World& world, Handle before, const StoredObject& after) {
  if (!world.truth.unseen->has_value()) return;
  UnseenSql unseen = **world.truth.unseen;
  const api::Kind kind = after.key.kind;
  const bool is_decision = kind == api::Kind::kPtahSchemaApproval ||
                           kind == api::Kind::kPtahMigrationApproval ||
                           kind == api::Kind::kPtahMigrationRunAcknowledgment;
  const LastingFailure& failure = **world.truth.lasting_failure;
  // During a proof, only a restore can add an approval, and that is not a new decision.
  const auto* schema =
      world.Get<api::PtahSchema>(failure.resource.namespace_, failure.resource.name);
  const bool is_proving = schema != nullptr && schema->status().has_pending_observation();
  unseen.is_asked_again |= is_decision && before == nullptr && !is_proving;
  if (after.key == failure.resource) {
    const ApplyOnRecord record = OnRecord(after, OperationOf(world, unseen.operation_id));
    const auto differs = [](const std::string& stored, const std::string& applied) {
      return !stored.empty() && stored != applied;
    };
    unseen.has_recorded_success |= record.has_succeeded;
    unseen.is_asked_again |=
        differs(record.artifact_digest, failure.artifact_digest) ||
        differs(record.database, world.truth.databases[unseen.database]->identity_digest);
  }
  if (unseen != **world.truth.unseen) world.truth.unseen.Edit() = std::move(unseen);
}

}  // namespace sim
