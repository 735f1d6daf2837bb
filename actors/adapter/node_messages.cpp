#include "actors/adapter/node_messages.hpp"

#include "actors/adapter/arrived_event.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/broadcast.hpp"
#include "actors/sending/broadcast_answers.hpp"
#include "actors/sending/snapshot.hpp"
#include "actors/sending/socket_commands.hpp"
#include "actors/socketio/image.hpp"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <atomic>
#include <bit>
#include <utility>

namespace gossamer::detail {

using cluster::priority;

namespace {

// An answer to fetch_sockets has several parts, so that one message does not delay all others.
constexpr std::size_t part_sockets_max = 1000;
constexpr std::size_t part_bytes_max = 256U << 10U;

bytes as_array(const args& values) {
  std::string text("[");
  text += values.items();
  text += ']';
  return bytes(text);
}

std::vector<bytes> attachments_of(const args& values) {
  const auto all = values.attachments();
  return {all.begin(), all.end()};
}

recipients on_this_node(cluster::selection sockets, std::shared_ptr<const void> held = nullptr) {
  recipients which;
  which.sockets = std::move(sockets);
  which.local = true;
  which.held = std::move(held);
  return which;
}

/// Sends the acks to the node that has asked, as they come.
class ack_forwarder final : public ack_sink {
 public:
  /// `unasked` sockets count as asked, but never answer.
  ack_forwarder(int lanes, std::uint32_t unasked, std::shared_ptr<cluster::adapter> nodes,
                const node_id& to, cluster::request_id request)
      : nodes_(std::move(nodes)), to_(to), request_(request), asked_(unasked), lanes_left_(lanes) {}

  void expect(const socket_id&) override { asked_.fetch_add(1, std::memory_order_relaxed); }
  void settle(const socket_id& who, const result<args>& answer) override {
    if (!answer) {  // the node that asks has its own clock
      if (answer.error() != errc::ack_timeout)
        nodes_->send_to(to_, cluster::ack_left{request_, who});
      return;
    }
    nodes_->send_to(to_,
                    cluster::ack_answer{request_, who, as_array(*answer), attachments_of(*answer)});
  }
  void lane_done() override {
    if (lanes_left_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    nodes_->send_to(to_, cluster::ack_expect{request_, asked_.load(std::memory_order_relaxed)});
  }

 private:
  const std::shared_ptr<cluster::adapter> nodes_;
  const node_id to_;
  const cluster::request_id request_;
  std::atomic<std::uint32_t> asked_;
  std::atomic<int> lanes_left_;
};

void send_found(cluster::adapter& nodes, const node_id& to, cluster::request_id request,
                const fetched_sockets& all, bool with_handshakes) {
  cluster::sockets_found part{request, 0, false, {}};
  std::size_t part_bytes = 0;
  std::size_t sent_bytes = 0;
  for (const auto& one : all.sockets) {
    if (sent_bytes > cluster::request_limits{}.bytes_max)
      return nodes.send_to(to, cluster::request_refusal{request, "the answer is too large"});
    part.sockets.push_back(described(one, with_handshakes));
    const auto& last = part.sockets.back();
    part_bytes += last.handshake_json.size() + last.data_json.size();
    for (const auto& room : last.rooms) part_bytes += room.size();
    if (part.sockets.size() < part_sockets_max && part_bytes < part_bytes_max) continue;
    nodes.send_to(to, std::exchange(part, {request, part.part + 1, false, {}}));
    sent_bytes += std::exchange(part_bytes, 0);
  }
  part.last = true;
  part.omitted = all.omitted;
  nodes.send_to(to, std::move(part));
}

void send_found(cluster::adapter& nodes, const node_id& to, cluster::request_id request,
                std::vector<std::string> rooms) {
  cluster::rooms_found part{request, 0, false, {}};
  std::size_t part_bytes = 0;
  for (auto& room : rooms) {
    part_bytes += sizeof(std::string) + room.size();
    part.rooms.push_back(std::move(room));
    if (part_bytes < part_bytes_max) continue;
    nodes.send_to(to, std::exchange(part, {request, part.part + 1, false, {}}));
    part_bytes = 0;
  }
  part.last = true;
  nodes.send_to(to, std::move(part));
}

}  // namespace

struct node_messages::receipt_guard {
  receipt_guard(std::shared_ptr<cluster::adapter> its_adapter, const cluster::receipt& its_receipt)
      : adapter(std::move(its_adapter)), of(its_receipt) {}
  receipt_guard(const receipt_guard&) = delete;
  receipt_guard& operator=(const receipt_guard&) = delete;
  ~receipt_guard() { adapter->handled(of); }
  const std::shared_ptr<cluster::adapter> adapter;
  cluster::receipt of;
};

node_messages::node_messages(server_core& server, std::shared_ptr<cluster::adapter> adapter)
    : server_(server), adapter_(std::move(adapter)) {
  adapter_->set_receiver(this);
}

void node_messages::receive(const cluster::receipt& of, cluster::message&& what) {
  if (std::holds_alternative<cluster::broadcast>(what)) {
    cluster::arrived_message one{of.from, of.place, std::move(what), 0, of.size_bytes};
    return receive_events({&one, 1});
  }
  const auto held = std::make_shared<const receipt_guard>(adapter_, of);
  const std::string* const name = scoped_name_of(what);
  const request r{name == nullptr ? nsp_ref() : server_.find_ref(*name), of, held};
  std::unique_lock<std::mutex> in_order;
  if (server_.recovering != nullptr) server_.recovering->hear(of.from, what, in_order);
  std::visit(
      [&](auto& m) {
        if constexpr (requires { execute(r, m); }) execute(r, m);
      },
      what);
}

// -- gaps -----------------------------------------------------------------------------------------

void node_messages::missed(const gap& what) {
  report(what, ~cluster::lane_set{0} >> (lane_count_max - server_.lanes().size()));
}

void node_messages::report(const gap& what, cluster::lane_set lanes) {
  if (!what.affects_clients) lanes = 0;
  for (auto left = lanes; server_.recovering != nullptr && left != 0; left &= left - 1) {
    server_.recovering->missed(lane_index(std::countr_zero(left)));
  }
  if (server_.on_gap) server_.on_gap(what, lanes);
}

cluster::lane_set node_messages::assign(const cluster::receipt& of, cluster::lane_set wanted,
                                        priority how, bool is_for_clients) {
  const auto allowed = adapter_->assign(of, wanted, how);
  if (allowed != wanted && how != priority::optional) {
    report({gap_cause::blocked_lane, adapter_->name_of(of.from), is_for_clients},
           wanted & ~allowed);
  }
  return allowed;
}

// -- events ---------------------------------------------------------------------------------------

/// Consecutive events for the same lanes. They share one receipt, and one delivery to each lane.
struct node_messages::event_group {
  /// A lane looks at its clock only between deliveries, and the link drops a group as a whole.
  static constexpr std::size_t events_max = 16;
  static constexpr std::size_t bytes_max = 64U << 10U;

