#include "runtime/lanes/cgroup.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <unistd.h>

namespace gossamer {
namespace {

cgroup_limits limits_with(const std::map<std::string, std::string>& files) {
  const std::string root = testing::TempDir() + "cgroup-" + std::to_string(::getpid());
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  }
  const auto found = read_cgroup_limits("self", root);
  std::filesystem::remove_all(root);
  return found;
}

TEST(Cgroup, TakesTheLowestLimitsOfAGroupAndItsAncestors) {
  const auto found =
      limits_with({{"/proc/self/cgroup", "0::/a.slice/b:1.service\n"},
                   {"/proc/self/mountinfo", "35 24 0:30 / /cg rw shared:9 - cgroup2 cgroup2 rw\n"},
                   {"/cg/a.slice/cpu.max", "150000 100000\n"},
                   {"/cg/a.slice/memory.max", "max\n"},
                   {"/cg/a.slice/b:1.service/cpu.max", "max 100000\n"},
                   {"/cg/a.slice/b:1.service/memory.max", "1073741824\n"}});
  EXPECT_EQ(found.cpus, 1.5);
  EXPECT_EQ(found.memory_bytes, 1U << 30U);
}

TEST(Cgroup, ReadsVersionOneInAContainer) {
  const auto found = limits_with(
      {{"/proc/self/cgroup", "4:memory:/docker/x\n3:cpu,cpuacct:/docker/x\n2:cpuset:/\n0::/\n"},
       {"/proc/self/mountinfo",
        "1 2 0:3 /docker/x /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
        "1 2 0:4 /docker/x /cg/memory ro - cgroup cgroup rw,memory\n"},
       {"/cg/cpu/cpu.cfs_quota_us", "50000\n"},
       {"/cg/cpu/cpu.cfs_period_us", "100000\n"},
       {"/cg/memory/memory.limit_in_bytes", "9223372036854771712\n"}});
  EXPECT_EQ(found.cpus, 0.5);
  EXPECT_FALSE(found.memory_bytes);
  EXPECT_FALSE(limits_with({}).cpus);
}

TEST(Cgroup, BoundsTheLanes) {
  EXPECT_EQ((cgroup_limits{}.lanes_for(32)), 32U);
  EXPECT_EQ((cgroup_limits{1.5, {}}.lanes_for(32)), 2U);
  EXPECT_EQ((cgroup_limits{8, {}}.lanes_for(4)), 4U);
  EXPECT_EQ((cgroup_limits{{}, 256U << 20U}.lanes_for(32)), 4U);
  EXPECT_EQ((cgroup_limits{0.1, 1}.lanes_for(0)), 1U);
}

TEST(Cgroup, SharesTheMemoryAmongTheNodesOfASupervisor) {
  const std::size_t whole_bytes = usable_memory_bytes();
  ::setenv("GOSSAMER_INTERNAL_MEMORY_SHARES", "4", 1);
  EXPECT_EQ(usable_memory_bytes(), whole_bytes / 4);
  ::setenv("GOSSAMER_INTERNAL_MEMORY_SHARES", "none", 1);
  EXPECT_EQ(usable_memory_bytes(), whole_bytes);
  ::unsetenv("GOSSAMER_INTERNAL_MEMORY_SHARES");
}

TEST(Cgroup, FitsOnlyDefaultBoundsToTheMemory) {
  const std::size_t whole_bytes = usable_memory_bytes();
  EXPECT_EQ(fitted_to_memory(whole_bytes, whole_bytes, 4), whole_bytes / 4);
  EXPECT_EQ(fitted_to_memory(whole_bytes + 1, whole_bytes, 4), whole_bytes + 1);
  EXPECT_EQ(fitted_to_memory(whole_bytes, whole_bytes, whole_bytes), 8U << 20U);
  EXPECT_EQ(fitted_to_memory(1000, 1000, 4), 1000U);
}

}  // namespace
}  // namespace gossamer
