// Publishes this node's joins and leaves as a *stream* of numbered changes, and finds the nodes
// that a broadcast must reach.
#include "runtime/directory/room_directory.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::directory {

room_directory::room_directory(const settings& config, const member& self, random_source& random,
                               time_point now)
    : settings_(config),
      self_(self.id),
      epoch_(self.epoch),
      local_(config.hysteresis, now),
      counts_(config.counts_max),
      log_(config.window),
      remote_({config.remote_rooms_max, config.counts_max, config.slots_max}),
      expected_(config.expected_for, config.expectations_max),
      next_round_(static_cast<std::uint32_t>(random.next())) {
  settings_.ops_per_update = std::clamp<std::size_t>(config.ops_per_update, 1, update_ops_max);
  for (const node_tag tag : self.tags) add_tag(tag);
}

/// Returns true if a join or leave must be recorded. The room named after a socket's id is recorded
/// only if another node made the id. If this node later takes over that node's tag, such rooms are
/// still recorded until the last of those sockets has left.
bool room_directory::enters_directory(const room_key& room, joiner kind, bool joins) {
  if (kind != joiner::own_id || !room.hint) return true;
  const auto foreign = foreign_.find(room.hint->value);
  const bool has_foreign = foreign != foreign_.end();
  if (!has_foreign && own_tags_.contains(room.hint->value)) return false;
  if (joins) {
    ++foreign_[room.hint->value];
  } else if (has_foreign && --foreign->second == 0) {
    foreign_.erase(foreign);
  }
  return true;
}

actions room_directory::join(time_point now, const room_key& room, joiner kind) {
  if (!enters_directory(room, kind, /*joins=*/true)) return finish_local(now);
  local_.join(room.hash);
  return finish_local(now);
}

actions room_directory::leave(time_point now, const room_key& room, joiner kind) {
  if (!enters_directory(room, kind, /*joins=*/false)) return finish_local(now);
  local_.leave(room.hash, now);
  return finish_local(now);
}

actions room_directory::adjust(time_point now, std::uint64_t key, std::int32_t delta, duration age,
                               count_readers readers) {
  counts_.adjust(key, delta);
  if (readers == count_readers::all) counts_readers_ = readers;
  counts_deadline_ = std::min(counts_deadline_, now - age + settings_.count_delay);
  counts_at_ = std::min(std::max(now, last_counts_.published_at + settings_.count_interval),
                        counts_deadline_);
  return finish_local(now);
}

/// Ends an event on this node: plans a flush, or flushes at once if there are enough changes.
actions room_directory::finish_local(time_point now) {
  if (local_.dirty_count() >= settings_.ops_per_update) {
    publish(now);
    return finish(now);
  }
  if (local_.dirty_count() > 0) plan_flush(now);
  wake_ = std::min({wake_, flush_at_, counts_at_, deferred_at_, local_.next_expiry()});
  actions orders = std::exchange(actions_, {});
  orders.wake = wake_;
  return orders;
}

void room_directory::plan_flush(time_point now) {
  flush_at_ = std::min(flush_at_, now + settings_.flush_delay);
}

/// Writes all changes to the stream, and sends it to all peers.
void room_directory::publish(time_point now, bool ask) {
  const std::uint64_t before = log_.head();
  local_.flush(digests_, [this, now](const op& change) { log_.push(change, now); });
  if (now >= counts_at_) publish_counts(now);
  counters_.changes += log_.head() - before;
  flush_at_ = never;
  for (auto& [id, peer_state] : peers_) {
    // Peers acknowledge only updates, so send one even if they have got all changes.
    const bool has_news = log_.last_join() > before;
    if (ask && !peer_state.allows_deferral() && (has_news || !has(id, log_.last_join())))
      peer_state.writes.must_tell = peer_state.writes.must_ask = true;
    serve_or_defer(peer_state, now);
  }
}

void room_directory::publish_counts(time_point now) {
  std::vector<op> changes;
  counts_.flush(changes, digests_);
  for (const op& change : changes) log_.push(change, now);
  if (!changes.empty()) last_counts_ = {log_.head(), now, counts_deadline_, counts_readers_};
  last_counts_.published_at = now;
  counts_at_ = counts_deadline_ = never;
  counts_readers_ = count_readers::prompt;
}

actions room_directory::flush(time_point now, bool ask) {
  if (ask) find_late_peers(now);
  if (ask || flush_at_ != never || now >= counts_at_) publish(now, ask);
  return finish(now);
}

actions room_directory::expect(time_point now, std::span<const node_id> nodes,
                               std::span<const room_key> rooms) {
  for (const node_id& id : nodes) {
    if (!peers_.contains(id)) continue;
    for (const room_key& room : rooms) expected_.expect(now, id, room.hash);
  }
  return finish(now);
}

