// Replicates each shard from its owner to its replicas. In a *takeover*, a new owner asks all peers
// for the versions of their copies (a *survey*), merges those copies, and updates the replicas
// before it serves.
#include "runtime/shards/shard_replication.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace gossamer::shards {
namespace {

using cluster::service_state;

constexpr auto all_shards = [] {
  std::array<shard_index, shard_count> indices{};
  for (std::size_t i = 0; i < shard_count; ++i) indices[i] = static_cast<shard_index>(i);
  return indices;
}();

}  // namespace

// -- the nodes ------------------------------------------------------------------------------------

void shard_replication::set_roster(const cluster::roster& members) {
  const cluster::roster old_roster = std::exchange(roster_, members);
  const std::set<node_id> old_providers = std::exchange(providers_, {});
  const bool is_renewed = old_roster.self != members.self;
  std::set<node_id> new_providers;
  for (const auto& peer : members.peers) {
    has_node_returned_ |= std::ranges::binary_search(old_roster.absent, peer.id);
    if (!peer.serves()) continue;
    providers_.insert(peer.id);
    if (is_renewed || !old_providers.contains(peer.id)) new_providers.insert(peer.id);
  }
  for (const node_id& id : old_providers) {
    if (is_provider(id) && !is_renewed) continue;
    if (old_roster.find(id)->state != service_state::leaving) ++failed_count_;
    forget(id);
  }
  failed_count_ -= std::min(failed_count_, new_providers.size());
  count_unreachable();
  if (is_renewed || !members.has_joined) {
    for (const shard_index i : all_shards) end_term(i);
  }
  const std::uint64_t digest = placement_.digest();
  placement_.update(roster_, is_leaving_);
  if (digest != placement_.digest() || old_roster.merges != members.merges ||
      old_roster.has_joined != members.has_joined)
    change_view(new_providers);
  follow_votes(old_roster.votes);
  if (!needs_quorum_ ||
      (old_roster.has_quorum == members.has_quorum && old_roster.has_held == members.has_held))
    return;
  needs_survey_ |= blocked_.any();
  if (!old_roster.has_quorum || !members.has_held) blocked_.reset();
  if (!members.has_quorum || old_roster.has_quorum) return;
  // The quorum is back. Ending the terms makes the callers repeat their unconfirmed writes.
  for (const shard_index i : all_shards) end_term(i);
}

void shard_replication::follow_votes(const quorum::verdict& old_votes) {
  const quorum::verdict& votes = roster_.votes;
  const auto is_present = std::bind_front(&shard_replication::is_provider, this);
  for (const shard_index i : all_shards) {
    shard_state& state = shards_[i];
    const bool has_author = state.author == roster_.self || is_provider(state.author);
    // A node that returns may come from a tie with the author, which this node has not seen.
    const bool may_be_tied = votes.side == quorum::standing::tied || has_node_returned_;
    state.is_doubted |= !votes.may_keep() || (may_be_tied && !has_author) ||
                        (!state.heirs.empty() && std::ranges::none_of(state.heirs, is_present));
    if (!votes.may_keep()) end_term(i);
  }
  if (votes == old_votes) return;
  // Earlier reports may lack doubts.
  if (votes.is_agreed() && votes.side != old_votes.side) start_survey(survey_cause::change);
  needs_survey_ |= blocked_.any();
  if (!votes.has_votes || (votes.may_take() && !votes.may_return)) blocked_.reset();
}

// A holder that leaves gives its copy to another node, so its end shows nothing.
void shard_replication::count_unreachable() {
  const auto is_member = [this](const node_id& id) { return roster_.find(id) != nullptr; };
  const auto leaves = [this](const node_id& id) {
    const auto* const peer = roster_.find(id);
    return peer != nullptr && peer->state == service_state::leaving;
  };
  for (shard_state& state : shards_) {
    if (std::ranges::any_of(state.holders, leaves)) state.holders.clear();
    if (state.holders.empty() || is_whole(state.own_copy.term) ||
        std::ranges::any_of(state.holders, is_member))
      continue;
    state.holders.clear();
    ++unreachable_count_;
  }
}

