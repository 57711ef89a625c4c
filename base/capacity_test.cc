#include "base/capacity.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/files.h"

namespace base {
namespace {

// Returns the cores and bytes that a system with these files allows.
std::pair<uint64_t, uint64_t> LimitsWith(const std::string& name,
                                         const std::map<std::string, std::string>& files) {
  const std::string root = testing::TempDir() + "/" + name;
  for (const auto& [path, text] : files) EXPECT_TRUE(WriteFile(root + path, text).ok());
  const Capacity limits = CgroupLimits(root);
  return {limits.cores, limits.memory_bytes};
}

TEST(CapacityTest, TakesTheLowestLimitsOfACgroupAndItsAncestors) {
  EXPECT_EQ(LimitsWith("v2", {{"/proc/self/cgroup", "0::/pod/container\n"},
                              {"/sys/fs/cgroup/pod/cpu.max", "250000 100000\n"},
                              {"/sys/fs/cgroup/pod/memory.max", "9000\n"},
                              {"/sys/fs/cgroup/pod/container/cpu.max", "max 100000\n"},
                              {"/sys/fs/cgroup/pod/container/memory.max", "4000\n"},
                              {"/sys/fs/cgroup/other/memory.max", "1\n"}}),
            std::pair(uint64_t{3}, uint64_t{4000}));
}

TEST(CapacityTest, ReadsVersionOneInAContainerThatSeesOnlyItsOwnCgroup) {
  EXPECT_EQ(
      LimitsWith("v1", {{"/proc/self/cgroup", "4:memory:/docker/a\n2:cpu,cpuacct:/docker/a\n"},
                        {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000\n"},
                        {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
                        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n"}}),
      std::pair(uint64_t{1}, uint64_t{5000}));
}

TEST(CapacityTest, ACgroupNeedNotLimitAnything) {
  const std::pair<uint64_t, uint64_t> unlimited = {UINT64_MAX, UINT64_MAX};
  EXPECT_EQ(LimitsWith("none", {}), unlimited);
  EXPECT_EQ(LimitsWith("free", {{"/proc/self/cgroup", "1:cpu:/\n0::/\n"},
                                {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n"},
                                {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"},
                                {"/sys/fs/cgroup/memory.max", "max\n"}}),
            unlimited);
}

TEST(CapacityTest, MemoryIncludesDescendantsButNoFiles) {
  const std::string root = testing::TempDir() + "/memory";
  for (const auto& [path, text] : std::map<std::string, std::string>{{"1/statm", "900 30 10 1"},
                                                                     {"1/task/2/children", "5 6 "},
                                                                     {"5/statm", "900 7 3 1"},
                                                                     {"8/statm", "900 500 0 1"}})
    EXPECT_TRUE(WriteFile(root + "/proc/" + path, text).ok());
  EXPECT_EQ(MemoryBytesOf(1, root), 24u * sysconf(_SC_PAGESIZE));
}

TEST(CapacityTest, FollowsTheAffinityMask) {
  cpu_set_t before, one;
  ASSERT_EQ(sched_getaffinity(0, sizeof(before), &before), 0);
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof(one), &one), 0);
  EXPECT_EQ(AvailableCapacity().cores, 1u);
  ASSERT_EQ(sched_setaffinity(0, sizeof(before), &before), 0);
}

TEST(CapacityTest, WorkersFitTheCoresAndTheMemory) {
  EXPECT_EQ(WorkersWithin({.cores = 8, .memory_bytes = 10'000}, 100), 8u);
  EXPECT_EQ(WorkersWithin({.cores = 8, .memory_bytes = 350}, 100), 3u);
  EXPECT_EQ(WorkersWithin({.cores = 8, .memory_bytes = 349}, 100), 2u);
  EXPECT_EQ(WorkersWithin({.cores = 8, .memory_bytes = 10}, 100), 1u);
  EXPECT_EQ(WorkersWithin({}, 100), kWorkersMax);
}

}  // namespace
}  // namespace base
