#include "tests/simulation/affinity_worker.hpp"

#include <algorithm>

namespace gossamer::simulation {

// -- the link and the child -----------------------------------------------------------------------

void affinity_worker::post(link_queue& queue, std::function<void()> message) {
  if (queue.empty()) deliver_later(queue);
  queue.push_back(std::move(message));
}

void affinity_worker::deliver_later(link_queue& queue) {
  world_.at(world_.now() + std::chrono::microseconds(world_.random().below(4000)), [this, &queue] {
    if (queue.empty()) return;
    if (!is_running()) return deliver_later(queue);
    world_.visit(machine_, [&](node&) {
      child_->run_turn(world_.now(), [&] {
        for (const auto& message : std::exchange(queue, {})) message();
      });
    });
  });
}

void affinity_worker::attach(affinity_node& child, bool has_store) {
  attached_at_ = world_.now();
  child_ = &child;
  is_stopping_ = is_restarting_ = false;
  ledger_.totals.returned_keys += keys_.size();
  for (const auto& [key, terms] : keys_) adopt(key, terms, lapsed_keys_.contains(key));
  post(to_child_, [this, has_store] {
    child_->table().set_has_store(has_store);
    child_->table().set_limit(100'000);
    child_->table().set_phase(affinity::node_phase::serving);
  });
}

void affinity_worker::restart_child(duration delay) {
  world_.trace("the next crash is only that of a child");
  is_restarting_ = true;
  world_.crash(machine_);
  world_.at(world_.now() + delay, [this] { world_.boot(machine_); });
}

void affinity_worker::on_stopping() {
  is_stopping_ = true;
  post(to_child_, [this] { child_->table().set_phase(affinity::node_phase::stopping); });
  for (const auto& [key, terms] : keys_) hand_over(key);
}

void affinity_worker::on_ended() {
  if (std::exchange(child_, nullptr) == nullptr) return;
  to_child_.clear();
  to_application_.clear();
  lookups_.clear();
  leaving_keys_.clear();
  if (!is_restarting_) keys_.clear();
  for (const auto& [key, history] : ledger_.keys()) {
    if (!keys_.contains(key)) ledger_.end(machine_, key);
  }
}

// -- lookups --------------------------------------------------------------------------------------

void affinity_worker::locate(const std::string& key, affinity::lookup_mode mode) {
  if (child_ == nullptr || keys_.contains(key)) return;
  post(to_child_, [this, key, mode] {
    lookups_[++lookup_count_] = {key, world_.now(), mode == affinity::lookup_mode::make};
    child_->table().locate(key, {lookup_count_, mode, machine_}, world_.now());
  });
}

void affinity_worker::on_located(std::uint64_t number, affinity::lookup_result result,
                                 const node_id& holder) {
  const auto entry = lookups_.extract(number);
  if (!entry) return ledger_.fail(machine_, "answers a lookup twice");
  const open_lookup& lookup = entry.mapped();
  if (result == affinity::lookup_result::held) return;
  if (result == affinity::lookup_result::offered)
    return post(to_application_, [this, holder, key = lookup.key] { on_offer_(holder, key); });
  if (lookup.is_made) return;  // It outwaits neither a short pause nor an orphan.
  const quorum::verdict& votes = child_->roster().votes;
  if (!votes.may_take() || votes.may_return) return;
  if (child_->roster().has_quorum && !is_stopping_ && ledger_.is_whole_since(lookup.asked_at)) {
    ledger_.fail(machine_, "refuses " + lookup.key + " in a whole cluster");
  }
}

void affinity_worker::check_lookups() const {
  if (!is_running() || lookups_.empty()) return;
  const open_lookup& oldest = lookups_.begin()->second;
  if (world_.now() > oldest.asked_at + affinity::key_table::lookup_timeout + seconds(1))
    ledger_.fail(machine_, "does not answer a lookup of " + oldest.key);
}

// -- keys -----------------------------------------------------------------------------------------

void affinity_worker::on_taken(const std::string& key, const affinity::tenure& terms) {
  const bool was_lapsed =
      ledger_.keys().contains(key) && ledger_.keys().at(key).lapsed.contains(machine_);
  ledger_.take(machine_, key, terms);
  post(to_application_, [this, key, terms, was_lapsed] {
    if (was_lapsed && !keys_.contains(key)) return;  // Its release is on its way.
    keys_[key] = terms;
    lapsed_keys_.erase(key);
    if (world_.random().below(2) == 0) use(key);
  });
}

void affinity_worker::on_displaced(const std::string& key, const node_id&, bool is_conflict) {
  if (is_conflict) ++ledger_.totals.conflicts;
  ledger_.yield(machine_, key);
  post(to_application_, [this, key] {
    keys_.erase(key);
    leaving_keys_.erase(key);
  });
}

void affinity_worker::on_lapsed(const std::string& key) {
  ledger_.lapse(machine_, key);
  post(to_application_, [this, key] { lapsed_keys_.insert(key); });
}

void affinity_worker::use(const std::string& key) {
  if (!keeps(key) || lapsed_keys_.contains(key) || std::exchange(keys_.at(key).is_used, true))
    return;
  post(to_child_, [this, key, terms = keys_.at(key)] {
    if (ledger_.keys().at(key).holders.contains(machine_)) ledger_.hold(machine_, key, terms);
    child_->table().hold(key, terms, world_.now());
  });
}

void affinity_worker::release(const std::string& key) {
  if (!keeps(key)) return;
  ledger_.touch(key);
  post(to_child_, [this, key] {
    ledger_.end(machine_, key);
    child_->table().release(key, world_.now());
  });
  keys_.erase(key);
}

void affinity_worker::adopt(const std::string& key, affinity::tenure terms, bool is_lapsed) {
  ledger_.touch(key);
  ++terms.generation;
  keys_[key] = terms;
  if (is_lapsed) {
    lapsed_keys_.insert(key);
  } else {
    lapsed_keys_.erase(key);
  }
  post(to_child_, [this, key, terms, is_lapsed] {
    ledger_.hold(machine_, key, terms);
    child_->table().hold(key, terms, world_.now(), is_lapsed);
  });
}

void affinity_worker::hand_over(const std::string& key) {
  const auto& peers = child_->roster().peers;
  if (!keeps(key) || !keys_.at(key).is_used || peers.empty()) return;
  const node_id target = peers[world_.random().below(peers.size())].id;
  if (child_->table().phase_of(target) != affinity::node_phase::serving) return;
  leaving_keys_.insert(key);
  using enum affinity::change_kind;
  const affinity::key_change note{lapsed_keys_.contains(key) ? claim : hold, key, keys_.at(key)};
  post(to_child_, [this, target, note] { child_->send_note(target, note); });
}

// The old holder gives the key up when its table learns of the later generation.
void affinity_worker::on_note(const node_id&, const affinity::key_change& note) {
  post(to_application_, [this, note] {
    // An application has the state of a key that it makes before the vote, and restores no other.
    const bool is_making = std::ranges::any_of(lookups_, [&note](const auto& entry) {
      return entry.second.is_made && entry.second.key == note.key;
    });
    if (is_stopping_ || is_making || keys_.contains(note.key)) return;
    ++ledger_.totals.handovers;
    adopt(note.key, note.terms, note.kind == affinity::change_kind::claim);
  });
}

}  // namespace gossamer::simulation
