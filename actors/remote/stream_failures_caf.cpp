// Sends the messages by which CAF's own actors end a stream by force.
#include "actors/remote/stream_failures_caf.hpp"

#include <caf/downstream_msg.hpp>
#include <caf/make_message.hpp>
#include <caf/stream_aborter.hpp>
#include <caf/system_messages.hpp>
#include <caf/upstream_msg.hpp>

namespace gossamer::detail {

void abort_stream(remote_proxy& target, const caf::mailbox_element& lost, const caf::error& error) {
  const caf::type_erased_tuple& content = lost.content();
  const auto drop_source = [&](const caf::strong_actor_ptr& source, caf::stream_slots slots) {
    if (source == nullptr) return;
    source->get()->eq_impl(
        caf::make_message_id(), target.ctrl(), nullptr,
        caf::make<caf::upstream_msg::forced_drop>(slots, target.address(), error));
  };
  if (content.match_elements<caf::open_stream_msg>()) {
    const auto& opening = content.get_as<caf::open_stream_msg>(0);
    drop_source(opening.prev_stage, {0, opening.slot});
  } else if (content.match_elements<caf::downstream_msg>()) {
    const auto& part = content.get_as<caf::downstream_msg>(0);
    if (caf::holds_alternative<caf::downstream_msg::forced_close>(part.content)) return;
    drop_source(lost.sender, part.slots.invert());
    target.eq_impl(caf::make_message_id(), lost.sender, nullptr,
                   caf::make<caf::downstream_msg::forced_close>(part.slots, part.sender, error));
  }
}

void note_message_to_source(const caf::strong_actor_ptr& source,
                            const caf::type_erased_tuple& content) {
  using caf::upstream_msg;
  const auto& message = content.get_as<upstream_msg>(0);
  const auto sink = caf::actor_cast<caf::strong_actor_ptr>(message.sender);
  if (sink == nullptr || caf::holds_alternative<upstream_msg::ack_batch>(message.content)) return;
  constexpr auto mode = caf::stream_aborter::sink_aborter;
  caf::stream_aborter::del(sink, source->address(), message.slots.receiver, mode);
  if (caf::holds_alternative<upstream_msg::ack_open>(message.content))
    caf::stream_aborter::add(sink, source->address(), message.slots.receiver, mode);
}

void note_message_to_sink(remote_proxy& sink, const caf::type_erased_tuple& content) {
  if (!content.match_elements<caf::downstream_msg>()) return;
  const auto& message = content.get_as<caf::downstream_msg>(0);
  if (caf::holds_alternative<caf::downstream_msg::batch>(message.content)) return;
  caf::stream_aborter::del(sink.ctrl(), message.sender, message.slots.sender,
                           caf::stream_aborter::sink_aborter);
}

}  // namespace gossamer::detail
