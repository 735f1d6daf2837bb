#include "runtime/cluster/codec.hpp"

#include "runtime/base/check.hpp"
#include "runtime/cluster/field_io.hpp"
#include "runtime/cluster/fields.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string>
#include <utility>

namespace gossamer::cluster {

namespace {

constexpr std::size_t types = std::variant_size_v<message>;
constexpr std::size_t link_types = 3;
constexpr std::size_t record_head_bytes = 5;
constexpr std::size_t hello_bytes = 13;
constexpr std::size_t reserved_max = 1024;  // messages, for a count that may be forged
constexpr std::size_t scratch_bytes_max = 1U << 20U;

/// Types are 1, 2, ... in the order of the variant. The link's own messages come last.
constexpr std::uint8_t type_at(std::size_t index) {
  constexpr std::size_t verbs = types - link_types;
  return static_cast<std::uint8_t>(index < verbs ? index + 1 : link_types_begin + index - verbs);
}

void put(char*& at, std::uint64_t value, unsigned size) {
  for (unsigned i = 0; i < size; ++i) *at++ = static_cast<char>(value >> (8U * i));
}

std::uint64_t get(std::string_view from, std::size_t at, unsigned size) {
  std::uint64_t value = 0;
  for (unsigned i = size; i-- > 0;) {
    value = (value << 8U) | static_cast<std::uint8_t>(from[at + i]);
  }
  return value;
}

template <class Message>
result<message> read_as(std::string_view body, std::uint8_t version) {
  field_reader in(body, version);
  Message m;
  fields(in, m);
  if (in.failed()) return errc::malformed;
  return message(std::move(m));
}

using reader_of_type = result<message> (*)(std::string_view, std::uint8_t);

/// The readers by type byte; null for unknown types.
template <std::size_t... Index>
constexpr std::array<reader_of_type, 256> make_readers(std::index_sequence<Index...>) {
  std::array<reader_of_type, 256> made{};
  ((made[type_at(Index)] = &read_as<std::variant_alternative_t<Index, message>>), ...);
  return made;
}
constexpr auto readers = make_readers(std::make_index_sequence<types>());

struct record {
  std::uint8_t type = 0;
  std::string_view body;
  std::size_t size_bytes = 0;
};

result<record> take_record(std::string_view& rest) {
  if (rest.size() < record_head_bytes) return errc::malformed;
  const std::size_t size = get(rest, 1, 4);
  if (size > bounds::message_bytes_max) return errc::too_large;
  if (size > rest.size() - record_head_bytes) return errc::malformed;
  const record taken{static_cast<std::uint8_t>(rest[0]), rest.substr(record_head_bytes, size),
                     record_head_bytes + size};
  rest.remove_prefix(taken.size_bytes);
  return taken;
}

error_code take_in(batch& into, const record& r, std::uint64_t& head) {
  const bool of_the_link = r.type >= link_types_begin;
  const std::uint64_t sequence = into.head.sequence + into.count;
  // Unknown types count too, or later messages would get wrong numbers.
  if (!of_the_link) {
    ++into.count;
    into.size_bytes += r.size_bytes;
  }
  if (readers[r.type] == nullptr) {
    ++into.skipped_count;
    return {};
  }
  auto m = readers[r.type](r.body, into.head.version);
  if (!m) return m.error();
  if (of_the_link) {
    if (const auto* newer = std::get_if<directory_head>(&*m)) head = newer->change;
    into.of_the_link.push_back(std::move(*m));
  } else {
    into.messages.push_back({sequence, r.size_bytes, std::move(*m), head});
  }
  return {};
}

}  // namespace

std::optional<std::uint8_t> common_version(const known_versions& a, const known_versions& b) {
  const std::uint8_t newest = std::min(a.newest, b.newest);
  if (!a.has(newest) || !b.has(newest)) return {};
  return newest;
}

bytes encode_hello(const hello& h) {
  return bytes::filled(hello_bytes, [&](char* at) {
    put(at, 0, 1);
    put(at, little_endian, 1);
    put(at, h.versions.oldest, 1);
    put(at, h.versions.newest, 1);
    put(at, h.window_bytes, 8);
    put(at, h.asks ? 1 : 0, 1);
  });
}

bool is_hello(std::string_view input) {
  return !input.empty() && input[0] == 0;
}

result<hello> decode_hello(std::string_view input) {
  if (!is_hello(input) || input.size() < hello_bytes || input[1] != little_endian) {
    return errc::malformed;
  }
  const hello h{{static_cast<std::uint8_t>(input[2]), static_cast<std::uint8_t>(input[3])},
                get(input, 4, 8),
                (get(input, 12, 1) & 1U) != 0};
  if (h.versions.oldest == 0 || h.versions.oldest > h.versions.newest) return errc::malformed;
  return h;
}

std::uint8_t type_of(const message& m) {
  return type_at(m.index());
}

result<bytes> encode(const message& m, std::uint8_t version) {
  if (version < version_min || version > version_max) return errc::wrong_version;
  thread_local std::string body;  // keeps its memory
  if (body.capacity() > scratch_bytes_max) body = {};
  field_writer out(body, version);
  std::visit([&](const auto& one) { fields(out, one); }, m);
  if (out.failed()) return errc::malformed;
  if (body.size() > bounds::message_bytes_max) return errc::too_large;
  return bytes::filled(record_head_bytes + body.size(), [&](char* at) {
    put(at, type_of(m), 1);
    put(at, body.size(), 4);
    std::copy(body.begin(), body.end(), at);
  });
}

bytes make_batch(const batch_head& head, std::span<const bytes> records) {
  GOSSAMER_CHECK(records.size() <= bounds::batch_messages_max);
  std::size_t size = batch_head_bytes;
  for (const bytes& r : records) size += r.size();
  return bytes::filled(size, [&](char* at) {
    put(at, head.version, 1);
    put(at, little_endian, 1);
    put(at, head.session, 8);
    put(at, head.sequence, 8);
    put(at, head.bytes_before, 8);
    put(at, records.size(), 4);
    for (const bytes& r : records) {
      std::memcpy(at, r.data(), r.size());
      at += r.size();
    }
  });
}

result<batch> decode(std::string_view input) {
  if (input.size() > bounds::batch_bytes_max) return errc::too_large;
  if (input.empty()) return errc::malformed;
  batch b;
  b.head.version = static_cast<std::uint8_t>(input[0]);
  if (b.head.version < version_min || b.head.version > version_max) return errc::wrong_version;
  if (input.size() < batch_head_bytes || input[1] != little_endian) return errc::malformed;
  b.head.session = get(input, 2, 8);
  b.head.sequence = get(input, 10, 8);
  b.head.bytes_before = get(input, 18, 8);
  const std::size_t count = get(input, 26, 4);
  if (count > bounds::batch_messages_max) return errc::too_large;
  if (std::max(b.head.sequence, b.head.bytes_before) >= position_max) return errc::malformed;
  std::string_view rest = input.substr(batch_head_bytes);
  b.messages.reserve(std::min({count, rest.size() / record_head_bytes, reserved_max}));
  std::uint64_t head = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const auto r = take_record(rest);
    if (!r) return r.error();
    if (const auto failed = take_in(b, *r, head)) return failed;
  }
  if (!rest.empty()) return errc::malformed;
  return b;
}

}  // namespace gossamer::cluster
