#include "runtime/node/reach_rule.hpp"

#include "runtime/links/errc.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <ranges>

namespace gossamer::node {

namespace {

std::string_view remedy_for(error_code error) {
  if (error == links::errc::secret_differs) return "give all nodes the same secret";
  if (error == links::errc::other_cluster) return "give all nodes the same cluster_label";
  return "check cluster_join, that a node runs there, and that the firewall passes its ports for "
         "TCP and UDP";
}

}  // namespace

reach_rule::reach_rule(const machine& host, const address& bound, const address& advertised,
                       std::string option, time_point now, std::vector<std::string> lookups)
    : machine_(host),
      bound_(bound),
      advertised_(advertised),
      option_(std::move(option)),
      lookups_(std::move(lookups)),
      started_at_(now),
      owns_address_(net::kind_of(advertised) != net::address_kind::loopback &&
                    host.has(advertised)),
      reports_single_host_at_(now + start_grace) {}

bool reach_rule::listens_everywhere() const {
  return net::kind_of(bound_) == net::address_kind::unspecified;
}

bool reach_rule::is_on_other_host(const address& endpoint) const {
  if (endpoint.ip == advertised_.ip) return false;
  return listens_everywhere() ? !machine_.has(endpoint) : endpoint.ip != bound_.ip;
}

void reach_rule::set_reached(std::span<const address> members, time_point now) {
  is_isolated_ =
      std::ranges::none_of(members, [this](const address& peer) { return is_on_other_host(peer); });
  has_reached_member_ |= !members.empty();
  if (is_isolated_) return;
  has_reached_host_ = true;
  return_count_ = 0;
  reports_single_host_at_ = now + start_grace;
}

// Seeds of this host count until any member is reached, because a test or a demo runs its "hosts"
// on one address.
std::vector<std::string> reach_rule::unreached_seeds(std::span<const address> members) const {
  const auto is_remote = [this](const address& peer) { return is_on_other_host(peer); };
  if (has_reached_host_ || std::ranges::any_of(members, is_remote)) return {};
  if (awaits_address()) return lookups_;
  std::vector<std::string> texts;
  for (const address& seed : has_reached_member_ || !members.empty() ? remote_seeds_ : seeds_)
    texts.push_back(seed.text());
  return texts;
}

std::vector<reach_rule::address> reach_rule::seed_nodes() const {
  std::vector<address> nodes = seeds_;
  for (address& seed : nodes) {
    if (const auto found = balanced_seeds_.find(seed); found != balanced_seeds_.end())
      seed = found->second;
    if (!is_on_other_host(seed)) seed = advertised_;
  }
  return nodes;
}

void reach_rule::set_seeds(std::vector<address> seeds, bool has_lookup) {
  has_lookup_ = has_lookup;
  if (seeds == seeds_) return;
  seeds_ = std::move(seeds);
  // Another host may have found this node before the name of the seeds could be resolved here.
  if (is_isolated_ || !has_had_remote_seed_) follow_seeds();
  remote_seeds_ = seeds_;
  std::erase_if(remote_seeds_, [this](const address& seed) { return !is_on_other_host(seed); });
  std::erase_if(balanced_seeds_, [this](const auto& entry) {
    return !std::ranges::contains(remote_seeds_, entry.first);
  });
  has_had_remote_seed_ |= !remote_seeds_.empty();
}

void reach_rule::tick(time_point now) {
  retry_count_ = 0;
  if (owns_address_) check_address(now);
  if (is_isolated_ && !remote_seeds_.empty()) follow_seeds();
  const bool is_local = net::kind_of(advertised_) == net::address_kind::loopback;
  if (is_isolated_ && remote_seeds_.empty() && has_lookup_ && !is_local)
    report_single_host("cluster_join lists only this host", now);
  const auto candidates = is_isolated_
                              ? remote_seeds_
                              : balanced_seeds_ | std::views::keys | std::ranges::to<std::vector>();
  if (!candidates.empty() && (is_isolated_ || is_new(now)))
    effects_.contacts.push_back(candidates[contact_count_++ % candidates.size()]);
}

/// A single host may be what the operator wants, so this is said once each time it is isolated.
void reach_rule::report_single_host(std::string_view cause, time_point now) {
  if (now < reports_single_host_at_) return;
  reports_single_host_at_ = time_point::max();
  effects_.lines.push_back(
      {log_level::warn,
       fmt::format("this node reaches no other host: {}; if there are other hosts, "
                   "make cluster_join lead to them, also while they are unready",
                   cause)});
}

/// An address must be missing twice, because a network manager may remove it and add it again.
void reach_rule::check_address(time_point now) {
  const bool was_missing = std::exchange(lacked_address_, !machine_.has(advertised_));
  has_lost_address_ = lacked_address_ && was_missing;
  if (!has_lost_address_) return;
  const auto choice = net::advertised(bound_, option_, machine_.survey(seeds_));
  if (choice && *choice != advertised_)
    return move_to(*choice, log_level::warn, "the machine has lost the former");
  if (!log_limiter_.allows("address", now)) return;
  effects_.lines.push_back(
      {log_level::error,
       fmt::format("the machine has lost the address of {}, so this node stays out of the cluster: "
                   "restore the address, or restart the node with a new cluster_listen or "
                   "cluster_advertise",
                   advertised_.text())});
}

void reach_rule::follow_seeds() {
  if (option_ != "auto" || !listens_everywhere()) return;
  const auto choices = net::suggested_by_seeds(bound_, machine_.survey(seeds_));
  if (!choices.empty() && !std::ranges::contains(choices, advertised_))
    move_to(choices.front(), log_level::info, "the latter leads to its seeds");
}

void reach_rule::move_to(const address& endpoint, log_level level, std::string_view reason) {
  effects_.lines.push_back({level, fmt::format("this node moves from {} to {}, because {}",
                                               advertised_.text(), endpoint.text(), reason)});
  lacked_address_ = has_lost_address_ = false;
  effects_.new_address = advertised_ = endpoint;
}

void reach_rule::dial_answered(const address& endpoint, const address& peer, time_point now) {
  if (endpoint == peer || !std::ranges::contains(remote_seeds_, endpoint)) return;
  balanced_seeds_[endpoint] = peer;
  if (!is_isolated_ || is_on_other_host(peer)) {
    return_count_ = 0;
    return;
  }
  if (is_new(now) && retry_count_++ < retries_max) effects_.contacts.push_back(endpoint);
  if (++return_count_ >= returns_max)
    report_single_host(fmt::format("the seed {} leads back to this host", endpoint.text()), now);
}

// Beside working members, a seed that refuses or was a member is probably just stopped. A seed
// that has never answered may be another part of the cluster behind a firewall.
void reach_rule::dial_failed(const address& endpoint, bool is_known, error_code error,
                             std::string_view reason, time_point now) {
  if (now < started_at_ + start_grace || !std::ranges::contains(remote_seeds_, endpoint)) return;
  const bool seems_stopped = is_known || error == boost::system::errc::connection_refused ||
                             balanced_seeds_.contains(endpoint);
  if (!is_isolated_ && seems_stopped) return;
  if (!log_limiter_.allows(endpoint.text(), now)) return;
  effects_.lines.push_back(
      {log_level::warn,
       fmt::format("{}the seed {} {}; {}", is_isolated_ ? "this node reaches no other host: " : "",
                   endpoint.text(), reason, remedy_for(error))});
}

}  // namespace gossamer::node
