// Fuzzes what actors of other nodes send: the messages for sockets, the addresses of sockets, the
// interfaces of typed actors, and the search for handles. What decodes must be the same after it is
// encoded again.
//
// The first byte of the input selects the decoder.
#include "actors/remote/actor_interfaces.hpp"
#include "actors/remote/socket_address.hpp"
#include "gossamer/actors.hpp"
#include "runtime/base/check.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using namespace gossamer;

namespace {

/// Decodes a message and encodes it again. Returns no value if the input is refused.
template <class Message>
std::optional<std::string> encoded_again(std::string_view input) {
  caf::execution_unit* const no_context = nullptr;
  Message message;
  caf::binary_deserializer source(no_context, input.data(), input.size());
  if (source(message)) return std::nullopt;
  std::vector<char> output;
  caf::binary_serializer sink(no_context, output);
  GOSSAMER_CHECK(!sink(message));
  return std::string(output.begin(), output.end());
}

template <class Message>
void check_message(std::string_view input) {
  if (const auto output = encoded_again<Message>(input))
    GOSSAMER_CHECK(encoded_again<Message>(*output) == output);
}

void check_addresses(std::string_view input) {
  const auto addresses = detail::addresses_in(wire::reader(input));
  std::string output;
  for (const auto& entry : addresses) put_address(output, entry.handle, entry.address);
  GOSSAMER_CHECK(detail::addresses_in(wire::reader(output)) == addresses);
}

void check_handles(std::string_view input) {
  constexpr std::string_view node = "the kind and the rest of a node";
  for (const auto& handle : detail::handles_in(input, node))
    GOSSAMER_CHECK(handle.node.size() == node.size() && handle.node.starts_with("the kind"));
}

void check_interface(std::string_view input) {
  const node_id member{1, 1};
  detail::actor_interfaces interfaces;
  interfaces.hear(member, wire::reader(input));
  wire::reader frame(input);
  const auto actor = frame.varint(~std::uint64_t{0});
  const detail::named_actor holder{std::string(frame.text(detail::actor_names::name_bytes_max)),
                                   actor};
  const std::uint64_t first = frame.fixed(8);
  if (!frame.failed() && frame.left() % 8 == 0)
    GOSSAMER_CHECK(std::ranges::binary_search(interfaces.of(member, holder), first));
  interfaces.renamed(member, {holder.name, actor + 1});
  GOSSAMER_CHECK(interfaces.of(member, holder).empty());
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::vector<void (*)(std::string_view)> checks{check_addresses,
                                                       check_handles,
                                                       check_message<emit_event>,
                                                       check_message<emit_event_with_ack>,
                                                       check_message<client_ack>,
                                                       check_message<room_event>,
                                                       check_message<join_rooms>,
                                                       check_message<disconnect_socket>,
                                                       check_interface};
  checks[data[0] % checks.size()]({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
