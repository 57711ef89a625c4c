// A temporary directory, in memory if possible, that is deleted with its contents on destruction.

#ifndef BASE_TEMP_DIRECTORY_H_
#define BASE_TEMP_DIRECTORY_H_

#include <string>
#include <vector>

namespace base {

class TempDirectory {
 public:
  // Creates the directory in the first usable one of `parents`, preferring those with 512 MiB free.
  // Also deletes directories that killed Stopgap processes left in any of them.
  explicit TempDirectory(const std::vector<std::string>& parents = DefaultParents());
  ~TempDirectory();
  TempDirectory(const TempDirectory&) = delete;
  TempDirectory& operator=(const TempDirectory&) = delete;

  // Returns $TMPDIR, or else /dev/shm and /tmp.
  static std::vector<std::string> DefaultParents();
  // Returns the error message for a directory that could not be created there.
  static std::string FailureText();

  const std::string& name() const { return name_; }  // The path; empty if creation failed.

 private:
  std::string name_;
  int lock_ = -1;  // Held while the directory is in use.
};

}  // namespace base

#endif  // BASE_TEMP_DIRECTORY_H_
