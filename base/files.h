// Reading and writing whole files for the commands.

#ifndef BASE_FILES_H_
#define BASE_FILES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace cli {

// Writes `bytes` beside the file and renames it into place, so that a file is never half written;
// makes the folder if there is none. Errors: Unknown, one line that names the file.
absl::Status WriteFile(const std::string& file, const std::string& bytes);

// Whether the file could be written, so that nobody waits for a report that is lost at the end: its
// folder is there and may be written in. Errors: one line that names the file and what is missing.
absl::Status MayWriteFile(const std::string& file);

// The same for a report in JSON. Errors: as above, and AlreadyExists when the file holds something
// that is no report.
absl::Status MayWriteReport(const std::string& file);

// Whether two names are of one file that is there, or equal.
bool AreOneFile(const std::string& a, const std::string& b);

// Whether WriteFile could write files into a folder, which need not be there yet. Errors: one line
// that names the folder and what is in the way.
absl::Status MayWriteInto(const std::string& folder);

// Returns the file's bytes. Errors, one line that names the file: NotFound when it cannot be read;
// OutOfRange beyond 1 GiB.
absl::StatusOr<std::string> ReadFile(const std::string& file);

}  // namespace cli

#endif  // BASE_FILES_H_
