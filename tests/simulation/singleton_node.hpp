// A simulated node with the production `singleton_election`, and a model of the rest of
// actors/supervision. Its calls are numbers, which travel on the link like the envelopes of actors.
#pragma once

#include "runtime/shards/singleton_election.hpp"
#include "tests/simulation/service_node.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::simulation {

class singleton_node final : public service_node {
 public:
  static constexpr duration handover_time = seconds(10);

  struct listener {
    std::function<void(const singleton_node&)> starts;
    /// A call has reached the node of an instance, which has handled or refused it.
    std::function<void(std::uint64_t number, bool is_handled)> arrives;
    std::function<void(const std::string&)> wrong;
  };

  singleton_node(environment& env, const boot_info& boot, const wired_options& options,
                 time_point now, bool offers, listener callbacks);

  void start(time_point now) override;
  void leave(time_point now) override;
  void call(time_point now, std::uint64_t number);

  [[nodiscard]] bool offers() const { return offers_; }
  [[nodiscard]] bool is_leaving() const { return stage_ != stage::serving; }
  /// The fence of the instance that runs here.
  [[nodiscard]] std::optional<std::uint64_t> fence() const { return fence_; }
  [[nodiscard]] const shards::singleton_election& election() const { return election_; }

 private:
  enum class stage : std::uint8_t { serving, draining, closing, flushing, gone };
  struct service;

  void settle() override;
  void take_turn();
  void go_on_leaving();
  void on_message(cluster::exchange_effects::delivery message) override {
    exchange().consumed(message.from, message.place, now());
  }
  void on_unreadable(error_code error) override { callbacks_.wrong(error.message()); }
  [[nodiscard]] time_point load_wake() const override;

  environment& machine_;
  const bool offers_;
  const listener callbacks_;
  shards::singleton_election election_{handover_time};
  std::deque<std::uint64_t> waiting_;
  std::optional<std::uint64_t> fence_;
  time_point ends_at_ = time_point::max();  // It is set once the instance has its exit message.
  stage stage_ = stage::serving;
  time_point stage_until_ = time_point::max();
  bool has_news_ = false;
};

}  // namespace gossamer::simulation
