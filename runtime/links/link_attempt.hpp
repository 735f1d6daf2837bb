// Turns one TCP connection into an authenticated link to another node: connects if this node is the
// *dialler* rather than the *acceptor*, and runs the handshake.
//
//     dial -> connected -+-> handshake -> on_greeted -> accept, refuse -> release
//     accepted ----------+
//
// A dialler tries each of its keys, on a connection of its own.
//
// Runs on: the service lane.
// Owns: the connection, until `release`.
// Limits: `tls_handshake::timeout` for connecting, and again for everything after it.
#pragma once

#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/pollable.hpp"
#include "runtime/lanes/timer_wheel.hpp"
#include "runtime/links/tls_handshake.hpp"
#include "runtime/net/link_sockets.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::links {

class link_attempt final : private pollable, private timer, private net::link_dialer::owner {
 public:
  /// The wait for a proxy to drop a connection (end_evidence.hpp). HAProxy first retries for 3 s.
  static constexpr duration drop_time = seconds(4);

  class owner {
   public:
    /// The peer is known and authentic. An acceptor now calls `accept` or `refuse`, or waits. A
    /// dialler has been accepted, and may take the link with `release`.
    virtual void on_greeted(link_attempt& attempt) = 0;
    /// Reports that the attempt has ended without a link. `reason` completes the log line `peer
    /// ADDRESS REASON`. No call follows, and the owner may destroy the attempt.
    virtual void on_failed(link_attempt& attempt, error_code code, std::string_view reason) = 0;

   protected:
    ~owner() = default;
  };
  struct identity {
    peer_info info;
    link_keys keys;
  };

  /// `home` and `handler` must outlive the attempt.
  link_attempt(lane& home, owner& handler, identity self);
  ~link_attempt();
  link_attempt(const link_attempt&) = delete;
  link_attempt& operator=(const link_attempt&) = delete;

  /// Call either `dial` or `take`, once. They may call `on_failed` before they return.
  /// `route` is the address at which this machine reaches `peer`.
  void dial(const membership::address& peer, const membership::address& route,
            const membership::address& own_address);
  void take(unique_fd accepted, const membership::address& source);

  /// Lengthens the wait for an answer to `drop_time`. Call it before `dial`.
  void await_drop() { answer_time_ = drop_time; }

  /// Stops all calls to the owner. The owner may call this from any of its callbacks, and destroys
  /// the attempt later. An acceptor that has read nothing sends an alert; see end_evidence.hpp.
  void abandon();

  /// The address that was dialled, or from which the peer came.
  [[nodiscard]] const membership::address& address() const { return address_; }
  [[nodiscard]] link_end end() const { return end_; }
  [[nodiscard]] const peer_info& peer() const { return *handshake_->peer(); }
  [[nodiscard]] bool greeted() const { return greeted_; }
  /// Returns the acceptor's reason if it has refused the link. `peer` is then known.
  [[nodiscard]] std::optional<link_refusal> refusal() const {
    return handshake_ == nullptr ? std::nullopt : handshake_->refusal();
  }
  /// Returns true if the dial led to a node that advertises another address. Needs `peer`.
  [[nodiscard]] bool is_indirect() const;
  /// Returns true if the acceptor has refused only because the dialler did not know whom it would
  /// reach. That is no failure.
  [[nodiscard]] bool has_only_identified() const;
  /// Returns true if the handshake has failed because the peer knows only older versions.
  [[nodiscard]] bool has_outdated_peer() const {
    return refusal() == link_refusal::versions &&
           peer().versions.newest < self_.info.versions.oldest;
  }
  /// Returns true if each connection of a failed dial was closed without a byte.
  [[nodiscard]] bool was_dropped() const { return drop_count_ == connection_count_; }

  /// Tells the dialler that it is accepted; call it only after `on_greeted`. Returns false if the
  /// dialler has gone, and then no callback follows.
  [[nodiscard]] bool accept();
  void refuse(link_refusal reason, std::string_view text = {});

  struct secured_connection {
    unique_fd connection;
    std::shared_ptr<tls_stream> tls;
  };
  /// Hands over the connection, once both ends want the link. No byte after the handshake has been
  /// read.
  [[nodiscard]] secured_connection release();

 private:
  void on_dialled(net::link_dialer& dialer, result<unique_fd> connection) override;
  void on_ready(std::uint32_t events) override;
  void on_timer(time_point now) override;
  void begin(unique_fd connection);
  void connect();
  void begin_handshake();
  void on_closed(error_code code, std::string_view reason = {});
  void on_refused(error_code code);
  void unwatch();
  [[nodiscard]] bool send();
  void fail(error_code code, std::string_view reason);
  void fail(error_code code);

  lane& home_;
  owner& owner_;
  identity self_;
  membership::address address_;
  membership::address route_;
  membership::address own_address_;
  std::size_t key_index_ = 0;
  bool has_heard_ = false;
  duration answer_time_ = tls_handshake::timeout;
  unsigned connection_count_ = 0;
  unsigned drop_count_ = 0;
  link_end end_ = link_end::dialler;
  std::optional<net::link_dialer> dialer_;
  std::unique_ptr<tls_handshake> handshake_;
  unique_fd fd_;
  bool watched_ = false;
  bool greeted_ = false;
};

}  // namespace gossamer::links
