// The addresses and the TLS context that all connections of a test share.
//
// Any thread, once it is made.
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

struct target {
  url location;
  std::string authority;
  socket_address address;
  ssl_ctx_st* tls = nullptr;
};

class network {
 public:
  /// Resolves each name once. If it has an IPv4 address, that is used.
  /// Errors: throws std::invalid_argument for an unknown host, a source address that this machine
  /// lacks, an unreadable `ca_file`, or unknown `tls_groups`.
  explicit network(const settings& config);

  [[nodiscard]] target resolve(const url& location) const;
  /// Both go round.
  [[nodiscard]] const target& server(std::size_t i) const { return servers_[i % servers_.size()]; }
  /// Null if the kernel chooses.
  [[nodiscard]] const socket_address* source(std::size_t client) const;

 private:
  std::unique_ptr<ssl_ctx_st, void (*)(ssl_ctx_st*)> tls_;
  std::vector<target> servers_;
  std::vector<socket_address> sources_;
};

}  // namespace gossamer::bench
