// The load test scenarios `echo`, `broadcast` and `rooms`. One client of each group sends events
// with a stamp (a number and a time), from which the receivers find losses and latencies. `owed`
// counts the deliveries that a group still awaits. Without a fixed rate, it paces the sender.
#include "gateway/program/bench/numbered_events.hpp"

#include "gateway/program/bench/stamp.hpp"
#include "runtime/base/plain_text.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::bench {
namespace {

constexpr std::size_t sends_per_turn_max = 1000;
constexpr duration other_threads_interval = std::chrono::microseconds(200);

std::string_view event_of(const settings& config) {
  if (!config.event.empty()) return config.event;
  if (config.kind == scenario_kind::echo) return config.asks_ack ? "ping" : "echo";
  return config.kind == scenario_kind::rooms ? "room" : "broadcast";
}

}  // namespace

numbered_events::numbered_events(const client_context& context, assignment part, time_point now)
    : client_pool(context, std::move(part), now) {
  const std::size_t size = context.config.group_size();
  for (client& participant : clients_) {
    stream* const shared = &part_.streams[participant.number() / size];
    if (groups_.empty() || groups_.back().shared != shared) {
      groups_.push_back(
          {shared, part_.run + static_cast<std::uint32_t>(participant.number() / size)});
    }
    if (participant.number() % size == 0) groups_.back().sender = &participant;
    receivers_.push_back({groups_.size() - 1, {}});
  }
  for (group& each_group : groups_) {
    if (each_group.sender != nullptr) senders_.push_back(&each_group);
  }
  event_ = fmt::format("[{},\"", boost::json::serialize(event_of(context.config)));
  if (context.config.kind == scenario_kind::rooms) {
    room_offset_ = event_.size();
    event_ += "00000000\",\"";
  }
  stamp_offset_ = event_.size();
  event_.append(std::max(context.config.payload_bytes, stamp::size_bytes), 'x') += "\"]";
}

void numbered_events::prepare(client& participant) {
  if (context_.config.kind != scenario_kind::rooms) return enter(participant);
  participant.emit(fmt::format(R"(["join","{:08x}"])", group_of(participant.slot()).id), 0);
}

void numbered_events::enter(client& participant) {
  ++group_of(participant.slot()).shared->receivers;
  admit(participant);
}

void numbered_events::on_gone(client& participant) {
  stream& shared = *group_of(participant.slot()).shared;
  const sequence_check& check = receivers_[participant.slot()].check;
  const std::uint64_t sent = shared.sent;
  --shared.receivers;
  shared.owed -= static_cast<std::int64_t>(sent - check.next());
  context_.counts.lost += check.missing(sent);
}

// Returns true if the server has kept the event's kind (event or ack), name and payload.
bool numbered_events::is_intact(const packet& incoming, std::string_view after_stamp) const {
  const std::string_view sent = event_;
  const auto tail = sent.substr(stamp_offset_ + stamp::size_bytes);
  if (incoming.is_ack != context_.config.asks_ack ||
      !after_stamp.starts_with(tail.substr(0, tail.size() - 1))) {
    return false;
  }
  const auto name = sent.substr(1, (room_offset_ != 0 ? room_offset_ : stamp_offset_) - 3);
  // A server may escape an event name that is not ASCII, so a name with escapes is accepted.
  return incoming.is_ack || stripped(incoming.json.substr(1)).starts_with(name) ||
         incoming.json.contains("\\u");
}

void numbered_events::on_packet(client& participant, const packet& incoming) {
  if (!is_admitted(participant.slot())) {
    if (incoming.is_ack && context_.config.kind == scenario_kind::rooms) enter(participant);
    return;
  }
  group& own_group = group_of(participant.slot());
  std::string_view rest = incoming.json;
  const auto event_stamp = stamp::take(rest);
  if (!event_stamp || event_stamp->stream - part_.run >= part_.streams.size())
    return;  // The event does not belong to this test.
  if (event_stamp->stream != own_group.id)
    return context_.counts.fail("a client got an event that was for others");
  if (event_stamp->number >= own_group.shared->sent || !is_intact(incoming, rest)) {
    return context_.counts.fail("an event came back changed: in its name, its kind or its text");
  }
  sequence_check& check = receivers_[participant.slot()].check;
  const std::uint64_t before = check.next();
  switch (check.receive(event_stamp->number)) {
    case sequence_check::verdict::doubled: ++context_.counts.doubled; return;
    case sequence_check::verdict::reordered: ++context_.counts.reordered; break;
    case sequence_check::verdict::in_order:
      if (own_group.progress == 0) advanced_.push_back(&own_group);
      own_group.progress += static_cast<std::int64_t>(check.next() - before);
  }
  context_.counts.complete(clock::now() - event_stamp->scheduled);
}

