// Checks the response to a bad release: a statement that fails, or an artifact that cannot be used.
//
// See: wait-after-a-failed-run, resolve-the-source-again.

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/checks/queries.h"
#include "sim/users/artifacts.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the resource has given up an attempt, and has no claim that it could retry.
bool WaitsAfterAFailure(const ResourceView& view) {
  if (view.claim != nullptr || view.proof != nullptr) return false;
  const bool has_failed_run =
      view.migration != nullptr && *view.phase == api::phase::kVerifyingHistory &&
      view.migration->status().last_run().outcome() == api::run_outcome::kFailed;
  return has_failed_run || *view.phase == api::phase::kFailed;
}

// Returns the error in the frame that the write acts on, or nullopt if the pass has read none.
std::optional<api::FrameError> ErrorThatWasRead(const CheckContext& context) {
  const api::ActiveOperation* claim = context.before.claim;
  const bool ends_attempt = claim != nullptr && (context.after.claim == nullptr ||
                                                 context.after.claim->attempt() > claim->attempt());
  if (!ends_attempt || !context.trace.read_log || IsDeleting(context.before)) return std::nullopt;
  const std::optional<api::FramePayload> frame = LoggedFrame(context.world, claim);
  if (!frame || !frame->has_error()) return std::nullopt;
  return frame->error();
}

void ExpectWait(const CheckContext& context, const std::string& error, Findings& findings) {
  const ResourceView& view = context.after;
  const int64_t wait_ms = NextTimeOf(view) - context.WallMs();
  const bool waits = WaitsAfterAFailure(view) && wait_ms >= FailureRetryMs(view, context.timing());
  findings.Expect(waits, [&] {
    return absl::StrCat(context.Name(), ": does not wait for the failure retry interval after \"",
                        error, "\"");
  });
  findings.Expect(sim::StatusShowsError(*view.object, error), [&] {
    return absl::StrCat(context.Name(), ": its status does not show \"", error, "\"");
  });
}

void UnusableArtifactIsGivenUp(const CheckContext& context, Findings& findings) {
  if (context.before.proof != nullptr || RetiresApply(context)) return;
  const std::optional<api::FrameError> error = ErrorThatWasRead(context);
  if (!error) return;
  const bool is_unusable = error->code() == api::error_code::kInvalidArtifact ||
                           error->code() == api::error_code::kArtifactNotFound;
  if (is_unusable) ExpectWait(context, error->message(), findings);
}

void FailedMigrationWaits(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr || !RetiresApply(context)) return;
  if (OutcomeOf(context) != api::run_outcome::kFailed || context.after.unresolved != nullptr)
    return;
  const std::optional<api::FrameError> error = ErrorThatWasRead(context);
  ExpectWait(context, error ? error->message() : "", findings);
}

// The proof comes before the wait, so its record must keep the error.
void ProofKeepsTheError(const CheckContext& context, Findings& findings) {
  const api::PendingObservation* proof = context.after.proof;
  if (proof == nullptr) return;
  std::string error;
  if (context.before.proof != nullptr) {
    error = context.before.proof->failure();
  } else if (const std::optional<api::FrameError> read = ErrorThatWasRead(context)) {
    if (read->code() == api::error_code::kStatementFailed) error = read->message();
  }
  if (error.empty()) return;
  findings.Expect(absl::StrContains(proof->failure(), error), [&] {
    return absl::StrCat(context.Name(), ": its proof does not keep the error \"", error, "\"");
  });
}

// The readings restart at once if an input has changed, and a refused Plan has its own wait.
void FailedSchemaWaitsAfterItsProof(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kProofSettled) || IsDeleting(context.before)) return;
  const api::PendingObservation& proof = *context.before.proof;
  const std::optional<api::FramePayload> frame = LoggedFrame(context.world, context.before.claim);
  const bool has_left_changes = frame && frame->plan_outcome() == api::plan_outcome::kChanges;
  if (proof.failure().empty() || !has_left_changes) return;
  const api::PlanRecord& plan = proof.plan();
  const bool has_same_inputs =
      proof.apply_generation() == context.before.meta->generation() &&
      plan.execution_binding_id() == BindingOf(context.before).epoch() &&
      PolicyMoved(context.world, context.trace.resource.namespace_,
                  context.before.schema->spec().desired().verification_policy_from(),
                  plan.verification_policy_uid(), plan.verification_policy_digest())
          .empty();
  if (has_same_inputs) ExpectWait(context, proof.failure(), findings);
}

void WaitEndsWithAResolve(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (!context.write.writes.Has(Write::kClaimWritten) || !WaitsAfterAFailure(view)) return;
  findings.Expect(context.after.claim->type() == api::operation::kResolve, [&] {
    return absl::StrCat(context.Name(), ": claimed a ", context.after.claim->type(),
                        " after a failure, without resolving its source again");
  });
  const bool is_edited = ObservedGenerationOf(view) != view.meta->generation();
  findings.Expect(is_edited || NextTimeOf(view) <= context.WallMs(), [&] {
    return absl::StrCat(context.Name(),
                        ": tried again before the delay after its failure had passed");
  });
}

}  // namespace

int64_t PauseAfterAFailureMs(const ResourceView& view, const api::Timing& timing) {
  const bool has_failed = *view.phase == api::phase::kFailed || WaitsAfterAFailure(view);
  return has_failed ? FailureRetryMs(view, timing) : 0;
}

std::vector<PropertyInfo> FailedReleaseInvariants() {
  return {
      {.name = "failed-release-waits",
       .level = Level::kInvariant,
       .risk = Risk::kNoPause,
       .definition = "After a failed Apply or an unusable artifact, the resource shows the error, "
                     "waits, and resolves its source again.",
       .check = "The write that ends the attempt stores the executor's message, and a delay of at "
                "least `failureRetryInterval`. For a schema's Apply, the proof keeps the message "
                "and its last write does so. The next claim is a Resolve, and comes after the "
                "delay or an edit of the spec.",
       .at_change = {UnusableArtifactIsGivenUp, FailedMigrationWaits, ProofKeepsTheError,
                     FailedSchemaWaitsAfterItsProof, WaitEndsWithAResolve}},
  };
}

}  // namespace model
