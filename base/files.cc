#include "base/files.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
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

// Returns the file to which symbolic links lead. It need not exist.
std::filesystem::path TargetOf(std::filesystem::path path) {
  constexpr int kLinksMax = 40;  // As in Linux.
  std::error_code error;
  for (int links = 0; links < kLinksMax && std::filesystem::is_symlink(path, error); ++links)
    path = path.parent_path() / std::filesystem::read_symlink(path, error);
  return path;
}

// Returns `bytes` with CRLF if each line of the existing file ends so.
std::string WithLineEndsOf(const std::string& file, const std::string& bytes) {
  std::ifstream stream(file, std::ios::binary);
  bool has_lines = false;
  for (std::string line; std::getline(stream, line) && !stream.eof(); has_lines = true) {
    if (!line.ends_with('\r')) return bytes;
  }
  return has_lines ? absl::StrReplaceAll(bytes, {{"\r\n", "\r\n"}, {"\n", "\r\n"}}) : bytes;
}

// Writes and closes `descriptor`. Returns 0, or the errno of the first failure.
int WriteAndClose(int descriptor, absl::string_view bytes) {
  if (descriptor < 0) return errno;
  const int error_number = WriteAll(descriptor, bytes) ? 0 : errno;
  // Some file systems report a full disk only on close.
  return close(descriptor) != 0 && error_number == 0 ? errno : error_number;
}

// Creates a file with the mode of `model`, and with its owner if this process may give files away.
// Returns the descriptor, or -1.
int CreateLike(const std::string& file, const std::string& model) {
  struct stat before = {};
  const bool exists = stat(model.c_str(), &before) == 0;
  const int descriptor =
      open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, exists ? 0600 : 0666);
  if (descriptor < 0 || !exists) return descriptor;
  if (fchown(descriptor, before.st_uid, before.st_gid) != 0)
    std::ignore = fchown(descriptor, geteuid(), before.st_gid);
  fchmod(descriptor, before.st_mode & 0777);
  return descriptor;
}

// Returns 0 or an errno.
int Replace(const std::filesystem::path& target, const std::string& bytes) {
  std::error_code error;
  if (std::filesystem::is_symlink(target, error)) return ELOOP;
  const ScopedSignalBlock signal_block;
  const std::string temporary = absl::StrCat(target.string(), ".", getpid(), ".part");
  const std::string text = WithLineEndsOf(target, bytes);
  int error_number = WriteAndClose(CreateLike(temporary, target), text);
  if (error_number == 0 && std::rename(temporary.c_str(), target.c_str()) != 0)
    error_number = errno;
  if (error_number != 0) std::filesystem::remove(temporary, error);
  return error_number;
}

}  // namespace

absl::Status WriteFile(const std::string& file, const std::string& bytes) {
  std::error_code error;
  const std::filesystem::path path(file);
  if (const std::optional<int> descriptor = DescriptorOf(path)) {
    if (WriteAll(*descriptor, bytes)) return absl::OkStatus();
    return NotWritten(file, errno);
  }
  if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), error);
  // Writing to a pipe can block forever, so it must stay interruptible.
  const int error_number = IsSpecial(path)
                               ? WriteAndClose(open(file.c_str(), O_WRONLY | O_CLOEXEC), bytes)
                               : Replace(TargetOf(path), bytes);
  return error_number == 0 ? absl::OkStatus() : NotWritten(file, error_number);
}

absl::Status CheckWritableFile(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path =
      IsSpecial(file) || DescriptorOf(file) ? std::filesystem::path(file) : TargetOf(file);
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
