// A simulated node with sessions and entities as its services. It stops as a server does.
#pragma once

#include "tests/simulation/entity_load.hpp"
#include "tests/simulation/service_node.hpp"
#include "tests/simulation/session_load.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace gossamer::simulation {

struct handover_options {
  wired_options wired;
  entities::call_limits calls;
  entity_store* store = nullptr;
};

class handover_node final : public service_node {
 public:
  /// A leaving node waits so long for the handover, and again for its links.
  static constexpr duration leave_time_max = seconds(10);

  struct listener {
    std::function<void(const handover_node&, const membership::notice&)> member;
    std::function<void(const handover_node&, const cluster::link_notice&)> link;
    /// It is about to serve shards in a new term.
    std::function<void(const handover_node&)> serves;
    /// It has begun to leave.
    std::function<void()> leaves;
    /// The process ends.
    std::function<void(const handover_node&)> ends;
    std::function<void(const handover_node&, const std::string&)> wrong;
  };

  handover_node(environment& env, const boot_info& boot, const handover_options& options,
                time_point now, session_ledger& clients, entity_ledger& calls, listener heard);
  ~handover_node() override { heard_.ends(*this); }

  void start(time_point now) override;
  void leave(time_point now) override;
  /// Calls `what` as one turn of the node.
  void act(time_point now, const std::function<void(handover_node&)>& what);

  [[nodiscard]] session_load& sessions() { return *sessions_; }
  [[nodiscard]] entity_load& entities() { return *entities_; }
  [[nodiscard]] const entity_load& entities() const { return *entities_; }
  [[nodiscard]] bool takes_clients() const { return stage_ == stage::serving && has_joined(); }
  /// False once its services have ended.
  [[nodiscard]] bool is_open() const { return stage_ <= stage::handing_over; }
  [[nodiscard]] bool is_idle() const { return hub().is_idle() && sessions_->is_idle(); }

 private:
  enum class stage : std::uint8_t { serving, handing_over, flushing, gone };

  void settle() override;
  void go_on_leaving();
  void on_member(const membership::notice& n) override;
  void on_link(const cluster::link_notice& n) override;
  void on_message(cluster::exchange_effects::delivery d) override;
  void on_unreadable(error_code why) override;
  [[nodiscard]] time_point load_wake() const override;

  listener heard_;
  std::shared_ptr<session_load> sessions_;
  std::shared_ptr<entity_load> entities_;
  stage stage_ = stage::serving;
  time_point stage_until_ = time_point::max();
};

}  // namespace gossamer::simulation
