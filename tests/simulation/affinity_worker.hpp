// A model of the Node application on one machine. It keeps its own list of keys, and reaches its
// child (affinity_node.hpp) over a link with a delay, so that calls and reports cross.
#pragma once

#include "tests/simulation/affinity_ledger.hpp"
#include "tests/simulation/affinity_node.hpp"

#include <deque>

namespace gossamer::simulation {

class affinity_worker final : public affinity_node::application {
 public:
  using offer_handler = std::function<void(const node_id& taker, const std::string& key)>;

  affinity_worker(world& machines, std::size_t machine, affinity_ledger& ledger,
                  offer_handler on_offer)
      : world_(machines), machine_(machine), ledger_(ledger), on_offer_(std::move(on_offer)) {}

  /// Names the keys that the application has to a new child, and lets it serve.
  void attach(affinity_node& child, bool has_store);
  /// Ends the child but not the application, which starts another child after `delay`.
  void restart_child(duration delay);
  /// Ignores the end of the child, because the run is over.
  void detach() { child_ = nullptr; }

  void locate(const std::string& key, affinity::lookup_mode mode);
  /// These three do nothing unless the application has the key, and is not handing it over.
  void use(const std::string& key);
  void release(const std::string& key);
  void hand_over(const std::string& key);
  void check_lookups() const;

  /// Returns when the application has last been without a child.
  [[nodiscard]] time_point childless_at() const {
    return child_ == nullptr ? world_.now() : attached_at_;
  }
  /// Returns null while no child runs.
  [[nodiscard]] affinity_node* child() const { return child_; }
  [[nodiscard]] bool is_running() const { return child_ != nullptr && !world_.is_paused(machine_); }
  [[nodiscard]] bool is_serving() const { return is_running() && !is_stopping_; }
  [[nodiscard]] const std::map<std::string, affinity::tenure>& keys() const { return keys_; }

 private:
  using link_queue = std::deque<std::function<void()>>;
  struct open_lookup {
    std::string key;
    time_point asked_at;
    bool is_made = false;
  };

  void on_located(std::uint64_t number, affinity::lookup_result result,
                  const node_id& holder) override;
  void on_taken(const std::string& key, const affinity::tenure& terms) override;
  void on_displaced(const std::string& key, const node_id& holder, bool is_conflict) override;
  void on_lapsed(const std::string& key) override;
  void on_note(const node_id& sender, const affinity::key_change& note) override;
  void on_stopping() override;
  void on_ended() override;

  void post(link_queue& queue, std::function<void()> message);
  void deliver_later(link_queue& queue);
  /// Holds a key that a former child or another worker has held.
  void adopt(const std::string& key, affinity::tenure terms, bool is_lapsed);
  [[nodiscard]] bool keeps(const std::string& key) const {
    return keys_.contains(key) && !leaving_keys_.contains(key);
  }

  world& world_;
  const std::size_t machine_;
  affinity_ledger& ledger_;
  const offer_handler on_offer_;
  affinity_node* child_ = nullptr;
  link_queue to_child_;
  link_queue to_application_;
  std::map<std::string, affinity::tenure> keys_;
  std::set<std::string> leaving_keys_;
  std::set<std::string> lapsed_keys_;
  std::map<std::uint64_t, open_lookup> lookups_;
  std::uint64_t lookup_count_ = 0;
  time_point attached_at_{};
  bool is_stopping_ = false;
  bool is_restarting_ = false;
};

}  // namespace gossamer::simulation
