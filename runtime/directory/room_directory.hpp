// Knows which nodes are *interested* in which rooms, that is, have members there, so that a
// broadcast goes only to those nodes. Each node publishes its changes as a numbered *stream*, and
// keeps a *table* of each peer's rooms.
//
// Pure: no socket, timer, clock or thread. Every method that changes it takes the time and returns
// actions. The caller sends the frames in order, and calls `tick` at `wake`.
//
//     join, leave --> local_interest --> op_log --> update --> peers      (this node's stream)
//     update, part -> remote_interest --> targets()                       (theirs, read-only)
//     want, ack, digest                                                   (who lacks what)
//
// Invariants:
// - Only a node itself changes what others know about its interest, by one numbered stream for each
//   boot.
// - If the stream of a peer may be incomplete, the peer counts as interested in everything.
// - A node waits for no confirmation of a peer that has said that it sends everything. That peer
//   filters again only when it has all changes up to the node's answer to its new choice.
// - The frames of `flush` are sent on the link before the data that depends on them. The data
//   carries `head()`, which the receiver passes to `depends`.
//
// Limits: those in `settings`.
// Errors: invalid frames from others are dropped and counted.
//
// A *digest* is a checksum of a node's rooms.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/directory/action.hpp"
#include "runtime/directory/codec.hpp"
#include "runtime/directory/expected_interest.hpp"
#include "runtime/directory/key.hpp"
#include "runtime/directory/local_interest.hpp"
#include "runtime/directory/op_log.hpp"
#include "runtime/directory/own_counts.hpp"
#include "runtime/directory/peer.hpp"
#include "runtime/directory/remote_interest.hpp"
#include "runtime/directory/settings.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace gossamer::directory {

/// What makes this node interested in a room.
enum class joiner : std::uint8_t {
  members,  // Sockets or actors. They count once per lane.
  /// A socket whose id is the room's name. The room is not published as long as other nodes can
  /// find this node by its tag, which is a part of the id.
  own_id,
};

/// Which peers must get a changed count within `settings::count_delay`.
enum class count_readers : std::uint8_t {
  all,
  prompt,  // Only the peers with `settings::needs_prompt_counts`.
};

class room_directory {
 public:
  room_directory(const settings& config, const member& self, random_source& random, time_point now);

  // Events on this node.
  [[nodiscard]] actions join(time_point now, const room_key& room, joiner kind);
  /// Undoes one earlier `join` of the same kind.
  [[nodiscard]] actions leave(time_point now, const room_key& room, joiner kind);
  /// Changes one of this node's counts: the sockets of a namespace or room, or a total. The change
  /// may have happened `age` ago.
  [[nodiscard]] actions adjust(time_point now, std::uint64_t key, std::int32_t delta,
                               duration age = {}, count_readers readers = count_readers::all);
  /// Publishes all changes now. With `ask`, the peers that lack a join must acknowledge at once
  /// (see `has` and `last_join`).
  [[nodiscard]] actions flush(time_point now, bool ask = false);
  /// Adds a tag of this node. Ids with its former tags still belong to it.
  void add_tag(node_tag tag) { own_tags_.insert(tag.value); }
  /// Begins a new stream, because this node has a new id and epoch.
  [[nodiscard]] actions renew(time_point now, const node_id& id, std::uint64_t epoch);

  // Events elsewhere.
  [[nodiscard]] actions tick(time_point now);
  [[nodiscard]] actions receive(time_point now, const node_id& sender, std::string_view frame);
  /// Reports that the connection broke or was replaced, so frames may be missing in both
  /// directions.
  [[nodiscard]] actions link_lost(time_point now, const node_id& peer);
  /// Frames of the peer were lost although the link still holds. Requests its stream again.
  [[nodiscard]] actions frames_lost(time_point now, const node_id& peer);
  /// Reports a message that `sender` sent when its `head()` was `seq`. Until that change has
  /// arrived, the sender counts as interested in everything.
  [[nodiscard]] actions depends(time_point now, const node_id& sender, std::uint64_t seq);
  [[nodiscard]] actions member_changed(time_point now, member_change change,
                                       const member& identity);
  /// Call it every 30 s. Peers that are not in `living` count as dead, and missing ones are added.
  [[nodiscard]] actions reconcile(time_point now, std::span<const member> living);

  /// Call it when you tell `nodes` to let sockets join `rooms`. They count as interested in these
  /// rooms for `settings::expected_for`, so that a broadcast after that message reaches them too.
  [[nodiscard]] actions expect(time_point now, std::span<const node_id> nodes,
                               std::span<const room_key> rooms);

  struct counted_message {
    actions orders;
    bool is_selective = false;  // True if a living peer has no known members in the rooms.
  };
  /// Call it before each use of `targets` for a message, so that the node can choose for which
  /// peers it filters.
  [[nodiscard]] counted_message count_message(time_point now, std::span<const room_key> rooms,
                                              const room_message& content);

