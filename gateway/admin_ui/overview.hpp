// The cluster as the admins of one node see it: turns the nodes' reports into events of the UI.
//
// Each report is complete, so a lost one, a crash or a session that moves needs no repair.
//
// Pure. Times are milliseconds since 1970. Limits: `sockets_max` sockets.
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

/// The most that each list may give, so that together they give about `total`.
[[nodiscard]] std::size_t equal_share(std::vector<std::size_t> sizes, std::size_t total);
/// `2026-01-31T12:00:00.000Z`
[[nodiscard]] std::string iso_time(std::uint64_t time_ms);

struct ui_event {
  std::string_view name;
  boost::json::array arguments;
};

class overview {
 public:
  /// The sockets of a node are dropped after so many rounds without a report.
  static constexpr int silent_rounds_max = 5;

  explicit overview(std::size_t sockets_max) : sockets_max_(sockets_max) {}

  /// Begins a round with the nodes that there are now, of which this one is the first.
  [[nodiscard]] std::map<node_id, report_request> begin_round(const std::vector<node_id>& nodes);
  /// Returns the node's statistics and traces.
  [[nodiscard]] std::vector<ui_event> on_report(const node_id& sender, node_report report,
                                                std::uint64_t now);
  /// What has changed in the lists since the last call.
  [[nodiscard]] std::vector<ui_event> changes(std::uint64_t now);
  [[nodiscard]] ui_event all_sockets() const;
  /// Replaces aliases by the real names, and returns a node with the namespace, at best this one.
  [[nodiscard]] std::optional<node_id> resolve(admin_command& command) const;

 private:
  using socket_key = std::pair<std::string, std::string>;  // the namespace and the id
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
  std::map<socket_key, std::string> reasons_;  // of listed sockets that have disconnected
};

}  // namespace gossamer::admin_ui
