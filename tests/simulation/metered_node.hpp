// Stands between the world and a node, and adds up the CPU time of the node's turns. What the node
// sends reaches the world after the turn, so that the virtual network's time does not count.
#pragma once

#include "tests/simulation/world.hpp"

#include <ctime>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

class metered_node final : public node, private environment {
 public:
  metered_node(environment& env, const boot_info& boot, const node_factory& make)
      : env_(env), inner_(make(*this, boot)) {}

  [[nodiscard]] node& inner() { return *inner_; }
  [[nodiscard]] duration cpu_time() const { return cpu_time_; }
  /// Destroys the node, and nothing of the simulator. The world must not run afterwards.
  void destroy_inner() { inner_.reset(); }

  template <class Step>
  void turn(Step step) {
    const duration began = thread_time();
    step();
    wake_ = inner_->wake();
    cpu_time_ += thread_time() - began;
    cpu_time_ -= clock_cost();
    for (auto& [to, bytes] : datagrams_) env_.send_datagram(to, std::move(bytes));
    for (auto& [to, bytes] : writes_) env_.send_link(to, std::move(bytes));
    datagrams_.clear();
    writes_.clear();
  }

  void start(time_point now) override {
    turn([&] { inner_->start(now); });
  }
  void datagram(time_point now, const address& from, std::string_view bytes) override {
    turn([&] { inner_->datagram(now, from, bytes); });
  }
  void link_message(time_point now, const address& from, std::string_view bytes) override {
    turn([&] { inner_->link_message(now, from, bytes); });
  }
  void link_lost(time_point now, const address& peer) override {
    turn([&] { inner_->link_lost(now, peer); });
  }
  void tick(time_point now) override {
    turn([&] { inner_->tick(now); });
  }
  [[nodiscard]] time_point wake() const override { return wake_; }
  void unwell(time_point now, bool is_unwell) override {
    turn([&] { inner_->unwell(now, is_unwell); });
  }
  void leave(time_point now) override {
    turn([&] { inner_->leave(now); });
  }
  [[nodiscard]] bool stopped() const override { return inner_->stopped(); }

 private:
  static duration thread_time() {
    timespec t{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return seconds(t.tv_sec) + std::chrono::nanoseconds(t.tv_nsec);
  }
  /// Reading this clock is a system call, which is a large part of a short turn.
  static duration clock_cost() {
    static const duration cost = [] {
      constexpr int reading_count = 10'000;
      const duration began = thread_time();
      for (int i = 1; i < reading_count; ++i) thread_time();
      return (thread_time() - began) / reading_count;
    }();
    return cost;
  }

  void send_datagram(const address& to, std::string bytes) override {
    datagrams_.emplace_back(to, std::move(bytes));
  }
  void send_link(const address& to, std::string bytes) override {
    writes_.emplace_back(to, std::move(bytes));
  }
  void close_link(const address& to) override { env_.close_link(to); }
  [[nodiscard]] std::uint64_t wall_microseconds() const override {
    return env_.wall_microseconds();
  }
  [[nodiscard]] random_source& random() override { return env_.random(); }
  void trace(std::string_view line) override { env_.trace(line); }

  environment& env_;
  std::vector<std::pair<address, std::string>> datagrams_;
  std::vector<std::pair<address, std::string>> writes_;
  duration cpu_time_{};
  time_point wake_ = time_point::max();
  std::unique_ptr<node> inner_;
};

}  // namespace gossamer::simulation
