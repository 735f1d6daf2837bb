#include "runtime/node/node_port.hpp"

#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gossamer::links {

using cluster::message;
using cluster::priority;
using directory::joiner;
using directory::room_key;

namespace {

/// A scope has no blanks, so the first one ends it.
constexpr char after_scope = ' ';

template <class Outcome>
Outcome unanswered() {
  Outcome none;
  none.complete = false;
  return none;
}

std::size_t data_bytes_of(const message& m) {
  return std::visit(
      [](const auto& it) {
        if constexpr (requires { it.image.size_bytes(); }) return sizeof m + it.image.size_bytes();
        return sizeof m;
      },
      m);
}

}  // namespace

node_port::node_port(lane_group& lanes, std::string scope, std::string_view label)
    : service_(lanes.service().shared_from_this()),
      first_(lanes.at(std::size_t{0}).shared_from_this()),
      scope_(std::move(scope)),
      keys_(room_secret(label)) {}

std::string node_port::scoped(std::string_view nsp) const {
  std::string all;
  all.reserve(scope_.size() + 1 + nsp.size());
  all += scope_;
  all += after_scope;
  all += nsp;
  return all;
}

// -- on any thread --------------------------------------------------------------------------------

error_code node_port::push(order what, std::size_t data_bytes) {
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return cluster::errc::unknown_peer;
    if (data_bytes != 0 && waiting_bytes_ + data_bytes > queue_bytes_max) {
      return cluster::errc::link_full;
    }
    if (const auto* const r = std::get_if<reply>(&what); r != nullptr && is_for_sessions(r->what)) {
      backlog_bytes_[r->to] += stream_backlog::bytes_of(r->what);
    }
    waiting_.push_back(std::move(what));
    waiting_bytes_ += data_bytes;
    if (std::exchange(called_, true)) return {};
  }
  (void)service_->post([self = shared_from_this()] { self->run(); });
  return {};
}

void node_port::socket_changed(std::string_view nsp, bool joined) {
  (void)push(presence{keys_.nsp(scoped(nsp)), joined});
}

void node_port::room_changed(std::string_view nsp, std::optional<std::string_view> room,
                             directory::joiner who, bool joined) {
  const std::string name = scoped(nsp);
  const room_key key = room ? keys_.room(name, *room) : room_key{keys_.nsp(name), {}};
  (void)push(interest{key, who, joined});
}

cluster::port::count node_port::read(std::uint64_t key, std::optional<cluster::room_watched> room) {
  auto found = counts_.get(key, room);
  if (found != nullptr) (void)push(reading{key, std::move(room)});
  return found;
}

cluster::port::count node_port::sockets_elsewhere(std::string_view nsp) {
  return read(keys_.nsp(scoped(nsp)), std::nullopt);
}

cluster::port::count node_port::watch(std::string_view nsp, std::string_view room) {
  std::string name = scoped(nsp);
  const auto key = keys_.room(name, room).hash;
  return read(key, cluster::room_watched{std::move(name), std::string(room)});
}

void node_port::when_published(published_handler done) {
  const auto number = keep([done](found with) {
    const auto* const missing = std::get_if<std::vector<std::string>>(&with);
    done(missing == nullptr ? std::vector<std::string>() : *missing);
  });
  if (number == 0) return done({});
  if (push(publication{number})) finish(number, {});
}

error_code node_port::send(message what, priority how) {
  if (std::string* const nsp = scoped_name_of(what)) *nsp = scoped(*nsp);
  const std::size_t data_bytes = how == priority::control ? 0 : data_bytes_of(what);
  return push(outgoing{std::move(what), how}, data_bytes);
}

error_code node_port::ask(message asked, duration timeout, outcome_handler done) {
  if (std::string* const nsp = scoped_name_of(asked)) *nsp = scoped(*nsp);
  const auto number = keep([done = std::move(done)](found with) {
    auto* const outcome = std::get_if<cluster::request_outcome>(&with);
    done(outcome == nullptr ? unanswered<cluster::request_outcome>() : std::move(*outcome));
  });
  if (number == 0) return cluster::errc::unknown_peer;
  const error_code failed = push(question{std::move(asked), timeout, number});
  if (failed) forget(number);
  return failed;
}

