// The application's operations on many sockets, and its messages to and from the applications of
// other nodes.
//
// Runs on: its lane.
// Limits: `unanswered_max` requests of other nodes wait for the application; beyond that the oldest
// fails. While the link is full, their messages are dropped, which is a gap. An event over
// `whole_bytes_max` goes to all nodes in parts, and the application's later messages wait for it.
#pragma once

#include "gateway/program/npm_child/app_sockets.hpp"
#include "gateway/program/npm_child/event_parts.hpp"
#include "gossamer/server.hpp"

#include <functional>
#include <map>

namespace gossamer::npm_child {

class app_cluster {
 public:
  static constexpr std::size_t unanswered_max = 65'536;
  static constexpr std::size_t whole_bytes_max = 8U << 20U;

  /// Call it before the node joins its cluster. Runs on: any thread.
  app_cluster(app_link& link, server& io, app_sockets& sockets, event_parts& parts,
              std::string server_name);

  void execute(from_app::broadcast& message);
  void execute(from_app::command& message);
  void execute(from_app::ask_clients& message);
  void execute(const from_app::tell_peers& message);
  void execute(const from_app::answer_peer& message);
  /// Sends more parts of a large event. False if some must wait for space.
  [[nodiscard]] bool finish_event();
  /// The application has gone or has no clients, so it gets no more messages of other nodes.
  void end_all();

 private:
  using answer_function = std::function<void(result<args>)>;

  [[nodiscard]] bool is_alone() const {
    return server_.nodes == nullptr || server_.nodes->is_alone();
  }
  [[nodiscard]] bool do_peers_take_parts() const;
  [[nodiscard]] bool needs_parts(const text_list& frames) const;
  /// Calls `send(key)` when the frames have gone ahead in parts.
  void begin_event(const text_list& frames, std::function<void(std::uint64_t)> send);
  void send_part(std::uint32_t index);
  void receive_part(const args& message);
  /// For a broadcast that names more rooms than a message can. Each node then sends it by itself.
  void broadcast_as_local(from_app::broadcast message);
  void receive_broadcast(const args& message);
  /// In these three, `key` is 0 unless the frames have gone ahead.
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
  std::map<std::uint64_t, answer_function> unanswered_;
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::npm_child
