// Turns the commands of one server into calls of its node: changes of rooms, events, requests and
// services. `node_port` decides when a command runs. The executor withdraws the server's requests
// and services from the node when the server ends.
//
// Runs on: the service lane.
#pragma once

#include "runtime/directory/room_directory.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/node/backpressure.hpp"
#include "runtime/node/port_command.hpp"
#include "runtime/node/port_scope.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace gossamer::node {

class cluster_node;

class command_executor {
 public:
  /// All arguments must outlive the executor.
  command_executor(lane& service, const port_scope& scope, backpressure& pressure)
      : service_(service), scope_(scope), pressure_(pressure) {}

  /// Connects the executor to its node, which all functions except `close` need.
  void open(cluster_node& node) { node_ = &node; }
  /// Withdraws the server's requests and services, and forgets the node.
  void close();
  /// Withdraws the server's requests and services, and ignores new ones. Messages are still sent.
  void end_server();

  // In a command with a `caller`, `requester::owner` must be the address of this executor.
  void execute(const commands::socket_change& change);
  void execute(const commands::room_change& change);
  void execute(commands::publication_wait& waiter);
  void execute(commands::outgoing_message& outgoing);
  void execute(commands::request& query);
  void execute(commands::request_with_acks& query);
  void execute(commands::service_change& change);
  void execute(const commands::service_message& outgoing);

  /// Sends a message to these nodes. Returns false, and logs that, if it cannot be encoded.
  bool transmit(std::span<const node_id> targets, const cluster::message& content,
                cluster::priority urgency);
  /// Changes a count of sockets that this node publishes. The change happened `age` ago.
  void change_count(std::uint64_t key, std::int32_t delta, duration age,
                    directory::count_readers readers);

 private:
  void withdraw();
  void log_unsent(error_code error);
  /// Returns a requester that logs the limit of an outcome before `caller` gets it.
  template <class Outcome>
  [[nodiscard]] cluster::requester<Outcome> logging_limits(cluster::requester<Outcome> caller);

  lane& service_;
  const port_scope& scope_;
  backpressure& pressure_;
  cluster_node* node_ = nullptr;
  std::vector<std::string> services_;  // The names of the services that the server offers.
  bool has_ended_ = false;             // True after `end_server`.
  const std::shared_ptr<log_limiter> log_limiter_ = std::make_shared<log_limiter>();
};

}  // namespace gossamer::node
