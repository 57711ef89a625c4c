// Generates a scenario for each cell of the table of lasting failures, and the page that lists
// them.
//
// See: sim/state/lasting_failure.h.

#ifndef MODEL_SCENARIOS_FAILURE_TABLE_H_
#define MODEL_SCENARIOS_FAILURE_TABLE_H_

#include <map>
#include <string>

namespace model {

// Returns the text of each scenario by its path in the repository, such as
// "scenarios/failures/schema-plan-no-result.textproto".
std::map<std::string, std::string> FilesOfFailureTable();

// Returns the Markdown of the page, for the documentation's site.
std::string PageOfFailureTable();

}  // namespace model

#endif  // MODEL_SCENARIOS_FAILURE_TABLE_H_
