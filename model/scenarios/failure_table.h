// Generates a scenario for each cell of the table of lasting failures, and the page that lists
// them.
//
// See: sim/state/lasting_failure.h.

#ifndef MODEL_SCENARIOS_FAILURE_TABLE_H_
#define MODEL_SCENARIOS_FAILURE_TABLE_H_

#include <map>
#include <string>

namespace model {

// Returns the text of each file by its path in the repository, such as
// "scenarios/failures/schema-plan-no-result.textproto".
std::map<std::string, std::string> FilesOfFailureTable();

}  // namespace model

#endif  // MODEL_SCENARIOS_FAILURE_TABLE_H_
