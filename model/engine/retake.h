// Takes one step again, in words: what the explorer and a replay both do to turn a compact hop, or
// a line of a schedule, back into a run.
#ifndef MODEL_ENGINE_RETAKE_H_
#define MODEL_ENGINE_RETAKE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/engine/path.h"
#include "model/engine/system.h"

namespace model {

// A property that broke, in the system's words.
struct Finding {
  uint32_t property = 0;
  std::string text;
  // Of a step: how many of its events came before it. What breaks at a write comes right after it.
  size_t after = 0;
  friend bool operator==(const Finding&, const Finding&) = default;
};

// Keeps the violations of a run or a visit.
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
  std::optional<State> state;     // Where it led; nothing if nowhere, or if the cut never came.
  std::vector<Choice> choices;    // The picks that were made, in words.
  bool all_picks_made = false;    // Whether each pick met a choice point that offers it.
  std::vector<uint32_t> options;  // Of each choice point met.
  bool crash_taken = false;       // Whether the cut came.
  std::string crash_label;
  uint32_t faults = 0;            // From the initial state to where it led.
  std::vector<Event> events;      // Of the run, up to the cut.
  std::vector<Finding> findings;  // Likewise.
  std::vector<uint32_t> goals;    // Likewise.
};

// Keeps the one cut with the given ordinal; with ordinal 0, none. If there is a label, the cut that
// bears it is meant, wherever it comes.
template <class State>
class OneCrashPoint final : public CrashSink<State> {
 public:
  OneCrashPoint(uint32_t ordinal, Retaken<State>& into, const std::string* label = nullptr)
      : ordinal_(ordinal), into_(into), label_(label) {}

  bool Take(const CrashOffer<State>& offer) override {
    if (ordinal_ == 0 || into_.crash_taken) return false;
    if (label_ == nullptr ? offer.ordinal != ordinal_ : offer.label() != *label_) return false;
    into_.state = offer.make();
    into_.crash_taken = true;
    into_.crash_label = offer.label();
    into_.faults = offer.faults;
    return true;
  }

 private:
  uint32_t ordinal_;
  Retaken<State>& into_;
  const std::string* label_;
};

// `faults` are those up to the state; `cut` is the ordinal of a cut, 0 for the end of the step, and
// `crash_label`, if there is one, finds it instead.
template <Explorable System>
Retaken<typename System::State> Retake(System& system, const typename System::State& state,
                                       const typename System::Step& step, const Picks& picks,
                                       uint32_t crash_point, uint32_t faults,
                                       const std::string* crash_label = nullptr) {
  using State = typename System::State;
  Retaken<State> retaken;
  FindingList list;
  OneCrashPoint<State> sink(crash_point, retaken, crash_label);
  StepRun<State> run(list, sink);
  run.Start({.picks = picks, .faults = faults + step.traits.faults, .describing = true});
  std::optional<State> end = system.Execute(state, step, run);
  if (crash_point == 0) {
    retaken.state = std::move(end);
    retaken.faults = run.faults();
  }
  retaken.all_picks_made = run.picks_made() == run.picks_given();
  for (const Run::Point& point : run.points()) retaken.options.push_back(point.options);
  retaken.choices = run.described_choices();
  retaken.events = run.events();
  retaken.findings = std::move(list.findings);
  for (size_t at = 0; at < retaken.findings.size(); ++at) {
    retaken.findings[at].after = run.violated_after()[at];
  }
  retaken.goals = std::move(list.goals);
  return retaken;
}

}  // namespace model

#endif  // MODEL_ENGINE_RETAKE_H_
