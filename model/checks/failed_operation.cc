// Checks the response to an operation that has failed, or to an Apply that had no effect.
//
// See: wait-after-a-failed-run, resolve-the-source-again, report-a-proof-that-cannot-finish,
// hold-back-a-repeated-apply.

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/checks/queries.h"
#include "sim/users/artifacts.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the resource has given up an attempt, and has no claim that it could retry.
bool WaitsAfterAFailure(const ResourceView& view) {
  if (view.claim != nullptr) return false;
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
  if (!ends_attempt || !context.trace.read_result || IsDeleting(context.before))
    return std::nullopt;
  std::optional<api::FramePayload> frame = IntactFrame(context.world, claim);
  if (!frame || !frame->has_error()) return std::nullopt;
  // The manager cannot read another protocol's message (refuse-a-foreign-frame).
  if (frame->error().code() == api::kProtocolMismatchCode)
    frame->mutable_error()->set_message("protocol version");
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

// Whether the error is the answer to the reading's question (check-a-reading).
bool IsAResult(const api::FrameError& error, const ResourceView& view) {
  return error.code() == api::error_code::kVerificationRefused ||
         error.code() == api::error_code::kProtectedTable ||
         (error.code() == api::error_code::kArtifactNotFound && view.proof != nullptr);
}

void FailedReadingIsGivenUp(const CheckContext& context, Findings& findings) {
  if (RetiresApply(context)) return;
  const std::optional<api::FrameError> error = ErrorThatWasRead(context);
  if (error && !IsAResult(*error, context.before)) ExpectWait(context, error->message(), findings);
}

void FailedMigrationWaits(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr || !RetiresApply(context)) return;
  if (OutcomeOf(context) != api::run_outcome::kFailed || context.after.unresolved != nullptr)
    return;
  const std::optional<api::FrameError> error = ErrorThatWasRead(context);
  ExpectWait(context, error ? error->message() : "", findings);
}

const std::string& FailureOfApply(const ResourceView& schema) {
  return schema.schema->status().unconfirmed_apply().failure();
}

// The proof comes before the wait, so the status must keep the error until then.
void ProofKeepsTheError(const CheckContext& context, Findings& findings) {
  const api::PendingObservation* proof = context.after.proof;
  if (proof == nullptr) return;
  std::string error;
  if (context.before.proof != nullptr) {
    error = FailureOfApply(context.before);
    if (error.empty()) return;
  } else if (!IsUnknownOutcome(proof->outcome())) {
    return;
  } else if (const std::optional<api::FrameError> read = ErrorThatWasRead(context)) {
    error = read->message();
  }
  const std::string& kept = FailureOfApply(context.after);
  findings.Expect(!kept.empty() && absl::StrContains(kept, error), [&] {
    return absl::StrCat(context.Name(), ": its proof does not keep the error \"", error, "\"");
  });
}

// A person who approves the next plan must know how the last Apply has ended.
void PlanShowsTheLastApply(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.after;
  if (*view.phase != api::phase::kAwaitingApproval) return;
  std::string expected;
  if (guarantees::HasUnconfirmedSuccess(view)) {
    expected = api::reason::kApplyHadNoEffect;
  } else if (view.schema != nullptr) {
    expected = FailureOfApply(view);
  } else if (view.migration->status().last_run().outcome() == api::run_outcome::kFailed) {
    expected = view.migration->status().last_run().message();
  }
  if (expected.empty()) return;
  findings.Expect(sim::StatusShowsError(*view.object, expected), [&] {
    return absl::StrCat(context.Name(), ": asks for an approval without showing \"", expected,
                        "\"");
  });
}

// Otherwise later drift would need an approval.
void ConfirmedApplyIsForgotten(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.after;
  if (*view.phase != api::phase::kInSync) return;
  const bool remains = view.schema != nullptr ? view.schema->status().has_unconfirmed_apply()
                                              : view.migration->status().has_unconfirmed_apply();
  findings.Expect(!remains, [&] {
    return absl::StrCat(context.Name(), ": is in sync, but still has an unconfirmed Apply");
  });
}

