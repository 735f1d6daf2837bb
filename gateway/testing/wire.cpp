// The client's side of one in-memory connection: it performs the handshake, answers pings, and
// passes packets to the sockets of their namespaces. The engine is the real Engine.IO server, and
// all calls into it are posted to the session's lane.
#include "gateway/testing/wire.hpp"

#include "gateway/engineio/errc.hpp"
#include "gateway/engineio/request.hpp"
#include "gateway/testing/client_core.hpp"
#include "gateway/testing/environment.hpp"
#include "gateway/transport/engine.hpp"
#include "gateway/transport/handshake.hpp"
#include "gateway/transport/lane_sessions.hpp"
#include "gateway/websocket/client_frames.hpp"

#include <limits>
#include <utility>

namespace gossamer::testing::detail {

// Takes a handshake through the engine's checks, on the lane of the new session.
struct pending_handshake {
  std::shared_ptr<transport::engine> engine;
  std::shared_ptr<memory_websocket> websocket;
  std::shared_ptr<wire> client;
  engineio::request request;
  std::shared_ptr<const handshake_info> info;

  static http::request head_of(const transport::engine& engine, const connect_options& options) {
    http::request head;
    head.method = http::method::get;
    head.target = engine.path() + "?EIO=4&transport=websocket" + options.query;
    head.headers.add("Host", "test");
    for (const auto& [name, value] : options.headers) head.headers.add(name, value);
    return head;
  }
  static void begin(const std::shared_ptr<pending_handshake>& self, const connect_options& options,
                    std::int64_t now_ms) {
    auto head = head_of(*self->engine, options);
    const auto& settings = self->engine->options();
    self->request = engineio::parse_request(engineio::http_method::get,
                                            engineio::request_form::upgrade, head.target);
    const bool is_foreign = self->engine->screen(self->websocket->home(), head, self->request);
    self->info = transport::make_handshake(head, now_ms, is_foreign);
    const auto origin = head.header("origin").value_or(std::string_view());
    if (engineio::refuses(settings, self->request, origin)) return self->refuse("Bad request");
    if (!settings.allow_request) return self->allow();
    settings.allow_request(self->info, [self](bool is_allowed, const std::string& reason) {
      (void)self->websocket->home().post([self, is_allowed, reason] {
        if (is_allowed) return self->allow();
        self->refuse(reason.empty() ? "Forbidden" : reason);
      });
    });
  }
  void allow() const {
    auto& home = websocket->home();
    const auto id = engine->new_id(home, *info);
    if (!id) return refuse("Bad request");
    engine->sessions_of(home).open_websocket(*id, info, *websocket, {.parameters = request});
  }
  void refuse(std::string_view reason) const {
    client->close_reason_ = reason;
    websocket->abort();
  }
};

wire::wire(const std::shared_ptr<environment>& owner, destination target, connect_options options)
    : environment_(owner), target_(std::move(target)), options_(std::move(options)) {}

void wire::open() {
  if (target_.engine == nullptr) fail("the server has stopped");
  auto& lanes = *target_.lanes;
  if (options_.lane && *options_.lane >= lanes.size()) {
    fail("the server has no lane " + std::to_string(*options_.lane));
  }
  auto slot = options_.lane ? connection_slot(lanes.at(*options_.lane)) : lanes.place_connection();
  websocket_ = std::make_shared<memory_websocket>(std::move(slot),
                                                  target_.engine->options().max_http_buffer_size);
  const auto handshake = std::make_shared<pending_handshake>();
  handshake->engine = target_.engine->shared_from_this();
  handshake->websocket = websocket_;
  handshake->client = shared_from_this();
  const auto since_start = environment_.lock()->now() - manual_clock().now();
  const auto now_ms =
      1'700'000'000'000 + std::chrono::duration_cast<milliseconds>(since_start).count();
  (void)websocket_->home().post([handshake, options = options_, now_ms] {
    pending_handshake::begin(handshake, options, now_ms);
  });
}

void wire::add(const std::shared_ptr<client_core>& core) {
  cores_.push_back(core);
  core->attach_to(shared_from_this());
  if (is_open()) core->join();
}

void wire::run() {
  if (const auto owner = environment_.lock()) owner->run();
}

std::shared_ptr<wire> wire::another() const {
  const auto owner = environment_.lock();
  if (owner == nullptr) fail("the server has stopped");
  auto new_wire = std::make_shared<wire>(owner, target_, options_);
  owner->add(new_wire);
  return new_wire;
}

// -- to the server --------------------------------------------------------------------------------

void wire::send_frame(websocket::opcode code, std::string_view payload) {
  auto data = websocket::encode({.code = code, .payload = payload});
  (void)websocket_->home().post([websocket = websocket_, data = std::move(data)]() mutable {
    websocket->receive(std::move(data));
  });
}

void wire::send_text(std::string_view message) {
  send_frame(websocket::opcode::text, message);
}

void wire::send(const socketio::frame_set& frames) {
  for (const auto& frame : frames.frames()) {
    const bool is_text = frame.kind() == frame_kind::text;
    send_frame(is_text ? websocket::opcode::text : websocket::opcode::binary, frame.payload());
  }
}

void wire::close(bool breaks, std::string_view reason) {
  if (closed_) return;
  close_reason_ = reason;
  if (breaks) {
    (void)websocket_->home().post([websocket = websocket_] { websocket->break_off(); });
  } else {
    send_frame(websocket::opcode::close, websocket::close_payload(1000));
  }
  end();
}

void wire::set_frozen(bool is_frozen) {
  frozen_ = is_frozen;
  if (!closed_) websocket_->set_taking(!is_frozen);
}

// -- from the server ------------------------------------------------------------------------------

bool wire::read_frames() {
  if (frozen_ || closed_ || websocket_ == nullptr) return false;
  const auto frames = websocket_->take_frames();
  for (const auto& frame : frames) {
    if (!closed_) on_frame(frame);
  }
  if (closed_ || !websocket_->ended()) return !frames.empty();
  end();
  return true;
}

void wire::end() {
  if (std::exchange(closed_, true)) return;
  for (const auto& core : std::vector(cores_)) core->on_end(close_reason_);
}

void wire::on_frame(const shared_frame& frame) {
  switch (frame.kind()) {
    case frame_kind::text: return on_text(frame.payload());
    case frame_kind::binary: {
      bytes content(frame.payload());
      if (target_.parser == nullptr) return on_packet(decoder_.on_binary(std::move(content)));
      return on_packet(socketio::decode_binary(*target_.parser, content, memory_));
    }
    // Raw frames are the HTTP 101 response and the close frame, which need no reaction.
    case frame_kind::raw: return;
  }
}

// Handles an Engine.IO packet: open (0), ping (2) or message (4).
void wire::on_text(std::string_view message) {
  const auto rest = message.substr(1);
  switch (message.front()) {
    case '0':
      opened_ = true;
      for (const auto& core : std::vector(cores_)) core->join();
      return;
    case '2':
      if (options_.answers_pings) send_text("3");
      return;
    case '4':
      if (target_.parser == nullptr) return on_packet(decoder_.on_text(rest, decoding()));
      return on_packet(socketio::decode_text(*target_.parser, rest, memory_));
    default: return;
  }
}

socketio::decoder_options wire::decoding() const {
  socketio::decoder_options options;
  // The server may send any number of attachments.
  options.attachments_max = std::numeric_limits<std::size_t>::max();
  return options;
}

void wire::on_packet(result<std::optional<socketio::packet>> packet) {
  if (!packet) fail("cannot decode a packet of the server: " + packet.error().message());
  if (!*packet) return;  // The packet still lacks attachments.
  for (const auto& core : std::vector(cores_)) {
    if (core->nsp() == (*packet)->nsp) core->on_packet(**packet);
  }
}

}  // namespace gossamer::testing::detail