actions room_directory::tick(time_point now) {
  local_.expire(now);
  expected_.expire(now);
  if (local_.dirty_count() > 0) plan_flush(now);
  if (now >= flush_at_ || now >= counts_at_) publish(now);
  std::vector<node_id> expired;
  for (auto& [id, peer_state] : peers_) {
    if (now >= peer_state.purge_at) expired.push_back(id);
  }
  for (const node_id& id : expired) purge(id);
  const bool has_deferred = now >= deferred_at_;
  if (has_deferred) deferred_at_ = never;
  for (auto& [id, peer_state] : peers_) {
    if (has_deferred) serve(peer_state);
    if (peer_state.is_up) run_peer(peer_state, now);
  }
  // When the sweep has cleared its last bucket, slots are free again.
  if (remote_.sweeping() && !remote_.sweep(buckets_per_sweep)) place_waiting(now);
  return finish(now);
}

/// Runs the timers of one living peer.
void room_directory::run_peer(peer& peer_state, time_point now) {
  if (now >= peer_state.reads.ack_at) send_ack(peer_state, now);
  if (now >= peer_state.reads.choose_at) choose_filtering(peer_state, now);
  if (now >= peer_state.reads.retry_at) ask(peer_state, now);
  if (now >= peer_state.digest_at) send_digest(peer_state, now);
  if (now >= peer_state.unfiltered_until) filter_again(peer_state, now);
}

actions room_directory::receive(time_point now, const node_id& sender, std::string_view frame) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end() || !entry->second.is_up) {
    ++counters_.strangers;
    return finish(now);
  }
  peer& peer_state = entry->second;
  const result<message> content = decode(frame);
  if (!content) {
    const error_code error = content.error();
    if (error == errc::unknown_type) {
      ++counters_.skipped;
    } else if (error == errc::wrong_version) {
      ++counters_.wrong_version;
    } else {
      ++counters_.malformed;
    }
    return finish(now);
  }
  std::visit(
      [&](const auto& body) {
        using kind = std::decay_t<decltype(body)>;
        constexpr bool to_writer =
            std::is_same_v<kind, change_request> || std::is_same_v<kind, ack>;
        if (body.epoch == (to_writer ? epoch_ : peer_state.identity.epoch)) {
          on(body, peer_state, now);
        } else {
          ++counters_.stale_epoch;
        }
      },
      *content);
  return finish(now, &peer_state);
}

void room_directory::post(const peer& peer_state, const message& content, time_point deadline) {
  actions_.sends.push_back({peer_state.identity.id, bytes(encode(content)), deadline});
}

actions room_directory::finish(time_point now, const peer* only_peer) {
  if (only_peer == nullptr) wake_ = never;
  wake_ = std::min(
      {wake_, flush_at_, counts_at_, deferred_at_, local_.next_expiry(), expected_.next_expiry()});
  if (remote_.sweeping()) wake_ = std::min(wake_, now + milliseconds(5));
  const auto include = [this](const peer& peer_state) {
    wake_ = std::min(wake_, peer_state.purge_at);
    if (!peer_state.is_up) return;
    wake_ =
        std::min({wake_, peer_state.reads.ack_at, peer_state.reads.retry_at,
                  peer_state.reads.choose_at, peer_state.digest_at, peer_state.unfiltered_until});
  };
  if (only_peer != nullptr) {
    include(*only_peer);
  } else {
    for (const auto& [id, peer_state] : peers_) include(peer_state);
  }
  actions orders = std::exchange(actions_, {});
  orders.recounted = remote_.take_changed_sums();
  orders.wake = wake_;
  return orders;
}

/// Returns the slots that have members in any of the rooms, or are expected to. Some may be those
/// of dead or purged peers.
node_set room_directory::interested_in(std::span<const room_key> rooms) const {
  node_set slots;
  for (const room_key& room : rooms) {
    slots |= remote_.interested_in(room.hash);
    if (!room.hint) continue;
    const auto tagged = by_tag_.find(room.hint->value);
    if (tagged != by_tag_.end()) slots |= tagged->second;
  }
  if (!expected_.empty()) {
    expected_.for_each_node(rooms, [&](const node_id& id) {
      const peer* peer_state = find(id);
      if (peer_state != nullptr && peer_state->reads.slot) slots.add(*peer_state->reads.slot);
    });
  }
  return slots;
}

room_directory::counted_message room_directory::count_message(time_point now,
                                                              std::span<const room_key> rooms,
                                                              const room_message& content) {
  const node_set wanting = interested_in(rooms);
  if (wanting.includes(filtered_) && wanting.includes(everything_)) return {finish_local(now)};
  traffic_.add(now, content);
  wanting.for_each([this](std::size_t slot) {
    if (by_slot_[slot] != nullptr) by_slot_[slot]->reads.choice.count_wanted();
  });
  bool has_changed = false;
  // A change of the choice changes the set, so the loop runs over a copy.
  node_set(everything_).for_each([&](std::size_t slot) {
    if (!wanting.has(slot)) has_changed |= choose_filtering(*by_slot_[slot], now);
  });
  return {has_changed ? finish(now) : finish_local(now), /*is_selective=*/true};
}

