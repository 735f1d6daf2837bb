// Finds the process's CPU and memory limits in /proc and the cgroup file systems, so that the
// default number of threads and the default bounds fit a container.
#include "runtime/lanes/cgroup.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>
#include <sys/resource.h>
#include <unistd.h>
#include <vector>

namespace gossamer {
namespace {

// Version 1 of control groups writes a number near 2^63 if there is no limit.
constexpr double memory_unlimited = 1e18;

bool lists(const std::string& list, const std::string& item) {
  return ("," + list + ",").contains("," + item + ",");
}

/// Returns the positive numbers at the beginning of a file. It stops at `max` or -1, which mean
/// that there is no limit.
std::vector<double> numbers_in(const std::string& path) {
  std::ifstream file(path);
  std::vector<double> numbers;
  for (double number = 0; file >> number && number > 0;) numbers.push_back(number);
  return numbers;
}

template <class T>
void lower(std::optional<T>& limit, T bound) {
  limit = std::min(limit.value_or(bound), bound);
}

void read_group(const std::string& folder, cgroup_limits& limits) {
  auto quota = numbers_in(folder + "/cpu.max");
  if (quota.empty()) quota = numbers_in(folder + "/cpu.cfs_quota_us");
  if (quota.size() == 1) {
    for (const double period : numbers_in(folder + "/cpu.cfs_period_us")) quota.push_back(period);
  }
  if (quota.size() == 2) lower(limits.cpus, quota[0] / quota[1]);
  for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
    for (const double bytes : numbers_in(folder + name)) {
      if (bytes < memory_unlimited) lower(limits.memory_bytes, static_cast<std::uint64_t>(bytes));
    }
  }
}

/// Reads the group at `path` of a hierarchy, and its ancestors as far as they are mounted.
/// `controller` is empty for version 2.
void read_hierarchy(const std::string& root, const std::string& controller, const std::string& path,
                    cgroup_limits& limits) {
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    // A line has the fields ID PARENT DEVICE ROOT FOLDER ... - TYPE SOURCE OPTIONS.
    std::istringstream words(line);
    const std::vector<std::string> fields(std::istream_iterator<std::string>(words), {});
    if (fields.size() < 10) continue;
    const auto& type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2"
                           : type != "cgroup" || !lists(fields.back(), controller)) {
      continue;
    }
    const std::string mount_root = fields[3] == "/" ? "" : fields[3];
    if (!(path + "/").starts_with(mount_root + "/")) continue;
    const std::string folder = root + fields[4];
    for (auto subpath = path.substr(mount_root.size());; subpath.resize(subpath.rfind('/'))) {
      read_group(folder + subpath, limits);
      if (subpath.empty()) return;
    }
  }
}

}  // namespace

std::size_t cgroup_limits::lanes_for(std::size_t cores) const {
  if (cpus) cores = std::min(cores, static_cast<std::size_t>(std::ceil(*cpus)));
  if (memory_bytes) cores = std::min<std::size_t>(cores, *memory_bytes / lane_memory_bytes);
  return std::max<std::size_t>(cores, 1);
}

cgroup_limits read_cgroup_limits(const std::string& pid, const std::string& root) {
  cgroup_limits limits;
  std::ifstream groups(root + "/proc/" + pid + "/cgroup");
  for (std::string id, controllers, path; std::getline(groups, id, ':') &&
                                          std::getline(groups, controllers, ':') &&
                                          std::getline(groups, path);) {
    if (controllers.empty()) read_hierarchy(root, "", path, limits);
    for (const char* controller : {"cpu", "memory"}) {
      if (lists(controllers, controller)) read_hierarchy(root, controller, path, limits);
    }
  }
  return limits;
}

// The two resource limits count address space, which includes the threads' whole stacks and what
// the allocator keeps for each thread. The other half is for those.
std::size_t usable_memory_bytes() {
  auto bytes = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  bytes = std::min(bytes, read_cgroup_limits().memory_bytes.value_or(bytes));
  if (const char* const share_count = ::secure_getenv("GOSSAMER_INTERNAL_MEMORY_SHARES"))
    bytes /= std::max(std::strtoull(share_count, nullptr, 10), 1ULL);
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS}) {
    if (rlimit limit{}; ::getrlimit(resource, &limit) == 0)
      bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur / 2);
  }
  return bytes;
}

std::size_t fitted_to_memory(std::size_t bound_bytes, std::size_t default_bytes,
                             std::size_t part_count) {
  constexpr std::size_t bytes_min = 8U << 20U;
  if (bound_bytes != default_bytes) return bound_bytes;
  return std::min(bound_bytes, std::max(usable_memory_bytes() / part_count, bytes_min));
}

}  // namespace gossamer
