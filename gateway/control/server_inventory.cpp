#include "gateway/control/server_inventory.hpp"

namespace gossamer::control {

inventory inventory_of(const detail::server_core& of, std::size_t lanes) {
  const auto namespaces = [&of] {
    std::vector<nsp_entry> all;
    of.each_namespace([&](const detail::nsp_core& one) {
      const auto here = one.socket_count();
      const auto everywhere = one.cluster_socket_count();
      all.push_back({one.name(), here, everywhere - here, one.rooms().populated()});
    });
    return all;
  };
  const auto rooms = [&of, lanes] {
    std::vector<room_entry> all;
    of.each_namespace([&](const detail::nsp_core& one) {
      for (const auto& room : one.rooms().all()) {
        room_entry found{one.name(), std::string(room->name()), room->member_count(), {}};
        for (std::size_t i = 0; i < lanes; ++i) {
          if (!room->idle_on(lane_index(i))) found.lanes.push_back(i);
        }
        if (!found.lanes.empty()) all.push_back(std::move(found));
      }
    });
    return all;
  };
  return {namespaces, rooms};
}

}  // namespace gossamer::control
