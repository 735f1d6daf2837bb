#include "tests/simulation/session_load.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"
#include "tests/simulation/room_load.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::simulation {

using session_recovery::barrier_stamps;
using session_recovery::fetch_result;
using session_recovery::offered_session;
using session_recovery::session_batch;
using session_recovery::session_states;
using claim_end = session_ledger::claim_end;

namespace {

/// So small that a leaving node has several batches under way.
constexpr std::size_t model_batch_max = 3;

directory::room_key key_of_room(const std::string& room) {
  return room_load::keys().room("/", room);
}

std::size_t lane_in(std::uint64_t number) {
  return number % model_lanes::count;
}

/// A node's own events have no serial there, and no cursor skips them.
bool is_skipped(const session_recovery::cursor_list& cursors, const node_id& origin,
                std::uint64_t serial) {
  return serial != 0 && skips(cursors, origin, serial);
}

}  // namespace

session_load::session_load(wired_node& owner, gossamer::node::service_hub& hub,
                           session_ledger& clients)
    : node_(owner), hub_(hub), clients_(clients), lanes_(owner, 8) {
  session_recovery::session_handover::driver& host = *this;
  for (std::size_t i = 0; i < model_lanes::count; ++i)
    cores_.emplace_back(host, static_cast<lane_index>(i), owner.random().next() >> 8U);
}

session_load::~session_load() {
  send_clients_away();
  for (const auto& [pid, one] : sessions_) {
    if (one.is != stage::prepared) clients_.removed(pid);
  }
}

// -- sessions and events --------------------------------------------------------------------------

void session_load::add(const session_id& pid, session made) {
  node_.execute(
      node_.directory().join(node_.now(), key_of_room(made.room), directory::joiner::members));
  sessions_.emplace(pid, std::move(made));
}

void session_load::drop(const session_id& pid) {
  const session gone = std::move(sessions_.extract(pid).mapped());
  if (gone.is != stage::prepared) clients_.removed(pid);
  node_.execute(
      node_.directory().leave(node_.now(), key_of_room(gone.room), directory::joiner::members));
}

void session_load::connect(const std::string& room) {
  if (joining_) return;
  node_.gaps().client_arrived(node_.now());
  auto& rooms = node_.directory();
  node_.execute(rooms.join(node_.now(), key_of_room(room), directory::joiner::members));
  node_.execute(rooms.flush(node_.now(), true));
  joining_ = {room, rooms.head()};
}

// Until all know of the room, events may skip a new client, whatever the handover does.
void session_load::finish_connect() {
  if (!joining_ || !node_.directory().everybody_has(joining_->second)) return;
  const std::string room = std::exchange(joining_, std::nullopt)->first;
  const session_id pid(node_.random(), node_.core().self().tag, lane_index{0});
  sessions_.emplace(pid, session{room, lane_in(node_.random().next())});
  clients_.connected(pid, room, node_.boot().machine);
}

void session_load::disconnect(const session_id& pid) {
  sessions_.at(pid).is = stage::away;
  clients_.disconnected(pid);
}

void session_load::expire() {
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    const auto& [pid, one] = *at++;
    if (one.is == stage::away && !clients_.clients().contains(pid)) drop(session_id(pid));
  }
}

void session_load::broadcast(const std::string& room) {
  const std::uint64_t number = clients_.next_number(node_.self(), room);
  const directory::room_key key = key_of_room(room);
  const cluster::broadcast m{
      {"/", bytes("[" + std::to_string(number) + "]"), {}, false, true}, {{room}, {}}, {}};
  node_.publish({&key, 1}, m, cluster::priority::data);
  record(node_.self(), room, number, 0);
}

void session_load::record(const node_id& origin, const std::string& room, std::uint64_t number,
                          std::uint64_t serial) {
  post_to_all([this, origin, room, number, serial, stamp = ++stamp_] {
    for (auto& [pid, one] : sessions_) {
      if (one.lane != lane_ || one.room != room || is_skipped(one.cursors, origin, serial))
        continue;
      if (one.is == stage::connected) {
        clients_.received(pid, origin, number, !one.cursors.empty());
      } else {
        one.tail.push_back({origin, number, stamp, serial});
      }
    }
  });
}

