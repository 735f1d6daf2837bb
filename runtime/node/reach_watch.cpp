#include "runtime/node/reach_watch.hpp"

#include "runtime/net/ip_socket.hpp"
#include "runtime/node/cluster_node.hpp"
#include "runtime/node/node_metadata.hpp"

#include <fmt/ranges.h>
#include <utility>

namespace gossamer::node {

using membership::address;

reach_watch::reach_watch(lane& home, cluster_node& owner, network& sockets,
                         discovery::discovery& search, const address& bound, std::string option,
                         std::vector<std::string> lookups)
    : home_(home),
      node_(owner),
      network_(sockets),
      discovery_(search),
      rule_(*this, bound, owner.self().endpoint, std::move(option), home.now(),
            std::move(lookups)) {
  home_.arm(*this, reach_rule::interval);
}

bool reach_watch::has(const address& endpoint) const {
  return net::is_own_address(endpoint);
}

net::machine_addresses reach_watch::survey(std::span<const address> seeds) const {
  return net::survey_machine(seeds);
}

std::vector<address> reach_watch::reached() const {
  std::vector<address> members;
  for (const auto* peer : node_.state().swim().live()) {
    if (node_.state().reaches(peer->record.id) && !only_emits(peer->record))
      members.push_back(peer->record.endpoint);
  }
  return members;
}

void reach_watch::members_changed() {
  const std::vector<address> members = reached();
  rule_.set_reached(members, home_.now());
  discovery_.set_searching(rule_.is_searching(home_.now()));
  discovery_.set_alone(members.empty());
}

void reach_watch::seeds_changed() {
  if (node_.self().leaving) return;
  members_changed();
  rule_.set_seeds(discovery_.listed_seeds(), discovery_.has_lookup());
  if (!rule_.awaits_address() && node_.state().is_joining())
    node_.core().address_named(home_.now());
  execute();
}

// The timer also notices what has no event: a link that begins to work or goes missing.
void reach_watch::on_timer(time_point now) {
  home_.arm(*this, reach_rule::interval);
  if (node_.self().leaving) return;
  seeds_changed();
  if (rule_.awaits_address() && node_.state().is_joining() &&
      !std::exchange(has_reported_wait_, true)) {
    home_.log().warn(
        "cluster: this node waits for up to {} s until cluster_join names an address: {}",
        discovery::discovery_plan::first_address_wait / seconds(1),
        fmt::join(rule_.lookups(), ", "));
  }
  rule_.tick(now);
  // A seed may be a member under another address, which only a dial shows.
  for (const address& seed : discovery_.listed_seeds()) {
    if (node_.state().votes().awaits_seed(seed.ip_text())) node_.core().contact(now, seed);
  }
  execute();
  network_.set_address_lost(rule_.has_lost_address());
}

void reach_watch::dial_answered(const address& endpoint, const address& peer) {
  rule_.dial_answered(endpoint, peer, home_.now());
  execute();
}

void reach_watch::dial_failed(const address& endpoint, error_code error, std::string_view reason) {
  members_changed();
  const bool is_known = node_.state().swim().holder(endpoint) != nullptr;
  rule_.dial_failed(endpoint, is_known, error, reason, home_.now());
  execute();
}

void reach_watch::execute() {
  const reach_rule::effects orders = rule_.take();
  for (const log_line& line : orders.lines) home_.log().write(line.level, "cluster: {}", line.text);
  if (orders.new_address) {
    network_.set_address(*orders.new_address);
    node_.core().move_to(home_.now(), *orders.new_address);
  }
  std::vector<address> seeds = rule_.seed_nodes();
  if (discovery_.lists_self()) seeds.push_back(node_.self().endpoint);
  if (std::pair listed(std::move(seeds), discovery_.has_lookup()); listed != voting_seeds_) {
    voting_seeds_ = std::move(listed);
    node_.core().votes().set_seeds(voting_seeds_.first, voting_seeds_.second);
  }
  for (const address& seed : orders.contacts) node_.core().contact(home_.now(), seed);
}

}  // namespace gossamer::node
