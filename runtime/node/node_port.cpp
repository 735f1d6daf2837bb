#include "runtime/node/node_port.hpp"

#include "runtime/lanes/source_pause.hpp"
#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <type_traits>
#include <utility>

namespace gossamer::node {

using cluster::message;
using cluster::priority;
using directory::joiner;
using directory::room_key;

namespace {

using cluster::after_scope;
/// Such a message is worth a wake-up, and many of them would fill the queue within one turn.
constexpr std::size_t urgent_message_bytes = 16U << 10U;

/// Calls a handler once on the first lane, because the service lane may not call the application.
/// If it is destroyed before, the handler gets an incomplete outcome. So a request ends wherever it
/// is dropped.
template <class Outcome>
class pending_handler {
 public:
  pending_handler(std::shared_ptr<lane> first, std::function<void(Outcome)> done)
      : first_(std::move(first)), done_(std::move(done)) {}
  pending_handler(const pending_handler&) = delete;
  pending_handler& operator=(const pending_handler&) = delete;
  ~pending_handler() {
    if (!done_) return;
    Outcome none;
    if constexpr (requires { none.complete; }) none.complete = false;
    call(std::move(none));
  }

  void call(Outcome outcome) {
    (void)first_->post([done = std::exchange(done_, nullptr), with = std::move(outcome)]() mutable {
      done(std::move(with));
    });
  }

