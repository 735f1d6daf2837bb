// The poll loop of `gossamer cluster`. It gives signals, exits and the nodes' sd_notify(3) notices
// to the state machine `core_`, and forks and signals processes as that decides.
#include "gateway/program/supervisor/supervisor.hpp"

#include "gateway/server/environment.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

namespace gossamer::supervisor {
namespace {

constexpr int passed_fd = 3;  // sd_listen_fds(3) expects the listening socket here.
constexpr duration redraw_interval = seconds(1);
// The line "all nodes are up" waits, so that the last node can first print where it listens.
constexpr duration pause_before_whole = milliseconds(100);
constexpr duration seeds_answer_in = seconds(10);
constexpr std::size_t line_max = std::size_t{16} << 10U;  // A longer line is printed in parts.

sigset_t watched_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, number);
  return set;
}

/// Returns the environment of this process with these changes. It leaves out the variables that
/// systemd has set for this process, because they are not meant for the nodes.
std::vector<std::string> environment_with(const std::vector<variable>& changes) {
  const auto is_replaced = [&](std::string_view line) {
    const auto name = line.substr(0, line.find('='));
    for (const char* excluded_name : {"LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "NOTIFY_SOCKET",
                                      "WATCHDOG_PID", "WATCHDOG_USEC", "GOSSAMER_FLAGS"}) {
      if (name == excluded_name) return true;
    }
    return std::any_of(changes.begin(), changes.end(),
                       [&](const variable& change) { return change.name == name; });
  };
  std::vector<std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (!is_replaced(*entry)) environment.emplace_back(*entry);
  }
  for (const auto& [name, value] : changes)
    environment.push_back(fmt::format("{}={}", name, value));
  return environment;
}

settings settings_of(const launch_options& options) {
  settings config;
  config.names = names_of(options);
  config.start_time = milliseconds(options.start_time);
  config.leave_time = milliseconds(options.leave_time);
  config.watchdog = milliseconds(options.watchdog);
  config.has_spare_ports = options.has_spare_ports();
  config.may_run_beside = !options.rolls_in_place;
  config.checks_program = true;
  return config;
}

}  // namespace

std::optional<std::string> check_program(const launch_options& options, const node_ports& ports,
                                         const std::string& folder) {
  (void)std::signal(SIGCHLD, SIG_DFL);
  const program_check check(options.program,
                            environment_with(environment_of(options, ports, 0, folder)),
                            options.is_gossamer, milliseconds(options.start_time));
  int wait_status = 0;
  if (::waitpid(check.pid(), &wait_status, 0) < 0)
    throw std::system_error(errno, std::system_category(), "cannot check the program");
  return check.problem(wait_status);
}

supervisor::supervisor(const launch_options& options, const node_ports& ports, client_port port,
                       std::string url, const std::string& folder,
                       std::optional<made_secret> secret)
    : core_(settings_of(options)),
      program_(options.program),
      is_gossamer_(options.is_gossamer),
      check_timeout_(milliseconds(options.start_time)),
      port_(std::move(port)),
      url_(std::move(url)),
      has_seeds_(!options.join.empty()),
      has_join_time_(options.has_join_time),
      leave_time_ms_(options.leave_time),
      secret_(std::move(secret)),
      screen_(options.logs_json),
      manager_(detail::environment_value("NOTIFY_SOCKET").value_or("")) {
  for (std::size_t i = 0; i < 2 * options.nodes; ++i) {
    process& child = processes_.emplace_back(folder);
    child.spare_address = spare_address_of(options, i);
    auto variables = environment_of(options, ports, i % options.nodes, folder);
    variables.push_back({"NOTIFY_SOCKET", child.notices.address()});
    variables.push_back({"LISTEN_FDS", "1"});
    if (options.watchdog != 0)
      variables.push_back({"WATCHDOG_USEC", fmt::format("{}000", options.watchdog)});
    child.environment = environment_with(variables);
  }
  const auto set = watched_signals();
  sigprocmask(SIG_BLOCK, &set, nullptr);
  // The parent process may have ignored these signals, and exec keeps that setting.
  for (const int number : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) (void)std::signal(number, SIG_DFL);
  (void)std::signal(SIGPIPE, SIG_IGN);
  signals_ = unique_fd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!signals_) throw std::system_error(errno, std::system_category(), "signals");
}

