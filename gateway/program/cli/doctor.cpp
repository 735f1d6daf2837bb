// `gossamer doctor` gathers facts about a process, its machine and its cluster, and prints for each
// fact whether it is good, or how to cure it.
#include "gateway/program/cli/doctor.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/http/descriptor_share.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/program/cli/doctor_config.hpp"
#include "gateway/program/cli/node_commands.hpp"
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
constexpr std::uint64_t own_fds_min = 72;
constexpr std::uint64_t fds_besides_lanes = 24;
constexpr std::uint64_t fds_of_a_lane = 6;
constexpr std::uint64_t backlog_wanted = 4096;
constexpr std::uint64_t outgoing_ports_min = 28'000;
constexpr double secret_bits_min = 100;

/// Returns an upper estimate of the secret's entropy, as if its characters were independent.
double bits_in(std::string_view secret) {
  std::array<double, 256> counts{};
  for (const char character : secret) ++counts.at(static_cast<unsigned char>(character));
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

void examine_resources(const host_facts& facts, std::vector<finding>& findings) {
  const auto& [cpus, limit] = facts.group;
  if (facts.memory_bytes || limit) {
    const bool is_limited = limit && *limit < facts.memory_bytes.value_or(UINT64_MAX);
    const auto bytes = is_limited ? *limit : *facts.memory_bytes;
    const auto needed = facts.connections * connection_bytes;
    findings.push_back(
        check(bytes >= needed,
              fmt::format("{} of memory are {}", mebibytes(bytes),
                          is_limited ? "the limit of the cgroup" : "available"),
              fmt::format("{} connections need about {}, without what your program stores",
                          facts.connections, mebibytes(needed))));
  }
  if (!cpus) return;
  findings.push_back(
      check(*cpus >= 1,
            fmt::format("{:.3g} CPUs are the limit of the cgroup; by default lanes = {}", *cpus,
                        facts.group.lanes_for(facts.cores)),
            "below 1 the kernel pauses a busy lane, and all its clients wait: raise it"));
}

void examine_peers(const host_facts& facts, std::vector<finding>& findings) {
  for (const peer_facts& peer : facts.peers) {
    const auto label = fmt::format("node {} at {}", peer.name, peer.address);
    if (!peer.is_up) {
      findings.push_back(check(/*good=*/false, label + " is not up", "look at its log"));
      continue;
    }
    findings.push_back(check(peer.by_tcp, label + (peer.by_tcp ? " has a link" : " has no link"),
                             fmt::format("open TCP to {}, in both directions", peer.address)));
    if (!peer.by_udp && peer.is_new) continue;
    findings.push_back(check(peer.by_udp,
                             label + (peer.by_udp ? " answers by UDP" : " does not answer by UDP"),
                             fmt::format("open UDP to {}, in both directions", peer.address)));
  }
}

/// Returns the file's content, or an empty text if the file cannot be read.
std::string text_in(const std::string& path) {
  auto text = read_whole_file(path);
  return text ? std::move(*text) : std::string();
}

/// Returns the numbers in the first line that begins with `name`.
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

void read_limits(const std::string& pid, host_facts& facts) {
  const auto limits = numbers_after(text_in("/proc/" + pid + "/limits"), "Max open files");
  if (limits.size() >= 2) {
    facts.fds_soft = limits[0];
    facts.fds_hard = limits[1];
  }
  const auto backlogs = numbers_after(text_in("/proc/sys/net/core/somaxconn"), "");
  if (!backlogs.empty()) facts.somaxconn = backlogs[0];
  const auto ports = numbers_after(text_in("/proc/sys/net/ipv4/ip_local_port_range"), "");
  if (ports.size() >= 2) {
    facts.first_port = ports[0];
    facts.last_port = ports[1];
  }
  const auto memory = numbers_after(text_in("/proc/meminfo"), "MemAvailable:");
  if (!memory.empty()) facts.memory_bytes = memory[0] << 10U;
  facts.group = read_cgroup_limits(pid);
  facts.cores = std::thread::hardware_concurrency();
  timex clock{};
  if (::adjtimex(&clock) >= 0) facts.clock_is_set = (clock.status & STA_UNSYNC) == 0;
}

void read_peers(const std::string& members, host_facts& facts) {
  constexpr std::chrono::seconds probe_time{15};  // A node probes each peer within this time.
  const auto document = boost::json::parse(members);
  if (const auto* const hosts = document.as_object().if_contains("hosts"))
    facts.voter_count = hosts->at("voters").as_array().size();
  const auto& self = document.at("self").at("name").as_string();
  for (const auto& member : document.at("members").as_array()) {
    if (member.at("name").as_string() == self || member.at("state").as_string() == "left") continue;
    const std::chrono::system_clock::time_point since{
        std::chrono::milliseconds(member.at("since").to_number<std::int64_t>())};
    facts.peers.push_back({std::string(member.at("name").as_string()),
                           std::string(member.at("address").as_string()),
                           member.at("state").as_string() == "up", member.at("link").as_bool(),
                           member.at("round_trip_us").to_number<std::int64_t>() != 0,
                           std::chrono::system_clock::now() - since < probe_time});
  }
}

int print_findings(const std::vector<finding>& findings) {
  for (const finding& entry : findings)
    fmt::print("{} {}{}{}\n", entry.good ? "ok  " : "BAD ", entry.text, entry.good ? "" : ". ",
               entry.cure);
  return std::ranges::all_of(findings, &finding::good) ? 0 : 1;
}

int examine_config(const std::string& file, std::size_t node_count) {
  if (file.empty()) throw std::invalid_argument("--config: must name a file");
  auto line = read_command_line(std::array<std::string, 2>{"--config", file}, /*for_nodes=*/true);
  if (line.exit_code) return *line.exit_code;
  const config::settings& settings = line.config.values();
  // `gossamer cluster` gives each of its nodes an address.
  const cluster_options& cluster = settings.server.cluster;
  if (cluster.listen.empty() && (cluster.members_min > 1 || !cluster.join.empty())) {
    fmt::print("without cluster_listen, only `gossamer cluster` can start this\n");
    (void)line.config.apply({{"cluster_listen", {"127.0.0.1:7946"}, "gossamer cluster"}});
  }
  if (const auto problem = line.config.check()) throw std::invalid_argument(problem->text);
  if (const auto notice = line.config.removal_notice(); !notice.empty()) fmt::print("{}\n", notice);
  const int files_code = print_findings(examine_files(settings));
  return std::max(files_code, print_findings(examine_safety(settings, node_count)));
}

}  // namespace

