// Passes the messages of a WebSocket to its Engine.IO session, and answers control frames. A
// *plain* WebSocket has its connection on the session's own thread. A *held* WebSocket is not read.
#include "gateway/transport/websocket_stream.hpp"

#include "gateway/http/connection.hpp"
#include "gateway/websocket/control_frames.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

namespace gossamer::transport {
namespace {

std::uint32_t bounded(std::size_t size) {
  return static_cast<std::uint32_t>(
      std::min<std::size_t>(size, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

websocket_stream::websocket_stream(std::size_t message_bytes_max, bool deflate)
    : decoder_(bounded(message_bytes_max), deflate) {}

websocket_stream::~websocket_stream() {
  if (session_ != nullptr) session_->websocket_destroyed(*this);
}

void websocket_stream::close(websocket::close_code code) {
  send(websocket::close_frame(code));
  end();
}

void websocket_stream::consume(std::span<char> data) {
  const std::size_t size_bytes = data.size();
  consuming_ = true;
  while (session_ != nullptr) {
    if (held()) {
      hold_back(data);
      break;
    }
    const auto event = decoder_.next(data);
    if (!event) {
      session_->websocket_heard();
      break;
    }
    handle(*event);
  }
  consuming_ = false;
  if (session_ == nullptr) return free_unfinished();
  if (input_bytes() != 0) session_->note_buffered(size_bytes);
}

void websocket_stream::detach() {
  session_ = nullptr;
  // During `consume`, the current message is still in use, so that function frees it afterwards.
  if (!consuming_) free_unfinished();
}

// The connection may take long to end. An unfinished message must not use memory until then.
void websocket_stream::free_unfinished() {
  decoder_ = websocket::frame_decoder(0, decoder_.deflate());
}

void websocket_stream::handle(const websocket::event& event) {
  using websocket::event_kind;
  switch (event.kind) {
    case event_kind::text: return session_->websocket_text(event.payload);
    case event_kind::binary: return session_->websocket_binary(event.payload);
    case event_kind::ping:
      // A peer that pings without reading gets no further pongs.
      if (queued_bytes() < limits::send_soft_bytes) send(websocket::pong_frame(event.payload));
      return;
    case event_kind::pong: return;
    case event_kind::closed:
    case event_kind::failed: break;
  }
  const auto cause = event.kind == event_kind::closed ? engineio::close_cause::websocket_closed
                                                      : engineio::close_cause::websocket_error;
  if (event.error == websocket::errc::message_too_big) session_->websocket_oversize();
  close(event.code);
  std::exchange(session_, nullptr)->websocket_lost(*this, cause);
}

void websocket_stream::lost() {
  if (session_ == nullptr) return;
  std::exchange(session_, nullptr)->websocket_lost(*this, engineio::close_cause::websocket_closed);
}

void websocket_stream::drained() {
  if (session_ != nullptr) session_->websocket_drained();
}

plain_websocket::plain_websocket(http::connection& connection, std::size_t message_bytes_max,
                                 bool deflate)
    : websocket_stream(message_bytes_max, deflate), connection_(connection) {}

plain_websocket& plain_websocket::put_on(http::connection& connection,
                                         std::size_t message_bytes_max, bool deflate) {
  auto owned_websocket = std::make_unique<plain_websocket>(connection, message_bytes_max, deflate);
  plain_websocket& websocket = *owned_websocket;
  connection.become(std::move(owned_websocket));
  return websocket;
}

std::size_t plain_websocket::send(const shared_frame& frame) {
  connection_.send(frame);
  return connection_.queued_bytes();
}

std::size_t plain_websocket::queued_bytes() const {
  return connection_.queued_bytes();
}

bool plain_websocket::unsent_from_earlier_turn() const {
  return connection_.unsent_from_earlier_turn();
}

time_point plain_websocket::last_progress() const {
  return connection_.last_delivery();
}

void plain_websocket::charge_to(account_id account) {
  connection_.charge_to(account);
}

void plain_websocket::hold() {
  connection_.pause_reading();
}

void plain_websocket::release() {
  connection_.resume_reading();
}

bool plain_websocket::held() const {
  return connection_.open() && !connection_.reading();
}

void plain_websocket::hold_back(std::span<char> rest) {
  connection_.unread(rest);
}

void plain_websocket::end() {
  connection_.close_after_flush(milliseconds(limits::polling_close_ms));
}

void plain_websocket::abort() {
  connection_.abort();
}

void plain_websocket::on_closed(error_code) {
  lost();
}

void plain_websocket::on_drained() {
  drained();
}

}  // namespace gossamer::transport
