// Finds how many worker processes this process may usefully run.
//
// See: https://docs.kernel.org/admin-guide/cgroup-v2.html, and cgroups(7) for version 1.

#ifndef BASE_CAPACITY_H_
#define BASE_CAPACITY_H_

#include <cstdint>
#include <string>

namespace base {

// The largest value of --parallel.
inline constexpr uint32_t kWorkersMax = 64;

struct Capacity {
  uint64_t cores = UINT64_MAX;
  uint64_t memory_bytes = UINT64_MAX;
};

// Returns the lowest limits of this process's cgroups and of their ancestors. A part of a core
// counts as a core. `root` precedes /proc and /sys in the paths.
Capacity CgroupLimits(const std::string& root = "");

// Returns those limits, lowered to the cores of the affinity mask and to the machine's memory.
Capacity AvailableCapacity();

// Returns one worker for each core, but only as many as fit into the memory beside their parent,
// which counts as half a worker. The result is from 1 to kWorkersMax.
uint32_t WorkersWithin(Capacity capacity, uint64_t worker_bytes);

// Returns the anonymous memory of a process and its descendants. `root` is as for CgroupLimits.
uint64_t MemoryBytesOf(int process, const std::string& root = "");

}  // namespace base

#endif  // BASE_CAPACITY_H_
