// Starts the node for the first server of an actor system, and ends it after the last. The node
// runs on the service lane, so other threads post their calls there, and read snapshots (*views*).
#include "gateway/cluster/shared_node.hpp"

#include "gateway/cluster/terms.hpp"
#include "gateway/control/members_text.hpp"
#include "gateway/control/votes_text.hpp"
#include "gossamer/errc.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/lanes/left_behind.hpp"

#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <utility>

#ifndef GOSSAMER_VERSION  // Tools that do not use the build lack the macro.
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
constexpr int unwell_exit_code = 70;  // This is EX_SOFTWARE of sysexits.h.

struct all_nodes {
  std::mutex mutex;
  std::map<const lane_group*, std::weak_ptr<shared_node>> by_lanes;
};
all_nodes& shared_nodes() {
  static all_nodes registry;
  return registry;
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

/// Logs when the node begins to serve, and when it falls below or regains `cluster_members_min`.
void log_reach(const logger& log, const node::cluster_view* before,
               const node::cluster_view& after) {
  const auto lacks_members = [](const auto& view) {
    return view.has_joined && view.is_below_minimum();
  };
  if (before != nullptr && before->is_joining && after.has_joined) {
    log.info("cluster: this node begins to serve, with members={}", after.reached_count);
  }
  if (!after.is_member || lacks_members(after) == (before != nullptr && lacks_members(*before)))
    return;
  log.write(lacks_members(after) ? log_level::warn : log_level::info,
            "cluster: this node is {}: members={} cluster_members_min={}",
            lacks_members(after) ? "below its minimum, and unready" : "at its minimum again",
            after.reached_count, after.members_min);
}

/// A node and its replacement have one name. If one of them has just got worse than the other, the
/// other is reported again, so that the last report for a name is that of its best member.
void add_namesakes(std::vector<member>& changes, const node::cluster_view& view) {
  std::map<std::string, member_state> last_states;
  for (const member& changed : changes) last_states[changed.name] = changed.state;
  for (std::size_t i = 1; i < view.members.size() && !changes.empty(); ++i) {
    const auto last = last_states.find(view.members[i].record.name);
    if (last == last_states.end()) continue;
    member namesake = control::public_member(view.members[i]);
    if (namesake.state >= std::min(last->second, member_state::down)) continue;
    last->second = namesake.state;
    changes.push_back(std::move(namesake));
  }
}

}  // namespace

net::checked<std::shared_ptr<shared_node>> shared_node::enter(
    lane_group& lanes, const cluster_options& options, const std::string& scope,
    const network_choice& network, std::shared_ptr<remote_actors> actors, listener callbacks) {
  auto node_options = options;
  node_options.scope.clear();
  // The node must outlive the lock, because its destructor locks the mutex.
  std::shared_ptr<shared_node> entered;
  const std::lock_guard lock(shared_nodes().mutex);
  const bool is_shared = !network.make_network;
  if (is_shared) entered = shared_nodes().by_lanes[&lanes].lock();
  if (entered == nullptr || entered->is_ending()) {
    entered = std::make_shared<shared_node>(lanes, node_options, network, std::move(actors));
    if (is_shared) shared_nodes().by_lanes[&lanes] = entered;
  }
  if (entered->options_ != node_options) {
    return setup_error{
        "cluster: another server on this actor system has other options, and they share a node"};
  }
  const std::lock_guard users_lock(entered->mutex_);
  const auto is_taken = std::any_of(entered->users_.begin(), entered->users_.end(),
                                    [&](const user& server) { return server.scope == scope; });
  if (is_taken) {
    return setup_error{
        fmt::format("cluster.scope: another server on this actor system has the scope {}", scope)};
  }
  entered->users_.push_back({scope, std::move(callbacks)});
  return entered;
}

shared_node::shared_node(lane_group& lanes, cluster_options options, network_choice network,
                         std::shared_ptr<remote_actors> actors)
    : lanes_(lanes),
      options_(std::move(options)),
      network_(std::move(network)),
      actors_(std::move(actors)),
      signals_(std::make_shared<node::node_signals>(link_settings_of(options_))) {}

shared_node::~shared_node() {
  const std::lock_guard lock(shared_nodes().mutex);
  const auto entry = shared_nodes().by_lanes.find(&lanes_);
  // A new node for the same lanes may have taken over the entry.
  if (entry != shared_nodes().by_lanes.end() && entry->second.expired())
    shared_nodes().by_lanes.erase(entry);
}

