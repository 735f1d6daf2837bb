// Encodes and decodes the *verdict*, by which a node accepts or refuses another node's connection.
#include "runtime/links/verdict.hpp"

#include "runtime/base/wire.hpp"

#include <algorithm>

namespace gossamer::links {
namespace {

constexpr std::uint8_t welcome = 0;

}  // namespace

std::string_view text_of(link_refusal reason) {
  switch (reason) {
    case link_refusal::other: return "other reason";
    case link_refusal::same_node: return "both ends are the same node";
    case link_refusal::clock: return "the clocks differ too much";
    case link_refusal::versions: return "no common version of the messages";
    case link_refusal::duplicate: return "there is another link";
    case link_refusal::replaced: return "a later boot has replaced the node";
  }
  return "unknown reason";
}

std::string encode(const verdict& decision) {
  std::string output;
  wire::put_u8(output, decision.refusal ? static_cast<std::uint8_t>(*decision.refusal) : welcome);
  wire::put_text(output, std::string_view(decision.text).substr(0, verdict::text_bytes_max));
  return output;
}

result<verdict> decode_verdict(std::string_view body) {
  wire::reader reader(body);
  const std::uint8_t code = reader.u8();
  verdict decision{{}, printable(reader.text(verdict::text_bytes_max))};
  if (reader.failed()) return errc::malformed;
  const bool is_known = code <= static_cast<std::uint8_t>(link_refusal::replaced);
  if (code != welcome) decision.refusal = is_known ? link_refusal{code} : link_refusal::other;
  return decision;
}

std::string printable(std::string_view text) {
  std::string output(text);
  std::replace_if(
      output.begin(), output.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return output;
}

}  // namespace gossamer::links
