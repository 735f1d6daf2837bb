// Parses the sources in which a node finds its seeds, the addresses through which it joins:
//
//     10.0.0.1  10.0.0.1:7946  [fd00::1]:7946    an address; 7946 is the default port
//     node.example  node.example:7946            a name: all its A and AAAA records
//     srv:_gossamer._udp.example                 a name with SRV records, which have the ports
//     file:/etc/gossamer/seeds                   a file with addresses and names
//     exec:/usr/bin/find-nodes --zone a          a program that prints addresses and names
//
// Files and output have the first three forms, separated by lines or blanks. `#` begins a comment.
//
// Pure.
// Limits: `seeds_max` addresses and names in a file or output. The others are ignored.
// Errors: a sentence with the wrong value, the reason and the forms that are allowed.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"
#include "runtime/membership/address.hpp"
#include "runtime/net/node_address.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::discovery {

inline constexpr std::size_t seeds_max = 1024;

/// A name to look up in DNS.
struct dns_name {
  std::string text;
  std::uint16_t port = net::default_port;  // A service takes its ports from SRV records instead.
  bool is_service = false;                 // True for a name with `srv:`.
  friend bool operator==(const dns_name&, const dns_name&) = default;
};
struct seed_file {
  std::string path;
  friend bool operator==(const seed_file&, const seed_file&) = default;
};
struct seed_program {
  std::vector<std::string> arguments;  // The first argument is the path of the program.
  friend bool operator==(const seed_program&, const seed_program&) = default;
};

struct seed_source {
  std::string text;  // The source as the operator wrote it, without the arguments of a program.
  std::variant<membership::address, dns_name, seed_file, seed_program> location;
};

[[nodiscard]] net::checked<seed_source> parse_seed_source(std::string_view text);

/// The content of a file, or the output of a program.
struct seed_list {
  std::vector<membership::address> addresses{};
  std::vector<dns_name> names{};
  std::string fault{};  // Why an entry was ignored; empty if none was.
};
/// `path` is the file that a fault names. It is empty for the output of a program.
[[nodiscard]] seed_list read_seeds(std::string_view content, std::string_view path = {});

/// The result of asking one source. It may have both addresses and a fault.
struct seed_answer {
  std::vector<membership::address> addresses{};
  std::string fault{};                // Why some seeds were not found; empty if all were.
  std::optional<seconds> lifetime{};  // The shortest TTL of the DNS records.
};

/// Reads `10.0.0.1`, `10.0.0.1:7946`, `::1`, `[::1]` or `[::1]:7946`. Returns nothing otherwise.
[[nodiscard]] std::optional<membership::address> parse_address(std::string_view text);
/// False for addresses that no node can have, such as 0.0.0.0, multicast addresses and port 0.
[[nodiscard]] bool can_be_seed(const membership::address& endpoint);
/// Makes text from outside safe for a log line: returns its first 200 bytes, with `?` for bytes
/// that are not printable ASCII.
[[nodiscard]] std::string excerpt(std::string_view text);

}  // namespace gossamer::discovery