// -- life -----------------------------------------------------------------------------------------

result<void> shared_node::start() {
  const std::lock_guard lock(starting_);
  if (is_ending()) return make_error_code(errc::server_stopped);
  if (started_) return {};
  if (!network_.make_network && !has_own_secret(options_)) user_secret_.emplace();
  auto settings = settings_of(options_, user_secret_ ? &*user_secret_ : nullptr);
  std::optional<setup_error> error;
  if (settings) {
    settings->only_emits = only_emits_;
    settings->server_mark = server_mark_;
    settings->rooms.needs_prompt_counts = needs_prompt_counts_;
    const auto done = std::make_shared<outcome>();
    auto opened = done->get_future();
    (void)lanes_.service().post(
        [self = shared_from_this(), done, node_settings = std::move(*settings)] {
          self->open(node_settings, *done);
        });
    if (!lanes_.await(opened, clock::now() + start_time_max)) return errc::server_stopped;
    error = opened.get();
  } else {
    error = settings.error();
  }
  if (error) {
    lanes_.options().log.error("cluster: {}", error->text);
    return error->code;
  }
  started_ = true;
  if (sockets_ != nullptr && !options_.control_dir.empty()) {
    control_.emplace(
        lanes_, *node_, *sockets_, [this] { return latest(); }, [this] { return servers(); });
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
        user_secret_ ? ", with this user's secret in " + user_secret_->folder() : "");
  }
  flush();
  done.set_value(std::nullopt);
}

node::cluster_node::listeners shared_node::listeners() {
  node::cluster_node::listeners callbacks;
  callbacks.member = [this](const auto& notice) { on_notice(notice); };
  callbacks.message = [this](const auto& receipt, cluster::message&& message) {
    on_message(receipt, std::move(message));
  };
  callbacks.missed = [this](const node_id& peer_id) { actors_->missed(peer_id); };
  callbacks.changed = [this] { lanes_.service().mark_dirty(*this); };
  return callbacks;
}

/// Makes the callbacks through which actors send to other nodes, and report dropped messages.
remote_actors::node_side shared_node::side_for_actors() {
  remote_actors::node_side side;
  side.send = [this](const node_id& target, bytes frame, cluster::priority priority,
                     bool is_envelope) {
    return node_->core().exchange().send(
        target, cluster::layer_message{cluster::layer::actors, std::move(frame), {}, is_envelope},
        priority, lanes_.service().now());
  };
  side.dropped_for = [this](const node_id& target, bool affects_clients) {
    (void)node_->core().exchange().send(target, cluster::gap_marker{affects_clients},
                                        cluster::priority::control, lanes_.service().now());
  };
  side.dropped_from = [this](const node_id& sender) {
    node_->report_gap(sender, gap_cause::refused, /*affects_clients=*/false);
  };
  side.held = [this] {
    const auto& ids = node_->state().exchange().absent();
    return std::vector(ids.begin(), ids.end());
  };
  side.pressure = {signals_, &signals_->pressure};
  return side;
}

