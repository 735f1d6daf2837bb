// Installs one handler for SIGTERM and SIGINT, which makes all registered eventfds readable. The
// previous handlers return when the last `signal_wake` is destroyed.
#include "gateway/server/signal_wakes.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <stdexcept>
#include <unistd.h>

namespace gossamer::detail {
namespace {

// These variables are atomic, because the signal handler reads them. A slot holds an fd plus 1,
// `free_slot` or `reserved_slot`.
constexpr int free_slot = 0;
constexpr int reserved_slot = -1;  // The slot's signal_wake is being constructed.
std::array<std::atomic<int>, 64> wake_slots{};
std::atomic<int> remembering_count{0};
std::atomic<bool> has_signal{false};

struct handlers_before {
  std::mutex mutex;
  std::size_t users = 0;
  struct sigaction term{};
  struct sigaction interrupt{};
};

handlers_before& saved_handlers() {
  // This object is never destroyed, because a static server may end after other static objects.
  static auto& handlers = *new handlers_before;
  return handlers;
}

// Ends the process as the signal would have done without a handler.
[[noreturn]] void end_by(int signal_number) {
  sigset_t mask;
  sigemptyset(&mask);
  sigaddset(&mask, signal_number);
  (void)std::signal(signal_number, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &mask, nullptr);
  (void)std::raise(signal_number);
  ::_exit(128 + signal_number);  // Process 1 of a container survives the raised signal.
}

void on_signal(int signal_number) {
  if (remembering_count != 0 && has_signal.exchange(true)) end_by(signal_number);
  const int error = errno;
  for (const auto& slot : wake_slots) {
    if (const int entry = slot.load(); entry > 0) wake(entry - 1);
  }
  errno = error;
}

void install(handlers_before& previous) {
  struct sigaction action{};
  action.sa_handler = on_signal;
  action.sa_flags = SA_RESTART;
  sigemptyset(&action.sa_mask);
  sigaction(SIGTERM, &action, &previous.term);
  sigaction(SIGINT, &action, &previous.interrupt);
}

}  // namespace

bool has_remembered_signal() noexcept {
  return has_signal;
}

void wake(int fd) noexcept {
  const std::uint64_t increment = 1;
  [[maybe_unused]] const auto written = ::write(fd, &increment, sizeof increment);
}

signal_wake::signal_wake(int fd, kind mode) : kind_(mode) {
  int expected = free_slot;
  while (slot_ < wake_slots.size() &&
         !wake_slots[slot_].compare_exchange_strong(expected, reserved_slot)) {
    expected = free_slot;
    ++slot_;
  }
  if (slot_ == wake_slots.size()) {
    throw std::runtime_error("gossamer: 64 servers already wait for signals");
  }
  wake_slots[slot_].store(fd + 1);
  auto& previous = saved_handlers();
  const std::lock_guard lock(previous.mutex);
  if (kind_ == remembers) ++remembering_count;
  if (previous.users++ == 0) install(previous);
  if (has_signal) wake(fd);
}

signal_wake::~signal_wake() {
  auto& previous = saved_handlers();
  const std::lock_guard lock(previous.mutex);
  if (--previous.users == 0) {
    sigaction(SIGTERM, &previous.term, nullptr);
    sigaction(SIGINT, &previous.interrupt, nullptr);
  }
  if (kind_ == remembers && --remembering_count == 0) has_signal = false;
  wake_slots[slot_].store(free_slot);
}

}  // namespace gossamer::detail
