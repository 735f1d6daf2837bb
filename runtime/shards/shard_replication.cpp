#include "runtime/shards/shard_replication.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::shards {
namespace {

using cluster::service_state;

constexpr auto all_shards = [] {
  std::array<shard_index, shard_count> all{};
  for (std::size_t i = 0; i < shard_count; ++i) all[i] = static_cast<shard_index>(i);
  return all;
}();

}  // namespace

// -- the nodes ------------------------------------------------------------------------------------

void shard_replication::set_roster(const cluster::roster& now) {
  const cluster::roster before = std::exchange(roster_, now);
  const std::set<node_id> earlier = std::exchange(providers_, {});
  const bool is_renewed = before.self != now.self;
  std::set<node_id> met;
  for (const auto& one : now.peers) {
    has_node_returned_ |= std::ranges::binary_search(before.absent, one.id);
    if (!one.serves()) continue;
    providers_.insert(one.id);
    if (is_renewed || !earlier.contains(one.id)) met.insert(one.id);
  }
  for (const node_id& id : earlier) {
    if (is_provider(id) && !is_renewed) continue;
    if (before.find(id)->state != service_state::leaving) ++failed_count_;
    forget(id);
  }
  failed_count_ -= std::min(failed_count_, met.size());
  if (is_renewed || !now.has_joined) {
    for (const shard_index i : all_shards) end_term(i);
  }
  const std::uint64_t digest = placement_.digest();
  placement_.update(roster_, is_leaving_);
  if (digest != placement_.digest() || before.merges != now.merges ||
      before.has_joined != now.has_joined)
    change_view(met);
  if (!needs_quorum_ || (before.has_quorum == now.has_quorum && before.has_held == now.has_held))
    return;
  needs_survey_ |= blocked_.any();
  if (!before.has_quorum || !now.has_held) blocked_.reset();
  if (!now.has_quorum || before.has_quorum) return;
  for (const shard_index i : all_shards) end_term(i);  // That repeats the unconfirmed writes.
}

void shard_replication::leave() {
  is_leaving_ = true;
  placement_.update(roster_, is_leaving_);
  change_view({});
}

void shard_replication::change_view(const std::set<node_id>& after_loss) {
  for (const shard_index i : all_shards) {
    shard_state& one = shards_[i];
    const auto& holders = placement_.holders_of(i);
    const bool is_own = holders.front() == roster_.self;
    std::vector<node_id> replicas(holders.begin() + 1, holders.end());
    if (one.served_at.owner != holders.front()) set_route(i, {holders.front(), 0});
    if (is_own && one.stage == phase::serving && one.replicas == replicas &&
        (is_whole(one.term) || providers_.empty()))
      continue;
    end_term(i);
    one.replicas = std::move(replicas);
    one.stage = is_own ? phase::waiting : phase::foreign;
    if (is_own) one.writer = roster_.self;
    if (!is_own || !after_loss.empty()) blocked_.reset(i);
  }
  start_survey(survey_cause::change, after_loss);
}

void shard_replication::lost(const node_id& who) {
  if (!is_provider(who)) return;
  forget(who);
  start_survey(survey_cause::repeat, {who});
}

void shard_replication::doubt_terms() {
  if (providers_.empty()) return;
  for (const shard_index i : all_shards) end_term(i);
}

void shard_replication::forget(const node_id& who) {
  for (const shard_index i : all_shards) {
    if (std::ranges::count(shards_[i].replicas, who) != 0) end_term(i);
    if (shards_[i].served_at.owner == who) set_route(i, {who, 0});
  }
  if (!is_provider(who)) uninformed_.erase(who);
  driver_.on_loss(who);
}

void shard_replication::end_term(shard_index shard) {
  shard_state& one = shards_[shard];
  if (one.stage != phase::serving) return;
  one.stage = phase::waiting;
  needs_survey_ = true;
  driver_.on_term(shard);
  set_route(shard, {one.served_at.owner, 0});
}

void shard_replication::set_route(shard_index shard, const route& to) {
  shards_[shard].was_served |= is_whole(to.term);
  if (to.term != 0 && to != route_of(shard)) note_progress();
  if (std::exchange(shards_[shard].served_at, to) != to) driver_.on_route(shard);
}

