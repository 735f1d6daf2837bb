#include "runtime/links/peer_info.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/links/verdict.hpp"

#include <algorithm>

namespace gossamer::links {

namespace {

bool valid(const peer_info& c) {
  return c.id != node_id{} && c.at.port != 0 && !c.name.empty() &&
         c.name.size() <= membership::name_bytes_max &&
         c.transport.size() <= peer_info::transport_bytes_max && c.versions.oldest != 0 &&
         c.versions.oldest <= c.versions.newest;
}

}  // namespace

std::string encode(const peer_info& card) {
  GOSSAMER_CHECK(valid(card));
  std::string out;
  wire::put_fixed(out, card.id.high, 8);
  wire::put_fixed(out, card.id.low, 8);
  wire::put_fixed(out, card.epoch, 8);
  out.append(card.at.ip.begin(), card.at.ip.end());
  wire::put_fixed(out, card.at.port, 2);
  wire::put_u8(out, card.versions.oldest);
  wire::put_u8(out, card.versions.newest);
  wire::put_fixed(out, card.window_bytes, 8);
  wire::put_fixed(out, card.clock, 8);
  wire::put_text(out, card.name);
  wire::put_text(out, card.transport);
  return out;
}

result<peer_info> decode_card(std::string_view body) {
  wire::reader in(body);
  peer_info card;
  card.id.high = in.fixed(8);
  card.id.low = in.fixed(8);
  card.epoch = in.fixed(8);
  const std::string_view ip = in.take(card.at.ip.size());
  std::copy(ip.begin(), ip.end(), card.at.ip.begin());
  card.at.port = static_cast<std::uint16_t>(in.fixed(2));
  card.versions.oldest = in.u8();
  card.versions.newest = in.u8();
  card.window_bytes = in.fixed(8);
  card.clock = in.fixed(8);
  card.name = printable(in.text(membership::name_bytes_max));
  card.transport = in.text(peer_info::transport_bytes_max);
  if (in.failed() || !valid(card)) return errc::malformed;
  return card;
}

}  // namespace gossamer::links
