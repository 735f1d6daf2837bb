// Queues a server's calls from any thread, runs them in order on the service lane, and hands the
// messages of other nodes to the server.
#include "runtime/node/node_port.hpp"

#include "runtime/lanes/source_pause.hpp"
#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/node/cluster_node.hpp"
#include "runtime/node/pending_handler.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace gossamer::node {

using cluster::message;
using cluster::priority;
using directory::joiner;
using directory::room_key;

namespace {

/// A message of this size wakes the service lane at once, because many such messages would fill the
/// queue within one turn.
constexpr std::size_t urgent_message_bytes = 16U << 10U;

/// Returns true if the handler that runs on this thread has joined a room.
bool caller_has_joined() {
  return source_scope::current() != nullptr && source_scope::current()->has_joined_room;
}

std::size_t data_bytes_of(const message& content) {
  return std::visit(
      [](const auto& body) {
        if constexpr (requires { body.image.size_bytes(); })
          return sizeof content + body.image.size_bytes();
        return sizeof content;
      },
      content);
}

}  // namespace

node_port::node_port(lane_group& lanes, std::string scope, std::string_view label,
                     std::shared_ptr<node_signals> signals)
    : service_(lanes.service().shared_from_this()),
      first_(lanes.at(std::size_t{0}).shared_from_this()),
      scope_(std::move(scope), links::room_secret(label)),
      virtual_time_(lanes.options().time),
      signals_(std::move(signals)),
      reports_(lanes.size()),
      backlogs_(
          *service_,
          [this](const node_id& target) { return node_->state().exchange().outgoing(target); },
          [this](const node_id& target, const message& content) {
            return executor_.transmit({&target, 1}, content, priority::control);
          }),
      executor_(*service_, scope_, signals_->pressure) {}

bool node_port::push(port_command&& command, wake_up wake) {
  const handoff pushed = queue_.push(std::move(command));
  const bool ends_spacing = wake != wake_up::spaced && may_space_ && may_space_.exchange(false);
  if (pushed == handoff::first || ends_spacing) {
    (void)service_->post_after_turn([self = shared_from_this()] { self->run(); });
  } else {
    service_->wake_after_turn();
  }
  if (wake == wake_up::now) service_->wake_now();
  return pushed != handoff::closed;
}

template <class Outcome>
cluster::requester<Outcome> node_port::on_first_lane(std::function<void(Outcome)> done) const {
  const auto pending = std::make_shared<pending_handler<Outcome>>(first_, std::move(done));
  return {[pending](Outcome outcome) { pending->call(std::move(outcome)); }, &executor_};
}

void node_port::socket_changed(std::string_view nsp, bool joined) {
  push(commands::socket_change{scope_.keys().nsp(scope_.scoped(nsp)), joined,
                               time_on(virtual_time_.get())});
}

void node_port::room_changed(std::string_view nsp, std::optional<std::string_view> room,
                             directory::joiner kind, bool joined) {
  const std::string name = scope_.scoped(nsp);
  const room_key key =
      room ? scope_.keys().room(name, *room) : room_key{scope_.keys().nsp(name), {}};
  if (auto* const source = source_scope::current())
    source->has_joined_room |= joined && kind == joiner::members;
  push(commands::room_change{key, kind, joined});
}

cluster::adapter::count node_port::track_count(std::uint64_t key,
                                               std::optional<cluster::room_watched> room) {
  auto counter = counts_.get(key, room);
  if (counter != nullptr) push(commands::count_watch{key, std::move(room)});
  return counter;
}

cluster::adapter::count node_port::sockets_elsewhere(std::string_view nsp) {
  return track_count(scope_.keys().nsp(scope_.scoped(nsp)), std::nullopt);
}

cluster::adapter::count node_port::watch(std::string_view nsp, std::string_view room) {
  std::string name = scope_.scoped(nsp);
  const auto key = scope_.keys().room(name, room).hash;
  return track_count(key, cluster::room_watched{std::move(name), std::string(room)});
}

void node_port::when_published(published_handler done) {
  push(commands::publication_wait{on_first_lane(std::move(done))});
}

