// Parses the private session id (`pid`) and the event offset with which a reconnecting client asks
// for recovery.
#include "actors/recovery/return_ticket.hpp"

#include "gossamer/json.hpp"

#include <boost/crc.hpp>

#include <charconv>

namespace gossamer::detail {
namespace {

constexpr int offset_base = 36;

// Parses an offset, or else hashes the foreign text. All nodes and releases must get the same hash.
recovery_offset presented_offset(std::string_view text) {
  constexpr recovery_offset foreign_bit = std::uint64_t{1} << 63U;
  if (const auto offset = offset_of(text); offset && *offset != no_offset) return *offset;
  boost::crc_32_type hash;
  hash.process_bytes(text.data(), text.size());
  return foreign_bit | hash.checksum();
}

}  // namespace

std::string to_text(recovery_offset offset) {
  char text[16];
  const auto written = std::to_chars(std::begin(text), std::end(text), offset, offset_base);
  return {text, written.ptr};
}

std::optional<recovery_offset> offset_of(std::string_view text) {
  recovery_offset offset = 0;
  const auto* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, offset, offset_base);
  if (parsed.ec != std::errc() || parsed.ptr != end || to_text(offset) != text) return std::nullopt;
  return offset;
}

presented_ticket ticket_of(std::string_view auth_json) {
  presented_ticket ticket;
  json_reader reader(auth_json);
  if (reader.next() != json_kind::object) return ticket;
  (void)reader.each_member([&](std::string_view key) {
    const json_kind kind = reader.next();
    std::string text;
    if (kind != json_kind::string || (key != "pid" && key != "offset")) {
      (void)reader.take();
    } else if (!reader.string(text)) {
      return false;
    }
    if (key == "pid") ticket.pid = session_id::parse(text);
    if (key == "offset")
      ticket.offset = kind == json_kind::null ? no_offset : presented_offset(text);
    return true;
  });
  return ticket;
}

}  // namespace gossamer::detail
