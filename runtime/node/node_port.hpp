// One server's port to its node: a queue from the lanes to the service lane. It implements all
// three interfaces between a server and its cluster, so that their calls keep one order.
//
//     lanes -- commands, in order --> [ queue ] -- once per turn --> node_core
//
// A lane wakes the service lane at the end of its turn. With a `write_interval`, the events after
// one that has been executed wait for that interval, or for the next command that is no event.
//
// It works from its construction on. Before the node has started, the commands wait; after it has
// ended, they are dropped. While the node is joining, what the server publishes and asks waits too,
// but its answers and services do not.
//
// Runs on: any thread, except where marked.
// Limits: `backpressure` for data. Control messages and interest are always accepted. Answers take
// only a share of a link's queue, and become refusals if too many wait beside it.
#pragma once

#include "runtime/cluster/adapter.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/cluster/session_channel.hpp"
#include "runtime/directory/room_directory.hpp"
#include "runtime/lanes/handoff_queue.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/timer_wheel.hpp"
#include "runtime/node/command_executor.hpp"
#include "runtime/node/completion_reports.hpp"
#include "runtime/node/deferred_commands.hpp"
#include "runtime/node/port_backlogs.hpp"
#include "runtime/node/port_command.hpp"
#include "runtime/node/port_scope.hpp"
#include "runtime/node/remote_counts.hpp"
#include "runtime/node/room_watching.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::node {

class cluster_node;
struct node_signals;