  // Queries. Any number of threads may use them at the same time, as long as no thread changes the
  // object.
  /// Replaces `nodes` by the other nodes that must get a message to any of `rooms`: each once, in
  /// any order.
  void targets(std::span<const room_key> rooms, std::vector<node_id>& nodes) const;
  /// Works like `targets`, but leaves out the nodes that are there only because they are
  /// unfiltered. Their latest joins may be missing.
  void known_targets(std::span<const room_key> rooms, std::vector<node_id>& nodes) const;
  /// Why `targets` returns a node, or that it does not. Commands show this to the operator.
  enum class cause : std::uint8_t {
    none,        // The node has no members in these rooms.
    interest,    // The node has members in one of the rooms.
    tag,         // A room is the id of a socket that the node made.
    expected,    // The node was told to let sockets join a room.
    unsynced,    // The node's rooms are not known here, so it gets everything.
    unfiltered,  // The node gets everything, because that costs less than following its joins.
  };
  [[nodiscard]] cause why(const node_id& id, std::span<const room_key> rooms) const;
  /// Returns the sum of this count over the other living nodes. O(1).
  [[nodiscard]] std::uint64_t count_elsewhere(std::uint64_t key) const { return remote_.sum(key); }
  /// Returns the number of the newest published change.
  [[nodiscard]] std::uint64_t head() const { return log_.head(); }
  /// Returns the number of the last change that added a room. A peer that has it knows all
  /// published rooms, because later changes are only leaves and counts.
  [[nodiscard]] std::uint64_t last_join() const { return log_.last_join(); }
  /// Returns true if all living members have acknowledged this node's changes up to `seq`.
  [[nodiscard]] bool everybody_has(std::uint64_t seq) const;
  /// Returns true if nothing needs to wait for this member: it has acknowledged the changes up to
  /// `seq`, or is not alive, or has confirmed that it sends this node everything.
  [[nodiscard]] bool has(const node_id& id, std::uint64_t seq) const;
  /// Returns true if the peer has owed a confirmation since that time: of a join, or of this node.
  [[nodiscard]] bool is_late(const node_id& id, time_point since) const;
  struct own_join {
    std::uint64_t seq = 0;  // A peer that has this change knows the room.
    time_point published_at;
  };
  /// Returns the change that has added this room or will add it, or nothing if the room needs none.
  [[nodiscard]] std::optional<own_join> join_of(const room_key& room, time_point now) const;
  /// Returns the number of the last change since that time that has added one of these rooms, or 0.
  [[nodiscard]] std::uint64_t last_join(std::span<const room_key> rooms, time_point since) const;
  /// Returns the rooms that this node has joined before `until` without a confirmation of that
  /// peer, each with the earliest possible time of the join, or nothing if the log no longer has
  /// all of them. Deferred joins need no confirmation.
  [[nodiscard]] std::optional<std::unordered_map<std::uint64_t, time_point>> unconfirmed_joins(
      const node_id& id, time_point until) const;

  [[nodiscard]] bool has_members(std::uint64_t hash) const { return local_.has_members(hash); }
  [[nodiscard]] bool published(std::uint64_t hash) const { return local_.published(hash); }
  [[nodiscard]] std::uint64_t root() const { return digests_.root(); }
  /// Returns the state of a peer, or null if the id is unknown.
  [[nodiscard]] const peer* find(const node_id& id) const;
  [[nodiscard]] bool synced(const node_id& id) const;
  /// Returns false if this node has chosen to send the peer everything.
  [[nodiscard]] bool filters_for(const node_id& id) const;
  /// Returns true if the peer has a table here, and has published an interest in this room.
  [[nodiscard]] bool said(const node_id& id, std::uint64_t hash) const;
  [[nodiscard]] std::uint64_t root_of(const node_id& id) const;
  [[nodiscard]] const std::map<node_id, peer>& peers() const { return peers_; }
  [[nodiscard]] std::size_t local_rooms() const { return local_.size(); }
  [[nodiscard]] std::size_t remote_rooms() const { return remote_.rooms(); }
  [[nodiscard]] std::size_t expectations() const { return expected_.size(); }
  [[nodiscard]] std::size_t log_size() const { return log_.size(); }
  [[nodiscard]] const counters& counted() const { return counters_; }
  [[nodiscard]] const node_id& self() const { return self_; }

 private:
  static constexpr time_point never = time_point::max();
  static constexpr std::size_t buckets_per_sweep = 16;

