// Reserves (claims) the recoverable session of a reconnecting client, and moves it to that client's
// lane.
#include "actors/recovery/lane_mover.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/recovery/lane_move.hpp"
#include "runtime/recovery/session_handover.hpp"

#include <optional>
#include <string>
#include <utility>

namespace gossamer::detail {

/// A client that waits for the lane that has its session, or for its next attempt.
struct recovery::lane_mover::waiter final : timer {
  waiter(lane_mover& parent, lane_index current_lane, std::uint64_t wait_number,
         claim_result timeout_result, std::function<void(claim_result)> on_done)
      : mover(parent),
        home(current_lane),
        number(wait_number),
        at_timeout(timeout_result),
        done(std::move(on_done)) {}
  void on_timer(time_point) override {
    const callback_scope scope(mover.owner_.server_.lanes().at(home));
    if (at_timeout == claim_result::no) {
      mover.count_unknown();
      mover.owner_.warn("a session's lane is blocked, so its client starts anew");
    }
    mover.end_wait(home, number, at_timeout);  // This call destroys the waiter.
  }
  lane_mover& mover;
  const lane_index home;
  const std::uint64_t number;
  const claim_result at_timeout;
  const std::function<void(claim_result)> done;
};

/// The move of one session. The two lanes pass it back and forth, so only one uses it at a time.
struct recovery::lane_mover::move {
  move(lane_index source, lane_index target) : route(source, target) {}
  session_recovery::lane_move route;
  return_ticket ticket;
  nsp_core* nsp = nullptr;
  std::string nsp_name;
  std::uint64_t wait_number = 0;  // The number of the client's waiter on the target lane.
  int turns_waited = 0;
  // These fields hold the session while it moves.
  std::vector<rooms::room_ptr> rooms;
  socket_id id;
  time_point until;
  account_id account{};
  bool is_inherited = false;
  session_recovery::cursor_list cursors;
  std::optional<carried_tail> tail;  // No tail if the session is gone or incomplete
  session_data data;
  claim_result result = claim_result::no;
  [[nodiscard]] bool is_reserved() const { return result == claim_result::yes; }
};

recovery::lane_mover::lane_mover(recovery& owner, std::size_t lane_count)
    : owner_(owner), waiters_(lane_count) {}

recovery::lane_mover::~lane_mover() = default;

// -- clients that wait ----------------------------------------------------------------------------

recovery::lane_mover::lane_waiters& recovery::lane_mover::waiters_on(lane_index lane) {
  return waiters_[static_cast<std::size_t>(lane)];
}

std::uint64_t recovery::lane_mover::begin_wait(lane_index current_lane, duration timeout,
                                               claim_result at_timeout,
                                               std::function<void(claim_result)> done) {
  lane_waiters& waiters = waiters_on(current_lane);
  const std::uint64_t number = ++waiters.last_number;
  auto waiting = std::make_unique<waiter>(*this, current_lane, number, at_timeout, std::move(done));
  owner_.server_.lanes().at(current_lane).arm(*waiting, timeout);
  waiters.by_number.emplace(number, std::move(waiting));
  return number;
}

void recovery::lane_mover::end_wait(lane_index current_lane, std::uint64_t number,
                                    claim_result outcome) {
  const auto waiting = waiters_on(current_lane).by_number.extract(number);
  GOSSAMER_CHECK(!waiting.empty());
  waiting.mapped()->done(outcome);
}

bool recovery::lane_mover::is_awaited(const move& moving) {
  return waiters_on(moving.route.target()).by_number.contains(moving.wait_number);
}

void recovery::lane_mover::clear(lane_index lane) {
  waiters_on(lane).by_number.clear();
}

// -- claims ---------------------------------------------------------------------------------------

void recovery::lane_mover::count_unknown() {
  owner_.counts_.unknown.fetch_add(1, std::memory_order_relaxed);
}

claim_result recovery::lane_mover::reserve(lane_index current_lane, const nsp_core& nsp,
                                           const return_ticket& ticket) {
  const auto* session = owner_.part(current_lane).away.find(ticket.pid);
  if (session == nullptr)
    return owner_.part(current_lane).is_ending(ticket.pid) ? claim_result::try_later
                                                           : claim_result::elsewhere;
  auto& state = away_state::of(*session);
  if (state.delays(ticket)) return claim_result::try_later;
  if (&state.nsp == &nsp && !is_outdated(ticket, *session) &&
      !std::exchange(state.is_claimed, true)) {
    state.claimed_at = ticket.presented_at;
    return claim_result::yes;
  }
  count_unknown();
  return claim_result::no;
}

void recovery::lane_mover::claim(nsp_core& nsp, lane_index current_lane,
                                 const return_ticket& ticket, std::function<bool()> is_waiting,
                                 std::function<void(bool)> done) {
  auto on_result = [this, &nsp, current_lane, ticket, is_waiting = std::move(is_waiting),
                    done = std::move(done)](claim_result outcome) {
    if (outcome == claim_result::try_later &&
        owner_.part(current_lane).now() < ticket.presented_at + timeouts::fetch()) {
      const auto retry = [=, this, &nsp](claim_result) {
        if (!is_waiting()) return done(false);
        claim(nsp, current_lane, ticket, is_waiting, done);
      };
      begin_wait(current_lane, 2 * session_recovery::session_handover::retry_pause, outcome, retry);
      return;
    }
    if (outcome == claim_result::elsewhere || outcome == claim_result::try_later) count_unknown();
    done(outcome == claim_result::yes);
  };
  claim_once(nsp, current_lane, ticket, std::move(on_result));
}

void recovery::lane_mover::claim_once(nsp_core& nsp, lane_index current_lane,
                                      const return_ticket& ticket,
                                      std::function<void(claim_result)> done) {
  const auto session_lane = owner_.router_.lane_of(ticket.pid);
  auto& lane_state = owner_.part(current_lane);
  // The pid of another node may name no lane of this one.
  const bool is_nowhere = static_cast<std::size_t>(session_lane) >= owner_.parts_.size();
  if (is_nowhere || (session_lane == current_lane && !lane_state.connected.contains(ticket.pid))) {
    const auto outcome = reserve(current_lane, nsp, ticket);
    const bool has_gap = outcome == claim_result::yes && !owner_.finish_claim(current_lane, ticket);
    return done(has_gap ? claim_result::no : outcome);
  }
  auto moving = std::make_shared<move>(session_lane, current_lane);
  moving->ticket = ticket;
  moving->nsp = &nsp;
  moving->nsp_name = nsp.name();
  // A move takes several turns of both lanes, and a deploy makes those turns long.
  moving->wait_number =
      begin_wait(current_lane, timeouts::fetch(), claim_result::no, std::move(done));
  post_step(moving);
}

bool recovery::lane_mover::end_connection(lane_index current_lane, std::string_view nsp,
                                          const return_ticket& ticket, int& turns_waited) {
  auto& lane_state = owner_.part(current_lane);
  const auto connection = lane_state.connected.find(ticket.pid);
  if (connection == lane_state.connected.end() || connection->second->nsp.name() != nsp)
    return true;
  if (is_outdated(ticket, *lane_state.slot_of(*connection->second).session)) return true;
  if (++turns_waited <= turns_waited_max) return false;
  connection->second->owner->replace();
  return true;
}

// -- the steps of a move --------------------------------------------------------------------------

void recovery::lane_mover::post_step(const std::shared_ptr<move>& moving) {
  auto& home = owner_.server_.lanes().at(moving->route.next_lane());
  (void)home.post([this, &home, moving] {
    const callback_scope scope(home);
    run_steps(moving);
  });
}

// Consecutive steps on one lane run in the same turn.
void recovery::lane_mover::run_steps(const std::shared_ptr<move>& moving) {
  using step = session_recovery::lane_move::step;
  const lane_index current_lane = moving->route.next_lane();
  owner_.server_.lanes().at(current_lane).check();
  while (moving->route.next_lane() == current_lane) {
    switch (moving->route.next()) {
      case step::look:
        if (!look(*moving)) return post_step(moving);
        break;
      case step::receive: receive(*moving); break;
      case step::hand_over: hand_over(*moving); break;
      case step::complete: complete(*moving); break;
      case step::settle: return settle(*moving);
      case step::stay: return owner_.give_up(current_lane, moving->ticket.pid);
    }
  }
  post_step(moving);
}

// Runs on: the lane that has the session, or had it.
bool recovery::lane_mover::look(move& moving) {
  if (!end_connection(moving.route.source(), moving.nsp_name, moving.ticket, moving.turns_waited)) {
    return false;
  }
  moving.result = reserve(moving.route.source(), *moving.nsp, moving.ticket);
  moving.route.looked(moving.is_reserved());
  if (moving.route.next() == session_recovery::lane_move::step::receive) {
    const auto* session = owner_.part(moving.route.source()).away.find(moving.ticket.pid);
    away_state::of(*session).is_offered = true;
    moving.rooms = away_state::of(*session).rooms;
    moving.is_inherited = away_state::of(*session).is_inherited;
    moving.id = session->id;
    moving.cursors = session->cursors;
    moving.until = session->until;
    moving.account = session->tail.account;
  }
  return true;
}

// Runs on: the lane to which the session goes.
void recovery::lane_mover::receive(move& moving) {
  if (!is_awaited(moving)) return moving.route.abandoned();
  auto session = std::make_unique<recovery_session>(owner_.part(moving.route.target()).log(),
                                                    moving.ticket.pid, moving.id);
  session->until = moving.until;
  session->tail.account = moving.account;
  session->cursors = std::move(moving.cursors);
  {
    session_router::exclusive_access routes(owner_.router_);
    auto state = std::make_shared<away_state>(*moving.nsp, moving.route.target(), moving.id,
                                              std::move(moving.rooms));
    state->is_claimed = true;
    state->is_inherited = moving.is_inherited;
    state->claimed_at = moving.ticket.presented_at;
    session->resources = std::move(state);
    moving.route.received(routes.next_stamp());
    routes.set_lane(session->pid, session->id, moving.route.target());
  }
  owner_.put_away(moving.route.target(), std::move(session));
  owner_.evict_surplus(owner_.part(moving.route.target()), moving.ticket.pid);
}

// Runs on: the lane that the session leaves.
void recovery::lane_mover::hand_over(move& moving) {
  auto& lane_state = owner_.part(moving.route.source());
  const auto session = lane_state.take(moving.ticket.pid);
  if (session != nullptr && !owner_.has_ended(*session) &&
      lane_state.log().confirm(session->tail, moving.ticket.offset)) {
    moving.tail = lane_state.log().carry(session->tail, [&](const event_stamp& stamp) {
      return moving.route.is_before_fence(stamp.number);
    });
    moving.data = std::move(away_state::of(*session).data);
  }
  moving.route.handed_over();
}

// Runs on: the lane to which the session goes.
void recovery::lane_mover::complete(move& moving) {
  auto& lane_state = owner_.part(moving.route.target());
  if (auto* const session = lane_state.away.find(moving.ticket.pid)) {
    away_state::of(*session).data = std::move(moving.data);
    const auto is_later = [&](const event_stamp& stamp) {
      return !moving.route.is_before_fence(stamp.number);
    };
    lane_state.log().prepend(session->tail, std::move(moving.tail), is_later, lane_state.now());
    owner_.make_room(lane_state);
  }
  moving.route.completed();
}

// Runs on: the client's lane. The session is there now, if there is one.
void recovery::lane_mover::settle(const move& moving) {
  if (is_awaited(moving)) {
    const bool has_gap =
        moving.is_reserved() && !owner_.finish_claim(moving.route.target(), moving.ticket);
    end_wait(moving.route.target(), moving.wait_number, has_gap ? claim_result::no : moving.result);
  } else if (moving.is_reserved()) {
    owner_.give_up(moving.route.target(), moving.ticket.pid);
  }
}

}  // namespace gossamer::detail
