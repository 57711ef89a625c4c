#include "engine/merge_check.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace engine {
namespace {

// Cycles through three places and counts the rounds, which the key omits. Its behaviour changes
// after `changes_at` rounds.
class Rounds {
 public:
  struct State {
    int place = 0;
    int rounds = 0;
  };
  struct Step {
    StepTraits traits;
    std::string label;
    int by = 1;
  };
  enum class Change { kNever, kStep, kPlace, kBreaks };

  Rounds(Change change, int changes_at) : change_(change), changes_at_(changes_at) {}

  std::vector<State> Initial() { return {{}}; }
  Key128 Key(const State& state) { return {0, static_cast<uint64_t>(state.place) + 1}; }
  void Steps(const State& state, std::vector<Step>& steps) {
    const bool other = HasChanged(state);
    steps.push_back({{.faults = 1, .recovers = true}, "on", 1});
    if (other && change_ == Change::kStep) steps.push_back({{}, "stay", 0});
    if (other && change_ == Change::kPlace) steps.back().by = 2;
  }
  std::string Label(const State&, const Step& step) { return step.label; }
  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>&) {
    const int place = state.place + step.by;
    return State{place % 3, state.rounds + place / 3};
  }
  StateStatus Check(const State& state, Visit& visit) {
    if (HasChanged(state) && change_ == Change::kBreaks) {
      visit.Violate(0, [] { return std::string("late"); });
    }
    return StateStatus::kSettled;
  }
  size_t PropertyCount() { return 1; }
  size_t GoalCount() { return 0; }

  uint64_t ExactFingerprint(const State& state) const {
    return static_cast<uint64_t>(state.rounds);
  }
  std::string CanonicalLabel(const State&, const Step& step) { return step.label; }
  std::string PropertyName(uint32_t) const { return "in time"; }
  bool IsSampled(uint32_t) const { return false; }
  bool IsRenamed(const State&, const State&) const { return false; }
  std::string DescribeDifference(const State&, const State&) const { return "nothing"; }

 private:
  bool HasChanged(const State& state) const {
    return change_ != Change::kNever && state.rounds >= changes_at_;
  }

  Change change_;
  int changes_at_;
};

uint64_t Compared(Rounds::Change change, int changes_at = 1) {
  Rounds system(change, changes_at);
  Explorer<Rounds> explorer(system, {.merge_checks_max = 4});
  explorer.Explore();
  return CompareMergedStates(system, explorer);
}

TEST(MergeCheckTest, AcceptsEquivalentStates) { EXPECT_EQ(Compared(Rounds::Change::kNever), 1u); }

TEST(MergeCheckDeathTest, AbortsIfTheKeyOmitsRelevantState) {
  EXPECT_DEATH(Compared(Rounds::Change::kStep),
               "merged states behave differently: only the second offers \"stay\"");
  EXPECT_DEATH(Compared(Rounds::Change::kPlace), "reaches one of its successors by \"on\"");
  EXPECT_DEATH(Compared(Rounds::Change::kBreaks), "only the second violates \"in time\"");
}

TEST(MergeCheckTest, SamplesNothingByDefault) {
  Rounds system(Rounds::Change::kStep, 1);
  Explorer<Rounds> explorer(system, {});
  explorer.Explore();
  EXPECT_TRUE(explorer.merge_checks().empty());
}

}  // namespace
}  // namespace engine
