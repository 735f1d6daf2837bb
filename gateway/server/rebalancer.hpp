// Carries out `gossamer rebalance`, which closes clients of full nodes so that they reconnect
// elsewhere. The node that gets the command passes it to all other nodes, and each node closes as
// many of its clients as the command says.
//
// Runs on: any thread. The requests of other nodes arrive on the service lane.
// Limits: other nodes have 2 s to answer. Clients of mounted engines count too, and are closed
// after those of Socket.IO's own Engine.IO server.
// Errors: a node that is not ready, or does not answer, is listed with the reason.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/control/inventory.hpp"
#include "gateway/server/lifetime_gate.hpp"
#include "gateway/server/readiness.hpp"
#include "gateway/transport/engine.hpp"

#include <memory>
#include <vector>

namespace gossamer::detail {

class rebalancer {
 public:
  /// `engines` are used only while `gate` is open.
  rebalancer(const cluster_side& cluster, const readiness& ready, const lifetime_gate& gate,
             const std::vector<std::shared_ptr<transport::engine>>& engines)
      : cluster_(cluster), ready_(ready), gate_(gate), engines_(engines) {}

  /// Answers the requests of other nodes from now on, and sets `commands.shed`. Call it once, and
  /// only for a server in a cluster.
  void serve(server_core& table, control::inventory& commands);

 private:
  /// Begins to close as many clients as `shed_counts` has for this node. Returns the node's present
  /// number of clients, or the reason why it is not ready.
  [[nodiscard]] bool is_clientless() const;
  [[nodiscard]] control::node_clients shed_own(const control::clients_by_node& shed_counts);

  const cluster_side& cluster_;
  const readiness& ready_;
  const lifetime_gate& gate_;
  const std::vector<std::shared_ptr<transport::engine>>& engines_;
};

}  // namespace gossamer::detail
