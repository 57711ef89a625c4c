#include "lifecycle/dispatch/unknown_claim.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"

namespace lifecycle::dispatch {

absl::Status RefuseUnknownRun(const ClaimHolder& holder, api::Client& client) {
  if (holder.operation().known) return absl::OkStatus();
  client.Journal("leave-unknown-operations-alone");
  const api::ActiveOperation& claim = holder.claim();
  if (!MayHaveDispatched(claim)) {
    ASSIGN_OR_RETURN(const auto job, ReadClaimedJob(client, holder.metadata(), claim));
    if (!job) return absl::OkStatus();
  }
  const std::string message =
      absl::StrCat("Job ", claim.job_name(), " may run an operation of the unknown type ",
                   claim.type(), "; install a manager that supports it");
  client.Event(holder.ResourceKey(), true, api::event::kUnknownOperation, message);
  return absl::FailedPreconditionError(message);
}

}  // namespace lifecycle::dispatch
