// Executes each message of another node as the same operation on this node alone, and sends back
// the answer. The work is posted to each lane with receivers as one task, a delivery. A message's
// receipt goes back to the adapter, which carries messages between nodes, when all lanes are done.
#include "actors/adapter/node_messages.hpp"

#include "actors/adapter/arrived_event.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/broadcast.hpp"
#include "actors/sending/broadcast_answers.hpp"
#include "actors/sending/snapshot.hpp"
#include "actors/sending/socket_commands.hpp"
#include "actors/socketio/image.hpp"
#include "gossamer/detail/data_types.hpp"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <atomic>
#include <bit>
#include <type_traits>
#include <utility>

namespace gossamer::detail {

using cluster::priority;

namespace {

// An answer to fetch_sockets has several parts, so that one message does not delay all others.
constexpr std::size_t part_sockets_max = 1000;
constexpr std::size_t part_bytes_max = 256U << 10U;

/// True for the kinds of messages that have no `execute` overload on purpose. Every other kind
/// needs an overload, or `receive` does not compile.
template <class Kind>
constexpr bool is_handled_elsewhere =
    // Broadcasts go through `receive_events`, which posts them in groups.
    is_one_of<Kind, cluster::broadcast> ||
    // The adapter gives each answer to the request that waits for it.
    is_one_of<Kind, cluster::ack_expect, cluster::ack_answer, cluster::ack_left,
              cluster::sockets_found, cluster::rooms_found, cluster::socket_count,
              cluster::server_answer, cluster::request_refusal> ||
    // These messages carry Engine.IO traffic for gateway/forwarding.
    is_one_of<Kind, cluster::forward_request, cluster::forward_answer, cluster::forward_data,
              cluster::forward_frames, cluster::forward_credit, cluster::forward_close> ||
    // These messages belong to services and other layers, which have receivers of their own.
    is_one_of<Kind, cluster::service_list, cluster::service_data, cluster::layer_message> ||
    // The node turns these messages into gaps, which come here through `missed`.
    is_one_of<Kind, cluster::gap_marker, cluster::earlier_events, cluster::rooms_skipped,
              cluster::source_ended> ||
    // The node handles these messages itself, because they need no socket.
    is_one_of<Kind, cluster::member_list, cluster::member_ended, cluster::removal_report,
              cluster::room_watched, cluster::barrier_request, cluster::cursor_query> ||
    // These messages belong to the link, and never leave runtime/cluster.
    is_one_of<Kind, cluster::credit, cluster::heartbeat, cluster::directory_head>;

bool selects_sockets(const cluster::message& message) {
  return selection_of(message) != nullptr || removal_selection_of(message) != nullptr ||
         std::holds_alternative<cluster::count_sockets>(message);
}

bytes as_array(const args& values) {
  std::string text("[");
  text += values.items();
  text += ']';
  return bytes(text);
}

std::vector<bytes> attachments_of(const args& values) {
  const auto attachments = values.attachments();
  return {attachments.begin(), attachments.end()};
}

recipients on_this_node(cluster::selection sockets, std::shared_ptr<const void> guard = nullptr) {
  recipients selection;
  selection.sockets = std::move(sockets);
  selection.local = true;
  selection.held = std::move(guard);
  return selection;
}

/// Sends each ack of this node's clients to the node that has asked, as soon as it arrives. If a
/// socket could not be asked, a refusal with the cause follows the last ack.
class ack_forwarder final : public ack_sink {
 public:
  /// `unasked_count` sockets count as asked, but never answer.
  ack_forwarder(int lane_count, std::uint32_t unasked_count,
                std::shared_ptr<cluster::adapter> nodes, const node_id& requester,
                cluster::request_id request)
      : nodes_(std::move(nodes)),
        requester_(requester),
        request_(request),
        asked_count_(unasked_count),
        lanes_left_(lane_count),
        open_count_(lane_count) {}

