#include "gateway/program/cli/doctor.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/http/descriptor_share.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/program/cli/doctor_config.hpp"
#include "gateway/program/cli/node_commands.hpp"
#include "gateway/server/environment.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/small_file.hpp"

#include <boost/json/parse.hpp>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cmath>
#include <fmt/format.h>
#include <sstream>
#include <sys/timex.h>
#include <thread>

namespace gossamer::cli {
namespace {

// An estimate of what a connection costs at rest, with the kernel's part.
constexpr std::uint64_t connection_bytes = 10'000;
constexpr std::uint64_t fds_besides_clients = 200;
constexpr std::uint64_t fds_of_a_lane = 6;
constexpr std::uint64_t backlog_wanted = 4096;
constexpr std::uint64_t outgoing_ports_min = 28'000;
constexpr double secret_bits_min = 100;

/// An estimate from above: as if the characters were independent.
double bits_in(std::string_view secret) {
  std::array<double, 256> counts{};
  for (const char c : secret) ++counts.at(static_cast<unsigned char>(c));
  double bits = 0;
  const auto size = static_cast<double>(secret.size());
  for (const double count : counts) {
    if (count != 0) bits -= count * std::log2(count / size);
  }
  return bits;
}

std::string mebibytes(std::uint64_t bytes) {
  return fmt::format("{} MiB", bytes >> 20U);
}

finding check(bool good, std::string text, std::string cure) {
  return {good, std::move(text), good ? std::string() : std::move(cure)};
}

void examine_resources(const host_facts& of, std::vector<finding>& to) {
  const auto& [cpus, limit] = of.group;
  if (of.memory_bytes || limit) {
    const bool is_limited = limit && *limit < of.memory_bytes.value_or(UINT64_MAX);
    const auto bytes = is_limited ? *limit : *of.memory_bytes;
    const auto needed = of.connections * connection_bytes;
    to.push_back(check(bytes >= needed,
                       fmt::format("{} of memory are {}", mebibytes(bytes),
                                   is_limited ? "the limit of the cgroup" : "available"),
                       fmt::format("{} connections need about {}, without what your program stores",
                                   of.connections, mebibytes(needed))));
  }
  if (!cpus) return;
  to.push_back(check(*cpus >= 1,
                     fmt::format("{:.3g} CPUs are the limit of the cgroup; by default lanes = {}",
                                 *cpus, of.group.lanes_for(of.cores)),
                     "below 1 the kernel pauses a busy lane, and all its clients wait: raise it"));
}

void examine_peers(const host_facts& of, std::vector<finding>& to) {
  for (const peer_facts& peer : of.peers) {
    const auto who = fmt::format("node {} at {}", peer.name, peer.address);
    if (!peer.is_up) {
      to.push_back(check(false, who + " is not up", "look at its log"));
      continue;
    }
    to.push_back(check(peer.by_tcp, who + (peer.by_tcp ? " has a link" : " has no link"),
                       fmt::format("open TCP to {}, in both directions", peer.address)));
    if (!peer.by_udp && peer.is_new) continue;
    to.push_back(check(peer.by_udp,
                       who + (peer.by_udp ? " answers by UDP" : " does not answer by UDP"),
                       fmt::format("open UDP to {}, in both directions", peer.address)));
  }
}

/// Empty if the file cannot be read.
std::string text_in(const std::string& path) {
  auto text = read_whole_file(path);
  return text ? std::move(*text) : std::string();
}

/// The numbers in the line that begins with `name`.
std::vector<std::uint64_t> numbers_after(const std::string& text, std::string_view name) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(name)) continue;
    std::istringstream rest(line.substr(name.size()));
    std::vector<std::uint64_t> numbers;
    for (std::string word; rest >> word;) {
      if (word == "unlimited") numbers.push_back(UINT64_MAX);
      if (std::isdigit(static_cast<unsigned char>(word[0])) != 0)
        numbers.push_back(std::stoull(word));
    }
    return numbers;
  }
  return {};
}

