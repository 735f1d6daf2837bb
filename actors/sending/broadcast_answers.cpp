// Collects the answers of many sockets, on all nodes.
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

/// Collects a Result from lanes, nodes and sockets. Calls `done` once, when none of them is left to
/// wait for: where it was made, see resumption. Any thread.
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
      change(all_);
      if (--waiting_ != 0) return;
    }
    where_.run(
        [done = std::move(done_), all = std::move(all_)]() mutable { done(std::move(all)); });
  }
  void part_refused() {
    finish([](Result& all) { all.complete = false; });
  }

 private:
  std::mutex mutex_;
  std::int64_t waiting_;
  Result all_;
  std::function<void(Result)> done_;
  resumption where_;
};

// -- emits with acks ------------------------------------------------------------------------------

class answer_collector final : public ack_sink, public collector<broadcast_answers> {
 public:
  using collector::collector;

  void expect(const socket_id&) override { expect_one(); }
  void settle(const socket_id&, const result<args>& answer) override {
    finish([&](broadcast_answers& all) {
      if (answer) {
        all.responses.push_back(*answer);
      } else if (answer.error() == errc::ack_timeout) {  // a client that left is not waited for
        all.complete = false;
      }
    });
  }
  void lane_done() override {
    finish([](broadcast_answers&) {});
  }
  void nodes_done(const cluster::ack_outcome& found) {
    finish([&](broadcast_answers& all) {
      for (const auto& one : found.answers) {
        all.responses.push_back(socketio::args_in(one.json, one.attachments));
      }
      all.complete = all.complete && found.complete;
      for (const auto& one : found.missing) all.missing.push_back(one.node.name);
      all.gone = names_of(found.gone);
    });
  }
};

}  // namespace

void fan_out_with_ack(const selection_job& job, lane_index here, const ack_request& asked,
                      const std::shared_ptr<ack_sink>& sink) {
  // As in Node, an emit without a timeout does not wait.
  const auto limit = job.flags.timeout.value_or(milliseconds(1));
  tell_actors(job, here, asked.frames);  // they do not answer
  std::size_t selected_count = 0;
  std::size_t sent_count = 0;
  for (const auto& ref : refs_of(job, here)) {
    auto* socket = job.nsp.server().find(ref);
    if (socket == nullptr || !socket->is_open()) continue;
    sink->expect(ref.id);
    ++selected_count;
    const auto failed =
        expect_ack(*socket, asked.id, limit,
                   [sink, id = ref.id](const result<args>& answer) { sink->settle(id, answer); });
    if (failed) {
      sink->settle(ref.id, errc::ack_timeout);
      continue;
    }
    lane_event event(nullptr, job.nsp, here, asked.frames, 0);
    if (!send_now(*socket, event, job.flags.is_volatile)) ++sent_count;
  }
  if (job.trace != nullptr)
    job.trace->on_lane(job, here, asked.frames, sent_count, selected_count - sent_count);
  sink->lane_done();
}

