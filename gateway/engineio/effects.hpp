// The actions that a session (session.hpp) asks for. A session does no I/O, so each call returns a
// short list of effects, which the caller executes in order.
#pragma once

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

namespace gossamer::engineio {

/// "The poll" is the GET that waits, and "the outbox" holds the frames for the next poll. "The
/// probe" is a WebSocket that the client tests before it upgrades from polling.
enum class effect : std::uint8_t {
  deliver,            // Give the received message to the application.
  send_ping,          // Put the ping `2` into the outbox, or send it over the WebSocket.
  send_pong,          // Put the pong `3` into the outbox, or send it over the WebSocket.
  answer_poll,        // Answer the poll with the whole outbox.
  answer_poll_noop,   // Answer the poll with the noop `6` only, and keep the outbox.
  answer_poll_close,  // Answer the poll with the whole outbox, then the close packet `1`.
  answer_late_close,  // Answer a GET after the close with the outbox (`6` if empty), then `1`.
  refuse_request,     // Answer the current request with 400 and no body.
  accept_probe,       // Keep the new WebSocket as the probe of an upgrade.
  refuse_websocket,   // Accept the new WebSocket (101), and close it at once.
  send_probe_pong,    // Send `3probe` over the probe.
  close_probe,        // Close the probe. The session continues on polling.
  adopt_probe,        // Make the probe the transport, and send the outbox over it.
  hold_websocket,     // Stop reading the WebSocket: a POST from before the upgrade comes first.
  release_websocket,  // Read the WebSocket again.
  close_websocket,    // Send a close frame after the queued frames.
  closed,             // The session has ended with `session::cause()`. No effect follows.
};

/// A list of effects that needs no heap memory.
class effects {
 public:
  static constexpr std::size_t capacity = 7;

  effects() = default;
  effects(std::initializer_list<effect> list) {
    for (const effect action : list) add(action);
  }
  void add(effect action) {
    GOSSAMER_CHECK(count_ < capacity);
    list_[count_++] = action;
  }
  [[nodiscard]] const effect* begin() const { return list_.data(); }
  [[nodiscard]] const effect* end() const { return list_.data() + count_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] bool contains(effect action) const {
    return std::find(begin(), end(), action) != end();
  }
  friend bool operator==(const effects& a, const effects& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  std::array<effect, capacity> list_{};
  std::uint8_t count_ = 0;
};

}  // namespace gossamer::engineio
