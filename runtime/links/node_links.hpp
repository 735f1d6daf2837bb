// Keeps one authenticated connection, a *link*, to each other node. The links carry *packets* of
// the membership protocol, and *batches* of the cluster's messages.
//
//     link_listener -+-> link_attempt -> link_table -> link_carrier
//     dial commands -+
//
// All that goes to one node in a turn travels as one frame, or as several if it is much. Packets
// that wait for a link are sent when it opens. Batches are only sent over an open link, since
// `cluster::exchange` sends them again.
//
// The *carrier* moves the frames of open links.
//
// Runs on: the service lane.
// Owns: attempts and waiting parts. The carrier owns the connections.
// Limits: `attempts_max` unfinished handshakes; a new incoming handshake replaces the oldest. For a
// node without a link, `packets_waiting_max` packets wait until a dial fails.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/lanes/retry_timer.hpp"
#include "runtime/links/end_evidence.hpp"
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

/// The callbacks of `node_links`. They may call any of its functions except the destructor.
class link_events {
 public:
  /// `source` is the address that the sender advertises.
  virtual void on_packet(const membership::address& source, std::string_view packet) = 0;
  virtual void on_batch(const node_id& sender, const node_id& target, std::string_view batch) = 0;
  /// A frame has arrived, and it says that no lane of its sender is blocked by a handler.
  virtual void on_alive(const membership::address& source) = 0;
  virtual void on_opened(const membership::address& endpoint) = 0;
  virtual void on_broken(const membership::address& endpoint) = 0;
  /// A dial has failed. `reason` completes a sentence whose subject is the peer.
  virtual void on_dial_failed(const membership::address& endpoint, error_code error,
                              std::string_view reason) = 0;
  /// The node that advertises `peer` has answered a dial to `endpoint`.
  virtual void on_dial_answered(const membership::address& endpoint,
                                const membership::address& peer) = 0;
  /// A handshake has failed, because the peer knows only older versions of the messages.
  virtual void on_outdated(const peer_info& peer) = 0;
  /// The process that had this address seems to have ended: the address refuses connections, or
  /// there is other evidence; see end_evidence.hpp.
  virtual void on_vacated(const membership::address& endpoint) = 0;
  /// Returns the last member that had this address, living or not, or else null.
  [[nodiscard]] virtual const membership::member_record* member_at(
      const membership::address& endpoint) const = 0;
  /// Returns the address at which this machine reaches the node that advertises `endpoint`.
  [[nodiscard]] virtual membership::address route_to(const membership::address& endpoint) = 0;
  /// Reports progress on a link. `incoming` says that bytes have arrived lately, or that congestion
  /// explains why none have. `outgoing` says that the peer's machine has acknowledged more than
  /// heartbeats.
  virtual void on_transfer(const membership::address& endpoint, bool incoming, bool outgoing) = 0;

 protected:
  ~link_events() = default;
};

struct link_counters {
  std::uint64_t dialled = 0;
  std::uint64_t accepted = 0;
  std::uint64_t opened = 0;
  std::uint64_t broken = 0;
  std::uint64_t timed_out = 0;    // Links that `time_out` closed. They count as broken too.
  std::uint64_t crowded_out = 0;  // Unfinished handshakes that a newer handshake replaced.
  std::uint64_t packets_dropped = 0;
  std::uint64_t bad_frames = 0;
  std::uint64_t frames_sent = 0;  // A link gets one frame for each turn, unless that is very large.
  std::uint64_t sent_bytes = 0;   // The size of those frames, without the carrier's framing.
  std::map<error_code, std::uint64_t> failures;  // Failed handshakes, by their reason.
};

/// The state of one link, as operators see it.
struct link_view {
  membership::address endpoint;
  std::string name;
  bool open = false;
  std::size_t unsent_bytes = 0;
};

