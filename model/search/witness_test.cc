#include "model/search/witness.h"

#include <gtest/gtest.h>

#include "model/scenarios/scenario.h"
#include "model/search/workbench.h"

namespace model {
namespace {

TEST(WitnessTest, AScenarioReachesOnlyTheGoalsThatItCan) {
  const LoadedScenario scenario = LoadNamedScenario("scenarios", "schema-job-deleted").value();
  CheckOptions options;
  options.faults_max = 0;
  EXPECT_TRUE(FindWitness(scenario, options, {"write proof-settled"}).value().schedule.has_value());
  EXPECT_FALSE(FindWitness(scenario, options, {"write proof-waived"}).value().schedule.has_value());
}

}  // namespace
}  // namespace model
