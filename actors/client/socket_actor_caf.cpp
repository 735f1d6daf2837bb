// The actor part of a socket: messages, exits and monitors. The rest is socket_core.
#include "actors/client/client_core.hpp"
#include "actors/sending/requests_caf.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/actors_caf.hpp"

#include <caf/exit_reason.hpp>
#include <caf/message_handler.hpp>

#include <mutex>

namespace gossamer {
namespace detail {
namespace {

std::size_t size_of(const emit_event& event) {
  std::size_t sum = event.name.size() + event.arguments.view().items().size();
  for (const auto& attachment : event.arguments.view().attachments()) sum += attachment.size();
  return sum;
}

std::size_t size_of(const std::vector<std::string>& names) {
  std::size_t sum = 0;
  for (const auto& name : names) sum += sizeof(std::string) + name.size();
  return sum;
}

class socket_actor final : public lean_actor, public socket_core {
 public:
  socket_actor(caf::actor_config& config, nsp_core* nsp, socket_owner* owner,
               engine_session* session)
      : lean_actor(config), socket_core(*nsp, *owner, *session) {}

  [[nodiscard]] const char* name() const override { return "socket"; }
  void release(disconnect_reason reason) noexcept override { terminate(exit_reason_of(reason)); }

 protected:
  [[nodiscard]] std::size_t bytes_of(
      const caf::type_erased_tuple& content) const noexcept override {
    if (content.match_elements<emit_event>()) return size_of(content.get_as<emit_event>(0));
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
    const auto socket_handle = ref();
    caf::message_handler handlers{
        [&](emit_event& event) { (void)socket(socket_handle).emit(event.name, event.arguments); },
        [&](join_rooms& rooms) { (void)join(socket_handle, rooms.names); },
        [&](leave_rooms& rooms) { (void)leave(socket_handle, rooms.names); },
        [&](disconnect_socket& order) { (void)disconnect(socket_handle, order.close); },
    };
    auto content = message.move_content_to_message();
    if (!handlers(content)) drop_unknown(message);
  }

  void on_exit_message(caf::error reason) override {
    if (state == socket_state::closing || state == socket_state::closed) return;
    const callback_scope scope(lean_actor::home());
    owner->disconnect(*this, reason == caf::exit_reason::kill);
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
  return caf::actor_cast<caf::actor>(static_cast<detail::socket_actor*>(core));
}

caf::error exit_reason_of(disconnect_reason reason) {
  return {static_cast<std::uint8_t>(static_cast<std::uint8_t>(reason) + 1), caf::atom("sio")};
}

}  // namespace gossamer