  void expect(const socket_id&) override {
    asked_count_.fetch_add(1, std::memory_order_relaxed);
    ++open_count_;
  }
  void settle(const socket_id& responder, const result<args>& answer) override {
    if (answer) {
      nodes_->send_to(requester_, cluster::ack_answer{request_, responder, as_array(*answer),
                                                      attachments_of(*answer)});
    } else if (answer.error() == errc::disconnected) {
      nodes_->send_to(requester_, cluster::ack_left{request_, responder});
    } else if (answer.error() == errc::ack_timeout) {
      return;  // A timeout is not sent, because the requester has its own timer.
    } else if (!is_refused_.exchange(true)) {
      refusal_ = answer.error();
    }
    finish_part();
  }
  void lane_done() override {
    if (lanes_left_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      nodes_->send_to(requester_,
                      cluster::ack_expect{request_, asked_count_.load(std::memory_order_relaxed)});
    }
    finish_part();
  }

 private:
  void finish_part() {
    if (--open_count_ == 0 && is_refused_)
      nodes_->send_to(requester_, cluster::request_refusal{request_, refusal_.message()});
  }

  const std::shared_ptr<cluster::adapter> nodes_;
  const node_id requester_;
  const cluster::request_id request_;
  std::atomic<std::uint32_t> asked_count_;
  std::atomic<int> lanes_left_;
  std::atomic<int> open_count_;  // The lanes and sockets that have not finished.
  std::atomic<bool> is_refused_{false};
  error_code refusal_;  // Only the thread that sets `is_refused_` writes it.
};

void send_found(cluster::adapter& nodes, const node_id& requester, cluster::request_id request,
                const fetched_sockets& fetched, bool with_handshakes) {
  cluster::sockets_found part{request, 0, /*last=*/false, {}};
  std::size_t part_bytes = 0;
  std::size_t sent_bytes = 0;
  for (const auto& snapshot : fetched.sockets) {
    if (sent_bytes > cluster::unsent_answer_bytes_max) {
      const error_code limit = cluster::errc::answer_too_large;
      return nodes.send_to(requester, cluster::request_refusal{request, limit.message()});
    }
    part.sockets.push_back(described(snapshot, with_handshakes));
    const auto& last = part.sockets.back();
    part_bytes += last.handshake_json.size() + last.data_json.size();
    for (const auto& room : last.rooms) part_bytes += room.size();
    if (part.sockets.size() < part_sockets_max && part_bytes < part_bytes_max) continue;
    nodes.send_to(requester, std::exchange(part, {request, part.part + 1, /*last=*/false, {}}));
    sent_bytes += std::exchange(part_bytes, 0);
  }
  part.last = true;
  part.omitted = fetched.omitted;
  nodes.send_to(requester, std::move(part));
}

void send_found(cluster::adapter& nodes, const node_id& requester, cluster::request_id request,
                std::vector<std::string> rooms) {
  cluster::rooms_found part{request, 0, /*last=*/false, {}};
  std::size_t part_bytes = 0;
  for (auto& room : rooms) {
    part_bytes += sizeof(std::string) + room.size();
    part.rooms.push_back(std::move(room));
    if (part_bytes < part_bytes_max) continue;
    nodes.send_to(requester, std::exchange(part, {request, part.part + 1, /*last=*/false, {}}));
    part_bytes = 0;
  }
  part.last = true;
  nodes.send_to(requester, std::move(part));
}

}  // namespace

struct node_messages::receipt_guard {
  receipt_guard(std::shared_ptr<cluster::adapter> source_adapter,
                const cluster::receipt& message_receipt)
      : adapter(std::move(source_adapter)), receipt(message_receipt) {}
  receipt_guard(const receipt_guard&) = delete;
  receipt_guard& operator=(const receipt_guard&) = delete;
  ~receipt_guard() { adapter->handled(receipt); }
  const std::shared_ptr<cluster::adapter> adapter;
  cluster::receipt receipt;
};

node_messages::node_messages(server_core& server, std::shared_ptr<cluster::adapter> adapter)
    : server_(server), adapter_(std::move(adapter)) {
  adapter_->set_receiver(this);
}

void node_messages::receive(const cluster::receipt& receipt, cluster::message&& message) {
  if (std::holds_alternative<cluster::broadcast>(message)) {
    cluster::arrived_message arrival{receipt.from, receipt.place, std::move(message), 0,
                                     receipt.size_bytes};
    return receive_events({&arrival, 1});
  }
  const auto guard = std::make_shared<const receipt_guard>(adapter_, receipt);
  std::unique_lock<std::mutex> order_lock;
  if (server_.recovering != nullptr) server_.recovering->hear(receipt.from, message, order_lock);
  // The handlers of server-side events may broadcast on this node, so they need the catch-up too.
  const bool is_unresolved = must_catch_up() && selects_sockets(message);
  const bool is_watched = server_.on_removal && removal_selection_of(message) != nullptr;
  if (is_watched) server_.on_removal(&message);
  if (is_unresolved) {
    post_unresolved(guard, std::move(message));
  } else {
    const std::string* const name = scoped_name_of(message);
    dispatch({name == nullptr ? nsp_ref() : server_.find_ref(*name), receipt, guard}, message);
  }
  if (is_watched) server_.on_removal(nullptr);
}

void node_messages::dispatch(const request& incoming, cluster::message& message) {
  std::visit(
      [&](auto& content) {
        if constexpr (!is_handled_elsewhere<std::decay_t<decltype(content)>>)
          execute(incoming, content);
      },
      message);
}

// -- unresolved messages --------------------------------------------------------------------------

bool node_messages::must_catch_up() {
  room_writer* const writer = server_.writer;
  if (writer == nullptr || (unresolved_count_ == 0 && !writer->is_ahead())) return false;
  // A call that has not begun yet serves the later messages too.
  if (will_catch_up_.exchange(true)) return true;
  (void)post_unresolved(delivery_cost, [this, writer] {
    will_catch_up_ = false;
    writer->catch_up();
  });
  return true;
}

template <class Action>
post_result node_messages::post_unresolved(std::size_t cost_bytes, Action action) {
  ++unresolved_count_;
  return server_.lanes()
      .at(lane_index{})
      .post(
          [this, action = std::move(action)](lane& current_lane) mutable {
            const callback_scope scope(current_lane);
            try {
              action();
            } catch (...) {
              current_lane.report_exception();
            }
            --unresolved_count_;
          },
          cost_bytes);
}

void node_messages::post_unresolved(const held_ptr& guard, cluster::message message) {
  const auto* const event = std::get_if<cluster::broadcast_ack>(&message);
  if (event != nullptr && assign_lanes(guard->receipt, cluster::set_of({}), priority::data) == 0)
    return adapter_->send_to(guard->receipt.from, cluster::ack_expect{event->request, 1});
  const time_point arrived_at = server_.lanes().now();
  (void)post_unresolved(
      delivery_cost, [this, guard, arrived_at, message = std::move(message)]() mutable {
        // The wait for the writer must not make a command count as late.
        time_point* const issued_at = issue_time_of(message);
        if (issued_at != nullptr && *issued_at != time_point{})
          *issued_at += server_.lanes().now() - arrived_at;
        if (const auto* const question = std::get_if<cluster::broadcast_ack>(&message))
          server_.writer->on_event(question->to.rooms);
        dispatch({server_.find_ref(*scoped_name_of(message)), guard->receipt, guard,
                  /*is_assigned=*/true},
                 message);
      });
}

// -- gaps -----------------------------------------------------------------------------------------

void node_messages::missed(const gap& loss) {
  report_gap(loss, ~cluster::lane_set{0} >> (lane_count_max - server_.lanes().size()));
}

void node_messages::missed_removals() {
  if (server_.on_missed_removals) server_.on_missed_removals();
}

void node_messages::report_gap(const gap& loss, cluster::lane_set lanes) {
  if (!loss.affects_clients) lanes = 0;
  for (auto remaining = lanes; server_.recovering != nullptr && remaining != 0;
       remaining &= remaining - 1) {
    server_.recovering->missed(lane_index(std::countr_zero(remaining)));
  }
  if (server_.on_gap) server_.on_gap(loss, lanes);
}

cluster::lane_set node_messages::assign_lanes(const cluster::receipt& receipt,
                                              cluster::lane_set wanted_lanes, priority urgency,
                                              bool is_for_clients) {
  const auto allowed_lanes = adapter_->assign(receipt, wanted_lanes, urgency);
  if (allowed_lanes != wanted_lanes && urgency != priority::optional) {
    report_gap({gap_cause::blocked_lane, adapter_->name_of(receipt.from), is_for_clients},
               wanted_lanes & ~allowed_lanes);
  }
  return allowed_lanes;
}

// -- events ---------------------------------------------------------------------------------------

/// Consecutive events for the same lanes. They share one receipt, and one delivery to each lane.
struct node_messages::event_group {
  /// Groups stay small, because a lane can return to its other work only between two deliveries,
  /// and because the link drops a group as a whole.
  static constexpr std::size_t events_max = 16;
  static constexpr std::size_t bytes_max = 64U << 10U;

