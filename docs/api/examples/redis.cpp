// The examples of docs/api/redis.md: a program that is no server reaches clients through Redis.
#include "gossamer/redis_emitter.hpp"
#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>

#include <csignal>
#include <filesystem>
#include <spawn.h>
#include <sys/wait.h>

namespace gossamer::api {
namespace {

/// A redis-server that ends with this process.
class redis_server {
 public:
  redis_server() : socket_(testing::TempDir() + "redis-" + std::to_string(::getpid())) {
    std::vector<std::string> words{"setpriv",      "--pdeathsig", "KILL",      "redis-server",
                                   "--port",       "0",           "--save",    "",
                                   "--unixsocket", socket_,       "--logfile", "/dev/null"};
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (auto& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    EXPECT_EQ(::posix_spawnp(&pid_, "setpriv", nullptr, nullptr, arguments.data(), environ), 0);
  }
  redis_server(const redis_server&) = delete;
  redis_server& operator=(const redis_server&) = delete;
  ~redis_server() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    std::filesystem::remove(socket_);
  }
  [[nodiscard]] std::string url() const { return "redis+unix://" + socket_; }

 private:
  std::string socket_;
  ::pid_t pid_ = 0;
};

struct price {
  std::string symbol;
  double value = 0;
};
BOOST_DESCRIBE_STRUCT(price, (), (symbol, value))
constexpr gossamer::event<price> price_changed{"price"};

TEST(ApiRedis, Options) {
  const redis_server redis;
  const auto url = redis.url();
  // example: options::redis, options::redis_key
  gossamer::options options;
  options.redis = url;              // e.g. redis://me:secret@10.0.0.9:6379; empty: none
  options.redis_key = "socket.io";  // as `key` of the emitters and of Node's adapter
  // end
  // example: options::redis_old_emitters, options::redis_namespace_as_socket_id
  options.redis_old_emitters = true;            // also hears emitters from before 2015, and Go's
  options.redis_namespace_as_socket_id = true;  // Such emitters address a socket with of(id).
  // end
  // example: options::redis_ca_file, options::redis_parser
  options.redis_ca_file = "";     // for rediss://: a PEM file; empty: the system's authorities
  options.redis_parser = "json";  // if Node's adapter has a JSON parser; both formats are read
  // end
  gossamer::server io(options);
  const brief_end quick_stop(io);
  std::atomic<int> pings{0};
  io.sockets().on_server_event("ping", [&](const args&) { ++pings; });
  (void)listen(io);  // it connects to Redis with the first listener
  const gossamer::redis_emitter emitter(url, "socket.io");
  EXPECT_TRUE(eventually([&] { return emitter.server_side_emit("ping") && pings > 0; }));
}

TEST(ApiRedis, Emitter) {
  const redis_server redis;
  const auto url = redis.url();
  gossamer::options options;
  options.redis = url;
  gossamer::server io(options);
  const brief_end quick_stop(io);
  io.on_connection([](socket client) { client.join("lobby"); });
  std::atomic<int> pings{0};
  io.sockets().on_server_event("ping", [&](const args&) { ++pings; });
  client ada(io);

  // example: redis_emitter::redis_emitter, redis_emitter::emit, redis_emitter::to
  const gossamer::redis_emitter emitter(url);  // links with gossamer::redis_emitter
  const auto server_count = emitter.to("lobby").emit("news", "from a cron job", 1);
  // Without an error, *server_count servers have heard the event.
  if (!server_count) std::fprintf(stderr, "%s\n", server_count.error().message().c_str());
  // end
  ASSERT_TRUE(eventually([&] { return emitter.server_side_emit("ping") && pings > 0; }));
  (void)emitter.to("lobby").emit("news", "from a cron job", 1);
  // The first event may have arrived as well.
  EXPECT_EQ(ada.hears(), R"(["news","from a cron job",1])");

  // example: redis_emitter::of, redis_emitter::in, redis_emitter::except
  emitter.of("/").in({"lobby", "hall"}).except("muted").emit("news", "for two rooms");
  // end
  while (ada.hears() != R"(["news","for two rooms"])") {
  }
  // example: redis_emitter::volatile_, redis_emitter::compress
  emitter.volatile_().emit("position", 3, 4);                // Busy clients do not get this event.
  emitter.compress(false).emit("photo", bytes("is small"));  // not deflated again
  // end
  EXPECT_EQ(ada.hears(), R"(["position",3,4])");
  EXPECT_EQ(ada.hears(), R"(["photo",{"_placeholder":true,"num":0}])");
  // example: redis_emitter::emit_args
  const auto arguments = gossamer::make_args("ACME", 3);
  emitter.emit(price_changed, price{"ACME", 3.5});  // a typed event
  emitter.emit_args("price", arguments);            // arguments that exist already
  // end
  EXPECT_EQ(ada.hears(), R"(["price",{"symbol":"ACME","value":3.5}])");
  EXPECT_EQ(ada.hears(), R"(["price","ACME",3])");
  // example: redis_emitter::server_side_emit, redis_emitter::server_side_emit_args
  // All servers get these events in io.sockets().on_server_event("ping", ...).
  emitter.server_side_emit("ping", "hello");
  emitter.server_side_emit_args("ping", arguments);
  // end
  // example: redis_emitter::sockets_join, redis_emitter::sockets_leave
  emitter.in("lobby").sockets_join({"hall", "garden"});
  emitter.in("lobby").sockets_leave("lobby");
  // end
  emitter.to("garden").emit("moved");
  EXPECT_EQ(ada.hears(), R"(["moved"])");
  // example: redis_emitter::disconnect_sockets
  emitter.in(ada.id).disconnect_sockets();  // `true` closes the connection too.
  // end
  EXPECT_TRUE(ada.is_told_to_leave());
  EXPECT_TRUE(eventually([&] { return pings >= 3; }));
}

TEST(ApiRedis, Failure) {
  const auto url = "redis+unix://" + testing::TempDir() + "redis";
  // example: redis_emitter::last_failure, redis_emitter_options::ca_file
  // example: redis_emitter_options::parser
  const gossamer::redis_emitter emitter(url + ".no", "socket.io",
                                        {.ca_file = "", .parser = "json"});
  const std::string cause = emitter.emit("news") ? "" : emitter.last_failure();
  // end
  EXPECT_TRUE(cause.ends_with("No such file or directory")) << cause;
}

}  // namespace
}  // namespace gossamer::api
