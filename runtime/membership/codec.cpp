// The wire format of SWIM's messages. The input comes from the network, so each length has a bound.
// A `take_*` function reports bad input by failing its reader, which `decode` checks.
#include "runtime/membership/codec.hpp"

#include "runtime/base/wire.hpp"

#include <limits>
#include <optional>
#include <utility>

namespace gossamer::membership {

using wire::put_fixed;
using wire::put_node_id;
using wire::put_text;
using wire::put_u8;
using wire::put_varint;
using wire::reader;

namespace {

enum type : std::uint8_t {
  type_ping = 1,
  type_ping_request = 2,
  type_ack = 3,
  type_nack = 4,
  type_alive = 5,
  type_suspect = 6,
  type_dead = 7,
  type_sync_offer = 8,
  type_sync_state = 9,
  type_sync_same = 10,
  type_sync_refused = 11,
};

constexpr std::uint64_t unbounded = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint8_t flag_leaving = 1;
constexpr std::uint8_t flag_answer = 1;

void put(std::string& output, const address& endpoint) {
  const std::string_view full_ip(reinterpret_cast<const char*>(endpoint.ip.data()),
                                 endpoint.ip.size());
  const std::string_view wire_ip = endpoint.is_v4() ? full_ip.substr(12) : full_ip;
  put_u8(output, static_cast<std::uint8_t>(wire_ip.size()));
  output += wire_ip;
  put_fixed(output, endpoint.port, 2);
}

address take_address(reader& input) {
  const std::size_t size = input.u8();
  if (size != 4 && size != 16) input.fail();
  const std::string_view ip = input.take(size);
  address endpoint = address::v4(0, static_cast<std::uint16_t>(input.fixed(2)));
  if (input.failed()) return endpoint;
  for (std::size_t i = 0; i < size; ++i) {
    endpoint.ip[16 - size + i] = static_cast<std::uint8_t>(ip[i]);
  }
  return endpoint;
}

node_tag take_tag(reader& input) {
  const node_tag tag{static_cast<std::uint32_t>(input.fixed(3))};
  if (tag.value > node_tag_max) input.fail();
  return tag;
}

void put(std::string& output, const member_record& record) {
  put_node_id(output, record.id);
  put_varint(output, record.epoch);
  put_varint(output, record.incarnation);
  put(output, record.endpoint);
  put_fixed(output, record.tag.value, 3);
  put_u8(output, record.versions.min);
  put_u8(output, record.versions.max);
  put_u8(output, record.versions.current);
  put_u8(output, record.leaving ? flag_leaving : 0);
  put_text(output, record.name);
  put_varint(output, record.former_tags.size());
  for (const node_tag tag : record.former_tags) put_fixed(output, tag.value, 3);
  put_text(output, record.metadata);
}

member_record take_record(reader& input) {
  member_record record;
  record.id = input.take_node_id();
  record.epoch = input.varint(unbounded);
  record.incarnation = input.varint(unbounded);
  record.endpoint = take_address(input);
  record.tag = take_tag(input);
  record.versions.min = input.u8();
  record.versions.max = input.u8();
  record.versions.current = input.u8();
  record.leaving = (input.u8() & flag_leaving) != 0;
  record.name = input.text(name_bytes_max);
  const std::uint64_t tags = input.varint(former_tags_max);
  for (std::uint64_t i = 0; i < tags; ++i) record.former_tags.push_back(take_tag(input));
  record.metadata = input.text(metadata_bytes_max);
  const bool in_order = record.versions.min <= record.versions.current &&
                        record.versions.current <= record.versions.max;
  if (!in_order || record.endpoint.port == 0 || record.name.empty() || record.id == node_id{})
    input.fail();
  return record;
}

struct encoder {
  std::string body;

  void operator()(const ping& content) {
    put_fixed(body, content.sequence, 4);
    put_node_id(body, content.target);
    put_node_id(body, content.source);
  }
  void operator()(const ping_request& content) {
    put_fixed(body, content.sequence, 4);
    put_node_id(body, content.target);
    put(body, content.target_address);
    put_node_id(body, content.source);
    put_varint(body, static_cast<std::uint64_t>(content.timeout.count()));
  }
  void operator()(const ack& content) {
    put_fixed(body, content.sequence, 4);
    put_node_id(body, content.source);
  }
  void operator()(const nack& content) { put_fixed(body, content.sequence, 4); }
  void operator()(const alive& content) { put(body, content.record); }
  void operator()(const suspect& content) {
    accusation(content.subject, content.incarnation, content.accuser);
  }
  void operator()(const dead& content) {
    accusation(content.subject, content.incarnation, content.accuser);
  }
  void operator()(const sync_offer& content) {
    put_fixed(body, content.digest, 8);
    put_fixed(body, content.clock, 8);
    put(body, content.source);
  }
  void operator()(const sync_state& content) {
    put_node_id(body, content.source);
    put_u8(body, content.wants_answer ? flag_answer : 0);
    put_varint(body, content.entries.size());
    std::string entry_bytes;
    for (const sync_entry& entry : content.entries) {
      entry_bytes.clear();
      put_u8(entry_bytes, static_cast<std::uint8_t>(entry.state));
      put_varint(entry_bytes, static_cast<std::uint64_t>(entry.age.count()));
      put(entry_bytes, entry.record);
      put_text(body, entry_bytes);
    }
  }
  void operator()(const sync_same& content) { put_node_id(body, content.source); }
  void operator()(const sync_refused& content) {
    put_u8(body, static_cast<std::uint8_t>(content.reason));
    put_fixed(body, content.clock, 8);
    put(body, content.source);
  }

