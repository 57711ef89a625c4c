// Semantic validation of a parsed scenario: value ranges, known names and field combinations.

#ifndef MODEL_SCENARIOS_SCENARIO_CHECK_H_
#define MODEL_SCENARIOS_SCENARIO_CHECK_H_

#include <google/protobuf/text_format.h>

#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace model {

class Scenario;

// Validates `scenario`, using `places` from the parser for line numbers. Errors: InvalidArgument,
// "file:line: expected ...". A missing field is reported at the line of its parent message.
absl::Status CheckScenario(const Scenario& scenario,
                           const google::protobuf::TextFormat::ParseInfoTree& places,
                           absl::string_view file);

// Returns LoadedScenario::script_sources.
std::vector<std::vector<std::string>> SourcesOfScripts(
    const Scenario& scenario, const google::protobuf::TextFormat::ParseInfoTree& places,
    absl::string_view file);

}  // namespace model

#endif  // MODEL_SCENARIOS_SCENARIO_CHECK_H_
