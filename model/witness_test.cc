#include "model/witness.h"

#include <gtest/gtest.h>

#include "model/check.h"
#include "model/scenarios/scenario.h"

namespace model {
namespace {

TEST(WitnessTest, APairOfScenariosReachesOnlyTheGoalsThatItCan) {
  const LoadedScenario pair =
      LoadNamedScenario("scenarios", "schema-always+schema-job-deleted").value();
  CheckOptions options;
  options.faults_max = 0;
  EXPECT_TRUE(FindWitness(pair, options, {"write proof-settled"}).value().schedule.has_value());
  EXPECT_FALSE(FindWitness(pair, options, {"write proof-waived"}).value().schedule.has_value());
}

}  // namespace
}  // namespace model
