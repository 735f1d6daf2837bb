#include "tests/simulation/gap_audit.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

namespace {

constexpr duration join_in_force_after = seconds(1);
/// A node converts the times of a peer with an error of the delay between them.
constexpr duration conversion_error_max = seconds(1);
/// A source does not filter for longer without news from its peer.
constexpr duration join_unknown_max = seconds(15);

}  // namespace

const cluster_node* gap_audit::running(const node_id& id) const {
  for (std::size_t i = 0; i < world_.size(); ++i) {
    const auto* const who = static_cast<const cluster_node*>(world_.process(i));
    if (who != nullptr && who->self() == id) return who;
  }
  return nullptr;
}

bool gap_audit::is_exempt(const cluster_node& a, const cluster_node& b) const {
  return renewed_.contains(a.self()) || renewed_.contains(b.self());
}

void gap_audit::skipped(const cluster_node& source, const cluster_node& other,
                        std::optional<std::uint64_t> room) {
  if (is_exempt(source, other)) return;
  const time_point now = world_.now();
  const node_id from = source.self();
  const node_id to = other.self();
  if (!room || !source.lives(to)) {
    directions_[{from, to}].unknown_at = now;
    if (other.first_client_at() < now) ledger_.owe_gap(from, to, now);
    return;
  }
  directions_[{from, to}].filtered.emplace_back(*room, now);
  const auto joined = other.rooms().rooms().find(*room);
  // Damaged frames can leave errors in a table until the next digest.
  if (joined == other.rooms().rooms().end() || source.options().damaged_of_1000 > 0) return;
  world_.trace(fmt::format("n{} skips n{}, which has joined at {:.3f}", source.boot().machine,
                           other.boot().machine, world_.at_seconds(joined->second.at)));
  const time_point in_force_at = joined->second.at + join_in_force_after;
  if (now >= in_force_at) return ledger_.owe_gap(from, to, now);
  world_.at(in_force_at, [this, from, to, room, now] { judge_join(from, to, *room, now); });
}

/// The join is late if the source still lacks it, and has not asked for it since the event.
void gap_audit::judge_join(const node_id& from, const node_id& to, std::uint64_t room,
                           time_point sent_at) {
  const cluster_node* const source = running(from);
  const cluster_node* const other = running(to);
  if (source == nullptr || other == nullptr || source->directory().said(to, room)) return;
  if (std::ranges::count(other->exchange().silent_since(sent_at), from) != 0)
    ledger_.owe_gap(from, to, sent_at);
}

void gap_audit::member_changed(const cluster_node& who, const membership::notice& n) {
  if (n.kind == membership::notice_kind::renewed) renewed_.insert(n.subject.id);
  if (n.kind == membership::notice_kind::replaced)
    replaced_.emplace(who.self(), n.subject.endpoint);
}

void gap_audit::sample(const cluster_node& who) {
  for (const node_id& id : who.peers()) {
    if (who.exchange().state_of(id) == cluster::link_state::working)
      directions_[{who.self(), id}].worked_at = world_.now();
  }
}

std::string gap_audit::noticed(const cluster_node& who, const cluster::link_notice& n) {
  using cluster::link_event;
  if (n.kind == link_event::hold_ended) given_up_.insert(n.peer);
  if (n.kind != link_event::discarded && n.kind != link_event::gap) return {};
  const cluster_node* const peer = running(n.peer);
  if (peer == nullptr || peer->swim().self().leaving || is_exempt(who, *peer)) return {};
  if (n.kind == link_event::gap) {
    if (may_have_gap(who, *peer, n.cause)) return {};
    return fmt::format("has a gap from n{} without a loss: {}", peer->boot().machine,
                       text(n.cause));
  }
  directions_[{who.self(), n.peer}].has_discarded = true;
  if (may_discard(who, n)) return {};
  return fmt::format("discards messages for n{} within their hold", peer->boot().machine);
}

bool gap_audit::may_discard(const cluster_node& who, const cluster::link_notice& n) {
  const cluster::link_settings& link = who.options().link;
  // The load never fills a queue of the default size.
  if (n.cause == gap_cause::overflow)
    return link.queue_bytes_max < cluster::link_settings{}.queue_bytes_max;
  const bool is_replaced = who.exchange().incoming(n.peer) == nullptr;
  return is_replaced ||
         world_.now() >= directions_[{who.self(), n.peer}].worked_at + link.hold_time;
}

bool gap_audit::may_have_gap(const cluster_node& who, const cluster_node& source, gap_cause why) {
  const direction& d = directions_[{source.self(), who.self()}];
  if (d.has_discarded) return true;
  if (why == gap_cause::partition) {
    const auto* const hello = who.exchange().hello_of(source.self());
    const bool has_restarted_apart =
        hello != nullptr && hello->was_apart && replaced_.contains({who.self(), source.boot().at});
    // At their first meeting, the node may have only one heartbeat to convert the source's times.
    const duration error = std::max(
        conversion_error_max, world_.link_delay_max(source.boot().machine, who.boot().machine));
    return has_restarted_apart || who.first_client_at() <= d.unknown_at + error;
  }
  if (why != gap_cause::unreachable) return false;
  // A node whose log has dropped joins cannot tell which rooms they were for.
  const bool has_full_log = who.directory().log_size() == who.options().timing.window;
  return given_up_.contains(source.self()) || std::ranges::any_of(d.filtered, [&](const auto& one) {
           return has_full_log || who.rooms().has_joined(one.first, one.second - join_unknown_max,
                                                         one.second + conversion_error_max);
         });
}

}  // namespace gossamer::simulation
