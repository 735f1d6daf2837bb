// Fuzzes what another version of a program sends: the content of an actor's message, and a state
// with unknown members. What decodes must be the same after it is encoded again.
//
// An even first byte selects a content, which follows its sizes as in a `measured` frame.
#include "actors/remote/message_content_caf.hpp"
#include "gossamer/detail/described_messages.hpp"
#include "gossamer/unknown_members.hpp"
#include "runtime/base/check.hpp"

#include <boost/describe.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_execution_unit.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

using namespace gossamer;

namespace {

struct line {
  int item = 0;
  std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(line, (), (item, note))

struct order {
  std::vector<line> lines;
  std::optional<std::map<std::string, line>> saved;
  std::optional<std::variant<line, double, std::string>> choice;
  std::optional<bytes> photo;
};
BOOST_DESCRIBE_STRUCT(order, (), (lines, saved, choice, photo))

struct invitation {
  caf::actor host;
};
BOOST_DESCRIBE_STRUCT(invitation, (), (host))

struct ping {};

struct stamp {
  int number = 0;
  order inner;
};
auto inspect(auto& inspector, stamp& message) -> decltype(inspector(message.number)) {
  return inspector(message.number, message.inner);
}

caf::actor_system& system_with_types() {
  static caf::actor_system* const system = [] {
    auto* const config = new caf::actor_system_config;
    config->set("scheduler.policy", caf::atom("testing"));
    config->add_message_type<order>("order").add_message_type<invitation>("invitation");
    config->add_message_type<ping>("ping").add_message_type<stamp>("stamp");
    return new caf::actor_system(*config);
  }();
  return *system;
}

/// Decodes a content and encodes it again. Returns no value if the input is refused.
std::optional<std::string> encoded_again(std::string_view input) {
  caf::scoped_execution_unit unit(&system_with_types());
  wire::reader frame(input);
  const wire::reader sizes(frame.text(input.size()));
  const std::string_view rest = frame.take(frame.left());
  caf::binary_deserializer source(&unit, rest.data(), rest.size());
  caf::message content;
  if (sizes.left() == 0 || detail::read_content(source, sizes, content)) return std::nullopt;
  std::vector<char> values;
  caf::binary_serializer sink(&unit, values);
  std::string new_sizes;
  GOSSAMER_CHECK(!detail::write_content(sink, content, new_sizes));
  std::string output;
  wire::put_text(output, new_sizes);
  return output.append(values.begin(), values.end());
}

void check_content(std::string_view input) {
  // CAF believes the lengths in its own types, whose names have an @, and in lists of empty values.
  if (std::ranges::count(input, '@') > 1 || !input.contains("@<>") || input.contains("<ping"))
    return;
  if (const auto output = encoded_again(input)) GOSSAMER_CHECK(encoded_again(*output) == output);
}

void check_state(std::string_view json) {
  const socketio::lossless_scope lossless;
  const std::vector<bytes> attachments{bytes("first"), bytes("second")};
  socketio::unknown_members unknown;
  order state;
  if (!unknown.read(json, attachments, state)) return;
  std::ranges::reverse(state.lines);
  if (!state.lines.empty()) state.lines.front().note = "changed";
  std::vector<bytes> kept;
  const std::string merged = unknown.write(state, kept);
  const auto again = from_json<order>(merged, kept);
  GOSSAMER_CHECK(again && again->lines.size() == state.lines.size() && again->photo == state.photo);
  GOSSAMER_CHECK(to_json(again->lines) == to_json(state.lines));
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  data[0] % 2 == 0 ? check_content(input) : check_state(input);
  return 0;
}
