// Chooses the node to which a new client should connect, from the load that the nodes report.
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
  /// Returns the URL of the chosen node, or nothing if no node is ready and reachable.
  /// `is_reachable` is called with the name of each ready node.
  [[nodiscard]] std::optional<std::string> assign(
      time_point now, std::uint64_t random,
      const std::function<bool(const std::string&)>& is_reachable);

 private:
  struct entry {
    load_report report;  // `sessions` includes the clients that were assigned since the report.
    time_point reported_at;
  };
  std::map<std::string, entry> nodes_;
};

}  // namespace gossamer::detail