  void accusation(const node_id& subject, std::uint64_t incarnation, const node_id& accuser) {
    put_node_id(body, subject);
    put_varint(body, incarnation);
    put_node_id(body, accuser);
  }
};

ping take_ping(reader& input) {
  ping content;
  content.sequence = static_cast<std::uint32_t>(input.fixed(4));
  content.target = input.take_node_id();
  content.source = input.take_node_id();
  return content;
}

ping_request take_ping_request(reader& input) {
  ping_request content;
  content.sequence = static_cast<std::uint32_t>(input.fixed(4));
  content.target = input.take_node_id();
  content.target_address = take_address(input);
  content.source = input.take_node_id();
  content.timeout =
      milliseconds(input.varint(static_cast<std::uint64_t>(relay_timeout_max.count())));
  return content;
}

ack take_ack(reader& input) {
  const auto sequence = static_cast<std::uint32_t>(input.fixed(4));
  return {sequence, input.take_node_id()};
}

template <class Accusation>
Accusation take_accusation(reader& input) {
  Accusation content;
  content.subject = input.take_node_id();
  content.incarnation = input.varint(unbounded);
  content.accuser = input.take_node_id();
  return content;
}

sync_offer take_sync_offer(reader& input) {
  const std::uint64_t digest = input.fixed(8);
  const std::uint64_t clock = input.fixed(8);
  return {take_record(input), digest, clock};
}

sync_entry take_entry(reader& input) {
  sync_entry entry;
  const std::uint8_t state = input.u8();
  if (state > static_cast<std::uint8_t>(status::left)) input.fail();
  entry.state = static_cast<status>(state);
  entry.age = seconds(input.varint(static_cast<std::uint64_t>(sync_age_max.count())));
  entry.record = take_record(input);
  return entry;
}

sync_state take_sync_state(reader& input) {
  sync_state content;
  content.source = input.take_node_id();
  content.wants_answer = (input.u8() & flag_answer) != 0;
  const std::uint64_t count = input.varint(sync_entries_max);
  for (std::uint64_t i = 0; i < count && !input.failed(); ++i) {
    reader entry_reader(input.text(link_payload_max));
    if (input.failed()) break;
    content.entries.push_back(take_entry(entry_reader));
    if (entry_reader.failed()) input.fail();
  }
  return content;
}

sync_refused take_sync_refused(reader& input) {
  const std::uint8_t reason = input.u8();
  const std::uint64_t clock = input.fixed(8);
  const bool is_known = reason <= static_cast<std::uint8_t>(refusal::full);
  return {take_record(input), clock, is_known ? static_cast<refusal>(reason) : refusal::other};
}

/// Decodes the body of a message. Returns nothing if the type is unknown.
std::optional<message> take_message(std::uint8_t type, reader& input) {
  switch (type) {
    case type_ping: return take_ping(input);
    case type_ping_request: return take_ping_request(input);
    case type_ack: return take_ack(input);
    case type_nack: return nack{static_cast<std::uint32_t>(input.fixed(4))};
    case type_alive: return alive{take_record(input)};
    case type_suspect: return take_accusation<suspect>(input);
    case type_dead: return take_accusation<dead>(input);
    case type_sync_offer: return take_sync_offer(input);
    case type_sync_state: return take_sync_state(input);
    case type_sync_same: return sync_same{input.take_node_id()};
    case type_sync_refused: return take_sync_refused(input);
    default: return std::nullopt;
  }
}

}  // namespace

std::uint8_t type_of(const message& content) {
  // The variant has its types in the order of the type bytes.
  return static_cast<std::uint8_t>(content.index() + 1);
}

std::string encode(const message& content) {
  encoder visitor;
  std::visit(visitor, content);
  std::string output;
  output.reserve(visitor.body.size() + 4);
  put_u8(output, type_of(content));
  put_text(output, visitor.body);
  return output;
}

std::string begin_packet(std::uint8_t version) {
  return {static_cast<char>(version)};
}

result<packet> decode(std::string_view payload, const version_range& readable,
                      std::size_t payload_max) {
  if (payload.size() > payload_max) return errc::too_large;
  reader input(payload);
  packet decoded;
  decoded.version = input.u8();
  if (input.failed()) return errc::malformed;
  if (decoded.version < readable.min || decoded.version > readable.max) return errc::wrong_version;
  while (input.left() != 0) {
    if (decoded.messages.size() + decoded.skipped_count == datagram_messages_max)
      return errc::too_large;
    const std::uint8_t type = input.u8();
    reader body(input.text(payload_max));
    if (input.failed()) return errc::malformed;
    auto content = take_message(type, body);
    if (body.failed()) return errc::malformed;
    if (content) {
      decoded.messages.push_back(std::move(*content));
    } else {
      ++decoded.skipped_count;
    }
  }
  return decoded;
}

}  // namespace gossamer::membership
