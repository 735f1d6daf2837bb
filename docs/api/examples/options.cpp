// The examples of docs/api/options.md: what belongs to Socket.IO and to the process.
#include "gossamer/guarded.hpp"
#include "gossamer/parser.hpp"
#include "tests/unit/api/site.hpp"
#include "tests/unit/server/own_certificate.hpp"

#include <filesystem>
#include <fstream>
#include <set>
#include <sys/socket.h>
#include <sys/stat.h>

namespace gossamer::api {
namespace {

using test::test_client;

constexpr std::string_view polling = "/socket.io/?EIO=4&transport=polling";

// -- Socket.IO ------------------------------------------------------------------------------------

TEST(ApiOptions, Path) {
  // example: options::path, options::add_trailing_slash
  gossamer::options options;
  options.path = "/live";              // clients say io(url, { path: "/live" })
  options.add_trailing_slash = false;  // "/live?EIO=4...", not "/live/?EIO=4..."
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test_client(listen(io)).get("/live?EIO=4&transport=polling").status, 200U);
  EXPECT_EQ(test_client(listen(io)).get(polling).status, 404U);
}

TEST(ApiOptions, ServeClient) {
  const auto dist = std::filesystem::path(testing::TempDir()) / ("dist" + std::to_string(getpid()));
  std::filesystem::create_directories(dist);
  std::ofstream(dist / "socket.io.js") << "// the client";
  // example: options::serve_client, options::client_dir
  gossamer::options options;
  options.serve_client = true;  // the default
  // Such as node_modules/socket.io/client-dist. If the folder is not set, no files are served.
  options.client_dir = dist.string();
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test_client(listen(io)).get("/socket.io/socket.io.js").body, "// the client");
  std::filesystem::remove_all(dist);
}

TEST(ApiOptions, ConnectTimeout) {
  // example: options::connect_timeout
  gossamer::options options;
  // The time to join a namespace, including its middleware. The default is 45 s.
  options.connect_timeout = 50ms;
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  test_client wire(listen(io));
  (void)wire.upgrade("/socket.io/?EIO=4&transport=websocket");
  (void)wire.frame();
  EXPECT_TRUE(wire.ended());
}

TEST(ApiOptions, ChildNamespaces) {
  // example: options::cleanup_empty_child_namespaces, options::child_namespaces_max
  gossamer::options options;
  options.cleanup_empty_child_namespaces = true;  // /desk-1 ends with its last socket
  options.child_namespaces_max = 1;               // The default is 10,000.
  gossamer::server io(options);
  (void)io.of_pattern("/desk-.*");
  // end
  const brief_end quick_stop(io);
  {
    const client ada(io, {.nsp = "/desk-1"});
    EXPECT_EQ(client(io, {.nsp = "/desk-2"}).refused, R"({"message":"too many namespaces"})");
  }
  EXPECT_TRUE(eventually([&] { return !client(io, {.nsp = "/desk-2"}).id.empty(); }));
}

TEST(ApiOptions, Parser) {
  // example: options::parser, msgpack_parser
  gossamer::options options;
  options.parser = gossamer::msgpack_parser();  // clients need socket.io-msgpack-parser
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  test_client wire(listen(io));
  (void)wire.upgrade("/socket.io/?EIO=4&transport=websocket");
  (void)wire.frame();
  // {"type":0,"nsp":"/"} in msgpack
  wire.binary(std::string("\x82\xa4type\x00\xa3nsp\xa1/", 13));
  EXPECT_THAT(wire.frame(), testing::StartsWith("binary:"));
}

TEST(ApiOptions, Recovery) {
  // example: options::connection_state_recovery
  // example: connection_state_recovery_options::max_disconnection_duration
  // example: connection_state_recovery_options::skip_middlewares
  // example: connection_state_recovery_options::bytes_max
  // example: connection_state_recovery_options::sessions_max
  // example: connection_state_recovery_options::session_events_max
  // example: connection_state_recovery_options::revoke_when_away
  gossamer::options options;
  options.connection_state_recovery = gossamer::connection_state_recovery_options{
      .max_disconnection_duration = 60s,  // how long a client may be away
      .skip_middlewares = false,          // ask middleware again
      .bytes_max = 16 << 20,              // the stored events of all clients together
      .sessions_max = 1'000,              // clients that are away at once
      .session_events_max = 500,          // events of one client
      .revoke_when_away = true,           // commands also apply to clients that are away
  };
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  EXPECT_THAT(client(io).connected, HasSubstr("\"pid\":"));
}

// -- the process ----------------------------------------------------------------------------------

TEST(ApiOptions, Lanes) {
  // example: options::lanes, options::pin_cpus, options::lane_inbox_bytes_max
  gossamer::options options;
  options.lanes = 1;        // one thread for all clients, as in Node; 0: one per core
  options.pin_cpus = true;  // each lane stays on its core
  // If more bytes wait for a lane, senders get errc::lane_full.
  options.lane_inbox_bytes_max = 8 << 20;
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  std::set<std::thread::id> threads;
  io.on_connection([&](gossamer::socket) { threads.insert(std::this_thread::get_id()); });
  {
    const client ada(io), bob(io), carol(io);
  }
  (void)io.stop();
  EXPECT_EQ(threads.size(), 1U);
}

