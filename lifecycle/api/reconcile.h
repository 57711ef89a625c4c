// The result of a pass, modeled on controller-runtime. A pass is one Reconcile call.
//
// See: docs/lifecycle/objects.md#watches.

#ifndef LIFECYCLE_API_RECONCILE_H_
#define LIFECYCLE_API_RECONCILE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/env.h"

namespace lifecycle::api {

struct PassResult {
  PassResult() = default;
  // Implicit, so that RETURN_IF_ERROR and ASSIGN_OR_RETURN can end a pass.
  PassResult(absl::Status status, std::optional<int64_t> requeue_after_ms = std::nullopt,
             Site site = {})
      : status(std::move(status)), requeue_after_ms(requeue_after_ms), site(site) {}

  // Not OK: the pass is retried with back-off (and `requeue_after_ms` is ignored).
  absl::Status status;
  // The maximum delay before the next pass; 0 requeues immediately (after 1 ms, see
  // docs/lifecycle/objects.md#constants). If unset, only a watch event triggers the next pass.
  std::optional<int64_t> requeue_after_ms;
  Site site;  // The line that chose to wait or to requeue, for diagnostics.

  static PassResult Done(Site site = Site::Here()) {
    return {absl::OkStatus(), std::nullopt, site};
  }
  static PassResult Now(Site site = Site::Here()) { return {absl::OkStatus(), 0, site}; }
  static PassResult After(int64_t ms, Site site = Site::Here()) {
    return {absl::OkStatus(), ms, site};
  }
  static PassResult Error(absl::Status status) { return {std::move(status), std::nullopt}; }
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_RECONCILE_H_