void shard_replication::leave() {
  is_leaving_ = true;
  placement_.update(roster_, is_leaving_);
  change_view({});
}

// Applies a new placement: ends the terms of the shards whose owner or replicas have changed, and
// asks all peers for their copies. Messages of the peers in `after_loss` may have been lost.
void shard_replication::change_view(const std::set<node_id>& after_loss) {
  for (const shard_index i : all_shards) {
    shard_state& state = shards_[i];
    const auto& holders = placement_.holders_of(i);
    const bool is_own = holders.front() == roster_.self;
    std::vector<node_id> replicas(holders.begin() + 1, holders.end());
    if (state.served_at.owner != holders.front()) set_route(i, {holders.front(), 0});
    if (is_own && state.stage == phase::serving && state.replicas == replicas &&
        (is_whole(state.term) || providers_.empty()))
      continue;
    end_term(i);
    state.replicas = std::move(replicas);
    state.stage = is_own ? phase::waiting : phase::foreign;
    if (is_own) state.writer = roster_.self;
    if (!is_own || !after_loss.empty()) blocked_.reset(i);
  }
  start_survey(survey_cause::change, after_loss);
}

void shard_replication::lost(const node_id& peer_id) {
  if (!is_provider(peer_id)) return;
  forget(peer_id);
  start_survey(survey_cause::repeat, {peer_id});
}

void shard_replication::doubt_terms() {
  if (providers_.empty()) return;
  for (const shard_index i : all_shards) end_term(i);
}

// Stops relying on a peer that has gone, or whose messages may be lost.
void shard_replication::forget(const node_id& peer_id) {
  for (const shard_index i : all_shards) {
    if (std::ranges::contains(shards_[i].replicas, peer_id)) end_term(i);
    if (shards_[i].served_at.owner == peer_id) set_route(i, {peer_id, 0});
  }
  if (!is_provider(peer_id)) uninformed_.erase(peer_id);
  driver_.on_loss(peer_id);
}

void shard_replication::end_term(shard_index shard) {
  shard_state& state = shards_[shard];
  if (state.stage != phase::serving) return;
  state.stage = phase::waiting;
  needs_survey_ = true;
  driver_.on_term(shard);
  set_route(shard, {state.served_at.owner, 0});
}

void shard_replication::set_route(shard_index shard, const route& new_route) {
  shards_[shard].was_served |= is_whole(new_route.term);
  if (is_whole(new_route.term)) shards_[shard].holders = placement_.holders_of(shard);
  if (new_route.term != 0 && new_route != route_of(shard)) note_progress();
  if (std::exchange(shards_[shard].served_at, new_route) != new_route) driver_.on_route(shard);
}

void shard_replication::receive(const node_id& sender, const message& incoming) {
  std::visit([&](const auto& content) { on(sender, content); }, incoming);
}

// -- surveys --------------------------------------------------------------------------------------

void shard_replication::start_survey(survey_cause cause, const std::set<node_id>& after_loss) {
  needs_survey_ = is_roster_confirmed_ = false;
  takeover_count_ = 0;
  waiting_.clear();
  for (const shard_index i : all_shards) {
    shard_state& state = shards_[i];
    if (state.stage == phase::foreign || state.stage == phase::serving) continue;
    state.stage = phase::waiting;
    state.copies.clear();
    state.has_sure_replica = false;
    waiting_.push_back(i);
  }
  unanswered_.clear();
  for (const node_id& id : providers_)
    send_survey(id, after_loss.contains(id) ? survey_cause::loss : cause);
}

void shard_replication::send_survey(const node_id& peer_id, survey_cause cause) {
  unanswered_[peer_id] = ++last_survey_;
  driver_.send(peer_id, survey{last_survey_, placement_.digest(), cause});
}

