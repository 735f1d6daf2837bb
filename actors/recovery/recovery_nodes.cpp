// Passes messages, barriers and waiting clients between recovery and other nodes. It moves
// recoverable sessions to and from each lane.
#include "actors/recovery/recovery_nodes.hpp"

#include "actors/handlers/user_call.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/timeouts.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace gossamer::detail {

using session_recovery::fetch_result;
using session_recovery::session_handover;

namespace {

// Returns the lane that the lowest bits of a transfer's number name.
std::size_t lane_in(std::uint64_t number, std::size_t lanes) {
  return static_cast<std::size_t>(number % (std::uint64_t{1} << session_handover::lane_bits)) %
         lanes;
}

return_ticket ticket_in(const session_recovery::session_claim& claim) {
  return {claim.pid, claim.offset, claim.presented_at};
}

}  // namespace

// -- the server -----------------------------------------------------------------------------------

std::shared_ptr<node::service_driver> recovery::service() const {
  return service_;
}

void recovery::leave_cluster() {
  if (service_ != nullptr) service_->close();
}

void recovery::hear(const node_id& origin, cluster::message& message,
                    std::unique_lock<std::mutex>& lock) {
  const std::uint64_t* const serial = serial_of(message);
  if (service_ == nullptr || serial == nullptr) return;
  if (!lock) lock = std::unique_lock(service_->cursors_mutex);
  const bool is_published = retention_of(message) == cluster::retention::held;
  if (*serial != 0) {
    service_->cursors.hear(origin, *serial);
    if (const auto* const selection = removal_selection_of(message);
        selection != nullptr && is_published)
      service_->cursors.hear_removal(origin, *serial, *scoped_name_of(message), selection->rooms);
  } else if (is_published) {
    service_->cursors.hear_uncounted(origin);
    service_->settle_cursors(*this);
  }
}

void recovery::receive(const node_id& origin, const cluster::barrier& message) {
  if (node_sides_.empty()) return;
  session_router::exclusive_access routes(router_);
  node_sides_[lane_in(message.number, node_sides_.size())]->post(
      [origin, message, stamp = routes.next_stamp()](session_handover& core, time_point now) {
        core.barrier(origin, message.number, stamp, now, {{origin, message.serial}});
      });
}

void recovery::receive(const node_id& origin, const cluster::cursor_answer& message) {
  if (service_ == nullptr) return;
  service_->cursors.receive(origin, message);
  service_->settle_cursors(*this);
}

// -- the service lane -----------------------------------------------------------------------------

void recovery::node_service::close() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(owner_, nullptr) != nullptr) end_turns();
}

void recovery::node_service::on_begin_leave() {
  const std::lock_guard lock(mutex_);
  if (owner_ == nullptr) return;
  set_leaving();
  for (const auto& side : owner_->node_sides_)
    side->post([](auto& core, auto) { core.stop_taking(); });
}

void recovery::node_service::on_leave() {
  const std::lock_guard lock(mutex_);
  if (owner_ == nullptr) return;
  leaving_lane_count_ = owner_->node_sides_.size();
  for (const auto& side : owner_->node_sides_) {
    side->post_leave([this, self = shared_from_this()] {
      --leaving_lane_count_;
      request_turn();
    });
  }
}

std::optional<node::leftover> recovery::node_service::left_over() const {
  if (has_left()) return std::nullopt;
  return node::leftover{"sessions"};
}

// Only calls on the service lane find losses. A loss concerns only the sessions with that cursor,
// so the gap is reported with an empty set of lanes.
void recovery::node_service::settle_cursors(recovery& owner) {
  auto& server = owner.server_;
  auto orders = cursors.take();
  for (auto& [origin, query] : orders.queries) server.nodes->send_to(origin, std::move(query));
  for (const node_id& origin : orders.gaps) {
    if (server.on_gap) server.on_gap({gap_cause::partition, server.nodes->name_of(origin)}, 0);
  }
  if (!orders.lacks_removals && (orders.gaps.empty() || !server.gaps_end_sessions())) return;
  for (std::size_t i = 0; i < owner.parts_.size(); ++i) {
    lane_part& part = *owner.parts_[i];
    if (part.will_close_ended.exchange(true)) continue;
    owner.node_sides_[i]->post([&part](auto&, auto) { part.owner.close_ended(part.index); });
  }
}

