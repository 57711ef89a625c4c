// Reads the checked-in documents that the gate uses, and checks that generated ones are up to date.
// All paths are resolved against Root().

#ifndef GATE_DOCUMENTS_H_
#define GATE_DOCUMENTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"

namespace gate {

// Returns the path of docs/NAME.
std::string DocPath(const std::string& name);

// Returns the contents of a repository file; empty if it cannot be read.
std::string SourceOf(const std::string& file);

// Appends the definitions of the rules and writes to `result`, for the HTML report.
void AddDefinitions(reports::Result& result);

// Returns an empty string if docs/NAME equals `text`, and otherwise a message with the remedy.
std::string DriftFrom(const std::string& name, const std::string& text);

// Returns a message for each page of reports::ReferencePages() that is out of date.
std::vector<std::string> StaleReferencePages();

// Regenerates those pages. Errors: those of writing a file.
absl::Status WriteReferencePages();

}  // namespace gate

#endif  // GATE_DOCUMENTS_H_
