// The Socket.IO client of the test kit. A `client_core` is one socket, and a `wire` is its
// in-memory connection. After each action, `wire::run` lets the server react before the call
// returns.
#include "gateway/testing/client_core.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <utility>

namespace gossamer::testing {
namespace detail {
namespace {

boost::json::value parsed(std::string_view json) {
  boost::system::error_code error;
  auto tree = boost::json::parse(json, error);
  return error ? boost::json::value() : tree;
}

std::string member(const boost::json::value& tree, std::string_view name) {
  const auto* object = tree.if_object();
  const auto* field = object == nullptr ? nullptr : object->if_contains(name);
  const auto* text = field == nullptr ? nullptr : field->if_string();
  return text == nullptr ? std::string() : std::string(*text);
}

}  // namespace

wire& client_core::connected_wire() const {
  const auto current_wire = wire_.lock();
  if (current_wire == nullptr || !connected) fail("the client is not connected to " + nsp_);
  return *current_wire;
}

socketio::packet_address client_core::address() const {
  const auto current_wire = wire_.lock();
  return {std::string_view(nsp_), current_wire == nullptr ? nullptr : current_wire->parser()};
}

void client_core::join() {
  auto payload = auth_;
  if (!pid_.empty()) {
    if (!payload.is_object()) payload = boost::json::object();
    payload.as_object()["pid"] = pid_;
    if (!offset_.empty()) payload.as_object()["offset"] = offset_;
  }
  const auto json = payload.is_null() ? std::string() : boost::json::serialize(payload);
  wire_.lock()->send(socketio::encode_packet(socketio::packet_type::connect, address(), {}, json));
}

void client_core::on_packet(const socketio::packet& packet) {
  using socketio::packet_type;
  switch (packet.type) {
    case packet_type::connect: return on_connect(packet.payload);
    case packet_type::disconnect: return on_end("io server disconnect");
    case packet_type::event: return on_event(packet);
    case packet_type::connect_error: return on_refusal(packet.payload);
    case packet_type::ack: break;
  }
  const auto number = packet.id ? packet.id->exact() : std::nullopt;
  const auto entry = number ? answers.find(*number) : answers.end();
  if (entry == answers.end()) return;
  if (const auto state = entry->second.lock()) state->arguments = packet.args.keep();
  answers.erase(entry);
}

void client_core::on_connect(std::string_view payload) {
  const auto fields = parsed(payload);
  const auto pid = member(fields, "pid");
  recovered = !pid.empty() && pid == pid_;
  pid_ = pid;
  id = member(fields, "sid");
  connected = true;
  refusal.reset();
  disconnect_reason.reset();
}

void client_core::on_refusal(std::string_view payload) {
  const auto fields = parsed(payload);
  const auto* object = fields.if_object();
  const auto* data = object == nullptr ? nullptr : object->if_contains("data");
  refusal = connect_refusal{member(fields, "message"), data == nullptr ? nullptr : *data};
}

// Passes an event to the test's handler, or queues it. With connection state recovery (`pid_` is
// set), the event's last argument is the offset from which a reconnect continues.
void client_core::on_event(const socketio::packet& packet) {
  event incoming;
  incoming.name = packet.name();
  incoming.arguments = packet.args.keep();
  incoming.id_ = packet.id;
  incoming.client_ = weak_from_this();
  if (!pid_.empty() && !incoming.arguments.empty()) {
    const auto last = incoming.arguments.at(incoming.arguments.size() - 1);
    if (last.is_string()) offset_ = std::string(last.as_string());
  }
  const auto handler = handlers.find(incoming.name);
  if (handler == handlers.end()) return events.push_back(std::move(incoming));
  const auto call = handler->second;  // This is a copy, because the call may replace the handler.
  call(incoming);
}

void client_core::on_end(const std::string& reason) {
  if (!connected) {
    if (!refusal && !disconnect_reason) refusal = connect_refusal{reason, nullptr};
    return;
  }
  connected = false;
  answers.clear();
  disconnect_reason = reason;
}

namespace {

void send(client_core& core, const result<socketio::frame_set>& frames) {
  if (!frames) fail(frames.error().message());
  auto& wire = core.connected_wire();
  wire.send(*frames);
  wire.run();
}

}  // namespace

void emit(client_core& core, std::string_view name, const args_view& arguments) {
  send(core, socketio::encode_event(core.address(), {}, name, arguments));
}

std::shared_ptr<answer_state> emit_with_ack(client_core& core, std::string_view name,
                                            const args_view& arguments) {
  const auto id = core.next_id++;
  auto state = std::make_shared<answer_state>();
  state->event_name = name;
  core.answers[id] = state;
  send(core, socketio::encode_event(core.address(), id, name, arguments));
  return state;
}

void answer(client_core& core, socketio::ack_id id, const args_view& arguments) {
  send(core, socketio::encode_ack(core.address(), id, arguments));
}

}  // namespace detail

// -- answers --------------------------------------------------------------------------------------

bool pending_answer::arrived() const {
  return state_->arguments.has_value();
}

args pending_answer::arguments() const {
  if (!arrived()) detail::fail("no answer to '" + state_->event_name + "' has come");
  return *state_->arguments;
}

// -- a client -------------------------------------------------------------------------------------

bool client::connected() const {
  return core_->connected;
}

std::string client::id() const {
  if (core_->id.empty()) detail::fail("the client was never connected to " + core_->nsp());
  return core_->id;
}

std::optional<connect_refusal> client::refused() const {
  return core_->refusal;
}

std::optional<std::string> client::disconnect_reason() const {
  return core_->disconnect_reason;
}

bool client::recovered() const {
  return core_->recovered;
}

void client::send_raw(std::string_view packet) {
  auto& wire = core_->connected_wire();
  wire.send_text("4" + std::string(packet));
  wire.run();
}

event client::expect(std::string_view name) {
  if (core_->events.empty()) {
    detail::fail("no event has come, '" + std::string(name) + "' was expected");
  }
  const auto& first = core_->events.front();
  if (first.name != name) {
    detail::fail("the next event is '" + first.name + "' [" + std::string(first.arguments.items()) +
                 "], '" + std::string(name) + "' was expected");
  }
  return *next();
}

std::optional<event> client::next() {
  if (core_->events.empty()) return std::nullopt;
  auto first = std::move(core_->events.front());
  core_->events.pop_front();
  return first;
}

std::size_t client::waiting() const {
  return core_->events.size();
}

void client::forget_events() {
  core_->events.clear();
}

void client::on(std::string name, const plain_function<void(const event&)>& handler) {
  core_->handlers[std::move(name)] = handler.get();
}

void client::disconnect() {
  auto& wire = core_->connected_wire();
  core_->has_left = true;
  wire.send(socketio::encode_packet(socketio::packet_type::disconnect, core_->address(), {}, {}));
  core_->on_end("io client disconnect");
  wire.run();
}

void client::close() {
  const auto wire = core_->connection();
  if (wire == nullptr) return;
  wire->close(/*breaks=*/false, "io client disconnect");
  wire->run();
}

void client::drop() {
  const auto wire = core_->connection();
  if (wire == nullptr) return;
  wire->close(/*breaks=*/true, "transport close");
  wire->run();
}

void client::freeze() {
  if (const auto wire = core_->connection()) wire->set_frozen(true);
}

void client::thaw() {
  const auto wire = core_->connection();
  if (wire == nullptr) return;
  wire->set_frozen(false);
  wire->run();
}

namespace {

/// Moves the sockets of a client's old connection to `new_wire`, and ends the old connection.
void connect_again(const std::shared_ptr<detail::client_core>& core,
                   const std::shared_ptr<detail::wire>& new_wire) {
  const auto old_wire = core->connection();
  if (old_wire == nullptr) {
    new_wire->add(core);  // The old connection was destroyed together with its server.
  } else {
    old_wire->close(/*breaks=*/true, "transport close");
    for (const auto& socket : old_wire->sockets()) {
      if (!socket->has_left || socket == core) new_wire->add(socket);
    }
  }
  core->has_left = false;
  core->refusal.reset();
  new_wire->open();
  new_wire->run();
}

}  // namespace

void client::reconnect() {
  if (core_->connected) detail::fail("the client is connected");
  const auto old_wire = core_->connection();
  if (old_wire == nullptr) detail::fail("the server has ended");
  connect_again(core_, old_wire->another());
}

void client::reconnect(server& target) {
  if (core_->connected) detail::fail("the client is connected");
  connect_again(core_, target.make_wire(core_->options()));
}

client client::join(std::string nsp, boost::json::value auth) {
  const auto wire = core_->connection();
  if (wire == nullptr || !wire->is_open()) detail::fail("the client is not connected");
  auto core = std::make_shared<detail::client_core>(std::move(nsp), std::move(auth));
  wire->add(core);
  wire->run();
  return client(std::move(core));
}

}  // namespace gossamer::testing
