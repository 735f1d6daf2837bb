// Executes the application's broadcasts and commands (join, leave or disconnect for many sockets),
// and carries its messages to and from the applications of other nodes.
//
// Runs on: the child's only lane.
// Limits: see unanswered_requests.hpp for the requests of other nodes that wait for the
// application. While the link is full, the messages of other nodes are dropped, which is reported
// as a gap. An event over `whole_bytes_max` goes to all nodes in parts (event_parts.hpp), and the
// application's later messages wait for that event.
#pragma once

#include "gateway/program/npm_child/app_sockets.hpp"
#include "gateway/program/npm_child/event_parts.hpp"
#include "gateway/program/npm_child/unanswered_requests.hpp"
#include "gossamer/server.hpp"

#include <functional>

namespace gossamer::npm_child {

class app_cluster {
 public:
  static constexpr std::size_t whole_bytes_max = 8U << 20U;

  /// Must be constructed before the node joins its cluster. Runs on: any thread.
  app_cluster(app_link& link, server& io, app_sockets& sockets, event_parts& parts,
              std::string server_name);

  void execute(from_app::broadcast& message);
  void execute(from_app::command& message);
  void execute(from_app::ask_clients& message);
  void execute(const from_app::tell_peers& message);
  void execute(const from_app::answer_peer& message);
  /// Sends more parts of the unfinished large event. Returns false if parts must wait for space.
  [[nodiscard]] bool finish_event();
  /// Stops passing on other nodes' messages, and gives their waiting requests empty answers. It is
  /// called when the application has gone or serves no clients.
  void end_all();

 private:
  using answer_function = std::function<void(result<args>)>;

  [[nodiscard]] bool is_alone() const {
    return server_.nodes == nullptr || server_.nodes->is_alone();
  }
  [[nodiscard]] bool needs_parts(const text_list& frames) const;
  /// Prepares to send the frames in parts. `finish_event` sends the parts, and then calls `send`
  /// with the key that identifies them.
  void begin_event(const text_list& frames, std::function<void(std::uint64_t)> send);
  void send_part(std::uint32_t index);
  void receive_part(const args& message);
  /// Sends a broadcast that names more rooms than a cluster message may. The whole broadcast
  /// travels in parts, and each node executes it for its own sockets.
  void broadcast_as_local(from_app::broadcast message);
  void receive_broadcast(const args& message);
  /// In the next three functions, `key` identifies frames that have gone ahead in parts, or is 0.
  void broadcast(from_app::broadcast& message, std::uint64_t key);
  void ask_clients(from_app::ask_clients& message, std::uint64_t key);
  void tell_peers(const from_app::tell_peers& message, std::uint64_t key);
  void receive(const args& message, const answer_function& answer);
  void note_refusal(const error_code& error) const;

  struct large_event {
    std::uint64_t key = 0;
    std::string joined;
    std::function<void(std::uint64_t)> send;
    std::uint32_t next_index = 0;
  };

  app_link& link_;
  server& io_;
  detail::server_core& server_;
  app_sockets& sockets_;
  event_parts& parts_;
  const std::string server_name_;
  std::optional<large_event> unfinished_;
  bool has_ended_ = false;
  unanswered_requests<answer_function> unanswered_;
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::npm_child