class node_links final : private net::link_listener::owner,
                         private link_attempt::owner,
                         private carrier_events,
                         private flushable,
                         private timer {
 public:
  static constexpr std::size_t attempts_max = 256;
  static constexpr std::size_t packets_waiting_max = 64;
  /// Once a frame has reached this size, further batches go into a new frame.
  static constexpr std::size_t frame_bytes_wanted = 256U << 10U;

  /// Returns this node's present description and keys, for a new handshake.
  using identity_source = std::function<link_attempt::identity()>;

  node_links(lane& home, link_events& owner, const membership::address& own_address,
             const carrier_factory& make_carrier, identity_source self);
  ~node_links() override;

  /// Accepts links at this address. Returns the bound address.
  [[nodiscard]] result<membership::address> listen(const membership::address& endpoint);
  /// Accepts links at this address too, once `may_listen` returns true and the address is free.
  void listen_when_free(const membership::address& endpoint, std::function<bool()> may_listen);

  /// Sets the advertised address. Call it while the links are `cut`.
  void set_own_address(const membership::address& endpoint);
  void set_member(const membership::address& endpoint, bool is_member);
  /// Sends a packet, and first opens a link if there is none.
  void send_packet(const membership::address& destination, std::string_view packet);
  /// Sends a batch, or drops it if there is no open link.
  void send_batch(const membership::address& endpoint, const node_id& sender, const node_id& target,
                  std::span<const bytes> batch);
  /// Sets the flag in outgoing frames which says that no lane of this node is blocked by a handler.
  void set_lanes_turn(bool turn) { lanes_turn_ = turn; }
  /// Closes all links at once, and opens none until this is called with false. Meanwhile
  /// new connections wait in the kernel, because closing them would look like the end of this node.
  void cut(bool is_cut);

  /// Closes the link to a node, e.g. because its messages are wrong. A member gets a new link.
  void close(const membership::address& endpoint);
  /// Closes a link on which nothing arrives, and counts that. Returns false if no link is open.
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
    time_point open_by;  // The link is closed if it is not open by this time.
    node_id id;
    bool open = false;
    bool has_timed_out = false;
    bool has_got_batch = false;  // True if a batch has arrived since the last `look_at_traffic`.
    link_traffic traffic{};      // The totals at the last `look_at_traffic`.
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
  /// Ends all handshakes. A dial counts as failed, so that its address is dialled again later.
  void end_attempts();
  void evict();
  void update_listeners();
  void on_identified(link_attempt& attempt);
  void follow_answer(const link_attempt& attempt);
  void log_failure(const link_attempt& attempt, error_code code, std::string_view reason,
                   bool is_usual);
  [[nodiscard]] const membership::member_record* unlinked_member_at(
      const membership::address& endpoint);
  [[nodiscard]] link_map::iterator find_open_link(const membership::address& endpoint);
  [[nodiscard]] bool look_at_traffic();
  /// Closes links whose other end has said nothing in time. Returns when to call it next.
  [[nodiscard]] time_point close_silent(time_point now);
  void execute(const link_table::link_commands& commands);
  [[nodiscard]] std::unique_ptr<link_attempt> begin_attempt();
  void dial(const membership::address& destination);
  void send(link_number number, outbox& pending);
  void drop_packets(const membership::address& endpoint);

  lane& home_;
  link_events& owner_;
  membership::address own_address_;
  const identity_source self_;
  std::unique_ptr<link_carrier> carrier_;
  link_table table_;
  end_evidence end_evidence_;
  std::unique_ptr<net::link_listener> listener_;
  std::unique_ptr<net::link_listener> second_listener_;
  std::optional<retry_timer> second_attempts_;
  attempt_list attempts_;  // The oldest attempt comes first.
  attempt_list ended_;     // These attempts are destroyed at the end of the turn.
  link_map links_;
  time_point look_at_{};
  time_point armed_for_{};
  std::map<membership::address, outbox> waiting_;  // Only peers with unsent data have an entry.
  link_counters counters_;
  log_limiter log_limiter_;
  bool lanes_turn_ = true;
  bool cut_ = false;
};

}  // namespace gossamer::links