error_code node_port::ask(cluster::broadcast_ack asked, acks_handler done) {
  asked.image.nsp = scoped(asked.image.nsp);
  const std::size_t data_bytes = sizeof asked + asked.image.size_bytes();
  const auto number = keep([done = std::move(done)](found with) {
    auto* const outcome = std::get_if<cluster::ack_outcome>(&with);
    done(outcome == nullptr ? unanswered<cluster::ack_outcome>() : std::move(*outcome));
  });
  if (number == 0) return cluster::errc::unknown_peer;
  const error_code failed = push(question_with_acks{std::move(asked), number}, data_bytes);
  if (failed) forget(number);
  return failed;
}

void node_port::send_to(const node_id& to, message what) {
  if (std::string* const name = scoped_name_of(what)) *name = scoped(*name);
  (void)push(reply{to, std::move(what)});
}

void node_port::handled(const cluster::receipt& of, cluster::lane_set by) {
  (void)push(done{of, by});
}

void node_port::set_receiver(receiver* to) {
  {
    const std::lock_guard lock(receiving_);
    receiver_ = to;
  }
  if (to == nullptr) end_questions();
}

void node_port::set_sessions(session_receiver* to) {
  const std::lock_guard lock(receiving_);
  sessions_ = to;
}

std::size_t node_port::backlog_for(const node_id& to) const {
  const std::lock_guard lock(mutex_);
  const auto found = backlog_bytes_.find(to);
  return found == backlog_bytes_.end() ? 0 : found->second;
}

void node_port::seek(std::string_view nsp, std::string_view room, std::uint64_t question) {
  (void)push(search{keys_.room(scoped(nsp), room), question});
}

void node_port::lose(const node_id& who) {
  drop_backlog(who);
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->lost(who);
}

// -- questions ------------------------------------------------------------------------------------

std::uint64_t node_port::keep(handler what) {
  const std::lock_guard lock(asking_);
  if (ended_) return 0;
  questions_.emplace(++last_question_, std::move(what));
  return last_question_;
}

void node_port::forget(std::uint64_t number) {
  const std::lock_guard lock(asking_);
  questions_.erase(number);
}

void node_port::finish(std::uint64_t number, found with) {
  std::unique_lock lock(asking_);
  auto open = questions_.extract(number);
  lock.unlock();
  if (open.empty()) return;
  // The service lane may not call the application.
  (void)first_->post([done = std::move(open.mapped()), with = std::move(with)]() mutable {
    done(std::move(with));
  });
}

void node_port::end_questions() {
  std::vector<std::uint64_t> open;
  {
    const std::lock_guard lock(asking_);
    ended_ = true;
    for (const auto& [number, done] : questions_) open.push_back(number);
  }
  for (const std::uint64_t number : open) finish(number, {});
}

bool node_port::serves(std::string_view scoped_nsp) const {
  return scoped_nsp.starts_with(scope_) &&
         scoped_nsp.substr(scope_.size()).starts_with(after_scope);
}

// -- on the service lane --------------------------------------------------------------------------

void node_port::open(cluster_node& node) {
  node_ = &node;
  run();
}

void node_port::close() {
  // What was said before the end is sent, e.g. that a session is unknown.
  while (node_ != nullptr && (next_ < orders_.size() || take_orders())) {
    carry_out_until(orders_.size());
  }
  node_ = nullptr;
  lane::cancel(*this);
  const std::lock_guard lock(mutex_);
  closed_ = true;
  waiting_.clear();
}

bool node_port::is_idle() const {
  const std::lock_guard lock(mutex_);
  return waiting_.empty() && next_ == orders_.size() && !has_backlog_;
}

void node_port::deliver(const cluster::receipt& of, message&& what) {
  if (std::string* const nsp = scoped_name_of(what)) nsp->erase(0, scope_.size() + 1);
  if (const auto* const room = std::get_if<cluster::room_watched>(&what)) {
    watched_.hear(*room, service_->now());
    arm_timer();
    return handled(of, ~cluster::lane_set{0});
  }
  const std::lock_guard lock(receiving_);
  if (is_for_sessions(what)) {
    if (sessions_ != nullptr) {
      sessions_->receive(of.from, std::move(what));
    } else if (auto no = denial_of(what)) {
      send_to(of.from, std::move(*no));
    }
    if (node_ != nullptr) node_->handled(of);
    return;
  }
  if (receiver_ != nullptr) return receiver_->receive(of, std::move(what));
  if (node_ != nullptr) node_->decline(of, what);
}