  // Events, timers and output are in room_directory.cpp.
  /// Returns the collected actions with the next wake time. With `only_peer`, the timers of the
  /// other peers must be unchanged. They are not read again, so the wake time may be too early.
  [[nodiscard]] actions finish(time_point now, const peer* only_peer = nullptr);
  [[nodiscard]] actions finish_local(time_point now);
  [[nodiscard]] node_set interested_in(std::span<const room_key> rooms) const;
  [[nodiscard]] bool enters_directory(const room_key& room, joiner kind, bool joins);
  void publish(time_point now, bool ask = false);
  void publish_counts(time_point now);
  void plan_flush(time_point now);
  void run_peer(peer& peer_state, time_point now);
  void post(const peer& peer_state, const message& content,
            time_point deadline = time_point::min());
  void add_notice(notice_kind kind, const peer& peer_state) {
    actions_.notices.push_back({kind, peer_state.identity.id});
  }

  // The handling of members is in room_directory_members.cpp.
  void meet(time_point now, const member& identity);
  void come_back(time_point now, peer& peer_state, const member& identity);
  void lose(time_point now, peer& peer_state);
  void purge(const node_id& id);
  void purge_oldest_dead();
  void place(time_point now, peer& peer_state);
  void place_waiting(time_point now);
  void unplace(peer& peer_state);
  void refresh(peer& peer_state);
  void set_tags(peer& peer_state, const std::vector<node_tag>& tags);

  // The reading of the peers' streams is in room_directory_reader.cpp.
  void ask(peer& peer_state, time_point now);
  bool choose_filtering(peer& peer_state, time_point now);
  void on(const update& incoming, peer& peer_state, time_point now);
  void on(const part& incoming, peer& peer_state, time_point now);
  void on(const digest& incoming, peer& peer_state, time_point now);
  void progressed(peer& peer_state, time_point now, time_point ack_deadline);
  void send_ack(peer& peer_state, time_point now);
  [[nodiscard]] bool take(peer& peer_state, const op& change);
  [[nodiscard]] bool take(peer& peer_state, const section& bucket_section);

  // The sending of this node's stream is in room_directory_writer.cpp.
  void on(const change_request& request, peer& peer_state, time_point now);
  void on(const ack& incoming, peer& peer_state, time_point now);
  void find_late_peers(time_point now);
  void note_choice(peer& peer_state, bool is_unfiltered);
  void filter_again(peer& peer_state, time_point now);
  [[nodiscard]] bool awaits_counts(const write_state& writes, std::uint64_t first) const;
  void serve_or_defer(peer& peer_state, time_point now);
  void serve(peer& peer_state);
  void show_gap(peer& peer_state);
  void send_updates(peer& peer_state);
  [[nodiscard]] time_point deadline_of(const update& outgoing, const peer& peer_state) const;
  void send_update(peer& peer_state, std::size_t count, bool has_more);
  void send_parts(peer& peer_state);
  void send_some_parts(peer& peer_state, sync_job& job);
  void send_part(peer& peer_state, sync_job& job, part& next_part, bool last);
  [[nodiscard]] time_point next_digest_at(time_point now) const;
  void send_digest(peer& peer_state, time_point now);
  [[nodiscard]] std::vector<op> content(std::uint32_t bucket) const;

  settings settings_;
  node_id self_;
  std::uint64_t epoch_;

  local_interest local_;
  own_counts counts_;
  bucket_digests digests_;  // The digests of this node's published state.
  op_log log_;
  std::unordered_set<std::uint32_t> own_tags_;
  /// By tag: how many sockets' own rooms are in the directory, because another node made their ids.
  std::unordered_map<std::uint32_t, std::uint32_t> foreign_;

  remote_interest remote_;
  expected_interest expected_;
  std::map<node_id, peer> peers_;
  std::vector<peer*> by_slot_;
  node_set filtered_;    // Living nodes that get only the broadcasts for their rooms.
  node_set everything_;  // Living nodes that are unfiltered, or whose tables are incomplete.
  selective_traffic traffic_;
  std::vector<node_id> slotless_;
  std::unordered_map<std::uint32_t, node_set> by_tag_;

  counters counters_;
  actions actions_;
  std::uint32_t next_round_;
  /// The last update that answered no request. Most peers get the same, so its bytes are kept too.
  update last_update_;
  bytes last_update_bytes_;
  time_point wake_ = never;
  time_point flush_at_ = never;
  time_point counts_at_ = never;
  time_point counts_deadline_ = never;  // When the changed counts must be sent at the latest.
  count_readers counts_readers_ = count_readers::prompt;  // Who awaits the changed counts.
  time_point deferred_at_ = never;  // When the deferred changes are passed to the links.
  struct published_counts {
    std::uint64_t seq = 0;
    time_point published_at = time_point::min();
    time_point deadline = never;
    count_readers readers = count_readers::prompt;
  };
  published_counts last_counts_;
};

}  // namespace gossamer::directory
