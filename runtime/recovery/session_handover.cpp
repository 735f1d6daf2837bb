// Moves recoverable sessions from a source node to a target node without a duplicate or a gap. Each
// node that broadcasts, an origin, sends both a barrier: a marker at which they divide its events.
// Without a barrier, a cursor divides them by serial (sequence number).
#include "runtime/recovery/session_handover.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/timeouts.hpp"

#include <algorithm>

namespace gossamer::session_recovery {

using cluster::service_state;

namespace {

/// Calls `visit(iterator)`, which may erase that item.
template <class Map, class Visit>
void each_erasable(Map& entries, Visit visit) {
  for (auto entry = entries.begin(); entry != entries.end();) visit(entry++);
}

}  // namespace

session_handover::session_handover(driver& owner, lane_index lane, std::uint64_t first_number)
    : driver_(owner), lane_(static_cast<std::uint64_t>(lane)), last_number_(first_number) {}

std::uint64_t session_handover::next_number() {
  return (++last_number_ << lane_bits) | lane_;
}

std::vector<node_id> session_handover::origins() const {
  std::vector<node_id> nodes{roster_.self};
  for (const auto& peer : roster_.peers) nodes.push_back(peer.id);
  std::ranges::sort(nodes);
  return nodes;
}

time_point session_handover::wake_by(time_point due) {
  due_ = std::min(due_, due);
  return due;
}

bool session_handover::needs_barrier(const transfer& handover, const node_id& origin) const {
  return origin == roster_.self || origin == handover.peer || origin == uncounted_origin_;
}

bool session_handover::awaits_barriers(const transfer& handover, time_point now) {
  return handover.origins.empty() || std::ranges::any_of(handover.origins, [&](const node_id& id) {
           if (handover.stamps.contains(id)) return false;
           // An origin that has gone sends no barrier. But if the source has committed, it had all
           // events of that origin.
           if (id != roster_.self && roster_.find(id) == nullptr)
             return !handover.is_committed && needs_barrier(handover, id);
           if (needs_barrier(handover, id)) return true;
           const bool is_alive = alive_at_[id] >= handover.accepted_at;
           const time_point until =
               handover.accepted_at + (silent_.contains(id) ? timeouts::short_answer()
                                       : is_alive           ? timeouts::living_answer()
                                                            : timeouts::node_answer());
           if (now < until) wake_by(until);
           return now < until;
         });
}

session_handover::transfers::iterator session_handover::find(transfers& table, std::uint64_t number,
                                                             const node_id& peer) {
  const auto found = table.find(number);
  return found != table.end() && found->second.peer == peer ? found : table.end();
}

// -- members, messages, barriers and time ---------------------------------------------------------

void session_handover::set_roster(const cluster::roster& members, time_point now) {
  // Open searches go to all nodes of the old roster first. A node that leaves may give the session
  // to a node that has already answered, so the leaving node must be asked too.
  for (auto& [number, search] : fetches_) ask_others(number, search, now);
  const auto old_origins = origins();
  const auto former = std::exchange(roster_, members);
  for (const auto& peer : former.peers) {
    const auto* const current = members.find(peer.id);
    if (current == nullptr || (peer.serves() && !current->serves())) lost(peer.id, now);
  }
  if (origins() != old_origins) {
    each_erasable(outgoing_, [&](auto entry) {
      if (!entry->second.is_committed) cancel_outgoing(entry, now);
    });
    each_erasable(incoming_, [&](auto entry) { install_if_ready(entry, now); });
    std::erase_if(alive_at_,
                  [&](const auto& entry) { return members.find(entry.first) == nullptr; });
    differs_since_.clear();
    std::erase_if(silent_, [&](const node_id& id) { return members.find(id) == nullptr; });
  }
  give_more(now);
}

void session_handover::lost(const node_id& peer_id, time_point now) {
  each_erasable(fetches_, [&](auto entry) {
    if (entry->second.unanswered.contains(peer_id))
      on(peer_id, no_session{entry->first, /*try_later=*/true}, now);
  });
  each_erasable(outgoing_, [&](auto entry) {
    if (entry->second.peer == peer_id) cancel_outgoing(entry, now);
  });
  each_erasable(incoming_, [&](auto entry) {
    if (entry->second.peer == peer_id && !entry->second.is_committed) cancel_incoming(entry);
  });
}

void session_handover::receive(const node_id& sender, session_message message, time_point now) {
  silent_.erase(sender);
  std::visit([&](auto& content) { on(sender, content, now); }, message);
  give_more(now);
}

void session_handover::barrier(const node_id& origin, std::uint64_t number, std::uint64_t stamp,
                               time_point now, const origin_serials& serials) {
  silent_.erase(origin);
  alive_at_[origin] = now;
  if (const auto outgoing = outgoing_.find(number); outgoing != outgoing_.end()) {
    transfer& handover = outgoing->second;
    for (const auto& [id, serial] : serials) {
      if (!handover.stamps.contains(id)) handover.serials[id] = serial;
    }
    handover.stamps.try_emplace(origin, stamp);
    commit_if_ready(outgoing, now);
  } else if (const auto incoming = incoming_.find(number); incoming != incoming_.end()) {
    incoming->second.stamps.try_emplace(origin, stamp);
    if (origin == roster_.self) incoming->second.serials = serials;
    install_if_ready(incoming, now);
  }
  give_more(now);
}

void session_handover::tick(time_point now) {
  if (now < due_) return give_more(now);
  due_ = time_point::max();
  probe_origins(now);
  each_erasable(fetches_, [&](auto entry) {
    pending_fetch& search = entry->second;
    if (now >= search.ask_others_at) ask_others(entry->first, search, now);
    if (now < search.until) {
      wake_by(std::min(search.until, search.ask_others_at));
      return;
    }
    end_fetch(entry->first,
              search.result == fetch_result::absent ? fetch_result::unanswered : search.result);
  });
  each_erasable(outgoing_, [&](auto entry) { commit_if_ready(entry, now); });
  each_erasable(outgoing_, [&](auto entry) {
    if (now < entry->second.until) {
      wake_by(entry->second.until);
      return;
    }
    if (!entry->second.peer_number) silent_.insert(entry->second.peer);
    cancel_outgoing(entry, now);
  });
  each_erasable(incoming_, [&](auto entry) { install_if_ready(entry, now); });
  each_erasable(incoming_, [&](auto entry) {
    if (now < entry->second.until) {
      wake_by(entry->second.until);
      return;
    }
    cancel_incoming(entry);
  });
  // Each tick looks at all searches and transfers, so deadlines that are close share one tick.
  due_ = std::max(due_, now + retry_pause);
  give_more(now);
}

// Finds out whether the origins of missing barriers are alive. The source asks them for barriers
// that belong to no transfer, and the target tells the source which barriers it has got.
void session_handover::probe_origins(time_point now) {
  const auto is_due = [&](transfer& handover) {
    if (handover.is_committed) return false;
    const bool due = now >= handover.probe_at;
    if (due) handover.probe_at = now + timeouts::origin_probe();
    wake_by(handover.probe_at);
    return due;
  };
  std::set<node_id> probed;
  for (auto& [number, handover] : outgoing_) {
    if (!is_due(handover)) continue;
    for (const node_id& id : handover.origins) {
      if (handover.stamps.contains(id) || needs_barrier(handover, id) || !probed.insert(id).second)
        continue;
      driver_.request_barrier(id, {handover.batch.nsp, roster_.self, lane_, lane_});
    }
  }
  for (auto& [number, handover] : incoming_) {
    if (!is_due(handover) || now > handover.accepted_at + timeouts::node_answer()) continue;
    barriers_seen report{*handover.peer_number, {}};
    for (const auto& [id, stamp] : handover.stamps) report.origins.push_back(id);
    driver_.send(handover.peer, report);
  }
}

time_point session_handover::wake() const {
  return std::min(give_at_.value_or(time_point::max()), is_idle() ? time_point::max() : due_);
}

// -- looking for a session ------------------------------------------------------------------------

void session_handover::fetch(const session_claim& claim, std::uint64_t waiter, time_point now) {
  if (fetches_.size() >= fetches_max) return driver_.fetched(waiter, fetch_result::try_later);
  const auto number = next_number();
  auto& search = fetches_[number];
  search = {waiter, {}, fetch_result::absent, wake_by(now + timeouts::node_answer()), claim};
  // Most sessions are still on the node that has made their id, so at first only that node is
  // asked.
  const auto first = std::ranges::find_if(roster_.peers, [&](const auto& peer) {
    return peer.state == service_state::present && peer.tag && peer.tag == claim.pid.tag() &&
           !silent_.contains(peer.id);
  });
  if (first == roster_.peers.end()) {
    ask_others(number, search, now);
  } else {
    search.unanswered.insert(first->id);
    search.ask_others_at = wake_by(now + timeouts::first_node());
    driver_.send(first->id, find_session{number, claim, now});
  }
  if (search.unanswered.empty()) on({}, no_session{number, /*try_later=*/false}, now);
}

void session_handover::ask_others(std::uint64_t number, pending_fetch& search, time_point now) {
  const auto claim = std::exchange(search.for_others, std::nullopt);
  if (!claim) return;
  search.ask_others_at = time_point::max();
  if (!roster_.has_joined || roster_.any(service_state::unknown))
    search.result = fetch_result::unanswered;
  for (const auto& peer : roster_.peers) {
    if (peer.serves() && search.unanswered.insert(peer.id).second)
      driver_.send(peer.id, find_session{number, *claim, now});
  }
}

void session_handover::end_fetch(std::uint64_t number, fetch_result outcome) {
  GOSSAMER_CHECK(fetches_.contains(number));
  driver_.fetched(fetches_.extract(number).mapped().waiter, outcome);
}

void session_handover::on(const node_id& sender, const no_session& message, time_point now) {
  const auto fetch_entry = fetches_.find(message.number);
  if (fetch_entry == fetches_.end()) return;
  pending_fetch& search = fetch_entry->second;
  ask_others(message.number, search, now);
  search.unanswered.erase(sender);
  if ((message.try_later || message.number < repeat_below_) &&
      search.result != fetch_result::try_later) {
    search.result = fetch_result::try_later;
    // The wait grows with the round trip, so that repeated searches do not flood a busy cluster.
    const duration round_trip = now - (search.until - timeouts::node_answer());
    search.until = wake_by(std::min(search.until, now + timeouts::short_answer() + 8 * round_trip));
  }
  if (search.unanswered.empty()) end_fetch(message.number, search.result);
}

void session_handover::on(const node_id& sender, const find_session& message, time_point now) {
  auto reservation = driver_.reserve(message.claim);
  if (auto* const session = std::get_if<offered_session>(&reservation)) {
    return offer(sender, message.target_number, /*is_asked_for=*/true,
                 {message.claim.nsp, {std::move(*session)}}, now);
  }
  // If this node is leaving, it may have given the session to a node that has answered already.
  const bool try_later =
      std::get<fetch_result>(reservation) == fetch_result::try_later || is_leaving_;
  driver_.send(sender, no_session{message.target_number, try_later});
}

// -- the source -----------------------------------------------------------------------------------

void session_handover::offer(const node_id& target, std::uint64_t number, bool is_asked_for,
                             session_batch batch, time_point now) {
  const auto own_number = next_number();
  driver_.send(target, session_offer{number, own_number, is_asked_for, batch});
  outgoing_.emplace(own_number, transfer{target, std::move(batch),
                                         wake_by(now + timeouts::transfer_step()), is_asked_for});
}

// If the two nodes know different origins, the source refuses for a while. Gossip soon makes their
// lists equal, and barriers are better than cursors.
bool session_handover::may_begin(const transfer& handover, time_point now) {
  const auto own_origins = origins();
  if (handover.origins == own_origins) {
    differs_since_.erase(handover.peer);
    return true;
  }
  const auto is_left_out = [&](const node_id& id) {
    return id != uncounted_origin_ && needs_barrier(handover, id) &&
           !std::ranges::contains(handover.origins, id);
  };
  return std::ranges::none_of(own_origins, is_left_out) &&
         now >=
             differs_since_.try_emplace(handover.peer, now).first->second + timeouts::node_answer();
}

void session_handover::on(const node_id&, const barriers_seen& message, time_point now) {
  for (const node_id& id : message.origins) {
    if (roster_.find(id) != nullptr) alive_at_[id] = now;
  }
}

void session_handover::on(const node_id& sender, offer_accepted& message, time_point now) {
  const auto outgoing = find(outgoing_, message.number, sender);
  if (outgoing == outgoing_.end())
    return driver_.send(sender, transfer_cancelled{message.target_number, /*try_later=*/true});
  transfer& handover = outgoing->second;
  if (handover.peer_number) return;
  handover.peer_number = message.target_number;
  handover.origins = std::move(message.origins);
  if (!may_begin(handover, now)) return cancel_outgoing(outgoing, now);
  handover.accepted_at = now;
  handover.until = now + timeouts::transfer_step() + timeouts::living_answer();
  handover.probe_at = wake_by(now + timeouts::origin_probe());
  driver_.send_barrier(sender, handover.batch.nsp, message.target_number, message.number);
}

// The events of an origin without a barrier are divided at this node's own barrier.
std::vector<origin_cut> session_handover::cut_at_source(transfer& handover) {
  std::set<node_id> nodes(handover.origins.begin(), handover.origins.end());
  nodes.insert(roster_.absent.begin(), roster_.absent.end());
  for (const auto& peer : roster_.peers) nodes.insert(peer.id);
  std::vector<origin_cut> cuts;
  for (const node_id& id : nodes) {
    const bool is_missing =
        handover.stamps.try_emplace(id, handover.stamps.at(roster_.self)).second;
    if (is_missing && id == uncounted_origin_) continue;  // The target does not hear this origin.
    cuts.push_back({id, handover.serials[id], !is_missing});
    if (is_missing && roster_.find(id) != nullptr && std::ranges::contains(handover.origins, id))
      silent_.insert(id);
  }
  return cuts;
}

void session_handover::commit_if_ready(transfers::iterator outgoing, time_point now) {
  transfer& handover = outgoing->second;
  if (handover.is_committed || awaits_barriers(handover, now)) return;
  GOSSAMER_CHECK(handover.peer_number.has_value());
  auto cuts = cut_at_source(handover);
  auto states = driver_.take(handover.batch, handover.stamps, handover.peer);
  if (!states) return cancel_outgoing(outgoing, now);
  driver_.send(handover.peer,
               transfer_committed{*handover.peer_number, std::move(*states), std::move(cuts)});
  handover.is_committed = true;
  handover.until = now + timeouts::transfer();
}

void session_handover::cancel_outgoing(transfers::iterator outgoing, time_point now) {
  const transfer handover = std::move(outgoing_.extract(outgoing).mapped());
  if (handover.is_committed) return;
  driver_.release(handover.batch, /*for_good=*/false);
  if (handover.peer_number)
    driver_.send(handover.peer, transfer_cancelled{*handover.peer_number, /*try_later=*/true});
  is_exhausted_ = false;
  if (is_leaving_) give_at_ = now + retry_pause;
}

void session_handover::on(const node_id& sender, const transfer_cancelled& message,
                          time_point now) {
  if (const auto outgoing = find(outgoing_, message.number, sender); outgoing != outgoing_.end()) {
    if (!message.try_later && is_leaving_) refusals_.emplace(sender, outgoing->second.batch.nsp);
    outgoing->second.peer_number.reset();
    cancel_outgoing(outgoing, now);
  } else if (const auto incoming = find(incoming_, message.number, sender);
             incoming != incoming_.end()) {
    incoming->second.peer_number.reset();
    cancel_incoming(incoming);
  }
}

void session_handover::on(const node_id& sender, const transfer_done& message, time_point) {
  const auto outgoing = find(outgoing_, message.number, sender);
  if (outgoing != outgoing_.end() && outgoing->second.is_committed) outgoing_.erase(outgoing);
}

void session_handover::leave(time_point now) {
  takes_sessions_ = false;
  is_leaving_ = true;
  give_more(now);
}

std::optional<node_id> session_handover::next_target(const std::string& nsp) {
  std::vector<node_id> willing;
  for (const auto& peer : roster_.peers) {
    if (peer.state == service_state::present && !refusals_.contains({peer.id, nsp})) {
      willing.push_back(peer.id);
    }
  }
  if (willing.empty()) return std::nullopt;
  const auto is_silent = [this](const node_id& id) { return silent_.contains(id); };
  if (!std::ranges::all_of(willing, is_silent)) std::erase_if(willing, is_silent);
  return willing[(lane_ + ++batches_given_) % willing.size()];
}

bool session_handover::may_give_more() const {
  if (outgoing_.size() >= batches_max) return false;
  std::size_t sessions = 0;
  for (const auto& [number, handover] : outgoing_) sessions += handover.batch.sessions.size();
  return sessions < given_sessions_max;
}

// Sessions may still arrive or be released, so every message, barrier and tick calls this again.
void session_handover::give_more(time_point now) {
  if (!is_leaving_) return;
  is_exhausted_ = false;
  if (give_at_ && now < *give_at_) return;
  give_at_.reset();
  while (may_give_more()) {
    auto batch = driver_.reserve_batch(batch_sessions_max);
    is_exhausted_ = batch.sessions.empty();
    if (is_exhausted_) return;
    if (const auto target = next_target(batch.nsp)) {
      offer(*target, lane_ + batches_to_[*target]++, /*is_asked_for=*/false, std::move(batch), now);
      continue;
    }
    const bool may_find_target = roster_.any(service_state::unknown);
    driver_.release(batch, !may_find_target);
    if (may_find_target) return;
  }
}

// -- the target -----------------------------------------------------------------------------------

void session_handover::on(const node_id& sender, session_offer& message, time_point now) {
  const auto fetch_entry = message.is_asked_for ? fetches_.find(message.number) : fetches_.end();
  auto answer = fetch_result::absent;
  const bool is_late = message.is_asked_for && fetch_entry == fetches_.end();
  if (is_late) {
    // For example, search 1 times out while its offer is under way, and the client's retry starts
    // search 2. The source may hand the session over before it hears search 2, and then answers
    // "absent", so the client would lose its session. So all open searches end with `try_later`
    // instead. This node takes the offer as if unasked, and the next retry finds the session here.
    repeat_below_ = next_number();
    message.is_asked_for = false;
  }
  // A move during a fault can cause a gap, so no session comes for a client that has given up.
  const auto is_awaited = [this](const offered_session& session) {
    return driver_.is_awaited(session.pid);
  };
  if (roster_.find(sender) == nullptr ||
      (is_late && (!takes_sessions_ || std::ranges::none_of(message.batch.sessions, is_awaited)))) {
    answer = fetch_result::try_later;
  } else if (message.is_asked_for || takes_sessions_) {
    answer = driver_.prepare(message.batch, message.is_asked_for);
  }
  if (answer != fetch_result::arrived) {
    if (fetch_entry != fetches_.end()) end_fetch(message.number, answer);
    return driver_.send(
        sender, transfer_cancelled{message.source_number, answer == fetch_result::try_later});
  }
  transfer incoming{sender,
                    std::move(message.batch),
                    wake_by(now + timeouts::transfer()),
                    message.is_asked_for,
                    message.source_number,
                    origins()};
  incoming.accepted_at = now;
  incoming.probe_at = wake_by(now + timeouts::origin_probe());
  if (message.is_asked_for) incoming.waiter = fetches_.extract(fetch_entry).mapped().waiter;
  accept(next_number(), std::move(incoming));
}

void session_handover::accept(std::uint64_t number, transfer incoming) {
  GOSSAMER_CHECK(incoming.peer_number.has_value());
  const cluster::barrier_request request{incoming.batch.nsp, incoming.peer, *incoming.peer_number,
                                         number};
  for (const auto& peer : roster_.peers) {
    if (peer.id != incoming.peer) driver_.request_barrier(peer.id, request);
  }
  driver_.send_barrier(incoming.peer, request.nsp, request.source_number, number);
  driver_.send(incoming.peer, offer_accepted{request.source_number, number, incoming.origins});
  incoming_.emplace(number, std::move(incoming));
}

void session_handover::on(const node_id& sender, transfer_committed& message, time_point now) {
  const auto incoming = find(incoming_, message.number, sender);
  if (incoming == incoming_.end()) return;
  if (message.states.sessions.size() != incoming->second.batch.sessions.size())
    return cancel_incoming(incoming);
  transfer& handover = incoming->second;
  handover.is_committed = true;
  handover.states = std::move(message.states);
  handover.cuts = std::move(message.cuts);
  for (const origin_cut& cut : handover.cuts) {
    if (!cut.has_barrier && !needs_barrier(handover, cut.origin))
      std::erase(handover.origins, cut.origin);
  }
  install_if_ready(incoming, now);
}

// Completes a transfer at the target, once the source has committed and no barrier is awaited. The
// highest stamp stands for an origin that has gone, all of whose events the source had.
void session_handover::install_if_ready(transfers::iterator incoming, time_point now) {
  if (!incoming->second.is_committed || awaits_barriers(incoming->second, now)) return;
  transfer handover = std::move(incoming_.extract(incoming).mapped());
  for (const node_id& id : handover.origins) {
    if (needs_barrier(handover, id)) handover.stamps.try_emplace(id, ~std::uint64_t{0});
  }
  for (origin_cut& cut : handover.cuts) {
    const bool has_come = handover.stamps.contains(cut.origin);
    if (!has_come && roster_.find(cut.origin) != nullptr &&
        now >= handover.accepted_at + timeouts::short_answer())
      silent_.insert(cut.origin);
    cut.has_barrier = cut.has_barrier && has_come;
    if (!cut.has_barrier) handover.stamps.erase(cut.origin);
  }
  // A member that the source did not know may have broadcast before it met this node.
  for (const auto& peer : roster_.peers) {
    if (peer.first_serial != 0 &&
        !std::ranges::contains(handover.cuts, peer.id, &origin_cut::origin))
      handover.cuts.push_back({peer.id, 0, /*has_barrier=*/false});
  }
  // If the source does not hear the origin without serials, all its events here are new to the
  // sessions. A cursor would make them skip those events.
  std::erase_if(handover.cuts, [this](const origin_cut& cut) {
    return cut.origin == uncounted_origin_ && !cut.has_barrier;
  });
  driver_.install(handover.batch, std::move(handover.states), handover.stamps,
                  {std::move(handover.cuts), std::move(handover.serials)});
  driver_.send(handover.peer, transfer_done{*handover.peer_number});
  if (handover.is_asked_for) driver_.fetched(handover.waiter, fetch_result::arrived);
}

void session_handover::cancel_incoming(transfers::iterator incoming) {
  const transfer handover = std::move(incoming_.extract(incoming).mapped());
  driver_.discard(handover.batch);
  if (handover.peer_number)
    driver_.send(handover.peer, transfer_cancelled{*handover.peer_number, /*try_later=*/true});
  if (handover.is_asked_for) driver_.fetched(handover.waiter, fetch_result::try_later);
}

void session_handover::audit() const {
  GOSSAMER_CHECK(fetches_.size() <= fetches_max);
  GOSSAMER_CHECK(is_leaving_ || (!give_at_ && refusals_.empty()));
  for (const auto& [number, handover] : outgoing_) {
    GOSSAMER_CHECK(!incoming_.contains(number) && !fetches_.contains(number));
    GOSSAMER_CHECK(handover.peer_number || (handover.origins.empty() && !handover.is_committed));
  }
  for (const auto& [number, handover] : incoming_) {
    GOSSAMER_CHECK(handover.peer_number && !fetches_.contains(number));
    GOSSAMER_CHECK(!handover.is_committed ||
                   handover.states.sessions.size() == handover.batch.sessions.size());
  }
}

}  // namespace gossamer::session_recovery
