// The input is messages of another node, separated by the byte 0xff.
#include "runtime/base/check.hpp"
#include "runtime/revocation/replica.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer;
  const node_id other{1, 2};
  time_point now{};
  revocation::wall_time date = 0;
  revocation::replica node(2);
  node.set_roster({{1, 1}, true, {{other, cluster::service_state::present}}}, now);
  for (std::string_view left(reinterpret_cast<const char*>(data), size); !left.empty();) {
    const std::string_view part = left.substr(0, left.find('\xff'));
    left.remove_prefix(std::min(left.size(), part.size() + 1));
    (void)revocation::decode_file("gossamer revocations 1\n" + std::string(part));
    const auto message = revocation::decode(part);
    if (!message) continue;
    (void)node.revoke("a", 50, now, date);
    node.receive(other, *message, now, date);
    for (const auto& [to, sent] : node.tick(now += milliseconds(300), date += 10).messages)
      GOSSAMER_CHECK(revocation::decode(encode(sent).view()).has_value());
    GOSSAMER_CHECK(node.table().size() <= 4 && node.wake() > now);
  }
  return 0;
}