  struct event {
    event(cluster::broadcast& m, nsp_core& nsp, const recipients& to)
        : content(std::move(m.image), std::move(m.from)), job(nsp, to), serial(m.serial) {}
    const arrived_event content;
    const selection_job job;
    const std::uint64_t serial;
  };

  event_group(std::shared_ptr<cluster::adapter> adapter, const cluster::receipt& first)
      : held(std::move(adapter), {first.from, first.place, 0, 0}) {}

  [[nodiscard]] bool takes(const event& next, cluster::lane_set its_lanes) const {
    return cost_bytes < bytes_max && its_lanes == lanes &&
           next.job.flags.is_volatile == events.front()->job.flags.is_volatile;
  }

  void deliver(const event& one, lane_index here) const {
    const selection_job& job = one.job;
    if (one.content.open(job) == nullptr) return;
    if (recovering == nullptr && job.trace == nullptr && !job.has_sockets(here))
      return tell_actors(job, here, {});
    lane_event now(recovering, job.nsp, here, one.content.frames(job.nsp), stamp, held.of.from,
                   one.serial);
    fan_out(job, here, now);
  }

  void deliver(lane& here) const {
    for (const auto& one : events) {
      try {
        deliver(*one, here.index());
      } catch (...) {  // A parser of the application may throw.
        here.report_exception();
      }
    }
    here.count_deliveries(events.size() - 1);
    held.adapter->handled(held.of, cluster::set_of(here.index()));
  }

