// Authenticates a link by TLS, and then exchanges messages with a length prefix: the dialler's
// description, the acceptor's description, and the acceptor's *verdict* on whether it wants the
// link.
#include "runtime/links/tls_handshake.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/wire.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

namespace gossamer::links {
namespace {

constexpr std::size_t size_field_bytes = 2;

std::string described(link_refusal reason, std::string_view details) {
  const std::string_view summary = text_of(reason);
  return details.empty() ? std::string(summary) : fmt::format("{} ({})", summary, details);
}

/// Returns a reason to refuse the peer that follows from the two descriptions alone.
std::optional<link_refusal> objection(const peer_info& own_info, const peer_info& peer) {
  // This also stops an attacker who relays a node's connection back to that node.
  if (own_info.id == peer.id) return link_refusal::same_node;
  if (!cluster::common_version(own_info.versions, peer.versions)) return link_refusal::versions;
  return {};
}

}  // namespace

tls_handshake::tls_handshake(link_end end, peer_info own_info, const link_keys& keys,
                             std::size_t key_index)
    : end_(end),
      own_info_(std::move(own_info)),
      own_keys_(keys.ids()),
      tls_(std::make_shared<tls_stream>(end, keys, key_index)) {
  std::string_view nothing;
  GOSSAMER_CHECK(tls_->handshake(nothing).has_value());
}

std::string tls_handshake::take_output() {
  std::string output(output_.begin(), output_.end());
  output_.clear();
  return output + tls_->take_output();
}

std::size_t tls_handshake::wanted() const {
  return phase_ == handshake_phase::talking ? tls_->wanted() : 0;
}

result<void> tls_handshake::receive(std::string_view bytes) {
  GOSSAMER_CHECK(bytes.size() <= wanted());
  if (input_bytes_ == 0 && !bytes.empty() && bytes[0] != tls_stream::first_byte &&
      end_ == link_end::acceptor) {
    return fail(errc::not_a_link);
  }
  input_bytes_ += bytes.size();
  if (input_bytes_ > input_bytes_max) return fail(errc::malformed);
  if (!tls_->is_secure()) {
    const auto outcome = tls_->handshake(bytes);
    if (!outcome) return fail_in_tls(outcome.error());
    if (!tls_->is_secure()) return {};
    if (end_ == link_end::dialler) send(encode(own_info_));
  }
  return read_messages(bytes);
}

result<void> tls_handshake::read_messages(std::string_view& bytes) {
  std::array<char, message_bytes_max> buffer{};
  while (phase_ == handshake_phase::talking) {
    const bool has_size = message_.size() >= size_field_bytes;
    const std::size_t size = has_size ? wire::reader(message_).fixed(size_field_bytes) : 0;
    if (size > message_bytes_max) return fail(errc::malformed);
    const std::size_t missing = size_field_bytes + size - message_.size();
    if (missing == 0) {
      const std::string body = std::exchange(message_, {}).substr(size_field_bytes);
      const auto outcome = peer_ ? take_verdict(body) : take_peer(body);
      if (!outcome) return outcome;
      continue;
    }
    const auto plain_bytes = tls_->read(bytes, std::span(buffer).first(missing));
    if (!plain_bytes) return fail_in_tls(plain_bytes.error());
    if (*plain_bytes == 0) break;
    message_.append(buffer.data(), *plain_bytes);
  }
  return {};
}

/// Stores the peer's description. An acceptor enters the phase `deciding`, or refuses at once if
/// the link is impossible.
result<void> tls_handshake::take_peer(std::string_view body) {
  auto info = decode_peer_info(body);
  if (!info) return fail(errc::malformed);
  const auto reason = objection(own_info_, *info);
  peer_ = std::move(*info);
  if (end_ == link_end::dialler) return {};
  phase_ = handshake_phase::deciding;
  if (!reason) return {};
  refuse(*reason);
  return errc::refused;
}

result<void> tls_handshake::take_verdict(std::string_view body) {
  const auto decision = decode_verdict(body);
  if (!decision) return fail(errc::malformed);
  if (decision->refusal) {
    refusal_ = decision->refusal;
    return fail(errc::refused,
                "refused this node: " + described(*decision->refusal, decision->text));
  }
  phase_ = handshake_phase::open;
  return {};
}

void tls_handshake::accept() {
  GOSSAMER_CHECK(phase_ == handshake_phase::deciding);
  send_verdict({});
  phase_ = handshake_phase::open;
}

void tls_handshake::refuse(link_refusal reason, std::string_view text) {
  GOSSAMER_CHECK(phase_ == handshake_phase::deciding);
  send_verdict({reason, std::string(text)});
  refusal_ = reason;
  (void)fail(errc::refused, "refused: " + described(reason, text));
}

errc tls_handshake::fail(errc error, std::string text) {
  phase_ = handshake_phase::failed;
  failure_text_ = text.empty() ? make_error_code(error).message() : std::move(text);
  return error;
}

errc tls_handshake::fail_in_tls(error_code error) {
  const auto code = static_cast<errc>(error.value());
  if (code != errc::secret_differs) return fail(code);
  if (end_ == link_end::dialler) {
    return fail(code, fmt::format("refused: secret differs (ours {})", text_of(own_keys_)));
  }
  const auto& peer_keys = tls_->offered();
  if (std::ranges::find_first_of(peer_keys, own_keys_) != peer_keys.end())
    return fail(errc::other_key);
  return fail(code, fmt::format("refused: secret differs (its keys {}, ours {})",
                                text_of(peer_keys), text_of(own_keys_)));
}

void tls_handshake::send(std::string_view body) {
  std::string message;
  wire::put_fixed(message, body.size(), size_field_bytes);
  message += body;
  // A failed write needs no handling: the peer never gets the message, and gives up.
  (void)tls_->write(message, output_);
}

void tls_handshake::send_verdict(const verdict& decision) {
  send(encode(own_info_));
  send(encode(decision));
}

std::shared_ptr<tls_stream> tls_handshake::release() {
  GOSSAMER_CHECK(phase_ == handshake_phase::open);
  return tls_;
}

}  // namespace gossamer::links
