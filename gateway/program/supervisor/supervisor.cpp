#include "gateway/program/supervisor/supervisor.hpp"

#include "gateway/ops/service_notice.hpp"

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
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace gossamer::supervisor {
namespace {

constexpr int passed_fd = 3;  // sd_listen_fds(3)
constexpr duration redraw_interval = seconds(1);
// The last node first says itself where it listens.
constexpr duration pause_before_whole = milliseconds(100);
constexpr duration seeds_answer_in = seconds(10);
constexpr std::size_t line_max = std::size_t{16} << 10U;  // a longer one is printed in parts

unique_fd checked(int fd, const std::string& what) {
  if (fd < 0) throw std::system_error(errno, std::system_category(), what);
  return unique_fd(fd);
}

sigset_t watched_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int one : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, one);
  return set;
}

unique_fd notice_socket(const std::string& path) {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  if (path.size() >= sizeof at.sun_path) {
    throw std::runtime_error(fmt::format("{}: this path is too long for a socket", path));
  }
  path.copy(at.sun_path, path.size());
  auto fd = checked(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), path);
  (void)::unlink(path.c_str());
  if (::bind(fd.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) {
    throw std::system_error(errno, std::system_category(), path);
  }
  return fd;
}

/// The environment of this process with other values for these variables. What systemd has said to
/// this process is not for the nodes.
std::vector<std::string> environment_with(const std::vector<variable>& changes) {
  const auto is_replaced = [&](std::string_view line) {
    const auto name = line.substr(0, line.find('='));
    for (const char* own : {"LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES", "NOTIFY_SOCKET",
                            "WATCHDOG_PID", "WATCHDOG_USEC", "GOSSAMER_FLAGS"}) {
      if (name == own) return true;
    }
    return std::any_of(changes.begin(), changes.end(),
                       [&](const variable& one) { return one.name == name; });
  };
  std::vector<std::string> all;
  for (char** each = environ; *each != nullptr; ++each) {
    if (!is_replaced(*each)) all.emplace_back(*each);
  }
  for (const auto& [name, value] : changes) all.push_back(fmt::format("{}={}", name, value));
  return all;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> all;
  all.reserve(texts.size() + 1);
  for (auto& each : texts) all.push_back(each.data());
  all.push_back(nullptr);
  return all;
}

settings settings_of(const launch_options& how) {
  settings made;
  made.names = names_of(how);
  made.start_time = milliseconds(how.start_time);
  made.leave_time = milliseconds(how.leave_time);
  made.watchdog = milliseconds(how.watchdog);
  made.has_spare_ports = how.has_spare_ports();
  made.may_run_beside = !how.rolls_in_place;
  return made;
}

}  // namespace

supervisor::supervisor(const launch_options& how, const node_ports& ports, unique_fd listening,
                       std::string url, const std::string& folder)
    : core_(settings_of(how)),
      program_(how.program),
      listening_(std::move(listening)),
      url_(std::move(url)),
      has_seeds_(!how.join.empty()),
      has_join_time_(how.has_join_time),
      folder_(fmt::format("{}/supervisor-{}", folder, ::getpid())),
      processes_(2 * how.nodes),
      screen_(how.logs_json) {
  if (::mkdir(folder_.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    throw std::system_error(errno, std::system_category(), folder_);
  }
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    process& each = processes_[i];
    each.spare_address = spare_address_of(how, i);
    each.notify_path = fmt::format("{}/{}", folder_, i + 1);
    each.notify = notice_socket(each.notify_path);
    auto variables = environment_of(how, ports, i % how.nodes, folder);
    variables.push_back({"NOTIFY_SOCKET", each.notify_path});
    variables.push_back({"LISTEN_FDS", "1"});
    if (how.watchdog != 0)
      variables.push_back({"WATCHDOG_USEC", fmt::format("{}000", how.watchdog)});
    each.environment = environment_with(variables);
  }
  if (const char* manager = std::getenv("NOTIFY_SOCKET")) manager_ = manager;
  const auto set = watched_signals();
  sigprocmask(SIG_BLOCK, &set, nullptr);
  // A parent may have had them ignored, which exec keeps.
  for (const int one : {SIGCHLD, SIGTERM, SIGINT, SIGHUP}) (void)std::signal(one, SIG_DFL);
  (void)std::signal(SIGPIPE, SIG_IGN);
  signals_ = checked(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK), "signals");
}

supervisor::~supervisor() {
  for (const process& each : processes_) (void)::unlink(each.notify_path.c_str());
  (void)::rmdir(folder_.c_str());
}

