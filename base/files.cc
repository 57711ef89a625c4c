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

namespace cli {
namespace {

// A device such as /dev/zero has no end.
constexpr size_t kFileBytesMax = size_t{1} << 30;

// The descriptor that a path such as /dev/stdout stands for. Behind it may lie an ordinary file:
// renaming another one into its place would take /dev/stdout from the whole machine.
std::optional<int> DescriptorOf(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path link = std::filesystem::read_symlink(path, error);
  const std::filesystem::path& named = absl::StartsWith(link.string(), "/proc/") ? link : path;
  const std::filesystem::path folder =
      std::filesystem::weakly_canonical(named.parent_path(), error);
  const std::filesystem::path own = std::filesystem::canonical("/proc/self/fd", error);
  int descriptor = -1;
  if (folder != own || !absl::SimpleAtoi(named.filename().string(), &descriptor)) {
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

// Says why, in the system's words: "No space left on device".
absl::Status NotWritten(const std::string& file, int why) {
  return absl::UnknownError(absl::StrCat(file, ": cannot be written: ", std::strerror(why)));
}

// A device or a pipe, into the place of which nothing can be renamed.
bool IsSpecial(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) && !std::filesystem::is_regular_file(path, error);
}

// Keeps the process from being stopped between a file's first byte and its name.
class Undisturbed {
 public:
  Undisturbed() {
    sigset_t ends;
    sigemptyset(&ends);
    for (const int one : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&ends, one);
    sigprocmask(SIG_BLOCK, &ends, &before_);
  }
  ~Undisturbed() { sigprocmask(SIG_SETMASK, &before_, nullptr); }
  Undisturbed(const Undisturbed&) = delete;
  Undisturbed& operator=(const Undisturbed&) = delete;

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
  // A pipe may keep its writer waiting for ever, and has no half-written file to leave behind.
  std::optional<Undisturbed> undisturbed;
  if (!special) undisturbed.emplace();
  const std::string temporary = special ? file : absl::StrCat(file, ".", getpid(), ".part");
  {
    const int stream = open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    const bool written = stream >= 0 && WriteAll(stream, bytes);
    int why = errno;
    // Some file systems only say here that they are full.
    if (stream >= 0 && close(stream) != 0 && written) {
      why = errno;
      std::filesystem::remove(temporary, error);
      return NotWritten(file, why);
    }
    if (!written) {
      if (!special) std::filesystem::remove(temporary, error);
      return NotWritten(file, why);
    }
  }
  if (special) return absl::OkStatus();
  std::filesystem::rename(temporary, path, error);
  if (error) {
    const int why = error.value();
    std::filesystem::remove(temporary, error);
    return NotWritten(file, why);
  }
  return absl::OkStatus();
}

absl::Status MayWriteFile(const std::string& file) {
  std::error_code error;
  const std::filesystem::path path(file);
  const std::filesystem::path folder = path.has_parent_path() ? path.parent_path() : ".";
  if (!std::filesystem::is_directory(folder, error)) {
    return absl::NotFoundError(absl::StrCat(file, ": there is no folder ", folder.string()));
  }
  if (std::filesystem::is_directory(path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(file, ": is a folder"));
  }
  const std::string written = IsSpecial(path) ? file : folder.string();
  if (access(written.c_str(), W_OK) == 0) return absl::OkStatus();
  return NotWritten(file, errno);
}

absl::Status MayWriteReport(const std::string& file) {
  if (absl::Status may = MayWriteFile(file); !may.ok()) return may;
  std::error_code error;
  if (!std::filesystem::is_regular_file(file, error)) return absl::OkStatus();
  const int first = std::ifstream(file, std::ios::binary).get();
  if (first == std::ifstream::traits_type::eof() || first == '{') return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat(file, ": is no report, and would be replaced"));
}

bool AreOneFile(const std::string& a, const std::string& b) {
  std::error_code error;
  if (a == b || std::filesystem::equivalent(a, b, error)) return true;
  // Neither need be there yet.
  const auto whole = [&error](const std::string& file) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  };
  return whole(a) == whole(b);
}

absl::Status MayWriteInto(const std::string& folder) {
  std::error_code error;
  // What is not there yet is made inside the nearest that is.
  std::filesystem::path there(folder);
  while (!there.empty() && !std::filesystem::exists(there, error)) there = there.parent_path();
  if (there.empty()) there = ".";
  if (!std::filesystem::is_directory(there, error)) {
    return absl::InvalidArgumentError(
        absl::StrCat(folder, ": cannot be written, ", there.string(), " is no folder"));
  }
  if (access(there.c_str(), W_OK | X_OK) == 0) return absl::OkStatus();
  return NotWritten(folder, errno);
}

absl::StatusOr<std::string> ReadFile(const std::string& file) {
  std::error_code error;
  if (std::filesystem::is_directory(file, error)) {
    return absl::NotFoundError(absl::StrCat(file, ": is a folder"));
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

}  // namespace cli
