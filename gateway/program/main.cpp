// The gossamer program: a Socket.IO server with the chat of examples/chat, or
// gateway/program/backend.
//
//     gossamer [options]                  serves
//     gossamer cluster [options]          serves with several nodes, see cluster_command.hpp
//     gossamer members, rooms, ...        asks a node of this machine, see node_commands.hpp
//     gossamer emit                       sends an event, see emit_command.hpp
//     gossamer init, token, trace         see the headers with these names
//     gossamer compat-check               looks at a Node project, see compat_check.hpp
//     gossamer doctor                     looks at the limits of the machine, see doctor.hpp
//     gossamer bridge ...                 is the child of a Node application, see child.hpp
//
// Exit codes: 0 after SIGTERM or SIGINT, 1 if it cannot start, 2 if its configuration is wrong, 70
// as the option cluster_exit_when_unwell says.
#include "gateway/http/socket_address.hpp"
#include "gateway/program/backend/application.hpp"
#include "gateway/program/chat/chat_app.hpp"
#include "gateway/program/cli/bench_command.hpp"
#include "gateway/program/cli/cluster_command.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/program/cli/compat_check.hpp"
#include "gateway/program/cli/doctor.hpp"
#include "gateway/program/cli/emit_command.hpp"
#include "gateway/program/cli/init_command.hpp"
#include "gateway/program/cli/node_commands.hpp"
#include "gateway/program/cli/token_command.hpp"
#include "gateway/program/cli/trace_command.hpp"
#include "gateway/program/config/config.hpp"
#include "gateway/program/config/program_log.hpp"
#include "gateway/program/config/secret_files.hpp"
#include "gateway/program/npm_child/child.hpp"
#include "gateway/server/environment.hpp"
#include "gateway/server/launched.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/server.hpp"
#include "gossamer/store.hpp"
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
#include <unistd.h>
#include <vector>

