// Converts the messages between nodes to bytes and back. A *record* is one encoded message, and a
// *batch* is several records under one header.
#include "runtime/cluster/codec.hpp"

#include "runtime/base/check.hpp"
#include "runtime/cluster/fields.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <utility>

namespace gossamer::cluster {

namespace {

constexpr std::size_t types = std::variant_size_v<message_variant>;
constexpr std::size_t link_types = 3;
constexpr std::size_t record_head_bytes = 5;
constexpr std::size_t hello_bytes = 13;
/// The decoder reserves space for at most this many messages, because a count may be forged.
constexpr std::size_t reserved_max = 1024;
/// Marks the byte order, in hellos, batches and as the first byte of each body.
constexpr std::uint8_t little_endian = 1;

/// Types are 1, 2, ... in the order of the variant. The link's own messages come last.
constexpr std::uint8_t type_at(std::size_t index) {
  constexpr std::size_t numbered_types = types - link_types;
  return static_cast<std::uint8_t>(
      index < numbered_types ? index + 1 : link_types_begin + index - numbered_types);
}

/// Writes these values into a new buffer of `size` bytes.
template <class... Values>
bytes written(std::size_t size, const Values&... values) {
  return bytes::filled(size, [&](char* output) {
    span_writer writer;
    writer.write_to(output);
    writer(values...);
    GOSSAMER_CHECK(writer.size() == size);
  });
}

/// Decodes a body into `output`, and returns false if it is malformed. The message is constructed
/// in place, because moving it is expensive.
template <class Message>
bool read_as(span_reader& body, message& output) {
  std::uint8_t order = 0;
  body(order, output.emplace<Message>());
  return body.check(order == little_endian);
}

using reader_of_type = bool (*)(span_reader&, message&);

/// The readers by type byte; null for unknown types.
template <std::size_t... Index>
constexpr std::array<reader_of_type, 256> make_readers(std::index_sequence<Index...>) {
  std::array<reader_of_type, 256> table{};
  ((table[type_at(Index)] = &read_as<std::variant_alternative_t<Index, message_variant>>), ...);
  return table;
}
constexpr auto readers = make_readers(std::make_index_sequence<types>());

struct record {
  std::uint8_t type = 0;
  std::string_view body;
  std::size_t size_bytes = 0;
};

result<record> take_record(span_reader& reader) {
  std::uint8_t type = 0;
  std::uint32_t size = 0;
  reader(type, size);
  if (size > bounds::message_bytes_max) return errc::too_large;
  const record next{type, reader.take(size), record_head_bytes + size};
  if (reader.failed()) return errc::malformed;
  return next;
}

error_code add_record(batch& decoded, const record& raw_record, span_reader& body,
                      std::uint64_t& head) {
  const bool is_link_message = raw_record.type >= link_types_begin;
  const std::uint64_t sequence = decoded.head.sequence + decoded.count;
  // Unknown types count too, or later messages would get wrong numbers.
  if (!is_link_message) {
    ++decoded.count;
    decoded.size_bytes += raw_record.size_bytes;
  }
  if (readers[raw_record.type] == nullptr) {
    ++decoded.skipped_count;
    return {};
  }
  body.read_from(raw_record.body);
  if (is_link_message) {
    message& content = decoded.of_the_link.emplace_back();
    if (!readers[raw_record.type](body, content)) return errc::malformed;
    if (const auto* newer = std::get_if<directory_head>(&content)) head = newer->change;
    return {};
  }
  numbered_message& numbered = decoded.messages.emplace_back();
  numbered.sequence = sequence;
  numbered.size_bytes = raw_record.size_bytes;
  numbered.head = head;
  if (!readers[raw_record.type](body, numbered.content)) return errc::malformed;
  return {};
}

}  // namespace

std::optional<std::uint8_t> common_version(const known_versions& a, const known_versions& b) {
  const std::uint8_t newest = std::min(a.newest, b.newest);
  if (!a.has(newest) || !b.has(newest)) return {};
  return newest;
}

bytes encode_hello(const hello& greeting) {
  return written(
      hello_bytes, std::uint8_t{0}, little_endian, greeting.versions.oldest,
      greeting.versions.newest, greeting.window_bytes,
      static_cast<std::uint8_t>((greeting.asks ? 1U : 0U) | (greeting.was_apart ? 2U : 0U)));
}

bool is_hello(std::string_view input) {
  return !input.empty() && input[0] == 0;
}

result<hello> decode_hello(std::string_view input) {
  span_reader reader(input);
  std::uint8_t kind = 0;
  std::uint8_t order = 0;
  std::uint8_t flags = 0;
  hello greeting;
  reader(kind, order, greeting.versions.oldest, greeting.versions.newest, greeting.window_bytes,
         flags);
  greeting.asks = (flags & 1U) != 0;
  greeting.was_apart = (flags & 2U) != 0;
  const bool has_versions =
      greeting.versions.oldest != 0 && greeting.versions.oldest <= greeting.versions.newest;
  if (!reader.check(kind == 0 && order == little_endian && has_versions)) return errc::malformed;
  return greeting;
}

std::uint8_t type_of(const message& content) {
  return type_at(content.index());
}

result<bytes> encode(const message& content, std::uint8_t version) {
  if (version < version_min || version > version_max) return errc::wrong_version;
  span_writer writer;
  const auto write_body = [&] {
    std::visit([&](const auto& body) { writer(little_endian, body); }, content);
  };
  write_body();
  const std::size_t size = writer.size();
  if (writer.failed()) return errc::malformed;
  if (size > bounds::message_bytes_max) return errc::too_large;
  return bytes::filled(record_head_bytes + size, [&](char* output) {
    writer.write_to(output);
    writer(type_of(content), static_cast<std::uint32_t>(size));
    write_body();
  });
}

bytes encode_head(const batch_head& head, std::size_t count) {
  GOSSAMER_CHECK(count <= bounds::batch_messages_max);
  return written(batch_head_bytes, head.version, little_endian, head.session, head.sequence,
                 head.bytes_before, static_cast<std::uint32_t>(count));
}

result<batch> decode(std::string_view input) {
  if (input.size() > bounds::batch_bytes_max) return errc::too_large;
  if (input.empty()) return errc::malformed;
  span_reader reader(input);
  batch decoded;
  std::uint8_t order = 0;
  std::uint32_t count = 0;
  reader(decoded.head.version, order, decoded.head.session, decoded.head.sequence,
         decoded.head.bytes_before, count);
  if (decoded.head.version < version_min || decoded.head.version > version_max)
    return errc::wrong_version;
  if (!reader.check(order == little_endian)) return errc::malformed;
  if (count > bounds::batch_messages_max) return errc::too_large;
  if (std::max(decoded.head.sequence, decoded.head.bytes_before) >= position_max)
    return errc::malformed;
  decoded.messages.reserve(
      std::min<std::size_t>({count, reader.left() / record_head_bytes, reserved_max}));
  std::uint64_t head = 0;
  // All records share this reader, which is expensive to make.
  span_reader body(std::string_view{});
  for (std::size_t i = 0; i < count; ++i) {
    const auto raw_record = take_record(reader);
    if (!raw_record) return raw_record.error();
    if (const auto error = add_record(decoded, *raw_record, body, head)) return error;
  }
  if (reader.left() != 0) return errc::malformed;
  return decoded;
}

}  // namespace gossamer::cluster
