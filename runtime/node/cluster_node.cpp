// Drives the pure `node_core` with real time, and passes its results to the servers and the log.
#include "runtime/node/cluster_node.hpp"

#include "runtime/lanes/lane_report.hpp"
#include "runtime/lanes/wake_batch.hpp"
#include "runtime/node/membership_log.hpp"
#include "runtime/node/node_metadata.hpp"
#include "runtime/node/node_port.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

namespace gossamer::node {

using cluster::link_event;
using membership::notice_kind;

namespace {

core_settings core_settings_of(const cluster_settings& settings, node_network& network) {
  core_settings config;
  auto& gossip = config.membership;
  gossip.name = settings.name;
  gossip.timing = settings.timing;
  gossip.is_replacement = settings.predecessor.has_value();
  gossip.metadata = gossip.is_replacement ? as_replacement(settings.version) : settings.version;
  gossip.metadata += domain_metadata(settings.zone, settings.host);
  if (settings.only_emits) gossip.metadata += emitter_metadata;
  gossip.metadata += settings.server_mark;
  config.routing = settings.filters_by_room ? room_routing::filtered : room_routing::unfiltered;
  config.members_min = settings.members_min;
  gossip.versions = settings.versions;
  config.rooms = settings.rooms;
  config.messages.link = settings.link;
  config.messages.versions = settings.message_versions;
  config.join_time = settings.join_time;
  network.complete(config);
  if (config.votes.host.empty())
    config.votes.host = settings.host.empty() ? gossip.endpoint.ip_text() : settings.host;
  config.votes.host = quorum::host_name(config.votes.host);
  if (settings.all_sides_serve || settings.only_emits) config.votes = {};
  return config;
}

std::string stay_out_reason_of(const membership::notice& notice) {
  const std::string blocker = notice.subject.endpoint.text();
  if (notice.kind == notice_kind::name_taken) return "its name belongs to the node at " + blocker;
  return fmt::format("the node at {} must be upgraded to release {} first", blocker, release_min);
}

}  // namespace

// -- start and end --------------------------------------------------------------------------------

cluster_node::cluster_node(lane_group& lanes, cluster_settings settings,
                           std::unique_ptr<node_network> network, listeners callbacks,
                           std::shared_ptr<node_signals> signals)
    : lanes_(lanes),
      home_(lanes.service()),
      settings_(std::move(settings)),
      callbacks_(std::move(callbacks)),
      signals_(std::move(signals)),
      started_at_(home_.now()),
      network_(std::move(network)),
      core_(*network_, *this, core_settings_of(settings_, *network_), home_.random(), started_at_),
      pulse_(lanes, settings_.lane_dead, [this](const auto& pulse) { on_lanes(pulse); }),
      met_at_(started_at_) {
  network_->start(*this);
  core().start(started_at_);
}

// NOLINTNEXTLINE(bugprone-exception-escape): its messages are never valueless variants
cluster_node::~cluster_node() {
  for (const auto& port : std::exchange(ports_, {})) port->close();
  network_.reset();  // The network may report to the core until it is destroyed.
  signals_->pressure.settle(0, home_.now());
  signals_->pause_deadline = time_point::max();
}

void cluster_node::leave(std::function<void()> done) {
  left_ = std::move(done);
  core().leave(home_.now());
}

// -- the servers ----------------------------------------------------------------------------------

void cluster_node::attach(const std::shared_ptr<node_port>& port) {
  port->set_alone(core_.is_alone());
  if (std::ranges::find(ports_, port) != ports_.end()) return;
  ports_.push_back(port);
  port->set_tags(tags());
  port->open(*this);
}

void cluster_node::detach(const std::shared_ptr<node_port>& port) {
  port->close();
  std::erase(ports_, port);
}

void cluster_node::handled(const cluster::receipt& receipt) {
  core().exchange().consumed(receipt.from, receipt.place, home_.now());
}

void cluster_node::report_gap(const node_id& sender, gap_cause cause, bool affects_clients) {
  const gap loss{cause, core_.name_of(sender), affects_clients};
  for (const auto& port : ports_) port->report(loss);
}

std::shared_ptr<const cluster::tag_owners> cluster_node::tags() const {
  auto owners = std::make_shared<cluster::tag_owners>();
  owners->self = self().id;
  owners->met_at = met_at_;
  const auto each_tag = [](const membership::member_record& record, const auto& visit) {
    visit(record.tag.value);
    for (const node_tag former : record.former_tags) visit(former.value);
  };
  each_tag(self(), [&](std::uint32_t tag) { owners->own.insert(tag); });
  for (const auto* peer : core_.swim().live()) {
    each_tag(peer->record,
             [&](std::uint32_t tag) { owners->others[tag].push_back(peer->record.id); });
  }
  return owners;
}

void cluster_node::publish_tags() {
  tags_changed_ = false;
  const auto owners = tags();
  for (const auto& port : ports_) port->set_tags(owners);
}

// -- turns ----------------------------------------------------------------------------------------

node_core& cluster_node::core() {
  if (!is_settling_) home_.mark_dirty(*this);
  return core_;
}

void cluster_node::on_timer(time_point now) {
  const bool all_read = network_->read_datagrams();
  core().tick(now, network_->wall_microseconds(), all_read);
}

void cluster_node::catch_up() {
  for (const auto& port : ports_) port->poll(home_.now());
  on_timer(home_.now());
  callbacks_.changed();
}

/// Runs at the end of each turn that has changed the core: delivers and sends what waits, and
/// updates the state that other threads read.
void cluster_node::flush() {
  const time_point now = home_.now();
  const auto join_state = [this] {
    return std::tuple(core_.has_joined(), core_.is_joining(), core_.never_linked_count());
  };
  const auto before = join_state();
  if (tags_changed_) publish_tags();
  mark_lagging(now);
  {
    const wake_batch together(lanes_);
    is_settling_ = true;
    const auto end = [](bool* flag) { *flag = false; };
    const std::unique_ptr<bool, decltype(end)> also_if_it_throws(&is_settling_, end);
    core_.settle(now);
  }
  if (tags_changed_) publish_tags();
  signals_->pressure.settle(core_.exchange().pressure(), now, core_.exchange().lagging_pressure());
  signals_->pause_deadline = core_.pause_deadline();
  for (const auto& port : ports_) port->follow_node();
  const std::uint64_t vote_changes = core_.votes().change_count();
  if (std::exchange(vote_changes_, vote_changes) != vote_changes || join_state() != before)
    callbacks_.changed();
  if (!has_left_) home_.arm(*this, std::min(core_.wake(), signals_->pressure.overdue_at()));
}

/// While a lane is stopped, finds the peers that would stop it beyond `backpressure::stop_max`.
void cluster_node::mark_lagging(time_point now) {
  const time_point deadline = signals_->pressure.overdue_at();
  if (deadline == time_point::max()) return;
  const duration rest = signals_->pressure.take_overdue(now) ? duration::zero() : deadline - now;
  for (const node_id& id : core_.exchange().mark_lagging(now, rest)) {
    const std::string name = core_.name_of(id);
    if (!log_limiter_.allows("lagging " + name, now)) continue;
    home_.log().warn(
        "cluster: {} takes events more slowly than this node sends them; its clients get them "
        "late, and lose them if its queue overflows",
        name);
  }
}

/// Runs when a lane stalls or recovers. While a lane counts as dead, the node is down for its
/// peers.
void cluster_node::on_lanes(const lane_pulse::state& pulse) {
  for (const stuck_lane& stuck : hanging_lanes(lanes_, settings_.lane_dead / 2)) {
    if (stuck.index != pulse.dead) continue;
    home_.log().error("handler '{}' has held lane {} for {}: for the others this node is down",
                      stuck.handler, static_cast<unsigned>(stuck.index),
                      rough_time(std::chrono::duration_cast<seconds>(stuck.blocked_for)));
  }
  network_->lanes_changed(pulse.fresh, pulse.dead.has_value());
  core().set_unwell(home_.now(), pulse.dead.has_value());
  if (pulse.dead && settings_.when_unfit) settings_.when_unfit();
}

// -- what the core reports ------------------------------------------------------------------------

void cluster_node::on_member(const membership::notice& notice) {
  log_member(notice);
  tags_changed_ = true;
  switch (notice.kind) {
    case notice_kind::up: met_at_ = home_.now(); [[fallthrough]];
    case notice_kind::down:
    case notice_kind::left:
    case notice_kind::replaced: network_->member_changed(notice.subject.endpoint); break;
    case notice_kind::updated:
      if (!notice.former_endpoint) break;
      network_->member_changed(*notice.former_endpoint);
      network_->member_changed(notice.subject.endpoint);
      break;
    case notice_kind::left_cluster:
      has_left_ = !core_.swim().blocker();
      if (left_) std::exchange(left_, nullptr)();
      break;
    case notice_kind::name_taken:
    case notice_kind::stays_out:
      stay_out_reason_ = stay_out_reason_of(notice);
      if (settings_.when_unfit) settings_.when_unfit();
      break;
    default: break;
  }
  for (const auto& port : ports_) {
    port->follow_node();
    core_.gaps().published(port->published_alone_at());
    if (notice.kind == notice_kind::up) port->greet(notice.subject.id);
  }
  callbacks_.member(notice);
  callbacks_.changed();
}

void cluster_node::on_directory(const directory::actions& orders) {
  for (const auto key : orders.recounted) {
    const auto sum = core_.directory().count_elsewhere(key);
    for (const auto& port : ports_) port->set_count(key, sum);
  }
}

void cluster_node::on_link(const cluster::link_notice& notice) {
  count_dropped(notice);
  log_link(notice);
  if (notice.kind == link_event::missed) callbacks_.missed(notice.peer);
  if (notice.kind == link_event::gap) report_gap(notice.peer, notice.cause, notice.affects_clients);
  if (notice.kind == link_event::missing || notice.kind == link_event::restored)
    callbacks_.changed();
}

void cluster_node::on_lost(const node_id& peer_id) {
  publish_tags();
  for (const auto& port : ports_) port->lose(peer_id);
}

void cluster_node::on_missed_removals(const node_id& source) {
  home_.log().warn(
      "cluster: a leave or disconnect of {} has not reached this node and is lost, so all clients "
      "here must reconnect without recovery",
      core_.name_of(source));
  for (const auto& port : ports_) port->report_missed_removals();
}

void cluster_node::on_other_scope(const node_id& peer_id, std::string_view peer_scope) {
  if (!log_limiter_.allows(fmt::format("scope {}", peer_scope), home_.now())) return;
  home_.log().warn(
      "cluster: {} has another path or cluster_scope, {}, so no events pass between it and this "
      "node",
      core_.name_of(peer_id), peer_scope);
}

void cluster_node::on_message(cluster::exchange_effects::delivery delivery) {
  const cluster::receipt receipt = cluster::receipt_of(delivery);
  if (const auto* const marker = std::get_if<cluster::gap_marker>(&delivery.content)) {
    report_gap(delivery.from, gap_cause::refused, marker->affects_clients);
    return handled(receipt);
  }
  if (const std::string* const name = scoped_name_of(delivery.content)) {
    for (const auto& port : ports_) {
      if (port->serves(*name)) return port->deliver(receipt, std::move(delivery.content));
    }
  } else if (callbacks_.message) {
    return callbacks_.message(receipt, std::move(delivery.content));
  }
  // The message is for a server that only other nodes have.
  core_.decline(home_.now(), receipt, delivery.content);
}

void cluster_node::on_events(std::span<cluster::arrived_message> events) {
  for (const auto& port : ports_) {
    if (port->serves(*scoped_name_of(events.front().content))) return port->deliver(events);
  }
  listener::on_events(events);
}

// -- the view and the log -------------------------------------------------------------------------

member_view cluster_node::view_of(const membership::member& peer) const {
  member_view description{peer.record, peer.state, peer.since, peer.round_trip};
  description.linked = core_.exchange().state_of(peer.record.id) == cluster::link_state::working;
  description.is_unfiltered =
      core_.routing() == room_routing::unfiltered || !core_.directory().filters_for(peer.record.id);
  description.queued_bytes = core_.exchange().queued_bytes(peer.record.id);
  if (const auto* const link = core_.exchange().outgoing(peer.record.id)) {
    description.credit_bytes = link->window_bytes() > link->flying_bytes()
                                   ? link->window_bytes() - link->flying_bytes()
                                   : 0;
  }
  if (const auto* const sent = core_.exchange().sent_to(peer.record.id)) {
    description.dropped = sent->dropped;
    description.resent = sent->resent;
  }
  if (const auto lost = dropped_.find(peer.record.name); lost != dropped_.end()) {
    description.dropped += lost->second;
  }
  if (only_emits(peer.record))
    description.dropped = 0;  // An emitter has no receivers that could miss a message.
  return description;
}

cluster_view cluster_node::view() const {
  cluster_view snapshot;
  snapshot.taken_at = home_.now();
  snapshot.health = core_.swim().health();
  snapshot.membership = core_.swim().counted();
  if (const auto* const yields = core_.yields()) snapshot.yields_to = yields->record.name;
  snapshot.refutations = core_.refutations();
  snapshot.slowed = signals_->pressure.slowed();
  snapshot.joins = core_.waits();
  snapshot.has_joined = core_.has_joined();
  snapshot.is_joining = core_.is_joining();
  snapshot.missing = core_.missing();
  snapshot.hosts = core_.votes().report(home_.now());
  snapshot.members_min = settings_.members_min;
  if (core_.swim().blocker()) snapshot.stay_out_reason = stay_out_reason_;
  std::set<std::string_view> reached{self().name};  // A node and its replacement count once.
  for (const auto* peer : core_.swim().live()) {
    snapshot.members.push_back(view_of(*peer));
    if (core_.reaches(peer->record.id) && !only_emits(peer->record))
      reached.insert(peer->record.name);
  }
  snapshot.reached_count = reached.size();
  for (const node_id& id : core_.swim().gone())
    snapshot.members.push_back(view_of(*core_.swim().find(id)));
  // A boot that has ended is shown only if it is the newest of its name, and none of that name
  // lives.
  const auto has_ended = [](const member_view& entry) {
    return entry.state == membership::status::dead || entry.state == membership::status::left;
  };
  std::sort(snapshot.members.begin(), snapshot.members.end(), [&](const auto& a, const auto& b) {
    return std::tuple(std::string_view(a.record.name), has_ended(a), b.record.epoch) <
           std::tuple(std::string_view(b.record.name), has_ended(b), a.record.epoch);
  });
  const auto replaced =
      std::unique(snapshot.members.begin(), snapshot.members.end(),
                  [&](const auto& earlier, const auto& entry) {
                    return earlier.record.name == entry.record.name && has_ended(entry);
                  });
  snapshot.members.erase(replaced, snapshot.members.end());
  std::erase_if(snapshot.members, [&](const auto& entry) {
    return entry.record.name == self().name && has_ended(entry);
  });
  network_->describe(snapshot);
  member_view own_view{self(), membership::status::alive, started_at_};
  own_view.linked = true;
  snapshot.members.insert(snapshot.members.begin(), std::move(own_view));
  return snapshot;
}

void cluster_node::count_dropped(const cluster::link_notice& notice) {
  constexpr std::size_t names_max = 1024;
  if (notice.count == 0) return;
  if (dropped_.size() >= names_max) dropped_.erase(dropped_.begin());
  dropped_[core_.name_of(notice.peer)] += notice.count;
}

void cluster_node::log_member(const membership::notice& notice) {
  log_line line = log_line_of(notice);
  if (notice.kind == notice_kind::name_conflict && is_replacement(notice.subject.metadata)) {
    line = {log_level::info, "the replacement of this node has joined"};
  }
  if (notice.kind == notice_kind::renewed && !std::exchange(stay_out_reason_, {}).empty()) {
    line = {log_level::info, "the node that kept this node out has gone, so this node joins again"};
  }
  // A node that stays out forgets all members. They have not really left, so nothing is logged.
  if (core_.swim().blocker() && notice.kind == notice_kind::left) return;
  home_.log().write(line.level, "cluster: {}", line.text);
}

void cluster_node::log_link(const cluster::link_notice& notice) {
  const auto* const peer = core_.swim().find(notice.peer);
  // Nobody waits for the last messages between nodes that part.
  if (has_left_ || self().leaving || peer == nullptr || peer->record.leaving ||
      peer->state == membership::status::left)
    return;
  const std::string& name = peer->record.name;
  const auto& log = home_.log();
  // While a peer is overloaded, losses would be logged several times a second.
  const auto is_worth_logging = [&](std::string_view topic) {
    return notice.count != 0 && log_limiter_.allows(fmt::format("{} {}", topic, name), home_.now());
  };
  if (notice.kind == link_event::missing) {
    log.warn("cluster: no working link to {} at {}, although it is a member", name,
             peer->record.endpoint.text());
  } else if (notice.kind == link_event::restored) {
    log.info("cluster: the link to {} works again", name);
  } else if (notice.kind == link_event::discarded && is_worth_logging("discarded")) {
    log.warn("cluster: {} messages for {} were discarded ({}); it gets a gap if it lacks an event",
             notice.count, name, text(notice.cause));
  } else if (notice.kind == link_event::dropped && is_worth_logging("dropped")) {
    log.warn("cluster: {} events did not reach all clients of {}: a handler holds a lane",
             notice.count, name);
  }
}

}  // namespace gossamer::node
