// Moves the bytes of a link's handshake over a non-blocking socket. A dialler connects again for
// each of its keys.
#include "runtime/links/link_attempt.hpp"

#include <array>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <utility>

namespace gossamer::links {

link_attempt::link_attempt(lane& home, owner& handler, identity self)
    : home_(home), owner_(handler), self_(std::move(self)) {}

link_attempt::~link_attempt() {
  unwatch();
}

void link_attempt::dial(const membership::address& peer, const membership::address& route,
                        const membership::address& own_address) {
  address_ = peer;
  route_ = route;
  own_address_ = own_address;
  self_.info.dialled = peer;
  connect();
}

void link_attempt::connect() {
  unwatch();
  fd_ = {};
  handshake_.reset();
  has_heard_ = false;
  ++connection_count_;
  dialer_.emplace(home_, static_cast<net::link_dialer::owner&>(*this));
  home_.arm(*this, tls_handshake::timeout);
  if (const auto begun = dialer_->dial(route_, own_address_); !begun) fail(begun.error());
}

void link_attempt::on_dialled(net::link_dialer&, result<unique_fd> connection) {
  if (connection.error() == boost::system::errc::connection_reset)
    return on_closed(connection.error());
  if (!connection) return fail(connection.error());
  begin(std::move(*connection));
}

void link_attempt::take(unique_fd accepted, const membership::address& source) {
  address_ = source;
  end_ = link_end::acceptor;
  self_.info.dialled.emplace();
  begin(std::move(accepted));
}

void link_attempt::begin(unique_fd connection) {
  fd_ = std::move(connection);
  home_.arm(*this, answer_time_);
  if (const auto watching = home_.watch(fd_.get(), *this, EPOLLIN); !watching) {
    return fail(watching.error());
  }
  watched_ = true;
  if (end_ == link_end::acceptor) return;  // A silent stranger costs no state of TLS.
  begin_handshake();
  if (!send()) on_closed(last_error());
}

void link_attempt::begin_handshake() {
  handshake_ = std::make_unique<tls_handshake>(end_, self_.info, self_.keys, key_index_);
}

void link_attempt::abandon() {
  unwatch();
  cancel();
  dialer_.reset();
  if (end_ == link_end::dialler || !fd_ || has_heard_) return;
  // Unread input would turn the close into a reset, after which a proxy may discard the alert.
  std::array<char, 1024> unread{};
  static_cast<void>(::recv(fd_.get(), unread.data(), unread.size(), 0));
  // This is the TLS record of the fatal alert `internal_error`.
  constexpr std::array<char, 7> alert{21, 3, 3, 0, 2, 2, 80};
  static_cast<void>(::send(fd_.get(), alert.data(), alert.size(), MSG_NOSIGNAL));
}

bool link_attempt::is_indirect() const {
  if (end_ == link_end::dialler) return address_ != peer().endpoint;
  return peer().dialled && *peer().dialled != self_.info.endpoint;
}

bool link_attempt::has_only_identified() const {
  return (refusal() == link_refusal::duplicate || refusal() == link_refusal::same_node) &&
         is_indirect();
}

void link_attempt::unwatch() {
  if (std::exchange(watched_, false)) home_.forget(fd_.get(), *this);
}

/// Sends the handshake's output. A partial write is a failure, because everything that a handshake
/// sends fits into an empty send buffer.
bool link_attempt::send() {
  const std::string output = handshake_->take_output();
  if (output.empty()) return true;
  const ssize_t sent = ::send(fd_.get(), output.data(), output.size(), MSG_NOSIGNAL);
  return sent == static_cast<ssize_t>(output.size());
}

void link_attempt::on_ready(std::uint32_t) {
  if (handshake_ == nullptr) begin_handshake();
  std::array<char, 1024> buffer{};
  while (const std::size_t wanted_bytes = std::min(handshake_->wanted(), buffer.size())) {
    const ssize_t read_bytes = ::recv(fd_.get(), buffer.data(), wanted_bytes, 0);
    if (read_bytes < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (read_bytes < 0) return on_closed(last_error());
    if (read_bytes == 0)
      return on_closed(errc::not_a_link, "closed the connection during the handshake");
    has_heard_ = true;
    const auto outcome = handshake_->receive({buffer.data(), static_cast<std::size_t>(read_bytes)});
    const bool has_answered = send();  // After an error, the output tells the peer the reason.
    if (!outcome) return on_refused(outcome.error());
    if (!has_answered) return fail(last_error());
  }
  // The handshake is complete. Further bytes belong to the link, so this object stops reading.
  unwatch();
  greeted_ = true;
  owner_.on_greeted(*this);
}

void link_attempt::on_closed(error_code code, std::string_view reason) {
  if (!has_heard_) ++drop_count_;
  if (reason.empty()) return fail(code);
  fail(code, reason);
}

void link_attempt::on_refused(error_code code) {
  const bool has_another_key = end_ == link_end::dialler && code == errc::secret_differs &&
                               ++key_index_ < self_.keys.keys().size();
  if (has_another_key) return connect();
  fail(code, handshake_->failure_text());
}

void link_attempt::on_timer(time_point) {
  fail(errc::too_slow, fd_ ? "is too slow" : "does not answer");
}

void link_attempt::fail(error_code code) {
  const bool is_system = code.category() == boost::system::system_category();
  fail(code, (is_system ? "cannot be reached: " : "") + code.message());
}

void link_attempt::fail(error_code code, std::string_view reason) {
  unwatch();
  cancel();
  // `reason` may point into this object, which the owner may destroy.
  const std::string text(reason);
  owner_.on_failed(*this, code, text);
}

bool link_attempt::accept() {
  handshake_->accept();
  return send();
}

void link_attempt::refuse(link_refusal reason, std::string_view text) {
  handshake_->refuse(reason, text);
  static_cast<void>(send());
}

link_attempt::secured_connection link_attempt::release() {
  cancel();
  return {std::move(fd_), handshake_->release()};
}

}  // namespace gossamer::links
