#include "model/search/sentences.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string_view>
#include <utility>
#include <vector>

namespace model {
namespace {

// GCC and Clang print a value that has no enumerator as a cast: "(sim::Act)200".
template <auto kValue>
constexpr bool IsEnumerator() {
  return std::string_view(__PRETTY_FUNCTION__).find("= (") == std::string_view::npos;
}

// Returns every enumerator, so that a new one is tested without being added to a list.
template <class Enum>
std::vector<Enum> EnumeratorsOf() {
  std::vector<Enum> all;
  [&]<size_t... kNumbers>(std::index_sequence<kNumbers...>) {
    for (const auto& [value, is_named] :
         {std::pair(static_cast<Enum>(kNumbers), IsEnumerator<static_cast<Enum>(kNumbers)>())...}) {
      if (is_named) all.push_back(value);
    }
  }(std::make_index_sequence<256>());
  return all;
}

template <class Action>
void AddEveryMode(std::vector<sim::StepAction>& actions) {
  if constexpr (std::is_same_v<Action, sim::UserStep>) {
    for (const sim::Act act : EnumeratorsOf<sim::Act>()) actions.push_back(Action{act});
  } else if constexpr (std::is_same_v<Action, sim::StallStep>) {
    for (const sim::Stallable actor : EnumeratorsOf<sim::Stallable>()) {
      actions.push_back(Action{Action::kBegin, actor});
      actions.push_back(Action{Action::kEnd, actor});
    }
  } else if constexpr (requires { typename Action::Mode; }) {
    for (const auto mode : EnumeratorsOf<typename Action::Mode>()) actions.push_back(Action{mode});
  } else {
    actions.push_back(Action{});
  }
}

template <class... Actions>
std::vector<sim::StepAction> EveryAction(const std::variant<Actions...>&) {
  std::vector<sim::StepAction> actions;
  (AddEveryMode<Actions>(actions), ...);
  return actions;
}

TEST(SentencesTest, EveryKindOfStepHasOne) {
  ASSERT_THAT(EnumeratorsOf<sim::DeliverStep::Mode>(),
              testing::ElementsAre(sim::DeliverStep::kStore, sim::DeliverStep::kDrop));
  const sim::World world;
  for (const sim::StepAction& action : EveryAction(sim::StepAction())) {
    const sim::WorldStep step = {.action = action,
                                 .target = {lifecycle::api::Kind::kJob, "ns", "a"}};
    EXPECT_THAT(SentenceOf(step, world, world), testing::MatchesRegex("[^ {}]+( [^ {}]+){2,}"))
        << "kind " << action.index() << ", " << sim::StepName(step);
  }
}

TEST(SentencesTest, NameTheActorAndTheTarget) {
  const sim::World world;
  EXPECT_EQ(SentenceOf({.action = sim::UserStep{sim::Act::kDeleteJob},
                        .target = {lifecycle::api::Kind::kJob, "ns", "a"}},
                       world, world),
            "a user deletes job/a");
}

}  // namespace
}  // namespace model
