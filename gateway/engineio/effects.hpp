// What the driver must do for a session: a short list, executed in order.
#pragma once

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>

namespace gossamer::engineio {

/// "The poll" is the GET that waits; "the outbox" holds the frames for the next poll.
enum class effect : std::uint8_t {
  deliver,            // give the received message to the application
  send_ping,          // put `2` into the outbox, or send it over the WebSocket
  send_pong,          // the same with `3`
  answer_poll,        // with the whole outbox
  answer_poll_noop,   // with `6` only; the outbox stays
  answer_poll_close,  // with the whole outbox, then `1`
  answer_late_close,  // the same for a GET after the close, where `6` replaces an empty outbox
  refuse_request,     // answer this request with 400 and no body
  accept_probe,       // keep the new WebSocket as the probe of an upgrade
  refuse_websocket,   // accept the new WebSocket (101) and close it at once
  send_probe_pong,    // send `3probe` over the probe
  close_probe,        // close the probe; the session continues on polling
  adopt_probe,        // make the probe the transport and send it the outbox
  hold_websocket,     // stop reading the WebSocket: a POST from before the upgrade comes first
  release_websocket,  // read it again
  close_websocket,    // send a close frame after the queued frames
  closed,             // the session has ended, `session::cause()` says why; always the last effect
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
