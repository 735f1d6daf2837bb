// Finds the seeds of a node, which are the addresses through which it joins its cluster. The search
// repeats while the node runs, because members come and go.
//
// A source of seeds is an address, a DNS name, a file or a program. `discovery_plan` says when each
// source is asked. A change of a file is noticed within `file_interval`.
//
// Runs on: its lane, which never waits for DNS or programs. It reads files
//   there, so they should be on a local disk.
// Owns: the lookups that are under way. The destructor ends them.
// Errors: a source that fails is logged once, and once more when it works again.
#pragma once

#include "runtime/discovery/discovery_plan.hpp"
#include "runtime/discovery/seed_lookup.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/membership/address.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::discovery {

struct discovery_settings {
  std::vector<seed_source> sources{};
  membership::address self{};                     // This node's address, which is never a seed.
  std::vector<membership::address> remembered{};  // The peers of the last boot; see peer_store.
  std::string dns_servers{};  // Other DNS servers, for tests; see resolver_cares.
};

class discovery final : private timer {
 public:
  static constexpr duration file_interval = seconds(2);

  using changed = std::function<void(std::vector<membership::address>)>;
  /// Calls `on_change` with all seeds whenever they or `has_lookup` change, for
  /// `swim::seeds_resolved`. The first call comes in a later turn.
  discovery(lane& home, discovery_settings settings, changed on_change);
  discovery(const discovery&) = delete;
  discovery& operator=(const discovery&) = delete;
  ~discovery() override;

  /// Call it with false when the node has found the first member, and with true when the last one
  /// is gone. At first the node is alone.
  void set_alone(bool is_alone);
  /// While this is set, the sources are asked as often as for a node that is alone.
  void set_searching(bool is_searching);
  /// Returns the seeds of the sources, without the remembered peers.
  [[nodiscard]] const std::vector<membership::address>& listed_seeds() const {
    return listed_seeds_;
  }
  /// See `discovery_plan::has_lookup`.
  [[nodiscard]] bool has_lookup() const { return plan_.has_lookup(); }
  [[nodiscard]] bool lists_self() const { return plan_.lists_self(); }

 private:
  void on_timer(time_point now) override;
  void check_files(time_point now);
  void on_answer(std::size_t source, const seed_answer& answer);

  lane& home_;
  std::vector<seed_source> sources_;
  std::string dns_servers_;
  changed on_change_;
  discovery_plan plan_;
  /// The running lookup of each source, or null.
  std::vector<std::unique_ptr<seed_lookup>> lookups_;
  /// The last `file_stamp` of each source that is a file.
  std::vector<std::size_t> stamps_;
  bool has_files_ = false;
  bool had_lookup_ = false;
  time_point check_files_at_;
  std::vector<membership::address> reported_seeds_;
  std::vector<membership::address> listed_seeds_;
};

}  // namespace gossamer::discovery
