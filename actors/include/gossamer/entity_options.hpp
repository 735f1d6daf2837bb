// The options of a type of entities; see entities.hpp.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

/// The timers of an entity, for its store.
struct stored_timers {
  /// ASCII, and empty without timers. Later releases can read it.
  std::string text;
  /// The time of the earliest timer, in milliseconds since 1970.
  std::optional<std::int64_t> due_ms;
};

template <class State>
struct entity_options {
  /// Returns the stored state, or nothing for a new entity. In the same transaction it must raise
  /// the key's fence in the store to `fence`, also for a new key. If it throws, the calls fail.
  /// Runs on: the threads of `server::blocking`, never at once with another hook of this entity.
  std::function<std::optional<State>(const std::string& key, std::uint64_t fence)> load{};
  /// Stores the state and returns true, or returns false if the store has a higher fence. It may
  /// throw. Give both hooks or none. Runs on: as `load`.
  std::function<bool(const std::string& key, const State& state, std::uint64_t fence)> save{};
  /// True: a call that changes the state is answered after `save`. False: `save` runs only when the
  /// entity stops, and every `idle_after` while it has timers, so a crash loses answered calls.
  bool saves_before_answer = true;
  /// An entity without calls for so long stops. 0: never. By default 2 minutes with the hooks, and
  /// never without them, because its state would be lost.
  std::optional<std::chrono::milliseconds> idle_after{};
  /// Of a call, including its wait for a shard that moves.
  std::chrono::milliseconds timeout{10'000};
  /// The open calls of one node, and the bytes of their keys and arguments.
  std::size_t calls_max = 10'000;
  std::size_t call_bytes_max = std::size_t{64} << 20U;
  /// A node with so many entities starts no more. It still takes those of a leaving node.
  std::size_t entities_max = 1'000'000;
  /// The nodes that have each state: 1 to 3, and 1 with a store. A call that changes the state is
  /// answered when all of them have it.
  std::size_t copies = 1;
  /// A move or a stop abandons a coroutine that has run for so long. Otherwise it has `timeout`.
  std::chrono::milliseconds move_timeout{3'000};
  /// A type with timers gives these two instead of `load` and `save`. They also read and write
  /// `stored_timers::text`, in the same transaction.
  std::function<std::optional<State>(const std::string& key, std::uint64_t fence,
                                     std::string& timers)>
      load_with_timers{};
  std::function<bool(const std::string& key, const State& state, std::uint64_t fence,
                     const stored_timers& timers)>
      save_with_timers{};
  /// Returns the keys whose `stored_timers::due_ms` is at most `until_ms`. Each node calls it every
  /// 2 s, and starts those that it owns. Runs on: the threads of `server::blocking`.
  std::function<std::vector<std::string>(std::int64_t until_ms)> due_keys{};
  /// Deletes the state and the timers, but keeps the fence. Otherwise it is like `save`, which
  /// stores a new `State` if this is empty.
  std::function<bool(const std::string& key, std::uint64_t fence)> erase{};
  /// Only with copies. A node that hears from fewer than `cluster_options::members_min` members
  /// runs no call and no timer, so with a majority as that minimum, a partition loses no answered
  /// call.
  bool needs_quorum = false;
  /// Keeps the states and timers in the server's `options::store`, in place of all hooks above. A
  /// key then has at most 1,024 bytes.
  bool uses_store = false;
};

}  // namespace gossamer
