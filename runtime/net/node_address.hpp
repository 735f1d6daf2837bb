// Parses a node's address as operators write it.
//
// Pure: it looks up no names.
// Errors: a sentence for the operator, with the value and what is allowed.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/membership/address.hpp"

#include <boost/system/result.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::net {

/// Why an address that an operator has given is unusable.
struct setup_error {
  std::string text;
  error_code code = make_error_code(boost::system::errc::invalid_argument);
};
template <class T>
using checked = boost::system::result<T, setup_error>;
/// Throws std::invalid_argument. Boost calls this if the value of a failed result is read.
[[noreturn]] void throw_exception_from_error(const setup_error& error,
                                             const boost::source_location&);

inline constexpr std::uint16_t default_port = 7946;

enum class address_kind : std::uint8_t {
  unspecified,  // `0.0.0.0` and `::` stand for all addresses of the machine.
  loopback,
  link_local,
  group,  // A multicast or broadcast address.
  host,   // Any other address: one that other machines may reach.
};
[[nodiscard]] address_kind kind_of(const membership::address& endpoint);

struct host_and_port {
  std::string host;  // A name, or an IP address without brackets.
  std::uint16_t port = default_port;
  /// The parsed address; empty if `host` is a name, which the caller looks up.
  std::optional<membership::address> endpoint;
};

/// Reads `10.0.0.1:7946`, `10.0.0.1`, `[fd00::1]:7946`, `fd00::1`, `::`, `node-1:7946` or `node-1`.
/// Refuses link-local IPv6 addresses, because they also need an interface.
[[nodiscard]] checked<host_and_port> parse_host_and_port(std::string_view text,
                                                         std::uint16_t port = default_port);

}  // namespace gossamer::net
