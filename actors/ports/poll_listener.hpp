// A `client` that also derives from this learns when a poll begins to wait for packets.
//
// Runs on: the session's lane. The function must neither send nor close the session.
#pragma once

namespace gossamer::detail {

class poll_listener {
 public:
  virtual void on_poll() = 0;

 protected:
  ~poll_listener() = default;
};

}  // namespace gossamer::detail