namespace {

// -- fetch_sockets, count_sockets -----------------------------------------------------------------

/// The sockets and rooms that lanes and nodes have found.
struct found_parts {
  bool complete = true;
  std::vector<socket_snapshot> here;
  std::size_t count = 0;        // here, if they are only counted
  std::set<std::string> rooms;  // here
  cluster::request_outcome nodes;
};
using part_collector = std::shared_ptr<collector<found_parts>>;

/// Visits the answers of other nodes that are messages of this kind.
template <class Part, class Visit>
void each_part(found_parts& of, const Visit& visit) {
  for (auto& answer : of.nodes.answers) {
    for (auto& part : answer.parts) {
      if (auto* const found = std::get_if<Part>(&part)) visit(*found);
    }
  }
}

/// Says which nodes the result lacks.
template <class Result>
Result with_gaps(Result all, const found_parts& from) {
  all.complete = from.complete && from.nodes.complete;
  all.missing = names_of(from.nodes.missing);
  all.gone = names_of(from.nodes.gone);
  return all;
}

/// Keeps the `limit` items with the lowest ids, and returns how many it has removed.
template <class Item, class IdOf>
std::size_t keep_lowest(std::vector<Item>& all, std::size_t limit, IdOf id_of_item) {
  if (all.size() <= limit) return 0;
  const std::size_t surplus = all.size() - limit;
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(limit);
  std::ranges::nth_element(all, end, {}, id_of_item);
  all.erase(end, all.end());
  return surplus;
}

fetched_sockets fetched(const nsp_ref& in, found_parts&& from, std::size_t limit) {
  fetched_sockets all;
  all.omitted = from.count;
  all.sockets = std::move(from.here);
  each_part<cluster::sockets_found>(from, [&](auto& found) {
    for (auto& one : found.sockets) all.sockets.push_back(snapshot_of(in, std::move(one)));
    all.omitted += found.omitted;
  });
  all.omitted += keep_lowest(all.sockets, limit, [](const socket_snapshot& one) {
    return one.foreign_id ? std::string_view(*one.foreign_id) : one.ref.id.text();
  });
  return with_gaps(std::move(all), from);
}

counted_sockets counted(found_parts&& from) {
  counted_sockets all;
  all.sockets = from.count;
  each_part<cluster::socket_count>(from, [&](auto& found) { all.sockets += found.count; });
  return with_gaps(std::move(all), from);
}

found_rooms rooms_in(found_parts&& from) {
  each_part<cluster::rooms_found>(from, [&](auto& found) {
    for (auto& one : found.rooms) from.rooms.insert(std::move(one));
  });
  found_rooms all;
  all.rooms.assign(from.rooms.begin(), from.rooms.end());
  return with_gaps(std::move(all), from);
}

found_parts snapshots(const selection_job& job, lane_index here, std::size_t limit) {
  std::vector<socket_core*> selected;
  job.each(here, [&](socket_core& socket) { selected.push_back(&socket); });
  found_parts found;
  found.count = keep_lowest(selected, limit, [](const socket_core* one) { return one->id.text(); });
  for (socket_core* const one : selected) {
    found.here.push_back({one->ref(), rooms_of(one->ref()),
                          one->extras == nullptr ? "{}" : boost::json::serialize(one->extras->data),
                          handshake_of(one->ref())});
  }
  return found;
}

// -- all requests --------------------------------------------------------------------------------

/// The lanes of this node that a request visits.
enum class visited_lanes : std::uint8_t { none, with_receivers, with_connecting };

std::uint64_t mask_of(const selection_job& job, visited_lanes which) {
  if (which == visited_lanes::none) return 0;
  return which == visited_lanes::with_receivers ? job.lanes() : job.lanes_with_connecting();
}

/// Runs `act(job, here, collector)` on the visited lanes, and `ask_nodes(nsp, nodes, collector)` if
/// there may be others. `make(parts)` makes the collector, unless there is nobody to ask: then
/// `none()` is called. `event` is what the request sends to sockets, for a trace.
template <class Make, class Act, class AskNodes, class None>
void ask_all(const nsp_ref& nsp, const recipients& to, visited_lanes visited, std::size_t cost,
             post_kind kind, const Make& make, const Act& act, const AskNodes& ask_nodes,
             const None& none, const socketio::frame_set* event = nullptr) {
  std::invoke_result_t<const Make&, int> collector;
  int refused = 0;
  if (const nsp_use in(nsp); in) {
    const auto job = std::make_shared<const selection_job>(*nsp.core, to);
    const auto mask = mask_of(*job, visited);
    if (event != nullptr && job->trace != nullptr) job->trace->on_source(*nsp.core, *event, {});
    auto* const nodes = nodes_for(*nsp.core, to);
    if (const int parts = std::popcount(mask) + (nodes == nullptr ? 0 : 1); parts != 0) {
      collector = make(parts);
      if (nodes != nullptr && ask_nodes(*nsp.core, *nodes, collector)) ++refused;
      (void)on_lanes(
          job, mask, cost, kind,
          [job, collector, act](lane_index here) { act(*job, here, collector); },
          [&](lane_index) { ++refused; });
    }
  }
  // These calls come after the nsp_use has ended, because both may call the application.
  if (collector == nullptr) return none();
  for (; refused != 0; --refused) collector->part_refused();
}

void send_ack_request(const nsp_ref& nsp, const recipients& to, ack_request&& asked,
                      broadcast_ack_handler done) {
  if (!to.flags.compress) asked.frames.set_plain_only();
  const auto cost = delivery_cost + asked.frames.size_bytes();
  const auto ask_nodes = [&](const nsp_core& in, cluster::adapter& nodes,
                             const std::shared_ptr<answer_collector>& collector) -> error_code {
    auto image = image_for_nodes(in, to, asked.frames);
    if (!image) return errc::bad_arguments;
    return nodes.ask(
        cluster::broadcast_ack{{},
                               to.flags.timeout.value_or(milliseconds(1)),
                               std::move(*image),
                               by_names(to),
                               to.sender ? id_of(*to.sender) : ""},
        [collector](const cluster::ack_outcome& found) { collector->nodes_done(found); });
  };
  ask_all(
      nsp, to, visited_lanes::with_receivers, cost, post_kind::data,
      [&](int parts) { return std::make_shared<answer_collector>(parts, std::move(done)); },
      [asked](const selection_job& job, lane_index here,
              const std::shared_ptr<answer_collector>& collector) {
        fan_out_with_ack(job, here, asked, collector);
      },
      ask_nodes, [&] { done({}); }, &asked.frames);
}

task<broadcast_answers> wait_for_answers(nsp_ref nsp, recipients to, result<ack_request> asked) {
  if (!asked) co_return broadcast_answers{false, {}, {}, {}, {}};
  co_return co_await completion<broadcast_answers>(
      [&](auto done) { send_ack_request(nsp, to, std::move(*asked), std::move(done)); });
}

}  // namespace

