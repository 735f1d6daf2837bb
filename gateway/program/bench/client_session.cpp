// The Engine.IO and Socket.IO state machine of a load test client. A packet begins with its
// Engine.IO type, such as 2 for ping and 4 for message. In a message the Socket.IO type follows: 0
// connect, 1 disconnect, 2 event, 3 ack, 4 connect error, 5 and 6 binary event and ack.
#include "gateway/program/bench/client_session.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <utility>

namespace gossamer::bench {
namespace {

constexpr char separator = '\x1e';

/// Removes the first packet and its separator from the payload, and returns the packet.
std::string_view take_packet(std::string_view& payload) {
  const auto text = payload.substr(0, payload.find(separator));
  payload.remove_prefix(std::min(payload.size(), text.size() + 1));
  return text;
}

std::optional<std::uint64_t> take_number(std::string_view& text) {
  std::uint64_t number = 0;
  const auto conversion = std::from_chars(text.data(), text.data() + text.size(), number);
  if (conversion.ec != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(conversion.ptr - text.data()));
  return number;
}

}  // namespace

client_session::client_session(driver& owner, transport transport_mode, std::string_view nsp,
                               std::string auth)
    : driver_(owner),
      prefix_(nsp == "/" ? "" : std::string(nsp) + ","),
      auth_(std::move(auth)),
      transport_mode_(transport_mode),
      state_(transport_mode == transport::websocket ? state::websocket : state::polling) {}

void client_session::start() {
  if (state_ == state::websocket) return driver_.open_websocket();
  continue_polling();
}

void client_session::stop() {
  const bool can_send = std::exchange(state_, state::stopped) == state::websocket;
  if (can_send && has_joined_) driver_.send_frame("41" + prefix_);
}

void client_session::leave() {
  if (state_ == state::polling) {
    state_ = state::leaving;
    send(fmt::format("41{}{}1", prefix_, separator));
  } else if (state_ == state::websocket) {
    stop();
    driver_.on_left();
  }
}

void client_session::fail(std::string_view error) {
  if (std::exchange(state_, state::stopped) != state::stopped) driver_.on_failed(error);
}

// -- sending --------------------------------------------------------------------------------------

void client_session::emit(std::string_view json, std::optional<std::uint64_t> ack_id) {
  scratch_.assign("42").append(prefix_);
  if (ack_id) scratch_ += fmt::format_int(*ack_id).c_str();
  send(scratch_.append(json));
}

void client_session::acknowledge(std::uint64_t id) {
  send(fmt::format("43{}{}[]", prefix_, id));
}

void client_session::send(std::string_view text) {
  if (state_ == state::stopped) return;
  if (state_ == state::websocket) return driver_.send_frame(text);
  if (waiting_.size() > waiting_bytes_max) return fail("the server does not take the events");
  waiting_.append(text).push_back(separator);
  continue_polling();
}

void client_session::continue_polling() {
  if (state_ == state::pausing && !is_polling_ && !is_posting_) return finish_upgrade();
  if (state_ == state::leaving && !is_posting_ && waiting_.empty()) {
    state_ = state::stopped;
    return driver_.on_left();
  }
  if (state_ != state::polling && state_ != state::probing && state_ != state::leaving) return;
  if (!is_posting_ && !waiting_.empty()) {
    auto end = waiting_.rfind(separator, post_bytes_max_);
    if (end == std::string::npos) end = waiting_.find(separator);
    is_posting_ = true;
    driver_.post(std::string_view(waiting_).substr(0, end));
    waiting_.erase(0, end + 1);
  }
  if (state_ != state::leaving && !std::exchange(is_polling_, true)) driver_.poll();
}

void client_session::finish_upgrade() {
  state_ = state::websocket;
  driver_.close_polling();
  send("5");
  const std::string packets = std::exchange(waiting_, {});
  for (std::string_view rest = packets; !rest.empty();) send(take_packet(rest));
  report_if_ready();
}

// -- receiving ------------------------------------------------------------------------------------

void client_session::on_poll_response(std::string_view payload) {
  while (!payload.empty()) receive(take_packet(payload));
  if (sid_.empty()) return fail("the answer is no Engine.IO handshake: is the path right?");
  is_polling_ = false;
  continue_polling();
}

void client_session::on_post_response() {
  is_posting_ = false;
  continue_polling();
}

void client_session::on_websocket_open() {
  if (state_ == state::probing) driver_.send_frame("2probe");
}

void client_session::on_frame(std::string_view text) {
  if (state_ == state::websocket) return receive(text);
  if (state_ != state::probing || text != "3probe") return fail("the upgrade is answered wrongly");
  state_ = state::pausing;
  continue_polling();
}

void client_session::receive(std::string_view text) {
  if (state_ == state::stopped || state_ == state::leaving || text.empty()) return;
  if (sid_.empty()) return open(text[0] == '0' ? text.substr(1) : "");
  switch (text[0]) {
    case '4': return receive_message(text.substr(1));
    case '2': return send("3");
    case '1': return fail("the server has closed the session");
    case '3':
    case '6':
    case 'b': return;
    default: return fail("the server has sent no Engine.IO packet");
  }
}

void client_session::open(std::string_view json) {
  boost::system::error_code error;
  const auto handshake = boost::json::parse(json, error);
  const auto* const sid =
      handshake.is_object() ? handshake.get_object().if_contains("sid") : nullptr;
  const auto is_plain = [](char c) { return c > ' ' && c < 127; };
  if (sid == nullptr || !sid->is_string() || sid->get_string().empty() ||
      !std::ranges::all_of(sid->get_string(), is_plain)) {
    return fail("the answer is no Engine.IO handshake: is the path right?");
  }
  sid_ = sid->get_string();
  const auto* const payload_max = handshake.get_object().if_contains("maxPayload");
  if (payload_max != nullptr && payload_max->is_int64() && payload_max->get_int64() > 0) {
    post_bytes_max_ = static_cast<std::size_t>(payload_max->get_int64());
  }
  const auto* const upgrades = handshake.get_object().if_contains("upgrades");
  const bool is_offered =
      upgrades != nullptr && upgrades->is_array() &&
      std::ranges::count(upgrades->get_array(), boost::json::value("websocket"));
  send("40" + prefix_ + auth_);
  if (state_ != state::polling || transport_mode_ != transport::upgrade || !is_offered) return;
  state_ = state::probing;
  driver_.open_websocket();
}

void client_session::receive_message(std::string_view text) {
  const char type = text.empty() ? '?' : text[0];
  if (type < '0' || type > '6') return fail("the server has sent no Socket.IO packet");
  text.remove_prefix(1);
  // A binary packet begins with its number of attachments and a dash, which are skipped.
  if (type >= '5' && take_number(text) && !text.empty()) text.remove_prefix(1);
  const bool is_ours = prefix_.empty() ? !text.starts_with('/') : text.starts_with(prefix_);
  if (!is_ours) return;
  text.remove_prefix(prefix_.size());
  switch (type) {
    case '0': has_joined_ = true; return report_if_ready();
    case '1': return fail("the server has disconnected the client");
    case '4': return fail(fmt::format("the server refuses the client: {}", text));
    default: break;
  }
  const auto id = take_number(text);
  driver_.on_packet({type == '3' || type == '6', id, text});
}

void client_session::report_if_ready() {
  const bool is_settled = state_ == state::polling || state_ == state::websocket;
  if (has_joined_ && is_settled && !std::exchange(is_ready_, true)) driver_.on_ready();
}

}  // namespace gossamer::bench
