// One boot of a node with membership only: SWIM and the envelope, connected as in a real node.
#pragma once

#include "runtime/links/crypto/aead_openssl.hpp"
#include "runtime/membership/swim.hpp"
#include "tests/simulation/optional_envelope.hpp"
#include "tests/simulation/world.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::simulation {

struct membership_options {
  membership::profile timing;
  std::vector<address> seeds;
  bool link_pings = true;
  /// Plays a build of the next version: it reads one more version, and sends a message type and
  /// trailing bytes that this version does not know.
  bool next_version = false;
  bool seals = false;  // True if datagrams have their envelope.
  std::string label = "simulated";
  /// The tag of the first boots; random if absent.
  std::optional<node_tag> tag;
  /// How often nodes send something over their links, so that live links prevent suspicions; 0:
  /// never.
  duration greeting{};
  /// Whether a crash breaks links, as that of a process does, and not that of its machine.
  bool link_breaks = true;
};

[[nodiscard]] membership::settings settings_of(const environment& env, const boot_info& boot,
                                               const membership_options& options);

class membership_node final : public node {
 public:
  /// Gets every notice at once.
  using listener = std::function<void(const membership_node&, const membership::notice&)>;

  membership_node(environment& env, const boot_info& boot, membership_options options,
                  time_point now, listener on_notice);

  void start(time_point now) override;
  void datagram(time_point now, const address& from, std::string_view bytes) override;
  void link_message(time_point now, const address& from, std::string_view bytes) override;
  void link_lost(time_point now, const address& peer) override;
  void tick(time_point now) override;
  [[nodiscard]] time_point wake() const override { return std::min(wake_, greet_at_); }
  void unwell(time_point now, bool is_unwell) override;
  void leave(time_point now) override;
  [[nodiscard]] bool stopped() const override { return stopped_; }

  /// Skips joining: the node knows all of these at once, as after its first sync.
  void learn(time_point now, std::string_view whole_view, const address& from);
  /// Called when this node begins to leave.
  std::function<void(const node_id&)> on_leave;

  [[nodiscard]] const membership::swim& swim() const { return swim_; }
  [[nodiscard]] const boot_info& boot() const { return boot_; }
  [[nodiscard]] bool is_unwell() const { return unwell_; }
  /// When it last became unwell or well.
  [[nodiscard]] std::optional<time_point> unwell_changed_at() const { return unwell_changed_at_; }

  [[nodiscard]] static membership::aead_key key(std::uint8_t number);

 private:
  void execute(membership::actions todo, time_point now);
  void greet(time_point now);
  [[nodiscard]] std::string dressed(std::string payload) const;

  environment& env_;
  boot_info boot_;
  membership_options options_;
  listener on_notice_;
  links::aead_openssl cipher_;
  optional_envelope envelope_;
  membership::swim swim_;
  time_point wake_ = time_point::max();
  time_point greet_at_ = time_point::max();
  bool unwell_ = false;
  std::optional<time_point> unwell_changed_at_;
  bool stopped_ = false;
};

/// Makes all running processes, which must be membership nodes, known to each other, as after their
/// first syncs.
void introduce_all(world& w);

}  // namespace gossamer::simulation