error_code broadcast_with_ack(const nsp_ref& nsp, const recipients& to, std::string_view event,
                              const args_view& items, broadcast_ack_handler done) {
  auto asked = encode_ack_request(nsp, event, items);
  if (!asked) return asked.error();
  send_ack_request(nsp, to, std::move(*asked), std::move(done));
  return {};
}

task<broadcast_answers> broadcast_with_ack(const nsp_ref& nsp, const recipients& to,
                                           std::string_view event, const args_view& items) {
  return wait_for_answers(nsp, to, encode_ack_request(nsp, event, items));
}

namespace {

/// Sends `request` with this selection to all nodes, and on this one runs `act(job, here)` on the
/// visited lanes.
template <class Request, class Act>
void find_all(const nsp_ref& nsp, const recipients& which, Request request, visited_lanes visited,
              std::function<void(found_parts)> done, const Act& act) {
  const auto ask_nodes = [&](const nsp_core& in, cluster::adapter& nodes,
                             const part_collector& all) {
    request.nsp = in.name();
    if constexpr (requires { request.which; }) request.which = by_names(which);
    return nodes.ask(std::move(request), node_answer_timeout,
                     [all](cluster::request_outcome found) {
                       all->finish([&](found_parts& into) { into.nodes = std::move(found); });
                     });
  };
  ask_all(
      nsp, which, visited, delivery_cost, post_kind::control,
      [&](int parts) { return std::make_shared<collector<found_parts>>(parts, std::move(done)); },
      [act](const selection_job& job, lane_index here, const part_collector& all) {
        auto found = act(job, here);
        all->finish([&](found_parts& into) {
          into.count += found.count;
          into.rooms.merge(found.rooms);
          for (auto& one : found.here) into.here.push_back(std::move(one));
        });
      },
      ask_nodes, [&] { done({}); });
}

found_parts find_nothing(const selection_job&, lane_index) {
  return {};
}

void add_missing(applied_commands& to, std::vector<std::string> names) {
  for (auto& name : names) {
    to.complete = false;
    if (std::ranges::count(to.missing, name) == 0) to.missing.push_back(std::move(name));
  }
}

applied_commands applied(found_parts&& from) {
  auto all = with_gaps(applied_commands(), from);
  each_part<cluster::socket_count>(
      from, [&](auto& found) { add_missing(all, std::move(found.unconfirmed)); });
  return all;
}

/// Null if there are no other nodes.
std::shared_ptr<cluster::adapter> other_nodes_of(const nsp_ref& nsp) {
  const nsp_use in(nsp);
  return in && nodes_for(*nsp.core, {}) != nullptr ? nsp.core->server().nodes : nullptr;
}

}  // namespace

