// Collects the Prometheus metrics of the cluster's members, of the links (connections) between
// nodes, of Redis, and of each gap.
#include "gateway/ops/metrics.hpp"
#include "gateway/ops/scrape_prometheus.hpp"
#include "runtime/links/errc.hpp"
#include "runtime/node/cluster_view.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace gossamer::ops {
namespace {

/// Admits each member's name once, up to `members_max` names. A node and its replacement share a
/// name for a while, and a series must not appear twice.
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
constexpr std::pair<status, const char*> member_state_labels[] = {
    {status::alive, "up"},
    {status::suspect, "suspect"},
    {status::dead, "down"},
    {status::left, "left"},
};

constexpr std::pair<links::errc, const char*> link_error_labels[] = {
    {links::errc::not_a_link, "not_a_link"},
    {links::errc::malformed, "malformed"},
    {links::errc::other_cluster, "other_cluster"},
    {links::errc::secret_differs, "secret_differs"},
    {links::errc::not_authentic, "not_authentic"},
    {links::errc::too_slow, "too_slow"},
    {links::errc::refused, "refused"},
    {links::errc::other_key, "other_key"},
};
static_assert(static_cast<std::size_t>(links::errc::other_key) == std::size(link_error_labels));

void collect_members(scrape& output, const cluster_view& view) {
  auto& members =
      output.gauge("gossamer_cluster_members",
                   "Nodes of the cluster, with this one, by state. Nodes that are down or "
                   "have left are counted for a day.");
  for (const auto& [state, label] : member_state_labels) {
    const auto count = std::ranges::count(view.members, state, &node::member_view::state);
    members.add(static_cast<double>(count), {{"state", label}});
  }
  output.gauge("gossamer_cluster_health",
               "0 if this node answers and is answered in time. Up to 7: it doubts itself.",
               number(view.health));
  const auto& counters = view.membership;
  output.counter("gossamer_cluster_suspicions_total", "Members that this node suspected.",
                 number(counters.suspicions));
  output.counter("gossamer_cluster_refutations_total",
                 "Times that others suspected this node, and it objected.",
                 number(counters.refutations));
  output.counter("gossamer_cluster_probes_total", "Probes of members, by result.")
      .add(number(counters.probes - counters.probes_failed), {{"result", "ok"}})
      .add(number(counters.probes_failed), {{"result", "failed"}});
  output
      .counter("gossamer_cluster_refusals_total",
               "Nodes that were not accepted as members, by reason.")
      .add(number(counters.wrong_clock), {{"reason", "clock"}})
      .add(number(counters.absurd_epoch), {{"reason", "epoch"}})
      .add(number(counters.incompatible), {{"reason", "versions"}})
      .add(number(counters.table_full), {{"reason", "full"}})
      .add(number(counters.refused_by_others), {{"reason", "refused_by_other"}});
}

void collect_votes(scrape& output, const quorum::vote_report& report) {
  output.gauge("gossamer_cluster_majority",
               "1 if this node's side has more than half of the voting hosts, or needs no votes.",
               report.votes.may_take() ? 1 : 0);
  auto& voters =
      output.gauge("gossamer_cluster_voter_up", "1 if this node reaches that voting host.");
  for (const std::string& name : report.votes.list.voters | std::views::take(members_max))
    voters.add(std::ranges::contains(report.missing, name) ? 0 : 1, {{"voter", name}});
}

void collect_actor_messages(scrape& output, const cluster_view& view) {
  output
      .counter("gossamer_cluster_actor_messages_total",
               "Messages between actors of two nodes, by what this node did with them.")
      .add(number(view.actor_messages.sent), {{"result", "sent"}})
      .add(number(view.actor_messages.received), {{"result", "received"}})
      .add(number(view.actor_messages.refused), {{"result", "refused"}});
}

void collect_links(scrape& output, const cluster_view& view) {
  output.counter("gossamer_links_total", "Links to other nodes, by what happened to them.")
      .add(number(view.links.opened), {{"event", "opened"}})
      .add(number(view.links.broken), {{"event", "closed"}})
      .add(number(view.links.timed_out), {{"event", "timed_out"}});
  output.counter(
      "gossamer_link_backpressure_total",
      "Times that a sender was slowed or data was refused, because too much waited for a node.",
      number(view.slowed));
  output.counter("gossamer_link_writes_total", "Writes to the links with other nodes.",
                 number(view.links.frames_sent));
  output.counter("gossamer_link_sent_bytes_total",
                 "Bytes of those writes, without TLS and framing.", number(view.links.sent_bytes));
  output.counter("gossamer_cluster_join_waits_total",
                 "Joins that have waited for the confirmations of other nodes.",
                 number(view.joins.count));
  output.counter("gossamer_cluster_join_wait_seconds_total",
                 "The time for which those joins have waited.",
                 std::chrono::duration<double>(view.joins.time).count());
  auto& failures = output.counter("gossamer_link_handshake_failures_total",
                                  "Connections that became no link, by reason.");
  // Failures without a label count as `system`. The log has their many reasons.
  std::uint64_t system_count = 0;
  for (const auto& [error, count] : view.links.failures) system_count += count;
  for (const auto& [error, label] : link_error_labels) {
    const auto found = view.links.failures.find(error);
    const std::uint64_t count = found == view.links.failures.end() ? 0 : found->second;
    failures.add(number(count), {{"reason", label}});
    system_count -= count;
  }
  failures.add(number(system_count), {{"reason", "system"}});
  failures.add(number(view.links.crowded_out), {{"reason", "crowded_out"}});
}

void collect_forwarded(scrape& output, const cluster_view& view, const sources& inputs) {
  auto& requests = output.counter("gossamer_cluster_forwarded_requests_total",
                                  "Clients' requests that this node has sent on to that member.");
  auto& websockets =
      output.counter("gossamer_cluster_relayed_websockets_total",
                     "Clients' WebSockets that this node has relayed to that member.");
  auto& bytes =
      output.counter("gossamer_cluster_forwarded_bytes_total",
                     "Bodies and WebSocket data for clients that were or are at the wrong "
                     "node, sent to that member.");
  auto& refusals =
      output.counter("gossamer_cluster_forward_refusals_total",
                     "Clients' requests for that member, and its messages about clients, "
                     "that this node has refused.");
  const auto counters_by_node = inputs.forwarded_to();
  shown_names names;
  for (const auto& member : view.members) {
    const auto counters = counters_by_node.find(member.record.id);
    if (counters == counters_by_node.end() || !names.admits(member.record.name)) continue;
    const std::string& peer = member.record.name;
    requests.add(number(counters->second->requests), {{"peer", peer}});
    websockets.add(number(counters->second->websockets), {{"peer", peer}});
    bytes.add(number(counters->second->bytes), {{"peer", peer}});
    for (std::size_t i = 0; i < transport::forward_refusal_count; ++i) {
      const std::string reason(transport::label_of(static_cast<transport::forward_refusal>(i)));
      refusals.add(number(counters->second->refusals.at(i)), {{"peer", peer}, {"reason", reason}});
    }
  }
}

void collect_gaps(scrape& output, const sources& inputs) {
  auto& gaps = output.counter(
      "gossamer_gaps_total",
      "Times that messages of a living node or of Redis were lost for this server, by cause.");
  const auto counts = inputs.gaps();
  for (std::size_t i = 0; i < counts.size(); ++i) {
    gaps.add(number(counts.at(i)), {{"cause", std::string(text(static_cast<gap_cause>(i)))}});
  }
}

void collect_peers(scrape& output, const cluster_view& view) {
  auto& open = output.gauge("gossamer_link_open", "1 if the link to that member works.");
  auto& unfiltered = output.gauge(
      "gossamer_link_unfiltered",
      "1 if this node sends that member all broadcasts, so that its joins need not wait.");
  auto& resent =
      output.counter("gossamer_link_resent_total",
                     "Messages that were sent to that member again, over a new connection.");
  auto& queued = output.gauge("gossamer_link_queued_bytes", "What waits for that member.");
  auto& credit = output.gauge("gossamer_link_credit_bytes",
                              "What may be sent to that member before it must confirm some.");
  auto& dropped =
      output.counter("gossamer_link_dropped_total",
                     "Messages that did not reach that member, or not all of its lanes.");
  shown_names names;
  for (const auto& member : view.members) {
    const std::string& peer = member.record.name;
    const bool is_alive = member.state == status::alive || member.state == status::suspect;
    const bool is_other = &member != &view.members.front();
    if (!is_other || (!is_alive && member.dropped == 0 && member.queued_bytes == 0) ||
        !names.admits(peer))
      continue;
    dropped.add(number(member.dropped), {{"peer", peer}});
    if (is_alive || member.queued_bytes != 0)
      queued.add(number(member.queued_bytes), {{"peer", peer}});
    if (!is_alive) continue;
    open.add(member.linked ? 1 : 0, {{"peer", peer}});
    unfiltered.add(member.is_unfiltered ? 1 : 0, {{"peer", peer}});
    resent.add(number(member.resent), {{"peer", peer}});
    credit.add(number(member.credit_bytes), {{"peer", peer}});
  }
}

}  // namespace