class node_port final : public cluster::adapter,
                        public cluster::session_channel,
                        public cluster::service_channel,
                        private timer,
                        public std::enable_shared_from_this<node_port> {
 public:
  static constexpr std::size_t commands_per_turn = 1000;

  /// `scope` has no blanks, and keeps this server's names apart from those of other servers. All
  /// nodes of the cluster have the same `label`.
  node_port(lane_group& lanes, std::string scope, std::string_view label,
            std::shared_ptr<node_signals> signals);

  /// Returns true if a message for this namespace is for this port.
  [[nodiscard]] bool serves(std::string_view scoped_nsp) const {
    return scope_.contains(scoped_nsp);
  }
  [[nodiscard]] bool has_scope(std::string_view scope) const { return scope_.name() == scope; }

  /// Begins to execute commands, because the node has started. Runs on: the service lane.
  void open(cluster_node& node);
  /// Executes the remaining commands, and accepts no more. Call it when the node ends, or when this
  /// server leaves it. Runs on: the service lane.
  void close();
  /// Returns true if no command or message of this server waits here. Runs on: the service lane.
  [[nodiscard]] bool is_idle() const;
  /// Returns true while commands wait for the node to join. Runs on: the service lane.
  [[nodiscard]] bool awaits_join() const { return !deferred_.empty(); }
  /// Call it when the node's members, or whether it has joined, may have changed.
  /// Runs on: the service lane.
  void follow_node();
  /// Gives the server a message, which must have this port's scope. Runs on: the service lane.
  void deliver(const cluster::receipt& receipt, cluster::message&& content);
  /// Gives the server consecutive broadcasts of one node to one namespace. Runs on: the service
  /// lane.
  void deliver(std::span<cluster::arrived_message> events);

  /// Does the periodic work: collects reports, sends backlogs, and counts watched rooms.
  /// Runs on: the service lane.
  void poll(time_point now);

  /// Tells a new member which rooms this server wants counted. Runs on: the service lane.
  void greet(const node_id& peer_id) { announce_watched_rooms({&peer_id, 1}); }
  /// Stores a new sum of sockets on the other nodes. Any thread.
  void set_count(std::uint64_t key, std::uint64_t value) { counts_.set(key, value); }

  /// Runs `action` on the service lane, in order with this thread's other calls. Returns false if
  /// the port is closed.
  [[nodiscard]] bool call_in_order(std::function<void()> action) {
    return push(commands::ordered_call{std::move(action)});
  }
  /// Works like `call_in_order`, but also waits until the node has joined.
  [[nodiscard]] bool call_when_joined(std::function<void()> action) {
    return push(commands::ordered_call{std::move(action), /*awaits_join=*/true});
  }

  /// Stores the table that `tags` returns.
  void set_tags(std::shared_ptr<const cluster::tag_owners> owners) {
    tags_.store(std::move(owners));
  }
  /// Drops what waits for a member, and tells the sessions. Call it when the member has gone, or
  /// messages to or from it are lost. Runs on: the service lane.
  void lose(const node_id& peer_id);
  /// Tells the server that messages for it are lost. Runs on: the service lane.
  void report(const gap& loss);
  void report_missed_removals();

  struct routing_reason {
    std::string name;
    directory::room_directory::cause cause{};
  };
  /// Returns for each other member why a broadcast to these rooms reaches it, or that it does not.
  /// Without rooms, the broadcast is to the namespace. Runs on: the service lane.
  [[nodiscard]] std::vector<routing_reason> explain(std::string_view nsp,
                                                    const std::vector<std::string>& rooms) const;

  void set_receiver(adapter::receiver* handler) override;
  [[nodiscard]] std::shared_ptr<const cluster::tag_owners> tags() const override {
    return tags_.load();
  }
  void set_sessions(session_channel::receiver* handler) override;
  [[nodiscard]] std::size_t backlog_for(const node_id& target) const override;
  void session_changed(std::string_view group, std::string_view id, bool opened) override;
  void seek(std::string_view nsp, std::string_view room, std::uint64_t number) override;
  [[nodiscard]] bool is_alone() const noexcept override { return alone_; }
  void set_alone(bool alone) noexcept { alone_ = alone; }
  /// Keeps `copy` equal to `is_alone` from the node's next turn on. It must outlive the node.
  void copy_alone_to(std::atomic<bool>& copy) noexcept { alone_copy_ = &copy; }
  [[nodiscard]] bool publishes_alone() noexcept override;
  /// Returns the last time for which `publishes_alone` was true while the node ran.
  [[nodiscard]] time_point published_alone_at() const { return published_alone_at_; }
  void socket_changed(std::string_view nsp, bool joined) override;
  void room_changed(std::string_view nsp, std::optional<std::string_view> room,
                    directory::joiner kind, bool joined) override;
  void when_published(published_handler done) override;
  void when_joined(std::string_view nsp, const std::vector<std::string>& rooms,
                   published_handler done) override;
  [[nodiscard]] count sockets_elsewhere(std::string_view nsp) override;
  [[nodiscard]] count watch(std::string_view nsp, std::string_view room) override;
  [[nodiscard]] error_code send(cluster::message content, cluster::priority urgency) override {
    return send(std::move(content), urgency, std::nullopt);
  }
  [[nodiscard]] error_code ask(cluster::message content, duration timeout,
                               outcome_handler done) override {
    return ask(std::move(content), timeout, std::move(done), std::nullopt);
  }
  [[nodiscard]] error_code ask(cluster::broadcast_ack event, acks_handler done) override {
    return ask(std::move(event), std::move(done), std::nullopt);
  }
  /// These three functions work like those above. If the caller knows the member that has all
  /// receivers, the message does not wait until this node has joined.
  [[nodiscard]] error_code send(cluster::message content, cluster::priority urgency,
                                const std::optional<node_id>& known_receiver);
  [[nodiscard]] error_code ask(cluster::message content, duration timeout, outcome_handler done,
                               const std::optional<node_id>& known_receiver);
  [[nodiscard]] error_code ask(cluster::broadcast_ack event, acks_handler done,
                               const std::optional<node_id>& known_receiver);
  void send_to(const node_id& target, cluster::message content) override;
  [[nodiscard]] cluster::lane_set assign(const cluster::receipt& receipt, cluster::lane_set lanes,
                                         cluster::priority urgency) override;
  void handled(const cluster::receipt& receipt, cluster::lane_set lanes) override;
  [[nodiscard]] std::string name_of(const node_id& peer_id) const override;
  [[nodiscard]] bool may_miss_messages() const override { return false; }
  [[nodiscard]] std::optional<node_id> other_origin() const override { return std::nullopt; }
  void serve(std::string_view name, const std::shared_ptr<cluster::service>& service) override;
  void set_leaving(std::string_view name) override;
  void send(std::string_view name, const node_id& target, bytes payload) override;
  [[nodiscard]] std::vector<node_id> nodes_with(std::string_view nsp,
                                                std::string_view room) override;
  [[nodiscard]] time_point to_local(const node_id& peer_id, time_point remote) const override;
  void notice_pause() override;
  [[nodiscard]] std::shared_ptr<const std::atomic<time_point>> pause_deadline() const override;

 private:
  /// When a command wakes the service lane: after a running `write_interval`, at the end of the
  /// caller's turn, or at once.
  enum class wake_up : std::uint8_t { spaced, after_turn, now };

  /// Queues a command. Returns false if the port is closed.
  bool push(port_command&& command, wake_up wake = wake_up::after_turn);
  template <class Outcome>
  [[nodiscard]] cluster::requester<Outcome> on_first_lane(std::function<void(Outcome)> done) const;
  void run();
  void run_after_interval();
  [[nodiscard]] bool take_commands();
  void execute_until(std::size_t end);
  void execute_deferred();
  void execute_in_order(port_command& command);
  // `take_commands` has executed these two kinds ahead of all others.
  static void execute(const commands::socket_change&) {}
  static void execute(const commands::room_change&) {}
  void execute(commands::publication_wait& waiter) { executor_.execute(waiter); }
  void execute(commands::request& query) { executor_.execute(query); }
  void execute(commands::request_with_acks& query) { executor_.execute(query); }
  void execute(commands::service_change& change) { executor_.execute(change); }
  void execute(const commands::service_message& outgoing) { executor_.execute(outgoing); }
  static void execute(const commands::ordered_call& call) { call.action(); }
  void execute(commands::outgoing_message& outgoing);
  void execute(const commands::count_watch& count_request);
  void execute(const commands::session_search& lookup);
  void execute(commands::direct_message& direct);
  void execute(commands::server_ends);
  void collect_reports();
  void finish(const cluster::receipt& receipt);

  [[nodiscard]] count track_count(std::uint64_t key, std::optional<cluster::room_watched> room);
  void announce_watched_rooms(std::span<const node_id> targets);
  [[nodiscard]] std::size_t size_of(std::string_view nsp, std::string_view room);
  void on_timer(time_point now) override { poll(now); }
  void arm_timer();

  const std::shared_ptr<lane> service_;
  const std::shared_ptr<lane> first_;
  const port_scope scope_;
  const std::shared_ptr<const manual_clock> virtual_time_;  // Null unless a test controls the time.
  remote_counts counts_;

  std::atomic<bool> alone_{true};
  std::atomic<std::atomic<bool>*> alone_copy_{nullptr};
  std::atomic<time_point> published_alone_at_{time_point::min()};
  const std::shared_ptr<node_signals> signals_;
  handoff_queue<port_command> queue_;
  std::atomic<bool> may_space_{false};  // Only events have come since the commands were taken.
  completion_reports reports_;
  port_backlogs backlogs_;

  std::mutex receiving_;
  adapter::receiver* receiver_ = nullptr;
  session_channel::receiver* sessions_ = nullptr;
  std::atomic<std::shared_ptr<const cluster::tag_owners>> tags_;

  // Only the service lane uses the following fields.
  cluster_node* node_ = nullptr;
  /// The commands taken from the queue. Those before `next_` are done.
  std::vector<port_command> commands_;
  std::size_t next_ = 0;
  bool has_executed_event_ = false;
  bool awaits_interval_ = false;
  deferred_commands deferred_;
  command_executor executor_;
  std::size_t unhandled_ = 0;  // The number of delivered messages that the server has not finished.
  room_watching watching_{counts_};

  /// How often `poll` runs while there are unhandled messages or backlogs.
  static constexpr duration poll_interval = milliseconds(10);
  time_point due_{};  // The time for which the timer is set.
};

}  // namespace gossamer::node
