// Decides which connections a node opens and accepts, so that each pair of nodes has one link.
//
// Pure. The driver dials, runs the handshakes and carries the frames. It reports what happens, and
// does what `take` returns.
//
//     want, set_member -> dial -> (handshake) -> judge -> open -> closed
//                      (a peer dials) ->--------^
//
// - Of two members the one with the smaller address dials. The other one waits for `timeout`, and
//   then dials too.
// - If both dial at the same time, the connection of the smaller address wins.
// - A peer that dials although there is a link has lost it, unless the link is new: then both
//   dialled at the same time. The old link is closed first, because BASP cannot tell two
//   connections of a process apart.
// - A later boot at the same address replaces the earlier one.
// - A node may answer at another address than the one that it advertises, e.g. a seed behind a load
//   balancer. Such a dial is *indirect*. It may lead to another node each time, so it is repeated
//   whenever a packet waits, and it never replaces a link.
//
// Limits: an entry for each member, each link and each address that was wanted lately. A link to a
// node that does not become a member within `stranger_time` is closed.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/links/link_carrier.hpp"
#include "runtime/links/peer_info.hpp"
#include "runtime/links/verdict.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::links {

class link_table {
 public:
  static constexpr duration timeout = seconds(3);
  static constexpr duration retry_min = seconds(1);
  static constexpr duration retry_max = seconds(10);
  static constexpr duration member_retry_max = seconds(2);
  /// After a link has closed, the node with the larger address waits this long before it dials.
  static constexpr duration redial_delay = milliseconds(500);
  /// If a link breaks that has lasted longer than this, the next dial comes without a back-off,
  /// because clients wait for the link.
  static constexpr duration sound_after = milliseconds(500);
  static constexpr duration stranger_time = seconds(30);

  link_table(const membership::address& own_address, std::string transport)
      : own_address_(own_address), transport_(std::move(transport)) {}

  void set_own_address(const membership::address& endpoint) { own_address_ = endpoint; }
  /// Members always have a link. Without one, the table dials again and again. The link of a node
  /// that is no longer a member is closed.
  void set_member(const membership::address& endpoint, bool is_member, time_point now);
  /// Asks for a link, because a message waits for this address. The table dials once; a member is
  /// dialled anyway.
  void want(const membership::address& endpoint, time_point now);
  /// A dial that `take` ordered has ended without a link: no connection, or no handshake.
  void failed(const membership::address& endpoint, time_point now);
  /// Call it instead of `failed` if the dial has only shown that `peer` answers at `dialled`.
  void identified(const membership::address& dialled, const peer_info& peer, time_point now);

  struct judgement {
    enum class kind : std::uint8_t { open, wait, refuse };
    kind action = kind::refuse;
    link_number number{};                       // The new link's number, if the action is `open`.
    link_refusal reason = link_refusal::other;  // The reason, if the action is `refuse`.
  };
  /// Decides whether a connection becomes a link, once its handshake has shown who the peer is.
  /// `dialled` is the address that this node dialled, if it did. `wait` means that another link
  /// must close first, so ask again after the next `closed`. If a dialled peer is refused, also
  /// call `failed`.
  [[nodiscard]] judgement judge(const peer_info& peer, std::optional<membership::address> dialled,
                                time_point now);
  void closed(link_number link_id, time_point now);

  struct link_commands {
    std::vector<membership::address> dial;
    std::vector<membership::address> give_up;  // Dials that are no longer needed.
    std::vector<link_number> close;
  };
  [[nodiscard]] link_commands take(time_point now);
  /// Returns when to call `take` next.
  [[nodiscard]] time_point wake() const;

  /// The link to the node at this address.
  [[nodiscard]] std::optional<link_number> find(const membership::address& endpoint) const;

 private:
  struct link {
    link_number number{};
    std::string transport;
    std::uint64_t epoch = 0;
    time_point since;
    bool closing = false;
  };
  struct entry {
    bool is_member = false;
    bool is_wanted = false;
    bool dialling = false;
    unsigned failures = 0;  // The number of failed dials and short-lived links in a row.
    time_point dial_at = time_point::min();
    std::optional<link> current;
  };

  [[nodiscard]] judgement add_link(const peer_info& peer, entry& peer_state, time_point now);
  void close(entry& peer_state);
  void postpone(entry& peer_state, time_point now);
  [[nodiscard]] bool needs_link(const entry& peer_state) const;
  [[nodiscard]] time_point due(const entry& peer_state) const;

  membership::address own_address_;
  std::string transport_;
  std::map<membership::address, entry> entries_;
  link_commands commands_;
  time_point wake_ = time_point::max();
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::links
