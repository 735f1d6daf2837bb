// Fuzzes a membership object with packets and ticks. No bytes from members may fail a check or
// exceed a limit.
//
// The input is a sequence of steps: passed time, sender, flags, number of bytes, bytes. The flags
// are the channel, whether a link breaks, and whether the node is unwell.
#include "runtime/base/check.hpp"
#include "runtime/membership/swim.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

using namespace gossamer;
using namespace gossamer::membership;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  seeded_random random(1);
  const time_point began{std::chrono::hours(1000)};
  time_point now = began;
  settings s;
  s.name = "fuzzed";
  s.endpoint = address::v4(0x0a000001, 7946);
  s.epoch = s.wall_microseconds = 1'000'000;
  s.seeds = {address::v4(0x0a000002, 7946)};
  swim node(s, random, now);
  time_point wake = node.start(now).wake;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  while (rest.size() >= 4) {
    const auto wait = static_cast<std::uint8_t>(rest[0]);
    const auto from = static_cast<std::uint8_t>(rest[1]);
    const auto length = static_cast<std::size_t>(static_cast<std::uint8_t>(rest[3]));
    const auto flags = static_cast<std::uint8_t>(rest[2]);
    const channel via = (flags & 1U) != 0 ? channel::link : channel::datagram;
    rest.remove_prefix(4);
    const std::string_view payload = rest.substr(0, length);
    rest.remove_prefix(payload.size());
    const time_point until = now + milliseconds(wait * wait);
    for (int ticks = 0; wake <= until && ticks < 100; ++ticks) {
      now = std::max(now, wake);
      const auto passed = std::chrono::duration_cast<std::chrono::microseconds>(now - began);
      wake = node.tick(now, 1'000'000 + static_cast<std::uint64_t>(passed.count())).wake;
    }
    now = until;
    (void)node.unwell(now, (flags & 6U) == 6U);
    if ((flags & 8U) != 0 && !node.live().empty()) {
      (void)node.link_broken(now, node.live().front()->record.id);
    }
    wake = node.receive(now, address::v4(0x0a000000U + from, 7946), payload, via).wake;
  }
  GOSSAMER_CHECK(node.rumour_count() <= rumours::rumours_max);
  GOSSAMER_CHECK(node.relay_count() <= swim::relays_max);
  GOSSAMER_CHECK(node.size() <= member_table::members_max + 1);
  return 0;
}
