// How the TCP connections of links begin: a listening socket, and attempts to connect.
//
// Both only make connected sockets. The handshake that follows, and its deadline, belong to the
// owner.
//
// Runs on: its lane.
// Owns: its sockets, until it passes them on. They do not block, and have TCP_NODELAY.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/acceptor.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_counter.hpp"
#include "runtime/lanes/pollable.hpp"
#include "runtime/membership/address.hpp"

#include <cstdint>
#include <memory>

namespace gossamer::net {

/// Accepts connections of other nodes, with the limits of acceptor. The number of unfinished
/// handshakes is the owner's matter: it can pause the listener.
class link_listener final : private acceptor::owner {
 public:
  /// Connections that the kernel keeps while the listener is paused or rests. It refuses others.
  static constexpr int backlog = 256;

  class owner {
   public:
    /// This may pause the listener, but not destroy it.
    virtual void on_incoming(unique_fd connection, const membership::address& source) = 0;

   protected:
    ~owner() = default;
  };

  /// Accepts from then on. `::` takes IPv4 too, and means `0.0.0.0` on a machine without IPv6. With
  /// port 0 the kernel chooses one. `home` and `handler` must outlive the listener.
  /// Errors: those of the system, such as "address in use".
  [[nodiscard]] static result<std::unique_ptr<link_listener>> open(
      lane& home, const membership::address& endpoint, owner& handler);

  /// The address that it is bound to.
  [[nodiscard]] const membership::address& local() const { return local_; }
  /// Accepts nothing until `resume`. New connections wait in the kernel.
  void pause() { loop_.pause(); }
  void resume() { loop_.resume(); }
  /// How often it rested because fds or memory were exhausted. Any thread.
  [[nodiscard]] std::uint64_t rests() const { return rests_.get(); }

 private:
  link_listener(lane& home, const membership::address& local, owner& handler);
  void on_accepted(unique_fd connection, const socket_address& source) override;
  void on_exhausted() override;

  owner& owner_;
  membership::address local_;
  acceptor loop_;
  lane_counter rests_;
};

/// One attempt to connect to another node. It has no deadline of its own: destroy it to give up.
class link_dialer final : private pollable {
 public:
  class owner {
   public:
    /// Called once: the connection, or why there is none. This may destroy the dialer.
    virtual void on_dialled(link_dialer& dialer, result<unique_fd> connection) = 0;

   protected:
    ~owner() = default;
  };

  /// `home` and `handler` must outlive the dialer.
  link_dialer(lane& home, owner& handler);
  ~link_dialer();
  link_dialer(const link_dialer&) = delete;
  link_dialer& operator=(const link_dialer&) = delete;

  /// Begins to connect; call it once. `own_address` is the address that this node is bound to. The
  /// connection comes from the same IP address, unless that is `::`, `0.0.0.0` or of another
  /// family.
  /// Errors: those that the system reports at once. `on_dialled` is then not called.
  [[nodiscard]] result<void> dial(const membership::address& peer,
                                  const membership::address& own_address);

 private:
  void on_ready(std::uint32_t events) override;

  lane& home_;
  owner& owner_;
  unique_fd fd_;
};

}  // namespace gossamer::net
