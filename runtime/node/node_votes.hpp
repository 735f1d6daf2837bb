// Runs the `quorum::host_votes` of one node: tells it what membership knows, and makes packets of
// its statuses. They travel on the links, but apart from the messages, so that no queue delays
// them. Beside a long transfer they also go as datagrams, and without a working link through third
// nodes.
//
// Pure. `node_core` owns it.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/membership/swim.hpp"
#include "runtime/quorum/host_votes.hpp"

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer::node {

class node_votes : public quorum::host_votes {
 public:
  /// The first byte of a packet of the votes. It is no version of the membership protocol.
  static constexpr char packet_mark = '\xff';

  /// `members` and `links` must outlive this object.
  node_votes(const membership::swim& members, const cluster::exchange& links,
             quorum::vote_settings settings, std::uint64_t wall_microseconds, time_point now)
      : host_votes(std::move(settings), now),
        members_(members),
        links_(links),
        wall_microseconds_(wall_microseconds) {}

  void set_wall_clock(std::uint64_t microseconds) { wall_microseconds_ = microseconds; }
  /// Takes the addresses that the sources of seeds name, including this node's own.
  void set_seeds(std::span<const membership::address> seeds, bool has_lookup);
  /// Reports that the address of a member refuses connections, which only its own host can trust.
  void refused_by(const membership::member_record& peer);
  /// Returns the result of `name_beside`, which the caller must publish unless it is empty.
  [[nodiscard]] std::string receive_packet(std::string_view packet, time_point now);
  /// Reads the members again. Those in `absent` are down, or seem to have ended.
  void follow_members(bool has_joined, const std::set<node_id>& absent, time_point now);
  /// Does what is due, and returns true if the rosters must be made again.
  [[nodiscard]] bool settle(time_point now);
  [[nodiscard]] membership::actions take_packets() { return std::exchange(packets_, {}); }
  /// Counts the calls of `settle` that have returned true.
  [[nodiscard]] std::uint64_t change_count() const { return change_count_; }

 private:
  [[nodiscard]] bool is_linked(const node_id& peer_id) const;
  void send_packet(const node_id& peer_id, const std::string& packet);
  void send(const node_id& target, const quorum::vote_status& status);

  const membership::swim& members_;
  const cluster::exchange& links_;
  membership::actions packets_;
  std::uint64_t wall_microseconds_;
  std::uint64_t change_count_ = 0;
};

}  // namespace gossamer::node
