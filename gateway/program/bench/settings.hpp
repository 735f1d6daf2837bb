// What a load test does, and when it has failed. docs/reference/bench.md explains each setting.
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
  std::uint64_t errors = 0;  // Doubled and reordered events count as errors too.
  std::optional<double> per_second;
};

struct settings {
  scenario_kind kind = scenario_kind::echo;
  std::string name = "echo";  // The scenario's name in reports.
  std::shared_ptr<const script> steps;
  std::vector<url> urls;

  // These settings say how the clients connect.
  std::size_t clients = 100;
  std::size_t threads = 1;
  transport transport_mode = transport::upgrade;
  bool is_sticky = true;  // If false, the connections of one client are spread over the URLs.
  std::string engine_path = "/socket.io/";
  /// The handshake's `auth` object, which may use the built-in variables of scripts.
  std::optional<boost::json::value> auth;
  std::vector<std::string> headers;
  std::vector<std::string> sources;
  bool verifies_tls = true;
  std::string ca_file;
  std::string tls_groups;  // Key exchanges in OpenSSL's syntax. Empty means the system's list.

  // These settings say what the clients send.
  /// Sends per second of all clients together. With 0, each answer causes the next send.
  double rate = 0;
  std::size_t in_flight = 1;
  std::size_t payload_bytes = 64;
  std::size_t room_size = 10;
  std::string event;  // The event's name. Empty means the scenario's usual name.
  bool asks_ack = false;
  std::string method = "GET";
  std::string body;

  duration ramp_up{};
  duration warm_up = seconds(1);
  duration measured = seconds(10);
  duration timeout = seconds(10);

  // These settings say how the server is measured and judged.
  std::vector<int> pids;
  std::vector<url> metrics;
  thresholds bounds;

  /// Returns true if the clients connect once and stay, and false if they come and go.
  [[nodiscard]] bool keeps_clients() const {
    return kind != scenario_kind::churn && kind != scenario_kind::http;
  }
  /// Returns how many consecutive clients get the same events. A group's first client sends them.
  [[nodiscard]] std::size_t group_size() const {
    if (kind == scenario_kind::broadcast) return clients;
    return kind == scenario_kind::rooms ? room_size : 1;
  }
  [[nodiscard]] std::size_t groups() const { return (clients + group_size() - 1) / group_size(); }
};

}  // namespace gossamer::bench
