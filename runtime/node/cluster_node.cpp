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

core_settings core_settings_of(const cluster_settings& from, node_network& network) {
  core_settings made;
  auto& own = made.membership;
  own.name = from.name;
  own.timing = from.timing;
  own.is_replacement = from.predecessor.has_value();
  own.metadata = own.is_replacement ? as_replacement(from.version) : from.version;
  own.metadata += domain_metadata(from.zone, from.host);
  if (from.only_emits) own.metadata += emitter_metadata;
  made.members_min = from.members_min;
  own.versions = from.versions;
  made.rooms = from.rooms;
  made.messages.link = from.link;
  made.messages.versions = from.message_versions;
  made.join_time = from.join_time;
  network.complete(made);
  return made;
}

}  // namespace

// -- start and end --------------------------------------------------------------------------------

cluster_node::cluster_node(lane_group& lanes, cluster_settings settings,
                           std::unique_ptr<node_network> network, listeners tell,
                           std::shared_ptr<node_signals> signals)
    : lanes_(lanes),
      home_(lanes.service()),
      settings_(std::move(settings)),
      tell_(std::move(tell)),
      signals_(std::move(signals)),
      started_at_(home_.now()),
      network_(std::move(network)),
      core_(*network_, *this, core_settings_of(settings_, *network_), home_.random(), started_at_),
      pulse_(lanes, settings_.lane_dead, [this](const auto& found) { on_lanes(found); }),
      met_at_(started_at_) {
  network_->start(*this);
  core().start(started_at_);
}

