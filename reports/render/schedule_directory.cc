#include "reports/render/schedule_directory.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "reports/render/outputs.h"

namespace reports {

namespace fs = std::filesystem;

bool ScheduleDirectory::Make() {
  std::error_code error;
  fs::create_directories(directory_, error);
  uint32_t newest = 0;
  for (fs::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    uint32_t number = 0;
    if (absl::SimpleAtoi(at->path().filename().string(), &number)) {
      newest = std::max(newest, number);
    }
  }
  // Concurrent invocations may race for a number; the one whose mkdir succeeds owns it.
  constexpr uint32_t kTriesMax = 1000;
  for (uint32_t number = newest + 1; number <= newest + kTriesMax; ++number) {
    const std::string own = absl::StrCat(directory_, "/", number);
    if (fs::create_directory(own, error)) {
      own_ = own;
      break;
    }
    if (error) break;
  }
  if (own_.empty()) return false;
  const std::string link = absl::StrCat(directory_, "/latest");
  const std::string made = absl::StrCat(link, ".", getpid());
  fs::create_symlink(fs::path(own_).filename(), made, error);
  if (!error) fs::rename(made, link, error);
  if (error) fs::remove(made, error);
  return true;
}

std::string ScheduleDirectory::Save(const std::string& name, const std::string& bytes) {
  if (name.find('/') != std::string::npos) {  // The name may come from a shard.
    base::Warn(name + ": not saved, because the name of a schedule cannot contain a slash");
    return "";
  }
  if (own_.empty() && !Make()) {
    const absl::Status writable = base::CheckWritableDirectory(directory_);
    base::Warn(writable.ok() ? directory_ + ": cannot create a subdirectory"
                             : std::string(writable.message()));
    return "";
  }
  const std::string file = absl::StrCat(own_, "/", name);
  return WriteOrWarn(file, bytes) ? file : "";
}

}  // namespace reports
