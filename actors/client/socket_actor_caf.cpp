// The actor part of a socket: messages, exits and monitors. The rest is socket_core.
#include "actors/client/client_core.hpp"
#include "actors/remote/addressed_actor_caf.hpp"
#include "actors/remote/socket_messages_caf.hpp"
#include "actors/sending/requests_caf.hpp"
#include "actors/sending/socket_commands.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/actors.hpp"

#include <caf/default_attachable.hpp>
#include <caf/exit_reason.hpp>

#include <memory>
#include <mutex>

namespace gossamer {
namespace detail {
namespace {

std::size_t size_of(const emit_event& event) {
  return event.name.size() + argument_bytes(event.arguments.view());
}

std::size_t size_of(const std::vector<std::string>& names) {
  std::size_t sum = 0;
  for (const auto& name : names) sum += sizeof(std::string) + name.size();
  return sum;
}

class socket_actor final : public addressed_actor, public socket_core {
 public:
  socket_actor(caf::actor_config& config, nsp_core* nsp, socket_owner* owner,
               engine_session* session)
      : addressed_actor(config), socket_core(*nsp, *owner, *session) {}

  [[nodiscard]] const char* name() const override { return "socket"; }
  void release(disconnect_reason reason) noexcept override { terminate(exit_reason_of(reason)); }
  void share_handle() override {
    if (nsp.server().scope.empty()) return;
    expect_address();
    if (state != socket_state::connecting) on_connected();
  }
  void on_connected() override {
    if (!lacks_address()) return;
    const server_core& server = nsp.server();
    set_address({server.scope, nsp.name(), id_of(ref()), server.parser() == nullptr});
  }

  using addressed_actor::enqueue;
  // The rooms of a join are promised at once, because its sender may emit to them next.
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) override {
    if (ends_only_a_link(message->content())) return;
    if (!message->content().match_elements<join_rooms>())
      return addressed_actor::enqueue(std::move(message), unit);
    const nsp_use pinned_nsp(nsp_ref{&nsp, nsp_serial});
    if (!pinned_nsp) return addressed_actor::enqueue(std::move(message), unit);
    const auto promised = std::make_shared<lane_promises>(nsp, home_lane);
    for (const auto& room : message->content().get_as<join_rooms>(0).names) promised->add(room);
    addressed_actor::enqueue(std::move(message), unit);
    (void)lean_actor::home().post([promised] {});
  }

 protected:
  [[nodiscard]] std::size_t bytes_of(
      const caf::type_erased_tuple& content) const noexcept override {
    if (content.match_elements<emit_event>()) return size_of(content.get_as<emit_event>(0));
    if (content.match_elements<emit_event_with_ack>())
      return size_of(content.get_as<emit_event_with_ack>(0).event);
    if (content.match_elements<join_rooms>()) return size_of(content.get_as<join_rooms>(0).names);
    if (content.match_elements<leave_rooms>()) return size_of(content.get_as<leave_rooms>(0).names);
    return text_bytes_of(content);
  }
  // A full queue never refuses a join, leave or disconnect, just as it does not refuse the socket's
  // methods for them. The sender relies on these orders.
  [[nodiscard]] post_kind post_kind_of(
      const caf::type_erased_tuple& content) const noexcept override {
    const bool is_order = content.match_elements<join_rooms>() ||
                          content.match_elements<leave_rooms>() ||
                          content.match_elements<disconnect_socket>();
    return is_order ? post_kind::control : post_kind::data;
  }

  void on_message(caf::mailbox_element& message) override {
    const callback_scope scope(lean_actor::home());
    if (message.mid.is_response()) return take_answer(*this, message);
    if (!is_socket_message(message.content())) return drop_unknown(message);
    const auto answer = promised_answer::to(message, ctrl());
    const bool has_gone = state == socket_state::closing || state == socket_state::closed;
    if (answer != nullptr && has_gone) return answer->settle(errc::disconnected);
    const auto& content = message.content();
    if (content.match_elements<emit_event_with_ack>())
      return ask_client(content.get_as<emit_event_with_ack>(0), answer);
    const error_code error = apply(content);
    if (answer != nullptr) answer->settle(error);
  }

  void on_exit_message(caf::error reason) override {
    if (state == socket_state::closing || state == socket_state::closed) return;
    const callback_scope scope(lean_actor::home());
    owner->disconnect(*this, reason == caf::exit_reason::kill);
  }

 private:
  // An exit message that has come as an envelope may be ahead of the news of its sender's end.
  [[nodiscard]] bool ends_only_a_link(const caf::type_erased_tuple& content) {
    if (!content.match_elements<caf::exit_msg>()) return false;
    const auto& message = content.get_as<caf::exit_msg>(0);
    const bool has_ended = is_normal_end(content);
    const bool is_remote = message.source && message.source.node() != node();
    if (message.reason || !(has_ended || is_remote)) return false;
    const caf::default_attachable::observe_token link{message.source,
                                                      caf::default_attachable::link};
    return detach(link) != 0 || has_ended;
  }

  [[nodiscard]] error_code apply(const caf::type_erased_tuple& content) const {
    if (content.match_elements<emit_event>()) {
      const auto& event = content.get_as<emit_event>(0);
      return socket(ref()).emit(event.name, event.arguments);
    }
    if (content.match_elements<join_rooms>())
      return join(ref(), content.get_as<join_rooms>(0).names);
    if (content.match_elements<leave_rooms>())
      return leave(ref(), content.get_as<leave_rooms>(0).names);
    return disconnect(ref(), content.get_as<disconnect_socket>(0).close);
  }

  void ask_client(const emit_event_with_ack& question,
                  const std::shared_ptr<promised_answer>& answer) const {
    const auto on_ack = [answer](const result<args>& ack) {
      if (answer != nullptr) answer->settle_ack(ack);
    };
    const auto& event = question.event;
    const emit_flags flags{.timeout = question.timeout};
    if (const auto error = emit_with_ack(ref(), event.name, event.arguments, flags, on_ack))
      on_ack(error);
  }
};
// The limit is 320 bytes on x86-64. The mutex of CAF's actors is larger on arm64.
static_assert(sizeof(socket_actor) <= 280 + sizeof(std::mutex),
              "an idle client would take the next size class");

}  // namespace

socket_core& make_socket_actor(nsp_core& nsp, socket_owner& owner, engine_session& session) {
  const auto handle = spawn_on<socket_actor>(session.home(), &nsp, &owner, &session);
  return *static_cast<socket_actor*>(caf::actor_cast<caf::abstract_actor*>(handle));
}

}  // namespace detail

caf::actor actor_of(const socket& target) {
  const auto& socket_handle = target.ref();
  const detail::nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return {};
  auto* core = detail::on_lane(socket_handle);
  if (core == nullptr) return {};
  core->share_handle();
  return caf::actor_cast<caf::actor>(static_cast<detail::socket_actor*>(core));
}

caf::error exit_reason_of(disconnect_reason reason) {
  return {static_cast<std::uint8_t>(static_cast<std::uint8_t>(reason) + 1), caf::atom("sio")};
}

}  // namespace gossamer
