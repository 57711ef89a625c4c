#include "cli/common/schedule_directory.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/files.h"

namespace cli {

namespace fs = std::filesystem;

bool RunFolder::Make() {
  std::error_code error;
  fs::create_directories(folder_, error);
  uint32_t newest = 0;
  for (fs::directory_iterator at(folder_, error), end; !error && at != end; at.increment(error)) {
    uint32_t number = 0;
    if (absl::SimpleAtoi(at->path().filename().string(), &number)) {
      newest = std::max(newest, number);
    }
  }
  // Somebody else may be making one at the same time: whose it is, says who made it.
  constexpr uint32_t kTriesMax = 1000;
  for (uint32_t number = newest + 1; number <= newest + kTriesMax; ++number) {
    const std::string own = absl::StrCat(folder_, "/", number);
    if (fs::create_directory(own, error)) {
      own_ = own;
      break;
    }
    if (error) break;
  }
  if (own_.empty()) return false;
  const std::string link = absl::StrCat(folder_, "/latest");
  const std::string made = absl::StrCat(link, ".", getpid());
  fs::create_symlink(fs::path(own_).filename(), made, error);
  if (!error) fs::rename(made, link, error);
  if (error) fs::remove(made, error);
  return true;
}

std::string RunFolder::Save(const std::string& name, const std::string& bytes) {
  if (own_.empty() && !Make()) {
    if (const absl::Status may = MayWriteInto(folder_); !may.ok()) {
      std::fprintf(stderr, "stopgap: %s\n", std::string(may.message()).c_str());
    } else {
      std::fprintf(stderr, "stopgap: %s: no folder can be made there\n", folder_.c_str());
    }
    return "";
  }
  const absl::Status saved = WriteFile(absl::StrCat(own_, "/", name), bytes);
  if (!saved.ok()) {
    std::fprintf(stderr, "stopgap: %s\n", std::string(saved.message()).c_str());
    return "";
  }
  return absl::StrCat(own_, "/", name);
}

}  // namespace cli
