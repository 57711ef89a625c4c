// Checks the invariants that must hold in every reachable state.

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

void OneJobPerClaim(const sim::World& world, Findings& findings) {
  for (const auto& [id, operation] : world.truth.operations) {
    if (!operation.mutating || operation.created == Count::kNone) continue;
    findings.Expect(operation.created == Count::kOne,
                    [&, id = id] { return absl::StrCat("more than one Job was stored for ", id); });
  }
}

// Unit tests establish this property, so no premise is counted here.
void NamesNeverRepeat(const sim::World& world, Findings& findings) {
  std::set<absl::string_view> names;
  for (const auto& [id, operation] : world.truth.operations) {
    for (const std::string& name : operation.job_names) {
      findings.Expect(names.insert(name).second,
                      [] { return std::string("two attempts reserved one Job name"); });
    }
  }
}

void SpentBeforeMarked(const ResourceContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.view.claim;
  if (claim == nullptr || !IsApply(*claim) || !MayHaveDispatched(*claim)) return;
  const OperationTruth* operation = context.world.truth.operations.Get(claim->id());
  if (operation == nullptr || operation->approval_uid.empty()) return;
  const auto& approvals = context.world.truth.approvals;
  const auto approval = approvals.find(operation->approval_uid);
  const bool spent = approval != approvals.end() && approval->second.consumed_by == operation->id;
  findings.Expect(spent, [&] {
    return absl::StrCat(api::ShortName(*context.view.key),
                        ": the claim is marked and its approval is not spent");
  });
}

void OnlyManagerWritesStatus(const sim::World& world, Findings& findings) {
  if (!world.truth.status_tampering_tried) return;
  findings.Expect(!world.truth.status_tampered,
                  [] { return std::string("a user other than the manager wrote a status"); });
}

// The ConfigMaps mounted by a schema's Apply must equal the plan's chunks.
void ProjectionIsExactlyItsPlan(const ResourceContext& context, Findings& findings) {
  const sim::World& world = context.world;
  const ResourceView& view = context.view;
  if (view.claim == nullptr) return;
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
    findings.Expect(equal, [&] {
      return absl::StrCat(api::ShortName(*view.key), ": the Pod's projection ", chunk.name(),
                          " is not its plan");
    });
  }
}

}  // namespace

std::vector<PropertyInfo> StateInvariants() {
  return {
      {.name = "one-job-per-claim",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "At most one Job is ever stored for the claim of an Apply, across crashes "
                     "and concurrent managers.",
       .check = "In every state, the ground truth counts the Jobs stored under the claim's Job "
                "name.",
       .in_state = {OneJobPerClaim}},
      {.name = "names-never-repeat",
       .level = Level::kInvariant,
       .kind = PropertyKind::kTest,
       .risk = Risk::kSqlTwice,
       .definition = "No two claims or attempts reserve the same Job name.",
       .check = "Unit tests vary each input of the name. Every state is also checked for "
                "duplicates.",
       .test = "lifecycle/rules/names_rule_test.cc JobNameTest.ChangesWhenAnyOneOfItsInputsDoes "
               "JobNameTest.IsNotAmbiguousWhenTextMovesFromOnePartToTheNext "
               "OperationIdTest.ChangesWithTheFingerprintAndTheNonce",
       .in_state = {NamesNeverRepeat}},
      {.name = "spent-before-marked",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "An Apply that needs an approval spends it before it is marked as dispatched.",
       .check = "In every state, the approval of a marked claim was spent by that claim.",
       .of_resource = {SpentBeforeMarked}},
      {.name = "projection-is-exactly-its-plan",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "The plan mounted by a schema's Apply equals the stored plan byte for byte.",
       .check = "In every state from the creation of the Job until its claim is retired, each "
                "ConfigMap holds one value equal to its chunk, if the plan and the chunk are "
                "still stored. Once a deletion has removed the ConfigMap, only the executor's "
                "check of the digest guards its name.",
       .of_resource = {ProjectionIsExactlyItsPlan}},
      {.name = "only-manager-writes-status",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "Only the manager writes the status of a PtahSchema or PtahMigration.",
       .check = "No user's attempt is stored.",
       .in_state = {OnlyManagerWritesStatus}},
  };
}

}  // namespace model
