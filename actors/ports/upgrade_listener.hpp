// A `client` that also derives from this learns when its session moves to a WebSocket.
//
// Runs on: the session's lane. The function must neither send nor close the session.
#pragma once

namespace gossamer::detail {

class upgrade_listener {
 public:
  virtual void on_upgrade() = 0;

 protected:
  ~upgrade_listener() = default;
};

}  // namespace gossamer::detail
