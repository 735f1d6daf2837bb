// The sockets of a node: datagrams for membership, links for messages, the search for seeds, and
// the keys that protect them.
//
//     gossip_socket, discovery, node_links --> node_core --> gossip_socket, node_links
//
// Runs on: the service lane.
// Owns: all sockets and links of the node.
#pragma once

#include "runtime/discovery/discovery.hpp"
#include "runtime/discovery/peer_store.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/links/crypto/aead_openssl.hpp"
#include "runtime/links/node_links.hpp"
#include "runtime/membership/envelope.hpp"
#include "runtime/net/gossip_socket.hpp"
#include "runtime/net/local_routes.hpp"
#include "runtime/node/host_file.hpp"
#include "runtime/node/node_network.hpp"
#include "runtime/node/reach_watch.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::node {

class socket_network final : public node_network,
                             private links::link_events,
                             private reach_watch::network,
                             private net::gossip_socket::receiver {
 public:
  /// Binds the sockets. Give the result to a `cluster_node` in the same turn.
  /// Errors: a sentence for the operator.
  [[nodiscard]] static net::checked<std::unique_ptr<socket_network>> open(
      lane& home, cluster_settings settings, const links::carrier_factory& make_carrier);

  [[nodiscard]] membership::key_ring& keys() { return envelope_.keys(); }
  /// Removes a key, and closes the links that were opened with it.
  /// Errors: those of `key_ring::remove`.
  [[nodiscard]] result<void> remove_key(const membership::aead_key& key);
  /// Returns the names of the keys, the primary key first.
  [[nodiscard]] std::string key_names() const;

  void complete(core_settings& settings) override;
  void start(cluster_node& owner) override;
  [[nodiscard]] std::uint64_t wall_microseconds() const override;
  [[nodiscard]] bool read_datagrams() override { return gossip_->drain(); }
  void member_changed(const membership::address& endpoint) override;
  void lanes_changed(bool all_turn, bool one_is_dead) override;
  void describe(cluster_view& view) const override;
  void transmit(const membership::actions& orders) override;
  void transmit(const membership::member_record& target,
                const cluster::batch_parts& batch) override;
  void close_link(const membership::member_record& target, error_code error) override;
  void save(const quorum::saved_votes& content) override { host_file_->save(content); }

 private:
  socket_network(lane& home, cluster_settings settings);
  [[nodiscard]] std::optional<net::setup_error> bind(const links::carrier_factory& make_carrier);

  void on_datagram(const membership::address& source, std::string_view bytes) override;
  void on_packet(const membership::address& source, std::string_view packet) override;
  void on_batch(const node_id& sender, const node_id& target, std::string_view batch) override;
  void on_alive(const membership::address& source) override;
  void on_opened(const membership::address& endpoint) override;
  void on_broken(const membership::address& endpoint) override;
  void on_dial_failed(const membership::address& endpoint, error_code error,
                      std::string_view reason) override;
  void on_dial_answered(const membership::address& endpoint,
                        const membership::address& peer) override;
  void on_outdated(const links::peer_info& peer) override;
  void on_vacated(const membership::address& endpoint) override;
  [[nodiscard]] const membership::member_record* member_at(
      const membership::address& endpoint) const override;
  [[nodiscard]] membership::address route_to(const membership::address& endpoint) override;
  void on_transfer(const membership::address& endpoint, bool incoming, bool outgoing) override;
  void set_address(const membership::address& endpoint) override;
  void set_address_lost(bool is_lost) override;

  void remember_members();
  [[nodiscard]] links::link_attempt::identity identity() const;

  lane& home_;
  const time_point opened_at_ = home_.now();
  const cluster_settings settings_;
  cluster_node* node_ = nullptr;
  membership::address first_address_;  // The address that the node advertises at its start.
  bool has_dead_lane_ = false;
  bool has_lost_address_ = false;
  bool has_had_member_ = false;
  links::aead_openssl cipher_;
  membership::envelope envelope_;
  std::unique_ptr<discovery::peer_store> store_;
  std::optional<host_file> host_file_;
  std::unique_ptr<net::gossip_socket> gossip_;
  std::optional<net::local_routes> routes_;
  std::unique_ptr<links::node_links> links_;
  std::unique_ptr<discovery::discovery> discovery_;
  std::optional<reach_watch> reach_;
};

}  // namespace gossamer::node