void node_port::when_joined(std::string_view nsp, const std::vector<std::string>& rooms,
                            published_handler done) {
  const std::string name = scope_.scoped(nsp);
  std::vector<room_key> keys = scope_.keys_of(name, rooms);
  if (!rooms.empty()) keys.push_back({scope_.keys().nsp(name), {}});
  push(commands::publication_wait{on_first_lane(std::move(done)), std::move(keys)});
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

error_code node_port::send(message content, priority urgency,
                           const std::optional<node_id>& known_receiver) {
  scope_.add_to(content);
  const std::size_t size = data_bytes_of(content);
  if (!signals_->pressure.admit(size, urgency)) {
    return urgency == priority::optional ? cluster::errc::dropped : cluster::errc::link_full;
  }
  const bool is_event = std::holds_alternative<cluster::broadcast>(content);
  const wake_up wake = size >= urgent_message_bytes ? wake_up::now
                       : is_event                   ? wake_up::spaced
                                                    : wake_up::after_turn;
  if (push(commands::outgoing_message{std::move(content), urgency, size, known_receiver}, wake))
    return {};
  signals_->pressure.withdraw(size);
  return cluster::errc::unknown_peer;
}

error_code node_port::ask(message content, duration timeout, outcome_handler done,
                          const std::optional<node_id>& known_receiver) {
  scope_.add_to(content);
  push(commands::request{std::move(content), timeout, on_first_lane(std::move(done)),
                         caller_has_joined(), known_receiver.has_value()});
  return {};
}

error_code node_port::ask(cluster::broadcast_ack event, acks_handler done,
                          const std::optional<node_id>& known_receiver) {
  event.image.nsp = scope_.scoped(event.image.nsp);
  const std::size_t size = sizeof event + event.image.size_bytes();
  if (!signals_->pressure.admit(size, priority::data)) return cluster::errc::link_full;
  if (!push(commands::request_with_acks{std::move(event), on_first_lane(std::move(done)), size,
                                        caller_has_joined(), known_receiver.has_value()})) {
    signals_->pressure.withdraw(size);
  }
  return {};
}

void node_port::send_to(const node_id& target, message content) {
  scope_.add_to(content);
  if (auto* const query = std::get_if<cluster::cursor_query>(&content)) {
    query->room_keys = {scope_.keys().nsp(query->nsp)};
    for (const auto& room : query->rooms)
      query->room_keys.push_back(scope_.keys().room(query->nsp, room).hash);
  }
  if (is_for_sessions(content))
    backlogs_.count_as_waiting(target, stream_backlog::bytes_of(content));
  push(commands::direct_message{target, std::move(content)});
}

void node_port::handled(const cluster::receipt& receipt, cluster::lane_set lanes) {
  if (std::has_single_bit(lanes)) return reports_.add(lane_index(std::countr_zero(lanes)), receipt);
  // A message without receivers is finished here, and needs no further turn.
  if (service_->is_current() && node_ != nullptr) return finish(receipt);
  if (!reports_.add_finished(receipt)) return;
  (void)service_->post([self = shared_from_this()] { self->collect_reports(); });
}

void node_port::set_receiver(adapter::receiver* handler) {
  {
    const std::lock_guard lock(receiving_);
    receiver_ = handler;
  }
  if (handler == nullptr) push(commands::server_ends{});
}

void node_port::set_sessions(session_channel::receiver* handler) {
  const std::lock_guard lock(receiving_);
  sessions_ = handler;
}

std::size_t node_port::backlog_for(const node_id& target) const {
  return backlogs_.session_bytes(target);
}

void node_port::session_changed(std::string_view group, std::string_view id, bool opened) {
  room_changed(group, id, joiner::members, opened);
}

void node_port::seek(std::string_view nsp, std::string_view room, std::uint64_t number) {
  push(commands::session_search{scope_.keys().room(scope_.scoped(nsp), room), number});
}

void node_port::serve(std::string_view name, const std::shared_ptr<cluster::service>& service) {
  push(commands::service_change{scope_.scoped(name), service});
}

void node_port::set_leaving(std::string_view name) {
  push(commands::service_change{scope_.scoped(name), nullptr});
}

void node_port::send(std::string_view name, const node_id& target, bytes payload) {
  push(commands::service_message{scope_.scoped(name), target, std::move(payload)});
}

// -- on the service lane --------------------------------------------------------------------------

void node_port::open(cluster_node& node) {
  node_ = &node;
  executor_.open(node);
  published_alone_at_ = time_point::min();  // The server was in no cluster yet.
  run();
}

void node_port::close() {
  queue_.close();
  // Commands from before the end still run, such as the answer that a session is unknown.
  while (node_ != nullptr && (next_ < commands_.size() || take_commands())) {
    execute_until(commands_.size());
  }
  execute_deferred();
  queue_.take(commands_);
  commands_.clear();
  next_ = 0;
  collect_reports();
  executor_.close();
  node_ = nullptr;
  lane::cancel(*this);
}

bool node_port::is_idle() const {
  return queue_.is_idle() && !backlogs_.has_waiting() && !awaits_join();
}

void node_port::follow_node() {
  const bool is_alone = node_->state().is_alone();
  if (auto* const copy = alone_copy_.load(); copy != nullptr && *copy != is_alone) *copy = is_alone;
  if (alone_ != is_alone) alone_ = is_alone;  // All lanes read the flag, so it is seldom written.
  if (!awaits_join() || node_->state().is_joining()) return;
  (void)service_->post([self = shared_from_this()] { self->execute_deferred(); });
}

void node_port::lose(const node_id& peer_id) {
  backlogs_.drop(peer_id);
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->lost(peer_id);
}

void node_port::report(const gap& loss) {
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) receiver_->missed(loss);
}

