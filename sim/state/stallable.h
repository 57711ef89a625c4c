// The actors that can stall, and the set of those that have (sim/kube/stall.h).

#ifndef SIM_STATE_STALLABLE_H_
#define SIM_STATE_STALLABLE_H_

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace sim {

enum class Stallable : uint8_t {
  kJobController,
  kKubelet,  // For the Pods that it has not started. For the others, it is a lost node.
  kExecutor,
  kGarbageCollector,  // With the TTL and namespace controllers.
  kNodeController,
  kRival,
  kManager,  // Between two passes, or in the request before which a pass has paused.
};
inline constexpr size_t kStallableCount = std::to_underlying(Stallable::kManager) + 1;

// Whether recovery must do without the actor. It cannot do without the manager, whose requests have
// a time limit.
constexpr bool MayStallForGood(Stallable actor) { return actor != Stallable::kManager; }

class Stalls {
 public:
  bool Has(Stallable actor) const { return actors_[std::to_underlying(actor)]; }
  void Set(Stallable actor, bool is_stalled) { actors_[std::to_underlying(actor)] = is_stalled; }
  bool empty() const { return actors_.none(); }
  uint64_t bits() const { return actors_.to_ullong(); }

 private:
  std::bitset<kStallableCount> actors_;
};

}  // namespace sim

#endif  // SIM_STATE_STALLABLE_H_
