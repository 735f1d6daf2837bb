// Prepares what `gossamer cluster` starts: one program, several times, with a name, ports, a secret
// and an environment for each node.
#pragma once

#include "gateway/program/config/config.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/net/address_choice.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::supervisor {

/// The flags of `gossamer cluster`. Times are in milliseconds, as in the other options.
struct launch_options {
  std::size_t nodes = 3;
  /// The nodes are NAME1, NAME2 and so on. Empty means `node`, if no other cluster has that name.
  std::string name;
  std::string host = config::all_addresses;
  std::uint16_t port = 3000;
  std::uint16_t node_ports = 0;  // The first node's own port for clients. With 0, no node has one.
  std::string cluster_host = "127.0.0.1";
  std::uint16_t cluster_port = 0;  // The first port between nodes. 0 picks free ports from 7946 on.
  /// The first port for the replacements of a roll. 0 means any port, on loopback only.
  std::uint16_t spare_port = 0;
  bool rolls_in_place = false;
  bool logs_json = false;
  std::string ops_host = "127.0.0.1";
  std::uint16_t ops_port = 0;     // The first port for operators. 0 picks free ports from 9464 on.
  std::vector<std::string> join;  // The addresses of nodes on other hosts.
  std::string secret_file;        // If it is empty and the nodes have no secret, a file is made.
  std::string label;              // The cluster's label, which may be empty.
  int drain_time = 5'000;
  int start_time = 60'000;
  int leave_time = 30'000;
  int watchdog = 30'000;
  std::string control_dir;  // The folder of the control sockets. Empty means the usual folder.
  std::vector<std::string> program;  // The nodes' program and its arguments.
  bool is_gossamer = false;          // True if that is the gossamer program.
  bool only_checks = false;

  // The following members come from the nodes' configuration; see launch_settings.hpp.
  bool keeps_name = false;  // If true, `cluster_name_of` appends no address to a node's name.
  bool serves_ops = true;   // If false, no node has an operators' port.
  bool has_secret = false;  // True if the nodes have a secret even without `secret_file`.
  bool has_join_time = false;
  bool has_host = false;                 // False if `host` is a default.
  bool has_label = false;                // True if the nodes have a label even without `label`.
  bool has_only_seeds_of_nodes = false;  // True if all of `join` came after `--`.
  std::vector<std::string> warnings;
  std::string removal_notice;  // See `config::effective_settings::removal_notice`.
  std::string advertise;       // This host's address for other hosts. Empty means `cluster_host`.
  std::string state_dir;       // The first node's state folder. The other nodes get subfolders.
  /// Follows the address in the nodes' names; see `name_suffix_of`.
  std::string name_suffix;

  [[nodiscard]] bool is_on_all_addresses() const {
    return cluster_host == "0.0.0.0" || cluster_host == "::";
  }
  [[nodiscard]] bool is_local() const { return cluster_host == "127.0.0.1"; }
  /// Returns true if a roll can start replacements beside the nodes. Between hosts that needs
  /// `spare_port`, because a firewall may pass only the ports that the operator has named.
  [[nodiscard]] bool has_spare_ports() const {
    const bool is_loopback = cluster_host.starts_with("127.") || cluster_host == "::1";
    return !rolls_in_place && (spare_port != 0 || is_loopback);
  }
};

/// A variable of the environment.
struct variable {
  std::string name;
  std::string value;
};

/// The ports that the nodes use among themselves and for operators.
struct node_ports {
  std::vector<std::uint16_t> cluster;
  std::vector<std::uint16_t> ops;
};

/// Returns the names of the nodes, in order.
[[nodiscard]] std::vector<std::string> names_of(const launch_options& options);
/// Returns a node's name in the cluster. If other launchers may add nodes, `node1` becomes
/// `node1@10.0.0.1:7946`, which is unique.
[[nodiscard]] std::string cluster_name_of(const launch_options& options, const node_ports& ports,
                                          std::size_t node);
/// Tells apart hosts that have the same `outer` address, such as virtual machines that each have a
/// NAT of their own. Returns a dash and a hash of the addresses of the machine's other interfaces,
/// or an empty text if it has none. Pure.
[[nodiscard]] std::string name_suffix_of(const net::machine_addresses& machine,
                                         const membership::address& outer);
/// Returns the folder in which a node remembers its peers, or an empty text if it has no folder.
[[nodiscard]] std::string state_dir_of(const launch_options& options, std::size_t node);
/// Returns a node's environment variables, without those that the supervisor adds for each start of
/// a process. Pure.
[[nodiscard]] std::vector<variable> environment_of(const launch_options& options,
                                                   const node_ports& ports, std::size_t node,
                                                   const std::string& control_folder);

/// Returns the additional variable of a process that starts beside its predecessor. Node i of N has
/// the process numbers i and N + i.
[[nodiscard]] variable spare_address_of(const launch_options& options, std::size_t process);

/// Reserves port numbers against this user's other `gossamer cluster` processes, until this process
/// ends. So a cluster that starts does not take the port of a node that is just restarting.
class reservations {
 public:
  /// Only processes with the same control folder compete. No file is made there.
  explicit reservations(const std::string& folder);
  /// Reserves a number on an address. Returns false if another process has reserved it there.
  [[nodiscard]] bool take(std::uint16_t number, const std::string& host = "127.0.0.1");
  /// Reserves the printing of a notice. Returns false if a running process with the same working
  /// folder has reserved it, as the supervisor or another worker of the same application has.
  [[nodiscard]] bool take_notice(const std::string& text);

 private:
  std::string folder_;
  std::vector<unique_fd> sockets_;
};

/// Returns `count` ports that are free for TCP and UDP on this address, from `first` on.
/// Errors: a sentence for the operator. With `is_exact`, a port that is in use is an error.
[[nodiscard]] config::checked<std::vector<std::uint16_t>> free_ports(const std::string& host,
                                                                     std::uint16_t first,
                                                                     std::size_t count,
                                                                     bool is_exact,
                                                                     reservations* reserved_ports);
/// Returns a problem if the file is missing, its group may write it, or other users may use it.
[[nodiscard]] std::optional<config::problem> check_secret_file(const std::string& path);

}  // namespace gossamer::supervisor
