#include "gateway/cluster/cluster_side.hpp"

#include "gateway/admin/members_text.hpp"
#include "runtime/directory/key_owner.hpp"

#include <algorithm>
#include <stdexcept>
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
  return side_->join();
}

std::vector<member> cluster_handle::members() const {
  const auto view = side_->view();
  std::vector<member> all;
  if (view == nullptr) return all;
  for (const auto& each : view->members) all.push_back(detail::public_member(each));
  return all;
}

member cluster_handle::self() const {
  const auto view = side_->view();
  return view == nullptr ? member{} : detail::public_member(view->members.front());
}

void cluster_handle::on_member(const plain_function<void(const member&)>& handler) {
  side_->on_member(handler.get());
}

void cluster_handle::on_gap(const plain_function<void(const gap&)>& handler) {
  side_->on_gap(handler.get());
}

key_owner cluster_handle::owner_of(std::string_view key) const {
  return side_->owner_of(std::string(key));
}

void cluster_handle::on_owner_change(std::string_view key,
                                     const plain_function<void(const key_owner&)>& handler) {
  side_->on_owner_change(std::string(key), handler.get());
}

namespace detail {

void cluster_side::enter(lane_group& lanes, const cluster_options& how, const std::string& scope,
                         const links::carrier_factory& make_carrier) {
  const node_host::listener listener{[weak = weak_from_this()](const member& changed) {
                                       if (const auto self = weak.lock()) self->tell(changed);
                                     },
                                     [weak = weak_from_this()] {
                                       if (const auto self = weak.lock()) self->tell_owners();
                                     }};
  auto host = node_host::enter(lanes, how, scope, make_carrier, actors_, listener);
  if (!host) throw std::invalid_argument("option " + host.error().text);
  host_ = std::move(*host);
  if (actors_ != host_->actors()) actors_->close();
  actors_ = host_->actors();
  scope_ = scope;
  port_ = std::make_shared<links::node_port>(lanes, scope, how.label, host_->signals());
}

void cluster_side::show(const inventory& what) {
  if (host_ != nullptr) host_->show(scope_, what);
}

result<void> cluster_side::join() {
  if (host_ == nullptr) return {};
  const auto started = host_->start();
  if (started) host_->connect(port_);
  return started;
}

void cluster_side::drain() {
  if (host_ != nullptr) host_->drain(scope_);
}

bool cluster_side::has_joined() const {
  if (host_ == nullptr) return true;
  const auto now = view();
  if (now == nullptr) return false;
  return now->members.size() > 1 || !host_->looks_for_others() ||
         clock::now() - now->members.front().since >= links::node_core::search_max;
}

bool cluster_side::others_stay() const {
  if (host_ == nullptr) return true;
  const auto now = view();
  if (now == nullptr) return false;
  return std::any_of(now->members.begin() + 1, now->members.end(), [](const auto& each) {
    using membership::status;
    const bool lives = each.state == status::alive || each.state == status::suspect;
    return lives && !each.record.leaving;
  });
}

void cluster_side::leave() {
  if (!has_left_.exchange(true) && host_ != nullptr) host_->leave(scope_);
}

void cluster_side::end(time_point until) {
  if (host_ != nullptr) host_->end(until);
}

void cluster_side::disconnect() {
  if (host_ != nullptr) return host_->disconnect(port_);
  actors_->close();
}

std::shared_ptr<const links::cluster_view> cluster_side::view() const {
  return host_ == nullptr ? nullptr : host_->latest();
}

void cluster_side::on_member(std::function<void(const member&)> what) {
  const std::lock_guard lock(mutex_);
  handlers_.push_back(std::make_shared<const std::function<void(const member&)>>(std::move(what)));
}

void cluster_side::on_gap(std::function<void(const gap&)> what) {
  const std::lock_guard lock(mutex_);
  gap_handlers_.push_back(std::make_shared<const std::function<void(const gap&)>>(std::move(what)));
}

void cluster_side::unknown_session(std::string_view sid, const logger& log) {
  const auto id = session_id::parse(sid);
  const auto tags = port_ == nullptr ? nullptr : port_->tags();
  if (!id || tags == nullptr) return;
  const auto tag = id->tag().value;
  const bool is_members = tags->own.contains(tag) || tags->others.contains(tag);
  if (is_members || !brake_.lets("session", clock::now())) return;
  log.warn(
      "a client has a session of no member (tag {}): from before a restart, or of another server "
      "behind the same load balancer?",
      tag);
}

key_owner cluster_side::owner_of(const std::string& key) const {
  return term_of(key).owner;
}

cluster_side::term cluster_side::term_of(const std::string& key) const {
  if (has_left_) return {};
  if (host_ == nullptr) return {{{}, true, actors_->view()}};
  const auto now = view();
  if (now == nullptr || !now->is_member || !has_joined()) return {};
  using membership::status;
  std::vector<std::string> staying;
  std::vector<std::string> living;
  for (const auto& each : now->members) {
    if (each.state != status::alive && each.state != status::suspect) continue;
    living.push_back(each.record.name);
    if (!each.record.leaving) staying.push_back(each.record.name);
  }
  const auto* const owner = directory::owner_of(key, staying.empty() ? living : staying);
  const auto& self = now->members.front().record;
  const bool here = *owner == self.name;
  term found{{*owner, here, now->number}};
  if (here && !self.leaving) found.life = {self.epoch, now->refutations};
  return found;
}

void cluster_side::on_owner_change(const std::string& key,
                                   std::function<void(const key_owner&)> what) {
  const auto tell = std::make_shared<const std::function<void(const key_owner&)>>(std::move(what));
  std::unique_lock lock(mutex_);
  const auto calls = compare_owner(keys_.emplace_back(watched_key{key, {}, tell}));
  lock.unlock();
  run_waiting(calls);
}

std::size_t cluster_side::compare_owner(watched_key& of) {
  const term now = term_of(of.key);
  const term before = std::exchange(of.last, now);
  const bool is_same = now.owner.node == before.owner.node && now.owner.here == before.owner.here;
  if (is_same && now.life <= before.life) return 0;
  const auto add = [&](const key_owner& owner) {
    waiting_.emplace_back([tell = of.tell, owner] { (*tell)(owner); });
  };
  // Others have suspected this node, so one of them may have owned the key in between.
  if (is_same) add({});
  add(now.owner);
  return is_same ? 2 : 1;
}

void cluster_side::tell_owners() {
  std::unique_lock lock(mutex_);
  std::size_t calls = 0;
  for (watched_key& each : keys_) calls += compare_owner(each);
  lock.unlock();
  run_waiting(calls);
}

template <class T>
void cluster_side::tell_all(const std::vector<handler<T>>& handlers, const T& what) {
  std::unique_lock lock(mutex_);
  for (const auto& each : handlers) waiting_.emplace_back([each, what] { (*each)(what); });
  const std::size_t calls = handlers.size();
  lock.unlock();
  run_waiting(calls);
}

void cluster_side::tell(const member& changed) {
  tell_all(handlers_, changed);
}

void cluster_side::tell(const gap& what) {
  tell_all(gap_handlers_, what);
}

/// The lane may run calls that were scheduled together in any order, so each runs the oldest one.
void cluster_side::run_waiting(std::size_t calls) {
  for (std::size_t i = 0; i < calls; ++i) {
    call_([self = shared_from_this()] { self->run_next(); });
  }
}

void cluster_side::run_next() {
  std::function<void()> next;
  {
    const std::lock_guard lock(mutex_);
    next = std::move(waiting_.front());
    waiting_.pop_front();
  }
  next();
}

}  // namespace detail
}  // namespace gossamer
