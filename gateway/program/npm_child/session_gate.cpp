// Controls the output of one Engine.IO session of the application. Packets are held until the other
// nodes have confirmed a round (a batch of joins), or diverted through the application if it must
// see them.
#include "gateway/program/npm_child/session_gate.hpp"

#include "gateway/program/npm_child/limit_log.hpp"

#include <algorithm>

namespace gossamer::npm_child {

session_gate::session_gate(gate_context& context, std::uint64_t number, engine_session& session)
    : session_(&session),
      revision_(static_cast<std::uint8_t>(session.revision())),
      id_(session.id()),
      context_(context),
      number_(number),
      handshake_(session.handshake()) {}

send_status session_gate::send(std::span<const shared_frame> frames) {
  if (!is_diverted_ || session_ == nullptr) return write(frames);
  app_link& link = context_.link;
  if (frames.empty() || (link.is_executing() && !context_.diverts_own_events))
    return send_status::queued;
  if (link.is_full() && !std::exchange(has_lost_packet_, true))
    log_limit(context_.home, "64 MiB wait for the application, so tapped clients are closed");
  if (has_lost_packet_) return send_status::over_limit;
  context_.reports.send_all();  // The application may filter the packet by the socket's rooms.
  to_app::outgoing packet{number_, !link.is_executing(), !frames.front().plain_only()};
  const auto address_of = [](const shared_frame& frame) { return frame.wire().data(); };
  if (!std::ranges::equal(frames, context_.last_diverted, {}, address_of, address_of)) {
    context_.last_diverted.assign(frames.begin(), frames.end());
    for (const shared_frame& frame : frames) {
      const bool is_binary = frame.kind() == frame_kind::binary;
      packet.frames.push_back({is_binary, frame.payload().substr(is_binary ? 0 : 1)});
    }
  }
  link.send(std::move(packet));
  return send_status::queued;
}

send_status session_gate::write(std::span<const shared_frame> frames) {
  if (session_ == nullptr) return send_status::closed;
  for (const shared_frame& frame : frames) sent_bytes_ += frame.size_bytes();
  if (round_ == 0) return session_->send(frames);
  for (const shared_frame& frame : frames) {
    held_frames_.push_back({round_, frame});
    held_bytes_ += frame.size_bytes();
  }
  if (held_bytes_ <= held_bytes_max) return send_status::queued;
  return send_held(round_);
}

void session_gate::hold(std::uint64_t round) {
  round_ = std::max(round_, round);
  const auto place = std::ranges::lower_bound(open_rounds_, round);
  if (place == open_rounds_.end() || *place != round) open_rounds_.insert(place, round);
}

send_status session_gate::send_held(std::uint64_t round) {
  if (round >= round_) {
    round_ = 0;
    open_rounds_.clear();
    open_rounds_.shrink_to_fit();
  }
  const auto end = std::ranges::upper_bound(held_frames_, round, {}, &held_frame::round);
  std::vector<shared_frame> frames;
  for (held_frame& entry : std::span(held_frames_.begin(), end)) {
    held_bytes_ -= entry.frame.size_bytes();
    frames.push_back(std::move(entry.frame));
  }
  held_frames_.erase(held_frames_.begin(), end);
  if (held_frames_.empty()) held_frames_.shrink_to_fit();
  if (frames.empty()) return send_status::queued;
  const send_status status = session_->send(frames);
  // A guest passes the frames to another child without queueing them, so it reports no drain.
  if (status == send_status::queued) on_drain();
  return status;
}

void session_gate::release(std::uint64_t round) {
  std::erase(open_rounds_, round);
  const std::uint64_t last_ended = open_rounds_.empty() ? round_ : open_rounds_.front() - 1;
  if (session_ != nullptr && send_held(last_ended) == send_status::over_limit) check_budget();
}

void session_gate::await_drain() {
  awaits_drain_ = true;
  on_drain();
}

void session_gate::on_drain() {
  if (!awaits_drain_ || queued_bytes() != 0) return;
  if (transport() == transport_kind::polling && !ready_for_volatile()) return;  // No poll waits.
  awaits_drain_ = false;
  context_.link.send(to_app::drained{number_});
}

void session_gate::on_close() {
  last_account_ = std::exchange(session_, nullptr)->account();
  held_frames_ = {};
  held_bytes_ = 0;
}

transport_kind session_gate::transport() const {
  return session_ == nullptr ? transport_kind::polling : session_->transport();
}

detail::account_id session_gate::account() const {
  return session_ == nullptr ? last_account_ : session_->account();
}

void session_gate::charge_to(detail::account_id account) {
  if (session_ != nullptr) session_->charge_to(account);
}

void session_gate::note_buffered(std::size_t size_bytes) {
  if (session_ != nullptr) session_->note_buffered(size_bytes);
}

bool session_gate::ready_for_volatile() const {
  return session_ != nullptr && session_->ready_for_volatile();
}

std::size_t session_gate::queued_bytes() const {
  return session_ == nullptr ? 0 : held_bytes_ + session_->queued_bytes();
}

void session_gate::check_budget() {
  if (has_lost_packet_) close(disconnect_reason::transport_error);
  if (session_ != nullptr) session_->check_budget();
}

void session_gate::close(disconnect_reason reason) {
  if (session_ == nullptr) return;
  (void)send_held(round_);
  session_->close(reason);
}

}  // namespace gossamer::npm_child
