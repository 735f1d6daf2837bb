// How a node takes part in a cluster.
#pragma once

#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/directory/settings.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/membership/address.hpp"
#include "runtime/membership/envelope.hpp"
#include "runtime/membership/profile.hpp"
#include "runtime/membership/record.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::node {

struct cluster_settings {
  /// The node's name, unique in the cluster. If empty, it is made of the machine's name and the
  /// port.
  std::string name;
  /// The address for datagrams and links. Port 0 means any port that is free for both.
  membership::address listen;
  /// The address of the node that this node replaces. The two share their name. Once the address is
  /// free, this node accepts links there too, so that the address stays a seed.
  std::optional<membership::address> predecessor;
  /// Where the other nodes reach this node; see `net::advertised`.
  std::string advertise = "auto";
  /// Nodes with another label never join.
  std::string label;
  /// A node with sockets needs at least one key.
  membership::key_ring keys;
  std::vector<discovery::seed_source> join;
  /// The folder in which `peer_store` remembers the members. If empty, nothing is remembered.
  std::string state_dir;
  /// The folder of the `host_file`. If empty, a node with a fixed port uses one in the user's home.
  std::string host_dir;
  /// If true, this node does not vote, so all sides of a partition serve.
  bool all_sides_serve = false;
  membership::profile timing;
  /// The protocol versions that this node knows: of membership, and of messages.
  membership::version_range versions = membership::own_versions;
  cluster::known_versions message_versions;
  /// If a lane is blocked for this time, the node is *unwell*: its peers treat it as down.
  duration lane_dead = seconds(15);
  /// Called when the node cannot be a member: it is unwell, or another node keeps it out.
  std::function<void()> when_unfit;
  /// The version of this build, which operators see in the list of members.
  std::string version;
  /// The longest search for the cluster; see join_rule.hpp.
  duration join_time = seconds(5);
  /// A node that reaches fewer members, including itself, is unready.
  std::size_t members_min = 1;
  /// Nodes with the same zone or host may fail together. An empty `host` stands for the node's
  /// address.
  std::string zone;
  std::string host;
  bool only_emits = false;  // True for a node without clients; see `emitter_metadata`.
  std::string server_mark;  // Follows the version in gossip; see `server_metadata`.
  bool filters_by_room = true;
  cluster::link_settings link;
  directory::settings rooms;
};

}  // namespace gossamer::node
