// Does the I/O of one load test client: it writes the polling requests and WebSocket frames that
// its `client_session` asks for, and passes the server's answers back.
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
  std::vector<std::string> headers = config.headers;
  for (auto& header : headers) header = request_text(std::move(header), client_number, run);
  return headers;
}

client::client(const client_context& context, listener& handler, std::size_t number,
               std::size_t slot)
    : context_(context),
      listener_(handler),
      number_(number),
      slot_(slot),
      websocket_(context.loop, context.counts, *this) {
  if (context.config.transport_mode == transport::websocket) return;
  polls_.emplace(context.loop, context.counts, handlers_for(/*is_poll=*/true));
  posts_.emplace(context.loop, context.counts, handlers_for(/*is_poll=*/false));
}

void client::start(std::string auth) {
  cookies_.clear();
  fragments_.clear();
  client_session::driver& self = *this;
  session_.emplace(self, context_.config.transport_mode,
                   request_text(server(0).location.path, number_, context_.run), std::move(auth));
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

void client::on_failed(std::string_view error) {
  const std::string text(error);
  stop();
  listener_.on_failed(*this, text);
}

void client::on_packet(const packet& incoming) {
  if (!incoming.is_ack && incoming.id) session_->acknowledge(*incoming.id);
  if (!session_->is_stopped()) listener_.on_packet(*this, incoming);
}

const target& client::server(std::size_t connection_number) const {
  if (context_.config.is_sticky) return context_.net.server(number_);
  // With N servers, each connection uses another base-N digit of the client's number, so that all
  // combinations of servers are equally frequent.
  std::size_t shift = connection_number == 0 ? 0 : number_;
  for (std::size_t i = 0; i < connection_number; ++i) shift /= context_.config.urls.size();
  return context_.net.server(number_ + shift);
}

std::string client::head(std::string_view method, const target& destination,
                         bool is_websocket) const {
  const auto& sid = session_->sid();
  const auto resource =
      fmt::format("{}?{}{}EIO=4&transport={}{}{}",
                  request_text(context_.config.engine_path, number_, context_.run),
                  request_text(destination.location.query, number_, context_.run),
                  destination.location.query.empty() ? "" : "&",
                  is_websocket ? "websocket" : "polling", sid.empty() ? "" : "&sid=", sid);
  auto text = request_head(method, resource, destination, context_.headers_of(number_));
  std::string_view separator = "Cookie: ";
  for (const auto& [name, pair] : cookies_)
    text.append(std::exchange(separator, "; ")).append(pair);
  return cookies_.empty() ? text : text + "\r\n";
}

// -- polling --------------------------------------------------------------------------------------

http_channel::handlers client::handlers_for(bool is_poll) {
  const auto on_response = [this, is_poll](const http_response& response) {
    if (response.status != 200) {
      const auto* const hint = response.status == 404 ? "; see --path" : "";
      const auto body = response.body.starts_with('{') ? " " + response.body.substr(0, 100) : "";
      return on_failed(fmt::format("{}{} answers with status {}{}{}",
                                   server(is_poll ? 0 : 2).authority, context_.config.engine_path,
                                   response.status, body, hint));
    }
    for (const auto& cookie : response.cookies) {
      if (cookies_.size() < cookies_max) cookies_[cookie.substr(0, cookie.find('='))] = cookie;
    }
    if (is_poll) {
      session_->on_poll_response(response.body);
    } else {
      session_->on_post_response();
    }
  };
  return {on_response, [this](std::string_view error) { on_failed(error); }};
}

void client::poll() {
  const target& destination = server(0);
  polls_->send(destination, context_.net.source(number_),
               head("GET", destination, /*is_websocket=*/false) + "\r\n");
}

void client::post(std::string_view payload) {
  const target& destination = server(2);
  posts_->send(
      destination, context_.net.source(number_),
      fmt::format("{}Content-Type: text/plain;charset=UTF-8\r\nContent-Length: {}\r\n\r\n{}",
                  head("POST", destination, /*is_websocket=*/false), payload.size(), payload));
}

void client::close_polling() {
  if (polls_) polls_->close();
  if (posts_) posts_->close();
}

// -- WebSocket ------------------------------------------------------------------------------------

void client::open_websocket() {
  const target& destination = server(session_->sid().empty() ? 0 : 1);
  is_upgraded_ = false;
  websocket_.open(destination, context_.net.source(number_));
  websocket_.output().append(head("GET", destination, /*is_websocket=*/true)) +=
      "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
      "Sec-WebSocket-Key: Z29zc2FtZXIgYmVuY2ggMQ==\r\n\r\n";
}

void client::send_frame(std::string_view text) {
  if (websocket_.is_open()) websocket::append_to(websocket_.output(), {opcode::text, text});
}

bool client::take_handshake(std::string_view& data) {
  const auto line_end = data.find("\r\n");
  if (line_end != std::string_view::npos && !data.starts_with("HTTP/1.1 101")) {
    on_failed(fmt::format("the WebSocket at {} is refused: {}", context_.config.engine_path,
                          data.substr(0, line_end)));
    return false;
  }
  const auto end = data.find("\r\n\r\n");
  if (end == std::string_view::npos) return false;
  data.remove_prefix(end + 4);
  is_upgraded_ = true;
  session_->on_websocket_open();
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
      session_->on_frame(frame->payload);
    } else if (fragments_.append(frame->payload).size() > connection::unread_bytes_max) {
      on_failed("a message of the server is too large");
    } else if (frame->final) {
      session_->on_frame(std::exchange(fragments_, {}));
    }
  }
}

void client::on_closed(std::string_view error) {
  if (!error.empty()) return on_failed(error);
  on_failed(is_upgraded_ ? "the server has closed the connection"
                         : "the server closes the WebSocket without an answer: see --path");
}

}  // namespace gossamer::bench
