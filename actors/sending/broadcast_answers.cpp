// Collects the answers of many sockets, on all nodes. It implements broadcasts with acks,
// `fetch_sockets`, the counts and the confirmation of commands. Each lane and the other nodes
// contribute parts of one result.
#include "actors/sending/broadcast_answers.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/sending/acks.hpp"
#include "actors/sending/broadcast.hpp"
#include "actors/sending/emit.hpp"
#include "actors/sending/snapshot.hpp"
#include "gossamer/waiting.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <mutex>
#include <optional>
#include <set>
#include <string>

namespace gossamer::detail {
namespace {

/// Collects a Result from several parts: lanes, nodes and sockets. Calls `done` once, when the last
/// part has finished. If the collector was made in a callback, `done` runs on that callback's lane.
/// Any thread.
template <class Result>
class collector {
 public:
  collector(int parts, std::function<void(Result)> done)
      : waiting_(parts), done_(std::move(done)) {}

  void expect_one() {
    const std::lock_guard lock(mutex_);
    ++waiting_;
  }
  /// Reports that one part is ready. `change(Result&)` adds that part's results.
  template <class Change>
  void finish(Change&& change) {
    {
      const std::lock_guard lock(mutex_);
      change(total_);
      if (--waiting_ != 0) return;
    }
    context_.run(
        [done = std::move(done_), total = std::move(total_)]() mutable { done(std::move(total)); });
  }
  void part_refused() {
    finish([](Result& total) { total.complete = false; });
  }

 private:
  std::mutex mutex_;
  std::int64_t waiting_;
  Result total_;
  std::function<void(Result)> done_;
  resumption context_;
};

// -- emits with acks ------------------------------------------------------------------------------

struct collected_acks : broadcast_answers {
  error_code limit;  // The limit that has cost an answer of another node, if there is one.
};

class answer_collector final : public ack_sink, public collector<collected_acks> {
 public:
  using collector::collector;

