// Maintains the condition Stalled, which has the error that fails each pass of a resource.
//
// Events expire, but such an error lasts until someone removes its cause.
//
// See: show-a-stall.

#ifndef LIFECYCLE_DISPATCH_STALL_H_
#define LIFECYCLE_DISPATCH_STALL_H_

#include <optional>
#include <string>
#include <utility>

#include "lifecycle/api/client.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/rules/create_class.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::dispatch {

// Removes Stalled from `next` if that differs from `stored`, because the resource has then moved
// on.
template <class Status>
void EndStallOnProgress(const Status& stored, Status& next) {
  if (IsTrue(stored.conditions(), api::condition::kStalled) && !api::Equal(stored, next))
    RemoveCondition(api::condition::kStalled, *next.mutable_conditions());
}

// Whether a newer manager has written state that this one's write could damage.
template <class Resource>
bool HasNewerState(const Resource& resource, const Context& context) {
  const rules::Family family = api::KindOf<Resource>() == api::Kind::kPtahSchema
                                   ? rules::Family::kSchema
                                   : rules::Family::kMigration;
  const bool has_unknown_claim =
      resource.status().has_active_operation() &&
      !rules::OperationOf(family, resource.status().active_operation().type()).known;
  return has_unknown_claim ||
         !StateSupported(resource, context.configuration.controller_state_version).ok();
}

// Sets Stalled if `error` will fail the next pass too. A failure of that write is only reported.
template <class Resource>
void ShowStall(const absl::Status& error, const api::Stored<Resource>& resource,
               const Context& context) {
  const api::Key key = api::KeyOf(*resource);
  const std::optional<std::string> cause = LastingCauseOf(error, key);
  if (!cause || HasNewerState(*resource, context)) return;
  context.client.Journal("show-a-stall");
  Resource next = *resource;
  SetCondition({.type = api::condition::kStalled,
                .status = true,
                .reason = rules::WasRefused(error) ? api::event::kRequestRefused
                                                   : api::event::kReconcileFailed,
                .message = *cause,
                .generation = resource->metadata().generation(),
                .now_ms = context.client.WallMs()},
               *next.mutable_status()->mutable_conditions());
  const absl::Status written =
      context.client.Patch(resource, std::move(next), api::Subresource::kStatus).status();
  if (rules::WasRefused(written))
    ReportRefusal(api::PassResult::Error(written), key, context.client);
}

// Ends a pass: updates Stalled, and emits the Warning Event for an error. `resource` is the latest
// version that the pass knows.
//
// A successful pass removes Stalled only if the resource `is_idle`. Otherwise the pass may have
// ended before the request that fails, and the next step's write removes the condition.
template <class Resource>
api::PassResult EndPass(api::PassResult ended, const api::Stored<Resource>& resource, bool is_idle,
                        const Context& context) {
  if (!ended.status.ok()) {
    ShowStall(ended.status, resource, context);
  } else if (is_idle && IsTrue(resource->status().conditions(), api::condition::kStalled)) {
    Resource next = *resource;
    RemoveCondition(api::condition::kStalled, *next.mutable_status()->mutable_conditions());
    const absl::Status written =
        context.client.Patch(resource, std::move(next), api::Subresource::kStatus).status();
    if (!written.ok() && !api::IsNotFound(written)) ended = api::PassResult::Error(written);
  }
  return ReportRefusal(std::move(ended), api::KeyOf(*resource), context.client);
}

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_STALL_H_
