// A simulated node of a cluster: the node's core, and a load that uses all of it. Broadcasts
// to rooms go to the nodes that the directory returns.
#pragma once

#include "tests/simulation/message_load.hpp"
#include "tests/simulation/room_load.hpp"
#include "tests/simulation/wired_node.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::simulation {

struct cluster_options {
  wired_options wired;
  /// The longest time that handling a message takes.
  duration work_max{};
  time_point load_until;
};

class cluster_node final : public wired_node {
 public:
  struct listener {
    std::function<void(const cluster_node&, const membership::notice&)> member;
    std::function<void(const cluster_node&, const cluster::link_notice&)> link;
    std::function<void(const cluster_node&, const directory::notice&)> peer;
    /// A held message to a room, or to all clients, goes to these nodes.
    std::function<void(const cluster_node&, std::optional<std::uint64_t> room,
                       const std::vector<node_id>&)>
        routed;
    /// The node was asked to join a room, and joins it.
    std::function<void(const cluster_node&, const node_id& by, std::uint64_t room)> summoned;
    std::function<void(const cluster_node&, const std::string&)> wrong;
  };

  cluster_node(environment& env, const boot_info& boot, const cluster_options& options,
               time_point now, ledger& messages, listener heard);

  void start(time_point now) override;
  void leave(time_point now) override;

  /// Joins the room for a while, or else broadcasts to it.
  void use_room(time_point now, std::uint64_t room, bool joins);
  /// Sends a broadcast after the load has ended.
  void say_last(time_point now, std::uint64_t room);
  /// How many of these final broadcasts it received, by room.
  [[nodiscard]] const std::map<std::uint64_t, std::uint32_t>& last_words() const {
    return last_words_;
  }

  /// True if it told others to join a room, and then sent a broadcast to that room without this
  /// node.
  [[nodiscard]] bool passed_over(std::uint64_t room, const node_id& who) const;

  [[nodiscard]] time_point first_client_at() const { return first_client_at_; }
  [[nodiscard]] const room_load& rooms() const { return rooms_; }
  [[nodiscard]] message_load& talk() { return talk_; }
  [[nodiscard]] const message_load& talk() const { return talk_; }
  void audit(time_point now) const;

 private:
  void on_member(const membership::notice& n) override;
  void on_peer(const directory::notice& n) override { heard_.peer(*this, n); }
  void on_link(const cluster::link_notice& n) override;
  void on_message(cluster::exchange_effects::delivery d) override;
  void on_unreadable(error_code why) override;
  void on_tick() override;
  [[nodiscard]] time_point load_wake() const override;

  void work();
  void say_in(std::uint64_t room, bool last);
  void summon();
  void poke();
  void relay(const node_id& origin, std::uint64_t seq, std::uint64_t room, std::uint64_t sent_at);
  void poked(const node_id& from, const cluster::server_emit& m);
  void wrong(const std::string& what) const { heard_.wrong(*this, what); }

  cluster_options options_;
  listener heard_;
  room_load rooms_;
  message_load talk_;
  time_point work_at_ = time_point::max();
  time_point first_client_at_ = time_point::max();
  struct summons {
    std::uint64_t room;
    std::set<node_id> passed_over;
  };
  std::deque<summons> summoned_in_;
  std::map<std::uint64_t, std::uint32_t> last_words_;
};

}  // namespace gossamer::simulation