TEST(ApiOptions, LogAndSlowHandler) {
  gossamer::guarded<strings> lines;
  // example: options::log, options::slow_handler
  gossamer::options options;
  options.slow_handler = 5ms;  // a handler that runs longer is logged, with its name
  options.log =
      gossamer::logger(gossamer::log_level::warn, [&](gossamer::log_level, std::string_view line) {
        lines.with([&](auto& entries) { entries.emplace_back(line); });
      });
  gossamer::server io(options);
  io.on("save", [] {
    std::this_thread::sleep_for(20ms);  // the other clients of this lane wait meanwhile
    return true;
  });
  // end
  const brief_end quick_stop(io);
  {
    client ada(io);
    EXPECT_EQ(ada.ask(R"(["save"])"), "[true]");
  }
  (void)io.stop();
  EXPECT_THAT(lines.with([](auto& entries) { return entries; }),
              testing::Contains(HasSubstr("handler 'save' blocked lane")));
}

TEST(ApiOptions, Logger) {
  strings lines;
  // example: logger::logger, logger::enabled, logger::write, logger::debug, logger::info
  // example: logger::warn, logger::error, logger::none, stderr_sink, default_logger
  const auto stderr_log = gossamer::logger(gossamer::log_level::error, gossamer::stderr_sink());
  const auto memory_log = gossamer::logger(
      gossamer::log_level::info,
      [&](gossamer::log_level, std::string_view line) { lines.emplace_back(line); });
  memory_log.debug("not kept: its level is lower");
  memory_log.info("started port={}", 3000);
  memory_log.warn("slow");
  memory_log.error("failed");
  memory_log.write(gossamer::log_level::info, "stopped");
  const bool logs_debug = memory_log.enabled(gossamer::log_level::debug);  // false
  gossamer::options options;
  options.log = gossamer::default_logger();  // the default: warnings and errors go to stderr
  options.log = gossamer::logger::none();    // no log at all
  // end
  EXPECT_FALSE(options.log.enabled(log_level::error));
  EXPECT_FALSE(logs_debug);
  EXPECT_TRUE(stderr_log.enabled(log_level::error));
  EXPECT_THAT(lines, ElementsAre("started port=3000", "slow", "failed", "stopped"));
}

TEST(ApiOptions, BlockingThreads) {
  // example: options::blocking_threads
  gossamer::options options;
  options.blocking_threads = 1;  // the functions of io.blocking run one by one
  // end
  options.blocking_threads = 0;
  EXPECT_THROW(server bad(options), std::invalid_argument);
}

TEST(ApiOptions, Bounds) {
  // example: options::send_soft_bytes, options::send_hard_bytes, options::send_cap_bytes
  // example: options::connections_max, options::max_http_buffer_size, options::buffer_bytes_max
  gossamer::options options;
  options.max_http_buffer_size = 100'000;  // bytes of one message from a client
  // A client with more unsent bytes than this gets no volatile packets.
  options.send_soft_bytes = 64 << 10;
  // Above this limit, a client that has stopped reading is closed.
  options.send_hard_bytes = 1 << 20;
  options.send_cap_bytes = 8 << 20;      // Above this limit, any client is closed.
  options.buffer_bytes_max = 256 << 20;  // the buffers of all clients together
  options.connections_max = 1;           // Further connections are answered 503.
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  const client ada(io);
  EXPECT_THAT(ada.open, HasSubstr("\"maxPayload\":100000"));
  EXPECT_EQ(test_client(listen(io)).get(polling).status, 503U);
}

TEST(ApiOptions, Admission) {
  // example: options::connections_per_address_max, options::handshakes_per_second_max
  // example: options::events_per_second_max
  gossamer::options options;
  options.connections_per_address_max = 1;  // further handshakes are answered 429
  options.handshakes_per_second_max = 10;   // for each address; 429 above this rate
  options.events_per_second_max = 100;      // a client that sends more is read more slowly
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  const client ada(io);
  EXPECT_EQ(test_client(listen(io)).get(polling).status, 429U);
}

TEST(ApiOptions, Assignment) {
  // example: options::public_url, options::assign_path, server::assign_url
  gossamer::options options;
  options.public_url = "https://node1.example.org";
  options.assign_path = "/where";
  gossamer::server io(options);
  // assign_url() chooses a node as the route does.
  const auto pick_url = [&] { return io.assign_url().value_or("none is ready"); };
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(pick_url(), "none is ready");
  test_client http(listen(io));
  EXPECT_EQ(http.get("/where").body, R"({"url":"https://node1.example.org"})");
  EXPECT_EQ(http.get("/assign").status, 404U);
  EXPECT_EQ(pick_url(), options.public_url);
}

TEST(ApiOptions, Timeouts) {
  // example: options::keep_alive_timeout, options::headers_timeout
  // example: options::http_request_body_timeout
  gossamer::options options;
  options.keep_alive_timeout = 620s;  // behind Google's load balancer
  options.headers_timeout = 5s;
  options.http_request_body_timeout = 60s;
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test_client(listen(io)).get(polling).header("Keep-Alive"), "timeout=620");
}

