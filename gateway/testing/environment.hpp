// Implements `testing::world`: it holds the virtual clock, the servers and the clients'
// connections. It runs the servers' lanes one after the other, without threads.
//
// Runs on: the test's thread.
#pragma once

#include "gateway/testing/memory_network.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/manual_clock.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::testing::detail {

class wire;

class environment : public std::enable_shared_from_this<environment> {
 public:
  /// Returns the lanes of a server, or null after they have ended.
  using lanes_of = std::function<lane_group*()>;

  /// Returns the options for the lanes of a new server.
  [[nodiscard]] lane_options lanes(std::size_t count);
  [[nodiscard]] time_point now() const { return clock_->now(); }

  void add(const void* server, lanes_of lanes) { servers_.push_back({server, std::move(lanes)}); }
  [[nodiscard]] memory_network& network() const { return *network_; }
  /// Forgets a server, and breaks the connections to it that are still open.
  void remove(const void* server);
  void add(std::shared_ptr<wire> connection) { wires_.push_back(std::move(connection)); }

  void run();
  void advance(duration interval);

 private:
  struct server_entry {
    const void* server;
    lanes_of lanes;
  };
  [[nodiscard]] std::vector<lane_group*> groups() const;
  [[nodiscard]] bool step();
  [[nodiscard]] bool run_nodes_for(const lane_group& waiting);

  const std::shared_ptr<manual_clock> clock_ = std::make_shared<manual_clock>();
  std::vector<server_entry> servers_;
  std::vector<std::shared_ptr<wire>> wires_;
  const std::shared_ptr<memory_network> network_ = std::make_shared<memory_network>();
  int idle_waits_ = 0;  // The calls of `run_nodes_for` since a node last sent something.
  std::uint64_t last_seed_ = 0;
  bool running_ = false;
};

}  // namespace gossamer::testing::detail
