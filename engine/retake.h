// Re-executes a single step with labels, events and violation messages enabled. Used both to
// reconstruct the explorer's paths and to replay schedules.
#ifndef ENGINE_RETAKE_H_
#define ENGINE_RETAKE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/path.h"
#include "engine/system.h"

namespace engine {

// A property violation and its message.
struct Finding {
  uint32_t property = 0;
  std::string text;
  // For a violation during a step, the number of events that preceded it.
  size_t after = 0;
  friend bool operator==(const Finding&, const Finding&) = default;
};

// A Recorder that collects violations and reached goals.
class FindingList final : public Recorder {
 public:
  void Violation(uint32_t property, uint32_t, TextFn text) override {
    findings.push_back({property, text(), 0});
  }
  void Premise(uint32_t) override {}
  void Goal(uint32_t goal, uint32_t) override { goals.push_back(goal); }

  std::vector<Finding> findings;
  std::vector<uint32_t> goals;
};

template <class State>
struct Retaken {
  std::optional<State> state;     // Nullopt if there is no successor or the crash was not reached.
  std::vector<Choice> choices;    // The non-default choices made.
  bool all_picks_made = false;    // Whether every requested pick was available.
  std::vector<uint32_t> options;  // Option count of each choice point met.
  std::vector<std::string> labels;  // Their labels, up to the crash point.
  bool crash_taken = false;         // Whether the requested crash point was reached.
  std::string crash_label;
  uint32_t faults = 0;            // Total faults on the path to `state`.
  std::vector<Event> events;      // Excludes those after the crash point.
  std::vector<Finding> findings;  // Likewise.
  std::vector<uint32_t> goals;    // Likewise.
};

// Captures the state at the crash point with the given ordinal. Ordinal 0 captures nothing.
template <class State>
class OneCrashPoint final : public CrashSink<State> {
 public:
  OneCrashPoint(uint32_t ordinal, Retaken<State>& into) : ordinal_(ordinal), into_(into) {}

  bool Take(const CrashOffer<State>& offer) override {
    if (ordinal_ == 0 || into_.crash_taken) return false;
    if (offer.ordinal != ordinal_) return false;
    into_.state = offer.make();
    into_.crash_taken = true;
    into_.crash_label = offer.label();
    into_.faults = offer.faults;
    return true;
  }

 private:
  uint32_t ordinal_;
  Retaken<State>& into_;
};

// A step that is not described has no choices and events, but may use the system's caches.
enum class Detail { kDescribed, kStateOnly };

// Executes `step` from `state` with `picks`. `faults` is the fault count on the path to `state`.
// `crash_point` is the ordinal at which to crash, or 0 to complete the step.
template <Explorable System>
Retaken<typename System::State> Retake(System& system, const typename System::State& state,
                                       const typename System::Step& step, const Picks& picks,
                                       uint32_t crash_point, uint32_t faults,
                                       Detail detail = Detail::kDescribed) {
  using State = typename System::State;
  Retaken<State> retaken;
  FindingList list;
  OneCrashPoint<State> sink(crash_point, retaken);
  StepRun<State> run(list, sink);
  run.Start({.picks = picks,
             .faults = faults + step.traits.faults,
             .describing = detail == Detail::kDescribed});
  std::optional<State> end = system.Execute(state, step, run);
  if (crash_point == 0) {
    retaken.state = std::move(end);
    retaken.faults = run.faults();
  }
  retaken.all_picks_made = run.picks_made() == run.picks_given();
  for (const Run::Point& point : run.points()) retaken.options.push_back(point.options);
  retaken.choices = run.described_choices();
  retaken.labels = run.labels();
  retaken.events = run.events();
  retaken.findings = std::move(list.findings);
  for (size_t at = 0; at < run.violated_after().size(); ++at) {
    retaken.findings[at].after = run.violated_after()[at];
  }
  retaken.goals = std::move(list.goals);
  return retaken;
}

}  // namespace engine

#endif  // ENGINE_RETAKE_H_
