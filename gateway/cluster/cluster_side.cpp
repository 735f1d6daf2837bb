// Implements the public `cluster_handle`, and passes a server's start and stop on to its node. The
// node's news reaches the application's handlers in order, on the first lane.
#include "gateway/cluster/cluster_side.hpp"

#include "gateway/cluster/shared_tickets.hpp"
#include "gateway/control/members_text.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <deque>
#include <ranges>
#include <stdexcept>
#include <unistd.h>
#include <utility>

namespace gossamer {

std::string_view text(member_state state) {
  switch (state) {
    case member_state::up: return "up";
    case member_state::suspect: return "suspect";
    case member_state::down: return "down";
    case member_state::left: break;
  }
  return "left";
}

result<void> cluster_handle::join() {
  side_->was_told_to_join = true;
  return side_->join();
}

std::vector<member> cluster_handle::members() const {
  const auto view = side_->view();
  std::vector<member> nodes;
  if (view == nullptr) return nodes;
  for (const auto& peer : view->members) nodes.push_back(control::public_member(peer));
  return nodes;
}

member cluster_handle::self() const {
  const auto view = side_->view();
  return view == nullptr ? member{} : control::public_member(view->members.front());
}

cluster_status cluster_handle::status() const {
  const auto view = side_->view();
  if (view == nullptr) return {};
  return {view->is_joining,
          view->is_below_minimum() || !view->stay_out_reason.empty() || view->has_lost_address,
          view->missing, view->unreached_seeds};
}

void cluster_handle::on_member(const plain_function<void(const member&)>& handler) {
  side_->on_member(handler.get());
}

void cluster_handle::on_gap(const plain_function<void(const gap&)>& handler) {
  side_->on_gap(handler.get());
}

key_owner cluster_handle::owner_of(std::string_view key) const {
  return side_->owners().owner_of(std::string(key));
}

void cluster_handle::on_owner_change(std::string_view key,
                                     const plain_function<void(const key_owner&)>& handler) {
  side_->owners().watch(std::string(key), handler.get());
}

namespace detail {
namespace {

/// Wraps `call` so that functions run in the order in which they were given. The lane may run calls
/// that were scheduled together in any order, so each call runs the oldest waiting function. Only
/// scheduled calls own the queue, because a waiting function may own this wrapper, and must be
/// destroyed when a stopping server drops its calls.
cluster_side::caller in_order(cluster_side::caller call) {
  using queue = std::deque<std::function<void()>>;
  struct state {
    std::mutex mutex;
    std::weak_ptr<queue> waiting;
  };
  return
      [call = std::move(call), shared = std::make_shared<state>()](std::function<void()> action) {
        std::shared_ptr<queue> waiting;
        {
          const std::lock_guard lock(shared->mutex);
          waiting = shared->waiting.lock();
          if (waiting == nullptr) shared->waiting = waiting = std::make_shared<queue>();
          waiting->push_back(std::move(action));
        }
        call([shared, waiting] {
          std::unique_lock lock(shared->mutex);
          const auto next = std::move(waiting->front());
          waiting->pop_front();
          lock.unlock();
          next();
        });
      };
}

std::vector<std::string> unfenced_names(const node::cluster_view& view) {
  std::vector<std::string> names;
  for (const std::string& host : view.hosts.unfenced) {
    const std::size_t earlier_count = names.size();
    for (const node::member_view& peer : view.members | std::views::drop(1)) {
      if (!peer.linked && peer.state != membership::status::left &&
          node::host_in(peer.record.metadata) == host)
        names.push_back(peer.record.name);
    }
    if (names.size() == earlier_count) names.push_back(host);
  }
  return names;
}

}  // namespace

cluster_side::cluster_side(lane_group& lanes, caller call, std::shared_ptr<remote_actors> actors)
    : call_(in_order(std::move(call))),
      owners_(std::make_shared<key_owners>(lanes, call_, actors->view())),
      actors_(std::move(actors)) {}

void cluster_side::enter(lane_group& lanes, const cluster_options& options,
                         const std::string& scope, const network_choice& network) {
  const shared_node::listener listener{[weak = weak_from_this()](const member& changed) {
                                         if (const auto self = weak.lock()) self->notify(changed);
                                       },
                                       [weak = weak_from_this()] {
                                         const auto self = weak.lock();
                                         if (self == nullptr) return;
                                         if (self->is_entered_)
                                           self->owners_->update(*self->view());
                                         if (self->serves_actors_)
                                           self->stable_actors_->update(*self->view());
                                         if (self->is_fenced()) self->call_(self->close_clients_);
                                       }};
  auto entered = shared_node::enter(lanes, options, scope, network, actors_, listener);
  if (!entered) throw std::invalid_argument("option " + entered.error().text);
  node_ = std::move(*entered);
  if (actors_ != node_->actors()) actors_->close();
  actors_ = node_->actors();
  scope_ = scope;
  port_ = std::make_shared<node::node_port>(lanes, scope, options.label, node_->signals());
  owners_->enter(port_);
  is_entered_ = true;
}

void cluster_side::serve_actors(caf::actor_system& system, lane_group& lanes,
                                duration handover_time) {
  stable_actors_ = make_actor_service(system, lanes, port_, actors_, call_, handover_time);
  stable_actors_->start();
  serves_actors_ = true;
}

void cluster_side::set_inventory(const control::inventory& inventory) {
  if (node_ != nullptr) node_->set_inventory(scope_, inventory);
}

result<void> cluster_side::join() {
  if (node_ == nullptr) return {};
  const auto started = node_->start();
  if (!started) return started;
  is_connected_ = true;
  node_->connect(port_);
  actors_->add_port(port_);
  return started;
}

void cluster_side::drain() {
  if (node_ != nullptr) node_->drain(scope_);
}

bool cluster_side::has_joined() const {
  if (node_ == nullptr) return true;
  const auto snapshot = view();
  return snapshot != nullptr && snapshot->has_joined;
}

std::string cluster_side::own_name() const {
  const auto snapshot = view();
  return snapshot == nullptr ? std::to_string(::getpid()) : snapshot->members.front().record.name;
}

bool cluster_side::others_stay() const {
  if (node_ == nullptr) return true;
  const auto snapshot = view();
  if (snapshot == nullptr) return false;
  return std::any_of(snapshot->members.begin() + 1, snapshot->members.end(), [](const auto& peer) {
    using membership::status;
    const bool is_live = peer.state == status::alive || peer.state == status::suspect;
    return is_live && !peer.record.leaving && !node::is_clientless(peer.record);
  });
}

void cluster_side::leave(time_point resign_by) {
  owners_->close();
  if (serves_actors_) stable_actors_->close();
  if (!has_left_.exchange(true) && node_ != nullptr) node_->leave(scope_, resign_by);
}

void cluster_side::end(time_point until) {
  if (node_ == nullptr) return;
  // A node closes only the ports that it has. The queue of any other port holds services that own
  // the port, so it must be emptied while the lanes still run.
  if (!is_connected_) node_->disconnect(port_);
  node_->end(until);
}

void cluster_side::disconnect() {
  actors_->remove_port(port_);
  if (node_ != nullptr) node_->disconnect(port_);
  if (node_ == nullptr) actors_->close();
  if (node_ == nullptr || node_->is_ending()) actors_->release_named();
}

std::shared_ptr<const node::cluster_view> cluster_side::view() const {
  return node_ == nullptr ? nullptr : node_->latest();
}

http::ticket_key_source cluster_side::ticket_keys() const {
  if (node_ == nullptr) return {};
  return [weak = std::weak_ptr(node_), tickets = std::make_shared<shared_tickets>()] {
    const auto live_node = weak.lock();
    const auto view = live_node == nullptr ? nullptr : live_node->latest();
    if (view == nullptr) return std::make_shared<const http::ticket_keys>();
    return tickets->keys(view->ticket_secrets, std::chrono::microseconds(wall_microseconds()));
  };
}

void cluster_side::fence(std::function<void()> close_clients) {
  close_clients_ = std::move(close_clients);
  has_fence_ = true;
}

bool cluster_side::is_fenced() const {
  if (!has_fence_ || node_ == nullptr) return false;
  const auto snapshot = view();
  return snapshot == nullptr || snapshot->hosts.is_cut_off;
}

// A request can end with a node that refuses connections before the view has that node.
void cluster_side::find_unfenced(std::function<void(std::vector<std::string>)> done) const {
  if (view() == nullptr) return done({});
  node_->when_viewed(
      [owner = node_, done = std::move(done)] { done(unfenced_names(*owner->latest())); });
}

void cluster_side::on_member(std::function<void(const member&)> callback) {
  const std::lock_guard lock(mutex_);
  handlers_.push_back(
      std::make_shared<const std::function<void(const member&)>>(std::move(callback)));
}

void cluster_side::on_gap(std::function<void(const gap&)> callback) {
  const std::lock_guard lock(mutex_);
  *has_gap_handler = true;
  gap_handlers_.push_back(
      std::make_shared<const std::function<void(const gap&)>>(std::move(callback)));
}

void cluster_side::unknown_session(std::string_view sid, const logger& log) {
  const auto id = session_id::parse(sid);
  const auto tags = port_ == nullptr ? nullptr : port_->tags();
  if (!id || tags == nullptr) return;
  const auto tag = id->tag().value;
  const bool has_member_tag = tags->own.contains(tag) || tags->others.contains(tag);
  if (has_member_tag || !log_limiter_.allows("session", clock::now())) return;
  log.warn(
      "a client has a session of no member (tag {}): from before a restart, or of another server "
      "behind the same load balancer?",
      tag);
}

template <class T>
void cluster_side::call_handlers(const std::vector<handler<T>>& handlers, const T& event) {
  const std::lock_guard lock(mutex_);
  for (const auto& callback : handlers) call_([callback, event] { (*callback)(event); });
}

void cluster_side::notify(const member& changed) {
  call_handlers(handlers_, changed);
}

void cluster_side::notify(const gap& loss) {
  call_handlers(gap_handlers_, loss);
}

}  // namespace detail
}  // namespace gossamer
