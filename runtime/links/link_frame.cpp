#include "runtime/links/link_frame.hpp"

#include "runtime/base/wire.hpp"

#include <cstdint>
#include <utility>

namespace gossamer::links {
namespace {

constexpr std::uint8_t lanes_turn_bit = 1;
constexpr std::uint8_t packet_type = 1;
constexpr std::uint8_t batch_type = 2;

void put(std::string& out, const node_id& id) {
  wire::put_fixed(out, id.high, 8);
  wire::put_fixed(out, id.low, 8);
}

node_id take_id(wire::reader& in) {
  const std::uint64_t high = in.fixed(8);
  return {high, in.fixed(8)};
}

void begin_part(std::string& out, std::uint8_t type, std::size_t content_bytes) {
  wire::put_u8(out, type);
  wire::put_fixed(out, content_bytes, 4);
}

}  // namespace

void frame_writer::add_packet(std::string_view membership_packet) {
  begin_part(parts_, packet_type, membership_packet.size());
  parts_ += membership_packet;
}

void frame_writer::add_batch(const node_id& from, const node_id& to, std::string_view batch) {
  begin_part(parts_, batch_type, 32 + batch.size());
  put(parts_, from);
  put(parts_, to);
  parts_ += batch;
}

std::string frame_writer::take(bool lanes_turn) {
  std::string out;
  out.reserve(1 + parts_.size());
  wire::put_u8(out, lanes_turn ? lanes_turn_bit : 0);
  out += parts_;
  parts_.clear();
  return out;
}

result<link_frame> read_frame(std::string_view bytes) {
  wire::reader in(bytes);
  link_frame out;
  out.lanes_turn = (in.u8() & lanes_turn_bit) != 0;
  while (!in.failed() && in.left() != 0) {
    const std::uint8_t type = in.u8();
    const std::string_view content = in.take(in.fixed(4));
    wire::reader fields(content);
    frame_part part;
    if (type == batch_type) {
      part.is_batch = true;
      part.from = take_id(fields);
      part.to = take_id(fields);
      if (fields.failed()) return errc::malformed;
    } else if (type != packet_type) {
      continue;  // of a later version
    }
    part.content = fields.take(fields.left());
    out.parts.push_back(part);
  }
  if (in.failed()) return errc::malformed;
  return out;
}

}  // namespace gossamer::links
