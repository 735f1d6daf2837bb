#include "actors/recovery/recovery.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/ops/scrape_prometheus.hpp"

#include <array>

namespace gossamer::ops {
namespace {

// The actors' counters of all lanes together.
struct socket_sums {
  explicit socket_sums(const sources& from) {
    for (std::size_t i = 0; i < from.lanes.size(); ++i) {
      const auto& lane = from.sockets.counts(lane_index(i));
      events_in += lane.events_received.get();
      events_out += lane.events_sent.get();
      volatile_dropped += lane.volatile_dropped.get();
      ack_table_full += lane.ack_table_full.get();
      ordered += lane.ordered_overflows.get();
      ordered_abandoned += lane.ordered_abandoned.get();
      unfinished += lane.unfinished_bytes.get();
      unfinished_closed += lane.unfinished_closed.get();
      late += lane.late_packets.get();
      admitted += lane.sockets_admitted.get();
      refused += lane.sockets_refused.get();
      // Ended acks are read before expected ones, so that there are never more of them.
      answered += lane.acks_answered.get();
      expired += lane.acks_expired.get();
      abandoned += lane.acks_abandoned.get();
      expected += lane.acks_expected.get();
      for (std::size_t r = 0; r < left.size(); ++r) left[r] += lane.disconnects[r].get();
    }
    for (std::size_t i = 0; i < from.lanes.size(); ++i) {
      const auto at_bound = from.lanes.at(i).stats().refused;
      lane_full += at_bound[static_cast<std::size_t>(post_kind::data)];
      lane_full_volatile += at_bound[static_cast<std::size_t>(post_kind::volatile_data)];
    }
  }
  [[nodiscard]] std::uint64_t pending() const {
    const auto ended = answered + expired + abandoned;
    return expected > ended ? expected - ended : 0;
  }
  std::uint64_t events_in = 0, events_out = 0, volatile_dropped = 0, ack_table_full = 0;
  std::uint64_t ordered = 0, admitted = 0, refused = 0, lane_full = 0, lane_full_volatile = 0;
  std::uint64_t unfinished = 0, unfinished_closed = 0, late = 0, ordered_abandoned = 0;
  std::uint64_t expected = 0, answered = 0, expired = 0, abandoned = 0;
  std::array<std::uint64_t, detail::disconnect_reasons> left{};
};

void collect_traffic(scrape& to, const socket_sums& now) {
  to.counter("gossamer_events_received_total", "Socket.IO events from clients.",
             number(now.events_in));
  to.counter("gossamer_deliveries_total",
             "Socket.IO events queued for clients, one for each receiver of a broadcast.",
             number(now.events_out));
  to.counter("gossamer_drops_total",
             "Events not sent or not handled, by reason. A broadcast counts once per full lane.")
      .add(number(now.volatile_dropped), {{"reason", "volatile"}})
      .add(number(now.lane_full), {{"reason", "lane_full"}})
      .add(number(now.lane_full_volatile), {{"reason", "lane_full_volatile"}})
      .add(number(now.ack_table_full), {{"reason", "ack_table_full"}})
      .add(number(now.ordered), {{"reason", "too_many_in_order"}})
      .add(number(now.ordered_abandoned), {{"reason", "disconnected_in_order"}})
      .add(number(now.unfinished_closed), {{"reason", "unfinished"}})
      .add(number(now.late), {{"reason", "left_namespace"}});
  to.gauge("gossamer_unfinished_bytes", "Bytes of packets whose attachments have not all arrived.",
           number(now.unfinished));
  to.gauge("gossamer_acks_pending", "Acks that clients still owe.", number(now.pending()));
  to.counter("gossamer_acks_total", "Acks that are no longer awaited, by how the wait ended.")
      .add(number(now.answered), {{"result", "answered"}})
      .add(number(now.expired), {{"result", "timeout"}})
      .add(number(now.abandoned), {{"result", "disconnected"}});
}

void collect_joins(scrape& to, const socket_sums& now) {
  to.counter("gossamer_namespace_connects_total",
             "Requests of clients to join a namespace, by result.")
      .add(number(now.admitted), {{"result", "ok"}})
      .add(number(now.refused), {{"result", "refused"}});
  auto& left = to.counter("gossamer_disconnects_total",
                          "Sockets that disconnected, by the reason that handlers see.");
  for (std::size_t i = 0; i < now.left.size(); ++i) {
    const auto why = text(static_cast<disconnect_reason>(i));
    left.add(number(now.left[i]), {{"reason", with_underscores(why)}});
  }
}

// All are 0 if recovery is off.
void collect_recovery(scrape& to, const detail::server_core& from) {
  const auto now =
      from.recovering == nullptr ? detail::recovery_totals() : from.recovering->totals();
  to.gauge("gossamer_recovery_sessions", "Disconnected clients that may still return.",
           number(now.sessions));
  to.gauge("gossamer_recovery_events", "Events that are stored for clients that return.",
           number(now.events));
  to.gauge("gossamer_recovery_bytes", "Bytes of these events.", number(now.bytes));
  to.counter("gossamer_recoveries_total", "Clients that tried to recover, by result.")
      .add(number(now.recovered), {{"result", "recovered"}})
      .add(number(now.unknown), {{"result", "unknown"}})
      .add(number(now.gaps), {{"result", "incomplete"}});
  to.counter("gossamer_recovery_handovers_total", "Sessions that have moved between nodes.")
      .add(number(now.given), {{"direction", "given"}})
      .add(number(now.taken), {{"direction", "taken"}});
  to.counter("gossamer_recovery_evictions_total",
             "Sessions and events that were dropped early for lack of space.")
      .add(number(now.sessions_dropped), {{"what", "session"}})
      .add(number(now.events_dropped), {{"what", "event"}});
}

void collect_entities(scrape& to, const sources& from) {
  auto& entities = to.gauge("gossamer_entities", "Entities on this node, by type.");
  auto& lost = to.counter(
      "gossamer_entity_calls_lost_total",
      "Answered calls whose changes were lost because two nodes ran their entity, by type.");
  auto& lacking = to.gauge("gossamer_entity_shards_underreplicated",
                           "Shards of this node whose entities lack a copy, by type.");
  auto& confined =
      to.gauge("gossamer_entity_shards_confined",
               "Shards of this node whose copies share one of several hosts, by type.");
  auto& emptied = to.counter("gossamer_entity_shards_emptied_total",
                             "Shards of which no copy was reachable, by type.");
  if (!from.entities) return;
  for (const auto& [type, counts] : from.entities()) {
    lacking.add(number(counts.underreplicated_shards), {{"type", type}});
    confined.add(number(counts.confined_shards), {{"type", type}});
    emptied.add(number(counts.emptied_shards), {{"type", type}});
    entities.add(number(counts.running), {{"type", type}});
    lost.add(number(counts.lost_calls), {{"type", type}});
  }
}

void collect_namespaces(scrape& to, const detail::server_core& from, bounded_names& names) {
  auto& sockets =
      to.gauge("gossamer_sockets",
               "Connected sockets by namespace. A parent namespace includes its children.");
  auto& rooms = to.gauge("gossamer_rooms", "Rooms with members, by namespace in the same way.");
  detail::nsp_counts rest;
  std::size_t shown = 0;
  for (const auto& one : from.count_namespaces(namespaces_max, rest)) {
    const auto name = names.admit(one.name);
    if (name == other_names) {
      rest.sockets += one.sockets;
      rest.rooms += one.rooms;
      continue;
    }
    ++shown;
    sockets.add(number(one.sockets), {{"namespace", name}});
    rooms.add(number(one.rooms), {{"namespace", name}});
  }
  if (shown == namespaces_max) {
    sockets.add(number(rest.sockets), {{"namespace", std::string(other_names)}});
    rooms.add(number(rest.rooms), {{"namespace", std::string(other_names)}});
  }
  to.gauge("gossamer_child_namespaces", "Child namespaces, made for clients.",
           number(from.child_count()));
}

}  // namespace

void collect_sockets(scrape& to, const sources& from, bounded_names& names) {
  const socket_sums sums(from);
  collect_traffic(to, sums);
  collect_joins(to, sums);
  collect_recovery(to, from.sockets);
  collect_entities(to, from);
  collect_namespaces(to, from.sockets, names);
}

}  // namespace gossamer::ops
