// A simulated node with the production presence `tracker` as its service. It keeps the lists that a
// subscriber would make of the published changes.
#pragma once

#include "runtime/presence/tracker.hpp"
#include "tests/simulation/service_node.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace gossamer::simulation {

class presence_node final : public service_node {
 public:
  static constexpr seconds linger{5};

  struct listener {
    std::function<void(const presence_node&)> published;
    /// It has closed its sockets, or its process ends.
    std::function<void(const presence_node&)> closes;
    std::function<void(const presence_node&, const std::string&)> wrong;
  };

  presence_node(environment& env, const boot_info& boot, const wired_options& options,
                time_point now, listener heard);
  ~presence_node() override { heard_.closes(*this); }

  void start(time_point now) override;
  void leave(time_point now) override;

  void connect(time_point now, const room_presence::user_key& key, const std::string& info);
  void disconnect(time_point now, const room_presence::user_key& key);
  void set_info(time_point now, const room_presence::user_key& key, const std::string& info);

  [[nodiscard]] bool takes_clients() const { return !leaves_at_ && has_joined(); }
  [[nodiscard]] bool has_subscribers() const { return !sockets_.empty(); }
  /// The info of each listed user.
  [[nodiscard]] const std::map<room_presence::user_key, std::string>& listed() const {
    return listed_;
  }

 private:
  struct service;

  void settle() override;
  void apply(const presence_change& change);
  void on_message(cluster::exchange_effects::delivery d) override;
  void on_unreadable(error_code why) override { heard_.wrong(*this, why.message()); }
  [[nodiscard]] time_point load_wake() const override;

  const listener heard_;
  room_presence::tracker tracker_{linger};
  const std::shared_ptr<service> service_;
  std::multiset<room_presence::user_key> sockets_;
  std::map<room_presence::user_key, std::string> listed_;
  std::optional<time_point> leaves_at_;
};

}  // namespace gossamer::simulation
