// The worker nodes run the actors of a lobby, and have no clients. front.cpp has those.
#include "lobby.hpp"
#include <gossamer/cluster.hpp>

namespace {

lobby::censor::behavior_type censor() {
  return {[](std::string text) {
    for (auto at = text.find("darn"); at != std::string::npos; at = text.find("darn", at))
      text.replace(at, 4, "****");
    return text;
  }};
}

}  // namespace

// begin: worker
int main() {
  const gossamer::stop_signals signals;
  gossamer::options options;
  gossamer::listen_options unused_address;
  gossamer::launched(options, unused_address);
  options.actor_system = lobby::add_message_types;
  gossamer::server io(options);

  const caf::group room = io.room("/", "lobby");
  io.cluster().singleton("bot", [&io, room] { return io.system().spawn(lobby::bot, room); });
  io.cluster().singleton("recorder",
                         [&io, room] { return io.system().spawn(lobby::recorder, room); });
  const auto make_censor = [&io] { return io.system().spawn(censor); };
  io.cluster().register_actor(
      "censor", gossamer::supervise(io.system(), make_censor, {.name = "censor", .count = 4}));

  if (!io.start()) return 1;  // The log has the reason.
  return io.run().clean ? 0 : 1;
}
// end
