#include "cli/common/temp_directory.h"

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

namespace cli {
namespace {

constexpr char kPrefix[] = "stopgap-try-";
// Says that a folder was made here. Without it nothing is removed, whatever a folder is called.
constexpr char kMark[] = "made-by-stopgap-try";

// Returns the descriptor that holds the lock; -1 if another process has it.
int Lock(const std::string& folder) {
  const int descriptor = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (descriptor < 0 || flock(descriptor, LOCK_EX | LOCK_NB) == 0) return descriptor;
  close(descriptor);
  return -1;
}

// Worlds of a few hundred objects need so much.
constexpr uintmax_t kRoom = 512u << 20;

bool HasRoom(const std::string& place) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(place, error);
  return !error && space.available >= kRoom;
}

// The mark goes last, so that whoever is killed meanwhile leaves what the next one can remove.
void Remove(const std::filesystem::path& folder) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code ignored;
    if (at->path().filename() != kMark) std::filesystem::remove_all(at->path(), ignored);
  }
  std::filesystem::remove_all(folder, error);
}

bool IsOurs(const std::filesystem::path& folder) {
  struct stat about = {};
  return lstat((folder / kMark).c_str(), &about) == 0 && S_ISREG(about.st_mode) &&
         about.st_uid == geteuid();
}

// A folder is locked before it is marked, so one that is marked and not locked is nobody's.
void RemoveAbandoned(const std::string& place) {
  std::error_code error;
  std::vector<std::filesystem::path> folders;
  for (std::filesystem::directory_iterator at(place, error), end; !error && at != end;
       at.increment(error)) {
    const bool named = absl::StartsWith(at->path().filename().string(), kPrefix);
    if (named && IsOurs(at->path())) folders.push_back(at->path());
  }
  for (const std::filesystem::path& folder : folders) {
    const int lock = Lock(folder.string());
    if (lock < 0) continue;
    Remove(folder);
    close(lock);
  }
}

}  // namespace

WorkFolder::WorkFolder(const std::vector<std::string>& places) {
  for (const std::string& place : places) RemoveAbandoned(place);
  std::vector<std::string> roomy = places;
  std::stable_partition(roomy.begin(), roomy.end(), HasRoom);
  for (const std::string& place : roomy) {
    std::string name = absl::StrCat(place, "/", kPrefix, "XXXXXX");
    if (!name_.empty() || mkdtemp(name.data()) == nullptr) continue;
    name_ = name;
    lock_ = Lock(name_);
    std::ofstream(absl::StrCat(name_, "/", kMark)).flush();
  }
}

WorkFolder::~WorkFolder() {
  if (!name_.empty()) Remove(name_);
  if (lock_ >= 0) close(lock_);
}

}  // namespace cli