int supervisor::run() {
  execute(core_.begin(clock::now()));
  while (!exit_code_) {
    show();
    std::vector<pollfd> fds{{signals_.get(), POLLIN, 0}};
    for (const process& child : processes_) {
      fds.push_back({child.notices.fd(), POLLIN, 0});
      fds.push_back({child.output.get(), POLLIN, 0});  // `poll` ignores a negative descriptor.
    }
    if (screen_.has_unwritten()) fds.push_back({STDOUT_FILENO, POLLOUT, 0});
    const auto next = std::min(wake_, say_whole_at_);
    const auto pause = std::clamp(next - clock::now(), duration::zero(), redraw_interval);
    const auto ms = std::chrono::ceil<milliseconds>(pause).count();
    (void)::poll(fds.data(), fds.size(), static_cast<int>(ms));
    for (std::size_t i = 0; i < processes_.size(); ++i) {
      read_notices(i);
      if (fds[2 * i + 2].revents != 0) read_output(i);
    }
    if (clock::now() >= repair_at_) repair_secret();
    read_signals();
    if (!exit_code_) execute(core_.tick(clock::now()));
    if (clock::now() >= say_whole_at_) {
      say_whole_at_ = time_point::max();
      screen_.print(log_level::info,
                    fmt::format("all {} nodes are up: {}", core_.nodes().size(), url_));
      if (has_seeds_) check_seeds_at_ = clock::now() + seeds_answer_in;
    }
    if (clock::now() >= check_seeds_at_) warn_if_alone();
    notify_manager();
  }
  for (std::size_t i = 0; i < processes_.size(); ++i) read_output(i);
  show();
  return *exit_code_;
}

void supervisor::execute(const command_list& decisions) {
  for (const line& entry : decisions.log_lines) {
    screen_.print(entry.level, entry.text);
  }
  wake_ = decisions.wake;
  if (decisions.exit_code) exit_code_ = decisions.exit_code;
  if (decisions.releases_port && port_.reopen) port_.listener = unique_fd();
  for (const command& order : decisions.commands) {
    const pid_t pid = processes_[order.process].pid;
    if (order.action == command::kind::start) {
      processes_[order.process].is_beside = order.is_beside;
      start(order.process);
    } else if (order.action == command::kind::check) {
      start_check();
    } else if (pid != 0) {
      ::kill(pid, order.action == command::kind::kill ? SIGKILL : SIGTERM);
    }
  }
  if (!was_whole_ && core_.has_been_whole()) {
    was_whole_ = true;
    say_whole_at_ = clock::now() + pause_before_whole;
    notify_state("READY=1\n");
  }
  if (was_rolling_ != core_.is_rolling() && !core_.is_stopping()) {
    was_rolling_ = core_.is_rolling();
    const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
        clock::now().time_since_epoch());  // systemd wants the time of the monotonic clock.
    notify_state(was_rolling_ ? fmt::format("RELOADING=1\nMONOTONIC_USEC={}\n", now.count())
                              : "READY=1\n");
  }
}

// -- processes ------------------------------------------------------------------------------------

void supervisor::start(std::size_t number) {
  if (hold_port()) {
    if (start_process(number)) return;
    screen_.print(log_level::error,
                  fmt::format("cannot start a process: {}", std::strerror(errno)));
  }
  execute(core_.on_exit(number, {exit_status::cannot_run, 0},
                        clock::now()));  // The start is tried again later.
}

// Processes that the last node has left behind hold the port until the signal of `reap` ends them.
bool supervisor::hold_port() {
  const time_point until = clock::now() + seconds(1);
  while (!port_.listener) {
    try {
      port_.listener = port_.reopen();
    } catch (const std::runtime_error& error) {
      if (clock::now() >= until) {
        screen_.print(log_level::error, error.what());
        return false;
      }
      std::this_thread::sleep_for(milliseconds(10));
    }
  }
  return true;
}

