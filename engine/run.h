// The engine's interface to a system under test: Run during a step, and Visit in a state.
//
// The engine executes each step to completion once per combination of choices. During one such run
// the system may
//   - choose between options, where option 0 means no fault;
//   - offer crash points, such as before and after a durable write. A crash point is a copy of the
//     state at that moment; the running code is not interrupted;
//   - report that a property applied (its premise held) or was violated, or that a goal was
//     reached.
//
// Runs that share a prefix of choices behave identically up to the end of that prefix. The engine
// ignores crash points and reports from the repeated part; see Fresh().
#ifndef ENGINE_RUN_H_
#define ENGINE_RUN_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/path.h"
#include "engine/timeline.pb.h"

namespace engine {

// Text is built lazily: only for a property's first violation and in replays.
using TextFn = absl::FunctionRef<std::string()>;
using EventFn = absl::FunctionRef<Event()>;

// Receives the findings of one run or visit.
class Recorder {
 public:
  virtual ~Recorder() = default;
  // `faults` is the number of faults on the path to the violation.
  virtual void Violation(uint32_t property, uint32_t faults, TextFn text) = 0;
  virtual void Premise(uint32_t property) = 0;
  virtual void Goal(uint32_t goal, uint32_t faults) = 0;
};

// Selects a non-default option at a choice point.
struct Pick {
  uint32_t point = 0;
  uint32_t option = 0;
  friend auto operator<=>(const Pick&, const Pick&) = default;
};
using Picks = std::vector<Pick>;

// Returns "patch a" for "patch a (2)", which labels the second such choice point of a step.
std::string WithoutRepetition(const std::string& label);

struct ChoiceText {
  std::string label;    // The same for every option of the point.
  std::string meaning;  // Describes the picked option.
};

// Parameters of one run.
struct RunStart {
  Picks picks;              // Sorted by point. Other points take option 0.
  uint32_t faults = 0;      // Faults up to this step, its own included.
  bool describing = false;  // Whether to record choice labels and events.
  uint32_t fresh_from = 0;  // The number of choices an earlier run has already covered.
};

// One execution of a step. StepRun adds the members that depend on the state type.
class Run {
 public:
  explicit Run(Recorder& recorder) : recorder_(recorder) {}
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  // Returns an option in [0, options). With fewer than two options, returns 0 without creating a
  // choice point. A nonzero option adds `faults` to the fault count; pass 0 for ordinary
  // nondeterminism. `text` is called only when describing.
  uint32_t Choose(uint32_t options, uint32_t faults,
                  absl::FunctionRef<ChoiceText(uint32_t picked)> text);

  // Returns whether no earlier run of this step has covered this point. A system that has its own
  // counters should update them only when this is true, to avoid double counting.
  bool Fresh() const { return !stopped_ && points_.size() >= fresh_from_; }

  // Returns whether labels and events are being recorded.
  bool Describing() const { return describing_; }

  // Returns whether every choice so far took option 0 and no violation was reported.
  bool Uneventful() const { return next_pick_ == 0 && !violated_; }

  // Faults from the initial state to this point of the run.
  uint32_t faults() const { return faults_; }

  // Report results. `property` and `goal` must be below PropertyCount() and GoalCount().
  void Violate(uint32_t property, TextFn text) { ViolateAt(position(), property, text); }
  void Premise(uint32_t property) { PremiseAt(position(), property); }
  void Reach(uint32_t goal) { ReachAt(position(), goal); }

  // A point within the run. A system that records a step and checks it afterwards saves positions,
  // so that each finding is attributed to the point where it occurred.
  struct Position {
    bool fresh = true;    // The value of Fresh(). Findings are discarded if it is false.
    uint32_t faults = 0;  // The value of faults().
    size_t events = 0;    // The number of timeline events so far.
  };
  Position position() const { return {Fresh(), faults_, events_.size()}; }
  void ViolateAt(Position at, uint32_t property, TextFn text);
  void PremiseAt(Position at, uint32_t property);
  void ReachAt(Position at, uint32_t goal);

  // Marks the step as having made a durable change, so that it is not part of a spin (recovery.h).
  void Wrote() { wrote_ = true; }

  // Adds an event, such as an API request and its response, to the timeline of a replay.
  void Note(EventFn event);

