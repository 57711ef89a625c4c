#include "base/temp_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace base {
namespace {

constexpr char kPrefix[] = "stopgap-try-";
// Marks a directory as created by this class. Unmarked directories are never deleted.
constexpr char kMarker[] = "made-by-stopgap-try";

// Returns the descriptor that holds the lock; -1 if another process has it.
int Lock(const std::string& directory) {
  const int descriptor = open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0 || flock(descriptor, LOCK_EX | LOCK_NB) == 0) return descriptor;
  close(descriptor);
  return -1;
}

// Enough for the snapshots of a cluster with a few hundred objects.
constexpr uintmax_t kFreeBytesMin = 512u << 20;

bool HasFreeSpace(const std::string& parent) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(parent, error);
  return !error && space.available >= kFreeBytesMin;
}

// Deletes the marker last, so that a later process can finish an interrupted removal.
void Remove(const std::filesystem::path& directory) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code ignored;
    if (at->path().filename() != kMarker) std::filesystem::remove_all(at->path(), ignored);
  }
  std::filesystem::remove_all(directory, error);
}

bool IsOurs(const std::filesystem::path& directory) {
  struct stat about = {};
  return lstat((directory / kMarker).c_str(), &about) == 0 && S_ISREG(about.st_mode) &&
         about.st_uid == geteuid();
}

// A directory is locked before it is marked, so a marked, unlocked one is abandoned.
void RemoveAbandoned(const std::string& parent) {
  std::error_code error;
  std::vector<std::filesystem::path> directories;
  for (std::filesystem::directory_iterator at(parent, error), end; !error && at != end;
       at.increment(error)) {
    const bool named = absl::StartsWith(at->path().filename().string(), kPrefix);
    if (named && IsOurs(at->path())) directories.push_back(at->path());
  }
  for (const std::filesystem::path& directory : directories) {
    const int lock = Lock(directory.string());
    if (lock < 0) continue;
    Remove(directory);
    close(lock);
  }
}

}  // namespace

std::vector<std::string> TempDirectory::DefaultParents() {
  const char* chosen = std::getenv("TMPDIR");
  if (chosen == nullptr || *chosen == '\0') return {"/dev/shm", "/tmp"};
  std::error_code error;
  return {std::filesystem::absolute(chosen, error)};
}

std::string TempDirectory::FailureText() {
  return absl::StrCat("cannot create a directory in ", absl::StrJoin(DefaultParents(), " or "),
                      "; set TMPDIR to a writable directory");
}

TempDirectory::TempDirectory(const std::vector<std::string>& parents) {
  for (const std::string& parent : parents) RemoveAbandoned(parent);
  std::vector<std::string> candidates = parents;
  std::stable_partition(candidates.begin(), candidates.end(), HasFreeSpace);
  for (const std::string& parent : candidates) {
    std::string name = absl::StrCat(parent, "/", kPrefix, "XXXXXX");
    if (!name_.empty() || mkdtemp(name.data()) == nullptr) continue;
    name_ = name;
    lock_ = Lock(name_);
    std::ofstream(absl::StrCat(name_, "/", kMarker)).flush();
  }
}

TempDirectory::~TempDirectory() {
  if (!name_.empty()) Remove(name_);
  if (lock_ >= 0) close(lock_);
}

}  // namespace base
