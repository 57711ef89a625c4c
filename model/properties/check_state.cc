// Checks the invariants that must hold in every reachable state.

#include <set>
#include <string>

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

// The ConfigMaps mounted by a schema's Apply must equal the plan's chunks.
void ProjectionIsExactlyItsPlan(const sim::World& world, const ResourceView& view,
                                Findings& findings) {
  if (view.schema == nullptr || !IsApply(*view.claim)) return;
  const OperationTruth* apply = world.truth.operations.Get(view.claim->id());
  if (apply == nullptr || apply->created == Count::kNone) return;
  const std::string& space = view.key->namespace_;
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
  // A plan recreated under the same name is not the one that the Pod mounted.
  if (plan == nullptr || plan->metadata().uid() != view.schema->status().plan().uid()) return;
  for (const auto& chunk : plan->spec().chunks()) {
    const auto* projection = world.Get<api::ConfigMap>(space, chunk.name());
    const auto* source = world.Get<api::PtahSchemaPlanChunk>(space, chunk.name());
    if (source == nullptr) continue;
    // A deletion removes objects in any order. A Pod cannot start without its projection, and its
    // executor refuses other content that a user then stores under the name.
    const bool is_collected =
        IsDeleting(view) || sim::Contains(world.truth.deleted_namespaces, space);
    const bool is_gone =
        projection == nullptr || !sim::ControlledBy(projection->metadata(), plan->metadata().uid());
    if (is_gone && is_collected) continue;
    const bool equal = projection != nullptr && projection->binary_data_size() == 1 &&
                       projection->binary_data().begin()->second == source->spec().data();
    findings.Expect(Property::kProjectionIsExactlyItsPlan, equal, [&] {
      return absl::StrCat(api::ShortName(*view.key), ": the Pod's projection ", chunk.name(),
                          " is not its plan");
    });
  }
}

}  // namespace

void CheckState(const sim::World& world, Findings& findings, const Concessions& concessions) {
  OneJobUnderOneName(world, findings);
  CheckAuthorizationOfState(world, findings);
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
    CheckRecordOfState(world, view, concessions, findings);
    PremisesOfRecovery(world, view, findings);
  }
}

}  // namespace model
