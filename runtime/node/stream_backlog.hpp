// Clients' requests and WebSocket data, or answers to queries, on their way to one node's link.
//
// They may take only a share of the link's queue, so that a large transfer cannot crowd out the
// broadcasts of others. The rest waits here, in order.
//
// Pure. Limits: none here. See `cluster::session_channel::backlog_for`.
#pragma once

#include "runtime/cluster/message.hpp"
#include "runtime/cluster/outgoing_link.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::node {

class stream_backlog {
 public:
  static constexpr std::size_t share_bytes = 2U << 20U;

  [[nodiscard]] static std::size_t bytes_of(const cluster::message& message) {
    const auto data_bytes = [](const auto& body) -> std::size_t {
      if constexpr (requires { body.body.size(); }) return body.body.size();
      if constexpr (requires { body.payload.size(); }) return body.payload.size();
      if constexpr (requires { body.groups.size(); }) {
        std::size_t sum = 0;
        for (const auto& frame : body.frames) sum += sizeof frame + frame.content.size();
        for (const auto& group : body.groups)
          sum += 4 * group.frames.size() + 8 * group.streams.size();
        return sum;
      }
      if constexpr (requires { body.attachments; }) {
        std::size_t sum = body.json.size();
        for (const auto& attachment : body.attachments) sum += attachment.size();
        return sum;
      }
      if constexpr (requires { body.sockets; }) {
        std::size_t sum = 0;
        for (const auto& socket : body.sockets)
          sum += sizeof socket + socket.data_json.size() + socket.handshake_json.size() +
                 bytes_of(socket.rooms);
        return sum;
      }
      if constexpr (std::is_same_v<decltype(body), const cluster::rooms_found&>)
        return bytes_of(body.rooms);
      return 0;
    };
    return sizeof message + std::visit(data_bytes, message);
  }

  void push(cluster::message message) {
    bytes_ += bytes_of(message);
    waiting_.push_back(std::move(message));
  }

  /// Gives messages to `send`, which puts them into the queue of `link`. Returns their bytes.
  template <class Send>
  std::size_t drain(const cluster::outgoing_link& link, Send send) {
    if (link.queued_count() == 0 || link.next() >= last_) in_link_ = 0;
    const std::size_t before = bytes_;
    while (!waiting_.empty() && in_link_ < share_bytes) {
      send(waiting_.front());
      const std::size_t size = bytes_of(waiting_.front());
      waiting_.pop_front();
      bytes_ -= size;
      in_link_ += size;
      last_ = link.end();
    }
    return before - bytes_;
  }

  [[nodiscard]] std::size_t size_bytes() const { return bytes_; }

 private:
  [[nodiscard]] static std::size_t bytes_of(const std::vector<std::string>& rooms) {
    std::size_t sum = 0;
    for (const auto& room : rooms) sum += sizeof(std::string) + room.size();
    return sum;
  }

  std::deque<cluster::message> waiting_;
  std::size_t bytes_ = 0;
  std::size_t in_link_ = 0;  // At most this many bytes of the backlog are in the link's queue.
  std::uint64_t last_ = 0;   // Those bytes are sent when the link has reached this message number.
};

}  // namespace gossamer::node
