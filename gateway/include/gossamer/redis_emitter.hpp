// Emits to the clients of Socket.IO servers through Redis, from a program that is no server: a cron
// job, a payment service, a game. The servers have the option `redis` (gossamer) or
// @socket.io/redis-adapter.
//
//     const gossamer::redis_emitter io("redis://127.0.0.1:6379");
//     io.to("lobby").emit("news", "from outside", 1);
//     io.in("lobby").sockets_join("hall");
//
// An emitter never changes: methods such as `of`, `to` and `except` return a changed copy. All
// copies share one connection, which is made for the first event, and again if it broke.
//
// Link with gossamer::redis_emitter, which does not contain the server.
//
// Methods that send return the number of servers that have received the message. They cannot tell
// how many clients it reaches.
//
// Runs on: any thread. A call may wait for Redis, at most 5 s. Do not call it in a handler.
// Errors: those of the connection; permission_denied if Redis refuses the password, and
// operation_not_permitted if it refuses the command; read_only_file_system if only a replica was
// found and nobody listens there.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/event.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/result.hpp"
#include "gossamer/selection.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace gossamer {

/// These fields mean the same as a server's options `redis_ca_file` and `redis_parser`.
struct redis_emitter_options {
  std::string ca_file{};
  std::string parser = "msgpack";
};

class redis_emitter {
 public:
  /// `key` must equal the servers' option `redis_key`.
  /// Errors: throws std::invalid_argument for a URL of another form than docs/reference/redis.md
  /// has, an unknown parser, or an unusable CA file.
  explicit redis_emitter(std::string_view url, std::string key = "socket.io",
                         const redis_emitter_options& options = {});

  /// Selects a namespace. The default is `/`.
  [[nodiscard]] redis_emitter of(std::string_view nsp) const;
  /// Adds rooms, or ids of sockets, to the selection. It may be called repeatedly.
  [[nodiscard]] redis_emitter to(const room_names& rooms) const;
  [[nodiscard]] redis_emitter in(const room_names& rooms) const { return to(rooms); }
  [[nodiscard]] redis_emitter except(const room_names& rooms) const;
  [[nodiscard]] redis_emitter volatile_() const;
  [[nodiscard]] redis_emitter compress(bool enabled) const;

  /// Sends an event to the selected sockets.
  template <class... Ts>
  result<std::size_t> emit(std::string_view name, const Ts&... values) const {
    return emit_args(name, make_args(values...));
  }
  template <class Answer, class... Arguments, class... Ts>
  result<std::size_t> emit(const typed_event<Answer, Arguments...>& contract,
                           const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return emit(contract.name, values...);
  }
  /// Works like `emit`, for values that are already converted to `args`.
  result<std::size_t> emit_args(std::string_view name, const args& values) const;

  result<std::size_t> sockets_join(const room_names& rooms) const;
  result<std::size_t> sockets_leave(const room_names& rooms) const;
  /// Disconnects the selected sockets. With `close`, it also closes their connections.
  result<std::size_t> disconnect_sockets(bool close = false) const;

  /// Sends an event to the servers' own handlers, and not to clients.
  template <class... Ts>
  result<std::size_t> server_side_emit(std::string_view name, const Ts&... values) const {
    return server_side_emit_args(name, make_args(values...));
  }
  result<std::size_t> server_side_emit_args(std::string_view name, const args& values) const;

  /// Returns the cause of the last call's error on this connection as a sentence, or an empty text
  /// if that call succeeded.
  [[nodiscard]] std::string last_failure() const;

 private:
  struct connection;
  struct choice;  // The namespace, the rooms and the flags of one emitter.
  redis_emitter(const redis_emitter& original, std::shared_ptr<const choice> new_choice)
      : connection_(original.connection_), choice_(std::move(new_choice)) {}
  std::shared_ptr<connection> connection_;
  std::shared_ptr<const choice> choice_;
};

}  // namespace gossamer
