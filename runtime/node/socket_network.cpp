// Connects the pure `node_core` to the real network: UDP for gossip, TCP links for messages, and
// the discovery of addresses to join.
#include "runtime/node/socket_network.hpp"

#include "runtime/base/user_folders.hpp"
#include "runtime/net/ip_socket.hpp"
#include "runtime/node/cluster_node.hpp"

#include <array>
#include <fmt/format.h>
#include <map>
#include <unistd.h>
#include <utility>

namespace gossamer::node {

using membership::address;
using membership::channel;
using membership::member_record;

namespace {

constexpr int port_tries = 16;

discovery::seed_source predecessor_seed(address endpoint) {
  const bool is_any = net::kind_of(endpoint) == net::address_kind::unspecified;
  return *discovery::parse_seed_source(is_any ? fmt::format("127.0.0.1:{}", endpoint.port)
                                              : endpoint.text());
}

std::vector<std::string> lookups_in(const std::vector<discovery::seed_source>& sources) {
  std::vector<std::string> texts;
  for (const auto& source : sources) {
    if (!std::holds_alternative<address>(source.location)) texts.push_back(source.text);
  }
  return texts;
}

std::string machine_name() {
  std::array<char, 65> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return "node";
  return name.data();
}

// By default, the address tells a node's folder from those of other clusters, and of other hosts
// that share the home. A replacement has the folder of its predecessor.
std::string host_folder_of(const cluster_settings& settings, const address& own_address) {
  const std::uint16_t port = settings.predecessor.value_or(settings.listen).port;
  if (!settings.host_dir.empty() || port == 0) return settings.host_dir;
  const std::filesystem::path root = user_state_folder("voters");
  if (root.empty()) return {};
  return root / fmt::format("{}@{}-{}", machine_name(), own_address.ip_text(), port);
}

}  // namespace

// -- start ----------------------------------------------------------------------------------------

socket_network::socket_network(lane& home, cluster_settings settings)
    : home_(home),
      settings_(std::move(settings)),
      envelope_(settings_.label, settings_.keys, cipher_, home.random()) {}

net::checked<std::unique_ptr<socket_network>> socket_network::open(
    lane& home, cluster_settings settings, const links::carrier_factory& make_carrier) {
  std::unique_ptr<socket_network> network(new socket_network(home, std::move(settings)));
  if (auto error = network->bind(make_carrier)) return std::move(*error);
  return network;
}

/// Binds UDP and TCP to the same port. With port 0, it tries several ports until one is free for
/// both.
std::optional<net::setup_error> socket_network::bind(const links::carrier_factory& make_carrier) {
  std::vector<address> seeds;  // `reach_watch` follows the seeds that need a lookup.
  for (const auto& source : settings_.join) {
    if (const auto* const seed = std::get_if<address>(&source.location)) seeds.push_back(*seed);
  }
  const net::machine_addresses machine = net::survey_machine(seeds);
  for (int tries = 0;; ++tries) {
    auto datagrams = net::gossip_socket::open(home_, settings_.listen, *this);
    if (!datagrams) {
      return net::setup_error{fmt::format("cannot listen on udp {}: {}", settings_.listen.text(),
                                          datagrams.error().message()),
                              datagrams.error()};
    }
    gossip_ = std::move(*datagrams);
    const auto own_address = net::advertised(gossip_->local(), settings_.advertise, machine);
    if (!own_address) return own_address.error();
    first_address_ = *own_address;
    routes_.emplace(first_address_, gossip_->local());
    links::link_events& events = *this;
    links_ = std::make_unique<links::node_links>(home_, events, *own_address, make_carrier,
                                                 [this] { return identity(); });
    const auto bound = links_->listen(gossip_->local());
    if (bound) return std::nullopt;
    if (settings_.listen.port != 0 || tries == port_tries) {
      return net::setup_error{fmt::format("cannot listen on tcp {}: {}", gossip_->local().text(),
                                          bound.error().message()),
                              bound.error()};
    }
  }
}

void socket_network::complete(core_settings& settings) {
  if (!settings_.state_dir.empty()) {
    store_ = std::make_unique<discovery::peer_store>(home_, settings_.state_dir);
  }
  auto& gossip = settings.membership;
  if (gossip.name.empty()) gossip.name = fmt::format("{}:{}", machine_name(), first_address_.port);
  gossip.endpoint = first_address_;
  gossip.wall_microseconds = wall_microseconds();
  gossip.epoch = store_ ? store_->begin_epoch(gossip.wall_microseconds)
                        : membership::next_epoch(0, gossip.wall_microseconds);
  // Pods of one machine differ in their host names, and clones of one image in their addresses.
  settings.votes.host = fmt::format(
      "{}@{}", machine_name(), settings_.host.empty() ? first_address_.ip_text() : settings_.host);
  if (const std::string folder = host_folder_of(settings_, first_address_); !folder.empty()) {
    host_file_.emplace(home_, folder, [this] { node_->core().votes().saved(); });
    auto saved = host_file_->load().value_or(quorum::saved_votes{});
    const std::string derived_host = quorum::host_name(settings.votes.host);
    // Without a list, the saved name carries no vote.
    settings.votes = {saved.list.exists() ? saved.host : derived_host, std::move(saved.list),
                      /*has_folder=*/true, derived_host};
  }
  settings.expects_seeds = !settings_.join.empty() || settings_.predecessor.has_value() ||
                           (store_ && !store_->peers().empty());
  // A node that only emits must not delay its process, and reports events that have reached nobody.
  if (!lookups_in(settings_.join).empty() && !settings_.only_emits)
    settings.lookup_time = discovery::discovery_plan::first_address_wait;
}

void socket_network::start(cluster_node& owner) {
  node_ = &owner;
  if (const error_code error = routes_->error()) {
    home_.log().warn(
        "cluster: cannot bind an abstract Unix socket: {}; the nodes behind this port mapping may "
        "need hairpin NAT to reach each other",
        error.message());
  }
  discovery::discovery_settings search;
  search.sources = settings_.join;
  if (settings_.predecessor) search.sources.push_back(predecessor_seed(*settings_.predecessor));
  search.self = first_address_;
  if (store_) search.remembered = store_->peers();
  discovery_ = std::make_unique<discovery::discovery>(
      home_, std::move(search), [this](std::vector<address> seeds) {
        reach_->seeds_changed();
        node_->core().set_seeds(home_.now(), std::move(seeds));
      });
  reach_.emplace(home_, owner, static_cast<reach_watch::network&>(*this), *discovery_,
                 gossip_->local(), settings_.advertise, lookups_in(settings_.join));
  if (const auto old = settings_.predecessor) {
    // This node takes the old address only when the predecessor is no longer a member. If the
    // predecessor crashes, refused connections must tell its peers that it is not just cut off.
    links_->listen_when_free(*old, [this, endpoint = *old] {
      return node_->state().has_joined() && node_->state().living_at(endpoint) == nullptr;
    });
  }
}

std::uint64_t socket_network::wall_microseconds() const {
  return gossamer::wall_microseconds();
}

links::link_attempt::identity socket_network::identity() const {
  const member_record& self = node_->state().self();
  links::peer_info info;
  info.id = self.id;
  info.epoch = self.epoch;
  info.name = self.name;
  info.endpoint = self.endpoint;
  info.window_bytes = settings_.link.window_bytes;
  info.versions = settings_.message_versions;
  info.clock = wall_microseconds();
  info.transport = links_->transport();
  return {std::move(info), links::link_keys(settings_.label, envelope_.keys())};
}

// -- what arrives ---------------------------------------------------------------------------------

void socket_network::on_datagram(const address& source, std::string_view bytes) {
  if (has_lost_address_) return;
  const auto packet = envelope_.open(bytes);
  if (packet) node_->core().receive_packet(home_.now(), source, *packet, channel::datagram);
}

void socket_network::on_packet(const address& source, std::string_view packet) {
  node_->core().receive_packet(home_.now(), source, packet, channel::link);
}

void socket_network::on_batch(const node_id& sender, const node_id& target,
                              std::string_view batch) {
  node_->core().receive_batch(home_.now(), sender, target, batch);
}

void socket_network::on_alive(const address& source) {
  node_->core().link_alive(home_.now(), source);
}

void socket_network::on_opened(const address& endpoint) {
  node_->core().link_opened(home_.now(), endpoint);
}

void socket_network::on_broken(const address& endpoint) {
  node_->core().link_broken(home_.now(), endpoint);
}

void socket_network::on_dial_failed(const address& endpoint, error_code error,
                                    std::string_view reason) {
  reach_->dial_failed(endpoint, error, reason);
}

void socket_network::on_dial_answered(const address& endpoint, const address& peer) {
  reach_->dial_answered(endpoint, peer);
}

void socket_network::on_outdated(const links::peer_info& peer) {
  member_record record;
  record.id = peer.id;
  record.epoch = peer.epoch;
  record.name = peer.name;
  record.endpoint = peer.endpoint;
  node_->core().met_outdated(home_.now(), record);
}

void socket_network::on_vacated(const address& endpoint) {
  node_->core().link_refused(home_.now(), endpoint);
}

const member_record* socket_network::member_at(const address& endpoint) const {
  const auto* const holder = node_->state().swim().holder(endpoint);
  return holder == nullptr ? nullptr : &holder->record;
}

address socket_network::route_to(const address& endpoint) {
  return routes_->route_to(endpoint);
}

void socket_network::on_transfer(const address& endpoint, bool incoming, bool outgoing) {
  node_->core().link_transferred(home_.now(), endpoint, incoming, outgoing);
}

// -- what the node asks for -----------------------------------------------------------------------

void socket_network::transmit(const membership::actions& orders) {
  if (has_lost_address_) return;
  for (const auto& datagram : orders.datagrams)
    gossip_->send(route_to(datagram.destination), envelope_.seal(datagram.payload));
  for (const auto& packet : orders.reliables)
    links_->send_packet(packet.destination, packet.payload);
}

void socket_network::transmit(const member_record& target, const cluster::batch_parts& batch) {
  links_->send_batch(target.endpoint, node_->state().self().id, target.id, batch);
}

void socket_network::close_link(const member_record& target, error_code error) {
  if (!error) {
    if (!links_->time_out(target.endpoint)) return;
    return home_.log().info("cluster: the link to {} is silent, and is opened again", target.name);
  }
  const auto level = error == cluster::errc::out_of_order ? log_level::debug : log_level::warn;
  home_.log().write(level, "peer {} {}", target.endpoint.text(),
                    node_->state().exchange().reason(target.id, error));
  links_->close(target.endpoint);
}

void socket_network::member_changed(const address& endpoint) {
  const node_core& core = node_->state();
  const bool is_live = core.living_at(endpoint) != nullptr;
  links_->set_member(endpoint, is_live);
  has_had_member_ = true;
  reach_->members_changed();
  // A node that stays out forgets all members. They have not left, so the stored list stays.
  if (!core.swim().blocker()) remember_members();
}

void socket_network::remember_members() {
  if (!store_) return;
  std::vector<address> living;
  for (const auto* peer : node_->state().swim().live()) living.push_back(peer->record.endpoint);
  store_->keep(node_->state().self().epoch, std::move(living));
}

void socket_network::lanes_changed(bool all_turn, bool one_is_dead) {
  links_->set_lanes_turn(all_turn);
  has_dead_lane_ = one_is_dead;
  links_->cut(has_dead_lane_ || has_lost_address_);
}

void socket_network::set_address(const address& endpoint) {
  links_->cut(true);
  links_->set_own_address(endpoint);
  set_address_lost(false);
}

void socket_network::set_address_lost(bool is_lost) {
  has_lost_address_ = is_lost;
  links_->cut(has_dead_lane_ || has_lost_address_);
}

void socket_network::describe(cluster_view& view) const {
  view.has_lost_address = has_lost_address_ && has_had_member_;
  if (home_.now() < opened_at_ + settings_.link.hold_time)
    view.unreached_seeds = reach_->unreached_seeds();
  view.links = links_->counters();
  view.key_names = key_names();
  for (const auto& key : envelope_.keys().keys()) {
    view.ticket_secrets.push_back(links::ticket_secret(key, settings_.label));
  }
  std::map<address, links::link_view> open_links;
  for (const links::link_view& link : links_->view()) {
    if (link.open) open_links.emplace(link.endpoint, link);
  }
  for (member_view& member : view.members) {
    const bool is_live =
        member.state == membership::status::alive || member.state == membership::status::suspect;
    const auto link = open_links.find(member.record.endpoint);
    if (!is_live || link == open_links.end()) continue;
    member.queued_bytes += link->second.unsent_bytes;
  }
}

// -- keys -----------------------------------------------------------------------------------------

result<void> socket_network::remove_key(const membership::aead_key& key) {
  if (const auto removed = keys().remove(key); !removed) return removed;
  links_->close_revoked();
  return {};
}

std::string socket_network::key_names() const {
  return links::text_of(links::link_keys(settings_.label, envelope_.keys()).ids());
}

}  // namespace gossamer::node
