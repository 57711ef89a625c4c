// Helpers for Kubernetes status conditions, like meta.SetStatusCondition in apimachinery.
//
// No safety decision depends on a condition's reason (decide-without-phases).
//
// See: docs/lifecycle/objects.md#common-values.

#ifndef LIFECYCLE_DISPATCH_CONDITIONS_H_
#define LIFECYCLE_DISPATCH_CONDITIONS_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "lifecycle/api/meta.pb.h"

namespace lifecycle::dispatch {

// The length to which a message in the status is cut.
inline constexpr size_t kMessageBytesMax = 1024;

// Returns the longest start of the UTF-8 `text` that has at most `bytes_max` bytes and ends with a
// whole character. A client would store half a character as another one.
absl::string_view Shortened(absl::string_view text, size_t bytes_max = kMessageBytesMax);

using Conditions = google::protobuf::RepeatedPtrField<api::Condition>;

struct ConditionValue {
  absl::string_view type = "";
  bool status = false;  // True or False.
  absl::string_view reason = "";
  absl::string_view message = "";  // Cut to kMessageBytesMax by SetCondition.
  int64_t generation = 0;
  int64_t now_ms = 0;
};

// Adds or updates the condition of `value.type`. Sets lastTransitionTime to `value.now_ms` only if
// the status changes, so repeating the call changes nothing.
void SetCondition(const ConditionValue& value, Conditions& conditions);

// Removes the condition of `type`, if any.
void RemoveCondition(absl::string_view type, Conditions& conditions);

// Returns whether the condition of `type` exists and has status True.
bool IsTrue(const Conditions& conditions, absl::string_view type);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CONDITIONS_H_
