#include "runtime/node/cluster_node.hpp"

#include "runtime/lanes/lane_report.hpp"
#include "runtime/net/ip_socket.hpp"
#include "runtime/node/membership_news.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

namespace gossamer::links {

using cluster::carried;
using cluster::link_event;
using cluster::priority;
using directory::member_change;
using membership::address;
using membership::channel;
using membership::member_record;
using membership::notice_kind;

namespace {

constexpr duration reconcile_interval = seconds(30);
constexpr int port_tries = 16;

std::optional<member_change> change_of(notice_kind kind) {
  switch (kind) {
    case notice_kind::up: return member_change::up;
    case notice_kind::suspected: return member_change::suspected;
    case notice_kind::recovered: return member_change::recovered;
    case notice_kind::down: return member_change::down;
    case notice_kind::left: return member_change::left;
    case notice_kind::replaced: return member_change::replaced;
    case notice_kind::updated: return member_change::updated;
    default: return {};
  }
}

directory::member directory_member(const member_record& r) {
  directory::member m{r.id, r.epoch, {r.tag}};
  m.tags.insert(m.tags.end(), r.former_tags.begin(), r.former_tags.end());
  return m;
}

std::string machine_name() {
  std::array<char, 65> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return "node";
  return name.data();
}

}  // namespace

// -- start and end --------------------------------------------------------------------------------

cluster_node::cluster_node(lane_group& lanes, cluster_settings settings, listener tell)
    : lanes_(lanes),
      home_(lanes.service()),
      settings_(std::move(settings)),
      tell_(std::move(tell)) {}

cluster_node::~cluster_node() = default;

checked<std::unique_ptr<cluster_node>> cluster_node::open(lane_group& lanes,
                                                          cluster_settings settings,
                                                          const carrier_factory& make_carrier,
                                                          listener tell) {
  std::unique_ptr<cluster_node> made(new cluster_node(lanes, std::move(settings), std::move(tell)));
  if (auto wrong = made->bind(make_carrier)) return std::move(*wrong);
  made->join();
  return made;
}

/// Both protocols use one port.
std::optional<complaint> cluster_node::bind(const carrier_factory& make_carrier) {
  for (int tries = 0;; ++tries) {
    auto datagrams = gossip_socket::open(home_, settings_.listen, *this);
    if (!datagrams) {
      return complaint{fmt::format("cannot listen on udp {}: {}", settings_.listen.text(),
                                   datagrams.error().message()),
                       datagrams.error()};
    }
    gossip_ = std::move(*datagrams);
    const auto own = advertised(gossip_->local(), settings_.advertise, route_addresses());
    if (!own) return own.error();
    link_events& events = *this;
    links_ = std::make_unique<node_links>(home_, events, *own, make_carrier,
                                          [this] { return identity(); });
    const auto bound = links_->listen(gossip_->local());
    if (bound) return start_cores(*own), std::nullopt;
    if (settings_.listen.port != 0 || tries == port_tries) {
      return complaint{fmt::format("cannot listen on tcp {}: {}", gossip_->local().text(),
                                   bound.error().message()),
                       bound.error()};
    }
  }
}

void cluster_node::start_cores(const address& own) {
  const time_point now = started_at_ = home_.now();
  envelope_.emplace(settings_.label, settings_.encryption, settings_.keys, cipher_, home_.random());
  if (!settings_.state_dir.empty()) {
    store_ = std::make_unique<peer_store>(home_, settings_.state_dir);
  }
  membership::settings s;
  s.name = settings_.name.empty() ? fmt::format("{}:{}", machine_name(), own.port) : settings_.name;
  s.at = own;
  s.wall_microseconds = wall_microseconds();
  s.epoch = store_ ? store_->begin_epoch(s.wall_microseconds)
                   : membership::next_epoch(0, s.wall_microseconds);
  s.timing = settings_.timing;
  s.metadata = settings_.version;
  s.versions = settings_.versions;
  swim_.emplace(s, home_.random(), now);
  const member_record& self = swim_->self();
  directory_.emplace(settings_.rooms, directory_member(self), home_.random(), now);
  cluster::exchange_settings e;
  e.self = {self.id, self.name};
  e.link = settings_.link;
  e.versions = settings_.message_versions;
  exchange_.emplace(std::move(e));
}

void cluster_node::join() {
  discovery_settings d;
  d.sources = settings_.join;
  d.self = self().at;
  if (store_) d.remembered = store_->peers();
  discovery_ = std::make_unique<discovery>(home_, std::move(d), [this](std::vector<address> seeds) {
    carry_out(swim_->seeds_resolved(home_.now(), std::move(seeds)));
  });
  pulse_.emplace(lanes_, settings_.lane_dead, [this](const auto& found) { on_lanes(found); });
  reconcile_at_ = home_.now() + reconcile_interval;
  carry_out(swim_->start(home_.now()));
}

void cluster_node::drain() {
  carry_out(swim_->drain(home_.now()));
}

void cluster_node::leave(std::function<void()> done) {
  left_ = std::move(done);
  carry_out(swim_->leave(home_.now()));
}

link_attempt::identity cluster_node::identity() const {
  const member_record& self = swim_->self();
  peer_info card;
  card.id = self.id;
  card.epoch = self.epoch;
  card.name = self.name;
  card.at = self.at;
  card.window_bytes = settings_.link.window_bytes;
  card.versions = settings_.message_versions;
  card.clock = wall_microseconds();
  card.transport = links_->transport();
  return {std::move(card), link_keys(settings_.label, envelope_->mode(), envelope_->keys())};
}

// -- what arrives ---------------------------------------------------------------------------------

void cluster_node::on_datagram(const address& from, std::string_view bytes) {
  const auto packet = envelope_->open(bytes);
  if (packet) carry_out(swim_->receive(home_.now(), from, *packet, channel::datagram));
}

void cluster_node::on_packet(const address& from, std::string_view packet) {
  carry_out(swim_->receive(home_.now(), from, packet, channel::link));
}

void cluster_node::on_batch(const node_id& from, const node_id& to, std::string_view batch) {
  if (to != self().id) return;  // for an earlier boot
  const error_code failed = touch_exchange().receive(from, batch, home_.now());
  if (!failed || failed == cluster::errc::unknown_peer) return;
  home_.log().warn("peer {}", exchange_->reason(from, failed));
  if (const auto* m = swim_->find(from)) links_->close(m->record.at);
}

void cluster_node::on_alive(const address& from) {
  if (const auto* m = living_at(from)) carry_out(swim_->link_heard(home_.now(), m->record.id));
}

void cluster_node::on_broken(const address& at) {
  const auto* m = living_at(at);
  if (m == nullptr) return;
  const node_id id = m->record.id;
  carry_out(swim_->link_broken(home_.now(), id));
  touch_exchange().connection_lost(id);
  if (loss_listener_) loss_listener_(id);
  carry_out(directory_->link_lost(home_.now(), id));
}

const membership::member* cluster_node::living_at(const address& at) const {
  const auto* m = swim_->holder(at);
  return m != nullptr && m->is_live() ? m : nullptr;
}

void cluster_node::on_lanes(const lane_pulse::state& found) {
  links_->set_lanes_turn(found.fresh);
  for (const stuck_lane& each : hanging_lanes(lanes_, settings_.lane_dead / 2)) {
    if (each.index != found.dead) continue;
    home_.log().error("handler '{}' has held lane {} for {}: for the others this node is down",
                      each.handler, static_cast<unsigned>(each.index),
                      rough_time(std::chrono::duration_cast<seconds>(each.held)));
  }
  links_->cut(found.dead.has_value());
  carry_out(swim_->unwell(home_.now(), found.dead.has_value()));
  if (found.dead && settings_.when_unfit) settings_.when_unfit();
}

void cluster_node::on_timer(time_point now) {
  // After a pause, the answers of others must count before any member is suspected.
  const bool all_read = gossip_->drain();
  if (now >= swim_wake_ && all_read) carry_out(swim_->tick(now, wall_microseconds()));
  if (now >= directory_wake_) carry_out(directory_->tick(now));
  if (now >= reconcile_at_) {
    reconcile_at_ = now + reconcile_interval;
    std::vector<directory::member> living;
    for (const auto* m : swim_->live()) living.push_back(directory_member(m->record));
    carry_out(directory_->reconcile(now, living));
  }
  if (now >= exchange_wake_) touch_exchange().tick(now);
  home_.mark_dirty(*this);
}

// -- members --------------------------------------------------------------------------------------

void cluster_node::carry_out(const membership::actions& todo) {
  swim_wake_ = todo.wake;
  for (const auto& each : todo.datagrams) gossip_->send(each.to, envelope_->seal(each.payload));
  for (const auto& each : todo.reliables) links_->send_packet(each.to, each.payload);
  for (const membership::notice& n : todo.notices) on_notice(n);
  home_.mark_dirty(*this);
}

void cluster_node::on_notice(const membership::notice& n) {
  tell_cores(n);
  report(n);
  const member_record& r = n.about;
  switch (n.kind) {
    case notice_kind::up:
    case notice_kind::down:
    case notice_kind::left:
    case notice_kind::replaced:
      links_->set_member(r.at, living_at(r.at) != nullptr);
      discovery_->set_alone(swim_->live().empty());
      remember_members();
      break;
    case notice_kind::left_cluster:
      has_left_ = true;
      if (left_) std::exchange(left_, nullptr)();
      break;
    case notice_kind::name_taken:
      if (settings_.when_unfit) settings_.when_unfit();
      break;
    default: break;
  }
  tell_(n);
}

void cluster_node::report(const membership::notice& n) const {
  const news line = news_of(n);
  home_.log().write(line.level, "cluster: {}", line.text);
}

/// The exchange learns of a new member before the directory, and of a lost one after it.
void cluster_node::tell_cores(const membership::notice& n) {
  const member_record& r = n.about;
  if (n.kind == notice_kind::up) touch_exchange().member_up({r.id, r.name});
  if (const auto change = change_of(n.kind)) {
    carry_out(directory_->member_changed(home_.now(), *change, directory_member(r)));
  }
  const bool ends =
      n.kind == notice_kind::down || n.kind == notice_kind::left || n.kind == notice_kind::replaced;
  if (ends) remember_dropped(r.name, dropped_now(r.id));
  if (ends && loss_listener_) loss_listener_(r.id);
  switch (n.kind) {
    case notice_kind::down: touch_exchange().member_gone(r.id, false); break;
    case notice_kind::left:
    case notice_kind::replaced: touch_exchange().member_gone(r.id, true); break;
    case notice_kind::tag_changed: directory_->add_tag(r.tag); break;
    case notice_kind::renewed: renewed(r); break;
    default: break;
  }
}

/// Waiting messages are sent with the new id. Messages that were already sent have the old one.
void cluster_node::renewed(const member_record& r) {
  touch_exchange().renewed({r.id, r.name});
  carry_out(directory_->renew(home_.now(), r.id, r.epoch));
  directory_->add_tag(r.tag);
  settle();
}

void cluster_node::remember_members() {
  if (!store_) return;
  std::vector<address> living;
  for (const auto* m : swim_->live()) living.push_back(m->record.at);
  store_->keep(self().epoch, std::move(living));
}

// -- messages -------------------------------------------------------------------------------------

cluster::exchange& cluster_node::touch_exchange() {
  touched_ = true;
  home_.mark_dirty(*this);
  return *exchange_;
}

void cluster_node::carry_out(const directory::actions& todo) {
  directory_wake_ = todo.wake;
  home_.mark_dirty(*this);  // the timer may have to fire earlier
  exchange_->set_directory_head(directory_->head());
  if (count_listener_) {
    for (const auto key : todo.recounted) count_listener_(key, count_elsewhere(key));
  }
  for (const directory::send& s : todo.sends) {
    const carried frame{cluster::layer::directory, s.frame};
    const error_code failed = touch_exchange().send(s.to, frame, priority::control, home_.now());
    if (failed == cluster::errc::link_full) carry_out(directory_->frame_refused(home_.now(), s));
  }
}

void cluster_node::flush() {
  settle();
  finish_publications();
  const time_point next =
      std::min({swim_wake_, directory_wake_, exchange_wake_, reconcile_at_,
                publications_.empty() ? time_point::max() : publications_.front().until});
  if (!has_left_) home_.arm(*this, next);
}

void cluster_node::settle() {
  while (std::exchange(touched_, false)) {
    auto todo = exchange_->take(home_.now());
    for (const cluster::link_notice& n : todo.notices) {
      report(n);
      const bool gap = n.what == link_event::missed || n.what == link_event::restarted;
      if (gap) carry_out(directory_->frames_lost(home_.now(), n.peer));
      if (gap && gap_listener_) gap_listener_(n.peer);
    }
    for (auto& d : todo.deliveries) deliver(std::move(d));
    for (auto& one : todo.requests) {
      if (auto asked = questions_.extract(one.id)) asked.mapped()(std::move(one));
    }
    for (auto& one : todo.acks) {
      if (auto asked = ack_questions_.extract(one.id)) asked.mapped()(std::move(one));
    }
    for (const auto& b : todo.batches) transmit(b);
    exchange_wake_ = exchange_->wake();
  }
}

void cluster_node::deliver(cluster::exchange_effects::delivery d) {
  const auto* const frame = std::get_if<carried>(&d.what);
  if (frame != nullptr && frame->whose == cluster::layer::directory) {
    carry_out(directory_->receive(home_.now(), d.from, frame->payload.view()));
    return handled({d.from, d.place});
  }
  if (d.head != 0) carry_out(directory_->depends(home_.now(), d.from, d.head));
  if (!receiver_) return handled({d.from, d.place});
  receiver_({d.from, d.place}, std::move(d.what));
}

void cluster_node::transmit(const cluster::exchange_effects::outgoing_batch& b) {
  const auto* m = swim_->find(b.to);
  if (m != nullptr) links_->send_batch(m->record.at, self().id, b.to, b.content.view());
}

}  // namespace gossamer::links
