// DeferredSteps holds the steps whose faults a search with a budget has not injected yet, and
// decides which one is next. See Budget in exploration.h.
//
// Steps are grouped by their kind. The groups take turns, so a rare kind of step gets as many
// faults as a common one. In each round, the faults of the environment precede those of passes,
// which every search of the same controller shares.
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
  struct Kind {
    bool is_pass = false;
    std::string name;
    friend auto operator<=>(const Kind&, const Kind&) = default;
  };

  // Adds a step that follows `faults` faults. Within its group, the step with the fewest faults
  // comes first, and then that with the lowest `order`.
  void Add(const Kind& kind, uint32_t faults, uint64_t order, Deferred step) {
    Group& group = groups_[kind];
    if (!group.waiting.empty()) turns_.erase(TurnOf(kind, group));
    group.waiting.emplace(std::pair(faults, order), std::move(step));
    turns_.insert(TurnOf(kind, group));
    ++size_;
  }

  size_t size() const { return size_; }

  // Removes and returns the next step. Requires size() > 0.
  Deferred Take() {
    STOPGAP_CHECK(size_ > 0, "no step is deferred");
    const Kind kind = std::get<Kind>(turns_.extract(turns_.begin()).value());
    Group& group = groups_.at(kind);
    Deferred step = std::move(group.waiting.extract(group.waiting.begin()).mapped());
    ++group.taken;
    if (!group.waiting.empty()) turns_.insert(TurnOf(kind, group));
    --size_;
    return step;
  }

 private:
  using Place = std::pair<uint32_t, uint64_t>;  // The faults and order of Add().
  struct Group {
    uint32_t taken = 0;
    std::multimap<Place, Deferred> waiting;
  };
  using Turn = std::tuple<uint32_t, bool, Place, Kind>;

  static Turn TurnOf(const Kind& kind, const Group& group) {
    return {group.taken, kind.is_pass, group.waiting.begin()->first, kind};
  }

  std::map<Kind, Group> groups_;
  std::set<Turn> turns_;  // Of each group that has a waiting step.
  size_t size_ = 0;
};

}  // namespace engine

#endif  // ENGINE_DEFERRED_STEPS_H_
