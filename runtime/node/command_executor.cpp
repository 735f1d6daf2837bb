// Applies a server's queued calls to its node: finds the target nodes of each event or request from
// its rooms, and hands it to the links.
#include "runtime/node/command_executor.hpp"

#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

void command_executor::close() {
  if (node_ != nullptr) withdraw();
  node_ = nullptr;
}

void command_executor::end_server() {
  has_ended_ = true;
  withdraw();
}

void command_executor::withdraw() {
  node_->core().abandon(this);
  for (const auto& name : std::exchange(services_, {})) node_->core().services().remove(name);
}

void command_executor::execute(const commands::socket_change& change) {
  node_->core().change_interest(service_.now(), {change.nsp, {}}, directory::joiner::members,
                                change.joined);
  change_count(change.nsp, change.joined ? 1 : -1,
               std::max(service_.now() - change.changed_at, duration::zero()),
               directory::count_readers::prompt);
  if (change.joined) node_->core().gaps().client_arrived(service_.now());
}

void command_executor::execute(const commands::room_change& change) {
  node_->core().change_interest(service_.now(), change.room, change.kind, change.joined);
}

void command_executor::execute(commands::publication_wait& waiter) {
  if (has_ended_) return;
  if (waiter.rooms.empty())
    return node_->core().when_published(service_.now(), std::move(waiter.caller));
  node_->core().when_joined(service_.now(), waiter.rooms, std::move(waiter.caller));
}

void command_executor::execute(commands::outgoing_message& outgoing) {
  pressure_.passed_on(outgoing.admitted_bytes);
  // A published message would be a gap for the members that this node has yet to meet.
  if (outgoing.known_receiver && node_->state().is_joining())
    return (void)transmit({&*outgoing.known_receiver, 1}, outgoing.content, outgoing.priority);
  node_core& core = node_->core();
  const time_point now = service_.now();
  std::vector<std::uint64_t> removed;
  if (const auto* const selection = removal_selection_of(outgoing.content)) {
    for (const directory::room_key& key :
         scope_.keys_of(*scoped_name_of(outgoing.content), selection->rooms))
      removed.push_back(key.hash);
  }
  const auto targets = core.publish(now, scope_.keys_of(outgoing.content), outgoing.content,
                                    outgoing.priority, removed);
  if (!targets) return log_unsent(targets.error());
  const auto* const joining = std::get_if<cluster::sockets_join>(&outgoing.content);
  if (joining == nullptr || targets->empty()) return;
  core.execute(
      now, core.directory().expect(now, *targets, scope_.keys_of(joining->nsp, joining->rooms)));
}

// The node may call a requester after the executor has ended, so the callback does not refer to it.
template <class Outcome>
cluster::requester<Outcome> command_executor::logging_limits(cluster::requester<Outcome> caller) {
  caller.done = [&service = service_, limiter = log_limiter_,
                 done = std::move(caller.done)](Outcome outcome) {
    if (outcome.limit && limiter->allows(outcome.limit.message(), service.now()))
      service.log().warn("cluster: a request has reached a limit: {}", outcome.limit.message());
    if (done) done(std::move(outcome));
  };
  return caller;
}

void command_executor::execute(commands::request& query) {
  if (has_ended_) return;
  // A count that only confirms earlier commands goes only to the nodes that have got those
  // commands.
  const auto* const count = std::get_if<cluster::count_sockets>(&query.content);
  std::vector<node_id> targets =
      count != nullptr && count->only_confirms()
          ? node_->core().interested(service_.now(), scope_.keys_of(query.content),
                                     {.is_request = true})
          : node_->core().to_ask(service_.now(), scope_.keys_of(query.content), query.follows_join);
  node_->core().add_unlikely(targets);
  (void)node_->core().exchange().request(targets, std::move(query.content), query.timeout,
                                         service_.now(), logging_limits(std::move(query.caller)));
}

void command_executor::execute(commands::request_with_acks& query) {
  pressure_.passed_on(query.admitted_bytes);
  if (has_ended_) return;
  std::vector<node_id> targets = node_->core().to_ask(
      service_.now(), scope_.keys_of(query.content.image.nsp, query.content.to.rooms),
      query.follows_join);
  const std::size_t likely_count = targets.size();
  node_->core().add_unlikely(targets);
  (void)node_->core().exchange().request_acks(
      std::span(targets).first(likely_count), std::move(query.content), service_.now(),
      logging_limits(std::move(query.caller)), std::span(targets).subspan(likely_count));
}

void command_executor::execute(commands::service_change& change) {
  if (has_ended_) return;
  if (change.added == nullptr) return node_->core().services().set_leaving(change.name);
  node_->core().services().add(change.name, std::move(change.added));
  services_.push_back(std::move(change.name));
}

void command_executor::execute(const commands::service_message& outgoing) {
  // The receiver may react by moving sessions, for which it must know this node's current rooms.
  node_->core().flush_interest(service_.now());
  node_->core().services().send(outgoing.name, outgoing.target, outgoing.payload);
}

bool command_executor::transmit(std::span<const node_id> targets, const cluster::message& content,
                                cluster::priority urgency) {
  const error_code unsent = node_->core().send(service_.now(), targets, content, urgency);
  if (unsent) log_unsent(unsent);
  return !unsent;
}

void command_executor::change_count(std::uint64_t key, std::int32_t delta, duration age,
                                    directory::count_readers readers) {
  node_core& core = node_->core();
  core.execute(service_.now(), core.directory().adjust(service_.now(), key, delta, age, readers));
}

void command_executor::log_unsent(error_code error) {
  if (!log_limiter_->allows("size", service_.now())) return;
  service_.log().warn("cluster: a message was not sent to other nodes: {}", error.message());
}

}  // namespace gossamer::node
