// What a load test does, and when it has failed. docs/bench.md explains each setting.
#pragma once

#include "gateway/program/bench/script.hpp"
#include "gateway/program/bench/url.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::bench {

enum class scenario_kind : std::uint8_t { idle, echo, broadcast, rooms, churn, http, script };
enum class transport : std::uint8_t { upgrade, websocket, polling };

struct thresholds {
  std::optional<double> p99_ms;
  double loss_percent = 0;
  std::uint64_t errors = 0;  // doubled and reordered events count too
  std::optional<double> per_second;
};

struct settings {
  scenario_kind kind = scenario_kind::echo;
  std::string name = "echo";  // for people
  std::shared_ptr<const script> steps;
  std::vector<url> urls;

  // The clients.
  std::size_t clients = 100;
  std::size_t threads = 1;
  transport transport_mode = transport::upgrade;
  bool is_sticky = true;  // false: each connection of a client goes to the next URL
  std::string engine_path = "/socket.io/";
  std::optional<boost::json::value> auth;  // an object, with the built-in variables of scripts
  std::vector<std::string> headers;
  std::vector<std::string> sources;
  bool verifies_tls = true;
  std::string ca_file;
  std::string tls_groups;  // as OpenSSL lists them; empty: those of the system

  // The load.
  double rate = 0;  // a second, of all clients together; 0: a closed loop
  std::size_t in_flight = 1;
  std::size_t payload_bytes = 64;
  std::size_t room_size = 10;
  std::string event;  // empty: that of the scenario
  bool asks_ack = false;
  std::string method = "GET";
  std::string body;

  duration ramp_up{};
  duration warm_up = seconds(1);
  duration measured = seconds(10);
  duration timeout = seconds(10);

  // The server.
  std::vector<int> pids;
  std::vector<url> metrics;
  thresholds bounds;

  /// False if clients come and go all the time.
  [[nodiscard]] bool keeps_clients() const {
    return kind != scenario_kind::churn && kind != scenario_kind::http;
  }
  /// So many consecutive clients get the same events. The first one sends them.
  [[nodiscard]] std::size_t group_size() const {
    if (kind == scenario_kind::broadcast) return clients;
    return kind == scenario_kind::rooms ? room_size : 1;
  }
  [[nodiscard]] std::size_t groups() const { return (clients + group_size() - 1) / group_size(); }
};

}  // namespace gossamer::bench
