// Collects the Prometheus metrics of Socket.IO: events, acks, namespaces, connection state
// recovery, and entities (actors of which the cluster runs one for each key).
#include "actors/recovery/recovery.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/ops/scrape_prometheus.hpp"

#include <array>

namespace gossamer::ops {
namespace {

// The counters of sockets, events and acks, summed over all lanes.
struct socket_sums {
  explicit socket_sums(const sources& inputs) {
    for (std::size_t i = 0; i < inputs.lanes.size(); ++i) {
      const auto& lane = inputs.sockets.counts(lane_index(i));
      events_in += lane.events_received.get();
      events_out += lane.events_sent.get();
      volatile_dropped += lane.volatile_dropped.get();
      ack_table_full += lane.ack_table_full.get();
      ordered += lane.ordered_overflows.get();
      ordered_abandoned += lane.ordered_abandoned.get();
      unfinished += lane.unfinished_bytes.get();
      unfinished_closed += lane.unfinished_closed.get();
      overloads += lane.overloads.get();
      actor_overflows += lane.actor_overflows.get();
      late += lane.late_packets.get();
      sockets_admitted += lane.sockets_admitted.get();
      sockets_refused += lane.sockets_refused.get();
      // The ended acks are read before `acks_expected`, so that their sum never exceeds it.
      answered += lane.acks_answered.get();
      expired += lane.acks_expired.get();
      abandoned += lane.acks_abandoned.get();
      expected += lane.acks_expected.get();
      for (std::size_t r = 0; r < disconnects.size(); ++r)
        disconnects[r] += lane.disconnects[r].get();
    }
    for (std::size_t i = 0; i < inputs.lanes.size(); ++i) {
      const auto at_bound = inputs.lanes.at(i).stats().refused;
      lane_full += at_bound[static_cast<std::size_t>(post_kind::data)];
      lane_full_volatile += at_bound[static_cast<std::size_t>(post_kind::volatile_data)];
    }
  }
  [[nodiscard]] std::uint64_t pending() const {
    const auto ended = answered + expired + abandoned;
    return expected > ended ? expected - ended : 0;
  }
  std::uint64_t events_in = 0, events_out = 0, volatile_dropped = 0, ack_table_full = 0;
  std::uint64_t ordered = 0, sockets_admitted = 0, sockets_refused = 0, lane_full = 0,
                lane_full_volatile = 0;
  std::uint64_t unfinished = 0, unfinished_closed = 0, late = 0, ordered_abandoned = 0;
  std::uint64_t overloads = 0, actor_overflows = 0;
  std::uint64_t expected = 0, answered = 0, expired = 0, abandoned = 0;
  std::array<std::uint64_t, detail::disconnect_reasons> disconnects{};
};

void collect_traffic(scrape& output, const socket_sums& sums) {
  output.counter("gossamer_events_received_total", "Socket.IO events from clients.",
                 number(sums.events_in));
  output.counter("gossamer_deliveries_total",
                 "Socket.IO events queued for clients, one for each receiver of a broadcast.",
                 number(sums.events_out));
  output
      .counter("gossamer_drops_total",
               "Events not sent or not handled, by reason. A broadcast counts once per full lane.")
      .add(number(sums.volatile_dropped), {{"reason", "volatile"}})
      .add(number(sums.lane_full), {{"reason", "lane_full"}})
      .add(number(sums.lane_full_volatile), {{"reason", "lane_full_volatile"}})
      .add(number(sums.ack_table_full), {{"reason", "ack_table_full"}})
      .add(number(sums.ordered), {{"reason", "too_many_in_order"}})
      .add(number(sums.ordered_abandoned), {{"reason", "disconnected_in_order"}})
      .add(number(sums.unfinished_closed), {{"reason", "unfinished"}})
      .add(number(sums.overloads), {{"reason", "overloaded"}})
      .add(number(sums.actor_overflows), {{"reason", "mailbox_full"}})
      .add(number(sums.late), {{"reason", "left_namespace"}});
  output.gauge("gossamer_unfinished_bytes",
               "Bytes of packets whose attachments have not all arrived.", number(sums.unfinished));
  output.gauge("gossamer_acks_pending", "Acks that clients still owe.", number(sums.pending()));
  output.counter("gossamer_acks_total", "Acks that are no longer awaited, by how the wait ended.")
      .add(number(sums.answered), {{"result", "answered"}})
      .add(number(sums.expired), {{"result", "timeout"}})
      .add(number(sums.abandoned), {{"result", "disconnected"}});
}

void collect_joins(scrape& output, const socket_sums& sums) {
  output
      .counter("gossamer_namespace_connects_total",
               "Requests of clients to join a namespace, by result.")
      .add(number(sums.sockets_admitted), {{"result", "ok"}})
      .add(number(sums.sockets_refused), {{"result", "refused"}});
  auto& disconnects = output.counter("gossamer_disconnects_total",
                                     "Sockets that disconnected, by the reason that handlers see.");
  for (std::size_t i = 0; i < sums.disconnects.size(); ++i) {
    const auto reason = text(static_cast<disconnect_reason>(i));
    disconnects.add(number(sums.disconnects[i]), {{"reason", with_underscores(reason)}});
  }
}

// All metrics of connection state recovery are 0 if it is off.
void collect_recovery(scrape& output, const detail::server_core& server) {
  const auto totals =
      server.recovering == nullptr ? detail::recovery_totals() : server.recovering->totals();
  output.gauge("gossamer_recovery_sessions", "Disconnected clients that may still return.",
               number(totals.sessions));
  output.gauge("gossamer_recovery_events", "Events that are stored for clients that return.",
               number(totals.events));
  output.gauge("gossamer_recovery_bytes", "Bytes of these events.", number(totals.bytes));
  output.counter("gossamer_recoveries_total", "Clients that tried to recover, by result.")
      .add(number(totals.recovered), {{"result", "recovered"}})
      .add(number(totals.unknown), {{"result", "unknown"}})
      .add(number(totals.gaps), {{"result", "incomplete"}});
  output.counter("gossamer_recovery_handovers_total", "Sessions that have moved between nodes.")
      .add(number(totals.given), {{"direction", "given"}})
      .add(number(totals.taken), {{"direction", "taken"}});
  output
      .counter("gossamer_recovery_evictions_total",
               "Sessions and events that were dropped early for lack of space.")
      .add(number(totals.sessions_dropped), {{"what", "session"}})
      .add(number(totals.events_dropped), {{"what", "event"}});
}

void collect_entities(scrape& output, const sources& inputs) {
  auto& entities = output.gauge("gossamer_entities", "Entities on this node, by type.");
  auto& lost = output.counter(
      "gossamer_entity_calls_lost_total",
      "Answered calls whose changes were lost because two nodes ran their entity, by type.");
  auto& lacking = output.gauge("gossamer_entity_shards_underreplicated",
                               "Shards of this node whose entities lack a copy, by type.");
  auto& confined =
      output.gauge("gossamer_entity_shards_confined",
                   "Shards of this node whose copies share one of several hosts, by type.");
  auto& emptied = output.counter("gossamer_entity_shards_emptied_total",
                                 "Shards of which no copy was reachable, by type.");
  if (!inputs.entities) return;
  for (const auto& [type, counts] : inputs.entities()) {
    lacking.add(number(counts.underreplicated_shards), {{"type", type}});
    confined.add(number(counts.confined_shards), {{"type", type}});
    emptied.add(number(counts.emptied_shards), {{"type", type}});
    entities.add(number(counts.running), {{"type", type}});
    lost.add(number(counts.lost_calls), {{"type", type}});
  }
}

void collect_namespaces(scrape& output, const detail::server_core& server, bounded_names& names) {
  auto& sockets =
      output.gauge("gossamer_sockets",
                   "Connected sockets by namespace. A parent namespace includes its children.");
  auto& rooms = output.gauge("gossamer_rooms", "Rooms with members, by namespace in the same way.");
  detail::nsp_counts rest;
  std::size_t shown_count = 0;
  for (const auto& nsp : server.count_namespaces(namespaces_max, rest)) {
    const auto name = names.admit(nsp.name);
    if (name == other_names) {
      rest.sockets += nsp.sockets;
      rest.rooms += nsp.rooms;
      continue;
    }
    ++shown_count;
    sockets.add(number(nsp.sockets), {{"namespace", name}});
    rooms.add(number(nsp.rooms), {{"namespace", name}});
  }
  if (shown_count == namespaces_max) {
    sockets.add(number(rest.sockets), {{"namespace", std::string(other_names)}});
    rooms.add(number(rest.rooms), {{"namespace", std::string(other_names)}});
  }
  output.gauge("gossamer_child_namespaces", "Child namespaces, made for clients.",
               number(server.child_count()));
}

}  // namespace

void collect_sockets(scrape& output, const sources& inputs, bounded_names& names) {
  const socket_sums sums(inputs);
  collect_traffic(output, sums);
  collect_joins(output, sums);
  collect_recovery(output, inputs.sockets);
  collect_entities(output, inputs);
  collect_namespaces(output, inputs.sockets, names);
}

}  // namespace gossamer::ops
