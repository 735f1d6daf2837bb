#include "actors/table/socket_core.hpp"

#include "actors/table/server_core.hpp"

namespace gossamer::detail {

socket_core::socket_core(nsp_core& its_nsp, socket_owner& its_owner, engine_session& its_session)
    : nsp(its_nsp),
      owner(&its_owner),
      session(&its_session),
      home_lane(its_session.home().index()),
      nsp_serial(its_nsp.ref().serial),
      created_at(its_session.home().now()) {}

lane& socket_core::home() const {
  return nsp.server().lanes().at(home_lane);
}

send_status socket_core::send(std::span<const shared_frame> frames) {
  if (ending != socket_ending::none) return send_status::closed;
  const auto status = session->send(frames);
  if (status != send_status::over_limit) return status;
  (void)home().post([who = ref(), &here = home()] {
    const callback_scope scope(here);
    const auto* socket = who.nsp->server().find(who);
    if (socket != nullptr && socket->session != nullptr) socket->session->check_budget();
  });
  return status;
}

rooms::membership_change socket_core::enter_room(rooms::room& room) {
  const auto change = room.join(home_lane, *this);
  constexpr std::size_t few = 16;
  const bool may_count = memberships().size() > few || room.size_bytes() > free_room_bytes / few;
  if (change && may_count && session != nullptr)
    session->note_buffered(room.size_bytes() / room.member_count());
  return change;
}

socket_extras& socket_core::extra() {
  if (extras == nullptr) extras = std::make_unique<socket_extras>();
  return *extras;
}

void socket_core::release_later(disconnect_reason reason) {
  const auto end = [this, reason, &from = nsp, &here = home()] {
    {
      const callback_scope scope(here);
      const turn_scope turn(from.turns());
      extras.reset();  // destroys what the application has attached
    }
    release(reason);  // may destroy this
    from.server().leave(from);
  };
  // If the lane has stopped, nothing runs there any more: the socket can end here.
  if (home().post(end) != post_result::accepted) end();
}

}  // namespace gossamer::detail
