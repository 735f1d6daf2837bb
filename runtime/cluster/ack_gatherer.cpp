// Counts, for each broadcast with acks and each node, the sockets that have answered or gone, so
// that the caller gets its result as soon as no ack is outstanding.
#include "runtime/cluster/ack_gatherer.hpp"

#include <algorithm>

namespace gossamer::cluster {

error_code ack_gatherer::start(request_id id, std::span<const member> targets, duration timeout,
                               time_point now, requester<ack_outcome> caller,
                               std::span<const member> unlikely) {
  const duration first_wait =
      unlikely.empty() ? timeout : std::min<duration>(timeout, unlikely_wait);
  const auto opened = open_.open(
      id, now + first_wait, request_bytes(targets.size() + unlikely.size()), std::move(caller));
  if (!opened) return opened.error();
  collection& request = (*opened)->second;
  request.result.id = id;
  for (const member& target : targets) request.nodes[target.id].identity = target;
  for (const member& target : unlikely)
    request.nodes.try_emplace(
        target.id, asked_node{.identity = target, .expected{}, .settled{}, .is_unlikely = true});
  request.timeout_at = now + timeout;
  request.open_nodes = request.nodes.size();
  if (request.open_nodes == 0) finish(*opened, /*timed_out=*/false);
  return {};
}

/// Returns the sender's state if the request still waits for that node. Otherwise counts why the
/// message is ignored, and returns null.
ack_gatherer::asked_node* ack_gatherer::awaited_node(const place& entry, const node_id& sender) {
  if (!entry) {
    ++counters_.late;
    return nullptr;
  }
  auto& nodes = (*entry)->second.nodes;
  const auto node_entry = nodes.find(sender);
  if (node_entry == nodes.end()) {
    ++counters_.strangers;
    return nullptr;
  }
  if (node_entry->second.done()) {
    ++counters_.duplicates;
    return nullptr;
  }
  node_entry->second.is_unlikely = false;
  return &node_entry->second;
}

/// Notes that the socket has answered or gone. Returns false for a repetition, or if the memory
/// limit is reached. In that case the request no longer waits for the node.
bool ack_gatherer::settle(open_set::place entry, asked_node& node, const socket_id& socket) {
  if (node.settled.contains(socket)) {
    ++counters_.duplicates;
    return false;
  }
  // The set of sockets needs memory even if the acks are empty.
  if (!open_.keep(entry, bytes_per_socket)) {
    ++counters_.too_large;
    node.is_refused = true;
    return false;
  }
  node.settled.insert(socket);
  return true;
}

void ack_gatherer::expect(const ack_expect& report, const node_id& sender) {
  const auto entry = open_.find(report.request);
  asked_node* node = awaited_node(entry, sender);
  if (node == nullptr) return;
  if (node->expected) {
    ++counters_.duplicates;
    return;
  }
  node->expected = report.count;
  check_done(*entry, *node);
}

void ack_gatherer::answer(ack_answer ack, const node_id& sender) {
  const auto entry = open_.find(ack.request);
  asked_node* node = awaited_node(entry, sender);
  if (node == nullptr) return;
  if (settle(*entry, *node, ack.socket)) {
    std::size_t size = ack.json.size();
    for (const bytes& attachment : ack.attachments) size += attachment.size();
    if (open_.keep(*entry, size)) {
      (*entry)->second.result.answers.push_back(std::move(ack));
    } else {
      ++counters_.too_large;
      ++(*entry)->second.result.dropped_count;
    }
  }
  check_done(*entry, *node);
}

void ack_gatherer::left(const ack_left& report, const node_id& sender) {
  const auto entry = open_.find(report.request);
  asked_node* node = awaited_node(entry, sender);
  if (node == nullptr) return;
  if (settle(*entry, *node, report.socket)) ++(*entry)->second.result.left_count;
  check_done(*entry, *node);
}

bool ack_gatherer::refuse(request_id id, const node_id& sender, error_code limit) {
  const auto entry = open_.find(id);
  if (!entry) return false;
  auto& nodes = (*entry)->second.nodes;
  const auto node_entry = nodes.find(sender);
  if (node_entry == nodes.end() || node_entry->second.done()) return false;
  if (node_entry->second.is_unlikely && !limit) {
    forget_unlikely(*entry, sender);
    return true;
  }
  node_entry->second.is_unlikely = false;
  if (limit) (*entry)->second.limit = limit;
  node_entry->second.is_refused = true;
  check_done(*entry, node_entry->second);
  return true;
}

void ack_gatherer::member_gone(const node_id& peer_id, std::optional<request_id> only_request) {
  open_.for_each(only_request, [&](open_set::place entry) {
    const auto node_entry = entry->second.nodes.find(peer_id);
    if (node_entry != entry->second.nodes.end() && !node_entry->second.done()) {
      if (node_entry->second.is_unlikely) return forget_unlikely(entry, peer_id);
      node_entry->second.is_gone = true;
      entry->second.result.has_lost_node |= !only_request;
      check_done(entry, node_entry->second);
    }
  });
}

void ack_gatherer::member_silent(const node_id& peer_id) {
  open_.for_each([&](open_set::place entry) { (void)refuse(entry->first, peer_id); });
}

void ack_gatherer::expire(time_point now) {
  while (const auto entry = open_.overdue(now)) {
    collection& request = (*entry)->second;
    request.open_nodes -=
        std::erase_if(request.nodes, [](const auto& node) { return node.second.is_unlikely; });
    if (request.open_nodes != 0 && now < request.timeout_at) {
      open_.set_deadline(*entry, request.timeout_at);
    } else {
      finish(*entry, /*timed_out=*/request.open_nodes != 0);
    }
  }
}

void ack_gatherer::forget_unlikely(open_set::place entry, const node_id& peer_id) {
  entry->second.nodes.erase(peer_id);
  if (--entry->second.open_nodes == 0) finish(entry, /*timed_out=*/false);
}

/// Finishes the request if `node` was the last open node. `node` must not have been done before.
void ack_gatherer::check_done(open_set::place entry, const asked_node& node) {
  if (node.done() && --entry->second.open_nodes == 0) finish(entry, /*timed_out=*/false);
}

void ack_gatherer::finish(open_set::place entry, bool timed_out) {
  collection& request = entry->second;
  ack_outcome& outcome = request.result;
  outcome.timed_out = timed_out;
  for (auto& [id, node] : request.nodes) {
    if (node.is_gone) {
      outcome.gone.push_back(std::move(node.identity));
    } else if (node.is_refused || !node.done()) {
      std::optional<std::uint32_t> owed;
      if (node.expected) owed = *node.expected - static_cast<std::uint32_t>(node.settled.size());
      outcome.missing.push_back({std::move(node.identity), owed});
    }
  }
  outcome.complete = outcome.missing.empty() && outcome.dropped_count == 0;
  ack_outcome ended = std::move(outcome);
  open_.finish(entry, std::move(ended));
}

}  // namespace gossamer::cluster
