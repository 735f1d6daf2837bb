// A Node-API addon with the calls for Unix sockets, memory and signals that Node lacks. Each
// returns a negative errno if it fails, and only `wait` blocks.
//
//     pair(isPacket, fds)       writes two connected sockets into the Buffer, as 32-bit integers
//     connect(path)             returns a packet socket; the path is a Buffer
//     send(socket, fd, data)    sends a packet with a descriptor
//     share(target)             returns the descriptor of a new board, mapped as `target.buffer`
//     unread(socket)            returns 0 if the peer of a Unix socket has read all that was sent
//     setBuffer(socket, bytes)  sets SO_SNDBUF, which the kernel doubles
//     close(fd)                 closes a descriptor that this addon has made; in a worker thread,
//                               Node's own function warns of descriptors that it has not opened
//     wait(socket, events, ms)  waits until the socket is readable (1), writable (2) or either (3)
//     guard(signal, seconds)    ends the process this long after the signal, or after a further
//                               call if that is later; 0 removes the guard
//     reap(pid)                 removes a child process that has ended; returns 0 if it still runs
//     endAfterParent(seconds)   ends the process this long after its parent, even if it hangs
//
// The declarations are those of version 1 of Node-API, whose ABI is stable. So the build needs no
// headers of Node.
//
// The addon runs on Node's C library, which may be musl or an old glibc. So it avoids the functions
// that got new symbol versions in later glibc releases, such as timer_create and pthread_sigmask.
#include "gateway/program/npm_child/descriptor_message.hpp"
#include "gateway/program/npm_child/link_board.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <linux/sockios.h>
#include <poll.h>
#include <string_view>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

extern "C" {
using napi_env = struct napi_environment*;
using napi_value = struct napi_any_value*;
using napi_callback_info = struct napi_call*;
using napi_callback = napi_value (*)(napi_env, napi_callback_info);
using napi_finalize = void (*)(napi_env, void*, void*);

int napi_get_cb_info(napi_env, napi_callback_info, std::size_t*, napi_value*, napi_value*, void**);
int napi_get_value_int32(napi_env, napi_value, std::int32_t*);
int napi_get_buffer_info(napi_env, napi_value, void**, std::size_t*);
int napi_create_int32(napi_env, std::int32_t, napi_value*);
int napi_create_external_arraybuffer(napi_env, void*, std::size_t, napi_finalize, void*,
                                     napi_value*);
int napi_create_function(napi_env, const char*, std::size_t, napi_callback, void*, napi_value*);
int napi_set_named_property(napi_env, napi_value, const char*, napi_value);
}

namespace {

constexpr int socket_flags = SOCK_NONBLOCK | SOCK_CLOEXEC;

struct arguments {
  napi_env env;
  std::array<napi_value, 3> values{};

