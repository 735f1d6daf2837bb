// An Engine.IO server on loopback for tests: several lanes, a port that the kernel selects, and an
// application that echoes messages and records events.
#pragma once

#include "gateway/http/exchange.hpp"
#include "gateway/http/server.hpp"
#include "gateway/transport/engine.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <gtest/gtest.h>

#include "test_client.hpp"
#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::test {

using transport::engine;
using transport::engine_options;
using transport::engine_stats;

/// Lines from any thread; a test waits for the next one.
class journal {
 public:
  void write(std::string line) {
    const std::scoped_lock lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }
  std::string next() {
    std::unique_lock lock(mutex_);
    if (!changed_.wait_for(lock, seconds(patience_s), [this] { return !lines_.empty(); })) {
      return "(nothing)";
    }
    std::string line = std::move(lines_.front());
    lines_.pop_front();
    return line;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> lines_;
};

/// Echoes each message. Some texts are commands.
class echo_client final : public client {
 public:
  using order = std::function<void(engine_session&, std::string_view)>;
  using call = std::function<void(engine_session&)>;
  echo_client(engine_session& session, journal& notes, const order& orders, const call& on_end)
      : session_(session), notes_(notes), orders_(orders), on_end_(on_end) {}

  void on_text(std::string_view message) override {
    if (message.starts_with("!")) return orders_(session_, message.substr(1));
    if (message.starts_with("note ")) return notes_.write(std::string(message));
    const auto frame = shared_frame::make(frame_kind::text, {"4", message});
    session_.send({&frame, 1});
  }
  void on_binary(bytes message) override {
    const auto frame = shared_frame::make(frame_kind::binary, {message.view()});
    session_.send({&frame, 1});
  }
  void on_close(disconnect_reason reason) override {
    if (on_end_) on_end_(session_);
    notes_.write("closed: " + std::string(text(reason)));
  }

 private:
  engine_session& session_;
  journal& notes_;
  const order& orders_;
  const call& on_end_;
};

class echo_acceptor final : public session_acceptor {
 public:
  std::unique_ptr<client> on_session(engine_session& session) override {
    if (on_open) on_open(session);
    return std::make_unique<echo_client>(session, notes, orders, on_end);
  }
  journal notes;
  std::function<void(engine_session&)> on_open;
  std::function<void(engine_session&)> on_end;
  echo_client::order orders = [](engine_session& session, std::string_view order) {
    if (order == "close") session.close(disconnect_reason::forced_close);
    if (order == "close twice") {
      session.close(disconnect_reason::forced_close);
      session.close(disconnect_reason::forced_server_close);
    }
  };
};

/// Passes requests to the engine, and notes each POST when its head arrives.
class noted_engine final : public http::request_handler {
 public:
  noted_engine(std::shared_ptr<engine> served, journal& heads)
      : served_(std::move(served)), heads_(heads) {}
  void on_head(const std::shared_ptr<http::exchange>& incoming) override {
    served_->on_head(incoming);
    if (incoming->req().method == http::method::post) heads_.write("POST");
  }
  void on_body(std::shared_ptr<http::exchange> incoming) override {
    served_->on_body(std::move(incoming));
  }
  void on_abort(std::uint64_t number) override { served_->on_abort(number); }
  void on_body_too_large() override { served_->on_body_too_large(); }

 private:
  std::shared_ptr<engine> served_;
  journal& heads_;
};

/// Requests below the engine's path go to the engine. Others get 404.
class engine_routes final : public http::route_table {
 public:
  class not_found final : public http::request_handler {
    void on_body(std::shared_ptr<http::exchange> incoming) override {
      incoming->respond(http::plain_response(404));
    }
  };
  explicit engine_routes(journal& heads) : heads_(heads) {}
  http::route_choice choose(const http::request& head) const override {
    if (!head.path().starts_with(served->path())) return {std::make_shared<not_found>(), 0};
    return {std::make_shared<noted_engine>(served, heads_), served->options().max_http_buffer_size};
  }
  std::shared_ptr<engine> served;

 private:
  journal& heads_;
};

class test_server {
 public:
  using nodes_maker = std::function<std::shared_ptr<transport::session_nodes>(lane_group&)>;
  explicit test_server(engine_options options = {}, std::size_t lanes = 3,
                       std::shared_ptr<http::tls_context> tls = nullptr,
                       const nodes_maker& nodes = {})
      : lanes_(lanes_of(lanes)), routes_(heads), http_(lanes_, routes_) {
    options.log = logger(log_level::debug, [this](log_level, std::string_view line) {
      log.write(std::string(line));
    });
    if (nodes) options.nodes = nodes(lanes_);
    lanes_.start();
    routes_.served = engine::make(http_, app, std::move(options));
    http::listen_options where;
    where.address = "127.0.0.1";
    where.tls = std::move(tls);
    port_ = http_.listen(std::move(where)).value().port;
  }
  ~test_server() {
    http_.stop_listening();
    lanes_.stop(seconds(10));
    routes_.served.reset();
  }

  [[nodiscard]] test_client connect() const { return test_client(port_); }
  [[nodiscard]] engine& io() { return *routes_.served; }
  [[nodiscard]] engine_stats stats() { return io().stats(); }
  /// The number of deliveries that the clients' lanes have received so far.
  [[nodiscard]] std::uint64_t deliveries() {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < lanes_.size(); ++i) {
      for (const auto each : lanes_.at(i).stats().accepted) sum += each;
    }
    return sum;
  }
  [[nodiscard]] lane_group& lanes() { return lanes_; }

  [[nodiscard]] http::server& http() { return http_; }

  echo_acceptor app;
  journal log;
  journal heads;  // a line for each POST to the engine whose head has arrived

 private:
  static lane_options lanes_of(std::size_t count) {
    lane_options options;
    options.lanes = count;
    return options;
  }

  lane_group lanes_;
  engine_routes routes_;
  http::server http_;
  std::uint16_t port_ = 0;
};

/// Default options, changed by `change(engine_options&)`.
template <class Change>
engine_options with(Change&& change) {
  engine_options options;
  change(options);
  return options;
}

inline std::string url(std::string_view transport, std::string_view sid = {}) {
  std::string target = "/socket.io/?EIO=4&transport=" + std::string(transport);
  if (!sid.empty()) target += "&sid=" + std::string(sid);
  return target;
}

inline std::string sid_of(std::string_view open_packet) {
  const auto at = open_packet.find("\"sid\":\"");
  return at == std::string_view::npos ? std::string() : std::string(open_packet.substr(at + 7, 20));
}

/// Opens a polling session over `by`.
inline std::string open_polling(test_client& by) {
  return sid_of(by.get(url("polling")).body);
}

/// Opens a WebSocket session over `by`, and reads the open packet.
inline std::string open_websocket(test_client& by) {
  EXPECT_EQ(by.upgrade(url("websocket")).status, 101U);
  return sid_of(by.frame());
}

}  // namespace gossamer::test
