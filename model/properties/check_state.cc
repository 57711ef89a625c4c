// Checks the invariants that must hold in every reachable state.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

void OneJobUnderOneName(const sim::World& world, Findings& findings) {
  std::set<std::string> names;
  bool repeated = false;
  for (const auto& [id, operation] : world.truth.operations) {
    for (const std::string& name : operation.job_names) {
      repeated |= !names.insert(name).second;
    }
    if (!operation.mutating || operation.created == Count::kNone) continue;
    findings.Expect(Property::kOneJobPerClaim, operation.created == Count::kOne, [&, id = id] {
      return absl::StrCat("more than one Job was stored for claim ", id);
    });
  }
  // Unit tests establish this property, so no premise is counted here.
  if (repeated) {
    findings.Violate(Property::kNamesNeverRepeat,
                     [] { return std::string("two attempts reserved one Job name"); });
  }
}

// The properties of one claim as it is stored.
void OfClaim(const sim::World& world, const ResourceView& view, Findings& findings) {
  const std::string name = api::ShortName(*view.key);
  const api::ActiveOperation& claim = *view.claim;
  const auto found = world.truth.operations.find(claim.id());
  if (!IsApply(claim) || found == world.truth.operations.end()) return;
  const OperationTruth& operation = found->second;
  if (MayHaveDispatched(claim)) {
    if (!operation.approval_uid.empty()) {
      const auto approval = world.truth.approvals.find(operation.approval_uid);
      const bool spent =
          approval != world.truth.approvals.end() && approval->second.consumed_by == operation.id;
      findings.Expect(Property::kSpentBeforeMarked, spent, [&] {
        return absl::StrCat(name, ": the claim is marked and its approval is not spent");
      });
    }
  }
}

void OnlyManagerWritesStatus(const sim::World& world, Findings& findings) {
  if (!world.truth.status_tampering_tried) return;
  findings.Expect(Property::kOnlyManagerWritesStatus, !world.truth.status_tampered,
                  [] { return std::string("a user other than the manager wrote a status"); });
}

// Whether the operation's executor is running now.
bool IsExecuting(const sim::World& world, const OperationTruth& operation) {
  for (const auto& run : world.runs) {
    if (run->operation_id == operation.id && run->state == sim::RunState::kRunning) return true;
  }
  for (const sim::Rival& rival : world.rivals) {
    if (operation.holder == rival.holder) return rival.state == sim::Rival::State::kRunning;
  }
  return false;
}

void OneExecutorPerRealm(const sim::World& world, Findings& findings) {
  if (world.truth.exclusion_ended) return;
  // Keyed by realm.
  std::map<std::string, const OperationTruth*> executing;
  for (const auto& [id, operation] : world.truth.operations) {
    if (!operation.mutating || !IsExecuting(world, operation)) continue;
    const auto [first, alone] = executing.emplace(operation.coordination_digest, &operation);
    findings.Expect(Property::kOneExecutorPerRealm, alone, [&, first = first, id = operation.id] {
      return absl::StrCat("two executors in one realm: ", first->second->id, " and ", id);
    });
  }
}

// All operations together must not commit more statements to a database than a file contains.
void MigrationFilesRunOnce(const sim::World& world, Findings& findings) {
  std::map<std::pair<int32_t, std::string>, int32_t> committed;  // By database and version.
  for (const auto& [id, operation] : world.truth.operations) {
    for (const sim::FileEffect& file : operation.effect)
      committed[{std::max(operation.database, 0), file.version}] += file.committed;
  }
  for (int32_t database = 0; database < std::ssize(world.truth.databases); ++database) {
    for (const sim::Database::File& file : world.truth.databases[database]->files) {
      const auto found = committed.find({database, file.version});
      if (found == committed.end() || found->second == 0) continue;
      findings.Expect(Property::kMigrationFilesRunOnce, found->second <= file.statements, [&] {
        return absl::StrCat("file ", file.version, " was run again: ", found->second,
                            " statements of its ", file.statements, " were committed");
      });
    }
  }
}

// A file must not run again after it is recorded as applied.
void RecordedFileIsNotRunAgain(const sim::World& world, Findings& findings) {
  for (const auto& database : world.truth.databases) {
    for (const sim::Database::File& file : database->files) {
      if (!file.recorded) continue;
      findings.Expect(Property::kMigrationFilesRunOnce, !file.run_again, [&] {
        return absl::StrCat("file ", file.version, " was run again after it was recorded");
      });
    }
  }
}

