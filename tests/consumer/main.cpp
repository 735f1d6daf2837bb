// A program outside this tree. It gets everything that it needs from gossamer::gossamer.
#include <caf/all.hpp>

#include <cstdio>
#include <gossamer/actors.hpp>
#include <gossamer/server.hpp>

int main() {
  gossamer::server io;
  io.on_connection([](gossamer::socket s) { s.emit("hello", s.id()); });
  io.on("ping", [] { return "pong"; });
  const auto bound = io.listen({.host = "127.0.0.1", .port = 0});
  if (!bound) {
    std::fprintf(stderr, "%s\n", bound.error().message().c_str());
    return 1;
  }
  // Without the flags that gossamer passes on, libstdc++ ends an unoptimised program here.
  caf::scoped_actor(io.system())->wait_for(io.system().spawn([] {}));
  std::printf("listening on %u\n", bound->port);
  return io.stop().clean ? 0 : 1;
}
