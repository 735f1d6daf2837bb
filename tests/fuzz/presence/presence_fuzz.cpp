// The input is messages of another node, separated by the byte 0xff.
#include "runtime/base/check.hpp"
#include "runtime/presence/tracker.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer;
  const node_id other{1, 2};
  time_point now{};
  room_presence::tracker node(seconds(1));
  node.set_roster({{1, 1}, true, {{other, cluster::service_state::present}}}, now);
  node.add_socket({"r", "u"}, bytes("1"));
  for (std::string_view left(reinterpret_cast<const char*>(data), size); !left.empty();) {
    const std::string_view part = left.substr(0, left.find('\xff'));
    left.remove_prefix(std::min(left.size(), part.size() + 1));
    const auto message = room_presence::decode_presence_message(part);
    if (!message) continue;
    GOSSAMER_CHECK(room_presence::decode_presence_message(encode(*message).view()) == message);
    node.receive(other, *message, now);
    (void)node.tick(now += milliseconds(300));
  }
  node.set_roster({{1, 1}, true}, now);
  for (int i = 0; i < 2; ++i) (void)node.tick(now += seconds(2));
  GOSSAMER_CHECK(node.users().size() == 1 && node.users().list("r", 9).count == 1);
  return 0;
}