namespace {

/// systemd separates several folders by colons.
std::string state_folder() {
  const std::string all = gossamer::detail::environment_value("STATE_DIRECTORY").value_or("");
  return all.substr(0, all.find(':'));
}

namespace cli = gossamer::cli;
namespace config = gossamer::config;

constexpr int cannot_start = 1;
constexpr int bad_configuration = 2;
constexpr int lost_copies = 3;

gossamer::options server_options(const config::settings& from, const gossamer::logger& log) {
  auto how = from.server;
  how.log = log;
  if (how.cluster.control_dir.empty()) how.cluster.control_dir = cli::control_folder();
  if (!from.connection_state_recovery) how.connection_state_recovery.reset();
  if (!from.per_message_deflate) how.per_message_deflate.reset();
  if (!from.http_compression) how.http_compression.reset();
  if (!from.cookie) how.cookie.reset();
  if (from.parser == "msgpack") how.parser = gossamer::msgpack_parser();
  if (!from.cors_origins.empty()) {
    gossamer::http::cors_options cors;
    const auto& all = from.cors_origins;
    const bool any = std::find(all.begin(), all.end(), "*") != all.end();
    cors.origin = any ? gossamer::http::origin_policy::any()
                      : gossamer::http::origin_policy::list(from.cors_origins);
    cors.credentials = from.cors_credentials;
    how.cors = cors;
  }
  if (from.app == "backend") gossamer::backend::prepare(how);
  return how;
}

gossamer::listen_options listen_options(const config::settings& from, const config::address& at) {
  gossamer::listen_options where{at.host, at.port};
  if (!from.unix_mode.empty()) {
    where.unix_mode = static_cast<unsigned>(std::stoul(from.unix_mode, nullptr, 8));
  }
  if (!from.tls_cert.empty()) where.tls = {{{{from.tls_cert, from.tls_key}}, ""}};
  return where;
}

// The URL for a browser on this machine.
std::string url_of(const config::settings& from, const config::address& at,
                   const gossamer::bound_address& bound) {
  if (at.host.starts_with("unix:")) return at.host;
  auto host = bound.host;
  if (host == "0.0.0.0" || host == "::") host = "127.0.0.1";
  if (host.find(':') != std::string::npos) host = "[" + host + "]";
  return fmt::format("{}://{}:{}", from.tls_cert.empty() ? "http" : "https", host, bound.port);
}

int fail(int code, const std::string& what) {
  gossamer::line_output::standard_error().write(fmt::format("gossamer: {}\n", what));
  config::flush_log();
  return code;
}

// Another program may already use the default address. Only a configured address must be free.
std::optional<std::string> listen_ops(const config::effective_settings& effective,
                                      gossamer::server& io, const gossamer::logger& log) {
  const auto& from = effective.values();
  if (from.ops_listen.empty()) return std::nullopt;
  const auto at = *config::read_address(from.ops_listen);
  const auto bound = io.listen_ops({at.host, at.port});
  if (bound) return std::nullopt;
  const auto why = fmt::format("cannot listen on {} for operators: {}", from.ops_listen,
                               bound.error().message());
  if (effective.is_given("ops_listen")) return why;
  log.warn("{}", why);
  return std::nullopt;
}

std::atomic<bool> has_other_store{false};

std::shared_ptr<gossamer::detail::database> store_of(const config::settings& from) {
  if (!from.has_store()) return nullptr;
  auto opened = gossamer::open_store([from] { return config::store_url_of(from); });
  opened->on_other_store = [] {
    has_other_store = true;
    ::kill(::getpid(), SIGTERM);
  };
  return opened;
}

void serve_admin_ui(const config::settings& from, gossamer::server& io,
                    const std::optional<gossamer::backend::application>& backend,
                    const gossamer::logger& log) {
  gossamer::admin_ui_options how = from.admin_ui;
  how.password = config::admin_password_of(from);
  if (how.password.empty() && (how.write || how.events_max != 0 || !from.admin_ui_listen.empty()))
    log.warn("the Admin UI is off, because admin_ui_password is not set");
  if (how.password.empty()) return;
  if (const auto at = config::read_address(from.admin_ui_listen))
    how.listen = listen_options(from, *at);
  if (!how.listen && from.ops_listen.empty())
    throw std::invalid_argument(
        "admin_ui_password: the Admin UI needs ops_listen or admin_ui_listen");
  if (backend) how.execute = backend->admin_commands();
  if (how.listen && how.listen->port != 0 && from.admin_ui_listen == from.ops_listen)
    how.listen.reset();
  io.serve_admin_ui(how);
  log.info("admin ui at {}/admin/ write={}", how.listen ? from.admin_ui_listen : from.ops_listen,
           how.write);
}

void warn_of_ignored_address(const config::effective_settings& effective, int passed,
                             const gossamer::logger& log) {
  const auto& from = effective.values();
  const auto bound = gossamer::http::bound_endpoint(passed);
  const bool other_port = effective.is_given("port") && from.port != 0 && from.port != bound.port;
  const bool other_host = effective.is_given("host") && from.host != bound.address;
  if (!other_port && !other_host) return;
  log.warn(
      "port and host are ignored: systemd or `gossamer cluster` has passed a socket at {} port {}",
      bound.address, bound.port);
}

// A handler that still runs may use what the end of `main` would destroy.
[[noreturn]] void leave_at_once(int exit_code) {
  config::flush_log();
  std::fflush(nullptr);
  std::_Exit(exit_code);
}

int serve(const config::effective_settings& effective, const gossamer::logger& log,
          const gossamer::stop_signals& signals) {
  const auto& from = effective.values();
  gossamer::detail::raise_fd_limit(log);
  auto how = server_options(from, log);
  // Whatever cannot be saved there is logged later.
  if (std::error_code ignored; !how.cluster.state_dir.empty())
    std::filesystem::create_directories(how.cluster.state_dir, ignored);
  how.store = store_of(from);
  std::optional<int> passed;  // a socket from systemd or `gossamer cluster`
  gossamer::detail::take_over(how.notify, passed);
  gossamer::server io(how);
  std::optional<chat::chat_app> chat;
  std::optional<gossamer::backend::application> backend;
  if (from.app == "backend") {
    backend.emplace(io, from.backend,
                    gossamer::backend::server_facts{how.max_http_buffer_size, from.cors_origins,
                                                    log, state_folder(), how.allow_eio3});
  } else {
    chat.emplace(io);
  }
  if (!from.web_dir.empty()) {
    const auto files = io.serve_directory("/", from.web_dir);
    if (!files) {
      return fail(bad_configuration, "web_dir " + from.web_dir + ": " + files.error().message());
    }
    log.info("web files={} dir={}", *files, from.web_dir);
  }
  serve_admin_ui(from, io, backend, log);
  if (const auto failed = listen_ops(effective, io, log)) return fail(cannot_start, *failed);
  if (const auto joined = io.cluster().join(); !joined) {  // the log has the details
    return fail(cannot_start, "cannot take part in the cluster: " + joined.error().message());
  }
  std::string listening;
  auto addresses = config::addresses(from);
  // It takes the place of host and port. What `listen` names is served as well.
  if (passed) warn_of_ignored_address(effective, *passed, log);
  if (passed) addresses.resize(from.listen.size());
  if (passed) addresses.insert(addresses.begin(), {"the socket that was passed", 0});
  for (const auto& at : addresses) {
    auto where = listen_options(from, at);
    where.fd = std::exchange(passed, std::nullopt);
    const auto bound = io.listen(where);
    if (!bound) {
      return fail(cannot_start, fmt::format("cannot listen on {} port {}: {}", at.host, at.port,
                                            bound.error().message()));
    }
    listening += fmt::format("listening {}\n", url_of(from, at, *bound));
  }
  gossamer::line_output::standard_output().write_through(listening);
  signals.wait();
  const auto stopped = io.stop();
  if (backend) backend->finish();
  log.info("stopped clean={}", stopped.clean);
  if (has_other_store) leave_at_once(bad_configuration);
  if (!stopped.clean) leave_at_once(stopped.lost.empty() ? 0 : lost_copies);
  return 0;
}

int run(int argc, char** argv) {
  if (const auto done = cli::run_cluster_command(argc, argv)) return *done;
  if (const auto done = cli::run_bench_command(argc, argv)) return *done;
  if (const auto done = cli::run_doctor(argc, argv)) return *done;
  if (const auto done = cli::run_compat_check(argc, argv)) return *done;
  if (const auto done = cli::run_emit_command(argc, argv)) return *done;
  if (const auto done = cli::run_init_command(argc, argv)) return *done;
  if (const auto done = cli::run_token_command(argc, argv)) return *done;
  if (const auto done = cli::run_trace_command(argc, argv)) return *done;
  if (const auto done = cli::run_node_command(argc, argv)) return *done;
  std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto child = gossamer::npm_child::take_arguments(arguments);
  const auto line = cli::read_command_line(arguments);
  if (line.exit_code) return *line.exit_code;
  if (line.print_config) {
    fmt::print("{}", line.config.print());
    return 0;
  }
  const auto& from = line.config.values();
  std::optional<gossamer::stop_signals> signals;
  if (!child) signals.emplace();
  (void)std::signal(SIGHUP, SIG_IGN);   // a terminal has closed, or `gossamer cluster` is meant
  (void)std::signal(SIGPIPE, SIG_IGN);  // Libraries write to stderr by themselves.
  const gossamer::logger log(
      *config::read_level(from.log_level),
      config::stderr_log(from.log_format == "json" ? config::log_format::json
                                                   : config::log_format::text));
  std::at_quick_exit(config::flush_log);  // so that the log says why a node exits when unwell
  if (child) gossamer::npm_child::serve(*child, server_options(from, log), from.ops_listen);
  const int code = serve(line.config, log, *signals);
  config::flush_log();
  return code;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    return run(argc, argv);
  } catch (const std::invalid_argument& wrong) {
    return fail(bad_configuration, wrong.what());
  } catch (const std::exception& failed) {
    return fail(cannot_start, failed.what());
  }
}
