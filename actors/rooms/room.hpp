// The rooms of one namespace and their members, sharded by lane.
//
//     room_table  name -> room          (one mutex; every look-up takes a counted pointer)
//     room        shard[lane] -> vector of members      (each shard touched by its own lane only)
//     member      memberships -> (room, place in shard) (touched by the member's lane only)
//     subscriber_list  members that are not sockets     (changed by the room's home lane only)
//
// A room and its members refer to each other by index. So joining and leaving are O(1), and a
// fan-out is a loop over a plain vector.
//
// A room lives as long as something refers to it: a member, a handle, or a delivery that will join
// or reach it. The last reference is dropped under the table's lock, which look-ups take too. So no
// thread finds a room that another thread is destroying.
//
// A shard here is the part of a room's members that is on one lane.
#pragma once

#include "gossamer/ids.hpp"

#include <boost/container/options.hpp>
#include <boost/container/vector.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::rooms {

class room;
class room_table;

/// The *subscribers* of one room: its members that are actors and not sockets. The list is made
/// when the first subscriber joins. Only the room's home lane sends events to them.
/// Owns: a reference to the room, which keeps it alive.
class subscriber_list {
 public:
  subscriber_list() = default;
  subscriber_list(const subscriber_list&) = delete;
  subscriber_list& operator=(const subscriber_list&) = delete;
  virtual ~subscriber_list() = default;
  [[nodiscard]] virtual bool has(const void* actor) const = 0;
};

/// A counted pointer to a room. Any thread.
class room_ptr {
 public:
  room_ptr() = default;
  room_ptr(const room_ptr& other) noexcept;
  room_ptr(room_ptr&& other) noexcept : room_(std::exchange(other.room_, nullptr)) {}
  room_ptr& operator=(room_ptr other) noexcept {
    std::swap(room_, other.room_);
    return *this;
  }
  ~room_ptr();

  [[nodiscard]] room* get() const { return room_; }
  room* operator->() const { return room_; }
  room& operator*() const { return *room_; }
  explicit operator bool() const { return room_ != nullptr; }

 private:
  friend class room;
  friend class room_table;
  explicit room_ptr(room* counted) : room_(counted) {}
  room* room_ = nullptr;
};

/// A member's place in one room.
struct membership {
  room_ptr joined_room;
  std::uint32_t place = 0;  // The member's index in the room's shard for its lane.
};

/// What a join or leave changed. Converts to true if it changed anything.
struct membership_change {
  bool done = false;
  bool edge = false;  // The member was the first to join the room, or the last to leave it.
  explicit operator bool() const { return done; }
};

/// The base class of sockets, which lets them join rooms.
/// Runs on: its lane.
class member {
 public:
  /// Returns the rooms of this member, in no particular order.
  [[nodiscard]] std::span<const membership> memberships() const {
    return {memberships_.data(), memberships_.size()};
  }
  [[nodiscard]] bool in(const room& target) const { return find(target) != memberships_.size(); }

  /// The number of the last fan-out that has seen this member, so that each visits it only once.
  std::uint64_t fan_out_mark = 0;

 protected:
  member() = default;
  ~member() = default;
  member(const member&) = delete;
  member& operator=(const member&) = delete;

 private:
  friend class room;
  using place_index = std::unordered_map<const room*, std::size_t>;
  static constexpr std::size_t linear_max = 32;  // A member in more rooms gets a hash index.

  /// Returns the room's index in `memberships_`, or their count if this is no member of the room.
  [[nodiscard]] std::size_t find(const room& target) const;
  void index_add(const room& target, std::size_t position);
  void index_remove(const room& target);

  // The vector's sizes have 32 bits, which keeps a socket in a smaller size class of the allocator.
  using short_sizes =
      boost::container::vector_options_t<boost::container::stored_size<std::uint32_t>>;
  boost::container::vector<membership, void, short_sizes> memberships_;
  std::unique_ptr<place_index> index_;
};

/// Learns when a room gains or loses its members on a lane, so that other nodes can be told.
class room_watcher {
 public:
  /// Reports that a lane has its first socket in the room (`joined`), or has lost its last socket.
  /// The first and the last subscriber are reported in the same way, independently of sockets. It
  /// may be called under the table's lock, so it must not use the table. Runs on: that lane.
  virtual void room_changed(std::string_view room, bool joined) = 0;

 protected:
  ~room_watcher() = default;
};

/// One room. Only its table makes rooms.
class room {
 public:
  [[nodiscard]] std::string_view name() const { return name_; }
  /// Returns the number of members on all lanes. Any thread; O(1).
  [[nodiscard]] std::size_t member_count() const {
    return members_.load(std::memory_order_relaxed);
  }
  /// Estimates the memory that the room takes here and in the cluster's directory.
  [[nodiscard]] std::size_t size_bytes() const { return 256 + 2 * name_.size(); }
  /// Returns true if a fan-out may skip `lane`, because the room has no members and no promises
  /// there. Any thread.
  [[nodiscard]] bool idle_on(lane_index lane) const {
    return shard_of(lane).interest.load(std::memory_order_acquire) == 0;
  }
  /// Makes fan-outs visit `lane`, even without members, until `withdraw`. A join that is still in
  /// that lane's queue needs this, so that later broadcasts follow it there. Any thread.
  void promise(lane_index lane);
  void withdraw(lane_index lane);

