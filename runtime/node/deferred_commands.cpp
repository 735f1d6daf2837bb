// Decides which calls of a server wait until its node has joined the cluster.
#include "runtime/node/deferred_commands.hpp"

#include "runtime/cluster/message_routing.hpp"

namespace gossamer::node {

bool deferred_commands::must_defer(const port_command& command, bool is_joining) const {
  if (empty() && !is_joining) return false;
  // Volatile events and barriers need not wait for the join, but must not overtake what waits.
  if (const auto* const outgoing = std::get_if<commands::outgoing_message>(&command)) {
    return !empty() || (!outgoing->known_receiver &&
                        retention_of(outgoing->content) == cluster::retention::held);
  }
  if (const auto* const direct = std::get_if<commands::direct_message>(&command)) {
    return !empty() && std::holds_alternative<cluster::barrier>(direct->content);
  }
  if (const auto* const call = std::get_if<commands::ordered_call>(&command))
    return !empty() || call->awaits_join;
  if (const auto* const query = std::get_if<commands::request>(&command))
    return !empty() || !query->has_known_receiver;
  if (const auto* const query = std::get_if<commands::request_with_acks>(&command))
    return !empty() || !query->has_known_receiver;
  return std::holds_alternative<commands::publication_wait>(command);
}

void deferred_commands::drop_callers() {
  std::erase_if(waiting_, [](const port_command& command) {
    return std::holds_alternative<commands::request>(command) ||
           std::holds_alternative<commands::publication_wait>(command);
  });
  for (port_command& command : waiting_) {
    if (auto* const query = std::get_if<commands::request_with_acks>(&command)) query->caller = {};
  }
}

}  // namespace gossamer::node
