// Opens a node's UDP and TCP sockets, and converts between `membership::address` and the addresses
// of system calls.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/socket_address.hpp"
#include "runtime/membership/address.hpp"
#include "runtime/net/address_choice.hpp"

#include <cstdint>
#include <span>

namespace gossamer::net {

enum class protocol : std::uint8_t { udp, tcp };

/// AF_INET or AF_INET6: the family of a socket that is bound to this address.
[[nodiscard]] int family_of(const membership::address& endpoint);
/// Converts an address for a socket of `family`. An IPv6 address stays IPv6, so an IPv4 socket
/// refuses it.
[[nodiscard]] socket_address to_socket_address(const membership::address& endpoint, int family);
/// Converts an address from the kernel. The result is zero if it is neither IPv4 nor IPv6.
[[nodiscard]] membership::address to_address(const socket_address& endpoint);

/// A new socket that does not block, and is closed on exec.
[[nodiscard]] result<unique_fd> open_socket(protocol transport, int family);
/// A new socket that is bound to `endpoint`. `::` takes IPv4 too, and means `0.0.0.0` on a machine
/// without IPv6. With port 0 the kernel chooses one.
/// Errors: those of the system.
[[nodiscard]] result<unique_fd> open_bound_socket(protocol transport,
                                                  const membership::address& endpoint);
/// The address that a socket is bound to.
[[nodiscard]] result<membership::address> address_of(const unique_fd& socket);
/// False if the kernel says that the machine does not have this IP address. Sends nothing.
[[nodiscard]] bool is_own_address(const membership::address& endpoint);
/// Asks the kernel for the machine's interfaces, and for its routes to the first 64 seeds. What it
/// cannot find out is left empty. Sends nothing.
[[nodiscard]] machine_addresses survey_machine(std::span<const membership::address> seeds);

}  // namespace gossamer::net
