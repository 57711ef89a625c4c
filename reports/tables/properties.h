// Lists the checked properties and how often each was exercised.
//
// Properties of kind "test" are checked by unit tests instead of by exploration.
//
// See: model/judge/properties.h.

#ifndef REPORTS_TABLES_PROPERTIES_H_
#define REPORTS_TABLES_PROPERTIES_H_

#include <string>
#include <vector>

#include "reports/gate/tests.h"
#include "reports/report.pb.h"

namespace reports {

// Returns a table with one row per property: name, kind, how often its premise was true, number of
// violations and description. Total (summarize.h) must have been called on `report`.
std::string PropertiesText(const GateReport& report);

// Returns the properties whose unit test is missing, for example "names-never-repeat (no test
// Suite.Name in FILE)".
std::vector<std::string> UnprovedProperties(const ReadSource& read);

}  // namespace reports

#endif  // REPORTS_TABLES_PROPERTIES_H_
