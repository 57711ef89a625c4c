// Reads and writes whole files. Every error message is one line that starts with the path.

#ifndef BASE_FILES_H_
#define BASE_FILES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace base {

// Replaces `file` atomically by renaming a temporary file, creating parent directories as needed.
// An existing file keeps its mode, its owner and CRLF line ends, and a symbolic link stays one.
// Devices, pipes and paths such as /dev/stdout are written directly. Errors: Unknown.
absl::Status WriteFile(const std::string& file, const std::string& bytes);

// Checks, without writing, that `file` can be written. Errors: NotFound if its directory is
// missing; InvalidArgument if it is a directory; Unknown if access is denied.
absl::Status CheckWritableFile(const std::string& file);

// Returns whether two paths refer to the same file. The file need not exist.
bool IsSameFile(const std::string& a, const std::string& b);

// Checks, without writing, that `directory` is writable or can be created. Errors: InvalidArgument
// if a path component is not a directory; Unknown if access is denied.
absl::Status CheckWritableDirectory(const std::string& directory);

// Returns the file's contents. Errors: NotFound if it cannot be read; OutOfRange above 1 GiB.
absl::StatusOr<std::string> ReadFile(const std::string& file);

}  // namespace base

#endif  // BASE_FILES_H_