  struct event {
    event(cluster::broadcast& message, nsp_core& nsp)
        : job(nsp, selection_in(message)),
          content(std::move(message.image), std::move(message.from)),
          serial(message.serial) {}
    static recipients selection_in(cluster::broadcast& message) {
      auto selection = on_this_node(std::move(message.to));
      selection.flags.is_volatile = message.image.is_volatile;
      return selection;
    }
    const selection_job job;
    const arrived_event content;
    const std::uint64_t serial;
  };

  event_group(std::shared_ptr<cluster::adapter> adapter, const cluster::receipt& first)
      : guard(std::move(adapter), {first.from, first.place, 0, 0}) {}

  [[nodiscard]] bool accepts(bool is_next_volatile, cluster::lane_set next_lanes) const {
    return cost_bytes < bytes_max && next_lanes == lanes && is_next_volatile == is_volatile;
  }

  /// Selects the receivers of the `unresolved` events, and delivers them. Runs on: the only lane.
  void resolve(server_core& server, lane& current_lane) {
    const nsp_ref nsp = server.find_ref(unresolved.front().image.nsp);
    const nsp_use pinned_nsp(nsp);
    for (cluster::broadcast& message : unresolved) {
      if (!is_volatile) server.writer->on_event(message.to.rooms);
      if (pinned_nsp) events.push_back(std::make_unique<const event>(message, *nsp.core));
    }
    deliver(current_lane);
    events.clear();  // Their rooms must not outlive the namespace.
  }

