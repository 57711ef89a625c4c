#include "lifecycle/dispatch/finalizer.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/dispatch/workload.h"

namespace lifecycle::dispatch {
namespace {

// Returns the time by which the Job's executor has stopped, in Unix milliseconds. Returns 0 for a
// reading, which has no such deadline.
int64_t LastWriteMs(const api::Job& job) {
  const api::PodSpec& pod = job.spec().template_().spec();
  for (const api::Container& container : pod.containers()) {
    for (const api::EnvVar& variable : container.env()) {
      if (variable.name() != api::kEnvExecutionNotAfter) continue;
      return variable.time_ms() + 1000 * pod.termination_grace_period_seconds();
    }
  }
  return 0;
}

}  // namespace

absl::Status CheckNoOwnedApply(const api::ObjectMeta& resource, const Context& context) {
  if (!context.design.policy.lists_owned_jobs) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto jobs, context.client.List<api::Job>(resource.namespace_()));
  const auto is_resource = [&](const api::OwnerReference& owner) {
    return owner.uid() == resource.uid();
  };
  for (const api::Stored<api::Job>& job : jobs) {
    const bool is_owned = absl::c_any_of(job->metadata().owner_references(), is_resource);
    if (!is_owned || EndOf(*job).terminal) continue;
    if (context.client.WallMs() >= LastWriteMs(*job)) continue;
    context.client.Journal("wait-for-an-unrecorded-run");
    return absl::FailedPreconditionError(absl::StrCat(
        "Job ", job->metadata().name(),
        " may be running SQL, but the status has no record of it; waiting until it has ended"));
  }
  return absl::OkStatus();
}

}  // namespace lifecycle::dispatch
