// Makes the Socket.IO side of each new session.
//
// Runs on: any lane, for that lane's sessions.
// Outlives all sessions.
#pragma once

#include "actors/client/unfinished_packets.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/engine_session.hpp"

#include <cstddef>
#include <memory>

namespace gossamer::detail {

class acceptor final : public session_acceptor {
 public:
  explicit acceptor(server_core& server);

  [[nodiscard]] std::unique_ptr<gossamer::client> on_session(engine_session& session) override;

  [[nodiscard]] server_core& server() const { return server_; }
  /// Records how many bytes of an incomplete packet `holder` holds. While this lane's clients
  /// together hold too many, closes those that `unfinished_packets` names. Runs on: `current_lane`.
  void hold_unfinished(lane_index current_lane, client_core& holder, account_id account,
                       std::size_t bytes);

 private:
  struct alignas(64) lane_part {
    unfinished_packets unfinished;
  };

  server_core& server_;
  const std::size_t bytes_max_;  // per lane
  const std::unique_ptr<lane_part[]> parts_;
};

}  // namespace gossamer::detail
