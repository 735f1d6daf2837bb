// Converts the messages with which nodes publish their rooms to bytes and back. Rooms are hashes in
// 256 *buckets*, and a further *extras* bucket has the counts of sockets.
#include "runtime/directory/codec.hpp"

#include "runtime/base/wire.hpp"

#include <limits>
#include <utility>

namespace gossamer::directory {

namespace {

using wire::put_fixed;
using wire::put_u8;
using wire::put_varint;
using wire::reader;

enum class type : std::uint8_t { update = 1, part = 2, digest = 3, want = 4, ack = 5 };

constexpr std::uint8_t flag_more = 1;  // This flag and the next two belong to an `update`.
constexpr std::uint8_t flag_ask = 2;
constexpr std::uint8_t flag_can_defer = 4;
constexpr std::uint8_t flag_last = 1;     // This flag belongs to a `part`.
constexpr std::uint8_t flag_fresh = 1;    // This flag belongs to a `section`.
constexpr std::uint8_t flag_damaged = 1;  // The remaining flags belong to a `change_request`.
constexpr std::uint8_t flag_digests = 2;
constexpr std::uint8_t flag_unfiltered = 4;
constexpr std::uint8_t flag_counts_may_wait = 8;

constexpr std::uint64_t sequence_max = std::uint64_t{1} << 62U;
constexpr std::uint64_t number32_max = std::numeric_limits<std::uint32_t>::max();
constexpr unsigned hash_bytes = 8;
/// In the section of its bucket, a room's hash omits the first byte, which is the bucket's number.
constexpr unsigned short_hash_bytes = 7;

std::string begin(type message_type) {
  std::string output;
  put_u8(output, version_max);
  put_u8(output, static_cast<std::uint8_t>(message_type));
  return output;
}

void put_op(std::string& output, const op& change) {
  put_u8(output, static_cast<std::uint8_t>(change.kind));
  put_fixed(output, change.key, hash_bytes);
  if (change.kind == op_kind::count) put_varint(output, change.value);
}

/// Reads one change. Fails the reader for key 0, which is never used, and for unknown kinds.
op take_op(reader& input) {
  const std::uint8_t kind = input.u8();
  op change{input.fixed(hash_bytes), 0, static_cast<op_kind>(kind)};
  if (kind < 1 || kind > 5 || change.key == 0) input.fail();
  if (change.kind == op_kind::count)
    change.value = static_cast<std::uint32_t>(input.varint(number32_max));
  return change;
}

std::uint32_t take_u32(reader& input) {
  return static_cast<std::uint32_t>(input.fixed(4));
}

// The message `update`: changes of the rooms and counts of one node.

std::string encoded(const update& content) {
  std::string output = begin(type::update);
  put_fixed(output, content.epoch, 8);
  put_fixed(output, content.round, 4);
  put_varint(output, content.first);
  put_u8(output, (content.more ? flag_more : 0) | (content.ask ? flag_ask : 0) |
                     (content.can_defer ? flag_can_defer : 0));
  put_varint(output, content.ops.size());
  for (const op& change : content.ops) put_op(output, change);
  return output;
}

update take_update(reader& input) {
  update content{input.fixed(8), take_u32(input), input.varint(sequence_max),
                 /*more=*/false, /*ask=*/false,   {}};
  if (content.first == 0) input.fail();
  const std::uint8_t flags = input.u8();
  content.more = (flags & flag_more) != 0;
  content.ask = (flags & flag_ask) != 0;
  content.can_defer = (flags & flag_can_defer) != 0;
  const std::size_t count = input.varint(update_ops_max);
  if (count > input.left() / (1 + hash_bytes)) input.fail();
  if (input.failed()) return content;
  content.ops.reserve(count);
  for (std::size_t i = 0; i < count && !input.failed(); ++i) content.ops.push_back(take_op(input));
  return content;
}

// The message `part`: a piece of a sync, with the sections of some buckets.

void put_section(std::string& output, const section& bucket_section) {
  put_varint(output, bucket_section.bucket);
  put_u8(output, bucket_section.fresh ? flag_fresh : 0);
  put_varint(output, bucket_section.ops.size());
  for (const op& change : bucket_section.ops) {
    if (bucket_section.bucket == extras_bucket) {
      put_op(output, change);
    } else {
      put_fixed(output, change.key, short_hash_bytes);
    }
  }
}

/// Reads an entry of the extras bucket, which may only hold counts above 0.
op take_extra(reader& input) {
  const op change = take_op(input);
  if (change.kind != op_kind::count || change.value == 0) input.fail();
  return change;
}

section take_section(reader& input) {
  section bucket_section{
      static_cast<std::uint32_t>(input.varint(extras_bucket)), (input.u8() & flag_fresh) != 0, {}};
  const bool extras = bucket_section.bucket == extras_bucket;
  const std::size_t count = input.varint(frame_bytes_max);
  if (count > input.left() / (extras ? 1 + hash_bytes : short_hash_bytes)) input.fail();
  if (input.failed()) return bucket_section;
  bucket_section.ops.reserve(count);
  for (std::size_t i = 0; i < count && !input.failed(); ++i) {
    if (extras) {
      bucket_section.ops.push_back(take_extra(input));
      continue;
    }
    const std::uint64_t top = static_cast<std::uint64_t>(bucket_section.bucket) << 56U;
    bucket_section.ops.push_back({top | input.fixed(short_hash_bytes), 0, op_kind::room_on});
    if (bucket_section.ops.back().key == 0) input.fail();
  }
  return bucket_section;
}

std::string encoded(const part& content) {
  std::string output = begin(type::part);
  put_fixed(output, content.epoch, 8);
  put_fixed(output, content.round, 4);
  put_varint(output, content.index);
  put_varint(output, content.seq);
  put_u8(output, content.last ? flag_last : 0);
  put_varint(output, content.sections.size());
  for (const section& bucket_section : content.sections) put_section(output, bucket_section);
  return output;
}

part take_part(reader& input) {
  part content{input.fixed(8),
               take_u32(input),
               static_cast<std::uint32_t>(input.varint(number32_max)),
               input.varint(sequence_max),
               false,
               {}};
  content.last = (input.u8() & flag_last) != 0;
  const std::size_t count = input.varint(digest_count);
  for (std::size_t i = 0; i < count && !input.failed(); ++i)
    content.sections.push_back(take_section(input));
  return content;
}

// The messages `digest`, `change_request` (`want` on the wire) and `ack`.

std::string encoded(const digest& content) {
  std::string output = begin(type::digest);
  put_fixed(output, content.epoch, 8);
  put_varint(output, content.seq);
  put_fixed(output, content.root, 8);
  return output;
}

digest take_digest(reader& input) {
  return {input.fixed(8), input.varint(sequence_max), input.fixed(8)};
}

std::string encoded(const change_request& content) {
  std::string output = begin(type::want);
  put_fixed(output, content.epoch, 8);
  put_fixed(output, content.round, 4);
  put_varint(output, content.seq);
  put_u8(output, (content.damaged ? flag_damaged : 0) | (content.digests ? flag_digests : 0) |
                     (content.is_unfiltered ? flag_unfiltered : 0) |
                     (content.counts_may_wait ? flag_counts_may_wait : 0));
  if (!content.digests) return output;
  for (const std::uint64_t bucket_digest : *content.digests) put_fixed(output, bucket_digest, 8);
  return output;
}

change_request take_change_request(reader& input) {
  change_request content{
      input.fixed(8), take_u32(input), input.varint(sequence_max), /*damaged=*/false, {}};
  const std::uint8_t flags = input.u8();
  content.damaged = (flags & flag_damaged) != 0;
  content.is_unfiltered = (flags & flag_unfiltered) != 0;
  content.counts_may_wait = (flags & flag_counts_may_wait) != 0;
  if ((flags & flag_digests) == 0) return content;
  content.digests.emplace();
  for (std::uint64_t& bucket_digest : *content.digests) bucket_digest = input.fixed(8);
  return content;
}

std::string encoded(const ack& content) {
  std::string output = begin(type::ack);
  put_fixed(output, content.epoch, 8);
  put_varint(output, content.seq);
  put_fixed(output, content.round, 4);
  put_varint(output, content.parts);
  return output;
}

ack take_ack(reader& input) {
  return {input.fixed(8), input.varint(sequence_max), take_u32(input),
          static_cast<std::uint32_t>(input.varint(number32_max))};
}

result<message> take_body(std::uint8_t message_type, reader& input) {
  switch (static_cast<type>(message_type)) {
    case type::update: return message(take_update(input));
    case type::part: return message(take_part(input));
    case type::digest: return message(take_digest(input));
    case type::want: return message(take_change_request(input));
    case type::ack: return message(take_ack(input));
  }
  return errc::unknown_type;
}

}  // namespace

std::string encode(const message& content) {
  return std::visit([](const auto& body) { return encoded(body); }, content);
}

result<message> decode(std::string_view frame) {
  if (frame.size() > frame_bytes_max) return errc::too_large;
  reader input(frame);
  const std::uint8_t version = input.u8();
  if (input.failed()) return errc::malformed;
  if (version < version_min || version > version_max) return errc::wrong_version;
  const std::uint8_t message_type = input.u8();
  if (input.failed()) return errc::malformed;
  result<message> content = take_body(message_type, input);
  if (content && input.failed()) return errc::malformed;
  return content;
}

std::size_t encoded_bytes(const op& change, std::uint32_t bucket) {
  if (bucket != extras_bucket) return short_hash_bytes;
  return 1 + hash_bytes + (change.kind == op_kind::count ? 5 : 0);
}

}  // namespace gossamer::directory
