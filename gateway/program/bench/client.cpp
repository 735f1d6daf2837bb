#include "gateway/program/bench/client.hpp"

#include "gateway/program/bench/script.hpp"
#include "gateway/websocket/client_frames.hpp"

#include <fmt/format.h>

namespace gossamer::bench {
namespace {

using websocket::opcode;

constexpr std::size_t cookies_max = 20;

}  // namespace

std::vector<std::string> client_context::headers_of(std::size_t client_number) const {
  std::vector<std::string> headers = how.headers;
  for (auto& header : headers) header = request_text(std::move(header), client_number, run);
  return headers;
}

client::client(const client_context& in, listener& to, std::size_t number, std::size_t slot)
    : in_(in), listener_(to), number_(number), slot_(slot), websocket_(in.loop, in.counts, *this) {
  if (in.how.over == transport::websocket) return;
  polls_.emplace(in.loop, in.counts, handlers_for(true));
  posts_.emplace(in.loop, in.counts, handlers_for(false));
}

void client::start(std::string auth) {
  cookies_.clear();
  fragments_.clear();
  client_session::driver& self = *this;
  session_.emplace(self, in_.how.over, request_text(server(0).at.path, number_, in_.run),
                   std::move(auth));
  session_->start();
}

void client::stop() {
  if (session_) session_->stop();
  if (websocket_.is_open() && is_upgraded_) {
    websocket::append_to(websocket_.output(), {opcode::close, websocket::close_payload(1000)});
  }
  websocket_.close();
  close_polling();
}

void client::on_left() {
  stop();
  listener_.on_left(*this);
}

void client::on_failed(std::string_view why) {
  const std::string text(why);
  stop();
  listener_.on_failed(*this, text);
}

void client::on_packet(const packet& got) {
  if (!got.is_ack && got.id) session_->acknowledge(*got.id);
  if (!session_->is_stopped()) listener_.on_packet(*this, got);
}

const target& client::server(std::size_t connection_number) const {
  if (in_.how.is_sticky) return in_.net.server(number_);
  // As digits of the client's number, so that all combinations are equally frequent.
  std::size_t shift = connection_number == 0 ? 0 : number_;
  for (std::size_t i = 0; i < connection_number; ++i) shift /= in_.how.urls.size();
  return in_.net.server(number_ + shift);
}

std::string client::head(std::string_view method, const target& to, bool is_websocket) const {
  const auto& sid = session_->sid();
  const auto resource = fmt::format(
      "{}?{}{}EIO=4&transport={}{}{}", request_text(in_.how.engine_path, number_, in_.run),
      request_text(to.at.query, number_, in_.run), to.at.query.empty() ? "" : "&",
      is_websocket ? "websocket" : "polling", sid.empty() ? "" : "&sid=", sid);
  auto text = request_head(method, resource, to, in_.headers_of(number_));
  std::string_view before = "Cookie: ";
  for (const auto& [name, pair] : cookies_) text.append(std::exchange(before, "; ")).append(pair);
  return cookies_.empty() ? text : text + "\r\n";
}

// -- polling --------------------------------------------------------------------------------------

http_channel::handlers client::handlers_for(bool is_poll) {
  const auto on_response = [this, is_poll](const http_response& got) {
    if (got.status != 200) {
      const auto* const hint = got.status == 404 ? "; see --path" : "";
      const auto body = got.body.starts_with('{') ? " " + got.body.substr(0, 100) : "";
      return on_failed(fmt::format("{}{} answers with status {}{}{}",
                                   server(is_poll ? 0 : 2).authority, in_.how.engine_path,
                                   got.status, body, hint));
    }
    for (const auto& each : got.cookies) {
      if (cookies_.size() < cookies_max) cookies_[each.substr(0, each.find('='))] = each;
    }
    is_poll ? session_->polled(got.body) : session_->posted();
  };
  return {on_response, [this](std::string_view why) { on_failed(why); }};
}

void client::poll() {
  const target& to = server(0);
  polls_->send(to, in_.net.source(number_), head("GET", to, false) + "\r\n");
}

void client::post(std::string_view payload) {
  const target& to = server(2);
  posts_->send(
      to, in_.net.source(number_),
      fmt::format("{}Content-Type: text/plain;charset=UTF-8\r\nContent-Length: {}\r\n\r\n{}",
                  head("POST", to, false), payload.size(), payload));
}

void client::close_polling() {
  if (polls_) polls_->close();
  if (posts_) posts_->close();
}

// -- WebSocket ------------------------------------------------------------------------------------

void client::open_websocket() {
  const target& to = server(session_->sid().empty() ? 0 : 1);
  is_upgraded_ = false;
  websocket_.open(to, in_.net.source(number_));
  websocket_.output().append(head("GET", to, true)) +=
      "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
      "Sec-WebSocket-Key: Z29zc2FtZXIgYmVuY2ggMQ==\r\n\r\n";
}

void client::send_frame(std::string_view text) {
  if (websocket_.is_open()) websocket::append_to(websocket_.output(), {opcode::text, text});
}

bool client::take_handshake(std::string_view& data) {
  const auto line_end = data.find("\r\n");
  if (line_end != std::string_view::npos && !data.starts_with("HTTP/1.1 101")) {
    on_failed(fmt::format("the WebSocket at {} is refused: {}", in_.how.engine_path,
                          data.substr(0, line_end)));
    return false;
  }
  const auto end = data.find("\r\n\r\n");
  if (end == std::string_view::npos) return false;
  data.remove_prefix(end + 4);
  is_upgraded_ = true;
  session_->websocket_opened();
  return true;
}

void client::on_data(std::string_view& data) {
  if (!is_upgraded_ && !take_handshake(data)) return;
  while (websocket_.is_open()) {
    const auto frame = websocket::take_server_frame(data);
    if (!frame) return;
    if (frame->code == opcode::close) return on_closed("");
    if (frame->code == opcode::ping) {
      websocket::append_to(websocket_.output(), {opcode::pong, frame->payload.substr(0, 125)});
    }
    if (frame->code == opcode::ping || frame->code == opcode::pong) continue;
    if (frame->code != opcode::continuation) is_text_ = frame->code == opcode::text;
    if (!is_text_) continue;
    if (frame->final && fragments_.empty()) {
      session_->frame_received(frame->payload);
    } else if (fragments_.append(frame->payload).size() > connection::unread_bytes_max) {
      on_failed("a message of the server is too large");
    } else if (frame->final) {
      session_->frame_received(std::exchange(fragments_, {}));
    }
  }
}

void client::on_closed(std::string_view why) {
  if (!why.empty()) return on_failed(why);
  on_failed(is_upgraded_ ? "the server has closed the connection"
                         : "the server closes the WebSocket without an answer: see --path");
}

}  // namespace gossamer::bench
