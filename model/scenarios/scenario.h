// Finds, parses and validates scenario files. scenario.proto documents their format.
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
  std::string name;    // The file name without directory or extension.
  std::string path;    // For reports: scenarios/dispatch/NAME.textproto.
  std::string sha256;  // SHA-256 of the file and its scripts, in hex.
  std::shared_ptr<const Scenario> scenario;
  std::vector<std::string> lines = {};  // The text of a scenario that has no file.
  // "FILE:LINE" of each what-if script, by the indexes of its `what_if` and of itself.
  std::vector<std::vector<std::string>> script_sources = {};
};

// Returns a scenario that has no file, so that its schedules contain `lines`. Errors: as
// ParseScenario, with `name` as the file.
absl::StatusOr<LoadedScenario> ScenarioFromLines(const std::string& name,
                                                 std::vector<std::string> lines);

// Parses and validates a scenario. `file` is used only in errors. Errors: InvalidArgument,
// "file:line: expected ...".
absl::StatusOr<std::shared_ptr<const Scenario>> ParseScenario(absl::string_view text,
                                                              absl::string_view file);

// Returns the text that ParseScenario reads back to an equal scenario.
std::string FormatScenario(const Scenario& scenario);

// Loads a file. Errors: as ParseScenario, or InvalidArgument if it is unreadable or exceeds 1 MiB.
absl::StatusOr<LoadedScenario> LoadScenario(const std::string& file);

// Loads NAME.textproto from `directory` or a subdirectory. "A~X" loads A without assumption X
// (assumptions.h). Errors: as LoadScenario; InvalidArgument unless exactly one file has the name.
absl::StatusOr<LoadedScenario> LoadNamedScenario(const std::string& directory,
                                                 absl::string_view name);

// Joins the names of a scenario and a dropped assumption: "schema-always~clocks-agree".
inline constexpr char kDropSeparator[] = "~";

// Returns `base` with the named assumption dropped, its faults enabled, and no goals. Errors: as
// AssumptionByName.
absl::StatusOr<LoadedScenario> WithoutAssumption(const LoadedScenario& base,
                                                 absl::string_view name);

// Returns the names of all scenarios under `directory`, sorted by file name, without parsing them.
// Errors: InvalidArgument if the directory is unreadable or has no *.textproto file.
absl::StatusOr<std::vector<std::string>> ScenarioNames(const std::string& directory);

// Like LoadNamedScenario for each name, but scans the directory once. Errors: InvalidArgument that
// lists every failure.
absl::StatusOr<std::vector<LoadedScenario>> LoadScenarios(const std::string& directory,
                                                          const std::vector<std::string>& names);

// Returns whether `name` matches a shell pattern, as in fnmatch(3).
bool MatchesGlob(absl::string_view glob, absl::string_view name);

}  // namespace model

#endif  // MODEL_SCENARIOS_SCENARIO_H_
