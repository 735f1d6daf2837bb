// The gossamer program: a Socket.IO server that runs the demo chat (chat/) or serves an HTTP
// backend (backend/), and the commands that operate it.
//
//     gossamer [options]                  serves
//     gossamer cluster [options]          serves with several nodes, see cluster_command.hpp
//     gossamer members, rooms, ...        asks a node of this machine, see node_commands.hpp
//     gossamer emit                       sends an event, see emit_command.hpp
//     gossamer init, key, token, trace    see the headers with these names
//     gossamer compat-check               looks at a Node project, see compat_check.hpp
//     gossamer doctor                     looks at the limits of the machine, see doctor.hpp
//     gossamer bridge ...                 is the child of a Node application, see child.hpp
//
// Exit codes: 0 after SIGTERM or SIGINT, 1 if the server cannot start or a command cannot write its
// output, 2 if the configuration is wrong, 3 if the stop has lost the last copy of some state, and
// 70 as the option cluster_exit_when_unwell says.
#include "actors/recovery/recovery.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/cluster/terms.hpp"
#include "gateway/http/socket_address.hpp"
#include "gateway/program/backend/application.hpp"
#include "gateway/program/chat/chat_app.hpp"
#include "gateway/program/chat/page_check.hpp"
#include "gateway/program/cli/bench_command.hpp"
#include "gateway/program/cli/cluster_command.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/program/cli/compat_check.hpp"
#include "gateway/program/cli/doctor.hpp"
#include "gateway/program/cli/doctor_config.hpp"
#include "gateway/program/cli/emit_command.hpp"
#include "gateway/program/cli/init_command.hpp"
#include "gateway/program/cli/key_command.hpp"
#include "gateway/program/cli/node_commands.hpp"
#include "gateway/program/cli/token_command.hpp"
#include "gateway/program/cli/trace_command.hpp"
#include "gateway/program/config/config.hpp"
#include "gateway/program/config/program_log.hpp"
#include "gateway/program/config/secret_files.hpp"
#include "gateway/program/config/state_folder.hpp"
#include "gateway/program/npm_child/child.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "gateway/program/supervisor/program_check.hpp"
#include "gateway/server/environment.hpp"
#include "gateway/server/launched.hpp"
#include "gateway/server/program_server.hpp"
#include "gateway/server/readiness.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/server.hpp"
#include "gossamer/store.hpp"
#include "runtime/lanes/cgroup.hpp"
#include "runtime/store/database.hpp"
#include "runtime/sync/line_output.hpp"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fmt/format.h>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

