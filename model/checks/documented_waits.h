// The specification of the controller's waits: which one applies to a pass, when it ends and how
// often it is polled.
//
// See: waits-match-their-limits, docs/lifecycle/objects.md#constants.

#ifndef MODEL_CHECKS_DOCUMENTED_WAITS_H_
#define MODEL_CHECKS_DOCUMENTED_WAITS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "model/passes/check_context.h"

namespace model {

struct DocumentedWait {
  absl::string_view subject;         // For messages: "the frame".
  std::optional<int64_t> left_ms{};  // Negative if overdue; nullopt if time does not end the wait.
  int64_t lifecycle::api::Timing::* poll_ms = &lifecycle::api::Timing::supervision_poll_ms;
  bool may_sleep = false;      // The pass may requeue for the end of the wait instead of polling.
  bool is_configured = false;  // Its length is a setting in the resource's spec.
};

// Returns the wait that applies at the start of a fault-free pass. Returns nullopt if there is
// none, or if other work, such as a deletion or a contended Lease, takes precedence.
std::optional<DocumentedWait> DocumentedWaitOf(const PassContext& context);

// Returns when a reading's Job or Pod has used up its activeDeadlineSeconds, or else the default
// window. One that nobody has started counts from its creation.
template <class JobOrPod>
int64_t DeadlineOfReading(const JobOrPod& object, const lifecycle::api::Timing& timing) {
  const int64_t start_ms = object.status().start_time_ms();
  return (start_ms != 0 ? start_ms : object.metadata().creation_timestamp_ms()) +
         (object.spec().has_active_deadline_seconds()
              ? 1000 * object.spec().active_deadline_seconds()
              : timing.default_apply_window_ms);
}

// Whether the pass succeeded without a fault or a pause.
bool RanWithoutFaults(const PassContext& context);
// Whether the pass asked for a later one, and at most renewed a Lease.
bool OnlyWaited(const PassContext& context);
// Whether a pass that only waited, without a DocumentedWait, must still poll.
bool WaitsForALeaseOrExecutor(const PassContext& context);

}  // namespace model

#endif  // MODEL_CHECKS_DOCUMENTED_WAITS_H_