cluster::lane_set node_port::assign(const cluster::receipt& of, cluster::lane_set to,
                                    priority how) {
  return node_ == nullptr ? to : node_->assign(of, to, how);
}

/// Interest comes first, because all of it must be published before the messages. It does no harm
/// that some of it is younger than they are.
bool node_port::take_orders() {
  orders_.clear();
  next_ = 0;
  {
    const std::lock_guard lock(mutex_);
    orders_.swap(waiting_);
    waiting_bytes_ = 0;
  }
  for (const order& each : orders_) {
    if (const auto* p = std::get_if<presence>(&each)) carry_out(*p);
    if (const auto* i = std::get_if<interest>(&each)) carry_out(*i);
  }
  node_->publish_interest();
  return !orders_.empty();
}

void node_port::carry_out_until(std::size_t end) {
  for (; next_ < end; ++next_) {
    std::visit(
        [this](auto& one) {
          using kind = std::decay_t<decltype(one)>;
          constexpr bool is_interest =
              std::is_same_v<kind, presence> || std::is_same_v<kind, interest>;
          if constexpr (!is_interest) carry_out(one);
        },
        orders_[next_]);
  }
  send_backlogs();
  if (has_backlog_) arm_timer();
}

/// A part of the orders in each turn, because the node has other work.
void node_port::run() {
  if (node_ == nullptr || (next_ == orders_.size() && !take_orders())) return;
  carry_out_until(std::min(orders_.size(), next_ + orders_per_turn));
  {
    const std::lock_guard lock(mutex_);
    called_ = next_ < orders_.size() || !waiting_.empty();
    if (!called_) return;
  }
  (void)service_->post([self = shared_from_this()] { self->run(); });
}

void node_port::carry_out(const presence& p) {
  node_->change_interest({p.nsp, {}}, joiner::members, p.joined);
  node_->change_count(p.nsp, p.joined ? 1 : -1);
}

void node_port::carry_out(const interest& i) {
  node_->change_interest(i.room, i.who, i.joined);
}

std::vector<room_key> node_port::keys_of(std::string_view nsp,
                                         const std::vector<std::string>& rooms) const {
  if (rooms.empty()) return {{keys_.nsp(nsp), {}}};
  std::vector<room_key> keys;
  keys.reserve(rooms.size());
  for (const std::string& room : rooms) keys.push_back(keys_.room(nsp, room));
  return keys;
}

std::vector<node_port::explained> node_port::explain(std::string_view nsp,
                                                     const std::vector<std::string>& rooms) const {
  std::vector<explained> all;
  if (node_ == nullptr) return all;
  const auto keys = keys_of(scoped(nsp), rooms);
  for (const auto* m : node_->membership().live()) {
    all.push_back({m->record.name, node_->why(m->record.id, keys)});
  }
  return all;
}

std::vector<node_id> node_port::targets(message& m) {
  const cluster::selection* const which = selection_of(m);
  if (which == nullptr) return node_->others();
  return node_->interested(keys_of(*scoped_name_of(m), which->rooms));
}

void node_port::carry_out(const publication& p) {
  node_->when_published([self = shared_from_this(), number = p.number](auto missing) {
    self->finish(number, std::move(missing));
  });
}

void node_port::carry_out(const reading& r) {
  counts_.set(r.key, node_->count_elsewhere(r.key));
  if (!r.room) return;
  node_->send(node_->others(), *r.room, priority::control);
  tell_watched_at_ =
      std::min(tell_watched_at_, service_->now() + cluster::watched_rooms::repeated_every);
  arm_timer();
}

void node_port::carry_out(const search& s) {
  auto nodes = node_->interested({&s.room, 1});
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->found(s.question, std::move(nodes));
}

void node_port::carry_out(outgoing& o) {
  const std::vector<node_id> to = targets(o.what);
  if (to.empty()) return;
  node_->send(to, o.what, o.how);
  if (const auto* joining = std::get_if<cluster::sockets_join>(&o.what)) {
    node_->expect(to, keys_of(joining->nsp, joining->rooms));
  }
}

