// What Socket.IO servers and emitters write into Redis, in all the forms that exist.
//
//     events      [uid, {type, data, nsp}, {rooms, except, flags}]    without uid: very old
//     requests    {type, uid, requestId, opts, rooms, ...}
//     responses   {requestId, ...}
//
// Events, broadcasts with acks and what has binaries are in the `format`; the rest is JSON.
//
// It reads the emitters of Node 0.1 to 5 and of Ruby, PHP, Python and Go, and the adapters from 6.0
// on. What it writes is what @socket.io/redis-adapter 8 writes. Adapters up to 5 use the same
// numbers for other requests: they are recognised, and refused.
//
// Pure. Any thread.
// Errors: bytes that are none of this give nothing. They never cost more memory than they have.
#pragma once

#include "gossamer/selection.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/message.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::redis {

/// What the option `parser` of adapters and emitters writes.
enum class format : std::uint8_t { msgpack, json };
[[nodiscard]] std::optional<format> format_named(std::string_view name);
/// A message of the functions below in that format. Empty if it is beyond the limits of depth or
/// binaries for JSON; do not send that.
[[nodiscard]] std::string in_format(format target_format, std::string message);
/// Adapters and emitters take an empty `key` for none.
[[nodiscard]] std::string key_or_default(std::string key);

struct heard_event {
  std::string uid = "emitter";
  cluster::event_image image;
  cluster::selection receivers;
};
/// Here and in `read_request`, the name of a room that is a number begins with `number_prefix`.
[[nodiscard]] std::optional<heard_event> read_event(std::string_view payload,
                                                    std::string_view number_prefix = {});
[[nodiscard]] std::string event_text(std::string_view uid, const cluster::event_image& image,
                                     const cluster::selection& receivers);

/// As @socket.io/redis-emitter 5 writes it, byte for byte, but see `packed_writer::rooms`. `flags`
/// in the order of their calls.
[[nodiscard]] std::string emitter_text(const cluster::event_image& image,
                                       const cluster::selection& receivers,
                                       const std::vector<std::pair<std::string, bool>>& flags);

enum class request_type : std::uint8_t {
  sockets = 0,
  all_rooms = 1,
  join = 2,
  leave = 3,
  disconnect = 4,
  fetch = 5,
  server_emit = 6,
  broadcast = 7,
  client_count = 8,  // these two are responses
  ack = 9,
};

/// A request, or what a request needs.
struct request {
  request_type type{};
  std::string uid{};
  std::string id{};  // empty: no answer is expected
  cluster::selection selection{};
  std::vector<std::string> rooms{};  // to join or leave
  bool close = false;
  cluster::event_image event{};
  milliseconds timeout{0};
};
struct heard_request {
  std::optional<request> content;
  bool is_of_old_adapter = false;  // up to 5.x, with other numbers
};
[[nodiscard]] heard_request read_request(std::string_view payload,
                                         std::string_view number_prefix = {});
/// Without a uid it is that of an emitter. Empty if its values are too deep; do not send that.
[[nodiscard]] std::string request_text(const request& message);

struct response {
  std::string id{};
  std::optional<request_type> type{};            // server_emit, client_count, ack, or none
  std::vector<std::string> rooms{};              // for all_rooms
  std::vector<cluster::found_socket> sockets{};  // for fetch; with ids only for sockets
  std::uint32_t count = 0;                       // for client_count
  bytes json{};                                  // for server_emit and ack: an array with a value
  std::vector<bytes> attachments{};
};
[[nodiscard]] std::optional<response> read_response(std::string_view payload);
/// `query_type` is the type of the request. Empty as `request_text` is.
[[nodiscard]] std::string response_text(const response& message, request_type query_type);

}  // namespace gossamer::redis
