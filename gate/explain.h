// `stopgap explain`: prints the definition of a name that a report uses.

#ifndef GATE_EXPLAIN_H_
#define GATE_EXPLAIN_H_

#include <string>

#include "absl/status/statusor.h"
#include "gate/options.h"

namespace gate {

// Returns the definition of a scenario or of one of reports::DefinedNames(), with its
// cross-references. Errors: InvalidArgument that suggests similar names, or that describes why the
// scenario is invalid.
absl::StatusOr<std::string> Explanation(const std::string& name);

// Prints the explanation and returns the exit code. Errors: as Explanation.
absl::StatusOr<int> RunExplain(const ExplainOptions& options);

}  // namespace gate

#endif  // GATE_EXPLAIN_H_
