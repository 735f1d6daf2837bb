// Changes many sockets: their rooms, and their connections.
#include "actors/sending/broadcast.hpp"
#include "actors/sending/other_nodes.hpp"
#include "gossamer/detail/operations.hpp"

namespace gossamer::detail {
namespace {

/// Sends `command` to the other nodes, and calls `act(socket_ref)` for the selected sockets here.
/// It takes the road of a broadcast, so that it finds a session that moves.
template <class Command, class Act>
error_code remove_access(const nsp_ref& nsp, const audience& which, Command command, Act act) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  auto& server = nsp.core->server();
  auto* const sessions = server.recovering;
  auto* const revoking = sessions != nullptr && sessions->revokes() ? sessions : nullptr;
  const auto choose = [&]() -> receivers {
    if (auto* const nodes = nodes_for(*nsp.core, which)) {
      command.nsp = nsp.core->name();
      command.which = by_names(which);
      (void)nodes->send(std::move(command), cluster::priority::control);
    }
    auto job = std::make_shared<const selection_job>(*nsp.core, which);
    const auto lanes = job->lanes();
    return {std::move(job), lanes};
  };
  return on_receivers(
      server, revoking, delivery_cost, post_kind::control, choose,
      [revoking, act = std::move(act)](const selection_job& job, lane_index here, std::uint64_t) {
        if (revoking != nullptr) revoking->discard(here, job);
        for (const auto& ref : refs_of(job, here)) act(ref);
      });
}

}  // namespace

error_code sockets_join(const nsp_ref& nsp, const audience& which, std::vector<std::string> names) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  if (auto* const nodes = nodes_for(*nsp.core, which)) {
    (void)nodes->send(cluster::sockets_join{nsp.core->name(), by_names(which), names},
                      cluster::priority::control);
  }
  const auto job = std::make_shared<const selection_job>(*nsp.core, which);
  const auto mask = job->lanes();
  // Announces the members now, so that the sender's next emit to these rooms follows to the lanes.
  const auto promised = std::make_shared<std::vector<rooms::room_ptr>>();
  for (const auto& name : names) promised->push_back(nsp.core->rooms().find_or_create(name));
  const auto withdraw = [promised](lane_index lane) {
    for (const auto& room : *promised) room->withdraw(lane);
  };
  for (auto left = mask; left != 0; left &= left - 1) {
    for (const auto& room : *promised) room->promise(lane_index(std::countr_zero(left)));
  }
  return on_lanes(
      job, mask, delivery_cost, post_kind::control,
      [job, withdraw, names = std::move(names)](lane_index here) {
        for (const auto& ref : refs_of(*job, here)) (void)join(ref, names);
        withdraw(here);
      },
      withdraw);
}

error_code sockets_leave(const nsp_ref& nsp, const audience& which,
                         std::vector<std::string> names) {
  cluster::sockets_leave command{{}, {}, names};
  return remove_access(nsp, which, std::move(command),
                       [names = std::move(names)](const auto& who) { (void)leave(who, names); });
}

error_code disconnect_sockets(const nsp_ref& nsp, const audience& which, bool close) {
  return remove_access(nsp, which, cluster::sockets_disconnect{{}, {}, close},
                       [close](const auto& who) { (void)disconnect(who, close); });
}

error_code close_connections(const nsp_ref& nsp, const audience& which) {
  return remove_access(nsp, which, cluster::sockets_close{},
                       [](const auto& who) { (void)close_connection(who); });
}

}  // namespace gossamer::detail