void read_limits(const std::string& pid, host_facts& to) {
  const auto limits = numbers_after(text_in("/proc/" + pid + "/limits"), "Max open files");
  if (limits.size() >= 2) {
    to.fds_soft = limits[0];
    to.fds_hard = limits[1];
  }
  const auto backlogs = numbers_after(text_in("/proc/sys/net/core/somaxconn"), "");
  if (!backlogs.empty()) to.somaxconn = backlogs[0];
  const auto ports = numbers_after(text_in("/proc/sys/net/ipv4/ip_local_port_range"), "");
  if (ports.size() >= 2) {
    to.first_port = ports[0];
    to.last_port = ports[1];
  }
  const auto memory = numbers_after(text_in("/proc/meminfo"), "MemAvailable:");
  if (!memory.empty()) to.memory_bytes = memory[0] << 10U;
  to.group = read_cgroup_limits(pid);
  to.cores = std::thread::hardware_concurrency();
  timex clock{};
  if (::adjtimex(&clock) >= 0) to.clock_is_set = (clock.status & STA_UNSYNC) == 0;
}

void read_peers(const std::string& members, host_facts& to) {
  constexpr std::chrono::seconds a_while{15};  // each peer is probed in this time
  const auto all = boost::json::parse(members);
  const auto& self = all.at("self").at("name").as_string();
  for (const auto& each : all.at("members").as_array()) {
    if (each.at("name").as_string() == self || each.at("state").as_string() == "left") continue;
    const std::chrono::system_clock::time_point since{
        std::chrono::milliseconds(each.at("since").to_number<std::int64_t>())};
    to.peers.push_back({std::string(each.at("name").as_string()),
                        std::string(each.at("address").as_string()),
                        each.at("state").as_string() == "up", each.at("link").as_bool(),
                        each.at("round_trip_us").to_number<std::int64_t>() != 0,
                        std::chrono::system_clock::now() - since < a_while});
  }
}

int print_findings(const std::vector<finding>& all) {
  for (const finding& one : all)
    fmt::print("{} {}{}{}\n", one.good ? "ok  " : "BAD ", one.text, one.good ? "" : ". ", one.cure);
  return std::ranges::all_of(all, &finding::good) ? 0 : 1;
}

int examine_config(const std::string& file, std::size_t node_count) {
  if (file.empty()) throw std::invalid_argument("--config: must name a file");
  auto line = read_command_line(std::array<std::string, 2>{"--config", file}, true);
  if (line.exit_code) return *line.exit_code;
  const config::settings& all = line.config.values();
  // `gossamer cluster` gives each of its nodes an address.
  const cluster_options& cluster = all.server.cluster;
  if (cluster.listen.empty() && (cluster.members_min > 1 || !cluster.join.empty())) {
    fmt::print("without cluster_listen, only `gossamer cluster` can start this\n");
    (void)line.config.apply({{"cluster_listen", {"127.0.0.1:7946"}, "gossamer cluster"}});
  }
  if (const auto wrong = line.config.check()) throw std::invalid_argument(wrong->text);
  const int of_files = print_findings(examine_files(all));
  return std::max(
      of_files,
      print_findings(examine_safety(
          all, node_count, !detail::environment_value("STATE_DIRECTORY").value_or("").empty())));
}

}  // namespace