  // The remaining members are for the engine only.
  struct Point {
    uint32_t options;
    uint32_t faults;
    uint64_t trail;  // Hash of the choice points so far, used to detect nondeterminism.
  };
  void Start(const RunStart& start);
  const std::vector<Point>& points() const { return points_; }
  uint64_t TrailOf(size_t points) const { return points == 0 ? 0 : points_[points - 1].trail; }
  bool wrote() const { return wrote_; }
  // picks_made() is less than picks_given() if the system no longer offers a requested option.
  size_t picks_made() const { return next_pick_; }
  size_t picks_given() const { return picks_.size(); }
  const std::vector<Choice>& described_choices() const { return described_; }
  // While describing: the label of each choice point, made unique within the step.
  const std::vector<std::string>& labels() const { return labels_; }
  const std::vector<Event>& events() const { return events_; }
  // For each violation reported while describing, the number of events that preceded it.
  const std::vector<size_t>& violated_after() const { return violated_after_; }

 protected:
  Recorder& recorder_;
  std::vector<Point> points_;
  Picks picks_;
  size_t next_pick_ = 0;
  uint32_t faults_ = 0;
  uint32_t crash_points_ = 0;
  uint32_t fresh_from_ = 0;
  bool describing_ = false;
  bool wrote_ = false;
  bool violated_ = false;
  bool stopped_ = false;  // A replay reached its crash point; ignore the rest of the run.
  std::vector<Choice> described_;
  std::vector<std::string> labels_;
  std::vector<Event> events_;
  std::vector<size_t> violated_after_;
};

// Attributes of a crash point.
struct CrashTraits {
  uint32_t faults = 1;  // Number of faults that this crash counts as.
  uint32_t tag = 0;     // System-defined; passed to ExploreOptions::on_crash.
};

// A crash point as passed to a CrashSink.
template <class State>
struct CrashOffer {
  uint32_t ordinal = 0;  // Position among the run's crash points, from 1.
  uint32_t faults = 0;   // Total faults on the path, including this crash.
  uint32_t tag = 0;
  const absl::FunctionRef<Key128()>* key = nullptr;  // If null, compute the key from make().
  absl::FunctionRef<State()> make;
  TextFn label;
};

template <class State>
class CrashSink {
 public:
  virtual ~CrashSink() = default;
  // Receives a crash point. Returns true if the rest of the run should be ignored.
  virtual bool Take(const CrashOffer<State>& offer) = 0;
};

template <class State>
class StepRun final : public Run {
 public:
  StepRun(Recorder& recorder, CrashSink<State>& sink) : Run(recorder), sink_(sink) {}

  // Offers a crash here. `make` builds the state after the crash and is called only if needed.
  // `label` must be stable, because schedules record it.
  void CrashPoint(CrashTraits traits, absl::FunctionRef<State()> make, TextFn label) {
    Offer(traits, nullptr, make, label);
  }

  // As above, for a system that can compute the key without building the state. Most crashes lead
  // to known states, so this usually avoids the copy.
  void CrashPoint(CrashTraits traits, absl::FunctionRef<Key128()> key,
                  absl::FunctionRef<State()> make, TextFn label) {
    Offer(traits, &key, make, label);
  }

 private:
  void Offer(CrashTraits traits, const absl::FunctionRef<Key128()>* key,
             absl::FunctionRef<State()> make, TextFn label) {
    ++crash_points_;
    if (!Fresh()) return;
    stopped_ = sink_.Take({crash_points_, faults_ + traits.faults, traits.tag, key, make, label});
  }

  CrashSink<State>& sink_;
};

// Classifies a state for the liveness analysis (recovery.h).
enum class StateStatus : uint8_t {
  kOpen,     // Work remains.
  kWaiting,  // Waits for a user action, reports which, and would continue after it.
  kSettled,  // No work remains.
  kCut,      // Work remains, but the search need not follow the run any further.
};

inline constexpr uint32_t kNoNode = 0xffffffff;

// Passed to the system's Check(), once per distinct state.
class Visit {
 public:
  Visit(Recorder& recorder, uint32_t node, uint32_t faults)
      : recorder_(recorder), node_(node), faults_(faults) {}

  // The number of the state: 0, 1, 2, ... in order of discovery. kNoNode in a replay.
  uint32_t node() const { return node_; }
  // The fewest faults needed to reach the state.
  uint32_t faults() const { return faults_; }

  void Violate(uint32_t property, TextFn text) { recorder_.Violation(property, faults_, text); }
  void Premise(uint32_t property) { recorder_.Premise(property); }
  void Reach(uint32_t goal) { recorder_.Goal(goal, faults_); }

 private:
  Recorder& recorder_;
  uint32_t node_;
  uint32_t faults_;
};

}  // namespace engine

#endif  // ENGINE_RUN_H_
