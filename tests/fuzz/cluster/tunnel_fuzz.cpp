// Fuzzes the packets of tunnels, and a tunnel with what they decode to. No packet may fail a check,
// or acknowledge more than was pushed.
//
// The input is a sequence of steps: a byte that chooses time and link, a length, and a packet.
#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/node/service_tunnel.hpp"

#include <array>
#include <cstdint>
#include <string_view>

using namespace gossamer;

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  constexpr std::array hops{node_id{0, 3}, node_id{0, 4}};
  node::service_tunnel tunnel({0, 1}, {0, 2}, 1);
  time_point now;
  std::size_t open_bytes = 0;
  while (rest.size() >= 2) {
    const auto choice = static_cast<std::uint8_t>(rest[0]);
    const auto packet = rest.substr(2, static_cast<std::uint8_t>(rest[1]));
    rest.remove_prefix(2 + packet.size());
    now += milliseconds(10 * choice);
    if (const auto in = wire::read_fields<node::tunnel_packet>(packet)) {
      const auto arrived = tunnel.receive(hops[choice % 2], *in, (choice & 2U) != 0, now);
      GOSSAMER_CHECK(arrived.acknowledged_bytes <= open_bytes);
      open_bytes -= arrived.acknowledged_bytes;
    } else if (tunnel.is_open()) {
      tunnel.push(bytes(packet));
      open_bytes += packet.size();
    }
    for (const auto& [hop, out] : tunnel.take(hops, now))
      GOSSAMER_CHECK(wire::read_fields<node::tunnel_packet>(wire::write_fields(out).view()));
  }
  return 0;
}
