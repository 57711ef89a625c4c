// Helpers for the finalizer that blocks a resource's deletion while it has unfinished work.
//
// See: finalizer-added, finalizer-removed, docs/lifecycle/objects.md#copy-of-an-unresolved-run.

#ifndef LIFECYCLE_DISPATCH_FINALIZER_H_
#define LIFECYCLE_DISPATCH_FINALIZER_H_

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// Returns whether `metadata` lists `finalizer`.
inline bool HasFinalizer(const api::ObjectMeta& metadata, absl::string_view finalizer) {
  const auto& held = metadata.finalizers();
  return std::find(held.begin(), held.end(), finalizer) != held.end();
}

// Lists the Jobs of `resource` before its finalizer is removed, because a status can be lost
// (wait-for-an-unrecorded-run). Errors: FailedPrecondition if it owns the unfinished Job of an
// Apply whose deadline has not passed; the error of the list.
absl::Status CheckNoOwnedApply(const api::ObjectMeta& resource, const Context& context);

// Removes `finalizer` from `metadata`, if present. The caller writes the object.
inline void DropFinalizer(absl::string_view finalizer, api::ObjectMeta& metadata) {
  auto* held = metadata.mutable_finalizers();
  held->erase(std::remove(held->begin(), held->end(), finalizer), held->end());
}

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_FINALIZER_H_