finding cost_of_two_hosts() {
  return {/*good=*/true,
          "two hosts vote. If one fails, the other takes over none of its entities, singletons or "
          "keys, and calls no removal complete, until it returns or you run `gossamer ended`. A "
          "third host mends that, and needs no clients",
          ""};
}

std::vector<finding> examine(const host_facts& facts) {
  std::vector<finding> findings;
  const auto own_fds = std::max(
      own_fds_min, fds_besides_lanes + fds_of_a_lane * std::min(facts.cores, lane_count_max));
  const auto fds = http::files_for(facts.connections + own_fds);
  if (facts.fds_hard) {
    findings.push_back(
        check(*facts.fds_hard >= fds, fmt::format("{} open files at most", *facts.fds_hard),
              fmt::format("{} connections need {}: LimitNOFILE={} in the unit, or ulimit -Hn",
                          facts.connections, fds, fds)));
  }
  if (facts.fds_soft && facts.fds_hard) {
    findings.push_back(check(*facts.fds_soft == *facts.fds_hard || *facts.fds_soft >= fds,
                             fmt::format("{} open files are the soft limit", *facts.fds_soft),
                             fmt::format("ulimit -Sn {}, or setrlimit in the program", fds)));
  }
  if (facts.somaxconn) {
    findings.push_back(
        check(*facts.somaxconn >= backlog_wanted,
              fmt::format("{} connections may wait to be accepted", *facts.somaxconn),
              fmt::format("sysctl -w net.core.somaxconn={}", backlog_wanted)));
  }
  if (facts.first_port && facts.last_port) {
    const auto count = *facts.last_port - *facts.first_port + 1;
    findings.push_back(check(count >= outgoing_ports_min,
                             fmt::format("{} ports for outgoing connections", count),
                             "a proxy on this machine needs one for each client: sysctl -w "
                             "net.ipv4.ip_local_port_range='15000 65000'"));
  }
  examine_resources(facts, findings);
  if (facts.clock_is_set) {
    findings.push_back(
        check(*facts.clock_is_set,
              *facts.clock_is_set ? "the clock is synchronised" : "the clock is not synchronised",
              "start chrony or systemd-timesyncd: nodes whose clocks differ by an hour "
              "refuse each other"));
  }
  if (facts.secret) {
    const auto bits = bits_in(*facts.secret);
    findings.push_back(check(bits >= secret_bits_min,
                             fmt::format("the secret has about {:.0f} bits of chance", bits),
                             "make a random one: openssl rand -base64 32"));
  }
  examine_peers(facts, findings);
  if (facts.voter_count == 2) findings.push_back(cost_of_two_hosts());
  return findings;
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
  auto* const config_flag =
      app.add_option("--config", config_file, "check this configuration, and not the machine");
  app.add_option("--nodes", node_count, "the nodes of its cluster")
      ->check(CLI::Range(1, 10'000))
      ->needs(config_flag);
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
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  if (!config_flag->empty()) return examine_config(config_file, node_count);
  if (app.count("--secret-file") != 0) {
    const auto content = read_small_file(secret_file, detail::secret_file_bytes_max);
    if (!content) {
      throw std::invalid_argument(
          fmt::format("--secret-file {}: {}", secret_file, content.error().message()));
    }
    facts.secret = detail::secret_in_file(*content, secret_file).value();
  }
  const auto answer = pid == 0 ? ask_node(node, folder, "/members?json=1") : std::nullopt;
  if (pid == 0 && !answer && app.count("--node") + app.count("--dir") != 0) {
    fmt::print(stderr, "gossamer: no node{} answers in {}; for a single server, give --pid\n",
               node.empty() ? "" : " " + node, folder);
    return 1;
  }
  if (answer) read_peers(answer->body, facts);
  if (pid == 0) pid = answer ? answer->pid : 0;
  read_limits(pid == 0 ? "self" : std::to_string(pid), facts);
  if (!facts.fds_soft) {
    fmt::print(stderr, "gossamer: there is no process {}\n", pid);
    return 1;
  }
  // A server raises its soft limit when it starts, so the shell's soft limit does not count.
  if (pid == 0) facts.fds_soft.reset();
  fmt::print("{}\n", pid == 0 ? "no node runs here: these are the limits of this shell; "
                                "for a single server, give --pid"
                              : fmt::format("process {}", pid));
  return print_findings(examine(facts));
}

}  // namespace gossamer::cli