void supervisor::start_check() {
  try {
    check_.emplace(program_, processes_.front().environment, is_gossamer_, check_timeout_);
  } catch (const std::system_error& error) {
    execute(core_.on_checked(error.what(), clock::now()));
  }
}

bool supervisor::start_process(std::size_t number) {
  process& child = processes_[number];
  repair_secret();  // The operator may have just changed it.
  std::array<int, 2> pipe{};
  read_output(number);  // This prints the last lines of the previous process.
  child.output = unique_fd();
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return false;
  child.output = unique_fd(pipe[0]);
  (void)::fcntl(pipe[0], F_SETFL, O_NONBLOCK);
  const unique_fd write_end(pipe[1]);
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return false;
  if (pid == 0) exec_node(child, write_end.get(), parent);
  child.pid = pid;
  return true;
}

// Runs in the forked process. The supervisor has no other thread, so this code may allocate.
void supervisor::exec_node(const process& child, int output, pid_t parent) const {
  const auto give_up = [](const char* subject) {
    std::fprintf(stderr, "cannot start %s: %s\n", subject, std::strerror(errno));
    std::fflush(stderr);
    std::_Exit(exit_status::cannot_run);
  };
  // The terminal's Ctrl-C is for the supervisor alone, which then ends the nodes.
  (void)::setpgid(0, 0);
  (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent)
    std::_Exit(exit_status::cannot_run);  // The supervisor ended before `prctl` took effect.
  const auto set = watched_signals();
  sigprocmask(SIG_UNBLOCK, &set, nullptr);
  (void)std::signal(SIGPIPE, SIG_DFL);
  (void)std::signal(SIGHUP, SIG_IGN);  // SIGHUP is for the supervisor, even from `killall -HUP`.
  const int null_fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (::dup2(null_fd, STDIN_FILENO) < 0 || ::dup2(output, STDOUT_FILENO) < 0 ||
      ::dup2(output, STDERR_FILENO) < 0) {
    give_up("a node");
  }
  // dup2 does not clear FD_CLOEXEC if both descriptors are equal.
  const int listener = port_.listener.get();
  if ((listener == passed_fd ? ::fcntl(passed_fd, F_SETFD, 0) : ::dup2(listener, passed_fd)) < 0) {
    give_up("a node");
  }
  child.notices.pass_on();
  auto environment = child.environment;
  environment.push_back(fmt::format("LISTEN_PID={}", ::getpid()));
  if (child.is_beside)
    environment.push_back(child.spare_address.name + "=" + child.spare_address.value);
  // The first nodes of a new cluster find no member that has joined. Members on other hosts, which
  // may have these nodes as their seeds, probe them within this time.
  if (!has_seeds_ && !was_whole_ && !has_join_time_) {
    environment.emplace_back("GOSSAMER_CLUSTER_JOIN_TIME=2000");
  }
  auto arguments = program_;
  (void)::execvpe(arguments.front().c_str(), pointers_to(arguments).data(),
                  pointers_to(environment).data());
  give_up(program_.front().c_str());
  std::abort();
}

void supervisor::reap() {
  int wait_status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &wait_status, WNOHANG)) > 0;) {
    if (check_ && pid == check_->pid())
      execute(core_.on_checked(check_->problem(wait_status), clock::now()));
    const auto entry = std::find_if(processes_.begin(), processes_.end(),
                                    [&](const process& child) { return child.pid == pid; });
    if (entry == processes_.end()) continue;
    const auto number = static_cast<std::size_t>(entry - processes_.begin());
    read_notices(number);
    read_output(number);
    entry->pid = 0;
    (void)::kill(-pid, SIGKILL);  // Processes that the node has left behind may hold the port.
    const exit_status status{WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 0,
                             WIFSIGNALED(wait_status) ? WTERMSIG(wait_status) : 0};
    execute(core_.on_exit(number, status, clock::now()));
  }
}

void supervisor::repair_secret() {
  repair_at_ = clock::now() + made_secret::repair_interval;
  const auto problem = secret_ ? secret_->repair() : std::nullopt;
  if (problem && !has_warned_of_secret_) {
    screen_.print(log_level::warn,
                  "warning: these nodes keep their secret, but cannot share it: " + *problem);
  }
  has_warned_of_secret_ = problem.has_value();
}