void shard_replication::on(const node_id& sender, const survey& incoming) {
  if (incoming.cause == survey_cause::loss) forget(sender);
  if (incoming.cause != survey_cause::repeat) {
    if (unanswered_.contains(sender)) {
      send_survey(sender, survey_cause::repeat);
    } else {
      needs_survey_ = true;
    }
  }
  uninformed_.insert(sender);
  // A sender with another roster gets no report. It asks again when either roster changes.
  // While this node's side does not agree, it cannot know which copies it must doubt.
  if (incoming.digest != placement_.digest() || roster_.votes.side == quorum::standing::keeping)
    return;
  const auto is_present = std::bind_front(&shard_replication::is_provider, this);
  report answer{incoming.number, {}, roster_.has_joined};
  for (const shard_index i : all_shards) {
    const auto& holders = placement_.holders_of(i);
    if (holders.front() != sender) continue;
    shards_[i].writer = sender;
    if (!std::ranges::contains(holders, roster_.self) &&
        std::ranges::all_of(shards_[i].heirs, is_present))
      shards_[i].heirs = holders;
    if (shards_[i].own_copy.term != 0) answer.copies.push_back({i, shards_[i].own_copy});
    if (is_whole(shards_[i].own_copy.term) ? shards_[i].is_doubted : shards_[i].was_served)
      answer.served_before.push_back(i);
  }
  driver_.send(sender, answer);
}

void shard_replication::on(const node_id& sender, const report& incoming) {
  const auto open_survey = unanswered_.find(sender);
  if (open_survey == unanswered_.end() || open_survey->second != incoming.number) return;
  unanswered_.erase(open_survey);
  is_roster_confirmed_ |= incoming.has_joined;
  std::bitset<shard_count> unsure;
  for (const shard_index i : incoming.served_before) unsure[i] = shards_[i].was_served = true;
  std::array<copy_version, shard_count> versions{};
  for (const auto& copy : incoming.copies) versions[copy.shard] = copy.version;
  for (const shard_index i : all_shards) {
    shard_state& state = shards_[i];
    if (state.stage == phase::waiting && versions[i].term != 0) {
      state.copies[sender] = versions[i];
      state.has_sure_replica |= !unsure[i];
    }
    if (versions[i].term != (state.copies.contains(sender) ? state.term : 0)) end_term(i);
  }
}

void shard_replication::on(const node_id& sender, const announcement& incoming) {
  for (const auto& served : incoming.shards) {
    if (route_of(served.shard).owner == sender)
      set_route(served.shard, {sender, served.version.term});
  }
}

void shard_replication::tick(time_point now) {
  if (needs_survey_) start_survey(survey_cause::repeat);
  if (now >= survey_at_) {
    for (const auto& [id, number] : unanswered_)
      driver_.send(id, survey{number, placement_.digest()});
  }
  if (unanswered_.empty() || now >= survey_at_) survey_at_ = time_point::max();
  if (!unanswered_.empty()) survey_at_ = std::min(survey_at_, now + survey_interval);
  if (std::exchange(has_node_returned_, false)) reunion_ends_at_ = now + reunion_time;
  if (now >= reunion_ends_at_) reunion_ends_at_ = time_point::max();
  if (knows_all_copies()) take_over_waiting();
  if (start_.is_over()) return;
  if (!roster_.has_joined || !roster_.has_quorum) return start_.postpone();
  start_.update(missing_count(), progress_count_, now);
}

void shard_replication::take_over_waiting() {
  while (!waiting_.empty() && takeover_count_ < takeovers_max) {
    const auto awaited =
        std::ranges::find_if(waiting_, [this](shard_index i) { return driver_.is_awaited(i); });
    if (awaited != waiting_.end()) std::rotate(awaited, std::next(awaited), waiting_.end());
    take_over(waiting_.back());
    waiting_.pop_back();
  }
  announce(providers_, std::exchange(unannounced_, {}));
  if (!uninformed_.empty()) announce(std::exchange(uninformed_, {}), all_shards);
}

bool shard_replication::knows_all_copies() const {
  return unanswered_.empty() && (roster_.has_joined || is_roster_confirmed_) &&
         !roster_.any(service_state::unknown) && roster_.votes.is_agreed() &&
         (reunion_ends_at_ == time_point::max() || roster_.absent.empty());
}