void numbered_events::send(group& own_group, time_point scheduled) {
  if (room_offset_ != 0) fmt::format_to(event_.data() + room_offset_, "{:08x}", own_group.id);
  own_group.shared->owed += own_group.shared->receivers;
  const std::uint64_t number = own_group.shared->sent++;
  stamp{own_group.id, number, scheduled}.write(event_.data() + stamp_offset_);
  ++context_.counts.sent;
  own_group.sender->emit(event_, context_.config.asks_ack ? std::optional(number) : std::nullopt);
}

void numbered_events::fill_window(group& own_group, time_point now) {
  if (!is_looping_ || own_group.sender == nullptr) return;
  const auto others_max = static_cast<std::int64_t>(context_.config.in_flight - 1);
  // The count is negative if deliveries have arrived after `forgive_stalled` gave them up.
  if (own_group.shared->owed < 0) own_group.shared->owed = 0;
  for (std::size_t i = 0; i < context_.config.in_flight && is_admitted(own_group.sender->slot()) &&
                          own_group.shared->owed <= others_max * own_group.shared->receivers;
       ++i) {
    send(own_group, now);
  }
}

void numbered_events::forgive_stalled(time_point now) {
  sweep_at_ = now + stall_time;
  for (group* each_group : senders_) {
    const std::uint64_t sent = each_group->shared->sent;
    const std::int64_t owed = each_group->shared->owed;
    const bool has_sent = std::exchange(each_group->sent_at_sweep, sent) != sent;
    if (std::exchange(each_group->owed_at_sweep, owed) == owed && !has_sent)
      each_group->shared->owed = 0;
    fill_window(*each_group, now);
  }
}

time_point numbered_events::send_due(time_point now) {
  for (std::size_t i = 0; i < sends_per_turn_max && schedule_.next() <= now; ++i) {
    const time_point scheduled = schedule_.take();
    group& own_group = *senders_[next_sender_++ % senders_.size()];
    if (!is_admitted(own_group.sender->slot())) continue;
    context_.counts.send_delay.add(now - scheduled);
    send(own_group, scheduled);
  }
  return schedule_.next();
}

time_point numbered_events::advance(time_point now) {
  const time_point wake = std::min(client_pool::advance(now), send_due(now));
  for (group* each_group : advanced_) {
    each_group->shared->owed -= std::exchange(each_group->progress, 0);
    fill_window(*each_group, now);
  }
  advanced_.clear();
  if (!is_looping_ || senders_.empty()) return wake;
  if (now >= sweep_at_) forgive_stalled(now);
  if (context_.config.kind != scenario_kind::broadcast || context_.config.threads == 1) {
    return std::min(wake, sweep_at_);
  }
  fill_window(*senders_.front(), now);
  return now + other_threads_interval;
}

void numbered_events::begin(time_point now) {
  is_looping_ = context_.config.rate == 0;
  if (is_looping_ || senders_.empty()) return;
  const double share =
      static_cast<double>(senders_.size()) / static_cast<double>(part_.streams.size());
  const std::chrono::duration<double> offset(static_cast<double>(part_.thread) /
                                             context_.config.rate);
  schedule_ = {now + std::chrono::duration_cast<duration>(offset), context_.config.rate * share};
}

void numbered_events::end(time_point now) {
  client_pool::end(now);
  is_looping_ = false;
  schedule_.end(now);
}

std::uint64_t numbered_events::missing() const {
  std::uint64_t sum = 0;
  for (std::size_t slot = 0; slot < receivers_.size(); ++slot) {
    const receiver& entry = receivers_[slot];
    if (is_admitted(slot)) sum += entry.check.missing(groups_[entry.group].shared->sent);
  }
  return sum;
}

void numbered_events::finish() {
  context_.counts.lost += missing();
  if (const auto unsent = schedule_.remaining()) {
    context_.counts.fail("the generator could not send an event at this rate", unsent);
  }
  client_pool::finish();
}

scenario::state numbered_events::current_state() const {
  state status = client_pool::current_state();
  status.is_done = has_ended_ && schedule_.remaining() == 0 && missing() == 0;
  return status;
}

}  // namespace gossamer::bench
