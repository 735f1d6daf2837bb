// Turns the operator's cluster options into addresses, keys and timings, and refuses combinations
// that cannot work or need a secret that other machines know.
#include "gateway/cluster/terms.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/links/crypto/link_keys.hpp"

#include <cstdlib>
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
  const auto endpoint = net::parse_host_and_port(listen);
  return endpoint && endpoint->endpoint &&
         net::kind_of(*endpoint->endpoint) == net::address_kind::loopback;
}

std::optional<setup_error> add_keys(const cluster_options& options,
                                    node::cluster_settings& settings) {
  std::vector<std::string> secrets;
  if (!options.secret.empty()) {
    const auto secret = secret_in_option(options.secret);
    if (!secret) return secret.error();
    secrets.push_back(*secret);
  }
  auto files = options.key_files;
  if (!options.secret_file.empty()) files.insert(files.begin(), options.secret_file);
  for (const std::string& file : files) {
    const auto secret = read_secret(file);
    if (!secret) return secret.error();
    secrets.push_back(*secret);
  }
  for (const auto& secret : secrets) {
    const auto added = settings.keys.add(links::cluster_key(secret));
    if (!added) return setup_error{added.error().message()};
  }
  for (const auto& secret : secrets) {
    // A secret is accepted with either kind of line end. The node encrypts with the secret as it
    // was saved.
    for (const auto& variant : with_other_line_ends(secret)) {
      if (const auto added = settings.keys.add(links::cluster_key(variant)); !added)
        break;  // The key ring is full.
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> contradiction_in(const cluster_options& options) {
  const bool has_secret = has_own_secret(options);
  if (!options.secret.empty() && !options.secret_file.empty()) {
    return "cluster.secret and cluster.secret_file: must not be given both";
  }
  if (!has_secret && !options.key_files.empty()) {
    return "cluster.key_files: needs cluster.secret or cluster.secret_file as well";
  }
  if (options.listen.empty()) {
    if (options.members_min > 1)
      return "cluster.members_min: needs cluster.listen, the address of this node";
    if (options.join.empty()) return std::nullopt;
    return "cluster.join: needs cluster.listen, the address of this node";
  }
  if (!has_secret && !options.spare_listen.empty() && !is_local(options.spare_listen)) {
    return "cluster.spare_listen: without a secret it must be a loopback address";
  }
  if (has_secret || is_local(options.listen)) return std::nullopt;
  return fmt::format(
      "cluster.listen: {} can be reached from other machines, which needs cluster.secret or "
      "cluster.secret_file; without a secret it must be a loopback address",
      options.listen);
}

cluster::link_settings link_settings_of(const cluster_options& options) {
  cluster::link_settings settings;
  settings.queue_bytes_max = options.link_queue_bytes_max;
  settings.hold_time = options.hold_time;
  settings.write_interval = options.write_interval;
  return settings;
}

net::checked<node::cluster_settings> settings_of(const cluster_options& options,
                                                 user_secret* fallback) {
  node::cluster_settings settings;
  const auto listen = net::parse_host_and_port(options.listen);
  if (!listen) return listen.error();
  if (auto error = add_keys(options, settings)) return std::move(*error);
  if (!has_own_secret(options) && fallback != nullptr) {
    if (auto error = fallback->update(settings.keys)) {
      error->text += ". The nodes keep their secret there: remove it, or set cluster_secret_file";
      return std::move(*error);
    }
  }
  settings.name = options.name;
  settings.listen = *listen->endpoint;
  if (!options.spare_listen.empty()) {
    const auto spare = net::parse_host_and_port(options.spare_listen);
    if (!spare) return spare.error();
    settings.predecessor = std::exchange(settings.listen, *spare->endpoint);
  }
  settings.advertise = options.advertise;
  settings.label = options.label;
  for (const std::string& seed : options.join) {
    settings.join.push_back(*discovery::parse_seed_source(seed));
    // A missing file may still appear. With one in UTF-16 the node would never find its seeds.
    const auto* file = std::get_if<discovery::seed_file>(&settings.join.back().location);
    if (file == nullptr) continue;
    if (const auto text = read_plain_file(file->path); !text && text.error().is_utf16)
      return setup_error{text.error().text};
  }
  settings.state_dir = options.state_dir;
  // `gossamer cluster` gives each of its nodes a folder, and names the first one for all. The
  // scripts of deploy/cluster name a folder too.
  const char* const shared_folder = ::secure_getenv("GOSSAMER_INTERNAL_HOST_DIR");
  settings.host_dir = !options.host_dir.empty()  ? options.host_dir
                      : shared_folder != nullptr ? shared_folder
                                                 : options.state_dir;
  settings.all_sides_serve = options.all_sides_serve;
  settings.timing = timing_of(options.profile);
  settings.lane_dead = options.lane_dead;
  settings.join_time = options.join_time;
  settings.members_min = options.members_min;
  settings.zone = options.zone;
  settings.host = options.machine;
  settings.link = link_settings_of(options);
  settings.filters_by_room = options.filter_by_room;
  return settings;
}

net::checked<std::string> key_in_use(const cluster_options& options) {
  user_secret fallback;
  const auto settings = settings_of(options, &fallback);
  if (!settings) return settings.error();
  const auto ids = links::link_keys(settings->label, settings->keys).ids();
  return {boost::system::in_place_value, links::text_of(std::span(ids).first(1))};
}

}  // namespace gossamer::detail
