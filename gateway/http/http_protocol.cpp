// Serves HTTP/1.1 on one connection, with pipelining. Each complete request has a *slot*, where its
// answer waits for the earlier answers, and its *place* is its position among the connection's
// requests.
#include "gateway/http/http_protocol.hpp"

#include "gateway/http/connection.hpp"
#include "gateway/http/lane_server.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::http {
namespace {

// How long the last answer may take before the connection is closed anyway.
constexpr milliseconds flush_time_max{30'000};
// A stop leaves a new connection this time for its first request. Clients repeat a request that
// meets a close only if they have used the connection before.
constexpr milliseconds first_request_time{1'000};
constexpr std::size_t body_piece_bytes = std::size_t{128} << 10U;

}  // namespace

http_protocol::http_protocol(connection& client, lane_server& lane_part,
                             std::shared_ptr<const void> surplus)
    : connection_(client),
      server_(lane_part),
      surplus_(std::move(surplus)),
      opened_at_(lane_part.home().now()) {
  // A client that sends nothing is closed after this time. A TLS handshake has the same time.
  connection_.wake_at(opened_at_ + server_.head_time(surplus_ != nullptr));
}

http_protocol::~http_protocol() {
  abort_open(/*notify=*/false);
}

void http_protocol::on_bytes(std::span<char> data) {
  std::string_view rest(data.data(), data.size());
  unconsumed_ = &rest;
  while (!rest.empty() && connection_.open() && !hijacked_ && !no_more_requests_ && may_read()) {
    if (!read_request(rest)) break;
  }
  unconsumed_ = nullptr;
  if (incoming_ != nullptr) connection_.note_buffered(data.size());
  if (no_more_requests_ && !hijacked_) return;
  connection_.unread(rest);
  if (!hijacked_) update_reading();
}

// Reads from `data` up to the end of one request. Returns false if the connection is closing, so
// that the remaining bytes are of no use.
bool http_protocol::read_request(std::string_view& data) {
  if (incoming_ == nullptr) {
    incoming_ = std::make_unique<incoming_request>(server_.options().head_bytes_max,
                                                   server_.options().header_fields_max);
    incoming_->deadline = server_.home().now() + server_.head_time(surplus_ != nullptr);
    update_timer();
  }
  auto progress = incoming_->reader.read(data);
  if (progress == request_reader::progress::head) progress = on_head(data);
  // The request is gone if the answer to an earlier request has closed the connection.
  if (incoming_ == nullptr) return false;
  if (progress == request_reader::progress::refused && skips_rest())
    progress = request_reader::progress::complete;
  switch (progress) {
    case request_reader::progress::more:
    case request_reader::progress::head: return true;
    case request_reader::progress::complete: on_complete(); return true;
    case request_reader::progress::refused:
      refuse(incoming_->reader.refusal_reason());
      return false;
  }
  return true;
}

// If the body is too large, and the handler takes such requests, drops the body and returns true.
// The handler then gets the request without a body, whether that was chunked or not.
bool http_protocol::skips_rest() {
  if (incoming_->reader.refusal_reason() != refusal::body_too_large ||
      incoming_->oversize_bytes == 0)
    return false;
  server_.count(refusal::body_too_large);
  request& head = incoming_->reader.parsed();
  if (head.chunked) head.content_length = incoming_->oversize_bytes;
  head.body.clear();
  head.keep_alive = false;
  return true;
}

// Chooses the handler of a request whose head is complete, and begins its exchange.
request_reader::progress http_protocol::on_head(std::string_view& data) {
  request& head = incoming_->reader.parsed();
  head.peer = connection_.peer();
  head.secure = connection_.secure();
  server_.options().proxies.identify_client(head);
  // A proxy uses one connection for many clients, so the connection is charged to the latest
  // client.
  if (head.peer != connection_.peer()) connection_.charge_to(address_account(head.peer.bytes()));
  const auto [handler, body_bytes_max, takes_oversize, skips_body] = server_.routes().choose(head);
  if (takes_oversize && !head.is_upgrade()) incoming_->oversize_bytes = body_bytes_max + 1;
  auto progress = request_reader::progress::complete;
  if (skips_body && (head.chunked || head.content_length != 0)) {
    if (head.chunked) head.content_length = body_bytes_max + 1;
    head.keep_alive = false;
  } else {
    progress = begin_body(body_bytes_max, data);
  }
  const auto place = first_place_ + static_cast<std::uint32_t>(slots_.size());
  const auto new_exchange =
      std::make_shared<exchange>(*this, place, server_.next_number(), incoming_->reader.take());
  new_exchange->complete_ = progress == request_reader::progress::complete;
  new_exchange->is_surplus_ = surplus_ != nullptr;
  incoming_->handler = handler;
  incoming_->exchange = new_exchange;
  handler->on_head(new_exchange);
  return progress;
}

// Reads the part of the body that came with the head.
request_reader::progress http_protocol::begin_body(std::size_t bytes_max, std::string_view& data) {
  request& head = incoming_->reader.parsed();
  if (head.chunked && head.is_websocket_upgrade()) {
    // As in Node, an upgrade is answered once its head is complete. If it announces chunks, the end
    // of its empty body must not be read as a WebSocket frame.
    constexpr std::string_view no_chunks = "0\r\n\r\n";
    if (data.starts_with(no_chunks)) data.remove_prefix(no_chunks.size());
    head.keep_alive = false;  // If the upgrade is refused, later bytes must not count as a request.
    return request_reader::progress::complete;
  }
  auto progress = incoming_->reader.accept_body(bytes_max);
  if (progress != request_reader::progress::more) return progress;
  incoming_->continue_due = head.expects_continue;
  send_continue();
  progress = incoming_->reader.read(data);
  if (progress != request_reader::progress::more) return progress;
  incoming_->deadline = server_.home().now() + server_.options().http_request_body_timeout;
  update_timer();
  return progress;
}

void http_protocol::send_continue() {
  if (incoming_ == nullptr || !incoming_->continue_due || !slots_.empty()) return;
  incoming_->continue_due = false;
  connection_.send(shared_frame::make(frame_kind::raw, {"HTTP/1.1 100 Continue\r\n\r\n"}));
}

// Dispatches a complete request. An upgrade first waits for all earlier answers, because it takes
// over the connection.
void http_protocol::on_complete() {
  incoming_->exchange->complete_ = true;
  if (incoming_->exchange->is_upgrade() && !slots_.empty()) {
    incoming_->deferred = true;
    return;
  }
  dispatch();
}

// Gives the complete request a slot, and calls its handler unless that has answered early.
void http_protocol::dispatch() {
  const auto finished = std::move(incoming_);
  server_.count_request();

  const request& head = finished->exchange->req();
  slot request_slot;
  request_slot.open_exchange = finished->exchange.get();
  request_slot.handler = finished->handler;
  request_slot.number = finished->exchange->number();
  request_slot.head_only = head.method == method::head;
  request_slot.close = !head.keep_alive || surplus_ != nullptr;
  // Frames follow an upgrade, even if HTTP/1.0 or `Connection: close` allows no further request.
  upgrade_pending_ = finished->exchange->is_upgrade();
  no_more_requests_ = no_more_requests_ || (request_slot.close && !upgrade_pending_);
  if (upgrade_pending_ && head.http_1_0) warn_of_old_proxy();
  slots_.push_back(std::move(request_slot));
  update_timer();
  if (finished->early_answer)
    return answer(finished->exchange->place_, std::move(*finished->early_answer));
  try {
    finished->handler->on_body(std::move(finished->exchange));
  } catch (...) {
    server_.home().report_exception();  // The exchange was dropped, so the client gets 500.
  }
}

void http_protocol::warn_of_old_proxy() const {
  if (!server_.limiter().allows("old proxy", server_.home().now())) return;
  server_.options().log.warn(
      "websocket upgrade over HTTP/1.0 peer={}: configure the proxy for HTTP/1.1 (nginx: "
      "proxy_http_version 1.1)",
      connection_.peer().ip());
}

void http_protocol::answer(std::uint32_t place, response&& content) {
  const std::uint32_t index = place - first_place_;
  // An answer that is given early waits until the whole body of its request has arrived.
  if (index == slots_.size() && incoming_ != nullptr) {
    incoming_->early_answer = std::move(content);
    return;
  }
  GOSSAMER_CHECK(index < slots_.size());
  if (surplus_ != nullptr && content.status == 503) server_.count(refusal::server_full);
  slot& request_slot = slots_[index];
  request_slot.open_exchange = nullptr;
  request_slot.close = request_slot.close || content.close || server_.closes_after_answers();
  request_slot.encoded = encode(content, context_of(request_slot));
  if (index != 0) connection_.note_buffered(request_slot.encoded.head.size_bytes());
  upgrade_pending_ = false;
  send_answered();
}

void http_protocol::watch_write(std::uint32_t /*place*/, write_listener&& listener) {
  listener(connection_.open());
}

head_context http_protocol::context_of(const slot& request_slot) const {
  head_context context;
  context.to_head = request_slot.head_only;
  context.close = request_slot.close;
  context.keep_alive_s = static_cast<std::uint32_t>(
      std::chrono::duration_cast<seconds>(server_.options().keep_alive_timeout).count());
  context.date = server_.date();
  return context;
}

void http_protocol::send_answered() {
  // Answers leave in the order of the requests, so the first open exchange holds up all later
  // answers.
  std::size_t sent_count = 0;
  bool must_close = false;
  while (sent_count < slots_.size() && slots_[sent_count].open_exchange == nullptr && !must_close) {
    encoded_response& encoded = slots_[sent_count].encoded;
    connection_.send(std::exchange(encoded.head, {}));
    connection_.send(encoded.body);
    if (encoded.source != nullptr && !send_body(*encoded.source)) break;
    must_close =
        slots_[sent_count].close || (encoded.source != nullptr && server_.closes_after_answers());
    ++sent_count;
  }
  slots_.erase(slots_.begin(), slots_.begin() + static_cast<std::ptrdiff_t>(sent_count));
  first_place_ += static_cast<std::uint32_t>(sent_count);
  if (must_close) {
    no_more_requests_ = true;
    connection_.close_after_flush(flush_time_max);
    return abort_open();
  }
  // An idle connection does not keep the memory of a long pipeline.
  if (slots_.empty() && slots_.capacity() > 1) slots_.shrink_to_fit();
  send_continue();
  update_timer();
  if (slots_.empty() && incoming_ != nullptr && incoming_->deferred) return dispatch();
  update_reading();
}

// Sends the body piece by piece, and returns true once the kernel has the whole body. A piece is
// read only when the kernel has taken the previous piece.
bool http_protocol::send_body(const body_source& source) {
  if (transfer_ == nullptr) transfer_ = std::make_shared<body_transfer>();
  const std::size_t left_bytes = source.size_bytes() - transfer_->sent_bytes;
  if (connection_.queued_bytes() != 0) return false;
  if (left_bytes == 0) {
    transfer_.reset();
    return true;
  }
  if (std::exchange(transfer_->is_reading, true)) return false;
  source.read(transfer_->sent_bytes, std::min(left_bytes, body_piece_bytes),
              [this, home = server_.home().shared_from_this(),
               transfer = std::weak_ptr(transfer_)](std::optional<std::string> piece) {
                (void)home->post([this, transfer, piece = std::move(piece)] {
                  if (!transfer.expired()) on_piece(piece);
                });
              });
  return false;
}

// Sends the piece of a body that `send_body` has asked for. No value means that the read has
// failed.
void http_protocol::on_piece(const std::optional<std::string>& piece) {
  if (!connection_.open()) return;
  if (!piece) {
    if (server_.limiter().allows("download", server_.home().now()))
      server_.options().log.warn(
          "a download is aborted, because its file has shrunk or cannot be read");
    return connection_.abort(errc::unreadable_file);
  }
  transfer_->is_reading = false;
  transfer_->sent_bytes += piece->size();
  connection_.send(shared_frame::make(frame_kind::raw, {*piece}));
  send_answered();
}

void http_protocol::refuse(refusal reason) {
  server_.count(reason);
  server_.options().log.debug("http request refused peer={} reason={}", connection_.peer().ip(),
                              text(reason));
  no_more_requests_ = true;
  if (reason == refusal::body_too_large) incoming_->handler->on_body_too_large();
  abort_incoming();
  response content;
  content.status = status_of(reason);
  slot request_slot;
  request_slot.close = true;
  request_slot.encoded = encode(content, context_of(request_slot));
  slots_.push_back(std::move(request_slot));
  send_answered();
}

// Answers 500 for an exchange that was destroyed without an answer. If that happens on another
// thread, the lanes have ended, and nothing can be sent.
void http_protocol::dropped(std::uint32_t place) {
  if (server_.home().is_current()) return answer(place, plain_response(500));
  slots_[place - first_place_].open_exchange = nullptr;
}

// Gives the connection to another protocol. Returns null if it is closed or owes other answers.
connection* http_protocol::hijack(std::uint32_t place) {
  if (slots_.size() != 1 || place != first_place_ || !connection_.open()) return nullptr;
  slots_.clear();
  hijacked_ = true;
  // The connection gets the unread bytes now, because it may move to another lane and must take
  // them along.
  if (unconsumed_ != nullptr) connection_.unread(std::exchange(*unconsumed_, {}));
  upgrade_pending_ = false;
  connection_.cancel_wake();
  connection_.resume_reading();
  return &connection_;
}

void http_protocol::on_closed(error_code) {
  abort_open();
}

// The client has ended its side. Returns true if the connection stays open for the due answers.
bool http_protocol::on_half_closed() {
  no_more_requests_ = true;
  const auto is_wanted = [](const slot& request_slot) {
    return request_slot.open_exchange == nullptr || request_slot.handler->answers_half_closed();
  };
  if (slots_.empty() || upgrade_pending_ || !std::ranges::all_of(slots_, is_wanted)) {
    abort_open();
    return false;
  }
  is_half_closed_ = slots_.back().close = true;
  abort_incoming();
  update_timer();
  return true;
}

void http_protocol::abort_incoming(bool notify) {
  const auto unfinished = std::move(incoming_);
  if (unfinished == nullptr || unfinished->exchange == nullptr || !unfinished->exchange->open())
    return;
  unfinished->exchange->owner_ = nullptr;
  if (notify) unfinished->handler->on_abort(unfinished->exchange->number());
}

// Closes all exchanges before it calls any handler, because a handler may answer another exchange.
void http_protocol::abort_open(bool notify) {
  abort_incoming(notify);
  transfer_.reset();
  auto open_slots = std::exchange(slots_, {});
  first_place_ += static_cast<std::uint32_t>(open_slots.size());
  std::erase_if(open_slots,
                [](const slot& request_slot) { return request_slot.open_exchange == nullptr; });
  for (const slot& request_slot : open_slots) request_slot.open_exchange->owner_ = nullptr;
  if (!notify) return;
  for (const slot& request_slot : open_slots) request_slot.handler->on_abort(request_slot.number);
}

void http_protocol::on_drained() {
  if (hijacked_) return;
  if (transfer_ != nullptr) return send_answered();
  update_timer();
  update_reading();
}

// The last answer before a close gets as much time as any other answer.
bool http_protocol::keeps_flushing(time_point now) const {
  const milliseconds limit = server_.options().write_stall_max;
  return now - connection_.last_progress() < limit || connection_.has_delivered(limit);
}

void http_protocol::on_stopping() {
  if (!slots_.empty() || incoming_ != nullptr) return;
  if (first_place_ == 0) return update_timer();
  connection_.close_after_flush(flush_time_max, errc::server_stopping);
}

std::size_t http_protocol::buffered_bytes() const {
  std::size_t sum = incoming_ == nullptr ? 0 : incoming_->reader.buffered_bytes();
  for (const slot& request_slot : slots_) sum += request_slot.encoded.head.size_bytes();
  return sum;
}

bool http_protocol::may_read() const {
  const bool waits_for_earlier = incoming_ != nullptr && incoming_->deferred;
  return !upgrade_pending_ && !waits_for_earlier &&
         slots_.size() < server_.options().pipeline_max &&
         connection_.queued_bytes() < limits::send_hard_bytes;
}

// Reading continues after the last request, to notice that the client leaves.
void http_protocol::update_reading() {
  if (no_more_requests_ || may_read()) {
    connection_.resume_reading();
  } else {
    connection_.pause_reading();
  }
}

// Sets the connection's one timer to the timeout that applies in the current state.
void http_protocol::update_timer() {
  const auto now = server_.home().now();
  const auto& options = server_.options();
  if (connection_.queued_bytes() != 0) {
    connection_.wake_at(connection_.last_progress() + options.write_stall_max);
  } else if (incoming_ != nullptr && !incoming_->deferred) {
    connection_.wake_at(incoming_->deadline);
  } else if (slots_.empty() && first_place_ == 0 && server_.is_stopping()) {
    connection_.wake_at(opened_at_ + first_request_time);
  } else if (slots_.empty()) {
    connection_.wake_at(now + (first_place_ == 0 ? server_.head_time(surplus_ != nullptr)
                                                 : options.keep_alive_timeout));
  } else if (is_half_closed_) {
    // A client that has ended its side may have gone altogether, and only an answer would show
    // that. So the wait for the handler is limited.
    connection_.wake_at(now + options.write_stall_max);
  } else {
    connection_.cancel_wake();
  }
}

void http_protocol::on_timer(time_point now) {
  if (hijacked_) return;
  if (connection_.queued_bytes() != 0) {
    if (now - connection_.last_progress() < server_.options().write_stall_max)
      return update_timer();
    // A slow client may still be reading: the kernel takes more bytes only when a third of its
    // buffer is free, which may take minutes.
    if (connection_.has_delivered(server_.options().write_stall_max))
      return connection_.wake_at(now + server_.options().write_stall_max / 4);
    return connection_.abort(errc::write_stalled);
  }
  if (incoming_ != nullptr && !incoming_->deferred) {
    return refuse(incoming_->reader.in_body() ? refusal::body_timeout : refusal::head_timeout);
  }
  if (is_half_closed_) return connection_.abort(errc::closed_by_peer);
  if (!slots_.empty()) return;
  server_.count_idle();
  connection_.close_after_flush(flush_time_max, errc::timeout);
}

}  // namespace gossamer::http
