#include "gateway/cluster/terms.hpp"

#include "gateway/cluster/secret.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/links/crypto/link_keys.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::detail {

using net::setup_error;

namespace {

membership::profile timing_of(const std::string& profile) {
  if (profile == "fast") return membership::fast_profile();
  if (profile == "wan") return membership::wan_profile();
  return membership::default_profile();
}

bool is_local(const std::string& listen) {
  const auto at = net::parse_host_and_port(listen);
  return at && at->endpoint && net::kind_of(*at->endpoint) == net::address_kind::loopback;
}

std::optional<setup_error> add_keys(const cluster_options& of, node::cluster_settings& to) {
  std::vector<secret_text> all;
  if (!of.secret.empty()) all.push_back(secret_in_option(of.secret));
  auto files = of.key_files;
  if (!of.secret_file.empty()) files.insert(files.begin(), of.secret_file);
  for (const std::string& file : files) {
    const auto secret = read_secret(file);
    if (!secret) return secret.error();
    all.push_back(*secret);
  }
  for (const auto& one : all) {
    const auto added = to.keys.add(links::cluster_key(one.value));
    if (!added) return setup_error{added.error().message()};
  }
  for (const auto& one : all) {
    // The node seals with its own line ends, because a node of release 0.3 accepts only those.
    for (const auto& other : with_other_line_ends(one.value)) {
      if (const auto added = to.keys.add(links::cluster_key(other)); !added) break;  // no room
    }
    if (!of.legacy_links || one.as_in_old_releases == one.value) continue;
    const auto key = links::cluster_key(one.as_in_old_releases);
    if (to.keys.add(key)) to.legacy_keys[links::cluster_key(one.value)] = key;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> contradiction_in(const cluster_options& of) {
  const bool has_secret = !of.secret.empty() || !of.secret_file.empty();
  if (!of.secret.empty() && !of.secret_file.empty()) {
    return "cluster.secret and cluster.secret_file: must not be given both";
  }
  if (!has_secret && !of.key_files.empty()) {
    return "cluster.key_files: needs cluster.secret or cluster.secret_file as well";
  }
  if (of.listen.empty()) {
    if (of.members_min > 1)
      return "cluster.members_min: needs cluster.listen, the address of this node";
    if (of.join.empty()) return std::nullopt;
    return "cluster.join: needs cluster.listen, the address of this node";
  }
  if (!has_secret && !of.spare_listen.empty() && !is_local(of.spare_listen)) {
    return "cluster.spare_listen: without a secret it must be a loopback address";
  }
  if (has_secret || is_local(of.listen)) return std::nullopt;
  return fmt::format(
      "cluster.listen: {} can be reached from other machines, which needs cluster.secret or "
      "cluster.secret_file; without a secret it must be a loopback address",
      of.listen);
}

cluster::link_settings link_settings_of(const cluster_options& of) {
  cluster::link_settings made;
  made.queue_bytes_max = of.link_queue_bytes_max;
  made.hold_time = of.hold_time;
  made.write_interval = of.write_interval;
  return made;
}

net::checked<node::cluster_settings> settings_of(const cluster_options& of) {
  node::cluster_settings made;
  const auto listen = net::parse_host_and_port(of.listen);
  if (!listen) return listen.error();
  if (auto wrong = add_keys(of, made)) return std::move(*wrong);
  made.name = of.name;
  made.listen = *listen->endpoint;
  if (!of.spare_listen.empty()) {
    const auto spare = net::parse_host_and_port(of.spare_listen);
    if (!spare) return spare.error();
    made.predecessor = std::exchange(made.listen, *spare->endpoint);
  }
  made.advertise = of.advertise;
  made.label = of.label;
  made.encryption =
      made.keys.empty() ? membership::encryption::off : membership::encryption::required;
  for (const std::string& one : of.join) made.join.push_back(*discovery::parse_seed_source(one));
  made.state_dir = of.state_dir;
  made.timing = timing_of(of.profile);
  made.lane_dead = of.lane_dead;
  made.join_time = of.join_time;
  made.members_min = of.members_min;
  made.zone = of.zone;
  made.host = of.machine;
  made.link = link_settings_of(of);
  made.legacy_links = of.legacy_links;
  return made;
}

}  // namespace gossamer::detail
