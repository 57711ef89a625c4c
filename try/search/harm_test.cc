#include "try/search/harm.h"

#include <gtest/gtest.h>

#include <string>

#include "try/search/cause.h"

namespace try_ {
namespace {

TEST(HarmTest, TheTitleIsTheGravestDifference) {
  RunRecord run;
  protocol::ClusterView& view = *run.observations.add_views();
  protocol::ObjectView& app = *view.add_objects();
  app.set_kind("App");
  app.set_is_custom(true);
  const auto in_status = [](const std::string& kind, const std::string& field) {
    return Difference{.object = ObjectNamed(kind, "", "a"),
                      .field = "status." + field,
                      .expected = R"("COMPLETED")",
                      .found = R"("FAILED")"};
  };
  Differences all = {
      {.kind = Difference::Kind::kMissing, .object = ObjectNamed("Service", "", "a")},
      in_status("Pod", "phase")};
  const auto title = [&] { return TitleOf(all[LeadOf({WholeRun({}, run)}, all).index]); };
  EXPECT_EQ(title(), "Missing Service a");
  all.insert(all.end(), {in_status("App", "note"), in_status("App", "run.state")});
  EXPECT_EQ(title(), "App a: status.note is FAILED instead of COMPLETED");
  view.add_final_expectations()->set_invariant("App: object.status.run.state == 'COMPLETED'");
  EXPECT_EQ(title(), "App a: status.run.state is FAILED instead of COMPLETED");
  all.push_back({.kind = Difference::Kind::kExtra, .object = ObjectNamed("App", "", "b")});
  EXPECT_EQ(title(), "Extra App b");
  view.add_unmet()->set_invariant("App: object.status.run.state == 'COMPLETED'");
  EXPECT_EQ(title(), "App a: status.run.state is FAILED instead of COMPLETED");
  view.add_unmet()->set_invariant("App: object.status.conditions.exists(c, c.type == 'Synced')");
  all.push_back(in_status("App", "conditions[Synced]"));
  all.back().found.clear();
  EXPECT_EQ(title(), "App a: Synced is not set");
  all.pop_back();
  all.push_back({.kind = Difference::Kind::kRepeated, .object = ObjectNamed("Job", "", "a")});
  EXPECT_EQ(title(), "Job a was run more than once");
  all.back().severity = Severity::kWarning;
  EXPECT_EQ(title(), "App a: status.run.state is FAILED instead of COMPLETED");
}

TEST(HarmTest, TheKeyHasTheCheckTheKindAndTheFieldButNoNameOrValue) {
  const Difference one = {.object = ObjectNamed("App", "shop", "a"), .field = "status.phase"};
  Differences others(5, one);
  others[0].object.name = others[0].found = "b";
  others[1].kind = Difference::Kind::kReplaced;
  others[2].object.kind = "Job";
  others[3].field = "status.size";
  others[4].expectation = "object.status.size == 3";
  for (size_t i = 0; i < others.size(); ++i)
    EXPECT_EQ(HarmKeyOf(others[i]) == HarmKeyOf(one), i == 0) << i;
}

}  // namespace
}  // namespace try_
