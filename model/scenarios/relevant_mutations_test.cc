#include "model/scenarios/relevant_mutations.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.h"
#include "model/search/workbench.h"

namespace model {
namespace {

// Returns the field mutations enabled in the scenario's initial state.
std::set<std::string> Offered(const std::string& text) {
  LoadedScenario loaded;
  loaded.path = "s.textproto";
  const auto scenario = ParseScenario(text, loaded.path);
  EXPECT_TRUE(scenario.ok()) << scenario.status();
  loaded.scenario = *scenario;
  const auto bench = Workbench::Make(loaded, CheckOptions{});
  EXPECT_TRUE(bench.ok()) << bench.status();
  std::set<std::string> offered;
  for (const sim::WorldStep& step : (*bench)->actors().Offer((*bench)->initial())) {
    if (absl::StartsWith(step.label, "alter ")) offered.insert(step.label);
  }
  return offered;
}

TEST(RelevantMutationsTest, IncludesFieldsThatAreReadAndOneThatIsNot) {
  const std::set<std::string> offered =
      Offered("family: SCHEMA policy: \"Always\" person { what: \"alter-ptahschema\" }");
  EXPECT_EQ(offered.count("alter schema/a spec.suspend: another"), 1);
  EXPECT_EQ(offered.count("alter schema/a spec.target.coordinationKey: gone"), 1);
  EXPECT_EQ(offered.count("alter schema/a metadata.labels[example.com/note]: another"), 1);
  EXPECT_EQ(offered.count("alter schema/a metadata.annotations[example.com/note]: another"), 0);
}

TEST(RelevantMutationsTest, IncludesAFieldOnlyIfAPassReadsIt) {
  constexpr char kAlone[] =
      "family: SCHEMA policy: \"Always\" realm {} person { what: \"alter-ptahrealm\" }";
  constexpr char kSharing[] = "alter realm/orders spec.sharing: another";
  EXPECT_EQ(Offered(kAlone).count(kSharing), 0);
  EXPECT_EQ(Offered(absl::StrCat(kAlone, " others { family: SCHEMA }")).count(kSharing), 1);
}

}  // namespace
}  // namespace model
