// The Socket.IO side of one Engine.IO session: decodes packets and tracks the client's sockets.
//
// A client is in one or more namespaces, with one socket in each. All its sockets live on the
// session's lane. join_procedure.hpp describes how a client joins a namespace.
//
// As in Node, these faults close the whole connection: a packet that does not decode, a CONNECT for
// a namespace that the client has joined, any packet for a namespace that the client has not joined
// yet, and no namespace joined in time. Unlike in Node, packets for a namespace from which the
// server has just disconnected the client are dropped and counted: the client could not know.
//
// A client of Engine.IO revision 3 speaks protocol 4. It is in `/` without asking. The query in a
// namespace's name is its auth. It gets no id, and a refusal carries only its data. Its sockets are
// named after the session: `<session id>`, or `<namespace>#<session id>`.
//
// Runs on: its lane.
// Limits: namespaces_per_client_max; over it, the answer is CONNECT_ERROR. While the client has too
// much unfinished work (table/work_budget.hpp), its events are answered with `overloaded`. A
// CONNECT or an event without an ack then closes the connection. Acks and DISCONNECTs are always
// handled.
#pragma once

#include "actors/client/acceptor.hpp"
#include "actors/ports/heartbeat_listener.hpp"
#include "actors/socketio/decoder.hpp"
#include "actors/socketio/encode.hpp"
#include "actors/table/socket_core.hpp"
#include "gossamer/parser.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace gossamer::detail {

class client_core final : public gossamer::client, public socket_owner, public heartbeat_listener {
 public:
  client_core(acceptor& owner, engine_session& session);
  ~client_core() override;
  /// Joins `/` for a client of Engine.IO revision 3, which does not ask for it.
  void connect_main();

  void on_text(std::string_view message) override;
  void on_binary(bytes message) override;
  void on_close(disconnect_reason reason) override;
  [[nodiscard]] std::size_t pending_input_bytes() const override;
  [[nodiscard]] std::size_t room_bytes() const override;
  void on_ping() override;
  void on_pong() override;
  void on_stop() override;

  void disconnect(socket_core& socket, bool close) override;
  void replace() override;
  /// Closes the connection, because other clients need the memory of its unfinished packet.
  void evict();
  /// Returns what counts the client's unfinished work, for `work_scope`.
  [[nodiscard]] std::shared_ptr<work_holder> holder_of_work();

 private:
  struct pending_join;
  struct join_guard;
  struct left_namespace;
  struct cold_state;
  /// One namespace that the client has joined, or is joining while `pending` is set.
  struct entry {
    socket_core* socket = nullptr;  // Null until the join reaches the middleware or is admitted.
    std::unique_ptr<pending_join> pending;
    [[nodiscard]] bool is_used() const { return socket != nullptr || pending != nullptr; }
  };

  [[nodiscard]] server_core& server() const { return acceptor_.server(); }

  // -- packets
  /// Decodes a message with a parser other than the default parser.
  template <class Decode, class Message>
  [[nodiscard]] result<std::optional<socketio::packet>> decode_with(Decode decode,
                                                                    const Message& message);
  void on_decoded(result<std::optional<socketio::packet>> packet);
  /// Tells the acceptor the size of the decoder's incomplete packet, if that size has changed.
  void hold_unfinished(std::size_t bytes_before);
  [[nodiscard]] socketio::decoder_options decoder_limits() const;
  void handle(socketio::packet& packet);
  void handle_event(socket_core& socket, const socketio::packet& packet);
  /// Returns true if the budget of unfinished work has space for a packet. Logs and counts a
  /// refusal.
  [[nodiscard]] bool may_begin_work(std::size_t size_bytes);
  void notify_recovery(void (recovery::*notify)(const socket_core&));
  /// Logs why the client's input is refused, and closes the connection.
  void fail(const error_code& error);
  void send(const socketio::frame_set& frames);

  // -- joining
  void handle_connect(std::string_view name, args auth);
  /// Ends a join and its socket without answering the client. Returns the join's state.
  [[nodiscard]] std::unique_ptr<pending_join> cancel_join(entry& joining, disconnect_reason reason);
  /// Takes the next step of a join.
  void proceed(entry& joining);
  void ask_parent(entry& joining);
  void make_child(entry& joining);
  void claim_session(entry& joining);
  void ask_middleware(entry& joining);
  void on_middleware_decision(entry& joining, const admission& decision);
  void begin_socket(entry& joining);
  void join_anew(entry& joining, const std::string& nsp);
  void admit(entry& joining);
  /// Lets the socket continue its earlier session, and sends the missed events and CONNECT. Returns
  /// false if that session is gone or lacks events.
  [[nodiscard]] bool resume(socket_core& socket, const pending_join& join);
  void refuse_join(entry& joining);
  void send_connect(const socket_core& socket);
  void send_refusal(std::string_view nsp, const refusal& rejection);
  /// Gives a new number to the request that a join is about to make.
  [[nodiscard]] static std::uint64_t begin_request(pending_join& join);
  /// Returns the join that waits for the answer to this request, or null if no join waits any more.
  [[nodiscard]] entry* find_waiting(std::uint64_t request_number);

  // -- the namespaces of this client
  [[nodiscard]] std::string_view name_of(const entry& nsp_entry) const;
  [[nodiscard]] entry* find(std::string_view nsp);
  void add(entry joining);
  void erase(entry& removed);
  [[nodiscard]] std::size_t entry_count() const;
  [[nodiscard]] entry& last();
  void forget(const socket_core& socket);
  void remember_left(std::string_view nsp);
  /// Returns true if the server has just disconnected the client from this namespace, so that
  /// packets for it may still be under way.
  [[nodiscard]] bool is_late(std::string_view nsp) const;
  /// Returns the pointer through which later callbacks find this client. The inner pointer is null
  /// once the client is gone.
  [[nodiscard]] std::shared_ptr<client_core*> self();
  /// Returns the state that few clients need, and makes it on first use.
  [[nodiscard]] cold_state& cold();

  acceptor& acceptor_;
  engine_session& session_;
  socketio::decoder decoder_;
  // Nearly all clients are in one namespace. Further namespaces are in `cold_`.
  entry first_;
  std::unique_ptr<cold_state> cold_;
  std::unique_ptr<join_guard> guard_;  // Null once the first namespace is joined.
};

/// Makes the actor of a socket; the lane holds a reference until `release`. Defined in
/// socket_actor_caf.cpp.
[[nodiscard]] socket_core& make_socket_actor(nsp_core& nsp, socket_owner& owner,
                                             engine_session& session);

}  // namespace gossamer::detail