void shard_replication::announce(const std::set<node_id>& targets,
                                 std::span<const shard_index> shards) {
  announcement served;
  for (const shard_index i : shards) {
    if (term_of(i) != 0) served.shards.push_back({i, shards_[i].own_copy});
  }
  if (served.shards.empty()) return;
  for (const node_id& id : targets) driver_.send(id, served);
}

// -- the takeover ---------------------------------------------------------------------------------

bool shard_replication::has_term(phase stage) {
  switch (stage) {
    case phase::pulling:
    case phase::copying:
    case phase::serving: return true;
    case phase::foreign:
    case phase::waiting: return false;
  }
  return false;
}

// Returns a random even term that is not 0, with the generation in its upper half.
std::uint64_t shard_replication::new_term(std::uint64_t generation) {
  return generation << 32U | (random_.next() & 0xffff'fffcU) | 2U;
}

std::uint64_t shard_replication::transfer_term(std::uint64_t old_term) {
  return old_term % 2 == 1 ? new_term() : new_term(generation_of(old_term));
}

// Chooses the shard's new term, and begins to pull the longest copy of each earlier term. The shard
// is blocked instead if it must wait for the quorum or for a member that may return.
void shard_replication::take_over(shard_index shard) {
  shard_state& state = shards_[shard];
  // For each term, the most writes that a copy has, and the node with that copy.
  std::map<std::uint64_t, std::pair<std::uint64_t, node_id>> longest;
  if (state.own_copy.term != 0)
    longest[state.own_copy.term] = {state.own_copy.writes, roster_.self};
  for (const auto& [id, version] : state.copies) {
    auto& best = longest.try_emplace(version.term, version.writes, id).first->second;
    if (version.writes > best.first) best = {version.writes, id};
  }
  bool has_copy = false;
  std::uint64_t generation = 1;
  for (const auto& [term, best] : longest) {
    has_copy |= is_whole(term);
    generation = std::max(generation, generation_of(term));
  }
  const bool is_orderly = has_copy && (is_leaving_ || roster_.any(service_state::leaving));
  state.is_lost = !has_copy && state.was_served;
  blocked_[shard] = lacks_quorum()
                        ? !is_orderly
                        : needs_quorum_ && roster_.has_held && (state.is_lost || longest.empty());
  const bool has_sure_copy =
      state.has_sure_replica || (state.own_copy.term != 0 && !state.is_doubted);
  if (const quorum::verdict& votes = roster_.votes; state.is_lost || !has_sure_copy)
    blocked_[shard] = blocked_[shard] || !votes.may_take() || votes.may_return;
  if (blocked_[shard]) return;
  state.sources.clear();
  state.merged = {};
  for (const auto& [term, best] : longest) {
    if (best.second != roster_.self) state.sources.push_back(best.second);
    state.merged = {longest.size() == 1 ? term : new_term(), best.first};
  }
  ++takeover_count_;
  state.stage = phase::pulling;
  state.term = needs_quorum_ || roster_.votes.has_votes
                   ? new_term(generation + (lacks_quorum() ? 0 : 1))
                   : new_term();
  if (!has_copy && !state.is_lost && providers_.empty()) state.term = new_term(0);
  state.cursor.clear();
  pull_next(shard);
}

// Asks for the next page to merge. After the last page, begins to update the replicas.
void shard_replication::pull_next(shard_index shard) {
  shard_state& state = shards_[shard];
  if (!state.sources.empty()) {
    const node_id& source = state.sources.back();
    return driver_.send(source, pull{shard, state.term, state.copies[source], state.cursor});
  }
  state.stage = phase::copying;
  if (state.is_lost) ++emptied_count_;
  state.opening = store_.open(shard, state.is_lost);
  state.own_copy = {state.term, 0};
  state.author = roster_.self;
  state.is_doubted = false;
  state.heirs.clear();
  state.has_sent_pages = false;
  copy_next(shard);
}

void shard_replication::on(const node_id& sender, const pull& incoming) {
  const shard_state& state = shards_[incoming.shard];
  if (state.writer != sender || state.own_copy != incoming.version)
    return driver_.send(sender, confirmation{incoming.shard, incoming.term, {}});
  note_progress();
  driver_.send(sender,
               pulled{incoming.shard, incoming.term, store_.page(incoming.shard, incoming.cursor)});
}

void shard_replication::on(const node_id& sender, const pulled& incoming) {
  shard_state& state = shards_[incoming.shard];
  if (state.stage != phase::pulling || state.term != incoming.term ||
      state.sources.back() != sender)
    return;
  note_progress();
  state.was_served |= is_whole(state.copies[sender].term);
  state.own_copy = {transfer_term(state.own_copy.term), 0};
  store_.merge(incoming.shard, incoming.page.data);
  state.cursor = incoming.page.next;
  if (state.cursor.empty()) state.sources.pop_back();
  pull_next(incoming.shard);
}

// Sends the first outdated replica its next page, or finally the first write of the new term.
// Serves the shard once all replicas equal this node's copy.
void shard_replication::copy_next(shard_index shard) {
  note_progress();
  shard_state& state = shards_[shard];
  const auto target = std::ranges::find_if(
      state.replicas, [&](const node_id& id) { return state.copies[id] != state.own_copy; });
  if (target == state.replicas.end()) return serve(shard);
  const copy_version version = state.copies[*target];
  if (std::exchange(state.has_sent_pages, false) || version == state.merged)
    return driver_.send(*target, update{shard, state.term, version, state.own_copy, state.opening});
  shard_page page = store_.page(shard, state.cursor);
  state.cursor = std::move(page.next);
  state.has_sent_pages = state.cursor.empty();
  driver_.send(
      *target,
      update{shard, state.term, version, {transfer_term(version.term), 0}, std::move(page.data)});
}

// Ends a takeover, and tells the nodes that are no replicas to drop their copies.
void shard_replication::serve(shard_index shard) {
  shard_state& state = shards_[shard];
  for (const auto& [id, version] : state.copies) {
    if (version != state.own_copy) driver_.send(id, update{shard, state.term, version, {}, {}});
  }
  std::erase_if(state.copies, [&state](const auto& copy) { return copy.second != state.own_copy; });
  GOSSAMER_CHECK(state.stage == phase::copying && takeover_count_ != 0);
  --takeover_count_;
  state.partners = state.replicas;
  state.stage = phase::serving;
  unannounced_.push_back(shard);
  driver_.on_term(shard);
  set_route(shard, {roster_.self, state.term});
}

// -- writes ---------------------------------------------------------------------------------------

void shard_replication::write(shard_index shard, const bytes& data) {
  shard_state& state = shards_[shard];
  GOSSAMER_CHECK(state.stage == phase::serving);
  const copy_version old_version{state.term, state.own_copy.writes++};
  state.has_lone_writes = !is_whole(state.term);
  for (const node_id& id : state.replicas)
    driver_.send(id, update{shard, state.term, old_version, state.own_copy, data});
}

void shard_replication::on(const node_id& sender, const update& incoming) {
  shard_state& state = shards_[incoming.shard];
  if (state.writer != sender || state.own_copy != incoming.from)
    return driver_.send(sender, confirmation{incoming.shard, incoming.term, {}});
  state.own_copy = incoming.to;
  state.author = sender;
  if (incoming.to.term == incoming.term) {
    state.is_doubted = false;
    state.heirs.clear();
  }
  state.was_served = true;
  if (incoming.to.term != incoming.from.term) note_progress();
  if (incoming.to.term != incoming.from.term && incoming.to.term == incoming.term)
    state.partners = {sender};
  // The first write of a term shows that its owner and all replicas have the copy.
  const auto& holders = placement_.holders_of(incoming.shard);
  if (incoming.to.writes == 1 && holders.front() == sender && !is_leaving_)
    state.partners = holders;
  if (incoming.to.term == 0) state.has_lone_writes = false;
  if (incoming.to.term == 0) return store_.drop(incoming.shard);
  store_.apply(incoming.shard, incoming.data);
  driver_.send(sender, confirmation{incoming.shard, incoming.term, incoming.to});
}

void shard_replication::on(const node_id& sender, const confirmation& incoming) {
  shard_state& state = shards_[incoming.shard];
  if (!has_term(state.stage) || state.term != incoming.term) return;
  if (incoming.version.term == 0) {
    needs_survey_ = true;
    return end_term(incoming.shard);
  }
  if (state.stage == phase::pulling || !state.copies.contains(sender)) return;
  state.copies[sender] = incoming.version;
  if (state.stage == phase::copying) {
    copy_next(incoming.shard);
  } else {
    driver_.on_confirmed(incoming.shard);
  }
}

std::uint64_t shard_replication::confirmed(shard_index shard) const {
  GOSSAMER_CHECK(shards_[shard].stage == phase::serving);
  std::uint64_t confirmed_writes = lacks_quorum() ? 0 : written(shard);
  for (const auto& [id, version] : shards_[shard].copies)
    confirmed_writes = std::min(confirmed_writes, version.writes);
  return confirmed_writes;
}

// -- the state ------------------------------------------------------------------------------------

bool shard_replication::has_left() const {
  if (!is_leaving_) return false;
  if (!roster_.any(service_state::present) && !roster_.any(service_state::unknown)) return true;
  return std::ranges::all_of(shards_,
                             [](const shard_state& state) { return state.own_copy.term == 0; });
}

std::size_t shard_replication::served_count() const {
  return static_cast<std::size_t>(std::ranges::count(shards_, phase::serving, &shard_state::stage));
}

std::size_t shard_replication::underreplicated_count() const {
  if (!roster_.has_joined) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(shards_, [this](const shard_state& state) {
    if (state.stage != phase::serving) return state.stage != phase::foreign;
    return failed_count_ != 0 && state.replicas.size() + 1 < copies_;
  }));
}

