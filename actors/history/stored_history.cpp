// Schedules the database queries of room history: commits, reads, checks for missed entries, and
// the deletion of old entries.
#include "actors/history/stored_history.hpp"

#include "runtime/base/check.hpp"
#include "runtime/history/database/stored_readers.hpp"

#include <algorithm>

namespace gossamer::detail {

using room_history::stored_readers;

stored_history::stored_history(history_options options, std::shared_ptr<store_service> store,
                               lane_group& lanes, std::shared_ptr<cluster::service_channel> nodes)
    : history_driver(std::move(options), /*uses_store=*/true, lanes, std::move(nodes)),
      store_(std::move(store)),
      calls_(limits_of(options_), options_.entry_bytes_max, kernel_random().next()),
      rules_(options_.rooms, limits_of(options_)) {
  service_lane().log().info(
      "history: the store keeps it. If it was in memory until now, nothing is imported, and those "
      "positions get a reset");
}

void stored_history::begin_call(room_history::request request, room_history::reply_handler done) {
  calls_.call(std::move(request), std::move(done), service_lane().now());
  request_turn();
}

void stored_history::begin_fetch(const room_history::request& request) {
  feeds_.watch(request.room, request.lane, service_lane().now());
  begin_call(request, [this, room = request.room, index = request.lane,
                       number = request.number](const room_history::reply& answer) {
    feeds_.watch(room, index, service_lane().now());
    (void)readers_[index]->post<stored_readers>(
        [number, answer](stored_readers& table) { table.on_fetched(number, answer); });
  });
}

void stored_history::end_calls() {
  has_ended_calls_ = true;
  calls_.tick(time_point::max());
}

void stored_history::on_roster(const cluster::roster& members) {
  const bool was_mixed = feeds_.has_member_without_store();
  feeds_.set_roster(members);
  if (feeds_.has_member_without_store() && !was_mixed)
    service_lane().log().warn("history: this node refuses calls while {}",
                              text_of(storage::fault::unshared));
  knows_members_ |= members.has_joined && !members.any(cluster::service_state::unknown);
  is_first_node_ = std::ranges::none_of(members.peers, [&members](const auto& peer) {
    return peer.serves() && peer.id < members.self;
  });
  // A node that has gone has taken its schedule with it.
  schedule_.set_first_node(is_first_node_);
  count_members_without(members);
  request_turn();
}

void stored_history::on_lost(const node_id& peer_id) {
  feeds_.lost(peer_id);
  request_turn();
}

// A lane whose queue is full misses the push. It learns of the entry when the room's newest
// position is next compared with the store.
void stored_history::deliver(std::uint64_t lanes, const room_history::stored_push& message) {
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    if (((lanes >> i) & 1U) == 0) continue;
    (void)readers_[i]->post<stored_readers>(
        [message](stored_readers& table) { table.on_push(message, lane::current()->now()); },
        message.cost_bytes(), post_kind::data);
  }
}

void stored_history::on_compared(std::uint64_t lanes, const std::string& room,
                                 const room_history::position& newest) {
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    if (((lanes >> i) & 1U) == 0) continue;
    (void)readers_[i]->post<stored_readers>([room, newest](stored_readers& table) {
      table.on_compared(room, newest, lane::current()->now());
    });
  }
}

// -- queries --------------------------------------------------------------------------------------

template <class Work, class Done>
void stored_history::query(Work work, Done done) {
  auto result = std::make_shared<std::invoke_result_t<Work&, storage::session&>>();
  auto finish = [this, self = shared_from_this(), result,
                 done](std::optional<storage::fault> fault) {
    if (has_ended_calls_) return;
    done(std::move(*result), fault);
    request_turn();
  };
  if (feeds_.has_member_without_store()) return finish(storage::fault::unshared);
  store_->run([result, work = std::move(work)](
                  storage::session& session) mutable { *result = work(session); },
              std::move(finish));
}

void stored_history::write(std::vector<storage::log_write> writes) {
  query([this, writes = std::move(writes)](
            storage::session& session) { return session.write(options_.nsp, writes); },
        [this](auto receipts, auto fault) {
          if (fault) return calls_.fail_write(*fault, service_lane().now());
          const auto pushes = calls_.end_write(std::move(receipts), service_lane().now());
          for (const auto& push : pushes) {
            feeds_.publish(push);
            schedule_.add(push.room, service_lane().now() + room_history::visit_pause);
          }
          const std::lock_guard lock(mutex_);
          for (const auto& push : pushes)
            status_.stored.published += push.row.content.empty() ? 0 : 1;
        });
}