  /// Returns the lane of this room's subscribers, which the room's name determines.
  [[nodiscard]] lane_index home() const { return home_; }
  /// Returns the room's subscribers, or null if there are none.
  /// Runs on: the home lane.
  [[nodiscard]] const subscriber_list* subscribers() const { return subscribers_.get(); }
  /// Returns true if the actor is a subscriber. It takes the table's lock, so any thread may call
  /// it.
  [[nodiscard]] bool has_subscriber(const void* actor) const;
  /// Calls `visit(const subscriber_list&)` under the table's lock, if there are subscribers. Any
  /// thread.
  template <class Visit>
  void read_subscribers(Visit&& visit) const;
  /// Calls `edit(std::unique_ptr<subscriber_list>&)` under the table's lock. `edit` must not
  /// release a room or an actor. Runs on: the home lane.
  template <class Edit>
  void change_subscribers(Edit&& edit);

  /// Makes `participant` a member. The result is false if it is a member already.
  /// Runs on: the member's lane.
  membership_change join(lane_index lane, member& participant);
  /// Removes `participant` from the room. The result is false if it was no member.
  /// Runs on: the member's lane.
  membership_change leave(lane_index lane, member& participant);
  /// Ends all memberships of `participant`.
  /// Runs on: its lane.
  static void leave_all(lane_index lane, member& participant);

  /// Calls `visit(member&)` for the members on this lane. `visit` must not join or leave.
  template <class Visit>
  void each(lane_index lane, Visit&& visit) const {
    const auto& entries = shard_of(lane).entries;
    for (std::size_t i = 0, count = entries.size(); i < count; ++i) {
      if (i + 8 < count) __builtin_prefetch(entries[i + 8].participant);
      visit(*entries[i].participant);
    }
  }
  [[nodiscard]] std::size_t member_count(lane_index lane) const {
    return shard_of(lane).entries.size();
  }

 private:
  friend class room_ptr;
  friend class room_table;
  struct entry {
    member* participant = nullptr;
    std::uint32_t place = 0;  // The room's index in the member's `memberships_`.
  };
  struct alignas(64) shard {
    std::atomic<std::uint32_t> interest{0};  // The number of members and promises on this lane.
    std::vector<entry> entries;
  };

  room(room_table& table, std::string name, std::size_t lane_count);
  [[nodiscard]] shard& shard_of(lane_index lane) const {
    return shards_[static_cast<std::size_t>(lane)];
  }
  /// Ends the membership at `position` of the participant's list. Returns true if the room is empty
  /// now.
  bool remove_at(lane_index lane, member& participant, std::size_t position);

  room_table& table_;
  const std::string name_;
  const lane_index home_;
  std::atomic<std::uint32_t> references_{0};
  std::atomic<std::size_t> members_{0};
  const std::unique_ptr<shard[]> shards_;
  /// Only the home lane changes the subscribers, and does so under the table's lock.
  std::unique_ptr<subscriber_list> subscribers_;
};

/// The rooms of one namespace by name. Any thread. Outlives its rooms.
class room_table {
 public:
  explicit room_table(std::size_t lane_count) : lanes_(lane_count) {}
  ~room_table();
  room_table(const room_table&) = delete;
  room_table& operator=(const room_table&) = delete;

  /// Returns the room of this name, or an empty pointer.
  [[nodiscard]] room_ptr find(std::string_view name) const;
  [[nodiscard]] room_ptr find_or_create(std::string_view name);
  /// Returns the number of rooms, including those with handles but no members. O(1).
  [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_relaxed); }
  /// Returns the number of rooms with at least one member; subscribers do not count. O(1).
  [[nodiscard]] std::size_t populated() const { return populated_.load(std::memory_order_relaxed); }
  /// Also counts rooms with members in `sum`, which must outlive this. Call before the first room
  /// is made.
  void count_also_in(std::atomic<std::size_t>& sum) { sum_ = &sum; }
  /// `watcher` must outlive this. Call before the first room is made.
  void set_watcher(room_watcher& watcher) { watcher_ = &watcher; }
  /// Returns all rooms, including those without members. O(rooms).
  [[nodiscard]] std::vector<room_ptr> all() const;
  /// Returns the names of the rooms with at least one member. O(rooms).
  [[nodiscard]] std::vector<std::string> names() const;

 private:
  friend class room;
  friend class room_ptr;
  /// Drops the last reference to a room, unless a look-up has taken another one.
  void release_last(room* leaving);
  /// These count a room that has got its first member, or has lost its last.
  void first_member();
  void last_member();
  void lane_changed(const room& changed, bool joined) {
    if (watcher_ != nullptr) watcher_->room_changed(changed.name(), joined);
  }

  const std::size_t lanes_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string_view, room*> rooms_;  // The keys point to the rooms' own names.
  std::atomic<std::size_t> size_{0};
  std::atomic<std::size_t> populated_{0};
  std::atomic<std::size_t>* sum_ = nullptr;
  room_watcher* watcher_ = nullptr;
};

template <class Visit>
void room::read_subscribers(Visit&& visit) const {
  const std::lock_guard lock(table_.mutex_);
  if (subscribers_ != nullptr) visit(std::as_const(*subscribers_));
}

template <class Edit>
void room::change_subscribers(Edit&& edit) {
  const std::lock_guard lock(table_.mutex_);
  const bool had_any = subscribers_ != nullptr;
  edit(subscribers_);
  const bool has_any = subscribers_ != nullptr;
  if (has_any != had_any) table_.lane_changed(*this, has_any);
}

}  // namespace gossamer::rooms