  void deliver(const event& entry, lane_index current_lane) const {
    const selection_job& job = entry.job;
    if (entry.content.open(job) == nullptr) return;
    if (recovering == nullptr && job.trace == nullptr && !job.has_sockets(current_lane))
      return notify_actors(job, current_lane, {});
    lane_event outgoing(recovering, job.nsp, current_lane, entry.content.frames(job.nsp), stamp,
                        guard.receipt.from, entry.serial);
    fan_out(job, current_lane, outgoing);
  }

  void deliver(lane& current_lane) const {
    for (const auto& entry : events) {
      try {
        deliver(*entry, current_lane.index());
      } catch (...) {  // A parser of the application may throw.
        current_lane.report_exception();
      }
    }
    current_lane.count_deliveries(guard.receipt.count - 1);
    guard.adapter->handled(guard.receipt, cluster::set_of(current_lane.index()));
  }

  receipt_guard guard;
  boost::container::static_vector<std::unique_ptr<const event>, events_max> events;
  std::vector<cluster::broadcast> unresolved;
  std::size_t cost_bytes = 0;
  cluster::lane_set lanes = 0;
  bool is_volatile = false;
  recovery* recovering = nullptr;  // Null if the events are not stored for recovery.
  std::uint64_t stamp = 0;
};

void node_messages::receive_events(std::span<cluster::arrived_message> events) {
  const bool is_unresolved = must_catch_up();
  const nsp_ref nsp = server_.find_ref(*scoped_name_of(events.front().content));
  // Only a few events are posted at a time, because a moving session waits for the same locks.
  while (!events.empty()) {
    const std::span part = events.first(std::min(events.size(), event_group::events_max));
    events = events.subspan(part.size());
    std::unique_lock<std::mutex> order_lock;
    for (auto& arrival : part) {
      if (server_.recovering != nullptr)
        server_.recovering->hear(arrival.from, arrival.content, order_lock);
    }
    // The order of locks is that of `receive`: first `order_lock`, then the namespace.
    if (is_unresolved) {
      post_events(nullptr, part);
    } else if (const nsp_use pinned_nsp(nsp); pinned_nsp) {
      post_events(nsp.core, part);
    } else {
      for (const auto& arrival : part) {
        (void)adapter_->assign(cluster::receipt_of(arrival), /*lanes=*/0, priority::data);
        adapter_->handled(cluster::receipt_of(arrival));
      }
    }
  }
}

void node_messages::post_events(nsp_core* nsp, std::span<cluster::arrived_message> events) {
  stamped(server_.recovering, [&](std::uint64_t stamp) {
    std::shared_ptr<event_group> group;
    for (auto& arrival : events) {
      auto& message = std::get<cluster::broadcast>(arrival.content);
      const bool is_volatile = message.image.is_volatile;
      const std::size_t cost = delivery_cost + message.image.size_bytes();
      auto next =
          nsp == nullptr ? nullptr : std::make_unique<const event_group::event>(message, *nsp);
      const cluster::lane_set lanes = next == nullptr ? cluster::set_of({}) : next->job.lanes();
      if (group == nullptr || !group->accepts(is_volatile, lanes)) {
        if (group != nullptr) post(group);
        group = std::make_shared<event_group>(adapter_, cluster::receipt_of(arrival));
        group->lanes = lanes;
        group->is_volatile = is_volatile;
        group->recovering = is_volatile ? nullptr : server_.recovering;
        group->stamp = stamp;
      }
      if (next == nullptr) {
        group->unresolved.push_back(std::move(message));
      } else {
        group->events.push_back(std::move(next));
      }
      group->cost_bytes += cost;
      group->guard.receipt.size_bytes += arrival.size_bytes;
      ++group->guard.receipt.count;
    }
    post(group);
  });
}

// The link's window already limits the bytes that wait for the lanes. So the group is posted as
// `control`, which a full queue does not refuse.
void node_messages::post(const std::shared_ptr<event_group>& group) {
  const auto allowed_lanes = assign_lanes(group->guard.receipt, group->lanes,
                                          group->is_volatile ? priority::optional : priority::data);
  if (allowed_lanes == 0) return;
  if (!group->unresolved.empty()) {
    const auto posted = post_unresolved(
        group->cost_bytes, [this, group] { group->resolve(server_, *lane::current()); });
    if (posted != post_result::accepted && group->recovering != nullptr)
      group->recovering->missed({});
    return;
  }
  (void)on_lanes(
      job_ptr(group, &group->events.front()->job), allowed_lanes, group->cost_bytes,
      post_kind::control,
      [group, &lanes = server_.lanes()](lane_index current_lane) {
        group->deliver(lanes.at(current_lane));
      },
      [&](lane_index current_lane) {
        if (group->recovering != nullptr) group->recovering->missed(current_lane);
      });
}

void node_messages::execute(const request& incoming, cluster::barrier& message) {
  if (server_.recovering != nullptr) server_.recovering->receive(incoming.receipt.from, message);
}

void node_messages::execute(const request& incoming, cluster::cursor_answer& message) {
  if (server_.recovering != nullptr) server_.recovering->receive(incoming.receipt.from, message);
}

void node_messages::execute(const request& incoming, cluster::broadcast_ack& message) {
  const nsp_use pinned_nsp(incoming.nsp);
  std::uint64_t lanes = 0;
  job_ptr job;
  if (pinned_nsp) {
    auto selection = on_this_node(std::move(message.to), incoming.guard);
    selection.flags.timeout = message.timeout;
    job = std::make_shared<const selection_job>(*incoming.nsp.core, selection);
    lanes = job->lanes();
  }
  if (lanes == 0)
    return adapter_->send_to(incoming.receipt.from, cluster::ack_expect{message.request, 0});
  const auto allowed_lanes =
      incoming.is_assigned ? lanes : assign_lanes(incoming.receipt, lanes, priority::data);
  const auto unasked_count = static_cast<std::uint32_t>(std::popcount(lanes & ~allowed_lanes));
  if (allowed_lanes == 0)
    return adapter_->send_to(incoming.receipt.from,
                             cluster::ack_expect{message.request, unasked_count});
  const auto id = server_.ack_id_in ? server_.ack_id_in(message.image) : next_ack_id(incoming.nsp);
  const auto cost = delivery_cost + message.image.size_bytes();
  const auto event =
      std::make_shared<const arrived_event>(std::move(message.image), std::move(message.from), id);
  const std::shared_ptr<ack_sink> sink =
      std::make_shared<ack_forwarder>(std::popcount(allowed_lanes), unasked_count, adapter_,
                                      incoming.receipt.from, message.request);
  (void)on_lanes(
      job, allowed_lanes, cost, post_kind::control,
      [job, event, sink, id, adapter = adapter_,
       receipt = incoming.receipt](lane_index current_lane) {
        if (event->open(*job) == nullptr) {
          sink->lane_done();
        } else {
          fan_out_with_ack(*job, current_lane, {event->frames(job->nsp), id}, sink);
        }
        adapter->handled(receipt, cluster::set_of(current_lane));
      },
      [&](lane_index) { sink->lane_done(); });
}

// -- sockets --------------------------------------------------------------------------------------

void node_messages::execute(const request& incoming, cluster::sockets_join& message) {
  (void)sockets_join(incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
                     std::move(message.rooms), {incoming.receipt.from, message.issued_at});
}

void node_messages::execute(const request& incoming, cluster::sockets_leave& message) {
  (void)sockets_leave(incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
                      std::move(message.rooms), {incoming.receipt.from, message.issued_at});
}

void node_messages::execute(const request& incoming, cluster::sockets_disconnect& message) {
  (void)disconnect_sockets(incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
                           message.close, {incoming.receipt.from, message.issued_at});
}

void node_messages::execute(const request& incoming, cluster::sockets_close& message) {
  (void)close_connections(incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
                          {incoming.receipt.from, message.issued_at});
}

void node_messages::execute(const request& incoming, cluster::fetch_sockets& message) {
  const fetch_options options{message.limit, message.with_handshakes};
  fetch_sockets(
      incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
      [adapter = adapter_, requester = incoming.receipt.from, request = message.request,
       options](const fetched_sockets& fetched) {
        send_found(*adapter, requester, request, fetched, options.with_handshakes);
      },
      options);
}

void node_messages::execute(const request& incoming, cluster::count_sockets& message) {
  if (message.only_confirms()) {
    return confirm_commands(
        incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
        message.purpose == cluster::count_purpose::published,
        [adapter = adapter_, requester = incoming.receipt.from,
         request = message.request](applied_commands applied) {
          adapter->send_to(requester,
                           cluster::socket_count{request, 0, std::move(applied.missing)});
        });
  }
  const bool with_connecting = message.purpose == cluster::count_purpose::with_connecting;
  count_selected(incoming.nsp, on_this_node(std::move(message.receivers), incoming.guard),
                 with_connecting,
                 [adapter = adapter_, requester = incoming.receipt.from,
                  request = message.request](const counted_sockets& counted) {
                   adapter->send_to(requester, cluster::socket_count{request, counted.sockets});
                 });
}

void node_messages::execute(const request& incoming, cluster::fetch_rooms& message) {
  fetch_rooms(incoming.nsp, on_this_node({}, incoming.guard),
              [adapter = adapter_, requester = incoming.receipt.from,
               request = message.request](found_rooms fetched) {
                send_found(*adapter, requester, request, std::move(fetched.rooms));
              });
}

std::size_t node_messages::room_size(std::string_view nsp, std::string_view room) {
  if (nsp == server_core::report_nsp) return server_.own_count ? server_.own_count() : 0;
  return detail::room_size(server_.find_ref(nsp), room);
}

// -- the program ----------------------------------------------------------------------------------

void node_messages::execute(const request& incoming, cluster::server_emit& message) {
  if (message.image.nsp == server_core::report_nsp) {
    const auto event = socketio::event_in(message.image);
    if (event && server_.on_report)
      server_.on_report(adapter_->name_of(incoming.receipt.from), event->args);
    return;
  }
  call_handlers(incoming, std::move(message.image), std::nullopt);
}

void node_messages::execute(const request& incoming, cluster::server_emit_ack& message) {
  if (message.image.nsp == server_core::report_nsp) {
    const auto event = socketio::event_in(message.image);
    const auto answer = [adapter = adapter_, requester = incoming.receipt.from,
                         id = message.request](const args& values) {
      adapter->send_to(requester, cluster::server_answer{id, as_array(values), {}});
    };
    return event && server_.on_request ? server_.on_request(event->args, answer) : answer({});
  }
  call_handlers(incoming, std::move(message.image), message.request);
}

/// Handlers run on the first lane, in the order of the events.
void node_messages::call_handlers(const request& incoming, cluster::event_image image,
                                  std::optional<cluster::request_id> request_id) {
  const auto is_answered = std::make_shared<std::atomic<bool>>(!request_id);
  const auto answer = [adapter = adapter_, requester = incoming.receipt.from, request_id,
                       is_answered](const result<args>& values) {
    if (is_answered->exchange(true)) return;
    if (!values)
      return adapter->send_to(requester,
                              cluster::request_refusal{*request_id, values.error().message()});
    adapter->send_to(
        requester, cluster::server_answer{*request_id, as_array(*values), attachments_of(*values)});
  };
  lane& home = server_.lanes().at(std::size_t{0});
  if (assign_lanes(incoming.receipt, cluster::set_of(home.index()), priority::data,
                   /*is_for_clients=*/false) == 0) {
    return answer(errc::lane_full);
  }
  const auto cost = delivery_cost + image.size_bytes();
  const auto posted = home.post(
      [&home, nsp = incoming.nsp, guard = incoming.guard, image = std::move(image), answer] {
        const callback_scope scope(home);
        const auto event = socketio::event_in(image);
        const nsp_use pinned_nsp(nsp);
        if (!event || !pinned_nsp) return answer(errc::not_supported);
        const auto handlers = nsp.core->shard(home.index()).handlers;
        const auto event_entry = handlers->server_events.find(event->name());
        if (event_entry == handlers->server_events.end()) return answer(errc::not_supported);
        const args values = event->args.keep();
        const turn_scope turn(nsp.core->turns());
        for (const auto& handler : event_entry->second) {
          if (!call_user(*nsp.core, "server event", [&] { handler(values, answer); })) {
            answer(errc::request_failed);
          }
        }
      },
      cost);
  if (posted != post_result::accepted) answer(errc::server_stopped);
}

}  // namespace gossamer::detail
