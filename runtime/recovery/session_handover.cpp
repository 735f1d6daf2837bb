#include "runtime/recovery/session_handover.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/timeouts.hpp"

#include <algorithm>

namespace gossamer::session_recovery {

using cluster::service_state;

namespace {

/// Calls `visit(iterator)`, which may erase that item.
template <class Map, class Visit>
void each_erasable(Map& all, Visit visit) {
  for (auto at = all.begin(); at != all.end();) visit(at++);
}

}  // namespace

session_handover::session_handover(driver& owner, lane_index lane, std::uint64_t first_number)
    : driver_(owner), lane_(static_cast<std::uint64_t>(lane)), last_number_(first_number) {}

std::uint64_t session_handover::next_number() {
  return (++last_number_ << lane_bits) | lane_;
}

std::vector<node_id> session_handover::origins() const {
  std::vector<node_id> all{roster_.self};
  for (const auto& one : roster_.peers) all.push_back(one.id);
  std::ranges::sort(all);
  return all;
}

time_point session_handover::wake_by(time_point due) {
  due_ = std::min(due_, due);
  return due;
}

bool session_handover::needs_barrier(const transfer& one, const node_id& origin) const {
  return !one.knows_cursors || origin == roster_.self || origin == one.peer || origin == uncounted_;
}

bool session_handover::awaits_barriers(const transfer& one, time_point now) {
  return one.origins.empty() || std::ranges::any_of(one.origins, [&](const node_id& id) {
           if (one.stamps.contains(id)) return false;
           // If the source has committed, it had all that an origin sent before it has gone.
           if (id != roster_.self && roster_.find(id) == nullptr)
             return !one.is_committed && needs_barrier(one, id);
           if (needs_barrier(one, id)) return true;
           const bool lives = alive_at_[id] >= one.accepted_at;
           const time_point until =
               one.accepted_at + (silent_.contains(id) ? timeouts::short_answer()
                                  : lives              ? timeouts::living_answer()
                                                       : timeouts::node_answer());
           if (now < until) wake_by(until);
           return now < until;
         });
}

session_handover::transfers::iterator session_handover::find(transfers& in, std::uint64_t number,
                                                             const node_id& peer) {
  const auto found = in.find(number);
  return found != in.end() && found->second.peer == peer ? found : in.end();
}

// -- what happens ---------------------------------------------------------------------------------

void session_handover::set_roster(const cluster::roster& now, time_point time) {
  // A node that leaves may give the session to one that has answered, so it must be asked too.
  for (auto& [number, open] : fetches_) ask_others(number, open, time);
  const auto before = origins();
  const auto former = std::exchange(roster_, now);
  for (const auto& one : former.peers) {
    const auto* const is = now.find(one.id);
    if (is == nullptr || (one.serves() && !is->serves())) lost(one.id, time);
  }
  if (origins() != before) {
    each_erasable(given_, [&](auto at) {
      if (!at->second.is_committed) cancel_given(at, time);
    });
    each_erasable(taken_, [&](auto at) { install_if_ready(at, time); });
    std::erase_if(alive_at_, [&](const auto& one) { return now.find(one.first) == nullptr; });
    differs_since_.clear();
    std::erase_if(silent_, [&](const node_id& id) { return now.find(id) == nullptr; });
  }
  give_more(time);
}

void session_handover::lost(const node_id& who, time_point now) {
  each_erasable(fetches_, [&](auto at) {
    if (at->second.unanswered.contains(who)) on(who, no_session{at->first, true}, now);
  });
  each_erasable(given_, [&](auto at) {
    if (at->second.peer == who) cancel_given(at, now);
  });
  each_erasable(taken_, [&](auto at) {
    if (at->second.peer == who && !at->second.is_committed) cancel_taken(at);
  });
}

void session_handover::receive(const node_id& from, session_message message, time_point now) {
  silent_.erase(from);
  std::visit([&](auto& m) { on(from, m, now); }, message);
  give_more(now);
}

void session_handover::barrier(const node_id& origin, std::uint64_t number, std::uint64_t stamp,
                               time_point now, const origin_serials& heard) {
  silent_.erase(origin);
  alive_at_[origin] = now;
  if (const auto given = given_.find(number); given != given_.end()) {
    transfer& one = given->second;
    for (const auto& [id, serial] : heard) {
      if (!one.stamps.contains(id)) one.heard[id] = serial;
    }
    one.stamps.try_emplace(origin, stamp);
    commit_if_ready(given, now);
  } else if (const auto taken = taken_.find(number); taken != taken_.end()) {
    taken->second.stamps.try_emplace(origin, stamp);
    if (origin == roster_.self) taken->second.heard = heard;
    install_if_ready(taken, now);
  }
  give_more(now);
}

void session_handover::tick(time_point now) {
  if (now < due_) return give_more(now);
  due_ = time_point::max();
  probe_origins(now);
  each_erasable(fetches_, [&](auto at) {
    pending_fetch& open = at->second;
    if (now >= open.ask_others_at) ask_others(at->first, open, now);
    if (now < open.until) return (void)wake_by(std::min(open.until, open.ask_others_at));
    end_fetch(at->first,
              open.result == fetch_result::absent ? fetch_result::unanswered : open.result);
  });
  each_erasable(given_, [&](auto at) { commit_if_ready(at, now); });
  each_erasable(given_, [&](auto at) {
    if (now < at->second.until) return (void)wake_by(at->second.until);
    if (!at->second.its_number) silent_.insert(at->second.peer);
    cancel_given(at, now);
  });
  each_erasable(taken_, [&](auto at) { install_if_ready(at, now); });
  each_erasable(taken_, [&](auto at) {
    if (now < at->second.until) return (void)wake_by(at->second.until);
    cancel_taken(at);
  });
  // Each tick looks at all that is under way, so close deadlines share one.
  due_ = std::max(due_, now + retry_pause);
  give_more(now);
}

// The source asks for barriers that belong to no transfer, and the target says which ones it has.
void session_handover::probe_origins(time_point now) {
  const auto is_due = [&](transfer& one) {
    if (one.is_committed) return false;
    const bool due = now >= one.probe_at;
    if (due) one.probe_at = now + timeouts::origin_probe();
    wake_by(one.probe_at);
    return due;
  };
  std::set<node_id> asked;
  for (auto& [number, one] : given_) {
    if (!is_due(one)) continue;
    for (const node_id& id : one.origins) {
      if (one.stamps.contains(id) || needs_barrier(one, id) || !asked.insert(id).second) continue;
      driver_.request_barrier(id, {one.batch.nsp, roster_.self, lane_, lane_});
    }
  }
  for (auto& [number, one] : taken_) {
    if (!is_due(one) || now > one.accepted_at + timeouts::node_answer()) continue;
    barriers_seen seen{*one.its_number, {}};
    for (const auto& [id, stamp] : one.stamps) seen.origins.push_back(id);
    driver_.send(one.peer, seen);
  }
}

time_point session_handover::wake() const {
  return std::min(give_at_.value_or(time_point::max()), is_idle() ? time_point::max() : due_);
}

// -- looking for a session ------------------------------------------------------------------------

void session_handover::fetch(const session_claim& claim, std::uint64_t waiter, time_point now) {
  if (roster_.any(service_state::unsupported)) return driver_.fetched(waiter, fetch_result::absent);
  if (fetches_.size() >= fetches_max) return driver_.fetched(waiter, fetch_result::try_later);
  const auto number = next_number();
  auto& open = fetches_[number];
  open = {waiter, {}, fetch_result::absent, wake_by(now + timeouts::node_answer()), claim};
  // Most sessions are still on the node that has made their id, and then no other one is asked.
  const auto first = std::ranges::find_if(roster_.peers, [&](const auto& one) {
    return one.state == service_state::present && one.tag && one.tag == claim.pid.tag() &&
           !silent_.contains(one.id);
  });
  if (first == roster_.peers.end()) {
    ask_others(number, open, now);
  } else {
    open.unanswered.insert(first->id);
    open.ask_others_at = wake_by(now + timeouts::first_node());
    driver_.send(first->id, find_session{number, claim, now});
  }
  if (open.unanswered.empty()) on({}, no_session{number, false}, now);
}

void session_handover::ask_others(std::uint64_t number, pending_fetch& open, time_point now) {
  const auto claim = std::exchange(open.for_others, std::nullopt);
  if (!claim) return;
  open.ask_others_at = time_point::max();
  if (!roster_.has_joined || roster_.any(service_state::unknown))
    open.result = fetch_result::unanswered;
  for (const auto& one : roster_.peers) {
    if (one.serves() && open.unanswered.insert(one.id).second)
      driver_.send(one.id, find_session{number, *claim, now});
  }
}

void session_handover::end_fetch(std::uint64_t number, fetch_result how) {
  GOSSAMER_CHECK(fetches_.contains(number));
  driver_.fetched(fetches_.extract(number).mapped().waiter, how);
}

void session_handover::on(const node_id& from, const no_session& m, time_point now) {
  const auto found = fetches_.find(m.number);
  if (found == fetches_.end()) return;
  pending_fetch& open = found->second;
  ask_others(m.number, open, now);
  open.unanswered.erase(from);
  if ((m.try_later || m.number < repeat_below_) && open.result != fetch_result::try_later) {
    open.result = fetch_result::try_later;
    // The wait grows with the round trip, so that repeated searches do not flood a busy cluster.
    const duration round_trip = now - (open.until - timeouts::node_answer());
    open.until = wake_by(std::min(open.until, now + timeouts::short_answer() + 8 * round_trip));
  }
  if (open.unanswered.empty()) end_fetch(m.number, open.result);
}

void session_handover::on(const node_id& from, const find_session& m, time_point now) {
  auto found = driver_.reserve(m.claim);
  if (auto* const session = std::get_if<offered_session>(&found)) {
    return offer(from, m.target_number, true, {m.claim.nsp, {std::move(*session)}}, now);
  }
  // A leaving node may have given it to one that has answered already.
  const bool try_later = std::get<fetch_result>(found) == fetch_result::try_later || is_leaving_;
  driver_.send(from, no_session{m.target_number, try_later});
}

// -- the source -----------------------------------------------------------------------------------

void session_handover::offer(const node_id& to, std::uint64_t number, bool is_asked_for,
                             session_batch batch, time_point now) {
  const auto own = next_number();
  driver_.send(to, session_offer{number, own, is_asked_for, batch});
  given_.emplace(
      own, transfer{to, std::move(batch), wake_by(now + timeouts::transfer_step()), is_asked_for});
}

// Gossip soon makes the origins of two nodes equal, and barriers are better than cursors.
bool session_handover::may_begin(const transfer& one, time_point now) {
  const auto own = origins();
  if (one.origins == own) {
    differs_since_.erase(one.peer);
    return true;
  }
  const auto is_left_out = [&](const node_id& id) {
    return id != uncounted_ && needs_barrier(one, id) && std::ranges::count(one.origins, id) == 0;
  };
  return one.knows_cursors && std::ranges::none_of(own, is_left_out) &&
         now >= differs_since_.try_emplace(one.peer, now).first->second + timeouts::node_answer();
}

void session_handover::on(const node_id&, const barriers_seen& m, time_point now) {
  for (const node_id& id : m.origins) {
    if (roster_.find(id) != nullptr) alive_at_[id] = now;
  }
}

void session_handover::on(const node_id& from, offer_accepted& m, time_point now) {
  const auto given = find(given_, m.number, from);
  if (given == given_.end()) return driver_.send(from, transfer_cancelled{m.target_number, true});
  transfer& one = given->second;
  if (one.its_number) return;
  one.its_number = m.target_number;
  one.knows_cursors = m.knows_cursors;
  one.origins = std::move(m.origins);
  if (!may_begin(one, now)) return cancel_given(given, now);
  one.accepted_at = now;
  one.until = now + timeouts::transfer_step();
  if (one.knows_cursors) {
    one.until += timeouts::living_answer();
    one.probe_at = wake_by(now + timeouts::origin_probe());
  }
  driver_.send_barrier(from, one.batch.nsp, m.target_number, m.number);
}

// The events of an origin without a barrier are divided at this node's own barrier.
std::vector<origin_cut> session_handover::cut_at_source(transfer& one) {
  std::set<node_id> all(one.origins.begin(), one.origins.end());
  all.insert(roster_.absent.begin(), roster_.absent.end());
  for (const auto& peer : roster_.peers) all.insert(peer.id);
  std::vector<origin_cut> cuts;
  for (const node_id& id : all) {
    const bool is_missing = one.stamps.try_emplace(id, one.stamps.at(roster_.self)).second;
    if (is_missing && id == uncounted_) continue;  // The target does not hear this origin.
    cuts.push_back({id, one.heard[id], !is_missing});
    if (is_missing && roster_.find(id) != nullptr && std::ranges::count(one.origins, id) != 0)
      silent_.insert(id);
  }
  return cuts;
}

void session_handover::commit_if_ready(transfers::iterator given, time_point now) {
  transfer& one = given->second;
  if (one.is_committed || awaits_barriers(one, now)) return;
  GOSSAMER_CHECK(one.its_number.has_value());
  auto cuts = one.knows_cursors ? std::optional(cut_at_source(one)) : std::nullopt;
  auto states = driver_.take(one.batch, one.stamps, one.peer, one.knows_cursors);
  if (!states) return cancel_given(given, now);
  driver_.send(one.peer, transfer_committed{*one.its_number, std::move(*states), std::move(cuts)});
  one.is_committed = true;
  one.until = now + timeouts::transfer();
}

void session_handover::cancel_given(transfers::iterator given, time_point now) {
  const transfer one = std::move(given_.extract(given).mapped());
  if (one.is_committed) return;
  driver_.release(one.batch, false);
  if (one.its_number) driver_.send(one.peer, transfer_cancelled{*one.its_number, true});
  is_exhausted_ = false;
  if (is_leaving_) give_at_ = now + retry_pause;
}

void session_handover::on(const node_id& from, const transfer_cancelled& m, time_point now) {
  if (const auto given = find(given_, m.number, from); given != given_.end()) {
    if (!m.try_later && is_leaving_) refusals_.emplace(from, given->second.batch.nsp);
    given->second.its_number.reset();
    cancel_given(given, now);
  } else if (const auto taken = find(taken_, m.number, from); taken != taken_.end()) {
    taken->second.its_number.reset();
    cancel_taken(taken);
  }
}

void session_handover::on(const node_id& from, const transfer_done& m, time_point) {
  const auto given = find(given_, m.number, from);
  if (given != given_.end() && given->second.is_committed) given_.erase(given);
}

void session_handover::leave(time_point now) {
  takes_ = false;
  is_leaving_ = true;
  give_more(now);
}

std::optional<node_id> session_handover::next_target(const std::string& nsp) {
  std::vector<node_id> willing;
  for (const auto& one : roster_.peers) {
    if (one.state == service_state::present && !refusals_.contains({one.id, nsp})) {
      willing.push_back(one.id);
    }
  }
  if (willing.empty() || roster_.any(service_state::unsupported)) return std::nullopt;
  const auto is_silent = [this](const node_id& id) { return silent_.contains(id); };
  if (!std::ranges::all_of(willing, is_silent)) std::erase_if(willing, is_silent);
  return willing[(lane_ + ++batches_given_) % willing.size()];
}

bool session_handover::may_give_more() const {
  if (given_.size() >= batches_max) return false;
  std::size_t sessions = 0;
  for (const auto& [number, one] : given_) sessions += one.batch.sessions.size();
  return sessions < given_sessions_max;
}

// Sessions may still arrive or be released, so each event is a reason to look again.
void session_handover::give_more(time_point now) {
  if (!is_leaving_) return;
  is_exhausted_ = false;
  if (give_at_ && now < *give_at_) return;
  give_at_.reset();
  while (may_give_more()) {
    auto batch = driver_.reserve_batch(batch_sessions_max);
    is_exhausted_ = batch.sessions.empty();
    if (is_exhausted_) return;
    if (const auto to = next_target(batch.nsp)) {
      offer(*to, lane_ + batches_to_[*to]++, false, std::move(batch), now);
      continue;
    }
    const bool may_find_target = roster_.any(service_state::unknown);
    driver_.release(batch, !may_find_target);
    if (may_find_target) return;
  }
}

// -- the target -----------------------------------------------------------------------------------

void session_handover::on(const node_id& from, session_offer& m, time_point now) {
  const auto asked = m.is_asked_for ? fetches_.find(m.number) : fetches_.end();
  auto answer = fetch_result::absent;
  const bool is_late = m.is_asked_for && asked == fetches_.end();
  if (is_late) {
    // A source of release 0.3 denies the session to a repeated search while it is reserved for this
    // offer. So the session comes as if unasked, and the search after that finds it here.
    repeat_below_ = next_number();
    m.is_asked_for = false;
  }
  // A move during a fault can cause a gap, so no session comes for a client that has given up.
  const auto is_awaited = [this](const offered_session& one) {
    return driver_.is_awaited(one.pid);
  };
  if (roster_.find(from) == nullptr ||
      (is_late && (!takes_ || std::ranges::none_of(m.batch.sessions, is_awaited)))) {
    answer = fetch_result::try_later;
  } else if (m.is_asked_for || takes_) {
    answer = driver_.prepare(m.batch, m.is_asked_for);
  }
  if (answer != fetch_result::arrived) {
    if (asked != fetches_.end()) end_fetch(m.number, answer);
    return driver_.send(from,
                        transfer_cancelled{m.source_number, answer == fetch_result::try_later});
  }
  transfer taken{from,           std::move(m.batch), wake_by(now + timeouts::transfer()),
                 m.is_asked_for, m.source_number,    origins()};
  taken.accepted_at = now;
  taken.probe_at = wake_by(now + timeouts::origin_probe());
  if (m.is_asked_for) taken.waiter = fetches_.extract(asked).mapped().waiter;
  accept(next_number(), std::move(taken));
}

void session_handover::accept(std::uint64_t number, transfer taken) {
  GOSSAMER_CHECK(taken.its_number.has_value());
  const cluster::barrier_request request{taken.batch.nsp, taken.peer, *taken.its_number, number};
  for (const auto& one : roster_.peers) {
    if (one.id != taken.peer) driver_.request_barrier(one.id, request);
  }
  driver_.send_barrier(taken.peer, request.nsp, request.source_number, number);
  driver_.send(taken.peer, offer_accepted{request.source_number, number, taken.origins, true});
  taken_.emplace(number, std::move(taken));
}

void session_handover::on(const node_id& from, transfer_committed& m, time_point now) {
  const auto taken = find(taken_, m.number, from);
  if (taken == taken_.end()) return;
  if (m.states.sessions.size() != taken->second.batch.sessions.size()) return cancel_taken(taken);
  transfer& one = taken->second;
  one.is_committed = true;
  one.states = std::move(m.states);
  one.knows_cursors = m.cuts.has_value();
  if (m.cuts) {
    one.cuts = std::move(*m.cuts);
  } else {
    // Release 0.3 does not say what it has had from absent members.
    for (const node_id& id : roster_.absent)
      one.cuts.push_back({id, 0, std::ranges::count(one.origins, id) != 0});
  }
  for (const origin_cut& cut : one.cuts) {
    if (!cut.has_barrier && !needs_barrier(one, cut.origin)) std::erase(one.origins, cut.origin);
  }
  install_if_ready(taken, now);
}

void session_handover::install_if_ready(transfers::iterator taken, time_point now) {
  if (!taken->second.is_committed || awaits_barriers(taken->second, now)) return;
  transfer one = std::move(taken_.extract(taken).mapped());
  for (const node_id& id : one.origins) {
    if (needs_barrier(one, id)) one.stamps.try_emplace(id, ~std::uint64_t{0});
  }
  for (origin_cut& cut : one.cuts) {
    const bool has_come = one.stamps.contains(cut.origin);
    if (!has_come && roster_.find(cut.origin) != nullptr &&
        now >= one.accepted_at + timeouts::short_answer())
      silent_.insert(cut.origin);
    cut.has_barrier = cut.has_barrier && has_come;
    if (!cut.has_barrier) one.stamps.erase(cut.origin);
  }
  // If the source does not hear the origin without serials, all its events here are new to the
  // sessions. A cursor would make them skip those events.
  std::erase_if(one.cuts, [this](const origin_cut& cut) {
    return cut.origin == uncounted_ && !cut.has_barrier;
  });
  driver_.install(one.batch, std::move(one.states), one.stamps,
                  {std::move(one.cuts), std::move(one.heard)});
  driver_.send(one.peer, transfer_done{*one.its_number});
  if (one.is_asked_for) driver_.fetched(one.waiter, fetch_result::arrived);
}

void session_handover::cancel_taken(transfers::iterator taken) {
  const transfer one = std::move(taken_.extract(taken).mapped());
  driver_.discard(one.batch);
  if (one.its_number) driver_.send(one.peer, transfer_cancelled{*one.its_number, true});
  if (one.is_asked_for) driver_.fetched(one.waiter, fetch_result::try_later);
}

void session_handover::audit() const {
  GOSSAMER_CHECK(fetches_.size() <= fetches_max);
  GOSSAMER_CHECK(is_leaving_ || (!give_at_ && refusals_.empty()));
  for (const auto& [number, one] : given_) {
    GOSSAMER_CHECK(!taken_.contains(number) && !fetches_.contains(number));
    GOSSAMER_CHECK(one.its_number || (one.origins.empty() && !one.is_committed));
  }
  for (const auto& [number, one] : taken_) {
    GOSSAMER_CHECK(one.its_number && !fetches_.contains(number));
    GOSSAMER_CHECK(!one.is_committed || one.states.sessions.size() == one.batch.sessions.size());
  }
}

}  // namespace gossamer::session_recovery
