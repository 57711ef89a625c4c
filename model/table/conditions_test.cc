#include "model/table/conditions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "absl/algorithm/container.h"

namespace model::table {
namespace {

using testing::ElementsAre;

Sample SampleOf(int outcome, const Conjunction& literals) {
  Sample sample = {.facts = {}, .outcome = outcome};
  for (const Literal literal : literals) sample.facts.Set(literal.fact, literal.value);
  return sample;
}

bool Applies(const Case& one, const Facts& facts) {
  return absl::c_any_of(one.any_of, [&](const Conjunction& conjunction) {
    return absl::c_all_of(conjunction, [&](Literal literal) { return facts.Has(literal); });
  });
}

TEST(ConditionsTest, NameOnlyTheFactThatMatters) {
  const std::vector<Case> cases =
      Separate({SampleOf(0, {{Fact::kJobExists, false}, {Fact::kSuspended, false}}),
                SampleOf(1, {{Fact::kJobExists, true}, {Fact::kSuspended, false}}),
                SampleOf(1, {{Fact::kJobExists, true}, {Fact::kSuspended, true}})});
  ASSERT_EQ(cases.size(), 2u);
  EXPECT_THAT(cases[0].any_of, ElementsAre(Conjunction{{Fact::kJobExists, true}}));
  EXPECT_THAT(cases[1].outcomes, ElementsAre(0));
}

TEST(ConditionsTest, ListBothOutcomesIfNoFactSeparatesThem) {
  const std::vector<Case> cases =
      Separate({SampleOf(0, {{Fact::kMarked}}), SampleOf(1, {{Fact::kMarked}})});
  ASSERT_EQ(cases.size(), 1u);
  EXPECT_THAT(cases[0].outcomes, ElementsAre(0, 1));
}

TEST(ConditionsTest, HaveNoExceptionThatRepeatsTheRest) {
  const Literal exists = {Fact::kJobExists}, marked = {Fact::kMarked};
  // Nothing tells the second sample from the first, which has one more fact.
  const std::vector<Case> cases = Separate({SampleOf(0, {{Fact::kJobExists, false}, marked}),
                                            SampleOf(1, {{Fact::kJobExists, false}}),
                                            SampleOf(0, {exists}), SampleOf(1, {exists})});
  ASSERT_EQ(cases.size(), 1u);
  EXPECT_THAT(cases[0].samples, ElementsAre(0, 1, 2, 3));
}

TEST(ConditionsTest, DoNotExtendToAFamilyInWhichTheyWereNotSeen) {
  const std::vector<Case> cases =
      Separate({SampleOf(0, {{Fact::kSchema, false}, {Fact::kSpecEdited, false}}),
                SampleOf(0, {{Fact::kSchema, true}, {Fact::kSpecEdited, false}}),
                SampleOf(1, {{Fact::kSchema, true}, {Fact::kSpecEdited, true}})});
  EXPECT_THAT(cases[0].any_of, ElementsAre(Conjunction{{Fact::kSchema}, {Fact::kSpecEdited}}));
}

RC_GTEST_PROP(ConditionsTest, AreTrueOfEverySample, ()) {
  std::vector<Sample> samples(*rc::gen::inRange<size_t>(1, 16));
  for (Sample& sample : samples) {
    sample.outcome = *rc::gen::element(0, 1, 2);
    sample.facts.Set(Fact::kSchema, *rc::gen::element(false, true));
    for (int fact = 1; fact < 6; ++fact) {
      const int value = *rc::gen::element(0, 1, 2);
      if (value < 2) sample.facts.Set(static_cast<Fact>(fact), value == 1);
    }
  }
  const std::vector<Case> cases = Separate(samples);
  std::vector<std::set<int>> seen(cases.size());
  for (const Sample& sample : samples) {
    size_t first = 0;
    while (first + 1 < cases.size() && !Applies(cases[first], sample.facts)) ++first;
    seen[first].insert(sample.outcome);
    // A case that does not begin with "otherwise" is true on its own.
    for (size_t later = first + 1; later < cases.size(); ++later)
      RC_ASSERT(cases[later].overlaps || !Applies(cases[later], sample.facts));
  }
  for (size_t at = 0; at < cases.size(); ++at) RC_ASSERT(cases[at].outcomes == seen[at]);
}

}  // namespace
}  // namespace model::table
