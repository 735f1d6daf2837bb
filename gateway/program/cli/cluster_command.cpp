// Prepares `gossamer cluster`: it reads the flags, opens the port that all nodes share, chooses
// their other ports and their secret, and then runs the supervisor, which starts and watches the
// nodes. Seeds are the addresses through which a node joins; nodes with different labels never
// join.
#include "gateway/program/cli/cluster_command.hpp"

#include "gateway/control/control_socket.hpp"
#include "gateway/http/socket_address.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/program/cli/node_commands.hpp"
#include "gateway/program/config/program_log.hpp"
#include "gateway/program/supervisor/held_files.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "gateway/program/supervisor/launch_settings.hpp"
#include "gateway/program/supervisor/screen.hpp"
#include "gateway/program/supervisor/supervisor.hpp"
#include "gateway/server/environment.hpp"
#include "gateway/server/launched.hpp"
#include "gossamer/http/peer_address.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/net/ip_socket.hpp"
#include "runtime/sync/line_output.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <netinet/in.h>
#include <string_view>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace gossamer::cli {
namespace {

using supervisor::launch_options;

constexpr int backlog = 4096;
constexpr std::uint16_t first_cluster_port = 7946;
constexpr std::uint16_t first_ops_port = 9464;
// A cluster claims the default name `node` by reserving this number, which is no real port.
constexpr std::uint16_t default_name = 0;

/// Returns the path that starts this program. The path stays valid if the file is replaced by a new
/// version. In the relocatable archive (the release that runs from any folder) it leads to the
/// archive's launcher, because this process may be running glibc's loader, and a new version may
/// need another glibc.
std::string own_path() {
  std::error_code ignored;
  const auto running = std::filesystem::read_symlink("/proc/self/exe", ignored);
  const auto archive = running.parent_path().parent_path();
  const auto loader = archive / "glibc/gossamer";
  const bool is_launched = running == loader || (running == archive / "libexec/gossamer" &&
                                                 std::filesystem::exists(loader, ignored));
  return is_launched ? archive / "bin/gossamer" : running;
}

/// Returns the nodes' command line. If no program follows `--`, the nodes run this program.
std::vector<std::string> program_in(std::vector<std::string> after_dashes) {
  if (after_dashes.empty() || after_dashes.front().starts_with('-')) {
    after_dashes.insert(after_dashes.begin(), own_path());
  }
  return after_dashes;
}

unique_fd open_port(const std::string& host, std::uint16_t port) {
  const auto name = fmt::format("{} port {}", host, port);
  const auto refuse = [&](const std::string& problem) {
    throw std::runtime_error(fmt::format("cannot listen on {}: {}", name, problem));
  };
  const auto addresses = http::addresses_of(host, port);
  if (!addresses || addresses->front().family() == AF_UNIX) {
    refuse("this is not an IP address or a known name");
  }
  auto address = addresses->front();
  unique_fd fd(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (const auto fallback = http::without_ipv6(address); !fd && fallback) {
    address = *fallback;
    fd = unique_fd(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  }
  const auto set = [&](int level, int option, int value) {
    (void)::setsockopt(fd.get(), level, option, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.family() == AF_INET6) set(IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (!fd || ::bind(fd.get(), address.get(), address.size) != 0 ||
      ::listen(fd.get(), backlog) != 0) {
    refuse(last_error().message());
  }
  return fd;
}

/// Opens /dev/null for a closed stdin, stdout or stderr. A socket would otherwise get that
/// descriptor's number, and the nodes would inherit the wrong file.
void open_standard_streams() {
  int fd = 0;
  while (fd >= 0 && fd <= STDERR_FILENO) fd = ::open("/dev/null", O_RDWR);
  if (fd > STDERR_FILENO) ::close(fd);
}

bool is_gossamer(const std::string& program) {
  std::error_code ignored;
  return program == "gossamer" || std::filesystem::equivalent(program, own_path(), ignored);
}

/// Returns the configuration that the nodes will read. A program other than gossamer reads only
/// environment variables, through gossamer::launched.
command_line configuration_of(const std::vector<std::string>& program) {
  if (is_gossamer(program.front()))
    return read_command_line(std::span(program).subspan(1), /*for_nodes=*/true);
  auto values = config::read_environment(detail::environment_value);
  std::erase_if(values, [](const config::given_value& entry) {
    return !supervisor::concerns_launcher(entry.key);
  });
  command_line line;
  if (const auto problem = line.config.apply(values)) throw std::runtime_error(problem->text);
  return line;
}

template <class T>
T value_of(config::checked<T> result) {
  if (const auto* problem = std::get_if<config::problem>(&result))
    throw std::runtime_error(problem->text);
  return std::get<T>(std::move(result));
}

void make_folders(const launch_options& options, const std::string& control) {
  if (const auto problem = control::make_private_folder(control)) {
    throw std::runtime_error(
        fmt::format("{}. The nodes need a folder for their control sockets: set --control-dir or "
                    "GOSSAMER_CLUSTER_CONTROL_DIR, for example to a tmpfs",
                    *problem));
  }
  for (std::size_t i = 1; i < options.nodes && !options.state_dir.empty(); ++i) {
    std::error_code ignored;  // A node reports by itself that it cannot write its folder.
    std::filesystem::create_directories(supervisor::state_dir_of(options, i), ignored);
  }
}

supervisor::node_ports choose_ports(const launch_options& options,
                                    supervisor::reservations& reserved_ports) {
  const auto ports_from = [&](const std::string& host, std::uint16_t chosen_port,
                              std::uint16_t usual_port) {
    return value_of(supervisor::free_ports(host, chosen_port != 0 ? chosen_port : usual_port,
                                           options.nodes, chosen_port != 0, &reserved_ports));
  };
  supervisor::node_ports ports{
      ports_from(options.cluster_host, options.cluster_port, first_cluster_port), {}};
  if (options.spare_port != 0) {
    (void)value_of(supervisor::free_ports(options.cluster_host, options.spare_port,
                                          2 * options.nodes, /*is_exact=*/true, &reserved_ports));
  }
  if (options.serves_ops)
    ports.ops = ports_from(options.ops_host, options.ops_port, first_ops_port);
  return ports;
}

/// Finds the address that the nodes will advertise at first. It makes their names unique.
void identify_host(launch_options& options) {
  const auto listen = net::parse_host_and_port(options.cluster_host);
  if (!listen || !listen->endpoint) {
    options.advertise = options.cluster_host;
    return;
  }
  std::vector<membership::address> seeds;
  for (const std::string& source : options.join) {
    if (const auto seed = discovery::parse_address(source)) seeds.push_back(*seed);
  }
  const bool is_auto = options.advertise.empty();
  const net::machine_addresses machine = net::survey_machine(seeds);
  const auto address =
      net::advertised(*listen->endpoint, is_auto ? "auto" : options.advertise, machine);
  if (!address) throw std::runtime_error(address.error().text);
  options.advertise = config::read_address(address->text())->host;
  // Seeds that need a lookup may later lead the nodes to another interface.
  if (is_auto && seeds.size() < options.join.size() &&
      net::suggested_by_seeds(*listen->endpoint, machine).empty())
    options.name_suffix = supervisor::name_suffix_of(machine, *address);
}

// The supervisor must stay without threads, so a warning is lost if stderr cannot take it now.
void print_warnings(const launch_options& options) {
  for (const auto& warning : options.warnings) {
    const std::string line = options.logs_json ? supervisor::json_line(log_level::warn, warning)
                                               : "gossamer: warning: " + warning;
    line_output::standard_error().try_write(line + '\n');
  }
}

/// Replaces a host's name by its address. A name such as the machine's own may also lead to a
/// loopback address, which counts only if there is no other.
std::string address_of_host(const std::string& host, const char* flag) {
  if (http::parse_address(host, 0)) return host;
  const auto addresses = http::addresses_of(host, 0);
  if (!addresses || addresses->front().family() == AF_UNIX)
    throw std::runtime_error(
        fmt::format("{} {}: this is not an IP address or a known name", flag, host));
  std::vector<std::string> texts;
  for (const auto& address : *addresses)
    texts.push_back(http::peer_address::from(address.get(), address.size).ip());
  return std::ranges::min(texts, {}, [](const std::string& text) {
    return std::pair(text.starts_with("127.") || text == "::1", text.contains(':'));
  });
}

/// Returns the secret if it is made here. It must live as long as nodes start.
std::optional<supervisor::made_secret> choose_secret(launch_options& options,
                                                     const std::string& folder) {
  std::optional<supervisor::made_secret> secret;
  if (!options.secret_file.empty()) {
    if (const auto problem = supervisor::check_secret_file(options.secret_file)) {
      throw std::runtime_error(problem->text);
    }
    // A program of one's own cannot be asked to check its files.
    if (const auto text = read_plain_file(options.secret_file); !text && text.error().is_utf16)
      throw std::runtime_error(text.error().text);
  } else if (!options.has_secret) {
    options.secret_file = secret.emplace(folder).path();
  }
  return secret;
}

// The ports may be those of running nodes, so they are not tried.
int check(launch_options options) {
  const auto folder = options.control_dir.empty() ? control_folder() : options.control_dir;
  make_folders(options, folder);
  print_warnings(options);
  const auto secret = choose_secret(options, folder);
  if (options.name.empty()) options.name = "node";
  const supervisor::node_ports ports{{options.cluster_port}, {options.ops_port}};
  if (const auto problem = supervisor::check_program(options, ports, folder))
    throw std::runtime_error("the program cannot start: " + *problem);
  return 0;
}

int launch(launch_options options, bool has_tls) {
  const auto folder = options.control_dir.empty() ? control_folder() : options.control_dir;
  make_folders(options, folder);
  open_standard_streams();
  supervisor::reservations reserved_ports(folder);
  if (!options.removal_notice.empty()) (void)reserved_ports.take_notice(options.removal_notice);
  if (options.name.empty()) {
    const bool is_taken =
        !reserved_ports.take(default_name) || ask_node("node1", folder, "/members").has_value();
    options.name = is_taken ? fmt::format("node{}-", options.port) : "node";
  }
  notify_options ignored;
  std::optional<int> passed_fd;
  detail::take_over(ignored, passed_fd);
  supervisor::client_port port{
      passed_fd ? unique_fd(*passed_fd) : open_port(options.host, options.port), nullptr};
  const auto address = http::bound_endpoint(port.listener.get());
  if (!passed_fd) port.reopen = [&] { return open_port(options.host, address.port); };
  const bool has_localhost = address.address == "::" || address.address == "0.0.0.0" ||
                             (address.address == "127.0.0.1" && !options.has_host);
  const auto url = fmt::format("{}://{}:{}", has_tls ? "https" : "http",
                               has_localhost ? "localhost" : address.address, address.port);

  const auto ports = choose_ports(options, reserved_ports);
  if (options.advertise.empty() ? options.is_on_all_addresses()
                                : net::is_address_selector(options.advertise))
    identify_host(options);
  // No outside node is told of ports that were chosen here. The label keeps this cluster apart from
  // another cluster that gets one of these ports later. Running clusters whose seeds came after --
  // have this label too.
  const bool is_unknown =
      options.has_only_seeds_of_nodes || (options.is_local() && options.join.empty());
  if (is_unknown && options.cluster_port == 0 && !options.has_label) {
    options.label = fmt::format("port-{}", address.port);
  }
  if (!options.label.empty() && !options.join.empty()) {
    options.warnings.push_back(
        fmt::format("with --cluster-join after --, the nodes join only nodes with the label {}: "
                    "put it before --",
                    options.label));
  }
  print_warnings(options);
  auto secret = choose_secret(options, folder);
  return supervisor::supervisor(options, ports, std::move(port), url, folder, std::move(secret))
      .run();
}

void add_flags(CLI::App& app, launch_options& options) {
  constexpr int nodes_max = 64;
  const auto times = CLI::Range(0, INT_MAX);
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app.add_option("--nodes", options.nodes, "how many (3)")->check(CLI::Range(1, nodes_max));
  app.add_option("--host", options.host,
                 "where clients connect (127.0.0.1 for the chat; otherwise ::, all addresses)");
  app.add_option("--port", options.port, "where clients connect, to any of the nodes (3000)");
  app.add_option("--node-ports", options.node_ports,
                 "also a port for each node: this one for the first, the next for the second");
  app.add_option("--name", options.name,
                 "the nodes are NAME1, NAME2, ... (node; with the port if another cluster here has "
                 "that, and with @ADDRESS if other hosts may join)");
  app.add_option("--cluster-host", options.cluster_host,
                 "the address for nodes on other hosts (127.0.0.1: there are none)");
  app.add_option("--cluster-port", options.cluster_port,
                 "the first of the ports between nodes (free ones from 7946 on)");
  app.add_option("--spare-port", options.spare_port,
                 "the first of two more such ports for each node, on which a roll starts the "
                 "replacements (any on loopback; otherwise a roll is in place)");
  app.add_flag("--roll-in-place", options.rolls_in_place,
               "a roll ends each node before it starts the replacement");
  app.add_flag("--check", options.only_checks,
               "start nothing, and exit with 0 if the program and its configuration could start");
  app.add_option("--cluster-join", options.join, "nodes on other hosts")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->delimiter(',');
  app.add_option("--ops-host", options.ops_host,
                 "the address for /readyz and /metrics (127.0.0.1). They have no passwords");
  app.add_option("--ops-port", options.ops_port,
                 "the first of the ports for /readyz and /metrics (free ones from 9464 on)");
  app.add_option("--secret-file", options.secret_file, "the secret of the cluster (made once)");
  app.add_option(
      "--control-dir", options.control_dir,
      "a folder that this user can write, for control sockets (in /tmp or XDG_RUNTIME_DIR)");
  app.add_option("--drain-time", options.drain_time,
                 "milliseconds in which a node that is replaced closes its clients (5000)")
      ->transform(in_milliseconds())
      ->check(times);
  app.add_option("--start-time", options.start_time,
                 "milliseconds in which a node must be ready (60000)")
      ->transform(in_milliseconds())
      ->check(CLI::Range(1, INT_MAX));
  app.add_option(
         "--leave-time", options.leave_time,
         "milliseconds after which a node that was told to end is killed (its drain and 135000)")
      ->transform(in_milliseconds())
      ->check(times);
  app.add_option("--watchdog", options.watchdog,
                 "milliseconds after which a silent node is killed; 0: never (30000)")
      ->transform(in_milliseconds())
      ->check(times);
}

}  // namespace

std::optional<int> run_cluster_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "cluster") return std::nullopt;
  char** const end = argv + argc;
  char** const dashes = std::find_if(
      argv, end, [](const char* argument) { return std::string_view(argument) == "--"; });
  CLI::App app("Starts several nodes behind one port, and watches over them.", "gossamer cluster");
  app.footer(
      "After -- comes a program that calls gossamer::launched, or options of gossamer.\n"
      "SIGHUP replaces the nodes; SIGTERM and Ctrl-C end them.");
  launch_options options;
  add_flags(app, options);
  std::string file;
  app.add_option("--config", file,
                 "a TOML file with options for the nodes of the gossamer program");
  std::string log_format;
  app.add_option("--log-format", log_format,
                 "json: each line of the output is a JSON object (text)")
      ->transform(CLI::IsMember({"text", "json"}, CLI::ignore_case));
  ignore_leading_zeros(app);
  try {
    app.parse(static_cast<int>(dashes - argv) - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  options.program = program_in(std::vector<std::string>(dashes == end ? end : dashes + 1, end));
  if (!file.empty()) {
    if (!is_gossamer(options.program.front())) {
      throw std::invalid_argument("--config: only the gossamer program reads it; use variables");
    }
    options.program.push_back("--config=" + file);
  }
  if (!log_format.empty() && is_gossamer(options.program.front()))
    options.program.push_back("--log-format=" + log_format);
  const auto node_line = configuration_of(options.program);
  // A wrong configuration gives exit code 1, as if a node had refused it.
  if (node_line.exit_code) return *node_line.exit_code == 0 ? 0 : 1;
  options.logs_json = log_format == "json" || node_line.config.values().log_format == "json";
  if (is_gossamer(options.program.front()) && app.count("--host") == 0)
    options.host = node_line.config.values().host;
  const auto has_flag = [&app](const std::string& flag) { return app.count(flag) != 0; };
  if (const auto problem = supervisor::adopt_settings(options, node_line.config, has_flag)) {
    throw std::runtime_error(problem->text);
  }
  options.cluster_host = address_of_host(options.cluster_host, "--cluster-host");
  options.ops_host = address_of_host(options.ops_host, "--ops-host");
  const std::filesystem::path program = options.program.front();
  options.is_gossamer = is_gossamer(program) || program.filename() == "gossamer";
  try {
    if (options.only_checks) return check(std::move(options));
    return launch(std::move(options), !node_line.config.values().tls_cert.empty());
  } catch (const std::invalid_argument& error) {  // Every failure to start gives exit code 1.
    throw std::runtime_error(error.what());
  }
}

}  // namespace gossamer::cli