void node_port::carry_out(question& q) {
  const std::vector<node_id> of = targets(q.what);
  const bool asked = node_->ask(of, std::move(q.what), q.timeout,
                                [self = shared_from_this(), number = q.number](auto outcome) {
                                  self->finish(number, std::move(outcome));
                                });
  if (!asked) finish(q.number, {});
}

void node_port::carry_out(question_with_acks& q) {
  const std::vector<node_id> to = node_->interested(keys_of(q.what.image.nsp, q.what.to.rooms));
  const bool asked = node_->ask(to, std::move(q.what),
                                [self = shared_from_this(), number = q.number](auto outcome) {
                                  self->finish(number, std::move(outcome));
                                });
  if (!asked) finish(q.number, {});
}

void node_port::carry_out(reply& r) {
  if (r.to == node_->self().id) {
    if (is_for_sessions(r.what)) count_as_sent(r.to, stream_backlog::bytes_of(r.what));
    return deliver({r.to, {}}, std::move(r.what));
  }
  if (is_for_sessions(r.what)) {
    has_backlog_ = true;
    return backlogs_[r.to].push(std::move(r.what));
  }
  if (node_->send({&r.to, 1}, r.what, priority::control)) return;
  const auto instead = refusal_of(r.what, "the answer is too large");
  if (instead) node_->send({&r.to, 1}, *instead, priority::control);
}

void node_port::send_backlogs() {
  if (!std::exchange(has_backlog_, false)) return;
  for (auto at = backlogs_.begin(); at != backlogs_.end();) {
    const node_id to = at->first;
    stream_backlog& rest = (at++)->second;
    if (rest.size_bytes() == 0) continue;
    const auto* const link = node_->link_to(to);
    if (link == nullptr) {
      drop_backlog(to);
      continue;
    }
    const auto send = [&](const message& next) {
      return node_->send(to, next, priority::control) != cluster::errc::link_full;
    };
    count_as_sent(to, rest.drain(*link, send));
    has_backlog_ = has_backlog_ || rest.size_bytes() != 0;
  }
}

void node_port::drop_backlog(const node_id& to) {
  if (const auto rest = backlogs_.extract(to)) count_as_sent(to, rest.mapped().size_bytes());
}

void node_port::count_as_sent(const node_id& to, std::size_t size_bytes) {
  const std::lock_guard lock(mutex_);
  if ((backlog_bytes_[to] -= size_bytes) == 0) backlog_bytes_.erase(to);
}

void node_port::carry_out(const done& d) {
  node_->handled(d.of, d.by);
}

// -- watched rooms --------------------------------------------------------------------------------

void node_port::tell_watched(std::span<const node_id> whom) {
  if (tell_watched_at_ == time_point::max()) return;
  for (const auto& room : counts_.rooms()) node_->send(whom, room, priority::control);
}

std::size_t node_port::size_of(std::string_view nsp, std::string_view room) {
  const std::lock_guard lock(receiving_);
  return receiver_ == nullptr ? 0 : receiver_->room_size(nsp, room);
}

void node_port::on_timer(time_point now) {
  send_backlogs();
  if (now >= tell_watched_at_) {
    tell_watched(node_->others());
    tell_watched_at_ =
        counts_.rooms().empty() ? time_point::max() : now + cluster::watched_rooms::repeated_every;
  }
  const auto changes = watched_.compare(
      now, [this](const auto& nsp, const auto& room) { return size_of(nsp, room); });
  for (const auto& one : changes) {
    node_->change_count(keys_.room(scoped(one.nsp), one.room).hash, one.by);
  }
  arm_timer();
}

void node_port::arm_timer() {
  const auto next =
      watched_.empty() ? time_point::max() : service_->now() + cluster::watched_rooms::interval;
  const auto retry = has_backlog_ ? service_->now() + backlog_interval : time_point::max();
  const auto due = std::min({next, tell_watched_at_, retry});
  // A timer that is set again and again must not move away.
  if (due < (armed() ? due_ : time_point::max())) service_->arm(*this, due_ = due);
}

}  // namespace gossamer::links
