// A check of our own invariants that stays on in release builds.
//
// A failed check means that gossamer itself has a defect. The process stops, and its clients
// reconnect elsewhere. Never check data from outside: from clients, the network, Redis or an
// application.
#pragma once

namespace gossamer {

/// Prints the condition and its place to stderr, and aborts. Runs on: any thread.
[[noreturn]] void check_failed(const char* condition, const char* file, int line) noexcept;

}  // namespace gossamer

#define GOSSAMER_CHECK(condition) \
  (static_cast<bool>(condition) ? void() : ::gossamer::check_failed(#condition, __FILE__, __LINE__))
