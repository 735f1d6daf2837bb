// Turns the messages for a socket of another node into events and commands for its id.
#include "actors/remote/socket_messages_caf.hpp"

#include "actors/socketio/image.hpp"
#include "gossamer/actors.hpp"
#include "gossamer/placeholders.hpp"
#include "runtime/cluster/bounds.hpp"
#include "runtime/cluster/exact_selection.hpp"
#include "runtime/node/node_port.hpp"

#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/sec.hpp>
#include <caf/system_messages.hpp>

#include <algorithm>
#include <functional>
#include <optional>

namespace gossamer::detail {

bool is_socket_message(const caf::type_erased_tuple& content) {
  return content.match_elements<emit_event>() || content.match_elements<emit_event_with_ack>() ||
         content.match_elements<join_rooms>() || content.match_elements<leave_rooms>() ||
         content.match_elements<disconnect_socket>();
}

// CAF marks an actor as cleaned up before it tells the actor's links.
bool is_normal_end(const caf::type_erased_tuple& content) {
  if (!content.match_elements<caf::exit_msg>()) return false;
  const auto& message = content.get_as<caf::exit_msg>(0);
  if (message.reason || !message.source) return false;
  const auto source = caf::actor_cast<caf::strong_actor_ptr>(message.source);
  return source == nullptr || source->get()->getf(caf::abstract_actor::is_cleaned_up_flag);
}

std::shared_ptr<promised_answer> promised_answer::to(caf::mailbox_element& message,
                                                     caf::strong_actor_ptr socket) {
  if (!message.mid.is_request() || message.sender == nullptr) return nullptr;
  const auto id = message.mid.response_id();
  message.mid.mark_as_answered();
  return std::make_shared<promised_answer>(std::move(socket), message.sender, id);
}

promised_answer::~promised_answer() {
  if (requester_ != nullptr) settle(errc::disconnected);
}

void promised_answer::settle(const error_code& error) {
  if (!error) return deliver(caf::make_message());
  deliver(caf::make_message(error == errc::disconnected
                                ? caf::make_error(caf::sec::request_receiver_down)
                                : actor_request::error_of(error)));
}

void promised_answer::settle_ack(const result<args>& ack) {
  if (!ack) return settle(ack.error());
  deliver(caf::make_message(client_ack{*ack}));
}

void promised_answer::deliver(caf::message answer) {
  if (const auto requester = std::exchange(requester_, nullptr))
    requester->enqueue(socket_, id_, std::move(answer), nullptr);
  guard_ = nullptr;
}

namespace {

/// How long a request waits for the socket's node. The requester usually has a shorter timeout.
constexpr seconds confirmation_time_max{60};
/// The bytes of a message between nodes that are left for its fields besides the event or rooms.
constexpr std::size_t other_fields_bytes = 128U << 10U;

/// One message for one socket of another node.
struct socket_call {
  node::node_port& nodes;
  const socket_address& address;
  const std::optional<node_id>& home;
  const std::shared_ptr<promised_answer>& answer;

  [[nodiscard]] cluster::selection receivers() const { return cluster::exactly(address.id); }

  /// Returns no error if a node has the socket.
  [[nodiscard]] static error_code presence_in(const cluster::request_outcome& outcome) {
    for (const auto& node_answer : outcome.answers) {
      for (const auto& part : node_answer.parts) {
        const auto* const sockets = std::get_if<cluster::socket_count>(&part);
        if (sockets != nullptr && sockets->count != 0) return {};
      }
    }
    return outcome.complete ? errc::disconnected : errc::outcome_unknown;
  }

  /// Looks for the socket, after all that this thread has sent. `done` runs on the first lane.
  void count(std::function<void(error_code presence)> done) const {
    auto on_outcome = [done = std::move(done)](const cluster::request_outcome& outcome) {
      done(presence_in(outcome));
    };
    (void)nodes.ask(cluster::count_sockets{{}, address.nsp, receivers()}, confirmation_time_max,
                    std::move(on_outcome), home);
  }

  [[nodiscard]] error_code publish(cluster::message content, cluster::priority urgency) const {
    if (nodes.publishes_alone()) return {};
    return as_errc(nodes.send(std::move(content), urgency, home));
  }

  [[nodiscard]] error_code publish_and_confirm(cluster::message content,
                                               cluster::priority urgency) const {
    const error_code error = publish(std::move(content), urgency);
    if (!error && answer != nullptr)
      count([answer = answer](error_code presence) { answer->settle(presence); });
    return error;
  }

