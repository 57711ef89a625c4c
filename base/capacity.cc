#include "base/capacity.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "base/files.h"

namespace base {
namespace {

// Returns nullopt for "max" and "-1", which mean no limit, and for the text of a missing file.
std::optional<uint64_t> LimitIn(absl::string_view text) {
  uint64_t limit = 0;
  if (!absl::SimpleAtoi(text, &limit)) return std::nullopt;
  return limit;
}

// Lowers `limits` to those in one cgroup's directory, of either version.
void ApplyLimitsIn(const std::filesystem::path& directory, Capacity& limits) {
  const auto read = [&](const char* name) { return ReadFile(directory / name).value_or(""); };
  const std::pair<std::string, std::string> cpu_max = absl::StrSplit(read("cpu.max"), ' ');
  for (const auto& [quota_text, period_text] :
       {cpu_max, std::pair(read("cpu.cfs_quota_us"), read("cpu.cfs_period_us"))}) {
    const std::optional<uint64_t> quota = LimitIn(quota_text);
    const uint64_t period = LimitIn(period_text).value_or(0);
    if (quota && period > 0) limits.cores = std::min(limits.cores, (*quota + period - 1) / period);
  }
  for (const char* name : {"memory.max", "memory.high", "memory.limit_in_bytes"})
    limits.memory_bytes = std::min(limits.memory_bytes, LimitIn(read(name)).value_or(UINT64_MAX));
}

}  // namespace

Capacity CgroupLimits(const std::string& root) {
  Capacity limits;
  const std::string lines = ReadFile(root + "/proc/self/cgroup").value_or("");
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    // "4:memory:/a/b" in version 1, and "0::/a/b" in version 2.
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() < 3) continue;
    // A container may have its own cgroup mounted at the top, so the way down need not exist.
    std::filesystem::path directory = absl::StrCat(root, "/sys/fs/cgroup/", fields[1]);
    ApplyLimitsIn(directory, limits);
    for (const std::filesystem::path& name : std::filesystem::path(fields[2]).relative_path())
      ApplyLimitsIn(directory /= name, limits);
  }
  return limits;
}

Capacity AvailableCapacity() {
  Capacity capacity = CgroupLimits();
  cpu_set_t mask;
  // The call fails on a machine with more cores than the mask has bits.
  if (sched_getaffinity(0, sizeof(mask), &mask) == 0)
    capacity.cores = std::min<uint64_t>(capacity.cores, CPU_COUNT(&mask));
  const auto installed_bytes =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  capacity.memory_bytes = std::min(capacity.memory_bytes, installed_bytes);
  return capacity;
}

uint32_t WorkersWithin(Capacity capacity, uint64_t worker_bytes) {
  const uint64_t parent_bytes = std::min(worker_bytes / 2, capacity.memory_bytes);
  const uint64_t fitting = (capacity.memory_bytes - parent_bytes) / worker_bytes;
  return static_cast<uint32_t>(
      std::clamp<uint64_t>(std::min(capacity.cores, fitting), 1, kWorkersMax));
}

uint64_t MemoryBytesOf(int process, const std::string& root) {
  const auto numbers_in = [](const std::filesystem::path& file) {
    std::ifstream text(file);
    return std::vector<uint64_t>(std::from_range, std::views::istream<uint64_t>(text));
  };
  const std::filesystem::path directory = absl::StrCat(root, "/proc/", process);
  // All pages, the resident ones, and those of them that belong to files. See: proc_pid_statm(5).
  const std::vector<uint64_t> pages = numbers_in(directory / "statm");
  uint64_t bytes = pages.size() < 3 ? 0 : (pages[1] - pages[2]) * sysconf(_SC_PAGESIZE);
  std::error_code has_ended;
  for (std::filesystem::directory_iterator thread(directory / "task", has_ended), end;
       thread != end; thread.increment(has_ended)) {
    for (const uint64_t child : numbers_in(thread->path() / "children"))
      bytes += MemoryBytesOf(static_cast<int>(child), root);
  }
  return bytes;
}

}  // namespace base
