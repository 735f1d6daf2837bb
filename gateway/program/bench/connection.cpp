// Non-blocking TCP and TLS for the load generator. An error is stored in `failure_`, and `flush`
// reports it to the owner later. An empty text there means that the server has closed in good
// order.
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

connection::connection(event_loop& loop, tally& counts, owner& handler)
    : loop_(loop), counts_(counts), owner_(handler), tls_(nullptr, SSL_free) {}

void connection::open(const target& destination, const socket_address* source) {
  close();
  server_ = &destination;
  if (!connect(source)) {
    failure_ = cause_of(errno);
  } else if (destination.tls != nullptr) {
    tls_.reset(SSL_new(destination.tls));
    if (!tls_) throw std::bad_alloc();
    const char* const host = destination.location.host.c_str();
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), host) != 1) {
      SSL_set1_host(tls_.get(), host);
      // This call is the macro SSL_set_tlsext_host_name, without its C-style cast.
      SSL_ctrl(tls_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
               const_cast<char*>(host));
    }
    SSL_set_fd(tls_.get(), fd_.get());
    SSL_set_connect_state(tls_.get());
  }
  (void)output();
}

bool connection::connect(const socket_address* source) {
  const socket_address& destination = server_->address;
  fd_ = unique_fd(
      ::socket(destination.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd_) return false;
  const int enabled = 1;
  (void)::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  if (source != nullptr) {
    (void)::setsockopt(fd_.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &enabled, sizeof enabled);
    if (::bind(fd_.get(), source->get(), source->size) != 0) return false;
  }
  if (::connect(fd_.get(), destination.get(), destination.size) != 0 && errno != EINPROGRESS)
    return false;
  return loop_.watch(fd_.get(), *this);
}

void connection::close() {
  if (!is_open()) return;
  write();
  ++close_count_;
  server_ = nullptr;
  tls_.reset();
  fd_ = {};
  failure_.reset();
  release_memory(input_);
  release_memory(output_);
}

std::string& connection::output() {
  if (!std::exchange(is_dirty_, true)) loop_.flush_later(*this);
  if (output_.size() > unsent_bytes_max) {
    failure_ = "the server does not take the events";
    output_.clear();
  }
  return output_;
}

void connection::on_ready(bool is_readable, bool is_closed) {
  if (is_readable) read(is_closed);
  if (!output_.empty() || failure_) (void)output();
}

void connection::flush() {
  is_dirty_ = false;
  if (!is_open()) return;
  write();
  if (!failure_) return;
  const auto error = failure_->empty() ? "" : fmt::format("{}: {}", server_->authority, *failure_);
  close();
  loop_.wake();  // The loop is about to wait, but the owner may now have work.
  owner_.on_closed(error);
}

/// Reads or writes once. Returns the number of bytes, or 0 if the call would block or has set
/// `failure_`.
long connection::transfer(bool reads, char* data, std::size_t size) {
  if (!tls_) {
    const long done_bytes =
        reads ? ::recv(fd_.get(), data, size, 0) : ::send(fd_.get(), data, size, MSG_NOSIGNAL);
    if (done_bytes == 0) failure_ = "";
    if (done_bytes < 0 && errno != EAGAIN) failure_ = cause_of(errno);
    return std::max(done_bytes, 0L);
  }
  std::size_t done_bytes = 0;
  const int status = reads ? SSL_read_ex(tls_.get(), data, size, &done_bytes)
                           : SSL_write_ex(tls_.get(), data, size, &done_bytes);
  switch (SSL_get_error(tls_.get(), status)) {
    case SSL_ERROR_NONE:
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE: break;
    case SSL_ERROR_ZERO_RETURN: failure_ = ""; break;
    case SSL_ERROR_SYSCALL: failure_ = cause_of(errno); break;
    default: failure_ = cause_of(tls_.get());
  }
  return static_cast<long>(done_bytes);
}

void connection::write() {
  std::size_t sent = 0;
  while (sent < output_.size() && !failure_) {
    const long done_bytes = transfer(/*reads=*/false, output_.data() + sent, output_.size() - sent);
    if (done_bytes == 0) break;
    sent += static_cast<std::size_t>(done_bytes);
  }
  counts_.bytes_out += sent;
  output_.erase(0, sent);
}

void connection::read(bool to_the_end) {
  const auto buffer = loop_.buffer();
  for (const auto close_count = close_count_;
       is_open() && close_count == close_count_ && !failure_;) {
    const auto size_bytes =
        static_cast<std::size_t>(transfer(/*reads=*/true, buffer.data(), buffer.size()));
    if (size_bytes == 0) return;
    counts_.bytes_in += size_bytes;
    deliver({buffer.data(), size_bytes});
    if (!tls_ && !to_the_end && size_bytes < buffer.size()) return;
  }
}

void connection::deliver(std::string_view data) {
  const auto close_count = close_count_;
  // The owner may call `close`, which must not free the bytes that the owner is reading.
  std::string unread_input = std::exchange(input_, {});
  if (!unread_input.empty()) data = unread_input.append(data);
  owner_.on_data(data);
  if (close_count != close_count_ || data.empty()) return;
  input_ = data.size() == unread_input.size() ? std::move(unread_input) : std::string(data);
  if (input_.size() > unread_bytes_max) failure_ = "a message of the server is too large";
}

}  // namespace gossamer::bench