void collect_redis(scrape& output, const sources& inputs) {
  const auto* const counters = inputs.bridge();
  if (counters == nullptr) return;
  output.gauge("gossamer_redis_up", "1 if this node is connected to Redis.",
               counters->is_connected ? 1 : 0);
  output.gauge("gossamer_redis_on_replica", "1 if this node has found only a replica of Redis.",
               counters->is_connected && counters->on_replica ? 1 : 0);
  const auto received_count = counters->received.load();
  const auto left_out = counters->unwanted + counters->malformed + counters->refused;
  output.counter("gossamer_redis_received_total", "Messages from Redis, by what became of them.")
      .add(number(received_count > left_out ? received_count - left_out : 0), {{"result", "read"}})
      .add(number(counters->unwanted), {{"result", "other_rooms"}})
      .add(number(counters->malformed), {{"result", "malformed"}})
      .add(number(counters->refused), {{"result", "lane_full"}});
  output
      .counter("gossamer_redis_published_total", "Messages for other servers on Redis, by result.")
      .add(number(counters->published), {{"result", "ok"}})
      .add(number(counters->lost), {{"result", "lost"}});
}

void collect_cluster(scrape& output, const sources& inputs) {
  const auto view = inputs.cluster();
  if (view != nullptr || inputs.bridge() != nullptr) collect_gaps(output, inputs);
  if (view == nullptr) return;
  collect_members(output, *view);
  collect_votes(output, view->hosts);
  collect_actor_messages(output, *view);
  collect_links(output, *view);
  collect_peers(output, *view);
  collect_forwarded(output, *view, inputs);
}

}  // namespace gossamer::ops
