// A node whose sessions move: handover.mjs starts it, alone or under `gossamer cluster`.
//
// Every socket is in the room `all`. With BEAT_MS, the node sends numbered events to that room by
// itself, and with KEEP_HANDLES also to each socket that began here, by its first handle.
#include <boost/describe/class.hpp>

#include "examples/common/serve.hpp"
#include <atomic>
#include <cstdlib>
#include <gossamer/server.hpp>
#include <string>
#include <unistd.h>
#include <vector>

struct visitor {
  int first_node = 0;
  int visits = 0;
  gossamer::bytes picture;
};
BOOST_DESCRIBE_STRUCT(visitor, (), (first_node, visits, picture))

struct not_described {
  int value = 0;
};

struct attached {
  explicit attached(const gossamer::socket&) {}
};

namespace {

struct kept_handle {
  gossamer::socket who;
  int sent = 0;
};
using kept_handles = gossamer::guarded<std::vector<kept_handle>>;

void serve(gossamer::nsp in, kept_handles& kept) {
  in.attach<attached>();
  in.on_connection([&kept](const gossamer::socket& s) {
    ++s.data<visitor>().visits;
    if (s.recovered()) return;
    s.set_data(visitor{::getpid(), 1, gossamer::bytes("picture")});
    s.data()["first_id"] = s.id();
    if (s.handshake().auth<bool>("opaque")) s.set_data(not_described{1});
    s.join("all");
    s.emit("welcome");
    if (std::getenv("KEEP_HANDLES")) kept.with([&](auto& all) { all.push_back({s}); });
  });
  in.on("where", [](const gossamer::socket& s) {
    return gossamer::values(::getpid(), s.data<visitor>(), s.data());
  });
  in.on("say", [in](const std::string& room, const std::string& stream, int number) {
    return !in.to(room).emit("numbered", stream, number);
  });
}

}  // namespace

int main() {
  gossamer::options how;
  how.lanes = 2;
  how.connection_state_recovery.emplace().sessions_max = 400'000;
  auto where = examples::address();
  gossamer::launched(how, where);
  kept_handles kept;
  gossamer::server io(how);
  serve(io.sockets(), kept);
  serve(io.of_pattern("/team-.*"), kept);
  if (const char* const interval = std::getenv("BEAT_MS")) {
    io.every(std::chrono::milliseconds(std::atoi(interval)), [&, beats = 0]() mutable {
      io.to("all").emit("numbered", "node " + std::to_string(::getpid()), beats++);
      kept.with([](auto& all) {
        for (kept_handle& one : all) one.who.emit("numbered", "handle", one.sent++);
      });
    });
  }
  return examples::serve(io, where);
}
