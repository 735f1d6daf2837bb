// Keeps the state of the cluster that one node shows in the Admin UI, and turns the nodes' reports
// into events for the UI. In each round, every node is asked for one report.
//
// Each report is complete, so a lost report, a crash or a session that moves needs no repair.
//
// Pure. Times are milliseconds since 1970. Limits: the UI lists at most `sockets_max` sockets.
#pragma once

#include "gateway/admin_ui/messages.hpp"
#include "gossamer/ids.hpp"

#include <boost/json/value.hpp>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::admin_ui {

/// Returns how many items to take at most from each list, so that lists of these sizes give about
/// `total` items together.
[[nodiscard]] std::size_t equal_share(std::vector<std::size_t> sizes, std::size_t total);
/// Formats a time as `2026-01-31T12:00:00.000Z`.
[[nodiscard]] std::string iso_time(std::uint64_t time_ms);

struct ui_event {
  std::string_view name;
  boost::json::array arguments;
};

class overview {
 public:
  /// The number of rounds without a report after which a node's sockets are no longer listed.
  static constexpr int silent_rounds_max = 5;

  explicit overview(std::size_t sockets_max) : sockets_max_(sockets_max) {}

  /// Returns the request to send to each node. `nodes` are all current nodes, with this node first.
  [[nodiscard]] std::map<node_id, report_request> begin_round(const std::vector<node_id>& nodes);
  /// Stores the report, and returns the UI's events for the sender's statistics and traces.
  [[nodiscard]] std::vector<ui_event> on_report(const node_id& sender, node_report report,
                                                std::uint64_t now);
  /// Returns the UI's events for the listed sockets and rooms that changed since the last call.
  [[nodiscard]] std::vector<ui_event> changes(std::uint64_t now);
  [[nodiscard]] ui_event all_sockets() const;
  /// Replaces the aliases that the UI shows for secret names by the real names. Returns a node that
  /// has the command's namespace, preferably this node, or nothing if no node has it.
  [[nodiscard]] std::optional<node_id> resolve(admin_command& command) const;

 private:
  using socket_key = std::pair<std::string, std::string>;  // The namespace and the socket's id.
  struct node_state {
    std::optional<node_report> last_report;
    int silent_rounds = 0;
    std::size_t most_namespaces = 0;
  };
  [[nodiscard]] std::string server_id(const node_id& owner, const node_report& report) const;
  [[nodiscard]] std::string display_name(std::string_view name) const;
  [[nodiscard]] boost::json::object json_of(const listed_socket& socket) const;
  void add_changes(const listed_socket& before, const listed_socket& after, const std::string& time,
                   std::vector<ui_event>& events) const;

  std::size_t sockets_max_;
  node_id self_;
  bool has_secret_ids_ = false;
  std::map<node_id, node_state> nodes_;
  std::map<socket_key, listed_socket> listed_;
  /// The disconnect reasons of sockets that are still listed.
  std::map<socket_key, std::string> reasons_;
};

}  // namespace gossamer::admin_ui
