// Looks up unit tests in source files.
//
// Reports cite tests by name. This check detects a cited test that was renamed or deleted; running
// the tests is the job of ./tools/test.

#ifndef REPORTS_GATE_TESTS_H_
#define REPORTS_GATE_TESTS_H_

#include <functional>
#include <string>

#include "absl/strings/string_view.h"

namespace reports {

// Returns the contents of a file given its path from the repository root; empty if it is missing.
using ReadSource = std::function<std::string(const std::string& file)>;

// Returns whether `source` defines the GoogleTest or RapidCheck test `suite`.`name`.
bool HoldsTest(absl::string_view source, absl::string_view suite, absl::string_view name);

}  // namespace reports

#endif  // REPORTS_GATE_TESTS_H_