void shard_replication::receive(const node_id& from, const message& what) {
  std::visit([&](const auto& m) { on(from, m); }, what);
}

// -- surveys --------------------------------------------------------------------------------------

void shard_replication::start_survey(survey_cause cause, const std::set<node_id>& after_loss) {
  needs_survey_ = is_roster_confirmed_ = false;
  takeover_count_ = 0;
  waiting_.clear();
  for (const shard_index i : all_shards) {
    shard_state& one = shards_[i];
    if (one.stage == phase::foreign || one.stage == phase::serving) continue;
    one.stage = phase::waiting;
    one.copies.clear();
    waiting_.push_back(i);
  }
  unanswered_.clear();
  for (const node_id& id : providers_)
    ask(id, after_loss.contains(id) ? survey_cause::loss : cause);
}

void shard_replication::ask(const node_id& who, survey_cause cause) {
  unanswered_[who] = ++last_survey_;
  driver_.send(who, survey{last_survey_, placement_.digest(), cause});
}

void shard_replication::on(const node_id& from, const survey& m) {
  if (m.cause == survey_cause::loss) forget(from);
  if (m.cause != survey_cause::repeat) {
    unanswered_.contains(from) ? ask(from, survey_cause::repeat) : void(needs_survey_ = true);
  }
  uninformed_.insert(from);
  // The sender asks again when one of the two rosters changes.
  if (m.digest != placement_.digest()) return;
  report held{m.number, {}, roster_.has_joined};
  for (const shard_index i : all_shards) {
    if (placement_.holders_of(i).front() != from) continue;
    shards_[i].writer = from;
    if (shards_[i].own.term != 0) held.copies.push_back({i, shards_[i].own});
    if (!is_whole(shards_[i].own.term) && shards_[i].was_served) held.served_before.push_back(i);
  }
  driver_.send(from, held);
}

void shard_replication::on(const node_id& from, const report& m) {
  const auto asked = unanswered_.find(from);
  if (asked == unanswered_.end() || asked->second != m.number) return;
  unanswered_.erase(asked);
  is_roster_confirmed_ |= m.has_joined;
  for (const shard_index i : m.served_before) shards_[i].was_served = true;
  std::array<copy_version, shard_count> held{};
  for (const auto& one : m.copies) held[one.shard] = one.version;
  for (const shard_index i : all_shards) {
    shard_state& one = shards_[i];
    if (one.stage == phase::waiting && held[i].term != 0) one.copies[from] = held[i];
    if (held[i].term != (one.copies.contains(from) ? one.term : 0)) end_term(i);
  }
}