 private:
  const std::shared_ptr<lane> first_;
  std::function<void(Outcome)> done_;
};

bool caller_has_joined() {
  return source_scope::current() != nullptr && source_scope::current()->has_joined_room;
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

node_port::node_port(lane_group& lanes, std::string scope, std::string_view label,
                     std::shared_ptr<node_signals> signals)
    : service_(lanes.service().shared_from_this()),
      first_(lanes.at(std::size_t{0}).shared_from_this()),
      scope_(std::move(scope)),
      virtual_time_(lanes.options().time),
      keys_(links::room_secret(label)),
      signals_(std::move(signals)),
      reports_(lanes.size()),
      backlogs_(
          *service_, [this](const node_id& to) { return node_->state().exchange().outgoing(to); },
          [this](const node_id& to, const message& m) {
            return transmit({&to, 1}, m, priority::control);
          }) {}

std::string node_port::scoped(std::string_view nsp) const {
  std::string all;
  all.reserve(scope_.size() + 1 + nsp.size());
  all += scope_;
  all += after_scope;
  all += nsp;
  return all;
}

bool node_port::push(command&& what, urgency how) {
  const handoff pushed = queue_.push(std::move(what));
  const bool ends_spacing = how != urgency::spaced && may_space_ && may_space_.exchange(false);
  if (pushed == handoff::first || ends_spacing) {
    (void)service_->post_after_turn([self = shared_from_this()] { self->run(); });
  } else {
    service_->wake_after_turn();
  }
  if (how == urgency::now) service_->wake_now();
  return pushed != handoff::closed;
}

template <class Outcome>
cluster::requester<Outcome> node_port::on_first_lane(std::function<void(Outcome)> done) const {
  const auto pending = std::make_shared<pending_handler<Outcome>>(first_, std::move(done));
  return {[pending](Outcome outcome) { pending->call(std::move(outcome)); }, this};
}

void node_port::socket_changed(std::string_view nsp, bool joined) {
  push(socket_change{keys_.nsp(scoped(nsp)), joined, time_on(virtual_time_.get())});
}

void node_port::room_changed(std::string_view nsp, std::optional<std::string_view> room,
                             directory::joiner who, bool joined) {
  const std::string name = scoped(nsp);
  const room_key key = room ? keys_.room(name, *room) : room_key{keys_.nsp(name), {}};
  if (auto* const source = source_scope::current())
    source->has_joined_room |= joined && who == joiner::members;
  push(interest{key, who, joined});
}

cluster::adapter::count node_port::read(std::uint64_t key,
                                        std::optional<cluster::room_watched> room) {
  auto found = counts_.get(key, room);
  if (found != nullptr) push(count_watch{key, std::move(room)});
  return found;
}

cluster::adapter::count node_port::sockets_elsewhere(std::string_view nsp) {
  return read(keys_.nsp(scoped(nsp)), std::nullopt);
}

cluster::adapter::count node_port::watch(std::string_view nsp, std::string_view room) {
  std::string name = scoped(nsp);
  const auto key = keys_.room(name, room).hash;
  return read(key, cluster::room_watched{std::move(name), std::string(room)});
}

void node_port::when_published(published_handler done) {
  push(publication{on_first_lane(std::move(done))});
}

// The node reads `published_alone_at_` after it has cleared `alone_`. So either it sees the time
// stored here, or the second read of `alone_` is false and the caller sends its message. The time
// is rounded up, so that lanes seldom write it.
bool node_port::publishes_alone() noexcept {
  if (!alone_) return false;
  const time_point now = time_on(virtual_time_.get());
  if (published_alone_at_.load() < now) published_alone_at_ = std::chrono::ceil<milliseconds>(now);
  return alone_;
}

error_code node_port::send(message what, priority how) {
  if (std::string* const nsp = scoped_name_of(what)) *nsp = scoped(*nsp);
  const std::size_t size = data_bytes_of(what);
  if (!signals_->pressure.admit(size, how)) {
    return how == priority::optional ? cluster::errc::dropped : cluster::errc::link_full;
  }
  const bool is_event = std::holds_alternative<cluster::broadcast>(what);
  const urgency when = size >= urgent_message_bytes ? urgency::now
                       : is_event                   ? urgency::spaced
                                                    : urgency::after_turn;
  if (push(outgoing_message{std::move(what), how, size}, when)) return {};
  signals_->pressure.withdraw(size);
  return cluster::errc::unknown_peer;
}

error_code node_port::ask(message what, duration timeout, outcome_handler done) {
  if (std::string* const nsp = scoped_name_of(what)) *nsp = scoped(*nsp);
  push(request{std::move(what), timeout, on_first_lane(std::move(done)), caller_has_joined()});
  return {};
}

error_code node_port::ask(cluster::broadcast_ack what, acks_handler done) {
  what.image.nsp = scoped(what.image.nsp);
  const std::size_t size = sizeof what + what.image.size_bytes();
  if (!signals_->pressure.admit(size, priority::data)) return cluster::errc::link_full;
  if (!push(request_with_acks{std::move(what), on_first_lane(std::move(done)), size,
                              caller_has_joined()})) {
    signals_->pressure.withdraw(size);
  }
  return {};
}

void node_port::send_to(const node_id& to, message what) {
  if (std::string* const name = scoped_name_of(what)) *name = scoped(*name);
  if (auto* const query = std::get_if<cluster::cursor_query>(&what)) {
    query->room_keys = {keys_.nsp(query->nsp)};
    for (const auto& room : query->rooms)
      query->room_keys.push_back(keys_.room(query->nsp, room).hash);
  }
  if (is_for_sessions(what)) backlogs_.count_as_waiting(to, stream_backlog::bytes_of(what));
  push(reply{to, std::move(what)});
}

void node_port::handled(const cluster::receipt& of, cluster::lane_set by) {
  if (std::has_single_bit(by)) return reports_.add(lane_index(std::countr_zero(by)), of);
  if (!reports_.add_whole(of)) return;
  (void)service_->post([self = shared_from_this()] { self->collect_reports(); });
}

void node_port::set_receiver(adapter::receiver* to) {
  {
    const std::lock_guard lock(receiving_);
    receiver_ = to;
  }
  if (to == nullptr) push(server_ends{});
}

void node_port::set_sessions(session_channel::receiver* to) {
  const std::lock_guard lock(receiving_);
  sessions_ = to;
}

std::size_t node_port::backlog_for(const node_id& to) const {
  return backlogs_.session_bytes(to);
}

void node_port::session_changed(std::string_view group, std::string_view id, bool opened) {
  room_changed(group, id, joiner::members, opened);
}

void node_port::seek(std::string_view nsp, std::string_view room, std::uint64_t number) {
  push(search{keys_.room(scoped(nsp), room), number});
}

void node_port::serve(std::string_view name, const std::shared_ptr<cluster::service>& what) {
  push(service_change{scoped(name), what});
}

void node_port::set_leaving(std::string_view name) {
  push(service_change{scoped(name), nullptr});
}

void node_port::send(std::string_view name, const node_id& to, bytes payload) {
  push(service_message{scoped(name), to, std::move(payload)});
}

bool node_port::serves(std::string_view scoped_nsp) const {
  return scoped_nsp.starts_with(scope_) &&
         scoped_nsp.substr(scope_.size()).starts_with(after_scope);
}

// -- on the service lane --------------------------------------------------------------------------

// What a port does on the service lane: executes commands, and delivers messages.

void node_port::open(cluster_node& node) {
  node_ = &node;
  published_alone_at_ = time_point::min();  // The server was in no cluster yet.
  run();
}

void node_port::close() {
  queue_.close();
  // What was said before the end is sent, e.g. that a session is unknown.
  while (node_ != nullptr && (next_ < commands_.size() || take_commands())) {
    execute_until(commands_.size());
  }
  execute_deferred();
  queue_.take(commands_);
  commands_.clear();
  next_ = 0;
  collect_reports();
  if (node_ != nullptr) node_->core().abandon(this);
  end_services();
  node_ = nullptr;
  lane::cancel(*this);
}

bool node_port::is_idle() const {
  return queue_.is_idle() && !backlogs_.has_waiting() && !awaits_join();
}

void node_port::follow_node() {
  const bool is_alone = node_->state().is_alone();
  if (alone_ != is_alone) alone_ = is_alone;  // All lanes read it, so it is seldom written.
  if (!awaits_join() || node_->state().is_joining()) return;
  (void)service_->post([self = shared_from_this()] { self->execute_deferred(); });
}

void node_port::lose(const node_id& who) {
  backlogs_.drop(who);
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->lost(who);
}

void node_port::report(const gap& what) {
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) receiver_->missed(what);
}

std::string node_port::name_of(const node_id& who) const {
  return node_ == nullptr ? who.text() : node_->state().name_of(who);
}

std::vector<node_id> node_port::nodes_with(std::string_view nsp, std::string_view room) {
  if (node_ == nullptr) return {};
  const room_key key = keys_.room(scoped(nsp), room);
  return node_->core().interested(service_->now(), {&key, 1});
}

time_point node_port::to_local(const node_id& of, time_point remote) const {
  if (node_ == nullptr) return {};
  return node_->state().exchange().to_local(of, remote, service_->now());
}

void node_port::notice_pause() {
  if (node_ != nullptr && service_->now() > signals_->pause_deadline.load())
    node_->core().notice_pause(service_->now());
}

std::shared_ptr<const std::atomic<time_point>> node_port::pause_deadline() const {
  return {signals_, &signals_->pause_deadline};
}

void node_port::collect_reports() {
  if (node_ == nullptr) return;
  reports_.collect(
      [this](const auto& of, lane_index by) {
        node_->core().exchange().consumed_through(of.from, of.place, by, service_->now());
      },
      [this](const auto& of) {
        node_->handled(of);
        unhandled_ -= of.count;
      });
}

void node_port::deliver(const cluster::receipt& of, message&& what) {
  if (std::string* const nsp = scoped_name_of(what)) nsp->erase(0, scope_.size() + 1);
  if (const auto* const room = std::get_if<cluster::room_watched>(&what)) {
    watching_.hear(*room, service_->now());
    arm_timer();
    if (node_ != nullptr) node_->handled(of);
    return;
  }
  if (const auto* const asked = std::get_if<cluster::broadcast_ack>(&what))
    backlogs_.set_deadline(of.from, asked->request, service_->now() + asked->timeout);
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
  if (receiver_ != nullptr) {
    if (unhandled_++ == 0) arm_timer();
    receiver_->receive(of, std::move(what));
  } else if (node_ != nullptr) {
    node_->core().decline(service_->now(), of, what);
  }
}

void node_port::deliver(std::span<cluster::arrived_message> events) {
  for (auto& one : events) scoped_name_of(one.what)->erase(0, scope_.size() + 1);
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) {
    if (std::exchange(unhandled_, unhandled_ + events.size()) == 0) arm_timer();
    receiver_->receive_events(events);
  } else if (node_ != nullptr) {
    for (const auto& one : events) node_->handled(cluster::receipt_of(one));
  }
}

cluster::lane_set node_port::assign(const cluster::receipt& of, cluster::lane_set to,
                                    priority how) {
  return node_ == nullptr ? to
                          : node_->core().exchange().assign(of.from, of.place, to, how,
                                                            service_->now(), of.count);
}

/// Interest comes first, because all of it must be published before the messages. It does no harm
/// that some of it is younger than they are.
bool node_port::take_commands() {
  if (signals_->write_interval != duration::zero()) may_space_ = true;
  queue_.take(commands_);
  next_ = 0;
  for (const command& each : commands_) {
    if (const auto* p = std::get_if<socket_change>(&each)) execute(*p);
    if (const auto* i = std::get_if<interest>(&each)) execute(*i);
  }
  node_->core().publish_interest(service_->now());
  return !commands_.empty();
}

bool node_port::must_defer(const command& what) const {
  if (!awaits_join() && !node_->state().is_joining()) return false;
  // Volatile events and barriers only keep their place among the others.
  if (const auto* const o = std::get_if<outgoing_message>(&what)) {
    return awaits_join() || retention_of(o->what) == cluster::retention::held;
  }
  if (const auto* const r = std::get_if<reply>(&what)) {
    return awaits_join() && std::holds_alternative<cluster::barrier>(r->what);
  }
  return std::holds_alternative<request>(what) || std::holds_alternative<request_with_acks>(what) ||
         std::holds_alternative<publication>(what);
}

void node_port::execute_deferred() {
  for (command& each : std::exchange(deferred_, {})) execute_in_order(each);
}

void node_port::execute_in_order(command& what) {
  std::visit(
      [this]<class Kind>(Kind& one) {
        constexpr bool is_interest =
            std::is_same_v<Kind, socket_change> || std::is_same_v<Kind, interest>;
        if constexpr (!is_interest) execute(one);
      },
      what);
}

void node_port::execute_until(std::size_t end) {
  for (; next_ < end; ++next_) {
    if (must_defer(commands_[next_])) {
      deferred_.push_back(std::move(commands_[next_]));
    } else {
      execute_in_order(commands_[next_]);
    }
  }
  backlogs_.send_all();
  if (backlogs_.has_waiting()) arm_timer();
}

/// A part of the commands in each turn, because the node has other work.
void node_port::run() {
  if (node_ == nullptr) return;  // `open` calls it
  if (next_ < commands_.size() || take_commands()) {
    execute_until(std::min(commands_.size(), next_ + commands_per_turn));
  }
  const bool has_rest = next_ < commands_.size();
  if (!has_rest) {
    commands_.clear();  // frees their events
    next_ = 0;
  }
  if (!has_rest && std::exchange(has_executed_event_, false) && may_space_)
    return run_after_interval();
  if (!queue_.runs_again(has_rest)) return;
  (void)service_->post([self = shared_from_this()] { self->run(); });
}

/// Meanwhile the queue counts as scheduled, so an event wakes nobody.
void node_port::run_after_interval() {
  if (std::exchange(awaits_interval_, true)) return;
  service_->call_at(service_->now() + signals_->write_interval, [self = shared_from_this()] {
    self->awaits_interval_ = false;
    self->run();
  });
}

void node_port::execute(const socket_change& p) {
  node_->core().change_interest(service_->now(), {p.nsp, {}}, joiner::members, p.joined);
  change_count(p.nsp, p.joined ? 1 : -1, std::max(service_->now() - p.at, duration::zero()));
  if (p.joined) node_->core().gaps().client_arrived(service_->now());
}

void node_port::execute(const interest& i) {
  node_->core().change_interest(service_->now(), i.room, i.who, i.joined);
}

std::vector<room_key> node_port::keys_of(std::string_view nsp,
                                         const std::vector<std::string>& rooms) const {
  if (rooms.empty()) return {{keys_.nsp(nsp), {}}};
  std::vector<room_key> keys;
  keys.reserve(rooms.size());
  for (const std::string& room : rooms) keys.push_back(keys_.room(nsp, room));
  return keys;
}

std::vector<node_port::routing_reason> node_port::explain(
    std::string_view nsp, const std::vector<std::string>& rooms) const {
  std::vector<routing_reason> all;
  if (node_ == nullptr) return all;
  const auto keys = keys_of(scoped(nsp), rooms);
  for (const auto* m : node_->state().swim().live()) {
    all.push_back({m->record.name, node_->state().directory().why(m->record.id, keys)});
  }
  return all;
}

std::vector<room_key> node_port::keys_of(message& m) const {
  const cluster::selection* const which = selection_of(m);
  return which == nullptr ? std::vector<room_key>() : keys_of(*scoped_name_of(m), which->rooms);
}

void node_port::execute(publication& p) {
  if (!has_ended_) node_->core().when_published(service_->now(), std::move(p.by));
}

void node_port::execute(server_ends) {
  has_ended_ = true;
  std::erase_if(deferred_, [](const command& one) {
    return std::holds_alternative<request>(one) || std::holds_alternative<publication>(one);
  });
  for (command& each : deferred_) {
    if (auto* const r = std::get_if<request_with_acks>(&each)) r->by = {};
  }
  node_->core().abandon(this);
  end_services();
}

void node_port::execute(service_change& s) {
  if (has_ended_) return;
  if (s.added == nullptr) return node_->core().services().set_leaving(s.name);
  node_->core().services().add(s.name, std::move(s.added));
  services_.push_back(std::move(s.name));
}

void node_port::execute(const service_message& m) {
  // The receiver may ask for a barrier, which is right only if it knows this node's rooms.
  node_->core().flush_interest(service_->now());
  node_->core().services().send(m.name, m.to, m.payload);
}

void node_port::log_unsent(error_code why) {
  if (!log_limiter_.allows("size", service_->now())) return;
  service_->log().warn("cluster: a message was not sent to other nodes: {}", why.message());
}

bool node_port::transmit(std::span<const node_id> to, const message& m, priority how) {
  const error_code unsent = node_->core().send(service_->now(), to, m, how);
  if (unsent) log_unsent(unsent);
  return !unsent;
}

void node_port::change_count(std::uint64_t key, std::int32_t by, duration age) {
  node_core& core = node_->core();
  core.execute(service_->now(), core.directory().adjust(service_->now(), key, by, age));
}

void node_port::end_services() {
  for (const auto& name : std::exchange(services_, {})) node_->core().services().remove(name);
}

void node_port::execute(const count_watch& r) {
  counts_.set(r.key, node_->state().directory().count_elsewhere(r.key));
  if (!r.room) return;
  transmit(node_->state().others(), *r.room, priority::control);
  watching_.announced(service_->now());
  arm_timer();
}

void node_port::execute(const search& s) {
  auto nodes = node_->core().interested(service_->now(), {&s.room, 1});
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->found(s.number, std::move(nodes));
}

void node_port::execute(outgoing_message& o) {
  signals_->pressure.passed_on(o.admitted_bytes);
  has_executed_event_ |= std::holds_alternative<cluster::broadcast>(o.what);
  node_core& core = node_->core();
  const time_point now = service_->now();
  std::vector<std::uint64_t> removed;
  if (const auto* const which = removal_selection_of(o.what)) {
    for (const room_key& key : keys_of(*scoped_name_of(o.what), which->rooms))
      removed.push_back(key.hash);
  }
  const auto to = core.publish(now, keys_of(o.what), o.what, o.how, removed);
  if (!to) return log_unsent(to.error());
  const auto* const joining = std::get_if<cluster::sockets_join>(&o.what);
  if (joining == nullptr || to->empty()) return;
  core.execute(now, core.directory().expect(now, *to, keys_of(joining->nsp, joining->rooms)));
}

void node_port::execute(request& r) {
  if (has_ended_) return;
  // A confirmation concerns only the nodes that have got the commands.
  const auto* const count = std::get_if<cluster::count_sockets>(&r.what);
  const std::vector<node_id> of =
      count != nullptr && count->only_confirms()
          ? node_->core().interested(service_->now(), keys_of(r.what))
          : node_->core().to_ask(service_->now(), keys_of(r.what), r.follows_join);
  (void)node_->core().exchange().request(of, std::move(r.what), r.timeout, service_->now(),
                                         std::move(r.by));
}

void node_port::execute(request_with_acks& r) {
  signals_->pressure.passed_on(r.admitted_bytes);
  if (has_ended_) return;
  const std::vector<node_id> to = node_->core().to_ask(
      service_->now(), keys_of(r.what.image.nsp, r.what.to.rooms), r.follows_join);
  (void)node_->core().exchange().request_acks(to, std::move(r.what), service_->now(),
                                              std::move(r.by));
}

void node_port::execute(reply& r) {
  // The answers to these are right only if their sender knows this node's rooms. And who has found
  // sockets may emit to their rooms next.
  if (std::holds_alternative<cluster::barrier_request>(r.what) ||
      std::holds_alternative<cluster::sockets_found>(r.what) ||
      std::holds_alternative<cluster::cursor_query>(r.what)) {
    node_->core().flush_interest(service_->now());
  }
  if (auto* const own = std::get_if<cluster::barrier>(&r.what))
    own->serial = node_->core().gaps().serial();
  if (r.to == node_->self().id) {
    if (const auto* const query = std::get_if<cluster::cursor_query>(&r.what))
      r.what = node_->core().gaps().answer(r.to, *query);
    if (is_for_sessions(r.what)) backlogs_.count_as_sent(r.to, stream_backlog::bytes_of(r.what));
    return deliver({r.to, {}}, std::move(r.what));
  }
  if (is_for_sessions(r.what)) return backlogs_.queue_for_session(r.to, std::move(r.what));
  if (is_answer_with_data(r.what)) return backlogs_.queue_answer(r.to, std::move(r.what));
  const bool is_paced = std::holds_alternative<cluster::barrier_request>(r.what) ||
                        std::holds_alternative<cluster::barrier>(r.what);
  if (!transmit({&r.to, 1}, r.what, is_paced ? priority::paced : priority::control))
    backlogs_.refuse(r.to, r.what);
}

// -- watched rooms --------------------------------------------------------------------------------

void node_port::tell_watched(std::span<const node_id> whom) {
  for (const auto& room : watching_.own_rooms()) transmit(whom, room, priority::control);
}

std::size_t node_port::size_of(std::string_view nsp, std::string_view room) {
  const std::lock_guard lock(receiving_);
  return receiver_ == nullptr ? 0 : receiver_->room_size(nsp, room);
}

void node_port::poll(time_point now) {
  collect_reports();
  backlogs_.send_all();
  if (watching_.must_repeat(now)) {
    tell_watched(node_->state().others());
    watching_.repeated(now);
  }
  const auto changes = watching_.compare(
      now, [this](const auto& nsp, const auto& room) { return size_of(nsp, room); });
  for (const auto& one : changes) {
    change_count(keys_.room(scoped(one.nsp), one.room).hash, one.by,
                 cluster::watched_rooms::interval);
  }
  arm_timer();
}

void node_port::arm_timer() {
  const auto retry = backlogs_.has_waiting() || unhandled_ != 0 ? service_->now() + poll_interval
                                                                : time_point::max();
  const auto due = std::min(watching_.wake(service_->now()), retry);
  // A timer that is set again and again must not move away.
  if (due < (armed() ? due_ : time_point::max())) service_->arm(*this, due_ = due);
}

}  // namespace gossamer::node