std::vector<finding> examine(const host_facts& of) {
  std::vector<finding> all;
  const auto own =
      std::max(fds_besides_clients, fds_of_a_lane * std::min(of.cores, lane_count_max));
  const auto fds = std::max(of.connections + own, http::files_for(of.connections));
  if (of.fds_hard) {
    all.push_back(
        check(*of.fds_hard >= fds, fmt::format("{} open files at most", *of.fds_hard),
              fmt::format("{} connections need {}: LimitNOFILE={} in the unit, or ulimit -Hn",
                          of.connections, fds, fds)));
  }
  if (of.fds_soft && of.fds_hard) {
    all.push_back(check(*of.fds_soft == *of.fds_hard || *of.fds_soft >= fds,
                        fmt::format("{} open files are the soft limit", *of.fds_soft),
                        fmt::format("ulimit -Sn {}, or setrlimit in the program", fds)));
  }
  if (of.somaxconn) {
    all.push_back(check(*of.somaxconn >= backlog_wanted,
                        fmt::format("{} connections may wait to be accepted", *of.somaxconn),
                        fmt::format("sysctl -w net.core.somaxconn={}", backlog_wanted)));
  }
  if (of.first_port && of.last_port) {
    const auto count = *of.last_port - *of.first_port + 1;
    all.push_back(check(count >= outgoing_ports_min,
                        fmt::format("{} ports for outgoing connections", count),
                        "a proxy on this machine needs one for each client: sysctl -w "
                        "net.ipv4.ip_local_port_range='15000 65000'"));
  }
  examine_resources(of, all);
  if (of.clock_is_set) {
    all.push_back(
        check(*of.clock_is_set,
              *of.clock_is_set ? "the clock is synchronised" : "the clock is not synchronised",
              "start chrony or systemd-timesyncd: nodes whose clocks differ by an hour "
              "refuse each other"));
  }
  if (of.secret) {
    const auto bits = bits_in(*of.secret);
    all.push_back(check(bits >= secret_bits_min,
                        fmt::format("the secret has about {:.0f} bits of chance", bits),
                        "make a random one: openssl rand -base64 32"));
  }
  examine_peers(of, all);
  return all;
}

std::optional<int> run_doctor(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "doctor") return std::nullopt;
  CLI::App app("Looks for what would limit or endanger a server.", "gossamer doctor");
  host_facts facts;
  int pid = 0;
  std::string node;
  std::string folder = control_folder();
  std::string secret_file;
  std::string config_file;
  std::size_t node_count = 0;
  auto* const of_file =
      app.add_option("--config", config_file, "check this configuration, and not the machine");
  app.add_option("--nodes", node_count, "the nodes of its cluster (one for each seed)")
      ->check(CLI::Range(1, 10'000))
      ->needs(of_file);
  app.add_option("--pid", pid, "the process; otherwise that of a node on this machine");
  app.add_option("--node", node, "the node's name; otherwise the first that answers");
  app.add_option("--dir", folder, "the option cluster_control_dir of the node");
  app.add_option("--secret-file", secret_file, "a secret to judge");
  app.add_option("--connections", facts.connections,
                 "how many are wanted; a browser holds several (100000)")
      ->check(CLI::Range(0, 100'000'000));
  ignore_leading_zeros(app);
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& wrong) {
    return refuse(app, wrong);
  }
  if (!of_file->empty()) return examine_config(config_file, node_count);
  if (app.count("--secret-file") != 0) {
    const auto saved = read_small_file(secret_file, detail::secret_file_bytes_max);
    if (!saved) {
      throw std::invalid_argument(
          fmt::format("--secret-file {}: {}", secret_file, saved.error().message()));
    }
    facts.secret = detail::secret_in_file(*saved).value;
  }
  const auto found = pid == 0 ? ask_node(node, folder, "/members?json=1") : std::nullopt;
  if (pid == 0 && !found && app.count("--node") + app.count("--dir") != 0) {
    fmt::print(stderr, "gossamer: no node{} answers in {}; for a single server, give --pid\n",
               node.empty() ? "" : " " + node, folder);
    return 1;
  }
  if (found) read_peers(found->body, facts);
  if (pid == 0) pid = found ? found->pid : 0;
  read_limits(pid == 0 ? "self" : std::to_string(pid), facts);
  if (!facts.fds_soft) {
    fmt::print(stderr, "gossamer: there is no process {}\n", pid);
    return 1;
  }
  // A server raises its soft limit when it starts, so that of the shell does not count.
  if (pid == 0) facts.fds_soft.reset();
  fmt::print("{}\n", pid == 0 ? "no node runs here: these are the limits of this shell; "
                                "for a single server, give --pid"
                              : fmt::format("process {}", pid));
  return print_findings(examine(facts));
}

}  // namespace gossamer::cli