  void expect(const socket_id&) override { expect_one(); }
  void settle(const socket_id&, const result<args>& answer) override {
    finish([&](collected_acks& answers) {
      if (answer) {
        answers.responses.push_back(*answer);
      } else if (answer.error() != errc::disconnected) {
        answers.complete = false;
      }
    });
  }
  void lane_done() override {
    finish([](collected_acks&) {});
  }
  void nodes_done(const cluster::ack_outcome& outcome) {
    finish([&](collected_acks& answers) {
      for (const auto& answer : outcome.answers) {
        answers.responses.push_back(socketio::args_in(answer.json, answer.attachments));
      }
      answers.complete = answers.complete && outcome.complete;
      for (const auto& absentee : outcome.missing) answers.missing.push_back(absentee.node.name);
      answers.gone = names_of(outcome.gone);
      answers.limit = outcome.limit;
    });
  }
  /// Notes why the other nodes were not asked. Their part of the result stays open.
  void link_full(server_core& server) {
    const error_code limit = cluster::errc::link_full;
    if (server.limiter().allows("full link", server.lanes().now()))
      server.log().warn("cluster: a request has reached a limit: {}", limit.message());
    expect_one();
    finish([&](collected_acks& answers) { answers.limit = limit; });
  }
};

}  // namespace

void fan_out_with_ack(const selection_job& job, lane_index current_lane, const ack_request& request,
                      const std::shared_ptr<ack_sink>& sink) {
  // As in Node, an emit without a timeout does not wait.
  const auto limit = job.flags.timeout.value_or(milliseconds(1));
  notify_actors(job, current_lane, request.frames);  // Actors get the event, but do not answer.
  std::size_t selected_count = 0;
  std::size_t sent_count = 0;
  for (const auto& socket_handle : refs_of(job, current_lane)) {
    auto* socket = job.nsp.server().find(socket_handle);
    if (socket == nullptr || !socket->is_open()) continue;
    sink->expect(socket_handle.id);
    ++selected_count;
    const auto error = expect_ack(
        *socket, request.id, limit,
        [sink, id = socket_handle.id](const result<args>& answer) { sink->settle(id, answer); });
    if (error) {
      sink->settle(socket_handle.id, error);
      continue;
    }
    lane_event event(nullptr, job.nsp, current_lane, request.frames, 0);
    if (!send_now(*socket, event, job.flags.is_volatile)) ++sent_count;
  }
  if (job.trace != nullptr)
    job.trace->on_lane(job, current_lane, request.frames, sent_count, selected_count - sent_count);
  sink->lane_done();
}

namespace {

// -- fetch_sockets, count_sockets -----------------------------------------------------------------

/// The sockets and rooms that lanes and nodes have found.
struct found_parts {
  bool complete = true;
  std::vector<socket_snapshot> local_sockets;
  std::size_t count = 0;        // The sockets of this node that are counted but not listed.
  std::set<std::string> rooms;  // The rooms of this node.
  cluster::request_outcome nodes;
};
using part_collector = std::shared_ptr<collector<found_parts>>;

/// Visits the answers of other nodes that are messages of this kind.
template <class Part, class Visit>
void each_part(found_parts& parts, const Visit& visit) {
  for (auto& answer : parts.nodes.answers) {
    for (auto& part : answer.parts) {
      if (auto* const message = std::get_if<Part>(&part)) visit(*message);
    }
  }
}

/// Returns `total` with the names of the nodes that have not answered.
template <class Result>
Result with_missing_nodes(Result total, const found_parts& parts) {
  total.complete = parts.complete && parts.nodes.complete;
  total.missing = names_of(parts.nodes.missing);
  total.gone = names_of(parts.nodes.gone);
  return total;
}

/// Keeps the `limit` items with the lowest ids, and returns how many it has removed.
template <class Item, class IdOf>
std::size_t keep_lowest(std::vector<Item>& items, std::size_t limit, IdOf id_of_item) {
  if (items.size() <= limit) return 0;
  const std::size_t surplus = items.size() - limit;
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(limit);
  std::ranges::nth_element(items, end, {}, id_of_item);
  items.erase(end, items.end());
  return surplus;
}

fetched_sockets to_fetched_sockets(const nsp_ref& nsp, found_parts&& parts, std::size_t limit) {
  fetched_sockets total;
  total.omitted = parts.count;
  total.sockets = std::move(parts.local_sockets);
  each_part<cluster::sockets_found>(parts, [&](auto& message) {
    for (auto& description : message.sockets)
      total.sockets.push_back(snapshot_of(nsp, std::move(description)));
    total.omitted += message.omitted;
  });
  total.omitted += keep_lowest(total.sockets, limit, [](const socket_snapshot& snapshot) {
    return snapshot.foreign_id ? std::string_view(*snapshot.foreign_id) : snapshot.ref.id.text();
  });
  return with_missing_nodes(std::move(total), parts);
}

counted_sockets to_counted_sockets(found_parts&& parts) {
  counted_sockets total;
  total.sockets = parts.count;
  each_part<cluster::socket_count>(parts, [&](auto& message) { total.sockets += message.count; });
  return with_missing_nodes(std::move(total), parts);
}

found_rooms to_found_rooms(found_parts&& parts) {
  each_part<cluster::rooms_found>(parts, [&](auto& message) {
    for (auto& room : message.rooms) parts.rooms.insert(std::move(room));
  });
  found_rooms total;
  total.rooms.assign(parts.rooms.begin(), parts.rooms.end());
  return with_missing_nodes(std::move(total), parts);
}

found_parts snapshots(const selection_job& job, lane_index current_lane, std::size_t limit) {
  std::vector<socket_core*> selected;
  job.each(current_lane, [&](socket_core& socket) { selected.push_back(&socket); });
  found_parts lane_parts;
  lane_parts.count =
      keep_lowest(selected, limit, [](const socket_core* socket) { return socket->id.text(); });
  for (socket_core* const socket : selected) {
    lane_parts.local_sockets.push_back(
        {socket->ref(), rooms_of(socket->ref()),
         socket->extras == nullptr ? "{}" : boost::json::serialize(socket->extras->data),
         handshake_of(socket->ref())});
  }
  return lane_parts;
}

// -- all requests --------------------------------------------------------------------------------

/// The lanes of this node that a request visits.
enum class visited_lanes : std::uint8_t { none, with_receivers, with_connecting };

std::uint64_t mask_of(const selection_job& job, visited_lanes visited) {
  if (visited == visited_lanes::none) return 0;
  return visited == visited_lanes::with_receivers ? job.lanes() : job.lanes_with_connecting();
}

/// Runs `action(job, lane, collector)` on the visited lanes, and `ask_nodes(nsp, nodes, collector)`
/// if there may be other nodes. `make(parts)` makes the collector. If there is nobody to ask,
/// `on_nobody()` is called instead. `event` is what the request sends to sockets, for a trace.
template <class Make, class Act, class AskNodes, class None>
void ask_all(const nsp_ref& nsp, const recipients& selection, visited_lanes visited,
             std::size_t cost, post_kind kind, const Make& make, const Act& action,
             const AskNodes& ask_nodes, const None& on_nobody,
             const socketio::frame_set* event = nullptr) {
  std::invoke_result_t<const Make&, int> collector;
  int refused_count = 0;
  if (const nsp_use pinned_nsp(nsp); pinned_nsp) {
    const auto job = std::make_shared<const selection_job>(*nsp.core, selection);
    const auto mask = mask_of(*job, visited);
    if (event != nullptr && job->trace != nullptr) job->trace->on_source(*nsp.core, *event, {});
    auto* const nodes = nodes_for(*nsp.core, selection);
    if (const int parts = std::popcount(mask) + (nodes == nullptr ? 0 : 1); parts != 0) {
      collector = make(parts);
      if (nodes != nullptr && ask_nodes(*nsp.core, *nodes, collector)) ++refused_count;
      (void)on_lanes(
          job, mask, cost, kind,
          [job, collector, action](lane_index current_lane) {
            action(*job, current_lane, collector);
          },
          [&](lane_index) { ++refused_count; });
    }
  }
  // These calls come after the nsp_use has ended, because both may call the application.
  if (collector == nullptr) return on_nobody();
  for (; refused_count != 0; --refused_count) collector->part_refused();
}

void send_ack_request(const nsp_ref& nsp, const recipients& selection, ack_request&& request,
                      std::function<void(collected_acks)> done) {
  if (!selection.flags.compress) request.frames.set_plain_only();
  const auto cost = delivery_cost + request.frames.size_bytes();
  const auto ask_nodes = [&](const nsp_core& core, cluster::adapter& nodes,
                             const std::shared_ptr<answer_collector>& collector) -> error_code {
    auto image = image_for_nodes(core, selection, request.frames);
    if (!image) return errc::bad_arguments;
    const error_code error = nodes.ask(
        cluster::broadcast_ack{{},
                               selection.flags.timeout.value_or(milliseconds(1)),
                               std::move(*image),
                               by_names(selection),
                               selection.sender ? id_of(*selection.sender) : ""},
        [collector](const cluster::ack_outcome& outcome) { collector->nodes_done(outcome); });
    if (error == cluster::errc::link_full) collector->link_full(core.server());
    return error;
  };
  ask_all(
      nsp, selection, visited_lanes::with_receivers, cost, post_kind::data,
      [&](int parts) { return std::make_shared<answer_collector>(parts, std::move(done)); },
      [request](const selection_job& job, lane_index current_lane,
                const std::shared_ptr<answer_collector>& collector) {
        fan_out_with_ack(job, current_lane, request, collector);
      },
      ask_nodes, [&] { done({}); }, &request.frames);
}

task<broadcast_answers> wait_for_answers(nsp_ref nsp, recipients selection,
                                         result<ack_request> request) {
  if (!request) co_return broadcast_answers{/*complete=*/false, {}, {}, {}, {}};
  co_return co_await completion<broadcast_answers>([&](auto done) {
    send_ack_request(nsp, selection, std::move(*request), broadcast_ack_handler(std::move(done)));
  });
}

}  // namespace

error_code broadcast_with_ack(const nsp_ref& nsp, const recipients& selection,
                              std::string_view event, const args_view& arguments,
                              broadcast_ack_handler done) {
  auto request = encode_ack_request(nsp, event, arguments);
  if (!request) return request.error();
  send_ack_request(nsp, selection, std::move(*request), std::move(done));
  return {};
}

error_code ask_elsewhere(const socket_ref& target, std::string_view event,
                         const args_view& arguments, emit_flags flags, ack_handler done) {
  constexpr milliseconds default_timeout{60'000};
  if (!flags.timeout) flags.timeout = default_timeout;
  auto request = encode_ack_request(target.in(), event, arguments);
  if (!request) return request.error();
  send_ack_request(target.in(), only(target, flags), std::move(*request),
                   [done = std::move(done)](const collected_acks& answers) {
                     if (!answers.responses.empty()) return done(answers.responses.front());
                     if (answers.limit) return done(answers.limit);
                     done(answers.complete ? errc::disconnected : errc::ack_timeout);
                   });
  return {};
}

task<broadcast_answers> broadcast_with_ack(const nsp_ref& nsp, const recipients& selection,
                                           std::string_view event, const args_view& arguments) {
  return wait_for_answers(nsp, selection, encode_ack_request(nsp, event, arguments));
}

namespace {

/// Sends `request` with this selection to the other nodes, and runs `action(job, lane)` on the
/// visited lanes of this node. `done` gets all results together.
template <class Request, class Act>
void find_all(const nsp_ref& nsp, const recipients& selection, Request request,
              visited_lanes visited, std::function<void(found_parts)> done, const Act& action) {
  const auto ask_nodes = [&](const nsp_core& core, cluster::adapter& nodes,
                             const part_collector& shared_collector) {
    request.nsp = core.name();
    if constexpr (requires { request.receivers; }) request.receivers = by_names(selection);
    return nodes.ask(
        std::move(request), node_answer_timeout,
        [shared_collector](cluster::request_outcome outcome) {
          shared_collector->finish([&](found_parts& total) { total.nodes = std::move(outcome); });
        });
  };
  ask_all(
      nsp, selection, visited, delivery_cost, post_kind::control,
      [&](int parts) { return std::make_shared<collector<found_parts>>(parts, std::move(done)); },
      [action](const selection_job& job, lane_index current_lane,
               const part_collector& shared_collector) {
        auto lane_parts = action(job, current_lane);
        shared_collector->finish([&](found_parts& total) {
          total.count += lane_parts.count;
          total.rooms.merge(lane_parts.rooms);
          for (auto& snapshot : lane_parts.local_sockets)
            total.local_sockets.push_back(std::move(snapshot));
        });
      },
      ask_nodes, [&] { done({}); });
}

found_parts find_nothing(const selection_job&, lane_index) {
  return {};
}

void add_missing(applied_commands& total, std::vector<std::string> names) {
  for (auto& name : names) {
    total.complete = false;
    if (!std::ranges::contains(total.missing, name)) total.missing.push_back(std::move(name));
  }
}

applied_commands to_applied_commands(found_parts&& parts) {
  auto total = with_missing_nodes(applied_commands(), parts);
  each_part<cluster::socket_count>(
      parts, [&](auto& message) { add_missing(total, std::move(message.unconfirmed)); });
  return total;
}

/// Returns the adapter that reaches the other nodes, or null if there are none.
std::shared_ptr<cluster::adapter> other_nodes_of(const nsp_ref& nsp) {
  const nsp_use pinned_nsp(nsp);
  return pinned_nsp && nodes_for(*nsp.core, {}) != nullptr ? nsp.core->server().nodes : nullptr;
}

}  // namespace

// Calls `done` when all lanes and nodes have applied the caller's earlier commands: an empty
// request follows them through the same queues. `until_published` also waits until the nodes know
// each other's new rooms.
void confirm_commands(const nsp_ref& nsp, const recipients& selection, bool until_published,
                      std::function<void(applied_commands)> done) {
  using purpose = cluster::count_purpose;
  const cluster::count_sockets request{
      {}, {}, {}, until_published ? purpose::published : purpose::applied};
  auto publish = [nsp, until_published, done = std::move(done)](found_parts parts) {
    auto total = to_applied_commands(std::move(parts));
    const auto nodes = until_published ? other_nodes_of(nsp) : nullptr;
    if (nodes == nullptr) return done(std::move(total));
    nodes->when_published(
        [total = std::move(total), done](std::vector<std::string> missing) mutable {
          add_missing(total, std::move(missing));
          done(std::move(total));
        });
  };
  find_all(nsp, selection, request, visited_lanes::with_connecting, std::move(publish),
           find_nothing);
}

void count_remote_sockets(const nsp_ref& nsp, const recipients& selection, count_handler done) {
  find_all(
      nsp, selection, cluster::count_sockets{{}, {}, {}, cluster::count_purpose::with_connecting},
      visited_lanes::none,
      [done = std::move(done)](found_parts parts) { done(to_counted_sockets(std::move(parts))); },
      find_nothing);
}

void fetch_sockets(const nsp_ref& nsp, const recipients& selection, fetch_handler done,
                   const fetch_options& options) {
  find_all(
      nsp, selection, cluster::fetch_sockets{{}, {}, {}, options.limit, options.with_handshakes},
      visited_lanes::with_receivers,
      [nsp, options, done = std::move(done)](found_parts parts) {
        done(to_fetched_sockets(nsp, std::move(parts), options.limit));
      },
      [options](const selection_job& job, lane_index current_lane) {
        return snapshots(job, current_lane, options.limit);
      });
}

void count_selected(const nsp_ref& nsp, const recipients& selection, bool with_connecting,
                    count_handler done) {
  find_all(
      nsp, selection, cluster::count_sockets(), visited_lanes::with_receivers,
      [done = std::move(done)](found_parts parts) { done(to_counted_sockets(std::move(parts))); },
      [with_connecting](const selection_job& job, lane_index current_lane) {
        found_parts lane_parts;
        const auto count = [&](const socket_core&) { ++lane_parts.count; };
        if (with_connecting) {
          job.each</*closing_too=*/false, /*connecting_too=*/true>(current_lane, count);
        } else {
          job.each(current_lane, count);
        }
        return lane_parts;
      });
}

void count_sockets(const nsp_ref& nsp, const recipients& selection, count_handler done) {
  count_selected(nsp, selection, /*with_connecting=*/false, std::move(done));
}

void fetch_rooms(const nsp_ref& nsp, const recipients& selection, rooms_handler done) {
  find_all(
      nsp, selection, cluster::fetch_rooms(), visited_lanes::with_receivers,
      [done = std::move(done)](found_parts parts) { done(to_found_rooms(std::move(parts))); },
      [](const selection_job& job, lane_index current_lane) {
        found_parts lane_parts;
        job.each(current_lane, [&](const socket_core& socket) {
          for (auto& room : rooms_of(socket.ref())) lane_parts.rooms.insert(std::move(room));
        });
        return lane_parts;
      });
}

task<found_rooms> fetch_rooms(nsp_ref nsp) {
  co_return co_await completion<found_rooms>(
      [&](auto done) { fetch_rooms(nsp, {}, std::move(done)); });
}

}  // namespace gossamer::detail