// -- what arrives ---------------------------------------------------------------------------------

void supervisor::read_signals() {
  signalfd_siginfo info{};
  while (::read(signals_.get(), &info, sizeof info) == sizeof info) {
    switch (info.ssi_signo) {
      case SIGCHLD: reap(); break;
      case SIGHUP: execute(core_.roll(clock::now())); break;
      default:
        if (!core_.is_stopping()) {  // deploy/cluster/agent.sh waits this long.
          screen_.print(
              log_level::info,
              fmt::format("the nodes stop, within {} s",
                          std::chrono::ceil<seconds>(milliseconds(leave_time_ms_)).count()));
        }
        notify_state("STOPPING=1\n");
        execute(core_.stop(clock::now()));
    }
  }
}

void supervisor::read_notices(std::size_t number) {
  std::array<char, 4096> data{};
  for (ssize_t size = 0;
       (size = ::recv(processes_[number].notices.fd(), data.data(), data.size(), 0)) >= 0;) {
    execute(core_.on_notice(number, {data.data(), static_cast<std::size_t>(size)}, clock::now()));
  }
}

void supervisor::read_output(std::size_t number) {
  process& child = processes_[number];
  if (!child.output) return;
  const auto nodes = core_.nodes();
  const auto& current = nodes[number % nodes.size()];
  // In a rolling restart, two processes have the node's name, so the second one shows its pid too.
  const auto name =
      current.process == number ? current.name : fmt::format("{}[{}]", current.name, child.pid);
  std::array<char, line_max> data{};
  ssize_t size = -1;
  // The reads are limited, so that one node's output cannot hold up the other nodes.
  for (int parts = 0;
       parts < 8 && (size = ::read(child.output.get(), data.data(), data.size())) > 0; ++parts) {
    child.unfinished_line.append(data.data(), static_cast<std::size_t>(size));
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = child.unfinished_line.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      screen_.relay(name, child.unfinished_line.substr(begin, end - begin));
    }
    child.unfinished_line.erase(0, begin);
    if (child.unfinished_line.size() > line_max) {
      screen_.relay(name, std::exchange(child.unfinished_line, {}));
    }
  }
  if (size == 0) {  // All processes of the node have closed the pipe.
    if (!child.unfinished_line.empty()) {
      screen_.relay(name, std::exchange(child.unfinished_line, {}));
    }
    child.output = unique_fd();
  }
}

// -- what people and systemd see ------------------------------------------------------------------

void supervisor::notify_state(std::string notice) {
  unsent_state_ = manager_.send(notice) ? std::string() : std::move(notice);
}

void supervisor::notify_manager() {
  if (!manager_.has_address()) return;
  if (!unsent_state_.empty()) notify_state(unsent_state_);
  // The service manager must not time out the start. The supervisor watches the deadlines of
  // starting nodes itself, and extends them while replicated state arrives.
  if (!core_.has_been_whole() && !core_.is_stopping())
    (void)manager_.send(ops::start_extension_notice());
  const auto nodes = core_.nodes();
  std::size_t clients = 0;
  std::size_t up_count = 0;
  for (const node& child : nodes) {
    clients += child.clients;
    up_count += child.state == phase::up ? 1 : 0;
  }
  (void)manager_.send(fmt::format("WATCHDOG=1\nSTATUS={} of {} nodes are up, {} clients\n",
                                  up_count, nodes.size(), clients));
}

void supervisor::warn_if_alone() {
  check_seeds_at_ = time_point::max();
  const auto nodes = core_.nodes();
  const auto sees_others = [&](const node& child) { return child.members > nodes.size(); };
  if (std::none_of(nodes.begin(), nodes.end(), sees_others)) {
    screen_.print(log_level::warn,
                  "warning: no seed has answered yet: these nodes are alone, and keep trying");
  }
}

void supervisor::show() {
  std::vector<int> pids;
  for (const node& child : core_.nodes()) pids.push_back(processes_[child.process].pid);
  screen_.show(status_lines(core_.nodes(), pids, clock::now()));
}

}  // namespace gossamer::supervisor
