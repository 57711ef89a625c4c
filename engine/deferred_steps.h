// DeferredSteps holds the steps whose faults a search with a budget has not injected yet, and
// decides which one is next. See Budget in exploration.h.
//
// Steps are grouped by their kind and by the number of faults before them. The groups with the
// fewest faults take turns, so a rare kind of step gets as many faults as a common one.
#ifndef ENGINE_DEFERRED_STEPS_H_
#define ENGINE_DEFERRED_STEPS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/check.h"

namespace engine {

template <class Deferred>
class DeferredSteps {
 public:
  // Adds a step that follows `faults` faults. Within its group, the lowest `order` comes first.
  void Add(uint32_t faults, const std::string& kind, uint64_t order, Deferred step) {
    Group& group = groups_[{faults, kind}];
    group.waiting.emplace(order, std::move(step));
    turns_.emplace(faults, group.taken, kind);
    ++size_;
  }

  size_t size() const { return size_; }

  // Returns whether some kind of step in a fault-free run has never been taken.
  bool HasUntriedFirstFault() const {
    if (turns_.empty()) return false;
    const auto& [faults, taken, kind] = *turns_.begin();
    return faults == 0 && taken == 0;
  }

  // Removes and returns the next step. Requires size() > 0.
  Deferred Take() {
    STOPGAP_CHECK(size_ > 0, "no step is deferred");
    const auto [faults, taken, kind] = turns_.extract(turns_.begin()).value();
    Group& group = groups_.at({faults, kind});
    Deferred step = std::move(group.waiting.extract(group.waiting.begin()).mapped());
    group.taken = taken + 1;
    if (!group.waiting.empty()) turns_.emplace(faults, group.taken, kind);
    --size_;
    return step;
  }

 private:
  struct Group {
    uint32_t taken = 0;
    std::multimap<uint64_t, Deferred> waiting;
  };

  std::map<std::pair<uint32_t, std::string>, Group> groups_;  // By faults and kind.
  // The faults, Group::taken and kind of each group that has a waiting step.
  std::set<std::tuple<uint32_t, uint32_t, std::string>> turns_;
  size_t size_ = 0;
};

}  // namespace engine

#endif  // ENGINE_DEFERRED_STEPS_H_
