// Checks stop-loses-no-write, which needs no knowledge of the write: if a run with a stop or a
// failed request ends with the same outcome as the runs without that fault, it leaves the same
// stored facts.
//
// See: docs/internals/design.md#lost-writes.

#ifndef MODEL_SEARCH_LOST_WRITES_H_
#define MODEL_SEARCH_LOST_WRITES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/key.h"
#include "model/search/stored_facts.h"
#include "model/search/system.h"
#include "model/search/walk.h"

namespace model {

// The result of comparing the run after one fault with the runs without it.
struct EndComparison {
  enum class Kind {
    kSame,
    // The outcomes differ, a run does not end, the pass has paused, only durations differ, a
    // refresh is held back, or a Warning about the failed request names the object that differs.
    kNotComparable,
    kLost,
  };
  Kind kind = Kind::kSame;
  std::string text = {};  // For kLost: the message of the violation.
  // For kLost: the write that stores the fact in the run without the fault, if there is one.
  std::optional<engine::Event> write = {};
  WriteSet writes = {};  // Those of the pass without the fault.
};

class LostWrites {
 public:
  // `system` must outlive this object.
  explicit LostWrites(const OperatorSystem& system);
  ~LostWrites();

  // Returns `pass` with each stop and with each failed request that it offers in `state`, and with
  // each stop that follows a failed request.
  std::vector<Move> FaultsOf(const sim::World& state, const OperatorSystem::Step& pass) const;

  // Takes `move`, a pass with faults, in `state`, and follows the run to its end without faults.
  // The runs without the fault are those without the last one of `move`.
  EndComparison Compare(const sim::World& state, const Move& move);

 private:
  struct End;
  // A state at rest, and whether an outcome was unknown on the way there. `end` is null if the run
  // does not come to rest.
  struct Course {
    End* end = nullptr;
    bool had_unknown_outcome = false;
    int64_t end_ms = 0;  // The clock at `end`, in the run that first took this course.
  };
  struct TakenPass {
    PassRecord record;
    sim::World next;
  };
  using OnPass = std::function<void(const PassRecord&)>;

  TakenPass TakePass(const sim::World& state, const Move& move) const;
  EndComparison Compare(const sim::World& state, const Move& move, const TakenPass& reference_pass);
  std::optional<OperatorSystem::Step> NextStep(const sim::World& state, uint64_t order);
  sim::World Take(const sim::World& state, const OperatorSystem::Step& step, const OnPass& on_pass);
  Course Follow(sim::World state, uint64_t order, const OnPass& on_pass = nullptr);
  Course AfterARefresh(Course course, const OnPass& on_pass = nullptr);
  bool AwaitsItsRefresh(const sim::World& start, const lifecycle::api::Key& resource,
                        Course course);
  std::set<FactPlace> PlacesExplainedByDelay(const sim::World& start, const sim::World& plain,
                                             const sim::World& faulted);
  std::optional<engine::Event> WriteOf(const TakenPass& reference,
                                       const std::vector<FactPlace>& places);

  OperatorSystem system_;
  const PassRunner& runner_;
  std::map<engine::Key128, Course> courses_;  // From each state, in the first order.
  std::map<engine::Key128, std::unique_ptr<End>> ends_;
};

}  // namespace model

#endif  // MODEL_SEARCH_LOST_WRITES_H_
