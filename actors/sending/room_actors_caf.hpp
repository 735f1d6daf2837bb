// Presents each room as a CAF group, so that an actor can join the room and send events to it. A
// room keeps its actors on one lane, its home lane.
#pragma once

#include "actors/sending/room_actors.hpp"
#include "actors/table/server_core.hpp"

#include <caf/abstract_group.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/group.hpp>
#include <caf/group_module.hpp>

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

class room_group;

/// A room, as all nodes know it.
struct room_address {
  std::string scope;
  std::string nsp;
  std::string name;
};

/// Counts the operations of a group that wait for the room's home lane. Any thread.
class queued_operations {
 public:
  /// Returns a token that counts for as long as it exists.
  [[nodiscard]] std::shared_ptr<void> add() const {
    ++*count_;
    return {nullptr, [count = count_](void*) { --*count; }};
  }
  [[nodiscard]] bool empty() const { return *count_ == 0; }

 private:
  const std::shared_ptr<std::atomic<std::size_t>> count_ =
      std::make_shared<std::atomic<std::size_t>>(0);
};

/// Registers the group module "room", the types of our messages, and the texts of our errors. Call
/// it after the lanes' `configure`.
void add_actor_types(caf::actor_system_config& config);

/// Finds groups by name, `<namespace>,<room>`, on the oldest server of the actor system that has
/// the namespace. Any thread.
class room_module final : public caf::group_module {
 public:
  explicit room_module(caf::actor_system& system) : caf::group_module(system, "room") {}
  /// Returns the module of a system, or nullptr if the system was configured without it.
  [[nodiscard]] static room_module* of(caf::actor_system& system);

  /// Lets `get` find the rooms of one more server.
  void serve(const std::shared_ptr<room_actors>& side);
  void stop() override {}
  caf::expected<caf::group> get(const std::string& name) override;
  /// Reads a group of another node, and returns the same room of the server with the same scope.
  /// Errors: `caf::sec::runtime_error` with a text, if that server or the namespace is missing.
  caf::error load(caf::deserializer& source, caf::group& group) override;

 private:
  /// Returns the room on the oldest server that has the namespace, or an empty group. With a
  /// `scope`, only the server of that scope counts.
  [[nodiscard]] caf::group find(std::optional<std::string_view> scope, std::string_view nsp,
                                std::string_view room);

  std::mutex mutex_;
  std::vector<std::weak_ptr<room_actors>> sides_;  // One entry for each server, oldest first.
};

/// The actors' side of one server's rooms. A group, a delivery or a dying actor may outlive the
/// server. So each of them first checks here, under the mutex, whether the server still exists.
/// Runs on: any thread, unless said otherwise.
class room_actors : public std::enable_shared_from_this<room_actors> {
 public:
  class other_nodes {
   public:
    /// Sends a message to the room's actors on the other nodes, in order with the events that this
    /// thread sends to the room.
    virtual void send_to_room(const room_address& room, const caf::strong_actor_ptr& sender,
                              const caf::message& content) = 0;

   protected:
    ~other_nodes() = default;
  };

  room_actors(server_core& server, caf::actor_system& system);
  void set_other_nodes(std::weak_ptr<other_nodes> nodes);

  /// Returns false if the room is not of this server, or has no member here.
  [[nodiscard]] bool may_have_actors(const room_address& room) const;
  /// Gives a message that is no event to the room's actors on this node. Returns false if the queue
  /// of the room's home lane is full. `token` lives until the actors have the message.
  [[nodiscard]] bool deliver(const room_address& room, caf::strong_actor_ptr sender,
                             caf::message content, std::size_t size_bytes,
                             std::shared_ptr<void> token = {}) const;

  /// Returns the CAF group of a room. The handle is empty after `close`.
  [[nodiscard]] caf::group group_of(nsp_core& nsp, std::string_view room);
  [[nodiscard]] caf::group group_of(std::string_view nsp, std::string_view room);
  /// Returns the server's scope in its cluster, which is empty without a cluster and after `close`.
  [[nodiscard]] std::string scope() const;
  void close();
  /// Removes all actors from the room, and tells them to exit. Runs on: the room's home lane.
  static void remove_all(rooms::room& room);

  // -- room_group calls these functions; the first three return false after `close` -------------

  bool join(const room_group& group, caf::strong_actor_ptr actor);
  bool leave(const room_group& group, const void* actor);
  bool send(const room_group& group, const caf::message& message,
            const caf::strong_actor_ptr& sender);
  /// Removes a group that has no references any more from `groups_`. Call it with the mutex locked.
  void forget(const room_group& group);

  // -- actors that end --------------------------------------------------------------------------

  /// Removes an actor that has ended from one of its rooms.
  void ended(const nsp_ref& nsp, const std::string& room, const void* actor);

 private:
  friend class room_group;
  struct pending_join;
  void add(pending_join& pending);  // Runs on: the room's home lane.
  static void remove(rooms::room& room, const void* actor);
  [[nodiscard]] std::vector<caf::strong_actor_ptr> members_of(const room_address& room) const;
  [[nodiscard]] nsp_ref find_nsp(const room_address& room) const;
  void send_value(const room_address& room, const queued_operations& queued,
                  const caf::strong_actor_ptr& sender, const caf::message& content);

  caf::actor_system& system_;
  std::unique_ptr<room_module> own_module_;  // Null if the actor system has a module for rooms.
  room_module* module_;
  mutable std::shared_mutex mutex_;
  server_core* server_;  // Null after `close`.
  std::weak_ptr<other_nodes> other_nodes_;
  std::unordered_map<const rooms::room*, room_group*> groups_;
};

/// A room as a CAF group. Each room has at most one group, so that two handles to a room are equal.
class room_group final : public caf::abstract_group {
 public:
  room_group(room_module& module, std::shared_ptr<room_actors> side, nsp_core& nsp,
             rooms::room_ptr room);

  caf::error save(caf::serializer& sink) const override;
  bool subscribe(caf::strong_actor_ptr actor) override;
  void unsubscribe(const caf::actor_control_block* actor) override;
  void enqueue(caf::strong_actor_ptr sender, caf::message_id id, caf::message message,
               caf::execution_unit* context) override;
  void stop() override {}

  /// Takes a reference to this group, so that a plain pointer in a table can become a handle.
  /// Returns false if the last reference is already gone.
  [[nodiscard]] bool try_ref() const noexcept;
  void request_deletion(bool decremented) const noexcept override;

 private:
  friend class room_actors;
  const std::shared_ptr<room_actors> side_;
  const std::size_t nsp_size_;    // The length of the namespace at the front of the identifier.
  nsp_core* nsp_;                 // The mutex of `side_` guards `nsp_` and `room_`.
  mutable rooms::room_ptr room_;  // Empty after `room_actors::close`.
  const rooms::room* key_;
  queued_operations queued_;
};

}  // namespace gossamer::detail