// A schema's plan runs once, unless Kubernetes itself restarts the executor of its only Job.
void PlanRunsOnce(const sim::World& world, Findings& findings) {
  for (const auto& database : world.truth.databases) {
    if (database->plan.empty()) continue;
    const OperationTruth* again = world.truth.operations.Get(database->repeated_by);
    const bool by_cluster = world.truth.assumptions.Has(sim::Assumption::kJobRunsOnce) &&
                            again != nullptr && again->created == Count::kOne &&
                            again->executions == Count::kMore;
    findings.Expect(Property::kPlanRunsOnce, again == nullptr || by_cluster, [&] {
      return absl::StrCat(database->repeated_by, " ran statements of a plan that had been run");
    });
  }
}

// Returns why the applied files are not a prefix of the plan, or an empty string.
std::string OutOfSequence(const OperationTruth& operation, const api::PtahMigrationPlanSpec& plan) {
  bool open = false;  // A file before this one was not completed.
  size_t changed = 0;
  for (const api::PlannedMigration& planned : plan.migrations()) {
    const std::string version = absl::StrCat(planned.version());
    const auto found =
        std::find_if(operation.effect.begin(), operation.effect.end(),
                     [&](const sim::FileEffect& file) { return file.version == version; });
    const bool touched =
        found != operation.effect.end() && (found->committed > 0 || found->recorded);
    if (touched && open) return absl::StrCat("file ", version, " was run out of order");
    changed += touched ? 1 : 0;
    open |= found == operation.effect.end() || !found->recorded;
  }
  for (const sim::FileEffect& file : operation.effect) {
    if (file.committed > 0 || file.recorded) {
      if (changed == 0) return absl::StrCat("file ", file.version, " was never planned");
      --changed;
    }
  }
  return "";
}

void ApplyRunsItsPlansSequence(const sim::World& world, Findings& findings) {
  for (const auto& [id, operation] : world.truth.operations) {
    if (!operation.mutating || operation.family != sim::Family::kMigration) continue;
    if (operation.effect.empty() || operation.plan_uid.empty()) continue;
    for (const sim::Entry& entry : world.objects) {
      if (entry.object->key.kind != api::Kind::kPtahMigrationPlan) continue;
      const auto& plan = entry.object->As<api::PtahMigrationPlan>();
      if (plan.metadata().uid() != operation.plan_uid) continue;
      const std::string wrong = OutOfSequence(operation, plan.spec());
      findings.Expect(Property::kMigrationFilesRunOnce, wrong.empty(), [&, id = id] {
        return absl::StrCat(id, " did not run its plan's sequence: ", wrong);
      });
    }
  }
}

// The ConfigMaps mounted by a schema's Apply must equal the plan's chunks.
void ProjectionIsExactlyItsPlan(const sim::World& world, const ResourceView& view,
                                Findings& findings) {
  if (view.schema == nullptr || !IsApply(*view.claim) || view.claim->job_uid().empty()) return;
  const std::string& space = view.key->namespace_;
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
  // A plan recreated under the same name is not the one that the Pod mounted.
  if (plan == nullptr || plan->metadata().uid() != view.schema->status().plan().uid()) return;
  for (const auto& chunk : plan->spec().chunks()) {
    const auto* projection = world.Get<api::ConfigMap>(space, chunk.name());
    const auto* source = world.Get<api::PtahSchemaPlanChunk>(space, chunk.name());
    if (source == nullptr) continue;
    const bool equal = projection != nullptr && projection->binary_data_size() == 1 &&
                       projection->binary_data().begin()->second == source->spec().data();
    findings.Expect(Property::kProjectionIsExactlyItsPlan, equal, [&] {
      return absl::StrCat(api::ShortName(*view.key), ": the Pod's projection ", chunk.name(),
                          " is not its plan");
    });
  }
}

}  // namespace

void CheckState(const sim::World& world, Findings& findings, const Contract& contract) {
  OneJobUnderOneName(world, findings);
  CheckAuthorizationOfState(world, findings);
  OneExecutorPerRealm(world, findings);
  MigrationFilesRunOnce(world, findings);
  RecordedFileIsNotRunAgain(world, findings);
  PlanRunsOnce(world, findings);
  ApplyRunsItsPlansSequence(world, findings);
  OnlyManagerWritesStatus(world, findings);
  CheckRealmState(world, findings);
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    if (view.claim != nullptr) {
      OfClaim(world, view, findings);
      CheckDispatchOfState(world, view, findings);
      ProjectionIsExactlyItsPlan(world, view, findings);
    }
    CheckRecordOfState(world, view, contract, findings);
    PremisesOfRecovery(world, view, findings);
  }
}

}  // namespace model