void node_port::report_missed_removals() {
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) receiver_->missed_removals();
}

std::string node_port::name_of(const node_id& peer_id) const {
  return node_ == nullptr ? peer_id.text() : node_->state().name_of(peer_id);
}

std::vector<node_id> node_port::nodes_with(std::string_view nsp, std::string_view room) {
  if (node_ == nullptr) return {};
  const room_key key = scope_.keys().room(scope_.scoped(nsp), room);
  return node_->core().interested(service_->now(), {&key, 1}, {});
}

time_point node_port::to_local(const node_id& peer_id, time_point remote) const {
  if (node_ == nullptr) return {};
  return node_->state().exchange().to_local(peer_id, remote, service_->now());
}

void node_port::notice_pause() {
  if (node_ != nullptr && service_->now() >= signals_->pause_deadline.load())
    node_->core().notice_pause(service_->now());
}

std::shared_ptr<const std::atomic<time_point>> node_port::pause_deadline() const {
  return {signals_, &signals_->pause_deadline};
}

/// Tells the links which messages the lanes have handled, so that their senders may send more.
void node_port::collect_reports() {
  if (node_ == nullptr) return;
  reports_.collect(
      [this](const auto& receipt, lane_index reporter) {
        node_->core().exchange().consumed_through(receipt.from, receipt.place, reporter,
                                                  service_->now());
      },
      [this](const auto& receipt) { finish(receipt); });
}

void node_port::finish(const cluster::receipt& receipt) {
  node_->handled(receipt);
  unhandled_ -= receipt.count;
}

void node_port::deliver(const cluster::receipt& receipt, message&& content) {
  scope_.remove_from(content);
  if (const auto* const room = std::get_if<cluster::room_watched>(&content)) {
    watching_.hear(*room, service_->now());
    arm_timer();
    if (node_ != nullptr) node_->handled(receipt);
    return;
  }
  if (const auto* const event = std::get_if<cluster::broadcast_ack>(&content))
    backlogs_.set_deadline(receipt.from, event->request, service_->now() + event->timeout);
  const std::lock_guard lock(receiving_);
  if (is_for_sessions(content)) {
    if (sessions_ != nullptr) {
      sessions_->receive(receipt.from, std::move(content));
    } else if (auto denial = denial_of(content)) {
      send_to(receipt.from, std::move(*denial));
    }
    if (node_ != nullptr) node_->handled(receipt);
    return;
  }
  if (receiver_ != nullptr) {
    ++unhandled_;
    receiver_->receive(receipt, std::move(content));
    if (unhandled_ != 0) arm_timer();
  } else if (node_ != nullptr) {
    node_->core().decline(service_->now(), receipt, content);
  }
}

