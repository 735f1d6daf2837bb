// The conformance server: official protocol suites, real clients and load generators are pointed at
// it.
//
// Configured by environment variables, see README.md. Prints READY once every port listens; SIGTERM
// ends it.
//
// With NODE_PORT it is a node of a cluster. Its apps share the node, and each meets the same app of
// other nodes.
//
// PORT is the app with the default parser. PORT+1 is the same app, with msgpack (profile matrix) or
// with clients of Engine.IO revision 3 let in (profile conformance). PORT+2 (profile matrix) is the
// same with connection state recovery.
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include "examples/conformance/app.hpp"
#include "examples/conformance/heap.hpp"
#include "examples/conformance/other_senders.hpp"
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <gossamer/actors.hpp>
#include <gossamer/admin_ui.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/engine_session.hpp>
#include <gossamer/parser.hpp>
#include <memory>
#include <optional>
#include <random>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace {

using std::chrono::milliseconds;

std::string env(const char* name, const char* otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

std::vector<std::string> list_in(const char* name) {
  std::istringstream text(env(name, ""));
  std::vector<std::string> all;
  for (std::string one; std::getline(text, one, ',');) all.push_back(one);
  return all;
}

// A bare Engine.IO server: each message is sent back as it came.
class echo_client final : public gossamer::client {
 public:
  explicit echo_client(gossamer::engine_session& link) : link_(link) {}
  void on_text(std::string_view message) override {
    send(gossamer::shared_frame::make(gossamer::frame_kind::text, {"4", message}));
  }
  void on_binary(gossamer::bytes message) override {
    send(gossamer::shared_frame::make(gossamer::frame_kind::binary, {message.view()}));
  }
  void on_close(gossamer::disconnect_reason) override {}

 private:
  void send(const gossamer::shared_frame& frame) { (void)link_.send({&frame, 1}); }
  gossamer::engine_session& link_;
};

class echo_acceptor final : public gossamer::session_acceptor {
 public:
  [[nodiscard]] std::unique_ptr<gossamer::client> on_session(
      gossamer::engine_session& link) override {
    return std::make_unique<echo_client>(link);
  }
};

gossamer::options conformance_options() {
  gossamer::options how;
  how.ping_interval = milliseconds(300);
  how.ping_timeout = milliseconds(std::stoul(env("PING_TIMEOUT", "200")));
  how.connect_timeout = milliseconds(1000);
  how.cors = gossamer::http::cors_options{};
  return how;
}

gossamer::options matrix_options() {
  gossamer::options how;
  how.ping_interval = milliseconds(1500);
  how.ping_timeout = milliseconds(std::stoul(env("PING_TIMEOUT", "5000")));
  how.connect_timeout = milliseconds(std::stoul(env("CONNECT_TIMEOUT", "1500")));
  gossamer::http::cors_options cors;
  cors.origin = gossamer::http::origin_policy::fixed("http://allowed.example");
  cors.credentials = true;
  cors.methods = "GET,POST";
  cors.allowed_headers = "x-custom,content-type";
  cors.max_age = 600;
  how.cors = cors;
  how.per_message_deflate.emplace();
  how.cookie.emplace();
  how.allow_request = [](const auto& from, const gossamer::handshake_decision& decide) {
    const auto deny = from->query("deny");
    decide(!deny.has_value(), deny.value_or(""));
  };
  how.allow_eio3 = true;
  return how;
}

gossamer::listen_options address_of(unsigned offset) {
  gossamer::listen_options where;
  where.host = env("HOST", "127.0.0.1");
  where.port = static_cast<std::uint16_t>(std::stoul(env("PORT", "3000")) + offset);
  if (const auto chain = env("TLS_CERT", ""); !chain.empty()) {
    where.tls.emplace().certificates.push_back(
        {.chain_file = chain, .key_file = env("TLS_KEY", chain.c_str())});
  }
  return where;
}

gossamer::cluster_options cluster_of(unsigned offset) {
  gossamer::cluster_options how;
  if (!conformance::is_node()) return how;
  how.name = env("NODE_NAME", "a");
  how.listen = env("NODE_HOST", "127.0.0.1") + ":" + env("NODE_PORT", "");
  how.join = list_in("JOIN");
  how.secret = env("CLUSTER_SECRET", "");
  how.profile = env("CLUSTER_PROFILE", "fast");
  how.control_dir = env("CONTROL_DIR", "");
  how.on_gap = env("ON_GAP", "auto");
  how.filter_by_room = conformance::filters_by_room();
  if (const auto size = env("LINK_QUEUE_BYTES", ""); !size.empty()) {
    how.link_queue_bytes_max = std::stoul(size);
  }
  how.hold_time = std::chrono::milliseconds(std::stol(env("HOLD_TIME", "60000")));
  how.members_min = std::stoul(env("MEMBERS_MIN", "1"));
  how.scope = "app" + std::to_string(offset);
  return how;
}

// For all apps of a node. It ends after them, and before CAF's own objects.
struct shared_system {
  shared_system() {
    gossamer::system_options how;
    how.lanes = static_cast<std::size_t>(std::stoul(env("LANES", "0")));
    how.cluster = true;
    gossamer::configure(config, how);
    system.emplace(config);
  }
  caf::actor_system_config config;
  std::optional<caf::actor_system> system;
};
std::unique_ptr<shared_system> system_of_node;

gossamer::server make_server(gossamer::options how, unsigned offset) {
  if (offset != 0) how.redis.clear();     // the others on Redis know one server
  if (offset != 0) how.drain_delay = {};  // they stop after the first
  if (!conformance::is_node()) return gossamer::server(std::move(how));
  how.cluster = cluster_of(offset);
  return gossamer::server(*system_of_node->system, std::move(how));
}

std::string random_id() {
  static constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz012345";
  std::random_device random;
  std::string id;
  while (id.size() < 20) id += letters[random() % letters.size()];
  return id;
}

gossamer::options options_of(const std::string& profile) {
  auto how = profile == "conformance" ? conformance_options()
             : profile == "matrix"    ? matrix_options()
                                      : gossamer::options();
  how.serve_client = false;
  if (env("GENERATED_IDS", "0") == "1") how.generate_id = [](const auto&) { return random_id(); };
  const auto level = env("LOG", "warn");
  const auto from = level == "debug"  ? gossamer::log_level::debug
                    : level == "info" ? gossamer::log_level::info
                                      : gossamer::log_level::warn;
  how.log = gossamer::logger(from, gossamer::stderr_sink());
  how.lanes = static_cast<std::size_t>(std::stoul(env("LANES", "0")));
  how.redis = env("REDIS_URL", "");
  how.redis_key = env("REDIS_KEY", "socket.io");
  how.redis_ca_file = env("REDIS_CA_FILE", "");
  how.redis_parser = env("REDIS_PARSER", "msgpack");
  how.trusted_proxies = list_in("TRUSTED_PROXIES");
  how.proxy_protocol = env("PROXY_PROTOCOL", "0") == "1";
  how.drain_delay = milliseconds(std::stoul(env("DRAIN_DELAY", "0")));
  return how;
}

// SIGUSR2: memory that nobody uses goes back to the system; prints HEAP and the bytes in use. For
// measurements.
void trim_on_signal() {
  sigset_t trim;
  sigemptyset(&trim);
  sigaddset(&trim, SIGUSR2);
  pthread_sigmask(SIG_BLOCK, &trim, nullptr);
  std::thread([trim] {
    for (int which = 0; sigwait(&trim, &which) == 0;) {
      conformance::trim_heap();
      std::printf("HEAP %zu\n", conformance::heap_bytes());
      std::fflush(stdout);
    }
  }).detach();
}

// The same app in a server of its own.
struct other_app {
  other_app(unsigned its_offset, gossamer::options how, const char* name)
      : offset(its_offset),
        io(make_server(std::move(how), its_offset)),
        app(io, env("INSTANCE", "A"), name) {}
  const unsigned offset;  // from PORT
  gossamer::server io;
  conformance::app app;
};
using other_apps = std::vector<std::unique_ptr<other_app>>;

gossamer::options recovery_options(gossamer::options how) {
  auto& recovery = how.connection_state_recovery.emplace();
  recovery.max_disconnection_duration = milliseconds(std::stoul(env("RECOVERY_MS", "3000")));
  recovery.skip_middlewares = env("RECOVERY_SKIP", "1") == "1";
  if (env("RECOVERY_PARSER", "default") == "msgpack") how.parser = gossamer::msgpack_parser();
  return how;
}

// What is on PORT+1 and PORT+2, if anything.
other_apps other_apps_of(const std::string& profile, echo_acceptor& echo) {
  other_apps all;
  auto how = options_of(profile);
  if (profile == "conformance") {
    how.allow_eio3 = true;
    all.push_back(std::make_unique<other_app>(1, how, "default"));
    all.back()->io.mount_engine("/engine.io", echo);
  } else if (profile == "matrix") {
    all.push_back(std::make_unique<other_app>(2, recovery_options(how), "recovery"));
    how.allow_eio3 = false;
    how.parser = gossamer::msgpack_parser();
    all.push_back(std::make_unique<other_app>(1, how, "msgpack"));
  }
  return all;
}

bool listen(gossamer::server& io, unsigned offset) {
  if (env("HEARS_GAPS", "1") == "1") {
    io.cluster().on_gap([offset](const gossamer::gap& lost) {
      std::printf("GAP %s %s %u\n", std::string(text(lost.cause)).c_str(),
                  lost.node.empty() ? "-" : lost.node.c_str(), offset);
      std::fflush(stdout);
    });
  }
  const auto where = address_of(offset);
  const auto bound = io.listen(where);
  if (!bound) {
    std::fprintf(stderr, "cannot listen on %s:%u: %s\n", where.host.c_str(), where.port,
                 bound.error().message().c_str());
  }
  return bound.has_value();
}

bool listen_ops(gossamer::server& io) {
  const auto port = static_cast<std::uint16_t>(std::stoul(env("OPS_PORT", "0")));
  if (port == 0) return true;
  const auto bound = io.listen_ops({.host = env("HOST", "127.0.0.1"), .port = port});
  if (!bound)
    std::fprintf(stderr, "cannot listen on OPS_PORT: %s\n", bound.error().message().c_str());
  return bound.has_value();
}

int serve() {
  const auto profile = env("PROFILE", "matrix");
  if (profile != "conformance" && profile != "matrix" && profile != "load") {
    std::fprintf(stderr, "PROFILE must be conformance, matrix or load, not %s\n", profile.c_str());
    return 2;
  }
  const gossamer::stop_signals signals;
  trim_on_signal();
  if (conformance::is_node()) system_of_node = std::make_unique<shared_system>();

  echo_acceptor echo;
  gossamer::server io = make_server(options_of(profile), 0);
  std::unique_ptr<conformance::app> app;
  std::optional<conformance::other_senders> senders;
  if (profile == "load") {
    conformance::add_load_events(io);
  } else {
    app = std::make_unique<conformance::app>(io, env("INSTANCE", "A"), "default");
    io.mount_engine("/engine.io", echo);
    if (conformance::is_node()) senders.emplace(io);
  }
  const auto others = other_apps_of(profile, echo);
  if (const std::string password = env("ADMIN_UI_PASSWORD", ""); !password.empty())
    io.serve_admin_ui({.password = password, .write = true, .events_max = 100});
  bool all = listen(io, 0);
  for (const auto& other : others) all = all && listen(other->io, other->offset);
  if (!all || !listen_ops(io)) return 1;
  std::puts("READY");
  std::fflush(stdout);
  signals.wait();
  io.stop({.at_most = milliseconds(2000)});
  for (const auto& other : others) other->io.stop({.at_most = milliseconds(1000)});
  return 0;
}

}  // namespace

int main() {
  int code = 1;
  try {
    code = serve();
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "conformance: %s\n", failed.what());
  }
  system_of_node.reset();
  return code;
}