  [[nodiscard]] int integer(std::size_t index) const {
    std::int32_t number = -1;
    napi_get_value_int32(env, values[index], &number);
    return number;
  }
  [[nodiscard]] iovec buffer(std::size_t index) const {
    iovec span{};
    napi_get_buffer_info(env, values[index], &span.iov_base, &span.iov_len);
    return span;
  }
};

int make_pair(const arguments& input) {
  std::array<int, 2> fds{};
  const iovec output = input.buffer(1);
  if (output.iov_len != sizeof fds) return -EINVAL;
  const int type = input.integer(0) == 1 ? SOCK_SEQPACKET : SOCK_STREAM;
  if (::socketpair(AF_UNIX, type | socket_flags, 0, fds.data()) != 0) return -errno;
  std::memcpy(output.iov_base, fds.data(), sizeof fds);
  return 0;
}

int connect_to(const arguments& input) {
  sockaddr_un address{AF_UNIX, {}};
  const iovec path = input.buffer(0);
  if (path.iov_len == 0 || path.iov_len >= sizeof address.sun_path) return -ENAMETOOLONG;
  std::memcpy(address.sun_path, path.iov_base, path.iov_len);
  const int fd = ::socket(AF_UNIX, SOCK_SEQPACKET | socket_flags, 0);
  if (fd < 0) return -errno;
  const bool is_connected =
      ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  if (is_connected && gossamer::npm_child::has_trusted_peer(fd)) return fd;
  const int error = is_connected ? -EACCES : -errno;
  ::close(fd);
  return error;
}

int send_descriptor(const arguments& input) {
  gossamer::npm_child::descriptor_message message(input.buffer(2));
  return message.send(input.integer(0), input.integer(1)) < 0 ? -errno : 0;
}

int share_board(const arguments& input) {
  constexpr std::size_t size_bytes = sizeof(gossamer::npm_child::link_board);
  const auto fd = static_cast<int>(::syscall(SYS_memfd_create, "gossamer-board", MFD_CLOEXEC));
  if (fd < 0) return -errno;
  void* const memory = ::ftruncate(fd, size_bytes) == 0
                           ? ::mmap(nullptr, size_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)
                           : MAP_FAILED;
  const int error = memory == MAP_FAILED ? errno : ENOTSUP;
  const auto unmap = [](napi_env, void* start, void*) { ::munmap(start, size_bytes); };
  napi_value buffer = nullptr;
  if (memory != MAP_FAILED)
    napi_create_external_arraybuffer(input.env, memory, size_bytes, unmap, nullptr, &buffer);
  if (buffer != nullptr &&
      napi_set_named_property(input.env, input.values[0], "buffer", buffer) == 0)
    return fd;
  ::close(fd);
  return -error;
}

int count_unread(const arguments& input) {
  int size_bytes = 0;
  return ::ioctl(input.integer(0), SIOCOUTQ, &size_bytes) == 0 ? size_bytes : -errno;
}

int set_send_buffer(const arguments& input) {
  const int size = input.integer(1);
  return ::setsockopt(input.integer(0), SOL_SOCKET, SO_SNDBUF, &size, sizeof size) == 0 ? 0
                                                                                        : -errno;
}

int close_descriptor(const arguments& input) {
  return ::close(input.integer(0)) == 0 ? 0 : -errno;
}

int wait_for_socket(const arguments& input) {
  if (input.integer(2) < 0) return -EINVAL;
  pollfd request{input.integer(0), 0, 0};
  if ((input.integer(1) & 1) != 0) request.events |= POLLIN;
  if ((input.integer(1) & 2) != 0) request.events |= POLLOUT;
  return ::poll(&request, 1, input.integer(2)) < 0 ? -errno : 0;
}

int reap_child(const arguments& input) {
  if (input.integer(0) <= 0) return -EINVAL;
  const pid_t pid = ::waitpid(input.integer(0), nullptr, WNOHANG);
  return pid < 0 ? -errno : pid;
}

/// Node handles a signal in its event loop, which may be stuck. A timer therefore repeats the
/// signal, and the repeated signal ends the process.
struct signal_guard {
  struct sigaction node_action{};
  int timer = 0;
  bool has_timer = false;
  int seconds = 0;

  [[nodiscard]] bool is_running() const {
    itimerspec time{};
    ::syscall(SYS_timer_gettime, timer, &time);
    return time.it_value.tv_sec + time.it_value.tv_nsec != 0;
  }
  void restart() const {
    const itimerspec time{{}, {seconds, 0}};
    ::syscall(SYS_timer_settime, timer, 0, &time, nullptr);
  }
};
std::array<signal_guard, SIGTERM + 1> guards;

/// Writes nothing into a full pipe, which would keep the process from ending.
void log_kill() {
  constexpr std::string_view line =
      "socket.io-gossamer: the event loop is blocked and does not respond to the stop signal, so "
      "this process ends without handing over its sessions and keys\n";
  pollfd output{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&output, 1, 0) == 1) ::syscall(SYS_write, output.fd, line.data(), line.size());
}

