// Pairs players, whichever nodes they are connected to. PORT (3000; 0 is any) says where to listen.
// Or several nodes: gossamer cluster --nodes 3 -- matchmaker
#include <caf/send.hpp>

#include "examples/common/serve.hpp"
#include "matchmaker.hpp"
#include <gossamer/cluster.hpp>

using namespace std::chrono_literals;

int main() {
  gossamer::options how;
  auto where = examples::address();
  gossamer::launched(how, where);
  how.actor_system = [](auto& config) { config.template add_message_type<games::match>("match"); };
  gossamer::server io(how);

  const auto matchmaker = io.cluster().singleton(
      "matchmaker", [&io] { return io.system().spawn(games::matchmaker, io.sockets()); });

  io.on("play",
        [matchmaker](gossamer::socket s,
                     std::string name) -> gossamer::task<gossamer::outcome<std::string>> {
          for (;
               ;) {  // A new matchmaker does not know the waiting player, who therefore asks again.
            const auto match =
                co_await gossamer::request(s, matchmaker, 1min, name).as<games::match>();
            if (match) co_return (s.data<games::match>() = *match).room;
            if (match.error() != gossamer::errc::outcome_unknown)
              co_return gossamer::failure(match.error());
          }
        });
  io.on("move", [](gossamer::socket s, std::string room, std::string move) {
    const games::match& match = s.data<games::match>();
    if (match.room == room) caf::anon_send(match.opponent, gossamer::make_event("move", move));
  });
  return examples::serve(io, where);
}
