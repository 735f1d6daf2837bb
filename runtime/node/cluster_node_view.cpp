// What a node tells people and programs about its cluster.
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

namespace gossamer::links {

cluster_view cluster_node::view() const {
  std::map<membership::address, std::size_t> links;  // open ones, with what they have not sent
  for (const link_view& each : links_->view()) {
    if (each.open) links.emplace(each.at, each.unsent_bytes);
  }
  cluster_view all{home_.now(),        {},         swim_->health(), swim_->counted(),
                   links_->counters(), key_names()};
  const auto add = [&](const membership::member& m) {
    member_view seen{m.record, m.state, m.since, m.round_trip};
    if (const auto link = links.find(m.record.at); link != links.end() && m.is_live()) {
      seen.linked = true;
      seen.queued_bytes = link->second;
    }
    if (const auto* const out = exchange_->outgoing(m.record.id)) {
      seen.queued_bytes += out->queued_bytes();
      seen.credit_bytes =
          out->window_bytes() > out->flying_bytes() ? out->window_bytes() - out->flying_bytes() : 0;
    }
    seen.dropped = dropped(m.record);
    all.members.push_back(std::move(seen));
  };
  for (const auto* m : swim_->live()) add(*m);
  for (const node_id& id : swim_->gone()) add(*swim_->find(id));
  // Of boots that have ended, only the newest one of its name says something, and only if no other
  // is alive.
  const auto has_ended = [](const member_view& one) {
    return one.state == membership::status::dead || one.state == membership::status::left;
  };
  std::sort(all.members.begin(), all.members.end(), [&](const auto& a, const auto& b) {
    return std::tuple(std::string_view(a.record.name), has_ended(a), b.record.epoch) <
           std::tuple(std::string_view(b.record.name), has_ended(b), a.record.epoch);
  });
  const auto replaced = std::unique(
      all.members.begin(), all.members.end(), [&](const auto& earlier, const auto& one) {
        return earlier.record.name == one.record.name && has_ended(one);
      });
  all.members.erase(replaced, all.members.end());
  member_view own{self(), membership::status::alive, started_at_};
  own.linked = true;
  all.members.insert(all.members.begin(), std::move(own));
  return all;
}

bool cluster_node::is_idle() const {
  const auto all = view().members;
  return std::all_of(all.begin() + 1, all.end(), [&](const member_view& one) {
    const auto* const out = link_to(one.record.id);
    return !one.linked || out == nullptr || out->queued_count() + out->unconfirmed() == 0;
  });
}

std::uint64_t cluster_node::dropped_now(const node_id& peer) const {
  const auto* const out = exchange_->outgoing(peer);
  if (out == nullptr) return 0;
  const auto& now = out->counters();
  return now.refused + now.dropped + now.lost + now.dropped_there + now.unconfirmed;
}

std::uint64_t cluster_node::dropped(const membership::member_record& peer) const {
  const auto before = dropped_before_.find(peer.name);
  return dropped_now(peer.id) + (before == dropped_before_.end() ? 0 : before->second);
}

std::string cluster_node::key_names() const {
  return text_of(link_keys(settings_.label, envelope_->mode(), envelope_->keys()).ids());
}

}  // namespace gossamer::links