void session_load::heard(const node_id& from, cluster::message& what) {
  if (is_closed_) return;
  if (const auto* const serial = serial_of(what)) cursors_.hear(from, *serial);
  if (const auto* const b = std::get_if<cluster::broadcast>(&what)) {
    record(from, b->to.rooms.at(0), std::stoull(std::string(b->image.json.view().substr(1))),
           b->serial);
  } else if (const auto* const mark = std::get_if<cluster::barrier>(&what)) {
    lanes_.post(lane_in(mark->number), [this, from, mark = *mark, stamp = ++stamp_] {
      core().barrier(from, mark.number, stamp, node_.now(), {{from, mark.serial}});
    });
  } else if (const auto* const answer = std::get_if<cluster::cursor_answer>(&what)) {
    cursors_.receive(from, *answer);
  }
}

void session_load::settle_cursors() {
  auto orders = cursors_.take();
  if (!orders.queries.empty()) cursors_.audit();
  for (auto& [origin, query] : orders.queries) {
    for (const auto& room : query.rooms) query.room_keys.push_back(key_of_room(room).hash);
    if (origin == node_.self()) {
      cursors_.receive(origin, node_.gaps().answer(origin, query));
      settle_cursors();
    } else {
      flush_interest();
      (void)node_.exchange().send(origin, query, cluster::priority::control, node_.now());
    }
  }
  if (orders.gaps.empty()) return;
  const auto lacks_events = [](const auto& one) {
    return one->state == session_recovery::cursor_state::lacks_events;
  };
  for (auto& [pid, one] : sessions_) {
    if (std::ranges::any_of(one.cursors, lacks_events)) end_with_gap(pid, one);
  }
}

void session_load::end_with_gap(const session_id& pid, session& one) {
  one.is_whole = false;
  if (one.is != stage::connected) return;
  one.is = stage::away;
  clients_.lose(pid, "has a gap");
}

void session_load::missed(bool follows_late_join) {
  for (auto& [pid, one] : sessions_) {
    if (follows_late_join) clients_.excuse(pid);
    end_with_gap(pid, one);
  }
}

// -- clients that come back -----------------------------------------------------------------------

void session_load::claim(const session_id& pid) {
  clients_.claim_begins(pid);
  waiting_.emplace(++last_waiter_, waiting_client{pid, node_.now() + claim_time_max});
  try_claim(last_waiter_);
}

void session_load::try_claim(std::uint64_t waiter) {
  if (!waiting_.contains(waiter)) return;
  const session_id pid = waiting_.at(waiter).pid;
  const auto found = sessions_.find(pid);
  if (found == sessions_.end()) {
    ++fetches_count_;
    return lanes_.post(lane_in(waiter),
                       [this, pid, waiter] { core().fetch({"/", pid, 0}, waiter, node_.now()); });
  }
  session& one = found->second;
  if (one.is_moving()) {
    waiting_.at(waiter).again_at =
        node_.now() + 2 * session_recovery::session_handover::retry_pause;
    return;
  }
  if (one.is != stage::away || !one.is_whole || !clients_.clients().contains(pid)) {
    return end_claim(waiter, claim_end::refused);
  }
  one.is = stage::connected;
  node_.gaps().client_arrived(node_.now());
  end_claim(waiter, claim_end::recovered);
  clients_.counted.replayed += one.tail.size();
  for (const event& e : std::exchange(one.tail, {}))
    clients_.received(pid, e.origin, e.number, !one.cursors.empty());
}

void session_load::end_claim(std::uint64_t waiter, claim_end how) {
  if (const auto ended = waiting_.extract(waiter)) {
    clients_.claim_ends(ended.mapped().pid, how, node_.boot().machine);
  }
}

bool session_load::is_awaited(const session_id& pid) const {
  return std::ranges::any_of(waiting_, [&](const auto& one) { return one.second.pid == pid; });
}

void session_load::fetched(std::uint64_t waiter, fetch_result how) {
  GOSSAMER_CHECK(fetches_count_-- != 0);
  if (how == fetch_result::arrived) return later_.push_back([this, waiter] { try_claim(waiter); });
  if (how == fetch_result::absent) return end_claim(waiter, claim_end::refused);
  if (const auto found = waiting_.find(waiter); found != waiting_.end()) {
    found->second.again_at = node_.now() + 2 * session_recovery::session_handover::retry_pause;
  }
}

// -- turns ----------------------------------------------------------------------------------------

void session_load::post_to_all(const std::function<void()>& task) {
  for (std::size_t i = 0; i < model_lanes::count; ++i) lanes_.post(i, task);
}

