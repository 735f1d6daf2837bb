// The application's operations on many sockets, and its messages to and from the applications of
// other nodes.
//
// Runs on: its lane.
// Limits: `unanswered_max` requests of other nodes wait for the application; beyond that the oldest
// fails. While the link is full, their messages are dropped, which is a gap.
#pragma once

#include "gateway/program/bridge/app_sockets.hpp"

#include <functional>
#include <map>

namespace gossamer::bridge {

class app_cluster {
 public:
  static constexpr std::size_t unanswered_max = 65'536;

  /// Call it before the node joins its cluster. Runs on: any thread.
  app_cluster(app_link& link, detail::server_core& server, app_sockets& sockets);

  void execute(from_app::broadcast& m);
  void execute(from_app::command& m);
  void execute(from_app::ask_clients& m);
  void execute(const from_app::tell_peers& m);
  void execute(const from_app::answer_peer& m);
  /// The application has gone, so no other node must wait for its answers.
  void end_all();

 private:
  using answer_function = std::function<void(result<args>)>;

  [[nodiscard]] bool is_alone() const {
    return server_.nodes == nullptr || server_.nodes->is_alone();
  }
  void receive(const args& message, const answer_function& answer);
  void note_refusal(const error_code& why) const;

  app_link& link_;
  detail::server_core& server_;
  app_sockets& sockets_;
  std::map<std::uint64_t, answer_function> unanswered_;
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::bridge