namespace {

namespace cli = gossamer::cli;
namespace config = gossamer::config;

constexpr int cannot_start = 1;
constexpr int bad_configuration = 2;
constexpr int lost_copies = 3;

// Beside `*`, the named origins stay trusted with the credentials of their visitors.
gossamer::http::origin_policy policy_for(const std::vector<std::string>& origins) {
  using gossamer::http::origin_policy;
  if (!std::ranges::contains(origins, "*")) return origin_policy::list(origins);
  if (origins.size() == 1) return origin_policy::any();
  return origin_policy::decided_by([origins](std::string_view origin) {
    const bool is_named = std::ranges::any_of(origins, [origin](const std::string& name) {
      return gossamer::equal_ignoring_case(name, origin);
    });
    return is_named ? origin_policy::fixed(std::string(origin)) : origin_policy::any();
  });
}

gossamer::options server_options(const config::settings& settings, const gossamer::logger& log) {
  auto options = settings.server;
  options.log = log;
  if (options.cluster.control_dir.empty()) options.cluster.control_dir = cli::control_folder();
  if (!settings.connection_state_recovery) options.connection_state_recovery.reset();
  if (!settings.per_message_deflate) options.per_message_deflate.reset();
  if (!settings.http_compression) options.http_compression.reset();
  if (!settings.cookie) options.cookie.reset();
  if (settings.parser == "msgpack") options.parser = gossamer::msgpack_parser();
  if (!settings.cors_origins.empty()) {
    gossamer::http::cors_options cors;
    cors.origin = policy_for(settings.cors_origins);
    cors.credentials = settings.cors_credentials;
    options.cors = cors;
  }
  if (settings.app == "backend") gossamer::backend::prepare(options);
  return options;
}

gossamer::listen_options listen_options(const config::settings& settings,
                                        const config::address& address) {
  gossamer::listen_options listener{address.host, address.port};
  if (!settings.unix_mode.empty()) {
    listener.unix_mode = static_cast<unsigned>(std::stoul(settings.unix_mode, nullptr, 8));
  }
  if (!settings.tls_cert.empty()) listener.tls = {{{{settings.tls_cert, settings.tls_key}}, ""}};
  return listener;
}

// Returns the URL at which a browser on this machine reaches the server.
std::string url_of(const config::settings& settings, const config::address& address,
                   const gossamer::bound_address& bound) {
  if (address.host.starts_with("unix:")) return address.host;
  auto host = bound.host;
  if (host == "0.0.0.0" || host == "::") host = "127.0.0.1";
  if (host.contains(':')) host = "[" + host + "]";
  return fmt::format("{}://{}:{}", settings.tls_cert.empty() ? "http" : "https", host, bound.port);
}

int fail(int code, const std::string& message) {
  gossamer::line_output::standard_error().write(fmt::format("gossamer: {}\n", message));
  config::flush_log();
  return code;
}

// Opens the operators' port, and returns a problem if that must stop the program. Another program
// may already use the default address, so only a configured address must be free.
std::optional<std::string> listen_ops(const config::effective_settings& effective,
                                      gossamer::server& io, const gossamer::logger& log) {
  const auto& settings = effective.values();
  if (settings.ops_listen.empty()) return std::nullopt;
  const auto address = *config::read_address(settings.ops_listen);
  const auto bound = io.listen_ops({address.host, address.port});
  if (bound) return std::nullopt;
  auto problem = fmt::format("cannot listen on {} for operators: {}", settings.ops_listen,
                             bound.error().message());
  if (effective.is_given("ops_listen")) return problem;
  log.warn("{}", problem);
  return std::nullopt;
}

std::atomic<bool> has_other_store{false};

std::shared_ptr<gossamer::detail::database> store_of(const config::settings& settings) {
  if (!settings.has_store()) return nullptr;
  auto store = gossamer::open_store([settings] { return config::store_url_of(settings); });
  store->on_other_store = [] {
    has_other_store = true;
    ::kill(::getpid(), SIGTERM);
  };
  return store;
}

void serve_web_files(const std::string& folder, gossamer::server& io, const gossamer::logger& log) {
  const auto files = io.serve_directory("/", folder);
  if (!files) throw std::invalid_argument("web_dir " + folder + ": " + files.error().message());
  log.info("web files={} dir={}", *files, folder);
}

void serve_admin_ui(const config::settings& settings, gossamer::server& io,
                    const std::optional<gossamer::backend::application>& backend,
                    const gossamer::logger& log) {
  gossamer::admin_ui_options options = settings.admin_ui;
  options.password = config::admin_password_of(settings);
  if (options.password.empty() &&
      (options.write || options.events_max != 0 || !settings.admin_ui_listen.empty()))
    log.warn("the Admin UI is off, because admin_ui_password is not set");
  if (options.password.empty()) return;
  if (const auto address = config::read_address(settings.admin_ui_listen))
    options.listen = listen_options(settings, *address);
  if (!options.listen && settings.ops_listen.empty())
    throw std::invalid_argument(
        "admin_ui_password: the Admin UI needs ops_listen or admin_ui_listen");
  if (backend) options.execute = backend->admin_commands();
  if (options.listen && options.listen->port != 0 &&
      settings.admin_ui_listen == settings.ops_listen)
    options.listen.reset();
  io.serve_admin_ui(options);
  log.info("admin ui at {}/admin/ write={}",
           options.listen ? settings.admin_ui_listen : settings.ops_listen, options.write);
}

void warn_of_ignored_address(const config::effective_settings& effective, int passed_fd,
                             const gossamer::logger& log) {
  const auto& settings = effective.values();
  const auto bound = gossamer::http::bound_endpoint(passed_fd);
  const bool other_port =
      effective.is_given("port") && settings.port != 0 && settings.port != bound.port;
  const bool other_host = effective.is_given("host") && settings.host != bound.address;
  if (!other_port && !other_host) return;
  log.warn(
      "port and host are ignored: systemd or `gossamer cluster` has passed a socket at {} port {}",
      bound.address, bound.port);
}

// Exits without destructors. A handler that still runs may use what the end of `main` would
// destroy.
[[noreturn]] void leave_at_once(int exit_code) {
  config::flush_log();
  std::fflush(nullptr);
  std::_Exit(exit_code);
}

// A passed socket takes the place of `host` and `port`. The addresses of `listen` are served too.
std::vector<config::address> client_addresses(const config::settings& settings,
                                              std::optional<int> passed_fd) {
  auto addresses = config::addresses(settings);
  if (!passed_fd) return addresses;
  addresses.resize(settings.listen.size());
  const auto bound = gossamer::http::bound_endpoint(*passed_fd);
  addresses.insert(addresses.begin(), {bound.address, bound.port});
  return addresses;
}

config::node_start start_of(const cli::command_line& line, const gossamer::options& options,
                            std::optional<int> passed_fd) {
  return {client_addresses(line.config.values(), passed_fd).front(), line.file,
          passed_fd ? options.cluster.control_dir : ""};
}

gossamer::backend::server_facts backend_facts(
    const config::settings& settings, const gossamer::options& options,
    const std::string& state_folder,
    const std::shared_ptr<const gossamer::detail::cluster_side>& cluster) {
  return {.body_bytes_max = options.max_http_buffer_size,
          .log = options.log,
          .state_folder = state_folder,
          .allows_eio3 = options.allow_eio3,
          .has_recovery = settings.connection_state_recovery,
          .has_default_parser = options.parser == nullptr,
          .has_store = options.store != nullptr,
          .is_fenced = [cluster] { return cluster->is_fenced(); },
          .find_unfenced = [cluster](auto done) { cluster->find_unfenced(std::move(done)); }};
}

// Neither a balancer nor a rolling restart may rely on a node that lacks the issuer's keys.
void wait_for_keys(gossamer::detail::program_server& io,
                   const gossamer::backend::application& backend) {
  io.inside().ready->wait_at_start([has_keys = backend.key_check()](bool) {
    if (has_keys()) return std::string();
    return std::string(gossamer::detail::readiness::admission_reason) +
           ": the keys of auth_jwks are not loaded";
  });
}

void guard_chat(gossamer::options& options, const config::settings& settings,
                const std::vector<config::address>& addresses) {
  std::vector<std::string> hosts(addresses.size());
  std::ranges::transform(addresses, hosts.begin(), &config::address::host);
  chat::refuse_other_pages(options, hosts, settings.cors_origins);
}

// The nodes of a supervisor and the workers of a Node application share their configuration, so
// only one of those processes names its removed options.
void name_removed_options(const config::effective_settings& effective, bool has_siblings) {
  const std::string notice = effective.removal_notice();
  if (notice.empty()) return;
  if (has_siblings) {
    std::string folder = effective.values().server.cluster.control_dir;
    if (folder.empty()) folder = cli::control_folder();
    static gossamer::supervisor::reservations notices(folder);
    if (!notices.take_notice(notice)) return;
  }
  gossamer::line_output::standard_error().try_write(fmt::format("gossamer: {}\n", notice));
}

gossamer::backend::settings fitted(gossamer::backend::settings backend) {
  backend.hook_queue_bytes_max = gossamer::fitted_to_memory(
      backend.hook_queue_bytes_max, gossamer::backend::settings().hook_queue_bytes_max, 16);
  return backend;
}

// Full recovery is no default, because its offsets break the handlers of other clients than
// JavaScript's. Without a cluster, no node could take the sessions of a node that stops.
bool recovers_only_stops(const config::settings& settings) {
  return settings.app == "backend" && !settings.connection_state_recovery &&
         !settings.server.cluster.listen.empty();
}

void open_folders(gossamer::cluster_options& cluster, const config::settings& settings) {
  // A failure is ignored here, because the server logs each file that it cannot save in the folder.
  if (std::error_code ignored; !cluster.state_dir.empty())
    std::filesystem::create_directories(cluster.state_dir, ignored);
  cluster.host_dir = config::host_folder(settings);
}

int serve(const cli::command_line& line, const gossamer::logger& log,
          const gossamer::stop_signals& signals) {
  const auto& effective = line.config;
  const auto& settings = effective.values();
  gossamer::detail::raise_fd_limit(log);
  auto options = server_options(settings, log);
  open_folders(options.cluster, settings);
  options.store = store_of(settings);
  std::optional<int> passed_fd;  // A listening socket from systemd or `gossamer cluster`.
  gossamer::detail::take_over(options.notify, passed_fd);
  const auto addresses = client_addresses(settings, passed_fd);
  if (settings.app == "chat") guard_chat(options, settings, addresses);
  const bool recovers_stops = recovers_only_stops(settings);
  if (recovers_stops) options.connection_state_recovery = settings.server.connection_state_recovery;
  gossamer::detail::program_server io(options);
  if (recovers_stops) io.sockets().ref().core->server().recovering->is_for_stops_only = true;
  if (!passed_fd) io.inside().cluster->let_counts_wait();  // Only a shared port needs them soon.
  std::optional<chat::chat_app> chat;
  std::optional<gossamer::backend::application> backend;
  std::jthread mark_keeper;
  if (settings.app == "backend") {
    const config::node_start start = start_of(line, options, passed_fd);
    const std::string folder = config::open_state_folder(settings, start, log);
    mark_keeper = config::keep_marks(settings, start, folder);
    const auto cluster = io.inside().cluster->shared_from_this();
    backend.emplace(io, fitted(settings.backend),
                    backend_facts(settings, options, folder, cluster));
    cluster->fence(backend->client_closer());
    wait_for_keys(io, *backend);
  } else {
    chat.emplace(io);
  }
  if (!settings.web_dir.empty()) serve_web_files(settings.web_dir, io, log);
  serve_admin_ui(settings, io, backend, log);
  if (const auto error = listen_ops(effective, io, log)) return fail(cannot_start, *error);
  if (const auto joined = io.cluster().join(); !joined) {  // The log has the details.
    return fail(cannot_start, "cannot take part in the cluster: " + joined.error().message());
  }
  std::string listening;
  if (passed_fd) warn_of_ignored_address(effective, *passed_fd, log);
  for (const auto& address : addresses) {
    auto listener = listen_options(settings, address);
    listener.fd = std::exchange(passed_fd, std::nullopt);
    const auto bound = io.listen(listener);
    if (!bound) {
      return fail(cannot_start, fmt::format("cannot listen on {} port {}: {}", address.host,
                                            address.port, bound.error().message()));
    }
    listening += fmt::format("listening {}\n", url_of(settings, address, *bound));
  }
  gossamer::line_output::standard_output().write_through(listening);
  signals.wait();
  const auto stopped = io.stop();
  mark_keeper = {};
  if (backend) backend->finish();
  log.info("stopped clean={}", stopped.clean);
  if (has_other_store) leave_at_once(bad_configuration);
  if (!stopped.clean) leave_at_once(stopped.lost.empty() ? 0 : lost_copies);
  return 0;
}

/// See program_check.hpp. deploy/cluster/agent.sh compares the key with those of running nodes.
int check(const config::settings& settings) {
  for (const cli::finding& result : cli::examine_files(settings)) {
    if (result.prevents_start) return fail(bad_configuration, result.text + ": " + result.cure);
  }
  if (settings.server.cluster.listen.empty()) return 0;
  const auto key = gossamer::detail::key_in_use(settings.server.cluster);
  if (!key) return fail(bad_configuration, key.error().text);
  fmt::print("# the key in use: {}\n", *key);
  return 0;
}

int run(int argc, char** argv) {
  if (const auto exit_code = cli::run_cluster_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_bench_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_doctor(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_compat_check(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_emit_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_init_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_key_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_token_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_trace_command(argc, argv)) return *exit_code;
  if (const auto exit_code = cli::run_node_command(argc, argv)) return *exit_code;
  std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto child = gossamer::npm_child::take_arguments(arguments);
  const auto line = cli::read_command_line(arguments);
  if (line.exit_code) return *line.exit_code;
  if (line.print_config) {
    fmt::print("{}", line.config.print());
    const bool checks =
        gossamer::detail::environment_value(gossamer::supervisor::check_variable).has_value();
    if (!checks) name_removed_options(line.config, /*has_siblings=*/false);
    return checks ? check(line.config.values()) : 0;
  }
  const auto& settings = line.config.values();
  std::optional<gossamer::stop_signals> signals;
  if (!child) signals.emplace();
  // SIGHUP comes from a terminal that has closed, or is meant for `gossamer cluster`.
  (void)std::signal(SIGHUP, SIG_IGN);
  (void)std::signal(SIGPIPE, SIG_IGN);  // Libraries write to stderr by themselves.
  (void)std::signal(SIGXFSZ, SIG_IGN);  // A limit on the size of files counts as a full disk.
  const gossamer::logger log(
      *config::read_level(settings.log_level),
      config::stderr_log(settings.log_format == "json" ? config::log_format::json
                                                       : config::log_format::text));
  // The log must say why a node exits when a lane is blocked.
  std::at_quick_exit(config::flush_log);
  name_removed_options(line.config, child || gossamer::detail::environment_value("LISTEN_FDS"));
  if (child) gossamer::npm_child::serve(*child, server_options(settings, log), settings.ops_listen);
  const int code = serve(line, log, *signals);
  config::flush_log();
  return code;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    const int code = run(argc, argv);
    if (code != 0 || (std::fflush(stdout) == 0 && std::ferror(stdout) == 0)) return code;
    return fail(cannot_start, "cannot write to the standard output");
  } catch (const std::invalid_argument& error) {
    return fail(bad_configuration, error.what());
  } catch (const std::exception& error) {
    return fail(cannot_start, error.what());
  }
}
