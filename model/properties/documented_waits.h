// The specification of the controller's waits: which one applies to a pass, when it ends and how
// often it is polled. It is independent of lifecycle/api/timing.h, which is under test.
//
// See: waits-match-their-limits, docs/lifecycle/objects.md#constants.

#ifndef MODEL_PROPERTIES_DOCUMENTED_WAITS_H_
#define MODEL_PROPERTIES_DOCUMENTED_WAITS_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "model/passes/check_context.h"

namespace model {

// The delay between polls, unless a wait has its own.
inline constexpr int64_t kDocumentedPollMs = 5'000;

struct DocumentedWait {
  absl::string_view subject;         // For messages: "the frame".
  std::optional<int64_t> left_ms{};  // Negative if overdue; nullopt if time does not end the wait.
  int64_t poll_ms = kDocumentedPollMs;
  bool may_sleep = false;  // The pass may requeue for the end of the wait instead of polling.
};

// Returns the wait that applies at the start of a fault-free pass. Returns nullopt if there is
// none, or if other work, such as a deletion or a contended Lease, takes precedence.
std::optional<DocumentedWait> DocumentedWaitOf(const PassContext& context);

}  // namespace model

#endif  // MODEL_PROPERTIES_DOCUMENTED_WAITS_H_