void recovery::node_service::on_roster(const cluster::roster& members) {
  const std::lock_guard lock(mutex_);
  if (owner_ == nullptr) return;
  {
    const std::lock_guard cursors_lock(cursors_mutex);
    cursors.set_roster(members, owner_->server_.lanes().now());
    settle_cursors(*owner_);
  }
  auto origins = members;
  if (const auto uncounted_origin = owner_->server_.nodes->other_origin()) {
    const auto position =
        std::ranges::lower_bound(origins.peers, *uncounted_origin, {}, &cluster::roster::peer::id);
    origins.peers.insert(position, {*uncounted_origin, cluster::service_state::absent});
  }
  for (const auto& side : owner_->node_sides_) {
    side->post([&side = *side, origins](session_handover& core, time_point time) {
      side.set_self(origins.self);
      core.set_roster(origins, time);
    });
  }
}

void recovery::node_service::on_lost(const node_id& peer_id) {
  const std::lock_guard lock(mutex_);
  if (owner_ == nullptr) return;
  {
    const std::scoped_lock tables_lock(cursors_mutex, sent_mutex);
    sent.lost(peer_id);
    cursors.lost(peer_id);
    settle_cursors(*owner_);
  }
  for (const auto& side : owner_->node_sides_) {
    side->post([peer_id](session_handover& core, time_point now) { core.lost(peer_id, now); });
  }
}

// A message of an open search or transfer goes to the lane in its number. Events that are sent
// ahead are kept for all lanes, and a new search goes to the lane that may have the session.
void recovery::node_service::on_message(const node_id& sender, bytes message) {
  const std::lock_guard lock(mutex_);
  if (owner_ == nullptr) return;
  const auto& sides = owner_->node_sides_;
  if (const auto number = session_recovery::number_in(message.view())) {
    const std::size_t cost = delivery_cost + message.size();
    return sides[lane_in(*number, sides.size())]->post(
        [sender, message = std::move(message)](session_handover& core, time_point now) {
          auto decoded = session_recovery::decode_session_message(message.view());
          if (decoded) core.receive(sender, std::move(*decoded), now);
        },
        cost);
  }
  auto decoded = session_recovery::decode_session_message(message.view());
  if (const auto* const ahead =
          decoded ? std::get_if<session_recovery::session_events>(&*decoded) : nullptr) {
    const std::lock_guard received_lock(received_mutex);
    const time_point now = owner_->server_.lanes().now();
    for (const auto& event : ahead->events) (void)received.read(event, now);
    return sides.front()->post(
        [&side = *sides.front()](auto&, time_point time) { side.expire_received(time); });
  }
  auto* const search = decoded ? std::get_if<session_recovery::find_session>(&*decoded) : nullptr;
  if (search == nullptr) return;
  for (time_point* const time : {&search->sent_at, &search->claim.presented_at}) {
    *time = owner_->server_.services->to_local(sender, *time);
  }
  if (session_handover::is_stale(*search, owner_->server_.lanes().now())) return;
  const auto place = static_cast<std::size_t>(owner_->router_.lane_of(search->claim.pid));
  sides[place % sides.size()]->post_search(sender, std::move(*search));
}

// -- a lane ---------------------------------------------------------------------------------------

recovery::node_side::node_side(recovery& owner, lane_index current_lane, std::uint64_t first_number)
    : owner_(owner),
      part_(owner.part(current_lane)),
      home_(owner.server_.lanes().at(current_lane)),
      core_(*this, current_lane, first_number >> (session_handover::lane_bits + 1)) {
  if (const auto uncounted_origin = owner.server_.nodes->other_origin())
    core_.require_barriers_of(*uncounted_origin);
}

void recovery::node_side::expire_received(time_point now) {
  const std::lock_guard lock(owner_.service_->received_mutex);
  expire_received_at_ = owner_.service_->received.expire(now);
}

void recovery::node_side::post_search(const node_id& sender, session_recovery::find_session search,
                                      int turns_waited) {
  post([this, sender, search = std::move(search), turns_waited](session_handover& core,
                                                                time_point now) mutable {
    if (!owner_.mover_->end_connection(part_.index, search.claim.nsp, ticket_in(search.claim),
                                       turns_waited)) {
      return post_search(sender, std::move(search), turns_waited);
    }
    core.receive(sender, std::move(search), now);
  });
}

void recovery::node_side::post_leave(std::function<void()> done) {
  post([this, done = std::move(done)](session_handover& core, time_point now) mutable {
    on_left_ = std::move(done);
    core.leave(now);
  });
}

void recovery::node_side::clear() {
  cancel();
  clients_.clear();
  on_left_ = nullptr;
}

