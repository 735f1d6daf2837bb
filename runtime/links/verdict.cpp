#include "runtime/links/verdict.hpp"

#include "runtime/base/wire.hpp"

#include <algorithm>

namespace gossamer::links {
namespace {

constexpr std::uint8_t welcome = 0;

}  // namespace

std::string_view text_of(link_refusal why) {
  switch (why) {
    case link_refusal::other: return "other reason";
    case link_refusal::same_node: return "both ends are the same node";
    case link_refusal::clock: return "the clocks differ too much";
    case link_refusal::versions: return "no common version of the messages";
    case link_refusal::duplicate: return "there is another link";
    case link_refusal::replaced: return "a later boot has replaced the node";
  }
  return "unknown reason";
}

std::string encode(const verdict& v) {
  std::string out;
  wire::put_u8(out, v.refused ? static_cast<std::uint8_t>(*v.refused) : welcome);
  wire::put_text(out, std::string_view(v.text).substr(0, verdict::text_bytes_max));
  return out;
}

result<verdict> decode_verdict(std::string_view body) {
  wire::reader in(body);
  const std::uint8_t code = in.u8();
  verdict v{{}, printable(in.text(verdict::text_bytes_max))};
  if (in.failed()) return errc::malformed;
  const bool known = code <= static_cast<std::uint8_t>(link_refusal::replaced);
  if (code != welcome) v.refused = known ? link_refusal{code} : link_refusal::other;
  return v;
}

std::string printable(std::string_view text) {
  std::string out(text);
  std::replace_if(
      out.begin(), out.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return out;
}

}  // namespace gossamer::links
