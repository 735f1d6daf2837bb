// A node with its own actor system, lanes and sockets on 127.0.0.1. Several of them in one process
// make a real cluster.
#pragma once

#include "runtime/lanes/actor_runtime_caf.hpp"
#include "runtime/links/basp/node_hub_caf.hpp"
#include "runtime/links/basp/node_identity_caf.hpp"
#include "runtime/node/cluster_node.hpp"
#include "runtime/node/node_port.hpp"
#include "runtime/node/socket_network.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <type_traits>
#include <vector>

namespace gossamer::links {

using namespace gossamer::net;
using namespace gossamer::node;

inline constexpr membership::address loopback{
    {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127, 0, 0, 1}, 0};

/// Settings with fast timing, and a common secret.
inline cluster_settings test_settings(const std::string& name) {
  cluster_settings s;
  s.name = name;
  s.listen = loopback;
  s.label = "test";
  membership::aead_key key;
  key.fill(7);
  s.keys = membership::key_ring(key);
  s.timing = membership::fast_profile();
  s.timing.probe_interval = milliseconds(100);
  s.timing.probe_timeout = milliseconds(40);
  s.timing.gossip_interval = milliseconds(20);
  s.timing.leave_linger = milliseconds(200);
  return s;
}

class test_node final : private cluster::adapter::receiver {
 public:
  explicit test_node(cluster_settings settings)
      : signals(std::make_shared<node_signals>(settings.link)),
        runtime_(lane_options{.lanes = 1}, [](auto& config) { configure(config); }) {
    cluster_node::listeners tell;
    tell.message = [this](const cluster::receipt& of, cluster::message&& what) {
      receiver(of, std::move(what));
    };
    on_service([&] {
      auto opened =
          socket_network::open(runtime_.lanes().service(), settings, [this](carrier_events& to) {
            return std::make_unique<node_hub>(runtime_.system(), runtime_.lanes().service(),
                                              guard_limits{1U << 20U, 32U << 20U}, to);
          });
      if (opened) {
        network_ = opened->get();
        const auto port = std::make_shared<node_port>(lanes(), "gaps", settings.label, signals);
        node_ = std::make_unique<cluster_node>(lanes(), std::move(settings), std::move(*opened),
                                               std::move(tell), signals);
        port->set_receiver(this);
        node_->attach(port);
      } else {
        complaint_ = opened.error().text;
      }
    });
  }
  ~test_node() { stop(); }

  /// Ends without a word to the others, like a killed process.
  void stop() {
    if (stopped_) return;
    stopped_ = true;
    on_service([this] { node_.reset(); });
    static_cast<void>(runtime_.stop(seconds(5)));
  }

  /// Runs `what` on the service lane, and returns its result.
  template <class F>
  auto on_service(F what) -> std::invoke_result_t<F> {
    std::packaged_task<std::invoke_result_t<F>()> task(std::move(what));
    auto result = task.get_future();
    static_cast<void>(runtime_.lanes().service().post([&task] { task(); }));
    return result.get();
  }

  /// Names of this node and of living members with an open link, in alphabetical order.
  [[nodiscard]] std::vector<std::string> linked() {
    return on_service([this] {
      std::vector<std::string> names;
      for (const member_view& m : node_->view().members) {
        const bool lives =
            m.state == membership::status::alive || m.state == membership::status::suspect;
        if (lives && m.linked) names.push_back(m.record.name);
      }
      std::sort(names.begin(), names.end());
      return names;
    });
  }
  [[nodiscard]] membership::status state_of(const std::string& name) {
    return on_service([&] {
      const auto all = node_->view().members;
      const auto found = std::find_if(all.begin(), all.end(),
                                      [&](const member_view& m) { return m.record.name == name; });
      return found == all.end() ? membership::status::left : found->state;
    });
  }
  [[nodiscard]] membership::address at() {
    return on_service([this] { return node_->self().endpoint; });
  }
  [[nodiscard]] cluster_node& node() { return *node_; }  // only on the service lane
  [[nodiscard]] socket_network& network() { return *network_; }
  /// Only on the service lane. False if the message is too large.
  bool send(const node_id& to, const cluster::message& m, cluster::priority how) {
    return !node_->core().send(lanes().service().now(), {&to, 1}, m, how);
  }
  [[nodiscard]] lane_group& lanes() { return runtime_.lanes(); }
  [[nodiscard]] const std::string& complaint() const { return complaint_; }

  const std::shared_ptr<node_signals> signals;
  /// Only on the service lane.
  std::function<void(const cluster::receipt&, cluster::message&&)> receiver =
      [this](const auto& of, auto&&) { node_->handled(of); };
  std::atomic<int> gaps{0};

 private:
  void receive(const cluster::receipt& of, cluster::message&&) override { node_->handled(of); }
  void missed(const gap&) override { ++gaps; }
  std::size_t room_size(std::string_view, std::string_view) override { return 0; }

  actor_runtime runtime_;
  socket_network* network_ = nullptr;
  std::unique_ptr<cluster_node> node_;
  std::string complaint_;
  bool stopped_ = false;
};

/// True as soon as `what` is, false after a minute.
inline bool eventually(const std::function<bool()>& what) {
  const auto end = clock::now() + seconds(60);
  while (!what()) {
    if (clock::now() > end) return false;
    std::this_thread::sleep_for(milliseconds(10));
  }
  return true;
}

}  // namespace gossamer::links
