// Chooses the address that a node advertises to other nodes, at its start and while it runs.
//
// Pure. `survey_machine` (ip_socket.hpp) collects the facts.
// Errors: a sentence for the operator, with the value and what is allowed.
#pragma once

#include "runtime/net/node_address.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::net {

/// What the kernel says about the machine's addresses. All ports are 0.
struct machine_addresses {
  struct assignment {
    std::string interface_name;
    membership::address ip;
  };
  std::vector<membership::address> on_default_routes{};  // IPv4 comes first.
  std::vector<membership::address> toward_seeds{};       // The sources for seeds on other machines.
  std::vector<membership::address> among_seeds{};        // The seeds that are on this machine.
  std::vector<assignment> interfaces{};                  // Only interfaces that are up count.
};

/// True for a value of `cluster_advertise` that lets the node choose among the machine's addresses:
/// `auto`, the name of an interface, or a range such as `10.0.0.0/8`.
[[nodiscard]] bool is_address_selector(std::string_view option);

/// Returns the address at which other nodes should reach this node. `bound` is the address of its
/// sockets, with their port. `option` is a selector, or an IP address with or without a port.
///
/// `auto` gives `bound`. If that is `::` or `0.0.0.0`, it gives the first of `suggested_by_seeds`,
/// or else the address on the default route.
[[nodiscard]] checked<membership::address> advertised(const membership::address& bound,
                                                      std::string_view option,
                                                      const machine_addresses& machine);

/// Returns the addresses that lead to the seeds, with the port of `bound`, the best first. Without
/// a seed elsewhere, these are the machine's own seeds beside the default route, as on a first host
/// that lists only itself.
[[nodiscard]] std::vector<membership::address> suggested_by_seeds(const membership::address& bound,
                                                                  const machine_addresses& machine);

}  // namespace gossamer::net
