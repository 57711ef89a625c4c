#include "lifecycle/migration/rotation.h"

#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/binding.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/migration/approvals.h"
#include "lifecycle/migration/retire.h"
#include "lifecycle/migration/settle.h"
#include "lifecycle/migration/status.h"
#include "lifecycle/rules/binding_rule.h"

namespace lifecycle::migration {
namespace {

using api::PassResult;
using dispatch::StepResult;

// Records the run under the old binding. Requeues explicitly, because status writes do not trigger
// a pass.
PassResult RecordRunFirst(Pass& pass) {
  ASSIGN_OR_RETURN(const std::optional<api::Stored<api::Job>> job,
                   dispatch::ReadClaimedJob(pass.client(), pass.metadata(), pass.claim()));
  pass.client().Journal("unknown-if-binding-changed");
  const PassResult recorded = RecordUncertainRun(
      job ? &*job : nullptr, "the execution binding was rotated during the run", "", pass);
  return recorded.status.ok() ? PassResult::Now() : recorded;
}

// migration-binding-rotated, and first-binding-recorded where nothing was bound before: one patch.
PassResult Rotate(bool drop_claim, Pass& pass) {
  if (pass.status().has_plan()) {
    RETURN_IF_ERROR(MarkPlanApprovalsStale(pass.status().plan().uid(),
                                           api::reason::kExecutionBindingChanged, pass));
  }
  api::ExecutionBinding binding =
      dispatch::NewBinding(pass.client(), pass.metadata().uid(), pass.context().configuration);
  const bool starts_over = drop_claim || pass.status().has_plan();
  const Moment moment{pass.NowMs(), pass.metadata().generation()};
  const auto edit = [&](api::PtahMigrationStatus& status) {
    *status.mutable_execution_binding() = std::move(binding);
    status.clear_plan();
    if (starts_over) ShowPhase(api::phase::kPending, moment, status);
  };
  RETURN_IF_ERROR(drop_claim
                      ? RetireClaim({.disposition = rules::Disposition::kDiscard}, edit, pass)
                      : pass.WriteStatus(edit));
  return PassResult::Now();
}

}  // namespace

StepResult ReconcileBinding(Pass& pass) {
  const bool mutating_and_dispatched =
      pass.has_claim() && pass.operation().mutating && dispatch::MayHaveDispatched(pass.claim());
  if (mutating_and_dispatched && pass.policy().finishes_run_before_rotation &&
      !dispatch::IsInForce(pass.binding(), pass.context().configuration) &&
      pass.claim().execution_binding_id() == pass.binding().epoch() &&
      dispatch::CanFollow(pass.binding(), pass.context().configuration)) {
    pass.client().Journal("finish-a-run-before-the-upgrade");
    return std::nullopt;
  }
  const rules::MigrationBindingAction action = rules::DecideMigrationBinding(
      {.binding_current = dispatch::IsInForce(pass.binding(), pass.context().configuration),
       .claim_present = pass.has_claim(),
       .mutating_and_dispatched = mutating_and_dispatched});
  if (action == rules::MigrationBindingAction::kNothing) return std::nullopt;
  pass.client().Journal("follow-the-binding");
  pass.client().Journal("notice-a-new-binding");
  pass.client().Journal("rebind-the-migration");
  switch (action) {
    case rules::MigrationBindingAction::kUnresolvedRunFirst:
      return RecordRunFirst(pass);
    case rules::MigrationBindingAction::kRotateAndDropClaim:
      return Rotate(/*drop_claim=*/true, pass);
    case rules::MigrationBindingAction::kRotate:
    case rules::MigrationBindingAction::kNothing:
      break;
  }
  return Rotate(/*drop_claim=*/false, pass);
}

}  // namespace lifecycle::migration
