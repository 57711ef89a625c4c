// Scenarios as they are read from files, and the worlds they begin in.
//
// See: docs/internals/design.md.

#ifndef MODEL_SCENARIOS_SCENARIO_H_
#define MODEL_SCENARIOS_SCENARIO_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace model {

class Scenario;

struct LoadedScenario {
  std::string name;    // The file's name without folder and ending.
  std::string path;    // As reports and schedules name it: scenarios/NAME.textproto.
  std::string sha256;  // Of the file's bytes, 64 hexadecimal digits.
  std::shared_ptr<const Scenario> scenario;
};

// Parses the text of a scenario. `file` is a name for messages. Errors: InvalidArgument, one line
// "file:line: expected ...".
absl::StatusOr<std::shared_ptr<const Scenario>> ParseScenario(absl::string_view text,
                                                              absl::string_view file);

// Returns the text that ParseScenario reads back to an equal scenario.
std::string FormatScenario(const Scenario& scenario);

// Reads one file of at most 1 MiB. Where there is none of that name, and it is made of two as in
// FOLDER/schema-rival+schema-altered.textproto, those two are read and crossed (crossing.h).
// Errors: as above, or InvalidArgument that names the file.
absl::StatusOr<LoadedScenario> LoadScenario(const std::string& file);

// Loads NAME.textproto from `folder` or a directory below it. "A+B" loads the pair of A and B
// (pairs.h). Errors: as LoadScenario; InvalidArgument unless exactly one file has the name.
absl::StatusOr<LoadedScenario> LoadNamedScenario(const std::string& directory,
                                                 absl::string_view name);

// Returns the names of a folder's scenarios, *.textproto, in order; reads none of them. Errors:
// InvalidArgument when the folder has none.
absl::StatusOr<std::vector<std::string>> ScenarioNames(const std::string& directory);

// Reads the scenarios of a folder that have these names. Errors: InvalidArgument, with
// every one that cannot be read.
absl::StatusOr<std::vector<LoadedScenario>> LoadScenarios(const std::string& directory,
                                                          const std::vector<std::string>& names);

// Returns whether `name` matches a glob of `*` and `?`.
bool MatchesGlob(absl::string_view name, absl::string_view glob);

}  // namespace model

#endif  // MODEL_SCENARIOS_SCENARIO_H_