// NOLINTNEXTLINE(bugprone-exception-escape): its messages are never valueless variants
cluster_node::~cluster_node() {
  for (const auto& port : std::exchange(ports_, {})) port->close();
  network_.reset();  // It may report to the core until it has ended.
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

void cluster_node::handled(const cluster::receipt& of) {
  core().exchange().consumed(of.from, of.place, home_.now());
}

void cluster_node::report_gap(const node_id& from, gap_cause why, bool affects_clients) {
  const gap what{why, core_.name_of(from), affects_clients};
  for (const auto& port : ports_) port->report(what);
}

std::shared_ptr<const cluster::tag_owners> cluster_node::tags() const {
  auto all = std::make_shared<cluster::tag_owners>();
  all->self = self().id;
  all->met_at = met_at_;
  const auto each_tag = [](const membership::member_record& of, const auto& visit) {
    visit(of.tag.value);
    for (const node_tag former : of.former_tags) visit(former.value);
  };
  each_tag(self(), [&](std::uint32_t tag) { all->own.insert(tag); });
  for (const auto* m : core_.swim().live()) {
    each_tag(m->record, [&](std::uint32_t tag) { all->others[tag].push_back(m->record.id); });
  }
  return all;
}

void cluster_node::publish_tags() {
  tags_changed_ = false;
  const auto all = tags();
  for (const auto& port : ports_) port->set_tags(all);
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
  tell_.changed();
}

void cluster_node::flush() {
  const time_point now = home_.now();
  const std::pair before(core_.has_joined(), core_.is_joining());
  if (tags_changed_) publish_tags();
  {
    const wake_batch together(lanes_);
    is_settling_ = true;
    const auto end = [](bool* flag) { *flag = false; };
    const std::unique_ptr<bool, decltype(end)> also_if_it_throws(&is_settling_, end);
    core_.settle(now);
  }
  if (tags_changed_) publish_tags();
  signals_->pressure.settle(core_.exchange().pressure(), now);
  signals_->pause_deadline = core_.swim().pause_deadline();
  for (const auto& port : ports_) port->follow_node();
  if (std::pair(core_.has_joined(), core_.is_joining()) != before) tell_.changed();
  if (!has_left_) home_.arm(*this, core_.wake());
}

void cluster_node::on_lanes(const lane_pulse::state& found) {
  for (const stuck_lane& each : hanging_lanes(lanes_, settings_.lane_dead / 2)) {
    if (each.index != found.dead) continue;
    home_.log().error("handler '{}' has held lane {} for {}: for the others this node is down",
                      each.handler, static_cast<unsigned>(each.index),
                      rough_time(std::chrono::duration_cast<seconds>(each.blocked_for)));
  }
  network_->lanes_changed(found.fresh, found.dead.has_value());
  core().set_unwell(home_.now(), found.dead.has_value());
  if (found.dead && settings_.when_unfit) settings_.when_unfit();
}

// -- what the core reports ------------------------------------------------------------------------

void cluster_node::on_member(const membership::notice& n) {
  log_member(n);
  tags_changed_ = true;
  switch (n.kind) {
    case notice_kind::up: met_at_ = home_.now(); [[fallthrough]];
    case notice_kind::down:
    case notice_kind::left:
    case notice_kind::replaced: network_->member_changed(n.subject.endpoint); break;
    case notice_kind::left_cluster:
      has_left_ = !core_.swim().name_holder();
      if (left_) std::exchange(left_, nullptr)();
      break;
    case notice_kind::name_taken:
      if (settings_.when_unfit) settings_.when_unfit();
      break;
    default: break;
  }
  for (const auto& port : ports_) {
    port->follow_node();
    core_.gaps().published(port->published_alone_at());
    if (n.kind == notice_kind::up) port->greet(n.subject.id);
  }
  tell_.member(n);
  tell_.changed();
}

void cluster_node::on_directory(const directory::actions& done) {
  for (const auto key : done.recounted) {
    const auto sum = core_.directory().count_elsewhere(key);
    for (const auto& port : ports_) port->set_count(key, sum);
  }
}

void cluster_node::on_link(const cluster::link_notice& n) {
  count_dropped(n);
  log_link(n);
  if (n.what == link_event::missed) tell_.missed(n.peer);
  if (n.what == link_event::gap) report_gap(n.peer, n.cause, n.affects_clients);
  if (n.what == link_event::missing || n.what == link_event::restored) tell_.changed();
}

void cluster_node::on_lost(const node_id& who) {
  publish_tags();
  for (const auto& port : ports_) port->lose(who);
}

void cluster_node::on_other_scope(const node_id& who, std::string_view its_scope) {
  if (!log_limiter_.allows(fmt::format("scope {}", its_scope), home_.now())) return;
  home_.log().warn(
      "cluster: {} has another path or cluster_scope, {}, so no events pass between it and this "
      "node",
      core_.name_of(who), its_scope);
}

void cluster_node::on_message(cluster::exchange_effects::delivery d) {
  const cluster::receipt of = cluster::receipt_of(d);
  if (const auto* const marker = std::get_if<cluster::gap_marker>(&d.what)) {
    report_gap(d.from, gap_cause::refused, marker->affects_clients);
    return handled(of);
  }
  if (const std::string* const name = scoped_name_of(d.what)) {
    for (const auto& port : ports_) {
      if (port->serves(*name)) return port->deliver(of, std::move(d.what));
    }
  } else if (tell_.message) {
    return tell_.message(of, std::move(d.what));
  }
  core_.decline(home_.now(), of,
                d.what);  // The message is for a server that only other nodes have.
}

void cluster_node::on_events(std::span<cluster::arrived_message> events) {
  for (const auto& port : ports_) {
    if (port->serves(*scoped_name_of(events.front().what))) return port->deliver(events);
  }
  listener::on_events(events);
}

// -- the view and the log -------------------------------------------------------------------------

member_view cluster_node::view_of(const membership::member& m) const {
  member_view seen{m.record, m.state, m.since, m.round_trip};
  seen.linked = core_.exchange().state_of(m.record.id) == cluster::link_state::working;
  seen.queued_bytes = core_.exchange().queued_bytes(m.record.id);
  if (const auto* const out = core_.exchange().outgoing(m.record.id)) {
    seen.credit_bytes =
        out->window_bytes() > out->flying_bytes() ? out->window_bytes() - out->flying_bytes() : 0;
  }
  if (const auto* const sent = core_.exchange().sent_to(m.record.id)) {
    seen.dropped = sent->dropped;
    seen.resent = sent->resent;
  }
  if (const auto lost = dropped_.find(m.record.name); lost != dropped_.end()) {
    seen.dropped += lost->second;
  }
  if (only_emits(m.record)) seen.dropped = 0;  // It has no receivers that could miss them.
  return seen;
}

cluster_view cluster_node::view() const {
  cluster_view all;
  all.at = home_.now();
  all.health = core_.swim().health();
  all.membership = core_.swim().counted();
  if (const auto* const yields = core_.yields()) all.yields_to = yields->record.name;
  all.refutations = core_.refutations();
  all.slowed = signals_->pressure.slowed();
  all.has_joined = core_.has_joined();
  all.is_joining = core_.is_joining();
  all.missing = core_.missing();
  all.members_min = settings_.members_min;
  if (const auto holder = core_.swim().name_holder()) all.name_holder = holder->text();
  std::set<std::string_view> reached{self().name};  // A node and its replacement count once.
  for (const auto* m : core_.swim().live()) {
    all.members.push_back(view_of(*m));
    if (!core_.exchange().is_held(m->record.id) && !only_emits(m->record))
      reached.insert(m->record.name);
  }
  all.reached_count = reached.size();
  for (const node_id& id : core_.swim().gone())
    all.members.push_back(view_of(*core_.swim().find(id)));
  // Of boots that have ended, only the newest one of its name says something, and only if no other
  // is alive.
  const auto has_ended = [](const member_view& one) {
    return one.state == membership::status::dead || one.state == membership::status::left;
  };
  std::sort(all.members.begin(), all.members.end(), [&](const auto& a, const auto& b) {
    return std::tuple(std::string_view(a.record.name), has_ended(a), b.record.epoch) <
           std::tuple(std::string_view(b.record.name), has_ended(b), a.record.epoch);
  });
  const auto replaced = std::unique(
      all.members.begin(), all.members.end(), [&](const auto& earlier, const auto& one) {
        return earlier.record.name == one.record.name && has_ended(one);
      });
  all.members.erase(replaced, all.members.end());
  std::erase_if(all.members,
                [&](const auto& one) { return one.record.name == self().name && has_ended(one); });
  network_->describe(all);
  member_view own{self(), membership::status::alive, started_at_};
  own.linked = true;
  all.members.insert(all.members.begin(), std::move(own));
  return all;
}

void cluster_node::count_dropped(const cluster::link_notice& n) {
  constexpr std::size_t names_max = 1024;
  if (n.count == 0) return;
  if (dropped_.size() >= names_max) dropped_.erase(dropped_.begin());
  dropped_[core_.name_of(n.peer)] += n.count;
}

void cluster_node::log_member(const membership::notice& n) {
  log_line line = log_line_of(n);
  if (n.kind == notice_kind::name_conflict && is_replacement(n.subject.metadata)) {
    line = {log_level::info, "the replacement of this node has joined"};
  }
  has_lacked_name_ |= n.kind == notice_kind::name_taken;
  if (n.kind == notice_kind::renewed && std::exchange(has_lacked_name_, false)) {
    line = {log_level::info, "the node with this name has gone, so this node joins again"};
  }
  // A node without its name forgets the others, which have not left.
  if (core_.swim().name_holder() && n.kind == notice_kind::left) return;
  home_.log().write(line.level, "cluster: {}", line.text);
}

void cluster_node::log_link(const cluster::link_notice& n) {
  const auto* const m = core_.swim().find(n.peer);
  // Nobody waits for the last messages between nodes that part.
  if (has_left_ || self().leaving || m == nullptr || m->record.leaving ||
      m->state == membership::status::left)
    return;
  const std::string& name = m->record.name;
  const auto& log = home_.log();
  // While a peer is overloaded, losses would be logged several times a second.
  const auto is_worth_logging = [&](std::string_view what) {
    return n.count != 0 && log_limiter_.allows(fmt::format("{} {}", what, name), home_.now());
  };
  if (n.what == link_event::missing) {
    log.warn("cluster: no working link to {} at {}, although it is a member", name,
             m->record.endpoint.text());
  } else if (n.what == link_event::restored) {
    log.info("cluster: the link to {} works again", name);
  } else if (n.what == link_event::discarded && is_worth_logging("discarded")) {
    log.warn("cluster: {} messages for {} were discarded ({}); it gets a gap if it lacks an event",
             n.count, name, text(n.cause));
  } else if (n.what == link_event::dropped && is_worth_logging("dropped")) {
    log.warn("cluster: {} events did not reach all clients of {}: a handler holds a lane", n.count,
             name);
  }
}

}  // namespace gossamer::node
