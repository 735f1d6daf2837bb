// Reads /proc for Prometheus' standard `process_*` metrics.
#include "gateway/ops/process_stats.hpp"

#include "runtime/base/small_file.hpp"

#include <charconv>
#include <dirent.h>
#include <fstream>
#include <memory>
#include <string>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace gossamer::ops {
namespace {

// Returns when the machine started, in seconds since 1970.
double boot_time() {
  std::ifstream file("/proc/stat");
  for (std::string word; file >> word;) {
    std::uint64_t seconds = 0;
    if (word == "btime" && file >> seconds) return static_cast<double>(seconds);
  }
  return 0;
}

// Newer kernels give the count as the size of the folder. On older kernels the entries are counted.
std::uint64_t count_open_fds() {
  struct stat status{};
  if (::stat("/proc/self/fd", &status) == 0 && status.st_size > 0) {
    return static_cast<std::uint64_t>(status.st_size);
  }
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(::opendir("/proc/self/fd"), &::closedir);
  if (folder == nullptr) return 0;
  std::uint64_t count = 0;
  while (const auto* entry = ::readdir(folder.get())) {
    if (entry->d_name[0] != '.') ++count;
  }
  return count - 1;  // The descriptor of opendir() does not count.
}

}  // namespace

std::optional<proc_stat> parse_proc_stat(std::string_view line) {
  const auto name_end = line.rfind(')');
  if (name_end == std::string_view::npos) return std::nullopt;
  std::vector<std::string_view> fields;  // The list begins with the line's third field.
  for (auto rest = line.substr(name_end + 1); !rest.empty();) {
    const auto begin = rest.find_first_not_of(" \n");
    if (begin == std::string_view::npos) break;
    rest.remove_prefix(begin);
    fields.push_back(rest.substr(0, rest.find_first_of(" \n")));
    rest.remove_prefix(fields.back().size());
  }
  constexpr std::size_t last = 24;
  if (fields.size() <= last - 3) return std::nullopt;
  bool is_valid = true;
  const auto number = [&](std::size_t field) {  // `field` counts from 1, as in proc(5).
    const auto text = fields[field - 3];
    std::uint64_t value = 0;
    is_valid = is_valid &&
               std::from_chars(text.data(), text.data() + text.size(), value).ec == std::errc();
    return value;
  };
  const proc_stat usage{number(14), number(15), number(22), number(23), number(24)};
  return is_valid ? std::optional(usage) : std::nullopt;
}

process_stats read_process_stats() {
  process_stats stats;
  const auto ticks_per_second = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto line = read_whole_file("/proc/self/stat");
  if (const auto usage = line ? parse_proc_stat(*line) : std::nullopt) {
    stats.cpu_seconds =
        static_cast<double>(usage->user_ticks + usage->system_ticks) / ticks_per_second;
    stats.start_time_seconds =
        boot_time() + static_cast<double>(usage->start_ticks) / ticks_per_second;
    stats.virtual_bytes = usage->virtual_bytes;
    stats.resident_bytes =
        usage->resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  }
  stats.open_fds = count_open_fds();
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) stats.fds_max = limit.rlim_cur;
  return stats;
}

}  // namespace gossamer::ops