int supervisor::run() {
  execute(core_.begin(clock::now()));
  while (!exit_code_) {
    show();
    std::vector<pollfd> fds{{signals_.get(), POLLIN, 0}};
    for (const process& each : processes_) {
      fds.push_back({each.notify.get(), POLLIN, 0});
      fds.push_back({each.output.get(), POLLIN, 0});  // ignored if negative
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
    read_signals();
    if (!exit_code_) execute(core_.tick(clock::now()));
    if (clock::now() >= say_whole_at_) {
      say_whole_at_ = time_point::max();
      screen_.print(log_level::info,
                    fmt::format("all {} nodes are up: {}", core_.nodes().size(), url_));
      if (has_seeds_) check_seeds_at_ = clock::now() + seeds_answer_in;
    }
    if (clock::now() >= check_seeds_at_) warn_if_alone();
    tell_manager();
  }
  for (std::size_t i = 0; i < processes_.size(); ++i) read_output(i);
  show();
  return *exit_code_;
}

void supervisor::execute(const command_list& what) {
  for (const line& one : what.said) {
    screen_.print(one.level, one.text);
  }
  wake_ = what.wake;
  if (what.exit_code) exit_code_ = what.exit_code;
  for (const command& one : what.commands) {
    const pid_t pid = processes_[one.process].pid;
    if (one.what == command::kind::start) {
      processes_[one.process].is_beside = one.is_beside;
      start(one.process);
    } else if (pid != 0) {
      ::kill(pid, one.what == command::kind::kill ? SIGKILL : SIGTERM);
    }
  }
  if (!was_whole_ && core_.has_been_whole()) {
    was_whole_ = true;
    say_whole_at_ = clock::now() + pause_before_whole;
    tell_state("READY=1\n");
  }
  if (was_rolling_ != core_.is_rolling() && !core_.is_stopping()) {
    was_rolling_ = core_.is_rolling();
    const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
        clock::now().time_since_epoch());  // the monotonic clock, as systemd wants it
    tell_state(was_rolling_ ? fmt::format("RELOADING=1\nMONOTONIC_USEC={}\n", now.count())
                            : "READY=1\n");
  }
}

// -- processes ------------------------------------------------------------------------------------

void supervisor::start(std::size_t node) {
  if (start_process(node)) return;
  screen_.print(log_level::error, fmt::format("cannot start a process: {}", std::strerror(errno)));
  execute(
      core_.ended(node, {exit_status::cannot_run, 0}, clock::now()));  // it is tried again later
}

bool supervisor::start_process(std::size_t node) {
  process& one = processes_[node];
  std::array<int, 2> pipe{};
  read_output(node);  // the last lines of the process before
  one.output = unique_fd();
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return false;
  one.output = unique_fd(pipe[0]);
  (void)::fcntl(pipe[0], F_SETFL, O_NONBLOCK);
  const unique_fd its_end(pipe[1]);
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return false;
  if (pid == 0) become(one, its_end.get(), parent);
  one.pid = pid;
  return true;
}

