// Stops a server step by step. To drain is to close the clients gradually, and the handover moves
// sessions and entities to other nodes.
//
//     unready ── no new clients ── drain ── sessions and connections closed ── handover
//       ── the cluster is left ── delayed and blocking calls end ── actors and lanes end
//
// The sequence uses all of `server::parts`, because it coordinates them. It exists only during
// `server::stop`, so whatever a lane may call later belongs to the parts: see server_parts.hpp.
//
// Runs on: the thread that calls `server::stop`, which is not a lane.
// Limits: each step has a deadline of its own. `timeout` does not bound their sum.
// Errors: whatever has not ended by its deadline is named in the report, and is not destroyed.
#pragma once

#include "gateway/server/server_parts.hpp"

#include <memory>
#include <string>
#include <vector>

namespace gossamer {

class server::parts::stop_sequence {
 public:
  /// `owner` owns the parts. After an unclean stop, a copy of it keeps them alive.
  stop_sequence(const std::shared_ptr<parts>& owner, milliseconds timeout)
      : owner_(owner), parts_(*owner), timeout_(timeout) {}

  /// Takes all steps. Call it at most once for a server.
  [[nodiscard]] stop_report run();
  /// Takes only the steps up to the handover, so that the server can still send to other nodes. A
  /// later sequence ends the server.
  void retire();

 private:
  void wait_for_balancers();
  void stop_listening();
  void drain();
  void close_sessions();
  void await_forwarded_output();
  void await_readers();
  void close_ops();
  void leave_cluster(time_point until, time_point resign_by);
  /// Ends the delayed calls, the blocking calls and the server's use of its lanes, and builds the
  /// report. `unsaved` names the entity types that were not saved.
  [[nodiscard]] stop_report end_lanes(const std::vector<std::string>& unsaved);
  /// Removes the server from lanes that keep running. Returns false if it is not done by `until`.
  [[nodiscard]] bool leave_lanes(time_point until);

  const std::shared_ptr<parts>& owner_;
  parts& parts_;
  const milliseconds timeout_;
};

}  // namespace gossamer