void recovery::node_side::send(const node_id& target,
                               const session_recovery::session_message& message) {
  owner_.server_.services->send(node_service::name, target, encode(message));
}

void recovery::node_side::request_barrier(const node_id& origin,
                                          const cluster::barrier_request& request) {
  owner_.server_.nodes->send_to(origin, request);
}

// Earlier broadcasts of other threads may still be in the lane's queue. So the barrier is reported
// to `core_` through that queue too, behind them.
void recovery::node_side::send_barrier(const node_id& target, const std::string& nsp,
                                       std::uint64_t peer_number, std::uint64_t own_number) {
  const std::lock_guard cursors_lock(owner_.service_->cursors_mutex);
  session_router::exclusive_access routes(owner_.router_);
  owner_.server_.nodes->send_to(target, cluster::barrier{nsp, peer_number});
  post([self = self_, own_number, stamp = routes.next_stamp(),
        serials = owner_.service_->cursors.heard()](session_handover& core, time_point now) {
    core.barrier(self, own_number, stamp, now, serials);
  });
}

// -- clients that wait ----------------------------------------------------------------------------

void recovery::node_side::claim(nsp_core& nsp, const return_ticket& ticket,
                                std::function<bool()> is_waiting, std::function<void(bool)> done) {
  const auto number = ++last_client_;
  clients_.emplace(
      number, waiting_client{&nsp, ticket, home_.now(), std::move(is_waiting), std::move(done)});
  try_claim(number);
  finish_turn();
}

void recovery::node_side::try_claim(std::uint64_t number) {
  const auto found = clients_.find(number);
  if (found == clients_.end()) return;
  waiting_client& client = found->second;
  if (!client.is_waiting()) return end_claim(number, /*is_claimed=*/false);
  client.is_on_lanes = true;
  owner_.mover_->claim_once(*client.nsp, part_.index, return_ticket(client.ticket),
                            [this, number](claim_result result) {
                              claimed_on_lanes(number, result);
                              finish_turn();
                            });
}

void recovery::node_side::claimed_on_lanes(std::uint64_t number, claim_result outcome) {
  waiting_client& client = clients_.at(number);
  client.is_on_lanes = false;
  if (outcome == claim_result::try_later) return fetched(number, fetch_result::try_later);
  if (outcome != claim_result::elsewhere) return end_claim(number, outcome == claim_result::yes);
  const auto& [pid, offset, presented_at] = client.ticket;
  core_.fetch({client.nsp->name(), pid, offset, presented_at}, number, home_.now());
}

void recovery::node_side::end_claim(std::uint64_t number, bool is_claimed) {
  GOSSAMER_CHECK(clients_.contains(number));
  clients_.extract(number).mapped().done(is_claimed);
}

bool recovery::node_side::is_awaited(const session_id& pid) const {
  return std::ranges::any_of(clients_, [&](const auto& entry) {
    return entry.second.ticket.pid == pid && entry.second.is_waiting();
  });
}

// The result is only noted here. The client's handlers run in `finish_turn`, when `core_` has
// returned.
void recovery::node_side::fetched(std::uint64_t waiter, fetch_result outcome) {
  const auto client = clients_.find(waiter);
  if (client == clients_.end()) return;
  if (outcome == fetch_result::unanswered &&
      home_.now() < client->second.since + timeouts::search())
    outcome = fetch_result::try_later;
  if (outcome == fetch_result::unanswered)
    owner_.warn("a node has not answered a search, so a client starts anew");
  if (outcome != fetch_result::try_later) {
    fetched_.emplace_back(waiter, outcome);
    return;
  }
  to_try_again_.push_back(waiter);
  try_again_at_ = std::min(try_again_at_, home_.now() + 2 * session_handover::retry_pause);
}

void recovery::node_side::finish_turn() {
  for (const auto& [number, outcome] : std::exchange(fetched_, {})) {
    // A session may arrive in the turn of its timeout. The claim that has begun then decides.
    const auto client = clients_.find(number);
    if (client == clients_.end() || client->second.is_on_lanes) continue;
    if (outcome == fetch_result::arrived) {
      try_claim(number);
    } else {
      owner_.counts_.unknown.fetch_add(1, std::memory_order_relaxed);
      end_claim(number, /*is_claimed=*/false);
    }
  }
  if (std::exchange(dropped_count_, 0) >= dropped_per_turn_max) {
    // `reserve_batch` has held back the other sessions, and the next turn asks for them.
    owner_.service_->on_progress();
    home_.end_slice();
    post([](session_handover& core, time_point now) { core.tick(now); });
  } else if (on_left_ && core_.has_left()) {
    std::exchange(on_left_, nullptr)();
  }
  auto due = std::min({core_.wake(), try_again_at_, expire_received_at_});
  if (!clients_.empty()) {
    // A client that waits for another lane can be overdue, and must not make this lane spin.
    due = std::min(due, std::max(clients_.begin()->second.since + timeouts::fetch(),
                                 home_.now() + session_handover::retry_pause));
  }
  if (due != time_point::max()) home_.arm(*this, due);
}

