// The front nodes hold the clients of a lobby, and run no actors. worker.cpp has those.
#include "examples/common/serve.hpp"
#include "lobby.hpp"
#include <gossamer/cluster.hpp>

using namespace std::chrono_literals;

int main() {
  gossamer::options options;
  auto address = examples::address();
  gossamer::launched(options, address);
  options.actor_system = lobby::add_message_types;
  options.connection_state_recovery.emplace();
  gossamer::server io(options);

  // begin: front
  const auto censors = io.cluster().any_of<lobby::censor>("censor");
  const auto recorder = io.cluster().singleton("recorder");
  io.on("review", [censors](gossamer::socket client, std::string text, gossamer::ack reply) {
    gossamer::request(client, censors, 2s, text).answer<std::string>(reply);
  });
  io.on("history", [recorder](gossamer::socket client, gossamer::ack reply) {
    gossamer::request(client, recorder, 2s, caf::get_atom::value)
        .answer<std::vector<lobby::line>>(reply);
  });
  // end
  io.on_connection([](gossamer::socket client) { client.join("lobby"); });
  io.on("say", [](gossamer::socket client, std::string text) {
    client.to("lobby").emit("said", lobby::line{client.id(), std::move(text)});
    return true;
  });
  return examples::serve(io, address);
}
