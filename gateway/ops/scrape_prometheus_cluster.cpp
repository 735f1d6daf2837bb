#include "gateway/ops/metrics.hpp"
#include "gateway/ops/scrape_prometheus.hpp"
#include "runtime/links/errc.hpp"
#include "runtime/node/cluster_view.hpp"

#include <array>
#include <set>

namespace gossamer::ops {
namespace {

/// A node and its replacement share a name for a while, and a series must not appear twice.
class shown_names {
 public:
  [[nodiscard]] bool admits(std::string_view name) {
    return names_.size() < members_max && names_.insert(name).second;
  }

 private:
  std::set<std::string_view> names_;
};

using membership::status;
using node::cluster_view;

/// Metric labels for the states that `gossamer members` prints.
constexpr std::array<std::string_view, 4> states{"up", "suspect", "down", "left"};

/// By the values of links::errc, which begin at 1.
constexpr std::array<std::string_view, 12> link_errors{"",
                                                       "not_a_link",
                                                       "malformed",
                                                       "wrong_version",
                                                       "other_cluster",
                                                       "secret_differs",
                                                       "not_authentic",
                                                       "too_slow",
                                                       "refused",
                                                       "other_key",
                                                       "downgrade",
                                                       "legacy_off"};
static_assert(static_cast<std::size_t>(links::errc::legacy_off) + 1 == link_errors.size());

void collect_members(scrape& to, const cluster_view& now) {
  std::array<std::uint64_t, states.size()> count{};
  for (const auto& each : now.members) ++count.at(static_cast<std::size_t>(each.state));
  auto& members = to.gauge("gossamer_cluster_members",
                           "Nodes of the cluster, with this one, by state. Nodes that are down or "
                           "have left are counted for a day.");
  for (std::size_t i = 0; i < states.size(); ++i) {
    members.add(number(count[i]), {{"state", std::string(states[i])}});
  }
  to.gauge("gossamer_cluster_health",
           "0 if this node answers and is answered in time. Up to 7: it doubts itself.",
           number(now.health));
  const auto& counted = now.membership;
  to.counter("gossamer_cluster_suspicions_total", "Members that this node suspected.",
             number(counted.suspicions));
  to.counter("gossamer_cluster_refutations_total",
             "Times that others suspected this node, and it objected.",
             number(counted.refutations));
  to.counter("gossamer_cluster_probes_total", "Probes of members, by result.")
      .add(number(counted.probes - counted.probes_failed), {{"result", "ok"}})
      .add(number(counted.probes_failed), {{"result", "failed"}});
  to.counter("gossamer_cluster_refusals_total",
             "Nodes that were not accepted as members, by reason.")
      .add(number(counted.wrong_clock), {{"reason", "clock"}})
      .add(number(counted.absurd_epoch), {{"reason", "epoch"}})
      .add(number(counted.incompatible), {{"reason", "versions"}})
      .add(number(counted.table_full), {{"reason", "full"}})
      .add(number(counted.refused_by_others), {{"reason", "refused_by_other"}});
}

void collect_actor_messages(scrape& to, const cluster_view& now) {
  to.counter("gossamer_cluster_actor_messages_total",
             "Messages between actors of two nodes, by what this node did with them.")
      .add(number(now.actor_messages.sent), {{"result", "sent"}})
      .add(number(now.actor_messages.received), {{"result", "received"}})
      .add(number(now.actor_messages.refused), {{"result", "refused"}});
}

void collect_links(scrape& to, const cluster_view& now) {
  to.counter("gossamer_links_total", "Links to other nodes, by what happened to them.")
      .add(number(now.links.opened), {{"event", "opened"}})
      .add(number(now.links.broken), {{"event", "closed"}})
      .add(number(now.links.timed_out), {{"event", "timed_out"}});
  to.counter(
      "gossamer_link_backpressure_total",
      "Times that a sender was slowed or data was refused, because too much waited for a node.",
      number(now.slowed));
  auto& failed = to.counter("gossamer_link_handshake_failures_total",
                            "Connections that became no link, by reason.");
  std::array<std::uint64_t, link_errors.size()> count{};
  std::uint64_t of_system = 0;  // the log has their many reasons
  for (const auto& [why, times] : now.links.failures) {
    const auto at = static_cast<std::size_t>(why.value());
    const bool known = why.category() == links::category() && at < count.size();
    (known ? count.at(at) : of_system) += times;
  }
  for (std::size_t i = 1; i < count.size(); ++i) {
    failed.add(number(count.at(i)), {{"reason", std::string(link_errors.at(i))}});
  }
  failed.add(number(of_system), {{"reason", "system"}});
  failed.add(number(now.links.crowded_out), {{"reason", "crowded_out"}});
}

void collect_forwarded(scrape& to, const cluster_view& now, const sources& from) {
  auto& requests = to.counter("gossamer_cluster_forwarded_requests_total",
                              "Clients' requests that this node has sent on to that member.");
  auto& websockets = to.counter("gossamer_cluster_relayed_websockets_total",
                                "Clients' WebSockets that this node has relayed to that member.");
  auto& bytes = to.counter("gossamer_cluster_forwarded_bytes_total",
                           "Bodies and WebSocket data for clients that were or are at the wrong "
                           "node, sent to that member.");
  auto& refused = to.counter("gossamer_cluster_forward_refusals_total",
                             "Clients' requests for that member, and its messages about clients, "
                             "that this node has refused.");
  const auto all = from.forwarded_to();
  shown_names shown;
  for (const auto& m : now.members) {
    const auto found = all.find(m.record.id);
    if (found == all.end() || !shown.admits(m.record.name)) continue;
    const std::string& peer = m.record.name;
    requests.add(number(found->second->requests), {{"peer", peer}});
    websockets.add(number(found->second->websockets), {{"peer", peer}});
    bytes.add(number(found->second->bytes), {{"peer", peer}});
    for (std::size_t i = 0; i < transport::forward_refusal_names.size(); ++i) {
      const std::string reason(transport::forward_refusal_names.at(i));
      refused.add(number(found->second->refusals.at(i)), {{"peer", peer}, {"reason", reason}});
    }
  }
}

void collect_gaps(scrape& to, const sources& from) {
  auto& gaps = to.counter(
      "gossamer_gaps_total",
      "Times that messages of a living node or of Redis were lost for this server, by cause.");
  const auto counts = from.gaps();
  for (std::size_t i = 0; i < counts.size(); ++i) {
    gaps.add(number(counts.at(i)), {{"cause", std::string(text(static_cast<gap_cause>(i)))}});
  }
}

void collect_peers(scrape& to, const cluster_view& now) {
  auto& open = to.gauge("gossamer_link_open", "1 if the link to that member works.");
  auto& legacy =
      to.gauge("gossamer_link_legacy", "1 if that member is of a release before TLS links.");
  auto& resent = to.counter("gossamer_link_resent_total",
                            "Messages that were sent to that member again, over a new connection.");
  auto& queued = to.gauge("gossamer_link_queued_bytes", "What waits for that member.");
  auto& credit = to.gauge("gossamer_link_credit_bytes",
                          "What may be sent to that member before it must confirm some.");
  auto& dropped = to.counter("gossamer_link_dropped_total",
                             "Messages that did not reach that member, or not all of its lanes.");
  shown_names shown;
  for (const auto& m : now.members) {
    const std::string& peer = m.record.name;
    const bool lives = m.state == status::alive || m.state == status::suspect;
    const bool is_other = &m != &now.members.front();
    if (!is_other || (!lives && m.dropped == 0 && m.queued_bytes == 0) || !shown.admits(peer))
      continue;
    dropped.add(number(m.dropped), {{"peer", peer}});
    if (lives || m.queued_bytes != 0) queued.add(number(m.queued_bytes), {{"peer", peer}});
    if (!lives) continue;
    open.add(m.linked ? 1 : 0, {{"peer", peer}});
    legacy.add(m.is_legacy ? 1 : 0, {{"peer", peer}});
    resent.add(number(m.resent), {{"peer", peer}});
    credit.add(number(m.credit_bytes), {{"peer", peer}});
  }
}

}  // namespace

void collect_redis(scrape& to, const sources& from) {
  const auto* const now = from.bridge();
  if (now == nullptr) return;
  to.gauge("gossamer_redis_up", "1 if this node is connected to Redis.", now->is_connected ? 1 : 0);
  to.gauge("gossamer_redis_on_replica", "1 if this node has found only a replica of Redis.",
           now->is_connected && now->on_replica ? 1 : 0);
  const auto read = now->received.load();
  const auto left_out = now->unwanted + now->malformed + now->refused;
  to.counter("gossamer_redis_received_total", "Messages from Redis, by what became of them.")
      .add(number(read > left_out ? read - left_out : 0), {{"result", "read"}})
      .add(number(now->unwanted), {{"result", "other_rooms"}})
      .add(number(now->malformed), {{"result", "malformed"}})
      .add(number(now->refused), {{"result", "lane_full"}});
  to.counter("gossamer_redis_published_total", "Messages for other servers on Redis, by result.")
      .add(number(now->published), {{"result", "ok"}})
      .add(number(now->lost), {{"result", "lost"}});
}

void collect_cluster(scrape& to, const sources& from) {
  const auto now = from.cluster();
  if (now != nullptr || from.bridge() != nullptr) collect_gaps(to, from);
  if (now == nullptr) return;
  collect_members(to, *now);
  collect_actor_messages(to, *now);
  collect_links(to, *now);
  collect_peers(to, *now);
  collect_forwarded(to, *now, from);
}

}  // namespace gossamer::ops
