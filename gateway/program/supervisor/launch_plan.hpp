// What `gossamer cluster` starts: one program, several times, with an environment for each node.
#pragma once

#include "gateway/program/config/config.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer::supervisor {

/// The flags of `gossamer cluster`. Times are in milliseconds, as in the other options.
struct launch_options {
  std::size_t nodes = 3;
  std::string name;  // the nodes are NAME1, NAME2, ...; empty: node, if no other cluster has it
  std::string host = "::";
  std::uint16_t port = 3000;
  std::uint16_t node_ports = 0;  // 0: the nodes have no ports of their own
  std::string cluster_host = "127.0.0.1";
  std::uint16_t cluster_port = 0;  // 0: free ones from 7946 on
  std::uint16_t spare_port = 0;    // 0: any, if the nodes are on loopback
  bool rolls_in_place = false;
  bool logs_json = false;
  std::string ops_host = "127.0.0.1";
  std::uint16_t ops_port = 0;     // 0: free ones from 9464 on
  std::vector<std::string> join;  // nodes on other hosts
  std::string secret_file;        // empty: made if there is none
  std::string label;              // of the cluster; empty: none
  int drain_time = 5'000;
  int start_time = 60'000;
  int leave_time = 30'000;
  int watchdog = 30'000;
  std::string control_dir;           // empty: the usual one
  std::vector<std::string> program;  // with its arguments

  // From the nodes' configuration, see launch_settings.hpp.
  bool keeps_name = false;  // it gets no address, see `cluster_name_of`
  bool serves_ops = true;   // false: no node has an operators' port
  bool has_secret = false;  // without `secret_file`
  bool has_join_time = false;
  bool has_label = false;                // without `label`
  bool has_only_seeds_of_nodes = false;  // all of `join` came after --
  std::vector<std::string> warnings;
  std::string advertise;  // the host's address for others; empty: `cluster_host`
  std::string state_dir;  // of the first node; the others have folders in it

  [[nodiscard]] bool is_on_all_addresses() const {
    return cluster_host == "0.0.0.0" || cluster_host == "::";
  }
  [[nodiscard]] bool is_local() const { return cluster_host == "127.0.0.1"; }
  /// Between hosts a firewall may pass only the ports that the operator has named.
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

/// Names of the nodes, in order.
[[nodiscard]] std::vector<std::string> names_of(const launch_options& options);
/// A node's name in the cluster. If other launchers may add nodes, `node1` is
/// `node1@10.0.0.1:7946`, which no other node can be.
[[nodiscard]] std::string cluster_name_of(const launch_options& options, const node_ports& ports,
                                          std::size_t node);
/// The folder in which a node remembers its peers; empty if it has none.
[[nodiscard]] std::string state_dir_of(const launch_options& options, std::size_t node);
/// What a node gets in its environment, without what the supervisor adds for each start of a
/// process. Pure.
[[nodiscard]] std::vector<variable> environment_of(const launch_options& options,
                                                   const node_ports& ports, std::size_t node,
                                                   const std::string& control_folder);

/// The variable that a process gets besides, if it starts beside its predecessor. Processes count
/// as in fleet.hpp.
[[nodiscard]] variable spare_address_of(const launch_options& options, std::size_t process);

/// Numbers that this process has for itself among the `gossamer cluster`s of this user, until it
/// ends. So a cluster that starts does not take the port of a node that is just being started
/// again.
class reservations {
 public:
  /// `folder` is private to this user.
  explicit reservations(const std::string& folder);
  /// False if another process has it. Each address has its own numbers.
  [[nodiscard]] bool take(std::uint16_t number, const std::string& host = "127.0.0.1") const;

 private:
  unique_fd file_;
};

/// So many ports that are free for TCP and UDP on this address, from `first` on.
/// Errors: a sentence for the operator. If `is_exact`, a port that is in use is one.
[[nodiscard]] config::checked<std::vector<std::uint16_t>> free_ports(
    const std::string& host, std::uint16_t first, std::size_t count, bool is_exact,
    const reservations* reserved_ports);
/// The secret in this private folder. Makes it, readable by this user only, if there is none.
/// Errors: the file cannot be written, or others may read it.
[[nodiscard]] config::checked<std::string> own_secret_file(const std::string& folder);
/// An error if the file is missing, its group may write it, or all others may use it.
[[nodiscard]] std::optional<config::problem> check_secret_file(const std::string& path);

}  // namespace gossamer::supervisor
