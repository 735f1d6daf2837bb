// Resolves the servers' and the local addresses, and sets up TLS, once before a load test begins.
#include "gateway/program/bench/network.hpp"

#include "runtime/base/small_file.hpp"
#include "runtime/base/system_authorities.hpp"
#include "runtime/base/unique_fd.hpp"

#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <netdb.h>
#include <openssl/ssl.h>
#include <stdexcept>

namespace gossamer::bench {
namespace {

socket_address look_up(const std::string& host, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* candidates = nullptr;
  if (const int code =
          ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &candidates)) {
    throw std::invalid_argument(fmt::format("{}: {}", host, ::gai_strerror(code)));
  }
  const addrinfo* best = candidates;
  while (best->ai_family != AF_INET && best->ai_next != nullptr) best = best->ai_next;
  socket_address address{.size = best->ai_addrlen};
  std::memcpy(&address.bytes, best->ai_addr, best->ai_addrlen);
  ::freeaddrinfo(candidates);
  return address;
}

socket_address own_address(const std::string& host) {
  const socket_address address = look_up(host, 0);
  const unique_fd trial(::socket(address.bytes.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (::bind(trial.get(), address.get(), address.size) == 0) return address;
  throw std::invalid_argument(fmt::format("--source {}: this machine has no such address", host));
}

}  // namespace

network::network(const settings& config) : tls_(nullptr, SSL_CTX_free) {
  if (std::ranges::any_of(config.urls, &url::is_secure) ||
      std::ranges::any_of(config.metrics, &url::is_secure)) {
    tls_.reset(SSL_CTX_new(TLS_client_method()));
    if (!tls_) throw std::bad_alloc();
    SSL_CTX_set_mode(tls_.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS |
                                     SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_options(tls_.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_read_ahead(tls_.get(), 1);
    SSL_CTX_set_verify(tls_.get(), config.verifies_tls ? SSL_VERIFY_PEER : SSL_VERIFY_NONE,
                       nullptr);
    if (!config.tls_groups.empty() &&
        SSL_CTX_set1_groups_list(tls_.get(), config.tls_groups.c_str()) != 1) {
      throw std::invalid_argument("--tls-groups: must be names of groups, as X25519:P-256");
    }
    if (config.ca_file.empty()) {
      if (const char* const file =
              authorities_for_openssl(X509_get_default_cert_file(), X509_get_default_cert_dir())) {
        (void)SSL_CTX_load_verify_file(tls_.get(), file);
      }
      SSL_CTX_set_default_verify_paths(tls_.get());
    } else if (SSL_CTX_load_verify_file(tls_.get(), config.ca_file.c_str()) != 1) {
      const auto text = read_plain_file(config.ca_file);
      throw std::invalid_argument(!text && text.error().is_utf16
                                      ? text.error().text
                                      : config.ca_file + ": no certificate can be read from it");
    }
  }
  for (const url& location : config.urls) servers_.push_back(resolve(location));
  for (const auto& host : config.sources) {
    sources_.push_back(own_address(host));
    for (const target& server : servers_) {
      if (server.address.bytes.ss_family == sources_.back().bytes.ss_family) continue;
      throw std::invalid_argument(fmt::format("--source {} and {} differ in the version of IP",
                                              host, server.location.host));
    }
  }
}

target network::resolve(const url& location) const {
  return {location, location.authority(), look_up(location.host, location.port),
          location.is_secure ? tls_.get() : nullptr};
}

const socket_address* network::source(std::size_t client) const {
  return sources_.empty() ? nullptr : &sources_[client / servers_.size() % sources_.size()];
}

}  // namespace gossamer::bench
