// Lets the nodes behind one port mapping or NAT reach each other directly. Many routers do not lead
// a connection back to the machine from which it came (hairpin NAT).
//
// Each such node holds an abstract Unix socket whose name has its advertised and its local address.
// Only the processes of one network namespace see that name, so two containers that advertise one
// IP address are told apart. Whoever answers at a local address must still prove the cluster's key.
//
// Runs on: one thread.
// Errors: see `error`.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/membership/address.hpp"

#include <cstdint>
#include <set>

namespace gossamer::net {

class local_routes {
 public:
  /// `bound` is the address at which this node listens. If the machine has the IP address of
  /// `advertised`, no address is changed.
  local_routes(const membership::address& advertised, const membership::address& bound);

  /// Returns the address at which this machine reaches the node that advertises `peer`. A route
  /// outlasts its node, so that a refused connection still proves the node's end.
  [[nodiscard]] membership::address route_to(const membership::address& peer);
  /// Returns why the other nodes of this machine cannot find this one, if they cannot. They then
  /// use its advertised address.
  [[nodiscard]] error_code error() const { return error_; }

 private:
  const membership::address advertised_;
  const membership::address local_;
  unique_fd name_;                       // Empty unless this node is behind a mapping.
  std::set<std::uint16_t> known_ports_;  // The advertised ports that lead to this machine.
  error_code error_;
};

}  // namespace gossamer::net
