// `gossamer doctor --config` loads each file that a configuration names, and finds settings that
// are unsafe in production.
#include "gateway/program/cli/doctor_config.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/http/tls.hpp"
#include "gateway/outbound/url.hpp"
#include "gateway/program/config/secret_files.hpp"
#include "gateway/program/config/state_folder.hpp"
#include "gateway/store/postgresql_url.hpp"
#include "gateway/store/sql_connector.hpp"
#include "gossamer/tokens.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/redis/tls_client_openssl.hpp"
#include "runtime/redis/url.hpp"
#include "runtime/revocation/replica_codec.hpp"

#include <filesystem>
#include <fmt/format.h>
#include <functional>
#include <set>
#include <system_error>
#include <unistd.h>

namespace gossamer::cli {
namespace {

// The bytes that a packet adds to a whisper (an event from client to client): the packet's type,
// its ack id and the name of the event.
constexpr std::size_t whisper_framing_bytes = 64;

using file_loader = std::function<void(const std::string& path)>;

struct file_checks {
  std::vector<finding> findings;

  void load(std::string_view option, const std::string& path, const file_loader& loader) {
    if (path.empty()) return;
    const std::string name = fmt::format("{} {}", option, path);
    try {
      loader(path);
      findings.push_back({/*good=*/true, name + " is usable", {}});
    } catch (const std::exception& error) {
      std::string_view problem = error.what();
      if (problem.starts_with(name + ": ")) problem.remove_prefix(name.size() + 2);
      // A node starts without its seeds, and without a folder to write to.
      const bool prevents_start = option != "cluster_join" && option != "cluster_state_dir";
      findings.push_back(
          {/*good=*/false, name + " is not usable", std::string(problem), prevents_start});
    }
  }
};

void require_access(const std::filesystem::path& path, int mode) {
  if (::access(path.c_str(), mode) != 0)
    throw std::system_error(errno, std::generic_category(), path);
}

void load_state_dir(const std::string& folder) {
  auto existing = std::filesystem::absolute(folder);
  while (!std::filesystem::exists(existing)) existing = existing.parent_path();
  require_access(existing / ".", W_OK);
  for (const auto& kind : {revocation::user_list, revocation::room_list}) {
    const std::string file = folder + "/" + kind.name;
    if (!std::filesystem::exists(file)) continue;
    const auto content = read_small_file(file, std::size_t{512} << 20U);
    if (!content || !revocation::decode_file(*content))
      throw std::runtime_error(file + " is unreadable, damaged or of a later release");
  }
}

void load_backend_files(const backend::settings& config, file_checks& files) {
  using backend::settings;
  for (const auto& entry : {std::pair("auth_secret_file", &settings::auth_secret_file),
                            {"hook_secret_file", &settings::hook_secret_file},
                            {"hook_static_headers_file", &settings::hook_static_headers_file},
                            {"api_key_file", &settings::api_key_file}}) {
    files.load(entry.first, config.*entry.second, [&entry](const std::string& path) {
      settings single_option;
      single_option.*entry.second = path;
      (void)backend::load_secrets(single_option);
    });
  }
  if (!outbound::is_url(config.auth_jwks))
    files.load("auth_jwks", config.auth_jwks,
               [&config](const auto&) { const token_checker loaded(config.token_rules({}, {})); });
}

void load_cluster_files(const cluster_options& options, file_checks& files) {
  const auto load_secret = [](const std::string& path) {
    if (const auto secret = detail::read_secret(path); !secret)
      throw std::runtime_error(secret.error().text);
  };
  files.load("cluster_secret_file", options.secret_file, load_secret);
  for (const std::string& key_file : options.key_files)
    files.load("cluster_key_files", key_file, load_secret);
  for (const std::string& seed : options.join) {
    const auto source = *discovery::parse_seed_source(seed);
    if (const auto* file = std::get_if<discovery::seed_file>(&source.location))
      files.load("cluster_join", file->path, [](const std::string& path) {
        if (const auto seeds = discovery::read_seeds(read_text_file(path)); !seeds.fault.empty())
          throw std::runtime_error(seeds.fault);
      });
    if (const auto* program = std::get_if<discovery::seed_program>(&source.location))
      files.load("cluster_join", program->arguments.front(),
                 [](const std::string& path) { require_access(path, X_OK); });
  }
}

void add_store_warnings(const storage::sql_connector& connector, std::vector<finding>& findings) {
  for (const std::string& warning : connector.warnings())
    findings.push_back({/*good=*/false, "the store is not safe", warning});
}

void examine_postgresql(const std::string& url, std::vector<finding>& findings) try {
  const auto connector = storage::connector_for([url] { return url; });
  findings.push_back({/*good=*/true,
                      fmt::format("store is usable: {} admits the role, which has all rights",
                                  connector->examine()),
                      {}});
  add_store_warnings(*connector, findings);
} catch (const std::exception& error) {
  findings.push_back(
      {/*good=*/false, "store is not usable", error.what(), /*prevents_start=*/true});
}

void load_store_files(const config::settings& config, file_checks& files) {
  constexpr std::string_view sqlite = "sqlite:";
  std::string url = config.store;
  files.load("store_file", config.store_file, [&](const auto&) {
    url = config::store_url_of(config);
    if (const auto problem = config::effective_settings().apply({{"store", {url}, "its content"}}))
      throw std::runtime_error(problem->text);
  });
  if (storage::is_postgresql_url(url)) examine_postgresql(url, files.findings);
  if (!url.starts_with(sqlite)) return;
  files.load("store", url.substr(sqlite.size()), [&](const std::string& path) {
    namespace fs = std::filesystem;
    const auto connector = storage::connector_for([url] { return url; });
    const fs::path folder = fs::absolute(path).parent_path() / "";
    // The server creates its state folder, so a database in that folder needs no existing folder.
    const std::string& state = config.server.cluster.state_dir;
    if (state.empty() || folder.lexically_normal() != (fs::absolute(state) / "").lexically_normal())
      require_access(folder, W_OK);
    if (!fs::exists(path)) return;
    require_access(path, R_OK | W_OK);
    (void)connector->examine();
    add_store_warnings(*connector, files.findings);
  });
}

void judge(std::vector<finding>& findings, bool is_good, const char* good_text,
           const char* bad_text, std::string cure) {
  findings.push_back(
      {is_good, is_good ? good_text : bad_text, is_good ? std::string() : std::move(cure)});
}

/// Returns the number of addresses and names among the seeds, whatever their ports. It is 0 if a
/// seed, such as a file, can name several hosts.
std::size_t count_hosts(const std::vector<std::string>& seeds) {
  std::set<std::string> hosts;
  for (const std::string& seed : seeds) {
    const auto source = *discovery::parse_seed_source(seed);
    const auto* const name = std::get_if<discovery::dns_name>(&source.location);
    if (const auto* const endpoint = std::get_if<membership::address>(&source.location)) {
      hosts.insert(endpoint->ip_text());
    } else if (name != nullptr && !name->is_service) {
      hosts.insert(name->text);
    } else {
      return 0;
    }
  }
  return hosts.size();
}

void examine_cluster(const config::settings& config, std::size_t node_count,
                     std::vector<finding>& findings) {
  const cluster_options& options = config.server.cluster;
  if (node_count != 0 && options.members_min > node_count)
    findings.push_back({/*good=*/false, "cluster_members_min exceeds the number of nodes",
                        "no node would get ready: remove it"});
  if (!options.all_sides_serve && count_hosts(options.join) == 2)
    findings.push_back(cost_of_two_hosts());
  if (config.app == "backend" && options.on_gap == "notify")
    findings.push_back({/*good=*/false, "a node that has missed a removal keeps that client",
                        "remove cluster_on_gap"});
}

}  // namespace

std::vector<finding> examine_files(const config::settings& config) {
  file_checks files;
  load_backend_files(config.backend, files);
  load_cluster_files(config.server.cluster, files);
  const bool needs_folder = config.app == "backend" && !config.has_store();
  files.load("cluster_state_dir",
             needs_folder ? config::state_root(config) : config.server.cluster.state_dir,
             load_state_dir);
  load_store_files(config, files);
  files.load("admin_ui_password_file", config.admin_ui_password_file,
             [&config](const auto&) { (void)config::admin_password_of(config); });
  files.load("tls_cert", config.tls_cert, [&config](const auto&) {
    if (std::string problem;
        !http::make_tls_context({{{config.tls_cert, config.tls_key}}, ""}, &problem))
      throw std::runtime_error(problem);
  });
  if (auto address = redis::read_url(config.server.redis); address && address->tls) {
    if (!config.server.redis_ca_file.empty())
      address->files.authorities = config.server.redis_ca_file;
    files.load("redis", "with TLS",
               [&address](const auto&) { (void)redis::make_tls_context(*address); });
  }
  for (const auto& [option, folder] : {std::pair("web_dir", config.web_dir),
                                       {"client_dir", config.server.client_dir},
                                       {"admin_ui_dir", config.admin_ui.dir}}) {
    files.load(option, folder, [](const std::string& path) {
      if (const auto added = http::static_files().add_directory(path, "/"); !added)
        throw std::runtime_error(added.error().message());
    });
  }
  return std::move(files.findings);
}

std::vector<finding> examine_safety(const config::settings& config, std::size_t node_count) {
  std::vector<finding> findings;
  const backend::settings& app = config.backend;
  judge(findings, config.app == "backend", "it serves your backend",
        "it serves the demo chat to everybody", R"(set app = "backend")");
  if (config.app == "backend") {
    judge(findings, app.user_sockets_max != 0, "a user's sockets are limited",
          "one user can open any number of sockets", "set user_sockets_max");
    judge(findings,
          std::min({app.user_events_max, app.user_whispers_max, app.user_history_reads_max}) != 0,
          "a user's events are limited", "one user can send any number of events",
          "set user_events_max, user_whispers_max and user_history_reads_max above 0");
  }
  if (!app.whisper_rooms.empty())
    judge(findings,
          app.whisper_bytes_max + whisper_framing_bytes <= config.server.max_http_buffer_size,
          "the largest whisper fits into a message", "a large whisper disconnects its sender",
          fmt::format("set max_http_buffer_size at least {} above whisper_bytes_max",
                      whisper_framing_bytes));
  if (app.auth_anonymous)
    judge(findings, config.server.connections_per_address_max != 0, "guests are limited by address",
          "one guest can open any number of sockets", "set connections_per_address_max");
  if (config.cors_credentials)
    judge(findings, !std::ranges::contains(config.cors_origins, "*"),
          "only named origins may send cookies", "any page may send its visitor's cookies",
          "name your origins in cors_origins");
  if (node_count > 1 || !config.server.cluster.listen.empty())
    examine_cluster(config, node_count, findings);
  return findings;
}

}  // namespace gossamer::cli
