#include "gateway/program/bench/connection.hpp"

#include "runtime/base/release_memory.hpp"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <utility>

namespace gossamer::bench {
namespace {

std::string cause_of(int number) {
  if (number == EADDRNOTAVAIL) return "no local port is free: add addresses with --source";
  return std::system_category().message(number);
}

std::string cause_of(const SSL* tls) {
  if (const long code = SSL_get_verify_result(tls);
      code != X509_V_OK && SSL_get_verify_mode(tls) != SSL_VERIFY_NONE) {
    return fmt::format("TLS: {}; see --ca-file and --insecure",
                       X509_verify_cert_error_string(code));
  }
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  char unused = 0;
  const bool had_handshake = SSL_get_peer_finished(tls, &unused, 0) != 0;
  return fmt::format("TLS: {}{}", reason != nullptr ? reason : "failed",
                     had_handshake ? "" : "; does the server speak https?");
}

}  // namespace

connection::connection(event_loop& loop, tally& counts, owner& to)
    : loop_(loop), counts_(counts), owner_(to), tls_(nullptr, SSL_free) {}

void connection::open(const target& to, const socket_address* from) {
  close();
  server_ = &to;
  if (!connect(from)) {
    failure_ = cause_of(errno);
  } else if (to.tls != nullptr) {
    tls_.reset(SSL_new(to.tls));
    if (!tls_) throw std::bad_alloc();
    const char* const host = to.at.host.c_str();
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), host) != 1) {
      SSL_set1_host(tls_.get(), host);
      // SSL_set_tlsext_host_name, without its cast.
      SSL_ctrl(tls_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
               const_cast<char*>(host));
    }
    SSL_set_fd(tls_.get(), fd_.get());
    SSL_set_connect_state(tls_.get());
  }
  (void)output();
}

bool connection::connect(const socket_address* from) {
  const socket_address& to = server_->address;
  fd_ = unique_fd(::socket(to.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd_) return false;
  const int on = 1;
  (void)::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (from != nullptr) {
    (void)::setsockopt(fd_.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
    if (::bind(fd_.get(), from->get(), from->size) != 0) return false;
  }
  if (::connect(fd_.get(), to.get(), to.size) != 0 && errno != EINPROGRESS) return false;
  return loop_.watch(fd_.get(), *this);
}

void connection::close() {
  if (!is_open()) return;
  write();
  ++closes_;
  server_ = nullptr;
  tls_.reset();
  fd_ = {};
  failure_.reset();
  release_memory(in_);
  release_memory(out_);
}

std::string& connection::output() {
  if (!std::exchange(is_dirty_, true)) loop_.flush_later(*this);
  if (out_.size() > unsent_bytes_max) {
    failure_ = "the server does not take the events";
    out_.clear();
  }
  return out_;
}

void connection::on_ready(bool is_readable, bool is_closed) {
  if (is_readable) read(is_closed);
  if (!out_.empty() || failure_) (void)output();
}

void connection::flush() {
  is_dirty_ = false;
  if (!is_open()) return;
  write();
  if (!failure_) return;
  const auto why = failure_->empty() ? "" : fmt::format("{}: {}", server_->authority, *failure_);
  close();
  loop_.wake();  // it is about to wait, but the owner may now have work
  owner_.on_closed(why);
}

/// Returns the bytes, or 0 if there are none now or `failure_` is set.
long connection::transfer(bool reads, char* data, std::size_t size) {
  if (!tls_) {
    const long done =
        reads ? ::recv(fd_.get(), data, size, 0) : ::send(fd_.get(), data, size, MSG_NOSIGNAL);
    if (done == 0) failure_ = "";
    if (done < 0 && errno != EAGAIN) failure_ = cause_of(errno);
    return std::max(done, 0L);
  }
  std::size_t done = 0;
  const int worked = reads ? SSL_read_ex(tls_.get(), data, size, &done)
                           : SSL_write_ex(tls_.get(), data, size, &done);
  switch (SSL_get_error(tls_.get(), worked)) {
    case SSL_ERROR_NONE:
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE: break;
    case SSL_ERROR_ZERO_RETURN: failure_ = ""; break;
    case SSL_ERROR_SYSCALL: failure_ = cause_of(errno); break;
    default: failure_ = cause_of(tls_.get());
  }
  return static_cast<long>(done);
}

void connection::write() {
  std::size_t sent = 0;
  while (sent < out_.size() && !failure_) {
    const long done = transfer(false, out_.data() + sent, out_.size() - sent);
    if (done == 0) break;
    sent += static_cast<std::size_t>(done);
  }
  counts_.bytes_out += sent;
  out_.erase(0, sent);
}

void connection::read(bool to_the_end) {
  const auto buffer = loop_.buffer();
  for (const auto closes = closes_; is_open() && closes == closes_ && !failure_;) {
    const auto got = static_cast<std::size_t>(transfer(true, buffer.data(), buffer.size()));
    if (got == 0) return;
    counts_.bytes_in += got;
    deliver({buffer.data(), got});
    if (!tls_ && !to_the_end && got < buffer.size()) return;
  }
}

void connection::deliver(std::string_view data) {
  const auto closes = closes_;
  std::string held = std::exchange(in_, {});  // `close` must not free it
  if (!held.empty()) data = held.append(data);
  owner_.on_data(data);
  if (closes != closes_ || data.empty()) return;
  in_ = data.size() == held.size() ? std::move(held) : std::string(data);
  if (in_.size() > unread_bytes_max) failure_ = "a message of the server is too large";
}

}  // namespace gossamer::bench