void recovery::node_side::on_timer(time_point now) {
  const callback_scope scope(home_);
  core_.tick(now);
  if (now >= expire_received_at_) expire_received(now);
  if (now >= try_again_at_) {
    try_again_at_ = time_point::max();
    for (const auto number : std::exchange(to_try_again_, {})) try_claim(number);
  }
  const std::size_t fetched_count = fetched_.size();
  for (const auto& [number, client] : clients_) {
    if (client.since + timeouts::fetch() > now) break;
    if (!client.is_on_lanes) fetched_.emplace_back(number, fetch_result::absent);
  }
  if (fetched_.size() != fetched_count)
    home_.log().warn("recovery: a session has not arrived in time, so its client starts anew");
  finish_turn();
}

// -- sessions -------------------------------------------------------------------------------------

// The functions below give `session_handover` access to the sessions of a lane.

using session_recovery::offered_session;
using session_recovery::session_batch;

session_recovery::barrier_stamps recovery::node_side::with_log_origins(
    session_recovery::barrier_stamps stamps) const {
  if (auto own_stamp = stamps.extract(self_)) stamps[{}] = own_stamp.mapped();
  return stamps;
}

bool recovery::node_side::may_change_node(const recovery_session& session,
                                          const session_data& data) const {
  const away_state& state = away_state::of(session);
  return !owner_.may_change_node ||
         owner_.may_change_node(state.nsp, session.id, state.rooms, data.untyped);
}

// Lets the lane serve its clients after a batch. A batch takes milliseconds, and the deliveries of
// many batches may be queued together.
void recovery::node_side::end_slice_after(const session_batch& batch) {
  if (batch.sessions.size() > 1) home_.end_slice();
}

// -- giving ---------------------------------------------------------------------------------------

offered_session recovery::node_side::offer(recovery_session& session) {
  auto& state = away_state::of(session);
  state.is_claimed = state.is_moving = state.is_offered = true;
  {
    // A cursor is closed, and its gap is reported, under this lock. So no gap is overlooked: either
    // the session takes the cursor along, or it stays until the application's gap handlers have
    // run.
    const std::lock_guard lock(owner_.service_->cursors_mutex);
    if (!owner_.has_ended(session)) retire_closed(session.cursors);
    state.awaits_notice = owner_.server_.has_untold_gaps && owner_.server_.has_untold_gaps();
  }
  const auto remaining_ms = std::chrono::ceil<milliseconds>(session.until - part_.now()).count();
  offered_session offered{
      session.pid,
      session.id,
      {},
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(remaining_ms, 0, UINT32_MAX)),
      session.has_left_own_room};
  for (const auto& room : state.rooms) offered.rooms.emplace_back(room->name());
  return offered;
}

void recovery::node_side::note_offered(const std::vector<offered_session>& sessions) {
  session_router::exclusive_access routes(owner_.router_);
  for (const auto& offered : sessions) routes.add_offered(offered.id);
  routes.trim_offered();
}

std::variant<offered_session, fetch_result> recovery::node_side::reserve(
    const session_recovery::session_claim& claim) {
  auto* const session = part_.away.find(claim.pid);
  if (session == nullptr)
    return part_.is_ending(claim.pid) ? fetch_result::try_later : fetch_result::absent;
  const auto& state = away_state::of(*session);
  const return_ticket ticket = ticket_in(claim);
  if (state.delays(ticket)) return fetch_result::try_later;
  if (state.is_claimed || state.nsp.name() != claim.nsp || is_outdated(ticket, *session) ||
      !can_move(state.data, home_.log())) {
    return fetch_result::absent;
  }
  if (!owner_.finish_claim(part_.index, ticket)) return fetch_result::absent;
  auto offered = offer(*session);
  note_offered({offered});
  return offered;
}