// In the new process. There is no other thread, so it may allocate.
void supervisor::become(const process& node, int output, pid_t parent) const {
  const auto give_up = [](const char* what) {
    std::fprintf(stderr, "cannot start %s: %s\n", what, std::strerror(errno));
    std::fflush(stderr);
    std::_Exit(exit_status::cannot_run);
  };
  // The terminal's Ctrl-C is for the supervisor alone, which then ends the nodes.
  (void)::setpgid(0, 0);
  (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent)
    std::_Exit(exit_status::cannot_run);  // it has ended before the line above
  const auto set = watched_signals();
  sigprocmask(SIG_UNBLOCK, &set, nullptr);
  (void)std::signal(SIGPIPE, SIG_DFL);
  (void)std::signal(SIGHUP, SIG_IGN);  // it means the supervisor, also after `killall -HUP`
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (::dup2(nothing, STDIN_FILENO) < 0 || ::dup2(output, STDOUT_FILENO) < 0 ||
      ::dup2(output, STDERR_FILENO) < 0) {
    give_up("a node");
  }
  // dup2 leaves the flag for exec as it is if both are equal.
  const bool is_there = listening_.get() == passed_fd;
  if ((is_there ? ::fcntl(passed_fd, F_SETFD, 0) : ::dup2(listening_.get(), passed_fd)) < 0) {
    give_up("a node");
  }
  auto environment = node.environment;
  environment.push_back(fmt::format("LISTEN_PID={}", ::getpid()));
  if (node.is_beside)
    environment.push_back(node.spare_address.name + "=" + node.spare_address.value);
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
  int status = 0;
  for (pid_t pid = 0; (pid = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    const auto found = std::find_if(processes_.begin(), processes_.end(),
                                    [&](const process& each) { return each.pid == pid; });
    if (found == processes_.end()) continue;
    const auto node = static_cast<std::size_t>(found - processes_.begin());
    read_notices(node);
    read_output(node);
    found->pid = 0;
    (void)::kill(-pid, SIGKILL);  // what it has left behind, which may hold the port
    const exit_status how{WIFEXITED(status) ? WEXITSTATUS(status) : 0,
                          WIFSIGNALED(status) ? WTERMSIG(status) : 0};
    execute(core_.ended(node, how, clock::now()));
  }
}

// -- what arrives ---------------------------------------------------------------------------------

void supervisor::read_signals() {
  signalfd_siginfo found{};
  while (::read(signals_.get(), &found, sizeof found) == sizeof found) {
    switch (found.ssi_signo) {
      case SIGCHLD: reap(); break;
      case SIGHUP: execute(core_.roll(clock::now())); break;
      default: tell_state("STOPPING=1\n"); execute(core_.stop(clock::now()));
    }
  }
}

void supervisor::read_notices(std::size_t node) {
  std::array<char, 4096> data{};
  for (ssize_t size = 0;
       (size = ::recv(processes_[node].notify.get(), data.data(), data.size(), 0)) >= 0;) {
    execute(core_.heard(node, {data.data(), static_cast<std::size_t>(size)}, clock::now()));
  }
}

void supervisor::read_output(std::size_t node) {
  process& from = processes_[node];
  if (!from.output) return;
  const auto all = core_.nodes();
  const auto& current = all[node % all.size()];
  // In a roll, two processes have the name.
  const auto name =
      current.process == node ? current.name : fmt::format("{}[{}]", current.name, from.pid);
  std::array<char, line_max> data{};
  ssize_t size = -1;
  // Others want to be heard as well.
  for (int parts = 0; parts < 8 && (size = ::read(from.output.get(), data.data(), data.size())) > 0;
       ++parts) {
    from.unfinished_line.append(data.data(), static_cast<std::size_t>(size));
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = from.unfinished_line.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      screen_.relay(name, from.unfinished_line.substr(begin, end - begin));
    }
    from.unfinished_line.erase(0, begin);
    if (from.unfinished_line.size() > line_max) {
      screen_.relay(name, std::exchange(from.unfinished_line, {}));
    }
  }
  if (size == 0) {  // all of its processes have closed it
    if (!from.unfinished_line.empty()) {
      screen_.relay(name, std::exchange(from.unfinished_line, {}));
    }
    from.output = unique_fd();
  }
}

// -- what people and systemd see ------------------------------------------------------------------

void supervisor::tell_state(std::string notice) {
  unsent_state_ = ops::send_notice(manager_, notice) ? std::string() : std::move(notice);
}

void supervisor::tell_manager() {
  if (manager_.empty()) return;
  if (!unsent_state_.empty()) tell_state(unsent_state_);
  // This process watches the deadlines of starting nodes, which the progress of their copies
  // extends.
  if (!core_.has_been_whole() && !core_.is_stopping())
    (void)ops::send_notice(manager_, ops::start_extension_notice());
  const auto all = core_.nodes();
  std::size_t clients = 0;
  std::size_t up = 0;
  for (const node& each : all) {
    clients += each.clients;
    up += each.state == phase::up ? 1 : 0;
  }
  (void)ops::send_notice(manager_,
                         fmt::format("WATCHDOG=1\nSTATUS={} of {} nodes are up, {} clients\n", up,
                                     all.size(), clients));
}

void supervisor::warn_if_alone() {
  check_seeds_at_ = time_point::max();
  const auto all = core_.nodes();
  const auto sees_others = [&](const node& each) { return each.members > all.size(); };
  if (std::none_of(all.begin(), all.end(), sees_others)) {
    screen_.print(log_level::warn,
                  "warning: no seed has answered yet: these nodes are alone, and keep trying");
  }
}

void supervisor::show() {
  std::vector<int> pids;
  for (const node& each : core_.nodes()) pids.push_back(processes_[each.process].pid);
  screen_.show(status_lines(core_.nodes(), pids, clock::now()));
}

}  // namespace gossamer::supervisor
