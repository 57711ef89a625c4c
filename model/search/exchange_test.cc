// Checks that swapping two dispatch steps violates the property that their order protects
// (docs/lifecycle/overview.md#exchanging-two-steps). Three swaps before the mark violate nothing.

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace model {
namespace {

struct Row {
  const char* exchange;
  const char* scenario;
  const char* property;  // Null if no violation is expected.
  uint32_t faults_max;
};

std::string NameOf(const testing::TestParamInfo<Row>& info) {
  std::string name = absl::StrCat(info.param.scenario, "_", info.param.exchange);
  for (char& c : name) {
    if (c == '-' || c == ',') c = '_';
  }
  return name;
}

class ExchangeTest : public testing::TestWithParam<Row> {};

TEST_P(ExchangeTest, ReportsThePropertyOfItsBoundary) {
  const Row& row = GetParam();
  const auto scenario = LoadNamedScenario("scenarios", row.scenario);
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  CheckOptions options;
  options.faults_max = row.faults_max;
  const auto current = Check(*scenario, options);
  ASSERT_TRUE(current.ok()) << current.status();
  for (const Violation& violation : current->violations) {
    ADD_FAILURE() << "the current design breaks " << InfoOf(violation.property).name << ": "
                  << violation.text;
  }

  const auto exchanged =
      lifecycle::dispatch::Exchanged(lifecycle::dispatch::CurrentDesign(), row.exchange);
  ASSERT_TRUE(exchanged.ok()) << exchanged.status();
  options.design = *exchanged;
  const auto result = Check(*scenario, options);
  ASSERT_TRUE(result.ok()) << result.status();
  std::string violated;
  for (const Violation& violation : result->violations) {
    absl::StrAppend(&violated, " ", InfoOf(violation.property).name);
  }
  if (row.property == nullptr) {
    EXPECT_EQ(violated, "");
  } else {
    EXPECT_NE(absl::StrCat(violated, " ").find(absl::StrCat(" ", row.property, " ")),
              std::string::npos)
        << "expected " << row.property << ", reported:" << violated;
  }
}

INSTANTIATE_TEST_SUITE_P(
    Schema, ExchangeTest,
    testing::Values(Row{"authorize,lease", "schema-rival", "authorization-needs-no-realm", 2},
                    Row{"lease,mark", "schema-rival", "all-before-the-mark", 1},
                    Row{"stage,mark", "schema-always", "all-before-the-mark", 1},
                    Row{"snapshot,mark", "schema-always", "all-before-the-mark", 1},
                    Row{"consume,mark", "schema-approved", "spent-before-marked", 1},
                    Row{"mark,create", "schema-always", "unmarked-apply-has-no-job", 1},
                    Row{"create,confirm", "schema-always", "fault-free-outcome-is-known", 0},
                    Row{"confirm,record", "schema-always", "recorded-job-was-read-back", 1},
                    Row{"lease,stage", "schema-always", nullptr, 2},
                    Row{"stage,snapshot", "schema-always", nullptr, 2},
                    Row{"snapshot,consume", "schema-approved", nullptr, 2}),
    NameOf);

INSTANTIATE_TEST_SUITE_P(
    Migration, ExchangeTest,
    testing::Values(Row{"authorize,lease", "migration-rival", "authorization-needs-no-realm", 2},
                    Row{"lease,mark", "migration-rival", "all-before-the-mark", 1},
                    Row{"snapshot,mark", "migration-always", "all-before-the-mark", 1},
                    Row{"consume,mark", "migration-approved", "spent-before-marked", 1},
                    Row{"mark,create", "migration-always", "unmarked-apply-has-no-job", 1},
                    Row{"create,confirm", "migration-always", "fault-free-outcome-is-known", 0},
                    Row{"confirm,record", "migration-always", "recorded-job-was-read-back", 1},
                    Row{"lease,stage", "migration-always", nullptr, 2},
                    Row{"stage,snapshot", "migration-always", nullptr, 2},
                    Row{"snapshot,consume", "migration-approved", nullptr, 2}),
    NameOf);

}  // namespace
}  // namespace model
