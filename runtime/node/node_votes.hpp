// Runs the `quorum::host_votes` of one node: tells it what membership knows, and carries its
// statuses. They travel as packets on the links, so that no queue of events delays them. Without a
// working link they also go through third nodes.
//
// Pure. `node_core` owns it.
#pragma once

#include "runtime/membership/record.hpp"
#include "runtime/quorum/host_votes.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::node {

class node_core;

class node_votes : public quorum::host_votes {
 public:
  /// The first byte of a packet of the votes. It is no version of the membership protocol.
  static constexpr char packet_mark = '\xff';

  /// `core` must outlive this object.
  node_votes(node_core& core, quorum::vote_settings settings, std::uint64_t wall_microseconds,
             time_point now)
      : host_votes(std::move(settings), now), core_(core), wall_microseconds_(wall_microseconds) {}

  void set_wall_clock(std::uint64_t microseconds) { wall_microseconds_ = microseconds; }
  /// Takes the addresses that the sources of seeds name, including this node's own.
  void set_seeds(std::span<const membership::address> seeds, bool has_lookup);
  /// Reports that the address of a member refuses connections, which only its own host can trust.
  void refused_by(const membership::member_record& peer);
  void receive_packet(std::string_view packet, time_point now);
  /// Does what is due, and returns true if the rosters must be made again.
  [[nodiscard]] bool settle(bool have_members_changed, time_point now);
  /// Counts the calls of `settle` that have returned true.
  [[nodiscard]] std::uint64_t change_count() const { return change_count_; }

 private:
  [[nodiscard]] quorum::vote_view view() const;
  void send(const node_id& target, const quorum::vote_status& status);

  node_core& core_;
  std::uint64_t wall_microseconds_;
  std::uint64_t change_count_ = 0;
};

}  // namespace gossamer::node
