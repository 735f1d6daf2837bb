// One namespace: its handlers as immutable snapshots, its rooms, and its sockets by lane.
//
// Any thread may register handlers and read counts. A registration makes a new snapshot. A running
// server sends it through each lane's queue, so a lane never sees handlers change in the middle of
// an event.
//
// A shard here is one lane's part of the namespace. A parent namespace is a pattern, whose children
// are made on demand.
#pragma once

#include "actors/rooms/room.hpp"
#include "actors/socketio/encode.hpp"
#include "actors/table/socket_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/cluster/adapter.hpp"
#include "runtime/lanes/turn_taking.hpp"

#include <boost/unordered/unordered_flat_set.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

struct lane_holds;
class member_observer;
class server_core;

struct text_hash {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const noexcept {
    return std::hash<std::string_view>()(text);
  }
};
template <class T>
using text_map = std::unordered_map<std::string, T, text_hash, std::equal_to<>>;

/// The handlers of a namespace. Immutable once published.
struct nsp_handlers {
  text_map<std::vector<event_handler>> events;
  std::vector<event_handler> any_incoming;
  std::vector<admission_handler> middleware;
  std::vector<connection_handler> connection;
  std::vector<disconnect_handler> disconnecting;
  std::vector<disconnect_handler> disconnect;
  std::vector<std::pair<room_change, room_handler>> rooms;
  std::vector<removal_handler> removals;
  text_map<std::vector<server_event_handler>> server_events;
  error_mapper map_errors;
};

/// Finds sockets by id without storing the id twice.
struct socket_by_id {
  using is_transparent = void;
  std::size_t operator()(const short_id& id) const noexcept { return short_id_hash()(id); }
  std::size_t operator()(const socket_core* socket) const noexcept { return (*this)(socket->id); }
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): callers only compare the key.
  static const short_id& key(const short_id& id) { return id; }
  static const short_id& key(const socket_core* socket) { return socket->id; }
};
struct socket_same_id {
  using is_transparent = void;
  template <class A, class B>
  bool operator()(const A& a, const B& b) const noexcept {
    return socket_by_id::key(a) == socket_by_id::key(b);
  }
};

/// A lane's part of a namespace.
/// Runs on: its lane; `count`: any thread.
struct alignas(64) nsp_shard {
  std::shared_ptr<const nsp_handlers> handlers;
  std::vector<socket_core*> sockets;
  boost::unordered_flat_set<socket_core*, socket_by_id, socket_same_id> by_id;
  std::atomic<std::uint32_t> count{0};  // The lane's sockets, plus its sessions that are away.
  std::shared_ptr<lane_holds> holds;    // Null without holds; see sending/lane_holds.hpp.
};

/// Says whether a namespace name belongs to a parent namespace; may answer later, from any thread.
using nsp_matcher =
    std::function<void(std::string_view name, const handshake&, std::function<void(bool)>)>;

class nsp_core final : private rooms::room_watcher {
 public:
  /// Use make_nsp to make a namespace.
  nsp_core(server_core& server, std::string name, std::size_t lane_count, std::uint16_t serial);
  nsp_core(const nsp_core&) = delete;
  nsp_core& operator=(const nsp_core&) = delete;

  /// Returns a handle to this namespace, which is valid until the namespace is retired.
  [[nodiscard]] nsp_ref ref() const { return {const_cast<nsp_core*>(this), serial_}; }
  [[nodiscard]] const std::string& name() const { return name_; }
  /// Returns the name and the parser with which this namespace's packets are encoded.
  [[nodiscard]] socketio::packet_address address() const;
  [[nodiscard]] server_core& server() const { return server_; }
  [[nodiscard]] rooms::room_table& rooms() { return rooms_; }
  [[nodiscard]] const rooms::room_table& rooms() const { return rooms_; }
  [[nodiscard]] nsp_shard& shard(lane_index lane) const {
    return shards_[static_cast<std::size_t>(lane)];
  }
  [[nodiscard]] std::size_t socket_count() const {
    return socket_count_.load(std::memory_order_relaxed);
  }

  /// Returns the number of this namespace's sockets on all nodes of the cluster.
  [[nodiscard]] std::size_t cluster_socket_count() const {
    return socket_count() + (sockets_elsewhere_ == nullptr ? 0 : sockets_elsewhere_->load());
  }

  /// Lets `edit` change a copy of the handlers, publishes that copy, and returns the old handlers.
  /// Destroy the result outside of locks and nsp_uses, because that destroys functions of the
  /// application. Any thread.
  [[nodiscard]] std::shared_ptr<const nsp_handlers> change(
      const std::function<void(nsp_handlers&)>& edit);
  [[nodiscard]] std::shared_ptr<const nsp_handlers> handlers() const;
  /// Takes over a parent's handlers and adds to its counts. Call before any other thread knows this
  /// namespace.
  void adopt(nsp_core& parent_nsp);
  /// These return the numbers of sockets and rooms in all children of this parent namespace.
  [[nodiscard]] std::size_t sockets_below() const {
    return sockets_below_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] std::size_t rooms_below() const {
    return rooms_below_.load(std::memory_order_relaxed);
  }

  /// Makes this a single_lane namespace: its handlers run one at a time, on whichever lane. Any
  /// thread.
  void take_turns();
  /// Returns the lock under which the handlers run, or null unless `take_turns` was called.
  [[nodiscard]] turn_taking* turns() const { return turns_.load(std::memory_order_relaxed); }

  /// Adds a connected socket to the lists of its lane.
  /// Runs on: its lane.
  void add(socket_core& socket);
  void remove(socket_core& socket);
  /// Returns the socket with this id on that lane, or null.
  /// Runs on: `lane`.
  [[nodiscard]] socket_core* find(lane_index lane, const short_id& id) const;

  /// The observer is set at most once, and outlives the sockets. Any thread.
  std::atomic<member_observer*> observer{nullptr};
  /// The number of holds on all lanes. Any thread.
  std::atomic<std::size_t> hold_count{0};
  /// Only parent namespaces have a matcher. Their children are made on demand and take over their
  /// handlers.
  nsp_matcher matcher;
  /// The server's mutex guards `parent` and `children`.
  nsp_core* parent = nullptr;  // `adopt` sets the parent, which never changes afterwards.
  std::vector<nsp_core*> children;
  /// Counts what keeps a child from ending: sockets that are not released yet, including connecting
  /// ones, and sessions that are away. Under the server's mutex.
  std::size_t users = 0;
  std::size_t place_in_parent = 0;
  /// A new child is closed to sockets until the handlers for new namespaces have returned.
  bool is_new = false;
  std::vector<std::function<void()>> waiting_joins;  // The joins that wait while `is_new` is true.

 private:
  void room_changed(std::string_view room, bool joined) override;
  /// Tells the other nodes that the socket has connected or disconnected.
  void announce_socket(const socket_core& socket, bool joined) const;

  server_core& server_;
  const std::string name_;
  const std::uint16_t serial_;
  std::atomic<turn_taking*> turns_{nullptr};
  rooms::room_table rooms_;
  const std::size_t lane_count_;
  const std::unique_ptr<nsp_shard[]> shards_;
  std::atomic<std::size_t> socket_count_{0};
  cluster::adapter::count sockets_elsewhere_;
  std::atomic<std::size_t> sockets_below_{0};
  std::atomic<std::size_t> rooms_below_{0};
  mutable std::mutex mutex_;
  std::shared_ptr<const nsp_handlers> handlers_;
};

}  // namespace gossamer::detail