void confirm_commands(const nsp_ref& nsp, const recipients& which, bool until_published,
                      std::function<void(applied_commands)> done) {
  using purpose = cluster::count_purpose;
  const cluster::count_sockets request{
      {}, {}, {}, until_published ? purpose::published : purpose::applied};
  auto publish = [nsp, until_published, done = std::move(done)](found_parts found) {
    auto all = applied(std::move(found));
    const auto nodes = until_published ? other_nodes_of(nsp) : nullptr;
    if (nodes == nullptr) return done(std::move(all));
    nodes->when_published([all = std::move(all), done](std::vector<std::string> missing) mutable {
      add_missing(all, std::move(missing));
      done(std::move(all));
    });
  };
  find_all(nsp, which, request, visited_lanes::with_connecting, std::move(publish), find_nothing);
}

void count_remote_sockets(const nsp_ref& nsp, const recipients& which, count_handler done) {
  find_all(
      nsp, which, cluster::count_sockets{{}, {}, {}, cluster::count_purpose::with_connecting},
      visited_lanes::none,
      [done = std::move(done)](found_parts all) { done(counted(std::move(all))); }, find_nothing);
}

void fetch_sockets(const nsp_ref& nsp, const recipients& which, fetch_handler done,
                   const fetch_options& how) {
  find_all(
      nsp, which, cluster::fetch_sockets{{}, {}, {}, how.limit, how.with_handshakes},
      visited_lanes::with_receivers,
      [nsp, how, done = std::move(done)](found_parts all) {
        done(fetched(nsp, std::move(all), how.limit));
      },
      [how](const selection_job& job, lane_index here) { return snapshots(job, here, how.limit); });
}

void count_selected(const nsp_ref& nsp, const recipients& which, bool with_connecting,
                    count_handler done) {
  find_all(
      nsp, which, cluster::count_sockets(), visited_lanes::with_receivers,
      [done = std::move(done)](found_parts all) { done(counted(std::move(all))); },
      [with_connecting](const selection_job& job, lane_index here) {
        found_parts found;
        const auto count = [&](const socket_core&) { ++found.count; };
        with_connecting ? job.each<false, true>(here, count) : job.each(here, count);
        return found;
      });
}

void count_sockets(const nsp_ref& nsp, const recipients& which, count_handler done) {
  count_selected(nsp, which, false, std::move(done));
}

void fetch_rooms(const nsp_ref& nsp, const recipients& which, rooms_handler done) {
  find_all(
      nsp, which, cluster::fetch_rooms(), visited_lanes::with_receivers,
      [done = std::move(done)](found_parts all) { done(rooms_in(std::move(all))); },
      [](const selection_job& job, lane_index here) {
        found_parts found;
        job.each(here, [&](const socket_core& socket) {
          for (auto& room : rooms_of(socket.ref())) found.rooms.insert(std::move(room));
        });
        return found;
      });
}

task<found_rooms> fetch_rooms(nsp_ref nsp) {
  co_return co_await completion<found_rooms>(
      [&](auto done) { fetch_rooms(nsp, {}, std::move(done)); });
}

}  // namespace gossamer::detail
