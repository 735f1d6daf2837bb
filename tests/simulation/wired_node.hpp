// One boot of a node: the production `node_core`, driven by the simulated machine. The derived
// class is the load; it gets all results.
//
// Each batch on a link names the sending and the receiving boot, because a simulated link connects
// machines and a real one connects boots. For the checks, it also has the time when the oldest
// unconfirmed frame of the directory was written.
#pragma once

#include "runtime/node/node_core.hpp"
#include "tests/simulation/membership_node.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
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
  /// If false, the node does not note when it wrote frames, which only the checks need.
  bool is_audited = true;
  /// So many consecutive machines share a host.
  std::size_t nodes_per_host = 1;
  std::size_t members_min = 1;
  bool has_votes = false;
  /// The list of voters that each host has saved, or null without folders. All nodes share it.
  std::shared_ptr<std::map<std::size_t, quorum::host_list>> folders{};
  /// The boots that have refused a connection. All nodes of a run share this set.
  std::shared_ptr<std::set<node_id>> refusers = std::make_shared<std::set<node_id>>();
};

/// Gives a small cluster the rounds of a large one in a storm.
inline void use_rounds(cluster::link_settings& link) {
  link.paced_peers_min = 1;
  link.round_time_max *= link.storm_factor;
  link.round_time_per_peer = link.round_time_max;
}

/// Five seeds of seven have the default, the votes of hosts. In the others all sides serve.
inline void draw_votes(wired_options& options, std::uint64_t seed, bool has_folders) {
  options.has_votes = seed % 7 < 5;
  if (has_folders) options.folders = std::make_shared<std::map<std::size_t, quorum::host_list>>();
}

class wired_node : public node,
                   private gossamer::node::node_core::transport,
                   protected gossamer::node::node_core::listener {
 public:
  void start(time_point now) override;
  void datagram(time_point now, const address& from, std::string_view bytes) final;
  void link_message(time_point now, const address& from, std::string_view bytes) final;
  void link_lost(time_point now, const address& peer) final;
  void link_refused(time_point now, const address& peer) final;
  void tick(time_point now) final;
  [[nodiscard]] time_point wake() const final { return std::min(core_.wake(), load_wake()); }
  void unwell(time_point now, bool is_unwell) final;
  void leave(time_point now) override;
  [[nodiscard]] bool has_joined() const { return core_.has_joined(); }
  [[nodiscard]] bool stopped() const final { return stopped_; }

  [[nodiscard]] const gossamer::node::node_core& core() const { return core_; }
  [[nodiscard]] const membership::swim& swim() const { return core_.swim(); }
  [[nodiscard]] const directory::room_directory& directory() const { return core_.directory(); }
  [[nodiscard]] const cluster::exchange& exchange() const { return core_.exchange(); }
  [[nodiscard]] const boot_info& boot() const { return boot_; }
  [[nodiscard]] node_id self() const { return core_.self().id; }
  [[nodiscard]] const quorum::verdict& votes() const { return core_.votes().result(); }
  [[nodiscard]] bool lives(const node_id& id) const;
  [[nodiscard]] std::vector<node_id> peers() const;

  // For the load.
  /// No frame of a directory that is read in this turn was written before this time.
  [[nodiscard]] time_point written_at() const { return written_at_; }
  [[nodiscard]] random_source& random() { return env_.random(); }
  [[nodiscard]] time_point now() const { return now_; }
  [[nodiscard]] const wired_options& options() const { return options_; }
  void execute(const directory::actions& todo) { core_.execute(now_, todo); }
  [[nodiscard]] directory::room_directory& directory() { return core_.directory(); }
  [[nodiscard]] cluster::exchange& exchange() { return core_.exchange(); }
  [[nodiscard]] gossamer::node::gap_detector& gaps() { return core_.gaps(); }
  /// See `node_core::publish`.
  std::vector<node_id> publish(std::span<const directory::room_key> rooms,
                               const cluster::message& m, cluster::priority how);
  /// True if a join has lately waited about a second for this peer.
  [[nodiscard]] bool was_late_for(const node_id& peer) const;
  /// True if any node's connection to this boot was ever refused.
  [[nodiscard]] bool was_refused_by(const node_id& peer) const {
    return options_.refusers->contains(peer);
  }
  /// True if the directory has sent something to this peer since then.
  [[nodiscard]] bool murmured(const node_id& peer, time_point since) const;

 protected:
  wired_node(environment& env, const boot_info& boot, const wired_options& options, time_point now);

  /// Call these before and after everything that the world asks of the node.
  void begin_turn(time_point now) { now_ = written_at_ = now; }
  virtual void settle() { core_.settle(now_); }
  [[nodiscard]] gossamer::node::node_core& own_core() { return core_; }

  virtual void on_peer(const directory::notice& n) = 0;
  virtual void on_unreadable(error_code why) = 0;
  virtual void on_tick() = 0;
  [[nodiscard]] virtual time_point load_wake() const = 0;

 private:
  void transmit(const membership::actions& todo) final;
  void transmit(const membership::member_record& to, const cluster::batch_parts& batch) final;
  void close_link(const membership::member_record& to, error_code why) final;
  void save(const quorum::saved_votes& content) final;
  void on_lost(const node_id&) final {}  // Only the services have streams here.
  void on_directory(const directory::actions& done) final;

  void send_link(const address& to, std::string bytes);
  /// When the first frame of the directory from this message on was written.
  [[nodiscard]] time_point oldest_frame_from(const node_id& peer, std::uint64_t sequence);
  [[nodiscard]] bool chance_of_1000(std::uint32_t share);
  void damage_a_directory_frame(std::string& batch);

  environment& env_;
  boot_info boot_;
  wired_options options_;
  time_point now_;
  time_point written_at_;
  links::aead_openssl cipher_;
  optional_envelope envelope_;
  gossamer::node::node_core core_;
  std::set<address> connected_;
  std::set<address> closing_;  // until the world reports the loss
  /// By peer: the end of the link after frames of the directory, and when they were written.
  std::map<node_id, std::deque<std::pair<std::uint64_t, time_point>>> written_;
  /// By peer: the changes that have added rooms, and when they were published.
  std::map<node_id, std::deque<std::pair<std::uint64_t, time_point>>> unconfirmed_joins_;
  std::uint64_t last_join_ = 0;
  std::map<node_id, time_point> murmurs_;
  std::map<node_id, time_point> late_at_;  // when a late join was last confirmed
  bool unwell_ = false;
  bool stopped_ = false;
};

}  // namespace gossamer::simulation
