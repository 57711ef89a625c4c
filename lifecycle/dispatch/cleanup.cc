#include "lifecycle/dispatch/cleanup.h"

#include <utility>

#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/create_class.h"

namespace lifecycle::dispatch {

absl::StatusOr<api::Stored<api::Job>> SetCleanupTtl(const api::Stored<api::Job>& job,
                                                    const Context& context, api::Site site) {
  if (job->spec().has_ttl_seconds_after_finished()) return job;
  api::Job next = *job;
  next.mutable_spec()->set_ttl_seconds_after_finished(
      static_cast<int32_t>(context.timing.cleanup_ttl_seconds));
  absl::StatusOr<api::Stored<api::Job>> set =
      context.client.Patch(job, std::move(next), api::Subresource::kMain, site);
  if (api::IsNotFound(set.status())) return job;
  // A brief outage of a webhook must not cost the TTL, nor a long one the Job's result.
  const bool has_waited =
      rules::WasRefused(set.status()) &&
      context.client.WallMs() - EndOf(*job).at_ms >= 1000 * context.timing.cleanup_ttl_seconds;
  if (!has_waited && !rules::MayBePersistent(set.status())) return set;
  ReportRefusal(set.status(), api::event::kJobCleanupRefused,
                {api::Kind::kJob, job->metadata().namespace_(), job->metadata().name()},
                context.client);
  return job;
}

}  // namespace lifecycle::dispatch