void shard_replication::on(const node_id& from, const announcement& m) {
  for (const auto& one : m.shards) {
    if (route_of(one.shard).owner == from) set_route(one.shard, {from, one.version.term});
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
         !roster_.any(service_state::unknown) &&
         (reunion_ends_at_ == time_point::max() || roster_.absent.empty());
}

void shard_replication::announce(const std::set<node_id>& to, std::span<const shard_index> shards) {
  announcement served;
  for (const shard_index i : shards) {
    if (term_of(i) != 0) served.shards.push_back({i, shards_[i].own});
  }
  if (served.shards.empty()) return;
  for (const node_id& id : to) driver_.send(id, served);
}

// -- the takeover ---------------------------------------------------------------------------------

std::uint64_t shard_replication::new_term(std::uint64_t generation) {
  return generation << 32U | (random_.next() & 0xffff'fffcU) | 2U;
}

std::uint64_t shard_replication::transfer_term(std::uint64_t before) {
  return before % 2 == 1 ? new_term() : new_term(generation_of(before));
}

void shard_replication::take_over(shard_index shard) {
  shard_state& one = shards_[shard];
  std::map<std::uint64_t, std::pair<std::uint64_t, node_id>> longest;  // by term
  if (one.own.term != 0) longest[one.own.term] = {one.own.writes, roster_.self};
  for (const auto& [id, version] : one.copies) {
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
  one.is_lost = !has_copy && one.was_served;
  blocked_[shard] = lacks_quorum()
                        ? !is_orderly
                        : needs_quorum_ && roster_.has_held && (one.is_lost || longest.empty());
  if (blocked_[shard]) return;
  one.sources.clear();
  one.merged = {};
  for (const auto& [term, best] : longest) {
    if (best.second != roster_.self) one.sources.push_back(best.second);
    one.merged = {longest.size() == 1 ? term : new_term(), best.first};
  }
  ++takeover_count_;
  one.stage = phase::pulling;
  one.term = needs_quorum_ ? new_term(generation + (lacks_quorum() ? 0 : 1)) : new_term();
  if (!has_copy && !one.is_lost && providers_.empty()) one.term = new_term(0);
  one.cursor.clear();
  pull_next(shard);
}

void shard_replication::pull_next(shard_index shard) {
  shard_state& one = shards_[shard];
  if (!one.sources.empty()) {
    const node_id& source = one.sources.back();
    return driver_.send(source, pull{shard, one.term, one.copies[source], one.cursor});
  }
  one.stage = phase::copying;
  if (one.is_lost) ++emptied_count_;
  one.opening = store_.open(shard, one.is_lost);
  one.own = {one.term, 0};
  one.has_sent_pages = false;
  copy_next(shard);
}

void shard_replication::on(const node_id& from, const pull& m) {
  const shard_state& one = shards_[m.shard];
  if (one.writer != from || one.own != m.version)
    return driver_.send(from, confirmation{m.shard, m.term, {}});
  note_progress();
  driver_.send(from, pulled{m.shard, m.term, store_.page(m.shard, m.cursor)});
}

void shard_replication::on(const node_id& from, const pulled& m) {
  shard_state& one = shards_[m.shard];
  if (one.stage != phase::pulling || one.term != m.term || one.sources.back() != from) return;
  note_progress();
  one.was_served |= is_whole(one.copies[from].term);
  one.own = {transfer_term(one.own.term), 0};
  store_.merge(m.shard, m.page.data);
  one.cursor = m.page.next;
  if (one.cursor.empty()) one.sources.pop_back();
  pull_next(m.shard);
}

void shard_replication::copy_next(shard_index shard) {
  note_progress();
  shard_state& one = shards_[shard];
  const auto target = std::ranges::find_if(
      one.replicas, [&](const node_id& id) { return one.copies[id] != one.own; });
  if (target == one.replicas.end()) return serve(shard);
  const copy_version has = one.copies[*target];
  if (std::exchange(one.has_sent_pages, false) || has == one.merged)
    return driver_.send(*target, update{shard, one.term, has, one.own, one.opening});
  shard_page page = store_.page(shard, one.cursor);
  one.cursor = std::move(page.next);
  one.has_sent_pages = one.cursor.empty();
  driver_.send(*target,
               update{shard, one.term, has, {transfer_term(has.term), 0}, std::move(page.data)});
}

void shard_replication::serve(shard_index shard) {
  shard_state& one = shards_[shard];
  for (const auto& [id, version] : one.copies) {
    if (version != one.own) driver_.send(id, update{shard, one.term, version, {}, {}});
  }
  std::erase_if(one.copies, [&one](const auto& copy) { return copy.second != one.own; });
  GOSSAMER_CHECK(one.stage == phase::copying && takeover_count_ != 0);
  --takeover_count_;
  one.partners = one.replicas;
  one.stage = phase::serving;
  unannounced_.push_back(shard);
  driver_.on_term(shard);
  set_route(shard, {roster_.self, one.term});
}

// -- writes ---------------------------------------------------------------------------------------

void shard_replication::write(shard_index shard, const bytes& data) {
  shard_state& one = shards_[shard];
  GOSSAMER_CHECK(one.stage == phase::serving);
  const copy_version before{one.term, one.own.writes++};
  one.has_lone_writes = !is_whole(one.term);
  for (const node_id& id : one.replicas)
    driver_.send(id, update{shard, one.term, before, one.own, data});
}

void shard_replication::on(const node_id& from, const update& m) {
  shard_state& one = shards_[m.shard];
  if (one.writer != from || one.own != m.from)
    return driver_.send(from, confirmation{m.shard, m.term, {}});
  one.own = m.to;
  one.was_served = true;
  if (m.to.term != m.from.term) note_progress();
  if (m.to.term != m.from.term && m.to.term == m.term) one.partners = {from};
  // The first write of a term shows that all its holders have the copy.
  const auto& holders = placement_.holders_of(m.shard);
  if (m.to.writes == 1 && holders.front() == from && !is_leaving_) one.partners = holders;
  if (m.to.term == 0) one.has_lone_writes = false;
  if (m.to.term == 0) return store_.drop(m.shard);
  store_.apply(m.shard, m.data);
  driver_.send(from, confirmation{m.shard, m.term, m.to});
}

void shard_replication::on(const node_id& from, const confirmation& m) {
  shard_state& one = shards_[m.shard];
  if (one.stage < phase::pulling || one.term != m.term) return;
  if (m.version.term == 0) {
    needs_survey_ = true;
    return end_term(m.shard);
  }
  if (one.stage == phase::pulling || !one.copies.contains(from)) return;
  one.copies[from] = m.version;
  one.stage == phase::copying ? copy_next(m.shard) : driver_.on_confirmed(m.shard);
}

std::uint64_t shard_replication::confirmed(shard_index shard) const {
  GOSSAMER_CHECK(shards_[shard].stage == phase::serving);
  std::uint64_t least = lacks_quorum() ? 0 : written(shard);
  for (const auto& [id, version] : shards_[shard].copies) least = std::min(least, version.writes);
  return least;
}

// -- the state ------------------------------------------------------------------------------------

bool shard_replication::has_left() const {
  if (!is_leaving_) return false;
  if (!roster_.any(service_state::present) && !roster_.any(service_state::unknown)) return true;
  return std::ranges::all_of(shards_, [](const shard_state& one) { return one.own.term == 0; });
}

std::size_t shard_replication::served_count() const {
  return static_cast<std::size_t>(std::ranges::count(shards_, phase::serving, &shard_state::stage));
}

std::size_t shard_replication::underreplicated_count() const {
  if (!roster_.has_joined) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(shards_, [this](const shard_state& one) {
    if (one.stage != phase::serving) return one.stage != phase::foreign;
    return failed_count_ != 0 && one.replicas.size() + 1 < copies_;
  }));
}

std::size_t shard_replication::confined_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      all_shards, [this](shard_index i) { return term_of(i) != 0 && placement_.is_confined(i); }));
}