// Runs while this node leaves. Chooses the oldest unclaimed sessions of one namespace, and discards
// the sessions that could not recover on another node.
session_batch recovery::node_side::reserve_batch(std::size_t count) {
  session_batch batch;
  std::vector<session_id> unmovable;
  const void* nsp = nullptr;
  std::size_t skipped_count = 0;  // Sessions of other namespaces than the batch's.
  std::size_t event_count = 0;
  const bool may_lack_events = owner_.server_.nodes->may_miss_messages();
  part_.away.each([&](recovery_session& session) {
    if (dropped_count_ >= dropped_per_turn_max) return false;
    auto& state = away_state::of(session);
    if (state.is_claimed) return true;
    if (nsp != nullptr && &state.nsp != nsp) return ++skipped_count < count;
    if (may_lack_events || owner_.has_ended(session) || !part_.log().is_usable(session.tail) ||
        !can_move(state.data, home_.log())) {
      unmovable.push_back(session.pid);
      ++dropped_count_;
      return true;
    }
    if (std::exchange(nsp, &state.nsp) == nullptr) batch.nsp = state.nsp.name();
    batch.sessions.push_back(offer(session));
    event_count += session.tail.size();
    return batch.sessions.size() < count && event_count < lane_part::steps_per_turn;
  });
  for (const auto& pid : unmovable) owner_.discard(part_.index, pid);
  if (!batch.sessions.empty()) note_offered(batch.sessions);
  end_slice_after(batch);
  return batch;
}

void recovery::node_side::release(const session_batch& batch, bool for_good) {
  if (for_good) {
    dropped_count_ += batch.sessions.size();
    return discard(batch);
  }
  for (const auto& offered : batch.sessions) {
    const auto* const session = part_.away.find(offered.pid);
    if (session == nullptr) continue;
    auto& state = away_state::of(*session);
    state.is_claimed = state.is_moving = state.is_offered = false;
  }
}

// Runs at the source when it commits: removes the sessions, and encodes their data and their events
// before the barriers.
std::optional<session_recovery::session_states> recovery::node_side::take(
    const session_batch& batch, const session_recovery::barrier_stamps& stamps,
    const node_id& target) {
  owner_.service_->on_progress();
  const auto awaits_notice = [this](const offered_session& offered) {
    const auto* const session = part_.away.find(offered.pid);
    return session != nullptr && away_state::of(*session).awaits_notice;
  };
  if (owner_.server_.nodes->may_miss_messages() ||
      std::ranges::any_of(batch.sessions, awaits_notice))
    return std::nullopt;
  const recovery_log::event_filter is_earlier =
      [barriers = with_log_origins(stamps)](const event_stamp& stamp) {
        const auto barrier = barriers.find(stamp.origin);
        return barrier == barriers.end() || stamp.number < barrier->second;
      };
  session_recovery::session_states states;
  tail_writer writer;
  for (const auto& offered : batch.sessions) {
    auto& carried = states.sessions.emplace_back();
    const auto session = part_.take(offered.pid);
    if (session == nullptr) continue;
    owner_.router_.forget(offered.pid, offered.id);
    const auto tail = part_.log().carry(session->tail, is_earlier);
    if (!tail || owner_.has_ended(*session)) continue;
    if (!may_change_node(*session, away_state::of(*session).data)) continue;
    carried.is_whole = true;
    writer.write(*tail, carried);
    carried.cursors = places_of(session->cursors);
    carried.data = write_data(away_state::of(*session).data);
    write_account(session->tail.account, carried.data);
    owner_.counts_.given.fetch_add(1, std::memory_order_relaxed);
  }
  write_events(writer, states, target);
  end_slice_after(batch);
  return states;
}

void recovery::node_side::write_events(const tail_writer& writer,
                                       session_recovery::session_states& states,
                                       const node_id& target) {
  for (const event_ptr& event : writer.events())
    states.events.push_back({event->offset, /*may_compress=*/true, {}});
  // The lock keeps the commit of another lane from overtaking these events.
  const std::lock_guard lock(owner_.service_->sent_mutex);
  for (auto& part : owner_.service_->sent.send(target, writer.events(), part_.now()))
    send(target, std::move(part));
}

// -- taking ---------------------------------------------------------------------------------------

