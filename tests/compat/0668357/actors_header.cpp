// What <gossamer/actors.hpp> alone gives a program. It only has to compile.
#include <gossamer/actors.hpp>

void set_up(gossamer::socket s, caf::actor desk) {
  caf::actor_system_config config;
  gossamer::configure(config);
  gossamer::socket_request asked = gossamer::request(s, desk, gossamer::milliseconds(5), 1);
  asked.then([](gossamer::result<int>) {});
}