// A route shows that the shard's owner knows this node, and that all holders have their copies.
std::size_t shard_replication::missing_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(all_shards, [this](shard_index i) {
    const std::uint64_t term = route_of(i).term;
    return term == 0 || (shards_[i].own.term != term &&
                         std::ranges::count(placement_.holders_of(i), roster_.self) != 0);
  }));
}

std::size_t shard_replication::last_item_count() const {
  const auto stays = [this](const node_id& id) {
    const auto* const peer = roster_.find(id);
    return peer != nullptr && peer->state == service_state::present;
  };
  std::size_t count = 0;
  for (const shard_index i : all_shards) {
    const shard_state& one = shards_[i];
    const bool is_partial = !is_whole(one.own.term) && one.was_served && !one.has_lone_writes;
    if (!is_partial && std::ranges::none_of(one.partners, stays)) count += store_.item_count(i);
  }
  return count;
}

void shard_replication::audit() const {
  std::size_t takeovers = 0;
  for (const shard_state& one : shards_) {
    if (one.stage == phase::foreign) continue;
    GOSSAMER_CHECK(one.writer == roster_.self && one.replicas.size() < copies_);
    GOSSAMER_CHECK(one.stage != phase::pulling || !one.sources.empty());
    if (one.stage == phase::pulling || one.stage == phase::copying) ++takeovers;
    if (one.stage != phase::serving) continue;
    GOSSAMER_CHECK(is_whole(one.term) || providers_.empty());
    GOSSAMER_CHECK(one.own.term == one.term && one.served_at.term == one.term);
    GOSSAMER_CHECK(one.copies.size() == one.replicas.size());
    for (const auto& [id, has] : one.copies)
      GOSSAMER_CHECK(has.term == one.term && has.writes <= one.own.writes);
  }
  GOSSAMER_CHECK(takeovers == takeover_count_ && takeovers <= takeovers_max);
}

}  // namespace gossamer::shards
