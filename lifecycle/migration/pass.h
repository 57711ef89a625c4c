// Pass holds the state of one Reconcile call for a PtahMigration and performs all writes to it.
//
// A successful write replaces the in-memory resource with the API server's response, so later
// decisions use only durable state. A failed write leaves it unchanged and returns the API error.
//
// See: refuse-a-second-dispatch, docs/lifecycle/objects.md#reading-and-writing.

#ifndef LIFECYCLE_MIGRATION_PASS_H_
#define LIFECYCLE_MIGRATION_PASS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::migration {

class Pass final : public dispatch::ClaimHolder {
 public:
  Pass(const dispatch::Context& context, api::Stored<api::PtahMigration> resource)
      : context_(context), resource_(std::move(resource)) {}

  const dispatch::Context& context() const { return context_; }
  api::Client& client() const { return context_.client; }
  const dispatch::Policy& policy() const { return context_.design.policy; }
  const api::Timing& timing() const { return context_.timing; }

  const api::PtahMigration& resource() const { return *resource_; }
  const api::PtahMigrationSpec& spec() const { return resource_->spec(); }
  const api::PtahMigrationStatus& status() const { return resource_->status(); }
  bool has_claim() const { return status().has_active_operation(); }
  api::Key key() const;

  // Returns the wall-clock time in milliseconds. The clock is read once per pass.
  int64_t NowMs();

  // Applies `edit` in one status patch.
  absl::Status WriteStatus(absl::FunctionRef<void(api::PtahMigrationStatus&)> edit,
                           api::Site site = api::Site::Here());
  // Applies `edit` in one metadata patch.
  absl::Status WriteMetadata(absl::FunctionRef<void(api::ObjectMeta&)> edit,
                             api::Site site = api::Site::Here());
  // Re-reads the resource, uncached. Returns NotFound if it was deleted.
  absl::Status ReadAgain();
  bool HasFinalizer() const;
  // Patch the finalizer (finalizer-added, finalizer-removed). RemoveFinalizer returns
  // FailedPrecondition while a claim or a pending release remains.
  absl::Status AddFinalizer(api::Site site = api::Site::Here());
  absl::Status RemoveFinalizer(api::Site site = api::Site::Here());
  // Releases the Lease and clears pendingLockRelease, if that is set (release-the-realm,
  // lease-released, release-cleared).
  absl::Status PerformRelease();

  // Return durations from the spec, or their defaults (docs/lifecycle/objects.md#constants).
  int64_t IntervalMs() const;
  int64_t FailureRetryMs() const;
  int64_t ApplyWindowMs() const;

  // Remembers that `job` has its cleanup TTL, is gone, or was named in the Event of a rejected TTL.
  // A status write that drops the last reference to any other Job first emits a Warning Event
  // (report-a-job-left-behind).
  void NoteCleanup(const api::Job& job);

  // Emits a Warning or Normal Event for the migration. Failures are ignored.
  void Event(bool warning, absl::string_view reason, absl::string_view message);

  // Reports how the pass has ended, in the status and in an Event (show-a-stall, report-a-refusal).
  api::PassResult End(api::PassResult ended) const;

  // ClaimHolder.
  rules::Family family() const override { return rules::Family::kMigration; }
  const api::ObjectMeta& metadata() const override { return resource_->metadata(); }
  const api::ActiveOperation& claim() const override { return status().active_operation(); }
  const api::ExecutionBinding& binding() const override { return status().execution_binding(); }
  absl::Status WriteClaim(dispatch::ClaimEdit edit, api::Site site = api::Site::Here()) override;
  absl::Status ShowLeaseWait(bool waiting) override;

 private:
  void ReportDroppedJob(const api::PtahMigrationStatus& next);

  const dispatch::Context& context_;
  api::Stored<api::PtahMigration> resource_;
  std::optional<int64_t> now_ms_;
  std::string cleaned_job_;
};

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_PASS_H_