void node_port::deliver(std::span<cluster::arrived_message> events) {
  for (auto& event : events) scope_.remove_from(event.content);
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) {
    unhandled_ += events.size();
    receiver_->receive_events(events);
    if (unhandled_ != 0) arm_timer();
  } else if (node_ != nullptr) {
    for (const auto& event : events) node_->handled(cluster::receipt_of(event));
  }
}

cluster::lane_set node_port::assign(const cluster::receipt& receipt, cluster::lane_set lanes,
                                    priority urgency) {
  return node_ == nullptr
             ? lanes
             : node_->core().exchange().assign(receipt.from, receipt.place, lanes, urgency,
                                               service_->now(), receipt.count);
}

/// Takes the queued commands, and returns false if there are none. The changes of rooms run at
/// once, because they must be published before the messages. It does no harm that some changes
/// overtake older messages.
bool node_port::take_commands() {
  if (signals_->write_interval != duration::zero()) may_space_ = true;
  queue_.take(commands_);
  next_ = 0;
  for (const port_command& command : commands_) {
    if (const auto* change = std::get_if<commands::socket_change>(&command))
      executor_.execute(*change);
    if (const auto* change = std::get_if<commands::room_change>(&command))
      executor_.execute(*change);
  }
  node_->core().publish_interest(service_->now());
  return !commands_.empty();
}

void node_port::execute_deferred() {
  for (port_command& command : deferred_.take()) execute_in_order(command);
}

void node_port::execute_in_order(port_command& command) {
  std::visit([this](auto& body) { this->execute(body); }, command);
}

void node_port::execute_until(std::size_t end) {
  for (; next_ < end; ++next_) {
    if (deferred_.must_defer(commands_[next_], node_->state().is_joining())) {
      deferred_.push(std::move(commands_[next_]));
    } else {
      execute_in_order(commands_[next_]);
    }
  }
  backlogs_.send_all();
  if (backlogs_.has_waiting()) arm_timer();
}

/// Executes at most `commands_per_turn` commands, because the node has other work, and schedules
/// the next run.
void node_port::run() {
  if (node_ == nullptr) return;  // `open` will call this function again.
  if (next_ < commands_.size() || take_commands()) {
    execute_until(std::min(commands_.size(), next_ + commands_per_turn));
  }
  const bool has_rest = next_ < commands_.size();
  if (!has_rest) {
    commands_.clear();  // This frees the events in the commands.
    next_ = 0;
  }
  if (!has_rest && std::exchange(has_executed_event_, false) && may_space_)
    return run_after_interval();
  if (!queue_.runs_again(has_rest)) return;
  (void)service_->post([self = shared_from_this()] { self->run(); });
}

/// Runs again after `write_interval`. Meanwhile the queue counts as scheduled, so an event wakes
/// nobody.
void node_port::run_after_interval() {
  if (std::exchange(awaits_interval_, true)) return;
  service_->call_at(service_->now() + signals_->write_interval, [self = shared_from_this()] {
    self->awaits_interval_ = false;
    self->run();
  });
}

std::vector<node_port::routing_reason> node_port::explain(
    std::string_view nsp, const std::vector<std::string>& rooms) const {
  std::vector<routing_reason> reasons;
  if (node_ == nullptr) return reasons;
  const auto keys = scope_.keys_of(scope_.scoped(nsp), rooms);
  for (const auto* peer : node_->state().swim().live()) {
    using cause = directory::room_directory::cause;
    cause reason = node_->state().directory().why(peer->record.id, keys);
    if (reason == cause::none && node_->state().routing() == room_routing::unfiltered)
      reason = cause::unfiltered;
    reasons.push_back({peer->record.name, reason});
  }
  return reasons;
}

void node_port::execute(commands::server_ends) {
  deferred_.drop_callers();
  executor_.end_server();
}