// A reader's time of joining is by this node's clock, but entries have the times of the database.
// So the query adds the lead of the database's clock.
void stored_history::read(std::vector<storage::log_range> ranges) {
  query(
      [this, ranges = std::move(ranges)](storage::session& session) mutable {
        const auto lead = static_cast<std::uint64_t>(store_->sessions.status().clock_lead);
        for (auto& range : ranges) range.anchor_time += range.anchor_time == 0 ? 0 : lead;
        return session.read(options_.nsp, ranges);
      },
      [this](auto parts, auto fault) {
        if (fault) {
          calls_.fail_read(*fault, service_lane().now());
        } else {
          calls_.end_read(std::move(parts));
        }
      });
}

stored_history::maintenance stored_history::remove_old(storage::session& session,
                                                       std::vector<std::string> rooms,
                                                       std::optional<std::uint64_t> pass_position) {
  const auto earlier_rules = rules_.recorded();
  for (const std::string& warning : rules_.compare(session.rules(options_.nsp)))
    service_lane().log().warn("history: {}", warning);
  if (const auto rows = rules_.unrecorded(); !rows.empty())
    session.record_rules(options_.nsp, rows);
  rules_.set_recorded();
  maintenance outcome{rules_.recorded() != earlier_rules};
  if (pass_position) {
    const auto page = session.filled_rooms(options_.nsp, *pass_position,
                                           room_history::removal_schedule::batch_size);
    rooms.append_range(page.names);
    outcome.last_id = page.last_id;
  }
  // Rooms without a history on this node keep their entries, because their pattern may be missing
  // from the options by mistake.
  std::erase_if(rooms, [this](const std::string& room) { return !has_history(options_, room); });
  // All nodes lock rooms in the same order, so they cannot deadlock.
  std::ranges::sort(rooms);
  rooms.erase(std::ranges::unique(rooms).begin(), rooms.end());
  outcome.plan = room_history::plan_removals(session.rooms(options_.nsp, rooms), rules_);
  outcome.has_more =
      !outcome.plan.removals.empty() && session.remove(options_.nsp, outcome.plan.removals);
  return outcome;
}

// The pause after a deletion lets the writers of other nodes in. Rooms that become due within a
// second share a batch.
duration stored_history::reschedule(const maintenance& outcome, time_point now) {
  if (outcome.have_rules_changed) schedule_.set_first_node(is_first_node_);
  for (const auto& [room, wait] : outcome.plan.later_rooms) schedule_.add(room, now + wait);
  for (const auto& removal : outcome.plan.removals)
    schedule_.add(removal.room, outcome.has_more ? now : now + room_history::visit_pause);
  if (schedule_.wake() <= now) return milliseconds(outcome.plan.removals.empty() ? 5 : 50);
  return std::clamp<duration>(schedule_.wake() - now, seconds(1), room_history::visit_pause);
}

void stored_history::maintain() {
  // The query uses `rules_` without a lock, so no other such query may be under way.
  GOSSAMER_CHECK(maintain_at_ != time_point::max());
  maintain_at_ = time_point::max();
  const auto rooms = schedule_.take_due(service_lane().now());
  const auto position = schedule_.pass_position(service_lane().now());
  query([this, rooms,
         position](storage::session& session) { return remove_old(session, rooms, position); },
        [this, rooms, position](const maintenance& outcome, auto fault) {
          const time_point now = service_lane().now();
          if (fault) {
            for (const std::string& room : rooms) schedule_.add(room, now);
            maintain_at_ = now + (fault == storage::fault::unreachable ? seconds(1)
                                                                       : room_history::visit_pause);
            return;
          }
          if (position) schedule_.advance_pass(outcome.last_id, now);
          maintain_at_ = now + reschedule(outcome, now);
        });
}

time_point stored_history::turn(time_point now) {
  const time_point calls_wake = calls_.tick(now);
  if (!knows_members_) return calls_wake;
  if (auto writes = calls_.begin_write(now); !writes.empty()) write(std::move(writes));
  if (auto ranges = calls_.begin_read(now); !ranges.empty()) read(std::move(ranges));
  if (auto ranges = feeds_.begin_compare(now); !ranges.empty()) {
    query([this, ranges = std::move(ranges)](
              storage::session& session) { return session.read(options_.nsp, ranges); },
          [this](const auto& parts, auto) { feeds_.end_compare(parts); });
  }
  if (now >= maintain_at_) maintain();
  return std::min({calls_wake, feeds_.wake(), maintain_at_});
}

}  // namespace gossamer::detail