void session_load::keep_up() {
  if (is_closed_) return;
  const time_point now = node_.now();
  finish_connect();
  settle_cursors();
  for (lane_ = 0; lane_ < model_lanes::count; ++lane_) {
    lanes_.run_due(lane_);
    if (core().wake() <= now) core().tick(now);
  }
  settle_cursors();
  for (auto& [waiter, one] : waiting_) {
    if (one.until <= now) {
      later_.emplace_back([this, waiter = waiter] { end_claim(waiter, claim_end::refused); });
    } else if (one.again_at <= now) {
      one.again_at = time_point::max();
      later_.emplace_back([this, waiter = waiter] { try_claim(waiter); });
    }
  }
  for (; !later_.empty(); later_.pop_front()) later_.front()();
  if (!waiting_.empty() || !std::exchange(must_give_all_, false)) return;
  send_clients_away();
  post_to_all([this] { core().leave(node_.now()); });
}

time_point session_load::wake() const {
  if (is_closed_) return time_point::max();
  time_point first = later_.empty() ? lanes_.wake() : node_.now();
  for (const auto& one : cores_) first = std::min(first, one.wake());
  for (const auto& [waiter, one] : waiting_) first = std::min({first, one.until, one.again_at});
  return first;
}

bool session_load::has_left() const {
  return std::ranges::all_of(cores_, &session_recovery::session_handover::has_left);
}

bool session_load::is_idle() const {
  const auto rests = [](const auto& one) { return one.second.is <= stage::away; };
  return std::ranges::all_of(cores_, &session_recovery::session_handover::is_idle) &&
         fetches_count_ == 0 && waiting_.empty() && std::ranges::all_of(sessions_, rests);
}

void session_load::send_clients_away() {
  while (!waiting_.empty()) end_claim(waiting_.begin()->first, claim_end::sent_away);
  for (const auto& [pid, one] : sessions_) {
    if (one.is == stage::connected) disconnect(pid);
  }
}

void session_load::leave() {
  hub_.set_leaving(name);
  post_to_all([this] { core().stop_taking(); });
  must_give_all_ = true;
  joining_.reset();
}

void session_load::close() {
  is_closed_ = true;
  hub_.remove(name);
  while (!sessions_.empty()) drop(session_id(sessions_.begin()->first));
}

// -- the service ----------------------------------------------------------------------------------

void session_load::on_roster(const cluster::roster& now) {
  cursors_.set_roster(now, node_.now());
  cursors_.audit();
  post_to_all([this, now] {
    core().set_roster(now, node_.now());
    core().audit();
  });
}

void session_load::on_message(const node_id& from, bytes message) {
  auto read = session_recovery::decode_session_message(message.view());
  GOSSAMER_CHECK(read.has_value());
  std::size_t lane = lane_in(session_recovery::number_in(message.view()).value_or(0));
  if (const auto* const asked = std::get_if<session_recovery::find_session>(&*read)) {
    if (const auto found = sessions_.find(asked->claim.pid); found != sessions_.end())
      lane = found->second.lane;
  }
  lanes_.post(lane, [this, from, m = std::move(*read)]() mutable {
    core().receive(from, std::move(m), node_.now());
  });
}

void session_load::on_lost(const node_id& who) {
  cursors_.lost(who);
  post_to_all([this, who] {
    core().lost(who, node_.now());
    core().audit();
  });
}

void session_load::flush_interest() {
  node_.execute(node_.directory().flush(node_.now()));
}

void session_load::send(const node_id& to, const session_recovery::session_message& message) {
  flush_interest();
  hub_.send(name, to, encode(message));
}

void session_load::request_barrier(const node_id& origin, const cluster::barrier_request& what) {
  flush_interest();
  (void)node_.exchange().send(origin, what, cluster::priority::paced, node_.now());
}

void session_load::send_barrier(const node_id& to, const std::string& nsp, std::uint64_t its_number,
                                std::uint64_t own_number) {
  (void)node_.exchange().send(to, cluster::barrier{nsp, its_number, node_.gaps().serial()},
                              cluster::priority::paced, node_.now());
  lanes_.post(lane_,
              [this, own_number, self = node_.self(), stamp = ++stamp_, heard = cursors_.heard()] {
                core().barrier(self, own_number, stamp, node_.now(), heard);
                core().audit();
              });
}

// -- giving ---------------------------------------------------------------------------------------

