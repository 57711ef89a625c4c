// Compares searches that reuse results (shared caches, skipped probes) with searches that do not.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace model {
namespace {

CheckResult CheckBriefly(const std::string& name, CheckOptions options) {
  options.states_max = 400;
  return Check(LoadNamedScenario("scenarios", name).value(), options).value();
}

std::vector<uint64_t> PremiseCounts(const CheckResult& result) {
  std::vector<uint64_t> counts;
  for (const PropertyResult& property : result.properties) counts.push_back(property.premises);
  return counts;
}

void ExpectEqualFindings(const CheckResult& reduced, const CheckResult& full) {
  SCOPED_TRACE(full.scenario);
  EXPECT_EQ(reduced.statistics.states_by_faults, full.statistics.states_by_faults);
  EXPECT_EQ(reduced.statistics.edges, full.statistics.edges);
  EXPECT_EQ(reduced.verdicts, full.verdicts);
  EXPECT_EQ(reduced.windows, full.windows);
  EXPECT_EQ(reduced.rules, full.rules);
  for (size_t i = 0; i < full.properties.size(); ++i) {
    EXPECT_EQ(reduced.properties[i].violations, full.properties[i].violations) << i;
    EXPECT_EQ(reduced.properties[i].premises > 0, full.properties[i].premises > 0) << i;
  }
  ASSERT_EQ(reduced.violations.size(), full.violations.size());
  for (size_t i = 0; i < full.violations.size(); ++i) {
    EXPECT_EQ(reduced.violations[i].schedule.path, full.violations[i].schedule.path);
  }
}

TEST(ReuseTest, CachesFilledByOtherScenariosChangeNothing) {
  CheckOptions shared, uncached;
  shared.caches = MakeCaches();
  uncached.memo = false;
  for (const char* name :
       {"migration-account-deleted", "migration-upgraded", "migration-old-definition",
        "migration-rival", "schema-edited", "schema-forbidden"}) {
    const CheckResult reduced = CheckBriefly(name, shared), full = CheckBriefly(name, uncached);
    ExpectEqualFindings(reduced, full);
    EXPECT_EQ(PremiseCounts(reduced), PremiseCounts(full)) << name;
  }
}

TEST(ReuseTest, NoMemoAlsoTurnsOffTheMemoOfObjects) {
  CheckOptions options;
  options.caches = MakeCaches();
  const LoadedScenario scenario = LoadNamedScenario("scenarios", "schema-always").value();
  for (const bool memo : {true, false}) {
    options.memo = memo;
    const auto bench = Workbench::Make(scenario, options).value();
    EXPECT_EQ(bench->server().interner().memo().is_on(), memo);
  }
}

// Returns the result with all probes.
CheckResult CompareProbes(const std::string& name, CheckOptions options) {
  options.caches = MakeCaches();
  options.vary_jobs = false;
  const CheckResult reduced = CheckBriefly(name, options);
  options.all_probes = true;
  const CheckResult full = CheckBriefly(name, options);
  ExpectEqualFindings(reduced, full);
  EXPECT_LT(PremiseCounts(reduced), PremiseCounts(full)) << "no probe was skipped";
  return full;
}

TEST(ReuseTest, SkippingProbesKeepsTheVerdictsOfProcessesWithMemoryCachesOrPauses) {
  for (const char* name : {"migration-rival-gone", "migration-withdrawal-conflicts",
                           "migration-old-listing", "migration-two-managers"}) {
    CompareProbes(name, {});
  }
}

TEST(ReuseTest, SkippingProbesKeepsEveryViolation) {
  CheckOptions options;
  options.design = DesignWithExchange("mark,create").value();
  EXPECT_FALSE(CompareProbes("migration-always", options).violations.empty());
}

}  // namespace
}  // namespace model