std::size_t shard_replication::confined_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      all_shards, [this](shard_index i) { return term_of(i) != 0 && placement_.is_confined(i); }));
}

// Counts the shards for which a starting node still waits. A route with a term shows that the
// shard's owner knows this node, and that the owner and all replicas have their copies.
std::size_t shard_replication::missing_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(all_shards, [this](shard_index i) {
    const std::uint64_t term = route_of(i).term;
    return term == 0 || (shards_[i].own_copy.term != term &&
                         std::ranges::contains(placement_.holders_of(i), roster_.self));
  }));
}

std::size_t shard_replication::last_item_count() const {
  const auto stays = [this](const node_id& id) {
    const auto* const peer = roster_.find(id);
    return peer != nullptr && peer->state == service_state::present;
  };
  std::size_t count = 0;
  for (const shard_index i : all_shards) {
    const shard_state& state = shards_[i];
    const bool is_partial =
        !is_whole(state.own_copy.term) && state.was_served && !state.has_lone_writes;
    if (!is_partial && std::ranges::none_of(state.partners, stays)) count += store_.item_count(i);
  }
  return count;
}

void shard_replication::audit() const {
  std::size_t takeovers = 0;
  for (const shard_state& state : shards_) {
    if (state.stage == phase::foreign) continue;
    GOSSAMER_CHECK(state.writer == roster_.self && state.replicas.size() < copies_);
    GOSSAMER_CHECK(state.stage != phase::pulling || !state.sources.empty());
    if (state.stage == phase::pulling || state.stage == phase::copying) ++takeovers;
    if (state.stage != phase::serving) continue;
    GOSSAMER_CHECK(is_whole(state.term) || providers_.empty());
    GOSSAMER_CHECK(state.own_copy.term == state.term && state.served_at.term == state.term);
    GOSSAMER_CHECK(state.copies.size() == state.replicas.size());
    for (const auto& [id, version] : state.copies)
      GOSSAMER_CHECK(version.term == state.term && version.writes <= state.own_copy.writes);
  }
  GOSSAMER_CHECK(takeovers == takeover_count_ && takeovers <= takeovers_max);
}

}  // namespace gossamer::shards
