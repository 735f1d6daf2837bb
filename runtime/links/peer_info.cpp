// Encodes and validates the description of itself that a node sends in the handshake of a link.
#include "runtime/links/peer_info.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/links/verdict.hpp"

#include <algorithm>

namespace gossamer::links {

namespace {

constexpr std::size_t dialled_and_versions_bytes = 20;

void put_address_and_versions(std::string& output, const membership::address& endpoint,
                              cluster::known_versions versions) {
  output.append(endpoint.ip.begin(), endpoint.ip.end());
  wire::put_fixed(output, endpoint.port, 2);
  wire::put_u8(output, versions.oldest);
  wire::put_u8(output, versions.newest);
}

void take_address_and_versions(wire::reader& reader, membership::address& endpoint,
                               cluster::known_versions& versions) {
  std::ranges::copy(reader.take(endpoint.ip.size()), endpoint.ip.begin());
  endpoint.port = static_cast<std::uint16_t>(reader.fixed(2));
  versions.oldest = reader.u8();
  versions.newest = reader.u8();
}

bool valid(const peer_info& info) {
  return info.id != node_id{} && info.endpoint.port != 0 && !info.name.empty() &&
         info.name.size() <= membership::name_bytes_max &&
         info.transport.size() <= peer_info::transport_bytes_max && info.versions.oldest != 0 &&
         info.versions.oldest <= info.versions.newest;
}

}  // namespace

std::string encode(const peer_info& info) {
  GOSSAMER_CHECK(valid(info));
  std::string output;
  wire::put_node_id(output, info.id);
  wire::put_fixed(output, info.epoch, 8);
  put_address_and_versions(output, info.endpoint, info.versions);
  wire::put_fixed(output, info.window_bytes, 8);
  wire::put_fixed(output, info.clock, 8);
  wire::put_text(output, info.name);
  wire::put_text(output, info.transport);
  if (info.dialled) put_address_and_versions(output, *info.dialled, info.versions);
  return output;
}

result<peer_info> decode_peer_info(std::string_view body) {
  wire::reader reader(body);
  peer_info info;
  info.id = reader.take_node_id();
  info.epoch = reader.fixed(8);
  take_address_and_versions(reader, info.endpoint, info.versions);
  info.window_bytes = reader.fixed(8);
  info.clock = reader.fixed(8);
  info.name = printable(reader.text(membership::name_bytes_max));
  info.transport = reader.text(peer_info::transport_bytes_max);
  if (reader.left() >= dialled_and_versions_bytes)
    take_address_and_versions(reader, info.dialled.emplace(), info.versions);
  if (reader.failed() || !valid(info)) return errc::malformed;
  return info;
}

}  // namespace gossamer::links