// Finds or makes the namespace of arriving sessions. They have no client, so the matcher of a
// parent namespace gets an empty handshake, and only an answer that it gives at once counts.
nsp_core* recovery::node_side::enter_nsp(const std::string& name) {
  auto& server = owner_.server_;
  if (auto* const existing = server.enter(name)) return existing;
  for (nsp_core* const parent : server.parents()) {
    const auto answer = std::make_shared<std::atomic<int>>(-1);
    const auto reply = [answer](bool is_match) { *answer = is_match ? 1 : 0; };
    (void)call_user(*parent, "of_matching", [&] { parent->matcher(name, handshake(), reply); });
    if (*answer == 0) continue;
    return *answer == 1 ? server.enter_child(*parent, name, [] {}).child : nullptr;
  }
  return nullptr;
}

// Runs at the target when it accepts an offer: makes empty sessions that record events from now on.
fetch_result recovery::node_side::prepare(const session_batch& batch, bool is_asked_for) {
  const auto is_here = [this](const offered_session& offered) {
    return owner_.router_.has_moved(offered.pid);
  };
  if (std::ranges::any_of(batch.sessions, is_here)) return fetch_result::try_later;
  nsp_core* const nsp = enter_nsp(batch.nsp);
  if (nsp == nullptr) return fetch_result::absent;
  for (const auto& offered : batch.sessions) {
    auto session = std::make_unique<recovery_session>(part_.log(), offered.pid, offered.id);
    session->has_left_own_room = offered.has_left_own_room;
    session->until = part_.now() + std::min<duration>(milliseconds(offered.left_ms),
                                                      owner_.options_.max_disconnection_duration);
    std::vector<rooms::room_ptr> rooms;
    rooms.reserve(offered.rooms.size());
    for (const auto& name : offered.rooms) rooms.push_back(nsp->rooms().find_or_create(name));
    auto state = std::make_shared<away_state>(*nsp, part_.index, offered.id, std::move(rooms));
    state->is_claimed = state->is_moving = true;
    state->is_inherited = !is_asked_for;
    session->resources = std::move(state);
    {
      session_router::exclusive_access routes(owner_.router_);
      routes.set_lane(offered.pid, offered.id, part_.index);
    }
    owner_.put_away(part_.index, std::move(session));
  }
  owner_.server_.leave(*nsp);
  end_slice_after(batch);
  return fetch_result::arrived;
}

// Runs at the target after the commit: gives the prepared sessions their data and earlier events.
void recovery::node_side::install(const session_batch& batch,
                                  session_recovery::session_states states,
                                  const session_recovery::barrier_stamps& stamps,
                                  const session_recovery::transfer_cuts& cuts) {
  GOSSAMER_CHECK(states.sessions.size() == batch.sessions.size());
  node_service& service = *owner_.service_;
  std::vector<event_ptr> events;
  {
    const std::lock_guard lock(service.received_mutex);
    for (const auto& event : states.events)
      events.push_back(service.received.read(event, part_.now()));
  }
  expire_received(part_.now());
  const auto barriers = with_log_origins(stamps);
  for (std::size_t i = 0; i < batch.sessions.size(); ++i) {
    const auto& carried = states.sessions[i];
    auto* const session = part_.away.find(batch.sessions[i].pid);
    if (session == nullptr) continue;
    auto data = carried.is_whole ? read_data(carried.data, home_.log()) : std::nullopt;
    if (!data || !may_change_node(*session, *data)) {
      owner_.discard(part_.index, session->pid);
      continue;
    }
    {
      const std::lock_guard lock(service.cursors_mutex);
      session->cursors = service.cursors.open(batch.nsp, batch.sessions[i], carried.cursors, cuts);
    }
    const auto is_later = [&](const event_stamp& stamp) {
      const auto barrier = barriers.find(stamp.origin);
      return (barrier == barriers.end() || stamp.number >= barrier->second) &&
             !skips(session->cursors, stamp.origin, stamp.serial);
    };
    part_.log().prepend(session->tail, read_tail(carried, states, events), is_later, part_.now());
    auto& state = away_state::of(*session);
    state.is_claimed = state.is_moving = false;
    state.data = std::move(*data);
    session_ptr indexed = part_.take(session->pid);
    indexed->tail.account = read_account(carried.data);
    part_.index_away(std::move(indexed));
    owner_.counts_.taken.fetch_add(1, std::memory_order_relaxed);
  }
  owner_.evict_surplus(part_);
  owner_.make_room(part_);
  end_slice_after(batch);
  const std::lock_guard lock(service.cursors_mutex);
  service.settle_cursors(owner_);
}

void recovery::node_side::discard(const session_batch& batch) {
  for (const auto& offered : batch.sessions) owner_.discard(part_.index, offered.pid);
}

}  // namespace gossamer::detail
