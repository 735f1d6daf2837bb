#include "actors/recovery/return_ticket.hpp"

#include "gossamer/json.hpp"

#include <boost/crc.hpp>

#include <charconv>

namespace gossamer::detail {
namespace {

constexpr int offset_base = 36;

// All nodes and releases must get the same hash.
recovery_offset presented_offset(std::string_view text) {
  constexpr recovery_offset foreign_bit = std::uint64_t{1} << 63U;
  if (const auto own = offset_of(text); own && *own != no_offset) return *own;
  boost::crc_32_type hash;
  hash.process_bytes(text.data(), text.size());
  return foreign_bit | hash.checksum();
}

}  // namespace

std::string to_text(recovery_offset offset) {
  char text[16];
  const auto done = std::to_chars(std::begin(text), std::end(text), offset, offset_base);
  return {text, done.ptr};
}

std::optional<recovery_offset> offset_of(std::string_view text) {
  recovery_offset offset = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, offset, offset_base);
  if (read.ec != std::errc() || read.ptr != end || to_text(offset) != text) return std::nullopt;
  return offset;
}

presented_ticket ticket_of(std::string_view auth_json) {
  presented_ticket found;
  json_reader in(auth_json);
  if (in.next() != json_kind::object) return found;
  (void)in.each_member([&](std::string_view key) {
    const json_kind kind = in.next();
    std::string text;
    if (kind != json_kind::string || (key != "pid" && key != "offset")) {
      (void)in.take();
    } else if (!in.string(text)) {
      return false;
    }
    if (key == "pid") found.pid = session_id::parse(text);
    if (key == "offset")
      found.offset = kind == json_kind::null ? no_offset : presented_offset(text);
    return true;
  });
  return found;
}

}  // namespace gossamer::detail
