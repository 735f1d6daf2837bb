// The options of a type of entities: where their states are kept, and their limits. An entity is
// the one actor of a key in the cluster; see entities.hpp.
//
// The store is the database that keeps the states, and the hooks are the functions below that
// access it. A fence is a number that is higher for each later owner of a key. With it, a store can
// refuse the writes of an earlier owner.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

/// The timers of an entity, in the form that its store keeps.
struct stored_timers {
  /// The timers as ASCII text, which is empty if there are none. Later releases can read the text.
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
  /// throw. Set both `load` and `save`, or neither. Runs on: the same threads as `load`.
  std::function<bool(const std::string& key, const State& state, std::uint64_t fence)> save{};
  /// True: a call that changes the state is answered after `save`. False: `save` runs only when the
  /// entity stops, and every `idle_after` while it has timers, so a crash loses answered calls.
  bool saves_before_answer = true;
  /// An entity stops after this time without calls, and 0 means never. The default is 2 minutes
  /// with `load` and `save`. Without them it is never, because the state would be lost.
  std::optional<std::chrono::milliseconds> idle_after{};
  /// The timeout of a call, including any wait while the entity moves to another node.
  std::chrono::milliseconds timeout{10'000};
  /// The most open calls of one node, and the most bytes of their keys and arguments.
  std::size_t calls_max = 10'000;
  std::size_t call_bytes_max = std::size_t{64} << 20U;
  /// A node with this many entities starts no more. It still takes the entities of a leaving node.
  std::size_t entities_max = 1'000'000;
  /// The number of nodes that hold each state, from 1 to 3, as far as that many host the type. A
  /// call that changes the state is answered when all these nodes have the change. With 1, a crash
  /// loses the states of its node. A type with a store keeps no copies, whatever this number is.
  std::size_t copies = 2;
  /// When an entity must move or stop, it abandons a coroutine handler that has run for this time.
  /// At other times, the limit for such a handler is `timeout`.
  std::chrono::milliseconds move_timeout{3'000};
  /// A type with timers sets the next two hooks instead of `load` and `save`. They also read and
  /// write `stored_timers::text`, in the same transaction as the state.
  std::function<std::optional<State>(const std::string& key, std::uint64_t fence,
                                     std::string& timers)>
      load_with_timers{};
  std::function<bool(const std::string& key, const State& state, std::uint64_t fence,
                     const stored_timers& timers)>
      save_with_timers{};
  /// Returns the keys whose `stored_timers::due_ms` is at most `until_ms`. Each node calls the hook
  /// every 2 s, and starts the entities that it owns. Runs on: the threads of `server::blocking`.
  std::function<std::vector<std::string>(std::int64_t until_ms)> due_keys{};
  /// Deletes the state and the timers, but keeps the fence. Its result and its threads are as for
  /// `save`. Without this hook, erasing an entity calls `save` with a new `State`.
  std::function<bool(const std::string& key, std::uint64_t fence)> erase{};
  /// If true, a node that hears from fewer than `cluster_options::members_min` members runs no call
  /// and no timer, whatever the votes of hosts allow. It needs `copies` above 1, and no store.
  bool needs_quorum = false;
  /// Keeps the states and timers in the server's `options::store`, in place of all hooks above. A
  /// key then has at most 1,024 bytes.
  bool uses_store = false;
  /// If true, the entities of absent hosts begin empty instead of being refused, also on both
  /// halves of a cluster. This suits states that matter less than an answer, such as a cache.
  bool serves_in_tie = false;
};

}  // namespace gossamer