offered_session session_load::offer(const session_id& pid) {
  session& one = sessions_.at(pid);
  one.is = stage::reserved;
  retire_closed(one.cursors);
  return {pid, socket_id::parse(pid.text()).value(), {one.room}, 0};
}

std::variant<offered_session, fetch_result> session_load::reserve(
    const session_recovery::session_claim& claim) {
  const auto found = sessions_.find(claim.pid);
  if (found == sessions_.end() || found->second.lane != lane_) return fetch_result::absent;
  if (found->second.is_moving()) return fetch_result::try_later;
  if (found->second.is != stage::away || !found->second.is_whole) return fetch_result::absent;
  return offer(claim.pid);
}

session_batch session_load::reserve_batch(std::size_t count) {
  session_batch batch{"/", {}};
  for (const auto& [pid, one] : sessions_) {
    if (batch.sessions.size() == std::min(count, model_batch_max)) break;
    if (one.lane == lane_ && one.is == stage::away && one.is_whole)
      batch.sessions.push_back(offer(pid));
  }
  return batch;
}

void session_load::release(const session_batch& batch, bool for_good) {
  if (for_good) return discard(batch);
  for (const auto& offered : batch.sessions) {
    session& one = sessions_.at(offered.pid);
    one.is = stage::away;
  }
}

std::optional<session_states> session_load::take(const session_batch& batch,
                                                 const barrier_stamps& stamps, const node_id&) {
  session_states states;
  for (const auto& offered : batch.sessions) {
    const session& one = sessions_.at(offered.pid);
    const auto first = static_cast<std::uint32_t>(states.events.size());
    for (const event& e : one.tail) {
      if (stamps.contains(e.origin) && e.stamp >= stamps.at(e.origin)) continue;
      states.events.push_back({e.number, true, {{true, wire::write_fields(e.origin)}}});
    }
    const auto count = static_cast<std::uint32_t>(states.events.size()) - first;
    states.sessions.push_back(
        {.is_whole = one.is_whole, .events = {{first, count}}, .cursors = places_of(one.cursors)});
    drop(offered.pid);
  }
  return states;
}

// -- taking ---------------------------------------------------------------------------------------

fetch_result session_load::prepare(const session_batch& batch, bool is_asked_for) {
  const auto is_here = [this](const auto& one) { return sessions_.contains(one.pid); };
  if (std::ranges::any_of(batch.sessions, is_here)) return fetch_result::try_later;
  for (const auto& one : batch.sessions) {
    add(one.pid, {one.rooms.at(0), lane_, stage::prepared, !is_asked_for});
  }
  return fetch_result::arrived;
}

void session_load::install(const session_batch& batch, session_states states,
                           const barrier_stamps& stamps,
                           const session_recovery::transfer_cuts& cuts) {
  for (std::size_t i = 0; i < batch.sessions.size(); ++i) {
    session& one = sessions_.at(batch.sessions[i].pid);
    std::vector<event> tail;
    const auto run = states.sessions[i].events.at(0);
    for (std::size_t k = run.first; k < run.first + run.count; ++k) {
      const auto& e = states.events[k];
      const auto origin = wire::read_fields<node_id>(e.frames.at(0).payload.view());
      tail.push_back({origin.value(), e.offset, 0});
    }
    auto cursors = cursors_.open(batch.nsp, batch.sessions[i], states.sessions[i].cursors, cuts);
    for (const event& e : one.tail) {
      if (is_skipped(cursors, e.origin, e.serial)) continue;
      if (!stamps.contains(e.origin) || e.stamp >= stamps.at(e.origin)) tail.push_back(e);
    }
    // Short faults of one link can add up, so that even a roll has a silent member.
    for (const auto& cursor : cursors) {
      if (node_.exchange().is_silent_since(cursor->place.origin, node_.now() - seconds(1)))
        clients_.excuse(batch.sessions[i].pid);
    }
    ++(one.is_unasked ? clients_.counted.given : clients_.counted.fetched);
    one = {one.room,
           lane_,
           stage::away,
           false,
           one.is_whole && states.sessions[i].is_whole,
           std::move(tail),
           std::move(cursors)};
    clients_.installed(batch.sessions[i].pid, node_.boot().machine);
  }
}

void session_load::discard(const session_batch& batch) {
  for (const auto& one : batch.sessions) drop(one.pid);
}

}  // namespace gossamer::simulation
