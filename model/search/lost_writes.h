// Checks stop-loses-no-write, which needs no knowledge of the write: if a run with a stop or a
// failed request comes to rest with the same outcome as the runs without that fault, it has the
// same stored facts. A run is at rest when only a user or a refresh can move it on.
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
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/key.h"
#include "model/search/stored_facts.h"
#include "model/search/system.h"
#include "model/search/walk.h"

namespace model {

// The result of comparing the run after one fault with the runs without it.
struct EndComparison {
  enum class Kind {
    kSame,
    // The outcomes differ, a run does not end, the pass has paused, the request keeps failing, only
    // durations differ, a refresh is held back, or a Warning about the failed request names the
    // object that differs.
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

  // Takes `move`, a pass with faults, in `state`, and follows the run to its end without faults.
  // The runs without the fault are those without the last one of `move`.
  EndComparison Compare(const sim::World& state, const Move& move);

  // Does that for each stop and each failed request that `pass` offers in `state`, and for each
  // stop that follows a failed request, until `visit` returns false.
  void CompareEachFault(const sim::World& state, const OperatorSystem::Step& pass,
                        absl::FunctionRef<bool(const Move&, const EndComparison&)> visit);

 private:
  struct End;
  // A state at rest, and what was unknown about an Apply on the way there. `end` is null if the run
  // does not come to rest.
  struct Course {
    End* end = nullptr;
    uint8_t doubts = 0;
    int64_t end_ms = 0;           // The clock at `end`, in the run that first took this course.
    bool precedes_apply = false;  // It was cut short by Until::kNextApply.
  };
  struct TakenPass {
    PassRecord record;
    sim::World next;
  };
  // One fault, and its pass without that fault.
  struct Trial {
    const sim::World& start;
    const TakenPass& reference;
    const PassRecord& faulted;  // It may go on after a stop.
    sim::World faulted_next;
    bool stops = false;
  };
  enum class Until { kRest, kNextApply };
  using OnPass = std::function<void(const PassRecord&)>;

  TakenPass TakePass(const sim::World& state, const Move& move) const;
  EndComparison Compare(Trial trial);
  EndComparison CompareRuns(const Trial& trial);
  EndComparison CompareRests(const Trial& trial, const Course& faulted, const Course& plain);
  QuietSteps QuietStepsIn(const sim::World& state);
  OperatorSystem::Step OneOf(const std::vector<OperatorSystem::Step>& steps,
                             const sim::World& state, uint64_t order);
  std::optional<OperatorSystem::Step> NextStep(const sim::World& state, uint64_t order);
  sim::World Take(const sim::World& state, const OperatorSystem::Step& step, const OnPass& on_pass);
  Course Follow(sim::World& state, uint64_t order, Until until, const OnPass& on_pass);
  std::vector<Course> RestsOf(sim::World state, uint64_t order, const OnPass& on_pass = nullptr);
  const std::vector<Course>& RestsInOrder(const sim::World& state, uint64_t order);
  static Course RestLike(const Course& model, const std::vector<Course>& rests);
  Course AfterARefresh(Course course, const OnPass& on_pass = nullptr);
  bool AwaitsItsRefresh(const sim::World& start, const lifecycle::api::Key& resource,
                        Course course);
  std::set<FactPlace> PlacesExplainedByDelay(const Trial& trial, const Course& rest);
  std::optional<engine::Event> WriteOf(const TakenPass& reference,
                                       const std::vector<FactPlace>& places);

  OperatorSystem system_;
  const PassRunner& runner_;
  std::map<std::pair<engine::Key128, Until>, Course> courses_;  // In the first order.
  std::map<std::pair<engine::Key128, uint64_t>, std::vector<Course>> random_rests_;
  std::map<engine::Key128, std::unique_ptr<End>> ends_;
};

}  // namespace model

#endif  // MODEL_SEARCH_LOST_WRITES_H_
