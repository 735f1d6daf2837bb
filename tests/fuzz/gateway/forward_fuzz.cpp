// Fuzzes what a node makes of forwarded requests. Two others send whatever they like: requests,
// answers, parts of bodies and credit, for streams that exist and for others. Between them, bodies
// of this node travel as they should, and must arrive whole.
#include "gateway/forwarding/chunked_bodies.hpp"
#include "gateway/forwarding/forward_codec.hpp"
#include "gateway/forwarding/forwarded_requests.hpp"
#include "runtime/base/check.hpp"

#include <cstddef>
#include <cstdint>
#include <fuzzer/FuzzedDataProvider.h>
#include <string>
#include <utility>
#include <vector>

using namespace gossamer;
using namespace gossamer::forwarding;

namespace {

constexpr std::size_t streams = 4;

class two_nodes {
 public:
  explicit two_nodes(FuzzedDataProvider& from) : from_(from) {}

  void step() {
    switch (from_.ConsumeIntegralInRange(0, 7)) {
      case 0: return ask();
      case 1:
        return take(bodies_.on_credit(peer(), {stream(), "/e", from_.ConsumeBool(), number()}));
      case 2: return (void)bodies_.on_part(peer(), {stream(), "/e", from_.ConsumeBool(), data()});
      case 3: return serve();
      case 4: return answer();
      case 5: return bodies_.lose(peer());
      case 6: return (void)requests_.lose(peer());
      default: return whole_body();
    }
  }

 private:
  node_id peer() { return {1, from_.ConsumeIntegralInRange<std::uint64_t>(1, 2)}; }
  std::uint64_t stream() { return from_.ConsumeIntegralInRange<std::uint64_t>(1, streams); }
  std::uint64_t number() { return from_.ConsumeIntegral<std::uint64_t>(); }
  bytes data() {
    return bytes(std::string(from_.ConsumeIntegralInRange<std::size_t>(0, 200'000), 'x'));
  }
  std::string text() { return from_.ConsumeRandomLengthString(200); }

  void ask() {
    const auto to = stream();
    if (!requests_.add_sent(to,
                            {.engine = "/e",
                             .body_bytes = from_.ConsumeIntegralInRange<std::size_t>(0, 1U << 20U),
                             .is_posted = from_.ConsumeBool()})) {
      return;
    }
    if (requests_.set_owner(to, peer())) {
      take(bodies_.send(peer(), cluster::forward_request{to, "/e", {}, {}, data()}));
    }
  }
  // However much credit there is, no more than the limit may be under way.
  static void take(const std::vector<cluster::message>& sent) {
    GOSSAMER_CHECK(sent.size() <= transport::stream_window_bytes / chunked_bodies::part_max + 1);
  }
  void serve() {
    const cluster::forward_request what{stream(), "/e", {}, bytes(text()), data()};
    const auto read = request_with(what.head.view());
    if (!read) return;
    const auto again = request_with(parameters_of(*read).view());
    GOSSAMER_CHECK(again && parameters_of(*again) == parameters_of(*read));
    transport::websocket_request upgrade;
    (void)read_upgrade_fields(text(), upgrade);
    const auto who = peer();
    (void)bodies_.complete(who, what);
    const auto number = requests_.serve({who, what.stream, "/e", {}});
    if (from_.ConsumeBool()) GOSSAMER_CHECK(requests_.finish(number).has_value());
  }
  void answer() {
    const auto who = peer();
    const cluster::forward_answer what{stream(), "/e", 200, true, bytes(text()), data()};
    (void)fields_in(what.head.view());
    (void)bodies_.complete(who, what);
    if (const auto asked = requests_.take_answered(what.stream, who))
      GOSSAMER_CHECK(asked->owner == who);
    GOSSAMER_CHECK(!requests_.take_answered(what.stream, who));  // an answer counts once
  }
  /// On a stream that nobody else uses.
  void whole_body() {
    const node_id here{9, 9};
    const node_id there{8, 8};
    const std::uint64_t own = streams + ++last_own_;
    std::string body(from_.ConsumeIntegralInRange<std::size_t>(0, 600'000), 'a');
    for (std::size_t i = 0; i < body.size(); i += 1000) body[i] = static_cast<char>(i / 1000);
    chunked_bodies other;
    auto parts = bodies_.send(there, cluster::forward_request{own, "/e", {}, {}, bytes(body)});
    for (std::size_t next = 0; next < parts.size(); ++next) {
      if (const auto* data = std::get_if<cluster::forward_data>(&parts[next])) {
        const auto credit = other.on_part(here, *data);
        for (auto& more : bodies_.on_credit(there, credit)) parts.push_back(std::move(more));
        continue;
      }
      GOSSAMER_CHECK(next + 1 == parts.size());
      GOSSAMER_CHECK(other.complete(here, std::get<cluster::forward_request>(parts[next])) == body);
    }
  }

  FuzzedDataProvider& from_;
  forwarded_requests requests_{{streams - 1, 2U << 20U}};
  chunked_bodies bodies_;
  std::uint64_t last_own_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider from(data, size);
  two_nodes nodes(from);
  for (int i = 0; i < 100 && from.remaining_bytes() != 0; ++i) nodes.step();
  return 0;
}