TEST(ApiOptions, Ops) {
  // example: options::ops, ops_options::host, ops_options::port, options::lane_hangs_after
  // example: options::public_probes
  gossamer::options options;
  // The port opens with the first listen().
  options.ops = gossamer::ops_options{.host = "127.0.0.1", .port = 0};
  options.lane_hangs_after = 2s;  // a lane that is held longer makes /healthz answer 503
  options.public_probes = true;
  gossamer::server io(options);
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test_client(listen(io)).get("/healthz").status, 200U);
  EXPECT_EQ(test_client(io.ops_address()->port).get("/healthz").body, R"({"status":"ok"})");
}

// -- addresses ------------------------------------------------------------------------------------

TEST(ApiOptions, ListenOptions) {
  server io(two_lanes());
  const brief_end quick_stop(io);
  const auto file = testing::TempDir() + "api_" + std::to_string(getpid()) + ".sock";
  // example: listen_options::host, listen_options::port, listen_options::unix_mode
  const auto tcp_bound = io.listen({.host = "127.0.0.1", .port = 0});
  const auto unix_bound = io.listen({.host = "unix:" + file, .unix_mode = 0660});
  if (!tcp_bound || !unix_bound) {
    std::fputs("cannot listen\n", stderr);
    return;
  }
  // end
  ASSERT_TRUE(tcp_bound && unix_bound);
  // example: listen_options::further
  const auto first =
      io.listen({.host = "127.0.0.1", .port = 0, .further = {{"unix:" + file + "2"}}});
  // end
  EXPECT_TRUE(first);
  EXPECT_EQ(::access((file + "2").c_str(), F_OK), 0);
  struct stat info{};
  ASSERT_EQ(::stat(file.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777U, 0660U);
}

TEST(ApiOptions, SharedPort) {
  server io(two_lanes());
  const brief_end quick_stop(io);
  const int listening_fd = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(::listen(listening_fd, 16), 0);  // on any free port
  // example: listen_options::fd
  const auto bound = io.listen({.fd = listening_fd});  // from a process that shares its port
  // end
  EXPECT_EQ(test_client(bound.value().port).get(polling).status, 200U);
}

TEST(ApiOptions, Launched) {
  // example: launched
  gossamer::options options;
  // launched() may replace this address.
  gossamer::listen_options address{.host = "127.0.0.1", .port = 0};
  gossamer::launched(options, address);
  gossamer::server io(options);
  const auto bound = io.listen(address);
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test_client(bound.value().port).get(polling).status, 200U);
}

TEST(ApiOptions, Proxies) {
  // example: options::trusted_proxies, options::proxy_protocol, options::drain_delay
  gossamer::options options;
  // X-Forwarded-For and -Proto count from these addresses.
  options.trusted_proxies = {"10.0.0.0/8"};
  options.proxy_protocol = true;  // The proxies send a PROXY header first.
  // Before it stops, the server is unready for this time, but still accepts clients.
  options.drain_delay = 10ms;
  gossamer::server io(options);
  // end
  const auto bound = io.listen({.host = "127.0.0.1", .port = 0});
  EXPECT_EQ(test_client(bound.value().port).get("/").status, 404U) << "other peers send no header";
  const auto started_at = std::chrono::steady_clock::now();
  EXPECT_TRUE(io.stop().clean);
  EXPECT_GE(std::chrono::steady_clock::now() - started_at, options.drain_delay);
}

TEST(ApiOptions, Stop) {
  // example: options::drain_time, options::notify, notify_options::socket, notify_options::watchdog
  gossamer::options options;
  options.drain_time = 5s;  // a server that stops closes its clients one by one, not all at once
  options.notify.socket = "@manager";  // launched() reads NOTIFY_SOCKET for this option,
  options.notify.watchdog = 30s;       // and WATCHDOG_USEC for this one.
  gossamer::server io(options);
  // end
  EXPECT_TRUE(io.stop().clean);
}

TEST(ApiOptions, Tls) {
  server io(two_lanes());
  const brief_end quick_stop(io);
  const test::own_certificate certificate;
  const auto chain_pem = certificate.options().certificates[0].chain_file;
  const auto key_pem = certificate.options().certificates[0].key_file;
  // example: listen_options::tls, tls_options::certificates, tls_certificate::chain_file
  // example: tls_certificate::key_file, tls_options::ciphers
  gossamer::http::tls_options tls;
  tls.certificates.push_back({.chain_file = chain_pem, .key_file = key_pem});
  tls.ciphers = "HIGH:!aNULL";  // for TLS 1.2; empty: OpenSSL's default
  const auto bound = io.listen({.host = "127.0.0.1", .port = 0, .tls = tls});
  // end
  test_client wire(bound.value().port);
  wire.start_tls();
  EXPECT_EQ(wire.get(polling).status, 200U);
}

}  // namespace
}  // namespace gossamer::api
