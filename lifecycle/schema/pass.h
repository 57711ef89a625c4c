// Pass holds the state of one Reconcile call for a PtahSchema and performs all writes to it.
//
// A successful write replaces the in-memory resource with the API server's response, so later
// decisions use only durable state. A failed write leaves it unchanged and returns the API error.
//
// See: retire-claims-in-one-place, stage-the-release-with-the-claim, lease-released,
// release-cleared, claim-discarded, finalizer-removed,
// docs/lifecycle/objects.md#reading-and-writing.

#ifndef LIFECYCLE_SCHEMA_PASS_H_
#define LIFECYCLE_SCHEMA_PASS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/rules/operation.h"
#include "lifecycle/rules/retirement.h"

namespace lifecycle::schema {

using api::PassResult;
using StatusEdit = absl::FunctionRef<void(api::PtahSchemaStatus&)>;
using MetadataEdit = absl::FunctionRef<void(api::ObjectMeta&)>;

class Pass {
 public:
  // `context` must outlive the pass.
  Pass(const dispatch::Context& context, api::Stored<api::PtahSchema> schema)
      : context_(context), schema_(std::move(schema)) {}

  const dispatch::Context& context() const { return context_; }
  api::Client& client() const { return context_.client; }
  const api::Timing& timing() const { return context_.timing; }

  const api::PtahSchema& schema() const { return *schema_; }
  const api::ObjectMeta& metadata() const { return schema_->metadata(); }
  const api::PtahSchemaSpec& spec() const { return schema_->spec(); }
  const api::PtahSchemaStatus& status() const { return schema_->status(); }
  api::Key key() const;

  // Return status.activeOperation, pendingObservation and plan, or null if unset. The next write
  // invalidates the pointers.
  const api::ActiveOperation* claim() const {
    return status().has_active_operation() ? &status().active_operation() : nullptr;
  }
  const api::PendingObservation* proof() const {
    return status().has_pending_observation() ? &status().pending_observation() : nullptr;
  }
  const api::PlanRecord* plan() const { return status().has_plan() ? &status().plan() : nullptr; }
  bool HasFinalizer() const;

  // Returns the traits of the claim's operation type. Requires a claim.
  const rules::OperationTraits& operation() const {
    return rules::SchemaOperation(status().active_operation().type());
  }
  bool ClaimServesProof() const {
    return claim() != nullptr && operation().ServesOutstandingProof(proof() != nullptr);
  }

  // Returns the wall-clock time in milliseconds. The clock is read once per pass.
  int64_t NowMs();
  // Return the refresh interval, retry delay and Apply window from the spec, or their defaults.
  int64_t IntervalMs() const;
  int64_t RetryMs() const;
  int64_t WindowMs() const;

  // Applies `edit` in one status patch.
  absl::Status WriteStatus(StatusEdit edit, api::Site site = api::Site::Here());
  // Applies `edit` in one metadata patch.
  absl::Status WriteMetadata(MetadataEdit edit, api::Site site = api::Site::Here());

  // Applies `edit`, clears the claim and records any Lease release in pendingLockRelease, in one
  // status patch. Does not perform the release. All claims are removed here
  // (retire-claims-in-one-place).
  //
  // Returns FailedPrecondition if asked to discard an Apply that may have dispatched
  // (claim-or-record), or if another release is pending (account-before-cleanup).
  absl::Status RetireClaim(rules::Disposition disposition, StatusEdit edit,
                           api::Site site = api::Site::Here());

  // Performs any pending release (release-the-realm), then removes the finalizer if no claim or
  // proof remains (finalizer-removed). Call after RetireClaim.
  absl::Status HandBack();

  // Releases the Lease and clears pendingLockRelease, if that is set (release-the-realm).
  absl::Status PerformRelease();

  // Emits a Warning Event for a proof that is about to end without a reading
  // (announce-an-abandoned-proof). `why` is a clause. Requires a proof.
  void ReportAbandonedProof(absl::string_view why);

  // Clears the pending observation and records its Lease release in one status patch
  // (proof-abandoned). Does not perform the release. Requires a proof and no claim. Returns
  // FailedPrecondition if another release is pending.
  absl::Status AbandonProof(api::Site site = api::Site::Here());

  // Re-reads the resource and removes the finalizer (finalizer-removed). Returns FailedPrecondition
  // if a claim, proof or pending release remains.
  absl::Status RemoveFinalizer();

  // Applies `edit` and advances the claim to its next attempt in one status patch
  // (retry-the-reading, reading-retried). Outside a proof, also records the release of any Lease
  // the claim held. Returns FailedPrecondition if the claim is not read-only or another release is
  // pending.
  absl::Status StartNextAttempt(StatusEdit edit, api::Site site = api::Site::Here());

  // Sets or removes the condition WaitingForLease in one status patch, unless it is up to date
  // (report-a-wait-for-the-lease).
  absl::Status ShowLeaseWait(bool waiting, absl::string_view coordination_digest);

  // Remembers that `job` has its cleanup TTL, is gone, or was named in the Event of a rejected TTL.
  // A status write that drops the last reference to any other Job first emits a Warning Event
  // (report-a-job-left-behind).
  void NoteCleanup(const api::Job& job);

  // Sets a condition in a status about to be written.
  void SetCondition(const char* type, bool value, absl::string_view reason,
                    absl::string_view message, api::PtahSchemaStatus& next);

  // Re-reads the resource, uncached. Returns NotFound if it was deleted, or FailedPrecondition if a
  // newer manager has written it (refuse-newer-state).
  absl::Status Reread();

  // Reports how the pass has ended, in the status and in an Event (show-a-stall, report-a-refusal).
  PassResult End(PassResult ended) const;

 private:
  absl::Status Store(api::PtahSchema next, api::Subresource subresource, api::Site site);
  // Sets conditions to False if they contradict the rest of `next`.
  void ClearOutdatedConditions(api::PtahSchemaStatus& next);
  void ReportDroppedJob(const api::PtahSchemaStatus& next);

  const dispatch::Context& context_;
  api::Stored<api::PtahSchema> schema_;
  std::optional<int64_t> now_ms_;
  std::string cleaned_job_;
};

// Returns an immediate requeue if `written` is OK, and the error otherwise.
inline PassResult NowOr(const absl::Status& written) {
  return written.ok() ? PassResult::Now() : PassResult::Error(written);
}

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PASS_H_