  receipt_guard held;
  boost::container::static_vector<std::unique_ptr<const event>, events_max> events;
  std::size_t cost_bytes = 0;
  cluster::lane_set lanes = 0;
  recovery* recovering = nullptr;  // null if the events are not stored
  std::uint64_t stamp = 0;
};

void node_messages::receive_events(std::span<cluster::arrived_message> events) {
  const nsp_ref nsp = server_.find_ref(*scoped_name_of(events.front().content));
  // Short parts, because a session that moves waits for the locks.
  while (!events.empty()) {
    const std::span part = events.first(std::min(events.size(), event_group::events_max));
    events = events.subspan(part.size());
    std::unique_lock<std::mutex> in_order;
    for (auto& one : part) {
      if (server_.recovering != nullptr) server_.recovering->hear(one.from, one.content, in_order);
    }
    // As for every other message, the namespace is locked after the lock of `hear`.
    if (const nsp_use in(nsp); in) {
      pass_on(*nsp.core, part);
    } else {
      for (const auto& one : part) adapter_->handled(cluster::receipt_of(one));
    }
  }
}

void node_messages::pass_on(nsp_core& nsp, std::span<cluster::arrived_message> events) {
  stamped(server_.recovering, [&](std::uint64_t stamp) {
    std::shared_ptr<event_group> group;
    for (auto& one : events) {
      auto& m = std::get<cluster::broadcast>(one.content);
      auto to = on_this_node(std::move(m.to));
      to.flags.is_volatile = m.image.is_volatile;
      const std::size_t cost = delivery_cost + m.image.size_bytes();
      auto next = std::make_unique<const event_group::event>(m, nsp, to);
      const cluster::lane_set lanes = next->job.lanes();
      if (group == nullptr || !group->takes(*next, lanes)) {
        if (group != nullptr) post(group);
        group = std::make_shared<event_group>(adapter_, cluster::receipt_of(one));
        group->lanes = lanes;
        group->recovering = to.flags.is_volatile ? nullptr : server_.recovering;
        group->stamp = stamp;
      }
      group->events.push_back(std::move(next));
      group->cost_bytes += cost;
      group->held.of.size_bytes += one.size_bytes;
      ++group->held.of.count;
    }
    post(group);
  });
}

// The link's window limits what waits for the lanes, so their queues accept all of it.
void node_messages::post(const std::shared_ptr<event_group>& group) {
  const selection_job& first = group->events.front()->job;
  const auto allowed = assign(group->held.of, group->lanes,
                              first.flags.is_volatile ? priority::optional : priority::data);
  (void)on_lanes(
      job_ptr(group, &first), allowed, group->cost_bytes, post_kind::control,
      [group, &lanes = server_.lanes()](lane_index here) { group->deliver(lanes.at(here)); },
      [&](lane_index here) {
        if (group->recovering != nullptr) group->recovering->missed(here);
      });
}

void node_messages::execute(const request& r, cluster::barrier& m) {
  if (server_.recovering != nullptr) server_.recovering->receive(r.of.from, m);
}

void node_messages::execute(const request& r, cluster::cursor_answer& m) {
  if (server_.recovering != nullptr) server_.recovering->receive(r.of.from, m);
}

void node_messages::execute(const request& r, cluster::broadcast_ack& m) {
  const nsp_use in(r.nsp);
  std::uint64_t lanes = 0;
  job_ptr job;
  if (in) {
    auto to = on_this_node(std::move(m.to), r.held);
    to.flags.timeout = m.timeout;
    job = std::make_shared<const selection_job>(*r.nsp.core, to);
    lanes = job->lanes();
  }
  if (lanes == 0) return adapter_->send_to(r.of.from, cluster::ack_expect{m.request, 0});
  const auto allowed = assign(r.of, lanes, priority::data);
  const auto unasked = static_cast<std::uint32_t>(std::popcount(lanes & ~allowed));
  if (allowed == 0) return adapter_->send_to(r.of.from, cluster::ack_expect{m.request, unasked});
  const auto id = server_.ack_id_in ? server_.ack_id_in(m.image) : next_ack_id(r.nsp);
  const auto cost = delivery_cost + m.image.size_bytes();
  const auto event =
      std::make_shared<const arrived_event>(std::move(m.image), std::move(m.from), id);
  const std::shared_ptr<ack_sink> sink = std::make_shared<ack_forwarder>(
      std::popcount(allowed), unasked, adapter_, r.of.from, m.request);
  (void)on_lanes(
      job, allowed, cost, post_kind::control,
      [job, event, sink, id, adapter = adapter_, of = r.of](lane_index here) {
        if (event->open(*job) == nullptr) {
          sink->lane_done();
        } else {
          fan_out_with_ack(*job, here, {event->frames(job->nsp), id}, sink);
        }
        adapter->handled(of, cluster::set_of(here));
      },
      [&](lane_index) { sink->lane_done(); });
}

// -- sockets --------------------------------------------------------------------------------------

void node_messages::execute(const request& r, cluster::sockets_join& m) {
  (void)sockets_join(r.nsp, on_this_node(std::move(m.which), r.held), std::move(m.rooms),
                     {r.of.from, m.issued_at});
}

void node_messages::execute(const request& r, cluster::sockets_leave& m) {
  (void)sockets_leave(r.nsp, on_this_node(std::move(m.which), r.held), std::move(m.rooms),
                      {r.of.from, m.issued_at});
}

void node_messages::execute(const request& r, cluster::sockets_disconnect& m) {
  (void)disconnect_sockets(r.nsp, on_this_node(std::move(m.which), r.held), m.close,
                           {r.of.from, m.issued_at});
}

void node_messages::execute(const request& r, cluster::sockets_close& m) {
  (void)close_connections(r.nsp, on_this_node(std::move(m.which), r.held),
                          {r.of.from, m.issued_at});
}

void node_messages::execute(const request& r, cluster::fetch_sockets& m) {
  const fetch_options how{m.limit, m.with_handshakes};
  fetch_sockets(
      r.nsp, on_this_node(std::move(m.which), r.held),
      [adapter = adapter_, to = r.of.from, request = m.request, how](const fetched_sockets& found) {
        send_found(*adapter, to, request, found, how.with_handshakes);
      },
      how);
}

void node_messages::execute(const request& r, cluster::count_sockets& m) {
  if (m.only_confirms()) {
    return confirm_commands(
        r.nsp, on_this_node(std::move(m.which), r.held),
        m.purpose == cluster::count_purpose::published,
        [adapter = adapter_, to = r.of.from, request = m.request](applied_commands found) {
          adapter->send_to(to, cluster::socket_count{request, 0, std::move(found.missing)});
        });
  }
  const bool with_connecting = m.purpose == cluster::count_purpose::with_connecting;
  count_selected(
      r.nsp, on_this_node(std::move(m.which), r.held), with_connecting,
      [adapter = adapter_, to = r.of.from, request = m.request](const counted_sockets& found) {
        adapter->send_to(to, cluster::socket_count{request, found.sockets});
      });
}

void node_messages::execute(const request& r, cluster::fetch_rooms& m) {
  fetch_rooms(r.nsp, on_this_node({}, r.held),
              [adapter = adapter_, to = r.of.from, request = m.request](found_rooms found) {
                send_found(*adapter, to, request, std::move(found.rooms));
              });
}

std::size_t node_messages::room_size(std::string_view nsp, std::string_view room) {
  if (nsp == server_core::report_nsp) return server_.own_count ? server_.own_count() : 0;
  return detail::room_size(server_.find_ref(nsp), room);
}

// -- the program ----------------------------------------------------------------------------------

void node_messages::execute(const request& r, cluster::server_emit& m) {
  if (m.image.nsp == server_core::report_nsp) {
    const auto event = socketio::event_in(m.image);
    if (event && server_.on_report) server_.on_report(adapter_->name_of(r.of.from), event->args);
    return;
  }
  call_handlers(r, std::move(m.image), std::nullopt);
}

void node_messages::execute(const request& r, cluster::server_emit_ack& m) {
  if (m.image.nsp == server_core::report_nsp) {
    const auto event = socketio::event_in(m.image);
    const args answer = event && server_.on_request ? server_.on_request(event->args) : args();
    return adapter_->send_to(r.of.from, cluster::server_answer{m.request, as_array(answer), {}});
  }
  call_handlers(r, std::move(m.image), m.request);
}

/// Handlers run on the first lane, in the order of the events.
void node_messages::call_handlers(const request& r, cluster::event_image image,
                                  std::optional<cluster::request_id> asked) {
  const auto answered = std::make_shared<std::atomic<bool>>(!asked);
  const auto answer = [adapter = adapter_, to = r.of.from, asked,
                       answered](const result<args>& values) {
    if (answered->exchange(true)) return;
    if (!values)
      return adapter->send_to(to, cluster::request_refusal{*asked, values.error().message()});
    adapter->send_to(to,
                     cluster::server_answer{*asked, as_array(*values), attachments_of(*values)});
  };
  lane& home = server_.lanes().at(std::size_t{0});
  if (assign(r.of, cluster::set_of(home.index()), priority::data, false) == 0) {
    return answer(errc::lane_full);
  }
  const auto cost = delivery_cost + image.size_bytes();
  const auto posted = home.post(
      [&home, nsp = r.nsp, held = r.held, image = std::move(image), answer] {
        const callback_scope scope(home);
        const auto event = socketio::event_in(image);
        const nsp_use in(nsp);
        if (!event || !in) return answer(errc::not_supported);
        const auto handlers = nsp.core->shard(home.index()).handlers;
        const auto found = handlers->server_events.find(event->name());
        if (found == handlers->server_events.end()) return answer(errc::not_supported);
        const args values = event->args.keep();
        const turn_scope turn(nsp.core->turns());
        for (const auto& handler : found->second) {
          if (!call_user(*nsp.core, "server event", [&] { handler(values, answer); })) {
            answer(errc::request_failed);
          }
        }
      },
      cost);
  if (posted != post_result::accepted) answer(errc::server_stopped);
}

}  // namespace gossamer::detail
