#include "runtime/node/reach_watch.hpp"

#include "runtime/net/ip_socket.hpp"
#include "runtime/node/cluster_node.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

using membership::address;

namespace {

std::string_view remedy_for(error_code error) {
  if (error == links::errc::secret_differs) return "give all nodes the same secret";
  if (error == links::errc::other_cluster) return "give all nodes the same cluster_label";
  return "check cluster_join, that a node runs there, and that the firewall passes its ports for "
         "TCP and UDP";
}

}  // namespace

reach_watch::reach_watch(lane& home, cluster_node& owner, network& sockets,
                         discovery::discovery& search, const address& bound, std::string option)
    : home_(home),
      node_(owner),
      network_(sockets),
      discovery_(search),
      bound_(bound),
      option_(std::move(option)),
      warns_from_(home.now() + start_grace),
      owns_address_(net::kind_of(advertised()) != net::address_kind::loopback &&
                    net::is_own_address(advertised())) {
  home_.arm(*this, interval);
}

const address& reach_watch::advertised() const {
  return node_.state().self().endpoint;
}

bool reach_watch::listens_everywhere() const {
  return net::kind_of(bound_) == net::address_kind::unspecified;
}

bool reach_watch::is_on_other_host(const address& endpoint) const {
  if (endpoint.ip == advertised().ip) return false;
  return listens_everywhere() ? !net::is_own_address(endpoint) : endpoint.ip != bound_.ip;
}

void reach_watch::seeds_changed() {
  // Another host may have found this node before the name of the seeds could be resolved here.
  if (is_isolated_ || !has_had_remote_seed_) follow_seeds();
  remote_seeds_ = discovery_.listed_seeds();
  std::erase_if(remote_seeds_, [this](const address& seed) { return !is_on_other_host(seed); });
  has_had_remote_seed_ |= !remote_seeds_.empty();
  members_changed();
}

void reach_watch::members_changed() {
  is_isolated_ = std::ranges::none_of(node_.state().swim().live(), [this](const auto* peer) {
    return is_on_other_host(peer->record.endpoint);
  });
  discovery_.set_searching(is_isolated_ || !has_had_remote_seed_);
  discovery_.set_alone(node_.state().swim().live().empty());
}

void reach_watch::on_timer(time_point now) {
  home_.arm(*this, interval);
  if (node_.state().self().leaving) return;
  if (owns_address_) check_address();
  if (!is_isolated_ || remote_seeds_.empty()) return;
  follow_seeds();
  node_.core().contact(now, remote_seeds_[contact_count_++ % remote_seeds_.size()]);
}

/// An address must be missing twice, because a network manager may remove it and add it again.
void reach_watch::check_address() {
  const bool was_missing = std::exchange(lacked_address_, !net::is_own_address(advertised()));
  if (!lacked_address_) return network_.set_address_lost(false);
  if (!was_missing) return;
  const auto choice =
      net::advertised(bound_, option_, net::survey_machine(discovery_.listed_seeds()));
  if (choice && *choice != advertised())
    return move_to(*choice, log_level::warn, "the machine has lost the former");
  network_.set_address_lost(true);
  if (!log_limiter_.allows("address", home_.now())) return;
  home_.log().error(
      "cluster: the machine has lost the address of {}, so this node stays out of the cluster: "
      "restore the address, or restart the node with a new cluster_listen or cluster_advertise",
      advertised().text());
}

void reach_watch::follow_seeds() {
  if (option_ != "auto" || !listens_everywhere() || node_.state().self().leaving) return;
  const auto choices =
      net::suggested_by_seeds(bound_, net::survey_machine(discovery_.listed_seeds()));
  if (!choices.empty() && std::ranges::count(choices, advertised()) == 0)
    move_to(choices.front(), log_level::info, "the latter leads to its seeds");
}

void reach_watch::move_to(const address& endpoint, log_level level, std::string_view reason) {
  home_.log().write(level, "cluster: this node moves from {} to {}, because {}",
                    advertised().text(), endpoint.text(), reason);
  lacked_address_ = false;
  network_.set_address(endpoint);
  node_.core().move_to(home_.now(), endpoint);
}

// Beside working members, a seed that refuses or was a member is probably just stopped. A seed
// that has never answered may be another part of the cluster behind a firewall.
void reach_watch::dial_failed(const address& endpoint, error_code error, std::string_view reason) {
  if (home_.now() < warns_from_ || std::ranges::count(remote_seeds_, endpoint) == 0) return;
  const auto* const member = node_.state().swim().holder(endpoint);
  const bool seems_stopped = member != nullptr || error == boost::system::errc::connection_refused;
  if (!is_isolated_ && seems_stopped) return;
  if (!log_limiter_.allows(endpoint.text(), home_.now())) return;
  home_.log().warn("cluster: {}the seed {} {}; {}",
                   is_isolated_ ? "this node reaches no other host: " : "", endpoint.text(), reason,
                   remedy_for(error));
}

}  // namespace gossamer::node
