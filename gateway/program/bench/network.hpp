// Resolves the addresses and makes the TLS context that all connections of a load test share.
//
// Runs on: any thread, after its construction.
#pragma once

#include "gateway/program/bench/settings.hpp"

#include <memory>
#include <sys/socket.h>
#include <vector>

struct ssl_ctx_st;

namespace gossamer::bench {

struct socket_address {
  sockaddr_storage bytes{};
  socklen_t size = 0;
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&bytes); }
};

/// A server's URL with its resolved address. `tls` is null for plain TCP.
struct target {
  url location;
  std::string authority;
  socket_address address;
  ssl_ctx_st* tls = nullptr;
};

class network {
 public:
  /// Resolves each host name once, and prefers an IPv4 address.
  /// Errors: throws std::invalid_argument for an unknown host, a source address that this machine
  /// lacks, an unreadable `ca_file`, or unknown `tls_groups`.
  explicit network(const settings& config);

  [[nodiscard]] target resolve(const url& location) const;
  /// Returns a server under test. The index wraps around, so that clients take the servers in turn.
  [[nodiscard]] const target& server(std::size_t i) const { return servers_[i % servers_.size()]; }
  /// Returns the local address of a client, or null if the kernel chooses it. The clients take the
  /// configured addresses in turn.
  [[nodiscard]] const socket_address* source(std::size_t client) const;

 private:
  std::unique_ptr<ssl_ctx_st, void (*)(ssl_ctx_st*)> tls_;
  std::vector<target> servers_;
  std::vector<socket_address> sources_;
};

}  // namespace gossamer::bench
