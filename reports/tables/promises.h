// Builds the promises table: for each promise the operator makes, the code that enforces it, the
// durable state it relies on, the behavior on failure, and the supporting evidence.
//
// Evidence is a property whose premise was reached without a violation in the gate run, a unit
// test, or the what-if scripts of a rule. Tests and scripts are only checked to exist here.
//
// See: docs/gate/promises.md.

#ifndef REPORTS_TABLES_PROMISES_H_
#define REPORTS_TABLES_PROMISES_H_

#include <string>
#include <vector>

#include "reports/gate/tests.h"
#include "reports/report.pb.h"

namespace reports {

// A unit test or a rule's what-if scripts, and the counterpart in the upstream operator.
struct NamedTest {
  const char* upstream;  // "TestMigrationApplyClaimsTheApprovedPlan", or empty if none.
  const char* name;      // "Suite.Name", or the rule if `file` is named *.scripts.
  const char* file;      // Relative to the repository root.
};

// One table row: a promise and its implementation in one family.
struct Promise {
  int number = 0;  // Promise number, 1 to 7.
  const char* text = "";
  const char* family = "";    // "schema" or "migration"
  const char* enforced = "";  // The code that enforces the promise.
  const char* state = "";     // The durable state that it relies on.
  const char* failure = "";   // The operator's behavior when a check fails.
  std::vector<const char*> properties;
  std::vector<NamedTest> tests;
};

// Returns all rows, ordered by promise number with the schema row first.
const std::vector<Promise>& Promises();

// Returns the rows as Markdown.
std::string PromisesTable();

// Returns a message for each property of a promise that is unchecked, vacuous or violated in
// `report`, and for each missing test. `read` supplies the test sources.
std::vector<std::string> UnprovedPromises(const GateReport& report, const ReadSource& read);

}  // namespace reports

#endif  // REPORTS_TABLES_PROMISES_H_
