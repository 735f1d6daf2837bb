// One boot of a node with its three pure cores, connected as in a real node. Membership knows the
// nodes, the exchange carries all messages between two nodes in order, and the room directory's
// frames are such messages. The derived class is the load; it gets all results.
//
// Each batch on a link names the sending and the receiving boot, because a simulated link connects
// machines and a real one connects boots. Membership's own packets (syncs, pings over the link) are
// sent separately, because the receiver may not yet be a member. For the checks, each frame of a
// directory contains the time when it was written.
//
// The rules for connecting the cores:
// - the exchange learns of a new member before the directory, and of a lost one after it;
// - the directory gets `link_lost` for a broken connection, and `frames_lost` for lost messages of
//   a peer or for its new link session;
// - interest is flushed, as messages, before the data that depends on it;
// - the directory's frames are sent as `control`, so that data cannot displace them. If the link
//   refuses one, the directory learns it;
// - the exchange knows the directory's head, and the head of each delivery goes to the directory.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/directory/room_directory.hpp"
#include "tests/simulation/membership_node.hpp"

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

namespace gossamer::simulation {

struct wired_options {
  membership_options membership;
  directory::settings timing;
  cluster::link_settings link;
  /// Until this time some batches are lost or delivered twice, and some frames of the directory are
  /// damaged.
  time_point faults_until;
  std::uint32_t lost_of_1000 = 0;
  std::uint32_t doubled_of_1000 = 0;
  std::uint32_t damaged_of_1000 = 0;
  /// So many frames of the directory are refused, as if the link were full.
  std::uint32_t refused_of_1000 = 0;
  /// The versions of the cluster's messages that this node knows.
  cluster::known_versions versions;
};

class wired_node : public node {
 public:
  void start(time_point now) override;
  void datagram(time_point now, const address& from, std::string_view bytes) final;
  void link_message(time_point now, const address& from, std::string_view bytes) final;
  void link_lost(time_point now, const address& peer) final;
  void tick(time_point now) final;
  [[nodiscard]] time_point wake() const final;
  void unwell(time_point now, bool is_unwell) final;
  void leave(time_point now) override;
  [[nodiscard]] bool stopped() const final { return members_.stopped(); }

  [[nodiscard]] const membership_node& members() const { return members_; }
  [[nodiscard]] const directory::room_directory& directory() const { return directory_; }
  [[nodiscard]] const cluster::exchange& exchange() const { return exchange_; }
  [[nodiscard]] const boot_info& boot() const { return members_.boot(); }
  [[nodiscard]] node_id self() const { return members_.swim().self().id; }
  [[nodiscard]] bool lives(const node_id& id) const;
  [[nodiscard]] std::vector<node_id> peers() const;

  // For the load.
  /// When the current frame of a directory was written, or the current time if there is none.
  [[nodiscard]] time_point written_at() const { return written_at_; }
  [[nodiscard]] random_source& random() { return env_.random(); }
  [[nodiscard]] time_point now() const { return now_; }
  [[nodiscard]] const wired_options& options() const { return options_; }
  /// Carries out the directory's actions.
  void carry_out(directory::actions todo);
  [[nodiscard]] directory::room_directory& directory() { return directory_; }
  /// The caller may change the exchange.
  [[nodiscard]] cluster::exchange& touch_exchange() {
    touched_ = true;
    return exchange_;
  }
  /// True if messages of the directory were exchanged with this peer since then.
  [[nodiscard]] bool murmured(const node_id& peer, time_point since) const;

 protected:
  wired_node(environment& env, const boot_info& boot, const wired_options& options, time_point now);

  /// Call these before and after everything that the world asks of the node.
  void begin_turn(time_point now) { now_ = written_at_ = now; }
  void settle();

  // Notices of the cores, in the turn in which they occur.
  virtual void on_member(const membership::notice& n) = 0;
  virtual void on_peer(const directory::notice& n) = 0;
  virtual void on_link(const cluster::link_notice& n) = 0;
  virtual void on_message(cluster::exchange_effects::delivery d) = 0;
  virtual void on_outcome(const cluster::request_outcome& r) = 0;
  virtual void on_outcome(const cluster::ack_outcome& r) = 0;
  virtual void on_unreadable(error_code why) = 0;
  /// This node gets another id. The first is called before that, the second after waiting messages
  /// were sent.
  virtual void on_renewing() = 0;
  virtual void on_renewed() = 0;
  virtual void on_tick() = 0;
  [[nodiscard]] virtual time_point load_wake() const = 0;

 private:
  void noticed(const membership::notice& n);
  void renewed(const membership::member_record& r);
  void batch(const node_id& source, const node_id& target, std::string_view bytes);
  void deliver(cluster::exchange_effects::delivery d);
  [[nodiscard]] bool post(const directory::send& s);
  void transmit(const cluster::exchange_effects::outgoing_batch& b);
  [[nodiscard]] bool chance_of_1000(std::uint32_t share);
  [[nodiscard]] bytes perhaps_damaged(const bytes& frame);

  environment& env_;
  wired_options options_;
  time_point now_;
  time_point written_at_;
  membership_node members_;
  directory::room_directory directory_;
  cluster::exchange exchange_;
  bool touched_ = true;
  time_point directory_wake_ = time_point::max();
  time_point exchange_wake_ = time_point::max();
  time_point reconcile_at_ = time_point::max();
  std::map<node_id, time_point> murmurs_;
};

}  // namespace gossamer::simulation
