// `gossamer doctor`: looks for what would limit or endanger a server, and says what to change.
//
//     gossamer doctor             the limits of a node that runs here, and its links
//     gossamer doctor --pid P     the limits of any process
//     gossamer doctor --config F  see doctor_config.hpp
//
// The limits that count are those of the running process, not of the shell. They are read from
// /proc.
#pragma once

#include "runtime/lanes/cgroup.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cli {

/// How the examined node reaches another node.
struct peer_facts {
  std::string name;
  std::string address;
  bool is_up = false;
  bool by_tcp = false;
  bool by_udp = false;
  bool is_new = false;  // True if the peer is so new that UDP may not have been tried yet.
};

/// The facts about a process and its machine. Facts that could not be read are empty.
struct host_facts {
  std::optional<std::uint64_t> fds_soft;
  std::optional<std::uint64_t> fds_hard;
  std::optional<std::uint64_t> somaxconn;
  std::optional<std::uint64_t> first_port;  // The range of ports for outgoing connections.
  std::optional<std::uint64_t> last_port;
  std::optional<std::uint64_t> memory_bytes;  // The memory that is available.
  cgroup_limits group;
  std::size_t cores = 1;
  std::optional<bool> clock_is_set;  // True if NTP or another source synchronises the clock.
  std::optional<std::string> secret;
  std::uint64_t connections = 100'000;  // The number of connections that the operator wants.
  std::vector<peer_facts> peers;
  std::size_t voter_count = 0;  // The hosts that vote.
};

struct finding {
  bool good = true;
  std::string text;
  std::string cure;  // What the operator should change. Empty if the finding is good.
  bool prevents_start = false;
};

/// Returns what a cluster of two hosts cannot do. That is no fault, so the finding is good.
[[nodiscard]] finding cost_of_two_hosts();
/// Judges each fact that is known. Pure.
[[nodiscard]] std::vector<finding> examine(const host_facts& facts);

/// Runs the command and returns the exit code: 0 if all is good, 1 if something should change, 2
/// for wrong arguments. Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_doctor(int argc, char** argv);

}  // namespace gossamer::cli
