#include "base/files.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace base {
namespace {

// Bounds reads from endless devices such as /dev/zero.
constexpr size_t kFileBytesMax = size_t{1} << 30;

// Returns the descriptor behind a path such as /dev/stdout. It may be redirected to a regular file,
// but renaming over the path would replace /dev/stdout for the canonical machine.
std::optional<int> DescriptorOf(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path link = std::filesystem::read_symlink(path, error);
  const std::filesystem::path& named = absl::StartsWith(link.string(), "/proc/") ? link : path;
  const std::filesystem::path directory =
      std::filesystem::weakly_canonical(named.parent_path(), error);
  const std::filesystem::path own = std::filesystem::canonical("/proc/self/fd", error);
  int descriptor = -1;
  if (directory != own || !absl::SimpleAtoi(named.filename().string(), &descriptor)) {
    return std::nullopt;
  }
  return descriptor;
}

bool WriteAll(int descriptor, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = write(descriptor, bytes.data(), bytes.size());
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(wrote));
  }
  return true;
}

absl::Status NotWritten(const std::string& file, int error_number) {
  return absl::UnknownError(
      absl::StrCat(file, ": cannot be written: ", std::strerror(error_number)));
}

// Returns whether the path is a device or pipe, which must not be replaced by renaming.
bool IsSpecial(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) && !std::filesystem::is_regular_file(path, error);
}

// Defers termination signals, so that no temporary file is left behind.
class ScopedSignalBlock {
 public:
  ScopedSignalBlock() {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int one : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, one);
    sigprocmask(SIG_BLOCK, &signals, &before_);
  }
  ~ScopedSignalBlock() { sigprocmask(SIG_SETMASK, &before_, nullptr); }
  ScopedSignalBlock(const ScopedSignalBlock&) = delete;
  ScopedSignalBlock& operator=(const ScopedSignalBlock&) = delete;

 private:
  sigset_t before_;
};

}  // namespace

absl::Status WriteFile(const std::string& file, const std::string& bytes) {
  std::error_code error;
  const std::filesystem::path path(file);
  if (const std::optional<int> descriptor = DescriptorOf(path)) {
    if (WriteAll(*descriptor, bytes)) return absl::OkStatus();
    return NotWritten(file, errno);
  }
  if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), error);
  const bool special = IsSpecial(path);
  // Writing to a pipe can block forever, so it must stay interruptible.
  std::optional<ScopedSignalBlock> signal_block;
  if (!special) signal_block.emplace();
  const std::string temporary = special ? file : absl::StrCat(file, ".", getpid(), ".part");
  {
    const int stream = open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    const bool written = stream >= 0 && WriteAll(stream, bytes);
    int error_number = errno;
    // Some file systems report a full disk only on close.
    if (stream >= 0 && close(stream) != 0 && written) {
      error_number = errno;
      std::filesystem::remove(temporary, error);
      return NotWritten(file, error_number);
    }
    if (!written) {
      if (!special) std::filesystem::remove(temporary, error);
      return NotWritten(file, error_number);
    }
  }
  if (special) return absl::OkStatus();
  std::filesystem::rename(temporary, path, error);
  if (error) {
    const int error_number = error.value();
    std::filesystem::remove(temporary, error);
    return NotWritten(file, error_number);
  }
  return absl::OkStatus();
}

absl::Status CheckWritableFile(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path(file);
  const std::filesystem::path directory = path.has_parent_path() ? path.parent_path() : ".";
  if (!std::filesystem::is_directory(directory, error)) {
    return absl::NotFoundError(absl::StrCat(file, ": there is no directory ", directory.string()));
  }
  if (std::filesystem::is_directory(path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": is a directory"));
  }
  const std::string written = IsSpecial(path) ? file : directory.string();
  if (access(written.c_str(), W_OK) == 0) return absl::OkStatus();
  return NotWritten(file, errno);
}

bool IsSameFile(const std::string& a, const std::string& b) {
  std::error_code error;
  if (a == b || std::filesystem::equivalent(a, b, error)) return true;
  // The files may not exist yet.
  const auto canonical = [&error](const std::string& file) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  };
  return canonical(a) == canonical(b);
}

absl::Status CheckWritableDirectory(const std::string& directory) {
  std::error_code error;
  // Check the nearest existing ancestor.
  std::filesystem::path there(directory);
  while (!there.empty() && !std::filesystem::exists(there, error)) there = there.parent_path();
  if (there.empty()) there = ".";
  if (!std::filesystem::is_directory(there, error)) {
    return absl::InvalidArgumentError(
        absl::StrCat(directory, ": cannot be written, ", there.string(), " is not a directory"));
  }
  if (access(there.c_str(), W_OK | X_OK) == 0) return absl::OkStatus();
  return NotWritten(directory, errno);
}

absl::StatusOr<std::string> ReadFile(const std::string& file) {
  std::error_code error;
  if (std::filesystem::is_directory(file, error)) {
    return absl::NotFoundError(absl::StrCat(file, ": is a directory"));
  }
  std::ifstream stream(file, std::ios::binary);
  if (!stream) return absl::NotFoundError(absl::StrCat(file, ": cannot be read"));
  std::string bytes;
  std::vector<char> part(1 << 20);
  while (stream.read(part.data(), static_cast<std::streamsize>(part.size())) ||
         stream.gcount() > 0) {
    bytes.append(part.data(), static_cast<size_t>(stream.gcount()));
    if (bytes.size() > kFileBytesMax) {
      return absl::OutOfRangeError(absl::StrCat(file, ": is larger than 1 GiB"));
    }
  }
  if (stream.bad()) return absl::NotFoundError(absl::StrCat(file, ": cannot be read"));
  return bytes;
}

}  // namespace base