void room_directory::targets(std::span<const room_key> rooms, std::vector<node_id>& nodes) const {
  node_set slots = interested_in(rooms);
  // Peers without a slot count as interested in everything.
  nodes = slotless_;
  slots &= filtered_;
  slots |= everything_;
  slots.for_each([&](std::size_t slot) { nodes.push_back(by_slot_[slot]->identity.id); });
}

void room_directory::known_targets(std::span<const room_key> rooms,
                                   std::vector<node_id>& nodes) const {
  const node_set wanting = interested_in(rooms);
  nodes = slotless_;
  node_set living = filtered_;
  living |= everything_;
  living.for_each([&](std::size_t slot) {
    if (wanting.has(slot) || !by_slot_[slot]->reads.synced())
      nodes.push_back(by_slot_[slot]->identity.id);
  });
}

room_directory::cause room_directory::why(const node_id& id,
                                          std::span<const room_key> rooms) const {
  const peer* const peer_state = find(id);
  if (peer_state == nullptr || !peer_state->is_up) return cause::none;
  if (!peer_state->reads.slot || !peer_state->reads.synced()) return cause::unsynced;
  const std::size_t slot = *peer_state->reads.slot;
  for (const room_key& room : rooms) {
    if (remote_.interested_in(room.hash).has(slot)) return cause::interest;
    if (!room.hint) continue;
    const auto tagged = by_tag_.find(room.hint->value);
    if (tagged != by_tag_.end() && tagged->second.has(slot)) return cause::tag;
  }
  cause reason = peer_state->reads.choice.filters() ? cause::none : cause::unfiltered;
  expected_.for_each_node(rooms, [&](const node_id& expected_id) {
    if (expected_id == id) reason = cause::expected;
  });
  return reason;
}

bool room_directory::everybody_has(std::uint64_t seq) const {
  return std::all_of(peers_.begin(), peers_.end(),
                     [&](const auto& entry) { return has(entry.first, seq); });
}

bool room_directory::has(const node_id& id, std::uint64_t seq) const {
  const peer* const peer_state = find(id);
  return peer_state == nullptr || peer_state->has(seq);
}

bool room_directory::is_late(const node_id& id, time_point since) const {
  const peer* const peer_state = find(id);
  if (peer_state == nullptr) return false;
  if (peer_state->awaited_since) return *peer_state->awaited_since <= since;
  return !peer_state->knows(log_.last_join()) && !peer_state->knows(log_.last_join_by(since));
}

std::optional<room_directory::own_join> room_directory::join_of(const room_key& room,
                                                                time_point now) const {
  if (!local_.has_members(room.hash)) return std::nullopt;
  if (!local_.published(room.hash)) return own_join{log_.head() + 1, now};
  if (const std::uint64_t seq = log_.last_join(room.hash)) return own_join{seq, log_.time_of(seq)};
  return own_join{std::min(log_.last_join(), log_.head() - log_.size()), time_point::min()};
}

std::optional<std::unordered_map<std::uint64_t, time_point>> room_directory::unconfirmed_joins(
    const node_id& id, time_point until) const {
  const peer* const peer_state = find(id);
  if (peer_state == nullptr || !log_.reaches_back_to(peer_state->confirmed)) return std::nullopt;
  std::unordered_map<std::uint64_t, time_point> joins;
  for (std::uint64_t seq = peer_state->confirmed + 1; seq <= log_.head(); ++seq) {
    const time_point joined_at = log_.time_of(seq) - settings_.flush_delay;
    if (joined_at > until) break;
    if (seq >= peer_state->deferred_from && seq <= peer_state->deferred_through) continue;
    if (log_.at(seq).kind == op_kind::room_on) joins.try_emplace(log_.at(seq).key, joined_at);
  }
  return joins;
}

std::uint64_t room_directory::last_join(std::span<const room_key> rooms, time_point since) const {
  std::uint64_t last = 0;
  for (const room_key& room : rooms) last = std::max(last, log_.last_join(room.hash));
  return last != 0 && log_.time_of(last) >= since ? last : 0;
}

const peer* room_directory::find(const node_id& id) const {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : &found->second;
}

bool room_directory::synced(const node_id& id) const {
  const peer* peer_state = find(id);
  return peer_state != nullptr && peer_state->is_up && peer_state->reads.synced();
}

bool room_directory::filters_for(const node_id& id) const {
  const peer* peer_state = find(id);
  return peer_state == nullptr || peer_state->reads.choice.filters();
}

bool room_directory::said(const node_id& id, std::uint64_t hash) const {
  const peer* peer_state = find(id);
  return peer_state != nullptr && peer_state->reads.slot &&
         remote_.interested_in(hash).has(*peer_state->reads.slot);
}

std::uint64_t room_directory::root_of(const node_id& id) const {
  const peer* peer_state = find(id);
  return peer_state != nullptr && peer_state->reads.slot
             ? remote_.digests(*peer_state->reads.slot).root()
             : bucket_digests{}.root();
}

}  // namespace gossamer::directory
