#include "model/table/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/scenarios/scenario.h"

namespace model {
namespace {

using testing::HasSubstr;

// Returns the last two cells of each row, by id.
std::map<std::string, std::string> CellsWith(const CheckOptions& options) {
  const absl::StatusOr<WriteTable> table =
      DeriveTable({.scenario_directory = "scenarios", .options = options});
  STOPGAP_CHECK(table.ok(), std::string(table.status().message()));
  std::map<std::string, std::string> cells;
  for (const WriteTable::Row& row : table->sections(0).rows()) {
    cells[row.id()] = row.next();
    for (const auto& sentence : row.if_stopped())
      absl::StrAppend(&cells[row.id()], " ", sentence.text());
  }
  return cells;
}

TEST(SlowDeriveTableTest, AScenarioOfAnotherLifecycleContradictsTheTable) {
  CheckOptions options;
  options.design.policy.waits_for_create = false;
  options.faults_max = 1;
  options.search_only = true;
  TableRequest request = {.scenario_directory = "scenarios"};
  const LoadedScenario scenario = *LoadNamedScenario("scenarios", "schema-always");
  ASSERT_TRUE(CheckAndObserve(scenario, options, request.observed.emplace_back()).ok());
  EXPECT_THAT(DeriveTable(request)->counterexamples(),
              testing::Contains(
                  HasSubstr("row mark says \"if no Job exists, recovery waits for a late create")));
}

TEST(SlowDeriveTableTest, ACreateBeforeTheMarkMovesToTheEarlierRow) {
  CheckOptions options;
  options.design = *DesignWithExchange("mark,create");
  const auto cells = CellsWith(options);
  EXPECT_THAT(cells.at("approval"), testing::StartsWith("The same pass creates the Job."));
  EXPECT_THAT(cells.at("approval"), HasSubstr("adopts the Job"));
  EXPECT_THAT(cells.at("mark"), testing::Not(HasSubstr("unknown")));
}

}  // namespace
}  // namespace model