void shared_node::connect(std::shared_ptr<node::node_port> port) {
  // From now on the server queues what it sends, until the node says that it is alone.
  port->set_alone(false);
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

void shared_node::set_inventory(const std::string& scope, const control::inventory& inventory) {
  const std::lock_guard lock(mutex_);
  for (user& server : users_) {
    if (server.scope == scope) server.inventory = inventory;
  }
}

std::vector<control::control_socket::server> shared_node::servers() const {
  const std::lock_guard lock(mutex_);
  std::vector<control::control_socket::server> listed_servers;
  if (node_ == nullptr) return listed_servers;
  for (const auto& port : node_->ports()) {
    const auto owner = std::find_if(users_.begin(), users_.end(), [&](const user& server) {
      return port->has_scope(server.scope);
    });
    if (owner != users_.end() && owner->inventory.rooms)
      listed_servers.push_back({owner->inventory, port});
  }
  return listed_servers;
}

void shared_node::drain(const std::string& scope) {
  const std::lock_guard lock(mutex_);
  if (users_.size() != 1 || users_.front().scope != scope) return;
  (void)lanes_.service().post([self = shared_from_this()] {
    if (self->node_ == nullptr) return;
    self->node_->core().drain(self->lanes_.service().now());
    self->flush();  // This node's keys have other owners from now on.
  });
}

void shared_node::set_clientless(bool is_clientless) {
  const std::lock_guard lock(mutex_);
  if (is_clientless && users_.size() != 1) return;
  (void)lanes_.service().post([self = shared_from_this(), is_clientless] {
    if (self->node_ == nullptr) return;
    self->node_->core().set_clientless(is_clientless);
  });
}

// The second post runs in a later turn than whatever the service lane was doing at the first.
void shared_node::when_viewed(std::function<void()> done) {
  (void)lanes_.service().post(
      [done = std::move(done)](lane& current_lane) { (void)current_lane.post(done); });
}

void shared_node::leave(const std::string& scope, time_point resign_by) {
  const std::lock_guard lock(mutex_);
  std::erase_if(users_, [&](const user& server) { return server.scope == scope; });
  if (!users_.empty() || std::exchange(ending_, true)) return;
  const auto left = std::make_shared<std::promise<void>>();
  left_ = left->get_future();
  (void)lanes_.service().post([self = shared_from_this(), left, resign_by](lane& current_lane) {
    if (self->node_ == nullptr) return left->set_value();
    self->goodbye_ = {current_lane.now() + last_messages_take, resign_by,
                      [left] { left->set_value(); }};
    self->is_member_ = false;
    self->flush();
  });
}

/// Says goodbye once the last messages are confirmed, or their time is over. The goodbye is a
/// datagram. It would overtake the messages that wait for the links, and the other nodes would drop
/// them.
void shared_node::say_goodbye_when_idle() {
  // A host gives up its vote in many round trips, and the rest may lack a majority if it keeps it.
  if (const time_point now = lanes_.service().now();
      now < goodbye_->resign_by && node_->core().votes().is_resigning()) {
    goodbye_->deadline = now + last_messages_take;
    resigning_at_ = now;
  }
  // A node that is still joining gives its events to the members that it has, while there is time.
  if (lanes_.service().now() + seconds(1) >= goodbye_->deadline) {
    for (const auto& port : std::vector(node_->ports())) {
      if (port->awaits_join()) node_->detach(port);
    }
  }
  const auto is_idle = [](const auto& port) { return port->is_idle(); };
  if (!actors_->is_idle() || !std::ranges::all_of(node_->ports(), is_idle) ||
      !node_->core().has_flushed()) {
    if (lanes_.service().now() < goodbye_->deadline) {
      return lanes_.service().arm(*this, milliseconds(10));
    }
    lanes_.options().log.warn("cluster: this node leaves before all its messages are confirmed");
  }
  auto unreached = node_->state().exchange().unreached(0);
  // A member that seems to have ended may be behind a firewall.
  for (const auto* const peer : node_->state().swim().live()) {
    const auto* const link = node_->state().exchange().outgoing(peer->record.id);
    if (node_->state().has_ended(*peer) && !peer->record.leaving && link != nullptr &&
        link->acknowledged() < link->owed_end() &&
        !std::ranges::contains(unreached, peer->record.id))
      unreached.push_back(peer->record.id);
  }
  for (const node_id& id : unreached) {
    lanes_.options().log.warn(
        "cluster: this node leaves, and the messages that it holds for {} are lost",
        node_->state().name_of(id));
  }
  if (node_->state().exchange().has_issued_removals() && !node_->view().unreached_seeds.empty()) {
    lanes_.options().log.warn(
        "cluster: this node leaves before it has reached another host, so its leaves and "
        "disconnects have reached none");
  }
  const auto done = std::exchange(goodbye_, std::nullopt)->done;
  // Without other members, nobody needs time to hear the goodbye.
  if (node_->state().swim().live().empty()) {
    done();
  } else {
    node_->leave(done);
  }
}

void shared_node::end(time_point until) {
  const std::lock_guard lock(starting_);
  std::optional<std::future<void>> left;
  {
    const std::lock_guard state_lock(mutex_);
    left.swap(left_);
  }
  if (!left) return;
  while (!lanes_.await(*left, until) && resigning_at_.load() + timeouts::goodbye() > until)
    until = resigning_at_.load() + timeouts::goodbye();
  if (control_) control_->close();
  const auto ended = std::make_shared<std::promise<void>>();
  const auto posted = lanes_.service().post([self = shared_from_this(), ended](lane& current_lane) {
    lane::cancel(static_cast<timer&>(*self));
    if (self->control_) self->control_->clear_lane(current_lane);
    self->actors_->close();
    self->sockets_ = nullptr;
    self->node_.reset();
    // The end is reported in the next turn, because this turn may still call `flush`.
    (void)current_lane.post([self, ended] { ended->set_value(); });
  });
  const bool in_time =
      posted == post_result::accepted && lanes_.await(ended->get_future(), until + seconds(1));
  if (!in_time) leave_for_ever(shared_from_this());  // The service lane may still use this object.
}

// -- what the node says ---------------------------------------------------------------------------

/// Logs who votes, and when this side loses or regains its majority. The states between those last
/// only moments at each change of members, so they are not logged.
void shared_node::log_votes(const node::cluster_view* before, const node::cluster_view& after) {
  const logger& log = lanes_.options().log;
  const quorum::verdict& votes = after.hosts.votes;
  const auto& voters = votes.list.voters;
  if (before != nullptr && voters != before->hosts.votes.list.voters && !voters.empty() &&
      voters.size() + before->hosts.votes.list.voters.size() > 1)
    log.info("cluster: the voting hosts are {}", fmt::join(voters, ", "));
  const bool is_settled = votes.is_agreed() || votes.side == quorum::standing::outnumbered;
  if (!after.is_member || !is_settled || std::exchange(logged_side_, votes.side) == votes.side)
    return;
  if (votes.may_take()) return log.info("cluster: this node no longer waits for other hosts");
  log.warn("cluster: this side is {}: {}", control::side_name(votes.side),
           control::wait_text(after.hosts));
}

/// Publishes a new view of the cluster, once in a turn however many members have changed.
void shared_node::flush() {
  if (node_ == nullptr) return;
  auto view = node_->view();
  view.is_member = is_member_ && view.stay_out_reason.empty();
  view.number = actors_->view();
  const auto actor_messages = actors_->counted();
  view.actor_messages = {actor_messages.sent, actor_messages.received, actor_messages.refused};
  log_reach(lanes_.options().log, latest().get(), view);
  log_votes(latest().get(), view);
  add_namesakes(changes_, view);
  // The others count on the time at which a node without a lease is cut off.
  const bool nears_cut_off =
      view.has_joined && !view.hosts.votes.may_keep() && !view.hosts.is_cut_off;
  auto snapshot = std::make_shared<const node::cluster_view>(std::move(view));
  lanes_.service().arm(*this, nears_cut_off ? publish_interval / 10 : publish_interval);
  std::vector<listener> subscribers;
  {
    const std::lock_guard lock(mutex_);
    latest_.swap(snapshot);
    for (const user& server : users_) subscribers.push_back(server.callbacks);
  }
  for (const member& changed : std::exchange(changes_, {})) {
    for (const listener& callbacks : subscribers) callbacks.changed(changed);
  }
  for (const listener& callbacks : subscribers) callbacks.viewed();
  if (goodbye_) say_goodbye_when_idle();
}

void shared_node::follow_user_secret() {
  if (sockets_ == nullptr || !user_secret_) return;
  const auto error = user_secret_->update(sockets_->keys());
  if (error && !has_warned_of_secret_)
    lanes_.options().log.warn("cluster: new nodes may be unable to join: {}", error->text);
  has_warned_of_secret_ = error.has_value();
}

void shared_node::on_timer(time_point) {
  follow_user_secret();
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

void shared_node::on_message(const cluster::receipt& receipt, cluster::message&& message) {
  const auto* const frame = std::get_if<cluster::layer_message>(&message);
  if (frame == nullptr || frame->owner != cluster::layer::actors) {
    return node_->core().decline(lanes_.service().now(), receipt, message);
  }
  actors_->receive(receipt.from, frame->payload.view());
  node_->handled(receipt);
}

void shared_node::notify_actors(const membership::notice& notice) {
  switch (notice.kind) {
    case notice_kind::up: return actors_->met(notice.subject.id);
    case notice_kind::down:
    case notice_kind::left:
    case notice_kind::replaced: return actors_->gone(notice.subject.id);
    case notice_kind::renewed: return actors_->renewed(notice.subject.id);
    case notice_kind::updated: return actors_->changed();  // The member may be leaving.
    default: return;
  }
}

void shared_node::on_notice(const membership::notice& notice) {
  if (node_ == nullptr) return;  // A node reports no other members before it has started.
  notify_actors(notice);
  lanes_.set_tag(node_->self().tag);
  const auto state = status_after(notice.kind);
  if (state) changes_.push_back(control::public_member({notice.subject, *state, clock::now()}));
}

}  // namespace gossamer::detail