  // The first count shows whether there was a socket, and the second that the command has run. The
  // same nodes answer both in their order.
  [[nodiscard]] error_code disconnect(bool close, time_point now) const {
    const auto earlier = std::make_shared<error_code>(errc::outcome_unknown);
    if (answer != nullptr) count([earlier](error_code presence) { *earlier = presence; });
    const auto error = publish(cluster::sockets_disconnect{address.nsp, receivers(), close, now},
                               cluster::priority::control);
    if (error || answer == nullptr) return error;
    count([answer = answer, earlier](error_code presence) {
      answer->settle(presence == errc::outcome_unknown ? presence : *earlier);
    });
    return {};
  }

  template <class Command>
  [[nodiscard]] error_code change_rooms(const std::vector<std::string>& names,
                                        time_point now) const {
    namespace bounds = cluster::bounds;
    std::size_t size_bytes = other_fields_bytes;
    for (const std::string& name : names) {
      if (name.size() > bounds::room_bytes_max) return errc::message_too_large;
      size_bytes += sizeof(std::uint64_t) + name.size();
    }
    if (names.size() > bounds::rooms_max || size_bytes > bounds::message_bytes_max)
      return errc::message_too_large;
    return publish_and_confirm(Command{address.nsp, receivers(), names, now},
                               cluster::priority::control);
  }

  // The socket's node would drop a faulty event without a word, so it is checked here.
  [[nodiscard]] result<cluster::event_image> image_of(const emit_event& event) const {
    if (socketio::is_reserved_event(event.name)) return errc::reserved_event_name;
    auto image = socketio::image_of(address.nsp, event.name, event.arguments);
    if (image.size_bytes() + other_fields_bytes > cluster::bounds::message_bytes_max)
      return errc::message_too_large;
    if (!socketio::event_in(image)) return errc::bad_arguments;
    if (address.has_default_parser &&
        !socketio::fits_default_parser(image.json.view(), image.attachments.size()))
      return errc::bad_arguments;
    return image;
  }

  [[nodiscard]] error_code emit(const emit_event& event) const {
    auto image = image_of(event);
    if (!image) return image.error();
    return publish_and_confirm(cluster::broadcast{std::move(*image), receivers(), {}},
                               cluster::priority::data);
  }

  [[nodiscard]] static result<args> ack_in(const cluster::ack_outcome& outcome) {
    if (!outcome.answers.empty())
      return socketio::args_in(outcome.answers.front().json, outcome.answers.front().attachments);
    if (outcome.limit) return errc::link_full;
    if (outcome.complete) return errc::disconnected;
    return outcome.timed_out ? errc::ack_timeout : errc::outcome_unknown;
  }

  [[nodiscard]] error_code ask_client(const emit_event_with_ack& question) const {
    auto image = image_of(question.event);
    if (!image) return image.error();
    const auto timeout =
        std::clamp(question.timeout, milliseconds(1), cluster::bounds::timeout_max);
    auto on_outcome = [answer = answer](const cluster::ack_outcome& outcome) {
      if (answer != nullptr) answer->settle_ack(ack_in(outcome));
    };
    cluster::broadcast_ack event{{}, timeout, std::move(*image), receivers(), {}};
    return as_errc(nodes.ask(std::move(event), std::move(on_outcome), home));
  }

  [[nodiscard]] static error_code as_errc(const error_code& error) {
    if (!error) return {};
    return error == cluster::errc::link_full ? errc::link_full : errc::server_stopped;
  }
};

}  // namespace

error_code send_to_socket(node::node_port& nodes, const socket_address& address,
                          const std::optional<node_id>& home, const caf::type_erased_tuple& content,
                          time_point now, const std::shared_ptr<promised_answer>& answer) {
  const socket_call call{nodes, address, home, answer};
  if (content.match_elements<emit_event>()) return call.emit(content.get_as<emit_event>(0));
  if (content.match_elements<emit_event_with_ack>())
    return call.ask_client(content.get_as<emit_event_with_ack>(0));
  if (content.match_elements<join_rooms>())
    return call.change_rooms<cluster::sockets_join>(content.get_as<join_rooms>(0).names, now);
  if (content.match_elements<leave_rooms>())
    return call.change_rooms<cluster::sockets_leave>(content.get_as<leave_rooms>(0).names, now);
  if (content.match_elements<disconnect_socket>())
    return call.disconnect(content.get_as<disconnect_socket>(0).close, now);
  return call.disconnect(content.get_as<caf::exit_msg>(0).reason == caf::exit_reason::kill, now);
}

}  // namespace gossamer::detail