// The application has asked for a room's size in the whole cluster. This stores the count that is
// known now. If the command has a message, it asks the peers to keep reporting their counts.
void node_port::execute(const commands::count_watch& count_request) {
  counts_.set(count_request.key, node_->state().directory().count_elsewhere(count_request.key));
  if (!count_request.room) return;
  executor_.transmit(node_->state().others(), *count_request.room, priority::control);
  watching_.announced(service_->now());
  arm_timer();
}

void node_port::execute(const commands::session_search& lookup) {
  auto nodes = node_->core().interested(service_->now(), {&lookup.room, 1}, {.is_request = true});
  const std::lock_guard lock(receiving_);
  if (sessions_ != nullptr) sessions_->found(lookup.number, std::move(nodes));
}

void node_port::execute(commands::outgoing_message& outgoing) {
  has_executed_event_ |= std::holds_alternative<cluster::broadcast>(outgoing.content);
  executor_.execute(outgoing);
}

void node_port::execute(commands::direct_message& direct) {
  // The target must know this node's rooms before it answers a barrier request or a cursor query.
  // It must also know them when it gets found sockets, because it may emit to their rooms next.
  if (std::holds_alternative<cluster::barrier_request>(direct.content) ||
      std::holds_alternative<cluster::sockets_found>(direct.content) ||
      std::holds_alternative<cluster::cursor_query>(direct.content)) {
    node_->core().flush_interest(service_->now());
  }
  if (auto* const barrier = std::get_if<cluster::barrier>(&direct.content))
    barrier->serial = node_->core().gaps().serial();
  if (direct.target == node_->self().id) {
    if (const auto* const query = std::get_if<cluster::cursor_query>(&direct.content))
      direct.content = node_->core().gaps().answer(direct.target, *query);
    if (is_for_sessions(direct.content))
      backlogs_.count_as_sent(direct.target, stream_backlog::bytes_of(direct.content));
    return deliver({direct.target, {}}, std::move(direct.content));
  }
  if (is_for_sessions(direct.content))
    return backlogs_.queue_for_session(direct.target, std::move(direct.content));
  // A refusal ends the wait for this node, so it must not overtake the acks of the same request.
  if (is_answer_with_data(direct.content) ||
      std::holds_alternative<cluster::request_refusal>(direct.content))
    return backlogs_.queue_answer(direct.target, std::move(direct.content));
  const bool is_paced = std::holds_alternative<cluster::barrier_request>(direct.content) ||
                        std::holds_alternative<cluster::barrier>(direct.content);
  if (!executor_.transmit({&direct.target, 1}, direct.content,
                          is_paced ? priority::paced : priority::control))
    backlogs_.refuse(direct.target, direct.content);
}

// -- watched rooms --------------------------------------------------------------------------------

void node_port::announce_watched_rooms(std::span<const node_id> targets) {
  for (const auto& room : watching_.own_rooms())
    executor_.transmit(targets, room, priority::control);
}

std::size_t node_port::size_of(std::string_view nsp, std::string_view room) {
  const std::lock_guard lock(receiving_);
  return receiver_ == nullptr ? 0 : receiver_->room_size(nsp, room);
}

void node_port::poll(time_point now) {
  collect_reports();
  backlogs_.send_all();
  if (watching_.must_repeat(now)) {
    announce_watched_rooms(node_->state().others());
    watching_.repeated(now);
  }
  const auto changes = watching_.compare(
      now, [this](const auto& nsp, const auto& room) { return size_of(nsp, room); });
  for (const auto& change : changes) {
    executor_.change_count(scope_.keys().room(scope_.scoped(change.nsp), change.room).hash,
                           change.delta, cluster::watched_rooms::interval,
                           directory::count_readers::all);
  }
  arm_timer();
}

void node_port::arm_timer() {
  const auto retry = backlogs_.has_waiting() || unhandled_ != 0 ? service_->now() + poll_interval
                                                                : time_point::max();
  const auto due = std::min(watching_.wake(service_->now()), retry);
  // The timer only moves to an earlier time, or frequent calls would keep it from ever firing.
  if (due >= (armed() ? due_ : time_point::max())) return;
  due_ = due;
  service_->arm(*this, due);
}

}  // namespace gossamer::node
