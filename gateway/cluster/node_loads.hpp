// Which node a new client should connect to, from what the nodes report about themselves.
//
// Of two nodes at random it names the one with fewer clients, and counts that client until the
// node's next report. Always naming the emptiest would overload it, since all nodes answer at once
// from the same reports.
//
// Pure.
// Limits: one entry for each node that has reported within `report_lasts`.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace gossamer::detail {

struct load_report {
  std::string url;
  std::uint64_t sessions = 0;
  bool ready = false;
};

class node_loads {
 public:
  static constexpr milliseconds report_interval{500};
  static constexpr milliseconds report_lasts{2'000};

  void hear(const std::string& node, load_report report, time_point now);
  /// Empty if no node is ready. `is_reachable` is asked for the name of each one that is.
  [[nodiscard]] std::optional<std::string> assign(
      time_point now, std::uint64_t random,
      const std::function<bool(const std::string&)>& is_reachable);

 private:
  struct entry {
    load_report report;  // its sessions include those assigned since
    time_point reported_at;
  };
  std::map<std::string, entry> nodes_;
};

}  // namespace gossamer::detail
