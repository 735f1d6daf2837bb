#include "gateway/cluster/shared_node.hpp"

#include "gateway/cluster/terms.hpp"
#include "gateway/control/members_text.hpp"
#include "gossamer/errc.hpp"
#include "runtime/lanes/left_behind.hpp"

#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <map>
#include <utility>

#ifndef GOSSAMER_VERSION  // for tools that do not use the build
#define GOSSAMER_VERSION "unknown"
#endif

namespace gossamer::detail {

using membership::notice_kind;
using membership::status;
using net::setup_error;

namespace {

// Reading the state of the last start may take some time on a busy disk.
constexpr duration start_time_max = seconds(60);
constexpr duration last_messages_take = cluster::link_settings{}.reconnect_within;
constexpr int unwell_exit_code = 70;  // EX_SOFTWARE

struct all_nodes {
  std::mutex mutex;
  std::map<const lane_group*, std::weak_ptr<shared_node>> by_lanes;
};
all_nodes& shared_nodes() {
  static all_nodes all;
  return all;
}

std::optional<status> status_after(notice_kind kind) {
  switch (kind) {
    case notice_kind::up:
    case notice_kind::recovered: return status::alive;
    case notice_kind::suspected: return status::suspect;
    case notice_kind::found_down:
    case notice_kind::down: return status::dead;
    case notice_kind::left:
    case notice_kind::replaced: return status::left;
    default: return std::nullopt;
  }
}

void log_reach(const logger& log, const node::cluster_view* before, const node::cluster_view& now) {
  const auto lacks_members = [](const auto& view) {
    return view.has_joined && view.is_below_minimum();
  };
  if (before != nullptr && before->is_joining && now.has_joined) {
    log.info("cluster: this node begins to serve, with members={}", now.reached_count);
  }
  if (!now.is_member || lacks_members(now) == (before != nullptr && lacks_members(*before))) return;
  log.write(lacks_members(now) ? log_level::warn : log_level::info,
            "cluster: this node is {}: members={} cluster_members_min={}",
            lacks_members(now) ? "below its minimum, and unready" : "at its minimum again",
            now.reached_count, now.members_min);
}

}  // namespace

net::checked<std::shared_ptr<shared_node>> shared_node::enter(
    lane_group& lanes, const cluster_options& how, const std::string& scope,
    const network_choice& network, std::shared_ptr<remote_actors> actors, listener tell) {
  auto common = how;
  common.scope.clear();
  std::shared_ptr<shared_node> entered;  // its destructor locks the mutex
  const std::lock_guard lock(shared_nodes().mutex);
  const bool is_shared = !network.make_network;
  if (is_shared) entered = shared_nodes().by_lanes[&lanes].lock();
  if (entered == nullptr || entered->is_ending()) {
    entered = std::make_shared<shared_node>(lanes, common, network, std::move(actors));
    if (is_shared) shared_nodes().by_lanes[&lanes] = entered;
  }
  if (entered->options_ != common) {
    return setup_error{
        "cluster: another server on this actor system has other options, and they share a node"};
  }
  const std::lock_guard users_lock(entered->mutex_);
  const auto taken = std::any_of(entered->users_.begin(), entered->users_.end(),
                                 [&](const user& each) { return each.scope == scope; });
  if (taken) {
    return setup_error{
        fmt::format("cluster.scope: another server on this actor system has the scope {}", scope)};
  }
  entered->users_.push_back({scope, std::move(tell)});
  return entered;
}

shared_node::shared_node(lane_group& lanes, cluster_options how, network_choice network,
                         std::shared_ptr<remote_actors> actors)
    : lanes_(lanes),
      options_(std::move(how)),
      network_(std::move(network)),
      actors_(std::move(actors)),
      signals_(std::make_shared<node::node_signals>(link_settings_of(options_))) {}

shared_node::~shared_node() {
  const std::lock_guard lock(shared_nodes().mutex);
  const auto known = shared_nodes().by_lanes.find(&lanes_);
  // A new node may have taken the place.
  if (known != shared_nodes().by_lanes.end() && known->second.expired())
    shared_nodes().by_lanes.erase(known);
}

// -- life -----------------------------------------------------------------------------------------

result<void> shared_node::start() {
  const std::lock_guard lock(starting_);
  if (is_ending()) return make_error_code(errc::server_stopped);
  if (started_) return {};
  auto settings = settings_of(options_);
  std::optional<setup_error> wrong;
  if (settings) {
    settings->only_emits = only_emits_;
    const auto done = std::make_shared<outcome>();
    auto opened = done->get_future();
    (void)lanes_.service().post(
        [self = shared_from_this(), done, how = std::move(*settings)] { self->open(how, *done); });
    if (!lanes_.await(opened, clock::now() + start_time_max)) return errc::server_stopped;
    wrong = opened.get();
  } else {
    wrong = settings.error();
  }
  if (wrong) {
    lanes_.options().log.error("cluster: {}", wrong->text);
    return wrong->code;
  }
  started_ = true;
  if (sockets_ != nullptr && !options_.control_dir.empty()) {
    control_.emplace(
        lanes_, *sockets_, [this] { return latest(); }, [this] { return servers(); });
    control_->listen(options_.control_dir, latest()->members.front().record.name,
                     !options_.spare_listen.empty());
  }
  return {};
}

void shared_node::open(node::cluster_settings settings, outcome& done) {
  settings.version = GOSSAMER_VERSION;
  if (options_.exit_when_unwell) {
    settings.when_unfit = [] { std::quick_exit(unwell_exit_code); };
  }
  std::unique_ptr<node::node_network> network;
  if (network_.make_network) {
    network = network_.make_network(lanes_, settings);
  } else {
    auto opened = node::socket_network::open(lanes_.service(), settings, network_.make_carrier);
    if (!opened) return done.set_value(opened.error());
    sockets_ = opened->get();
    network = std::move(*opened);
  }
  node_ = std::make_unique<node::cluster_node>(lanes_, std::move(settings), std::move(network),
                                               listeners(), signals_);
  const auto& self = node_->self();
  actors_->open(self.id, side_for_actors());
  lanes_.set_tag(self.tag);
  if (sockets_ != nullptr) {
    lanes_.options().log.info(
        "cluster: node {} listens on {}{}", self.name, self.endpoint.text(),
        sockets_->keys().empty() ? ", for this machine only: it has no secret" : "");
  }
  flush();
  done.set_value(std::nullopt);
}

node::cluster_node::listeners shared_node::listeners() {
  node::cluster_node::listeners tell;
  tell.member = [this](const auto& n) { on_notice(n); };
  tell.message = [this](const auto& of, cluster::message&& what) {
    on_message(of, std::move(what));
  };
  tell.missed = [this](const node_id& who) { actors_->missed(who); };
  tell.changed = [this] { lanes_.service().mark_dirty(*this); };
  return tell;
}

remote_actors::node_side shared_node::side_for_actors() {
  remote_actors::node_side side;
  side.send = [this](const node_id& to, bytes frame, cluster::priority how, bool is_envelope) {
    return node_->core().exchange().send(
        to, cluster::layer_message{cluster::layer::actors, std::move(frame), {}, is_envelope}, how,
        lanes_.service().now());
  };
  side.dropped_for = [this](const node_id& to) {
    (void)node_->core().exchange().send(to, cluster::gap_marker{false}, cluster::priority::control,
                                        lanes_.service().now());
  };
  side.dropped_from = [this](const node_id& from) {
    node_->report_gap(from, gap_cause::refused, false);
  };
  side.pressure = {signals_, &signals_->pressure};
  return side;
}

void shared_node::connect(std::shared_ptr<node::node_port> port) {
  port->set_alone(false);  // What the server sends from now on waits for the node's verdict.
  (void)lanes_.service().post([self = shared_from_this(), port = std::move(port)] {
    if (self->node_ == nullptr) return;
    self->node_->attach(port);
    self->flush();
  });
}

void shared_node::disconnect(std::shared_ptr<node::node_port> port) {
  (void)lanes_.service().post([self = shared_from_this(), port = std::move(port)] {
    if (self->node_ == nullptr) return port->close();
    self->node_->detach(port);
  });
}

void shared_node::show(const std::string& scope, const control::inventory& what) {
  const std::lock_guard lock(mutex_);
  for (user& each : users_) {
    if (each.scope == scope) each.has = what;
  }
}

std::vector<control::control_socket::server> shared_node::servers() const {
  const std::lock_guard lock(mutex_);
  std::vector<control::control_socket::server> all;
  if (node_ == nullptr) return all;
  for (const auto& port : node_->ports()) {
    const auto of = std::find_if(users_.begin(), users_.end(),
                                 [&](const user& each) { return port->has_scope(each.scope); });
    if (of != users_.end() && of->has.rooms) all.push_back({of->has, port});
  }
  return all;
}

void shared_node::drain(const std::string& scope) {
  const std::lock_guard lock(mutex_);
  if (users_.size() != 1 || users_.front().scope != scope) return;
  (void)lanes_.service().post([self = shared_from_this()] {
    if (self->node_ == nullptr) return;
    self->node_->core().drain(self->lanes_.service().now());
    self->flush();  // its keys have other owners from now on
  });
}

void shared_node::leave(const std::string& scope) {
  const std::lock_guard lock(mutex_);
  std::erase_if(users_, [&](const user& each) { return each.scope == scope; });
  if (!users_.empty() || std::exchange(ending_, true)) return;
  const auto left = std::make_shared<std::promise<void>>();
  left_ = left->get_future();
  (void)lanes_.service().post([self = shared_from_this(), left](lane& here) {
    if (self->node_ == nullptr) return left->set_value();
    self->goodbye_ = {here.now() + last_messages_take, [left] { left->set_value(); }};
    self->is_member_ = false;
    self->flush();
  });
}

/// The goodbye is a datagram. It would overtake what waits for the links, and the others would drop
/// that.
void shared_node::say_goodbye_when_idle() {
  // A node that is still joining gives its events to the members that it has, while there is time.
  if (lanes_.service().now() + seconds(1) >= goodbye_->at_last) {
    for (const auto& port : std::vector(node_->ports())) {
      if (port->awaits_join()) node_->detach(port);
    }
  }
  const auto is_idle = [](const auto& port) { return port->is_idle(); };
  if (!actors_->is_idle() || !std::ranges::all_of(node_->ports(), is_idle) ||
      !node_->core().has_flushed()) {
    if (lanes_.service().now() < goodbye_->at_last) {
      return lanes_.service().arm(*this, milliseconds(10));
    }
    lanes_.options().log.warn("cluster: this node leaves before all its messages are confirmed");
  }
  auto unreached = node_->state().exchange().unreached(0);
  // A member that seems to have ended may be behind a firewall.
  for (const auto* const m : node_->state().swim().live()) {
    const auto* const out = node_->state().exchange().outgoing(m->record.id);
    if (node_->state().has_ended(*m) && !m->record.leaving && out != nullptr &&
        out->acknowledged() < out->owed_end() && std::ranges::count(unreached, m->record.id) == 0)
      unreached.push_back(m->record.id);
  }
  for (const node_id& id : unreached) {
    lanes_.options().log.warn(
        "cluster: this node leaves, and the messages that it holds for {} are lost",
        node_->state().name_of(id));
  }
  const auto done = std::exchange(goodbye_, std::nullopt)->done;
  // Nobody needs time to hear it if there is nobody.
  node_->state().swim().live().empty() ? done() : node_->leave(done);
}

void shared_node::end(time_point until) {
  const std::lock_guard lock(starting_);
  std::optional<std::future<void>> left;
  {
    const std::lock_guard state_lock(mutex_);
    left.swap(left_);
  }
  if (!left) return;
  (void)lanes_.await(*left, until);
  if (control_) control_->close();
  const auto ended = std::make_shared<std::promise<void>>();
  const auto posted = lanes_.service().post([self = shared_from_this(), ended](lane& here) {
    lane::cancel(static_cast<timer&>(*self));
    if (self->control_) self->control_->clear_lane(here);
    self->actors_->close();
    self->sockets_ = nullptr;
    self->node_.reset();
    // In the next turn: the node may have marked this object for the end of this one.
    (void)here.post([self, ended] { ended->set_value(); });
  });
  const bool in_time =
      posted == post_result::accepted && lanes_.await(ended->get_future(), until + seconds(1));
  if (!in_time) leave_for_ever(shared_from_this());  // the service lane may still use it
}

// -- what the node says ---------------------------------------------------------------------------

/// Publishes once in a turn, however many members have changed.
void shared_node::flush() {
  if (node_ == nullptr) return;
  auto view = node_->view();
  view.is_member = is_member_ && view.name_holder.empty();
  view.number = actors_->view();
  const auto actor_messages = actors_->counted();
  view.actor_messages = {actor_messages.sent, actor_messages.received, actor_messages.refused};
  log_reach(lanes_.options().log, latest().get(), view);
  auto now = std::make_shared<const node::cluster_view>(std::move(view));
  lanes_.service().arm(*this, publish_interval);
  std::vector<listener> all;
  {
    const std::lock_guard lock(mutex_);
    latest_.swap(now);
    for (const user& each : users_) all.push_back(each.tell);
  }
  for (const member& changed : std::exchange(changes_, {})) {
    for (const listener& each : all) each.changed(changed);
  }
  for (const listener& each : all) each.viewed();
  if (goodbye_) say_goodbye_when_idle();
}

void shared_node::on_timer(time_point) {
  flush();
}

bool shared_node::is_ending() const {
  const std::lock_guard lock(mutex_);
  return ending_;
}

std::shared_ptr<const node::cluster_view> shared_node::latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

void shared_node::on_message(const cluster::receipt& of, cluster::message&& what) {
  const auto* const frame = std::get_if<cluster::layer_message>(&what);
  if (frame == nullptr || frame->whose != cluster::layer::actors) {
    return node_->core().decline(lanes_.service().now(), of, what);
  }
  actors_->receive(of.from, frame->payload.view());
  node_->handled(of);
}

void shared_node::tell_actors(const membership::notice& n) {
  switch (n.kind) {
    case notice_kind::up: return actors_->met(n.subject.id);
    case notice_kind::down:
    case notice_kind::left:
    case notice_kind::replaced: return actors_->gone(n.subject.id);
    case notice_kind::renewed: return actors_->renewed(n.subject.id);
    case notice_kind::updated: return actors_->changed();  // it may be leaving
    default: return;
  }
}

void shared_node::on_notice(const membership::notice& n) {
  if (node_ == nullptr) return;  // it says nothing about others before it has started
  tell_actors(n);
  lanes_.set_tag(node_->self().tag);
  const auto now = status_after(n.kind);
  if (now) changes_.push_back(control::public_member({n.subject, *now, clock::now()}));
}

}  // namespace gossamer::detail
