#include "runtime/links/handshake.hpp"

#include "runtime/base/check.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::links {
namespace {

std::string described(link_refusal why, std::string_view details) {
  const std::string_view reason = text_of(why);
  return details.empty() ? std::string(reason) : fmt::format("{} ({})", reason, details);
}

/// What the acceptor can decide without its owner.
std::optional<link_refusal> objection(const peer_info& own, const peer_info& peer) {
  // Also the answer to somebody who connects a node with itself.
  if (own.id == peer.id) return link_refusal::same_node;
  if (!cluster::common_version(own.versions, peer.versions)) return link_refusal::versions;
  return {};
}

}  // namespace

result<void> handshake::take_peer(peer_info peer) {
  const auto why = objection(own_, peer);
  peer_ = std::move(peer);
  if (end_ == link_end::dialler) return {};
  phase_ = handshake_phase::deciding;
  if (!why) return {};
  refuse(*why);
  return errc::refused;
}

result<void> handshake::take_verdict(std::string_view body) {
  const auto v = decode_verdict(body);
  if (!v) return fail(errc::malformed);
  if (v->refused) {
    refusal_ = v->refused;
    return fail(errc::refused, "refused this node: " + described(*v->refused, v->text));
  }
  phase_ = handshake_phase::open;
  return {};
}

void handshake::accept() {
  GOSSAMER_CHECK(phase_ == handshake_phase::deciding);
  send_verdict({});
  phase_ = handshake_phase::open;
}

void handshake::refuse(link_refusal why, std::string_view text) {
  GOSSAMER_CHECK(phase_ == handshake_phase::deciding);
  send_verdict({why, std::string(text)});
  refusal_ = why;
  (void)fail(errc::refused, "refused: " + described(why, text));
}

errc handshake::fail(errc why, std::string text) {
  phase_ = handshake_phase::failed;
  why_ = text.empty() ? make_error_code(why).message() : std::move(text);
  return why;
}

}  // namespace gossamer::links
