// The links of a node: finds out with whom it has a connection, opens what is missing, and carries
// packets and batches.
//
//     link_listener -+-> link_attempt -> link_table -> link_carrier
//     dial commands -+
//
// All that goes to one node in a turn travels as one frame, or as several if it is much.
// Packets that wait for a link are sent when it opens. Batches are only sent over an open link,
// since `cluster::exchange` sends them again.
//
// Runs on: the service lane.
// Owns: attempts and waiting parts. The carrier owns the connections.
// Limits: `attempts_max` unfinished handshakes of others; a new one replaces the oldest. For a node
// without a link, `packets_waiting_max` packets wait until a dial fails.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/lanes/retry_timer.hpp"
#include "runtime/links/link_attempt.hpp"
#include "runtime/links/link_carrier.hpp"
#include "runtime/links/link_frame.hpp"
#include "runtime/links/link_table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::links {

/// What the owner of the links learns. It may call everything except the destructor.
class link_events {
 public:
  /// `source` is the address that the sender advertises.
  virtual void on_packet(const membership::address& source, std::string_view packet) = 0;
  virtual void on_batch(const node_id& sender, const node_id& target, std::string_view batch) = 0;
  /// Something arrived, and all lanes of that node had turned lately.
  virtual void on_alive(const membership::address& source) = 0;
  virtual void on_opened(const membership::address& endpoint) = 0;
  virtual void on_broken(const membership::address& endpoint) = 0;
  /// The machine has refused a connection, so no process listens there.
  virtual void on_refused(const membership::address& endpoint) = 0;
  /// `incoming`: bytes have arrived lately, or congestion explains why none have. `outgoing`: the
  /// peer's machine has taken more than heartbeats.
  virtual void on_transfer(const membership::address& endpoint, bool incoming, bool outgoing) = 0;

 protected:
  ~link_events() = default;
};

struct link_counters {
  std::uint64_t dialled = 0;
  std::uint64_t accepted = 0;
  std::uint64_t opened = 0;
  std::uint64_t broken = 0;
  std::uint64_t timed_out = 0;    // among the broken ones
  std::uint64_t crowded_out = 0;  // unfinished handshakes that a new one replaced
  std::uint64_t packets_dropped = 0;
  std::uint64_t bad_frames = 0;
  std::map<error_code, std::uint64_t> failures;  // handshakes by reason
};

/// One link, for people.
struct link_view {
  membership::address endpoint;
  std::string name;
  bool open = false;
  std::size_t unsent_bytes = 0;
  bool is_legacy = false;
  link_key_id key{};
};

class node_links final : private net::link_listener::owner,
                         private link_attempt::owner,
                         private carrier_events,
                         private flushable,
                         private timer {
 public:
  static constexpr std::size_t attempts_max = 256;
  static constexpr std::size_t packets_waiting_max = 64;
  /// A frame is larger only if one batch is.
  static constexpr std::size_t frame_bytes_wanted = 256U << 10U;

  /// The peer info and the keys of this node now, for a new handshake.
  using identity_source = std::function<link_attempt::identity()>;

  node_links(lane& home, link_events& owner, const membership::address& own_address,
             const carrier_factory& make_carrier, identity_source self);
  ~node_links() override;

  /// Accepts links at this address. Returns the bound address.
  [[nodiscard]] result<membership::address> listen(const membership::address& endpoint);
  /// Also accepts at this address, once `may_listen` is true and no other process does.
  void listen_when_free(const membership::address& endpoint, std::function<bool()> may_listen);

  void set_member(const membership::address& endpoint, bool is_member);
  /// Opens a link if there is none.
  void send_packet(const membership::address& destination, std::string_view packet);
  /// Does nothing without an open link.
  void send_batch(const membership::address& endpoint, const node_id& sender, const node_id& target,
                  std::span<const bytes> batch);
  /// Whether all lanes of this node have turned lately.
  void set_lanes_turn(bool turn) { lanes_turn_ = turn; }
  /// Closes all links at once, and opens none until this is called with false.
  void cut(bool is_cut);

  /// Closes the link to this node, e.g. because its messages are wrong. A member gets another one.
  void close(const membership::address& endpoint);
  /// The same for a link on which nothing arrives. False if there is no open one.
  bool time_out(const membership::address& endpoint);
  /// Closes the links that were opened with a key that this node no longer has.
  void close_revoked();

  [[nodiscard]] const std::string& transport() const { return carrier_->transport(); }
  [[nodiscard]] std::vector<link_view> view() const;
  [[nodiscard]] const link_counters& counters() const { return counters_; }

 private:
  struct link {
    membership::address endpoint;
    std::string name;
    link_key_id key{};
    std::shared_ptr<legacy_ciphers> legacy;  // null with TLS
    time_point open_by;                      // closed then if it is not open
    bool open = false;
    link_traffic traffic{};  // at the last look
  };
  struct outbox {
    std::vector<std::string> packets;
    std::deque<frame_writer> batches;
  };
  using link_map = std::map<link_number, link>;
  using attempt_list = std::list<std::unique_ptr<link_attempt>>;

  void on_incoming(unique_fd connection, const membership::address& source) override;
  void on_greeted(link_attempt& attempt) override;
  void on_failed(link_attempt& attempt, error_code code, std::string_view reason) override;
  void on_open(link_number link_id) override;
  void on_frame(link_number link_id, std::string_view frame) override;
  void on_closed(link_number link_id) override;
  void flush() override;
  void on_timer(time_point now) override;

  [[nodiscard]] attempt_list::iterator find(const link_attempt& attempt);
  void judge(attempt_list::iterator position);
  void open(attempt_list::iterator position, link_number number);
  void refuse(attempt_list::iterator position, link_refusal reason);
  void end(attempt_list::iterator position);
  void evict();
  [[nodiscard]] link_map::iterator open_link(const membership::address& endpoint);
  void look_at_traffic();
  /// Closes links whose other end has said nothing in time. Returns when to call it next.
  [[nodiscard]] time_point close_silent(time_point now);
  void execute(const link_table::link_commands& commands);
  [[nodiscard]] std::unique_ptr<link_attempt> begin_attempt();
  void dial(const membership::address& destination);
  void send(link_number number, link& target_link, outbox& pending);
  void drop_packets(const membership::address& endpoint);

  lane& home_;
  link_events& owner_;
  const membership::address own_address_;
  const identity_source self_;
  std::unique_ptr<link_carrier> carrier_;
  link_table table_;
  std::unique_ptr<net::link_listener> listener_;
  std::unique_ptr<net::link_listener> second_listener_;
  std::optional<retry_timer> second_attempts_;
  attempt_list attempts_;  // the oldest first
  attempt_list ended_;     // destroyed at the end of the turn
  link_map links_;
  time_point look_at_{};
  time_point armed_for_{};
  std::map<membership::address, outbox> waiting_;  // only those with something to send
  link_counters counters_;
  log_limiter log_limiter_;
  bool lanes_turn_ = true;
  bool cut_ = false;
};

}  // namespace gossamer::links