const api::UnconfirmedApply& UnconfirmedApplyOf(const ResourceView& view) {
  return view.schema != nullptr ? view.schema->status().unconfirmed_apply()
                                : view.migration->status().unconfirmed_apply();
}

// Otherwise its SQL could run again. Only a reading that finds nothing left, or an Apply of another
// artifact or database, ends the record of a success.
void SuccessIsRemembered(const CheckContext& context, Findings& findings) {
  const api::UnconfirmedApply& was = UnconfirmedApplyOf(context.before);
  if (!was.succeeded() || UnconfirmedApplyOf(context.after).succeeded()) return;
  const api::ActiveOperation* claim = context.before.claim;
  const std::optional<api::FramePayload> frame = IntactFrame(context.world, claim);
  const bool finds_nothing_left =
      frame && (frame->plan_outcome() == api::plan_outcome::kNoChanges ||
                (frame->has_migration_history() && frame->migration_history().pending().empty()));
  const bool is_replaced =
      RetiresApply(context) && (claim->source().digest() != was.artifact_digest() ||
                                claim->target_identity_digest() != was.target_identity_digest());
  findings.Expect(finds_nothing_left || is_replaced, [&] {
    return absl::StrCat(context.Name(),
                        ": forgets a successful Apply that no reading has confirmed");
  });
}

// The readings restart at once if an input has changed, and a refused Plan has its own wait.
void FailedSchemaWaitsAfterItsProof(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kProofSettled) || IsDeleting(context.before)) return;
  const api::PendingObservation& proof = *context.before.proof;
  const std::optional<api::FramePayload> frame = IntactFrame(context.world, context.before.claim);
  const bool has_left_changes = frame && frame->plan_outcome() == api::plan_outcome::kChanges;
  if (FailureOfApply(context.before).empty() || !has_left_changes) return;
  const api::PlanRecord& plan = proof.plan();
  const bool has_same_inputs =
      proof.apply_generation() == context.before.meta->generation() &&
      plan.execution_binding_id() == BindingOf(context.before).epoch() &&
      guarantees::PolicyMoved(context.world, context.trace.resource.namespace_,
                              context.before.schema->spec().desired().verification_policy_from(),
                              plan.verification_policy_uid(), plan.verification_policy_digest())
          .empty();
  if (has_same_inputs) ExpectWait(context, FailureOfApply(context.before), findings);
}

void WaitEndsWithAResolve(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (!context.write.writes.Has(Write::kClaimWritten) || !WaitsAfterAFailure(view)) return;
  const bool proves = view.proof != nullptr;
  findings.Expect(proves || context.after.claim->type() == api::operation::kResolve, [&] {
    return absl::StrCat(context.Name(), ": claimed a ", context.after.claim->type(),
                        " after a failure, without resolving its source again");
  });
  const bool is_edited = !proves && ObservedGenerationOf(view) != view.meta->generation();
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

std::vector<PropertyInfo> FailedOperationInvariants() {
  return {
      {.name = "failed-operation-waits",
       .level = Level::kInvariant,
       .risk = Risk::kNoPause,
       .definition = "After a failed operation, the resource shows the error, waits, and resolves "
                     "its source again. A proof waits too, and then goes on.",
       .check = "The write that ends the attempt stores the executor's message, and a delay of at "
                "least `failureRetryInterval`. For a schema's Apply, the status keeps the message "
                "and the proof's last write does so. The next claim comes after the delay or an "
                "edit of the spec. A request for an approval shows how the last Apply ended, and "
                "a successful Apply stays in the status exactly until a reading confirms it or "
                "another replaces it.",
       .at_change = {FailedReadingIsGivenUp, FailedMigrationWaits, ProofKeepsTheError,
                     FailedSchemaWaitsAfterItsProof, WaitEndsWithAResolve, PlanShowsTheLastApply,
                     ConfirmedApplyIsForgotten, SuccessIsRemembered}},
  };
}

}  // namespace model