void on_guarded_signal(int signal, siginfo_t* origin, void* /*context*/) {
  const signal_guard& guard = guards[static_cast<std::size_t>(signal)];
  if (origin->si_code == SI_TIMER) {
    log_kill();
    (void)std::signal(signal, SIG_DFL);
    sigset_t signals{};
    ::sigemptyset(&signals);
    ::sigaddset(&signals, signal);
    ::sigprocmask(SIG_UNBLOCK, &signals, nullptr);
    (void)std::raise(signal);
    ::_exit(128 + signal);  // The first process of a container survives its own signals.
  }
  const int saved_errno = errno;
  if (!guard.is_running()) guard.restart();
  guard.node_action.sa_handler(signal);
  errno = saved_errno;
}

int guard_signal(const arguments& input) {
  const int signal = input.integer(0);
  if (signal <= 0 || signal >= std::ssize(guards)) return -EINVAL;
  signal_guard& guard = guards[static_cast<std::size_t>(signal)];
  struct sigaction action{};
  if (::sigaction(signal, nullptr, &action) != 0) return -errno;
  const bool is_guarded = action.sa_sigaction == on_guarded_signal;
  if (input.integer(1) <= 0) {
    if (is_guarded) ::sigaction(signal, &guard.node_action, nullptr);
    const itimerspec never{};
    if (guard.has_timer) ::syscall(SYS_timer_settime, guard.timer, 0, &never, nullptr);
    return 0;
  }
  if (is_guarded) {
    guard.seconds = input.integer(1);
    if (guard.is_running()) guard.restart();
    return 0;
  }
  if ((action.sa_flags & SA_SIGINFO) != 0 || action.sa_handler == SIG_DFL ||
      action.sa_handler == SIG_IGN)
    return -EINVAL;  // The event loop does not handle the signal.
  sigevent repeat{};
  repeat.sigev_notify = SIGEV_SIGNAL;
  repeat.sigev_signo = signal;
  if (!guard.has_timer && ::syscall(SYS_timer_create, CLOCK_MONOTONIC, &repeat, &guard.timer) != 0)
    return -errno;
  guard = {action, guard.timer, /*has_timer=*/true, input.integer(1)};
  action.sa_flags |= SA_SIGINFO;
  action.sa_sigaction = on_guarded_signal;
  return ::sigaction(signal, &action, nullptr) == 0 ? 0 : -errno;
}

volatile std::sig_atomic_t orphan_seconds = 0;

void on_parent_end(int /*signal*/) {
  (void)std::signal(SIGALRM, SIG_DFL);
  ::alarm(static_cast<unsigned>(orphan_seconds));
}

/// Uses SIGPWR, because neither Node nor applications do.
int end_after_parent(const arguments& input) {
  orphan_seconds = input.integer(0);
  (void)std::signal(SIGPWR, on_parent_end);
  return ::syscall(SYS_prctl, PR_SET_PDEATHSIG, SIGPWR) == 0 ? 0 : -errno;
}

template <int (*Function)(const arguments&)>
void define(napi_env env, napi_value exports, const char* name) {
  const auto call = [](napi_env call_env, napi_callback_info info) {
    arguments input{call_env};
    std::size_t count = input.values.size();
    napi_get_cb_info(call_env, info, &count, input.values.data(), nullptr, nullptr);
    napi_value result = nullptr;
    napi_create_int32(call_env, Function(input), &result);
    return result;
  };
  napi_value function = nullptr;
  napi_create_function(env, name, std::strlen(name), call, nullptr, &function);
  napi_set_named_property(env, exports, name, function);
}

}  // namespace

extern "C" napi_value napi_register_module_v1(napi_env env, napi_value exports) {
  define<make_pair>(env, exports, "pair");
  define<reap_child>(env, exports, "reap");
  define<connect_to>(env, exports, "connect");
  define<send_descriptor>(env, exports, "send");
  define<share_board>(env, exports, "share");
  define<count_unread>(env, exports, "unread");
  define<set_send_buffer>(env, exports, "setBuffer");
  define<close_descriptor>(env, exports, "close");
  define<wait_for_socket>(env, exports, "wait");
  define<guard_signal>(env, exports, "guard");
  define<end_after_parent>(env, exports, "endAfterParent");
  return exports;
}
