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
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::node {

struct cluster_settings {
  /// Unique in the cluster. Empty: the machine's name and the port.
  std::string name;
  /// For datagrams and links. Port 0: any port that is free for both.
  membership::address listen;
  /// Where the node listens that this one replaces. The two share their name, and this one accepts
  /// links there too once it is free, so that it stays a seed.
  std::optional<membership::address> predecessor;
  /// Where the others reach this node: `auto`, or an IP address with or without a port.
  std::string advertise = "auto";
  /// Nodes with another label never join.
  std::string label;
  membership::encryption encryption = membership::encryption::off;
  membership::key_ring keys;
  /// For some of `keys`, another of them: what older releases derive from the same secret. That of
  /// the primary key takes its place while a node that links with it is a member.
  std::map<membership::aead_key, membership::aead_key> legacy_keys;
  std::vector<discovery::seed_source> join;
  /// A folder for `peer_store`. Empty: nothing is remembered.
  std::string state_dir;
  membership::profile timing;
  /// The protocol versions that this node knows: of membership, and of messages.
  membership::version_range versions = membership::own_versions;
  cluster::known_versions message_versions;
  /// If a lane has not turned for this time, the node counts as unwell.
  duration lane_dead = seconds(15);
  /// Called when the node cannot be a member: it is unwell, or another node has its name.
  std::function<void()> when_unfit;
  /// Whether nodes of releases before TLS get links.
  bool legacy_links = true;
  /// Of this build, for people.
  std::string version;
  /// The longest search for the cluster; see join_rule.hpp.
  duration join_time = seconds(5);
  /// A node that reaches fewer members, including itself, is unready.
  std::size_t members_min = 1;
  /// See `cluster::failure_domain`. Without a host, the address counts.
  std::string zone;
  std::string host;
  bool only_emits = false;  // See `emitter_metadata`.
  cluster::link_settings link;
  directory::settings rooms;
};

}  // namespace gossamer::node
