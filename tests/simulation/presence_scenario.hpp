// Presence under faults, with clients that connect, change their info and go.
//
// At any time, each published change fits the list before it.
// After the faults: once membership and links have been settled, and a user unchanged, for the
// linger and `exact_within`, each node lists the user exactly if it has a socket, and all with the
// same info. In a rolling plan clients only reconnect, and no subscriber ever sees a list that
// lacks one.
#pragma once

#include "tests/simulation/presence_node.hpp"
#include "tests/simulation/scenario.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::simulation {

class presence_scenario final : public scenario {
 public:
  static constexpr seconds exact_within{2};

  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {}
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override { return seconds(is_rolling_ ? 4 : 45); }
  void settled(world&) override {}
  [[nodiscard]] duration calm_time() const override { return seconds(8); }
  void end(world& w) override;

  [[nodiscard]] std::size_t comparisons() const { return comparisons_; }

 private:
  struct client {
    room_presence::user_key key;
    std::optional<std::size_t> machine{};
    time_point returns_at{};
  };

  [[nodiscard]] presence_node* running(std::size_t machine) const;
  [[nodiscard]] std::vector<presence_node*> all() const;
  [[nodiscard]] std::string some_info();
  [[nodiscard]] bool is_steady() const {
    return all_came_at_ && world_->now() > *all_came_at_ + seconds(1);
  }
  void work();
  void connect(client& who);
  void disturb(client& who);
  void goes(client& who);
  [[nodiscard]] bool is_membership_settled() const;
  void compare_lists();
  void wrong(const presence_node& who, const std::string& what);

  world* world_ = nullptr;
  seeded_random random_{0};
  wired_options options_;
  std::vector<client> clients_;
  std::map<room_presence::user_key, time_point> changed_at_;
  time_point faults_end_;
  std::optional<time_point> settled_at_;
  std::optional<time_point> all_came_at_;
  std::size_t info_bytes_ = 0;
  std::size_t comparisons_ = 0;
  bool is_rolling_ = false;
  bool has_ended_ = false;
};

}  // namespace gossamer::simulation
