// Encodes the messages and the file of a list of revocations. The order of the fields is the
// format.
#include "runtime/revocation/replica_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::revocation {

constexpr std::string_view file_head = "gossamer revocations 1\n";

template <class Io>
void fields(Io& io, entry& value) {
  io(value.user, value.called_at, value.until);
}

template <class Io>
void fields(Io& io, push& value) {
  io(value.number, value.entries);
}

template <class Io>
void fields(Io& io, push_ack& value) {
  io(value.number);
}

template <class Io>
void fields(Io& io, pull& value) {
  io(value.number, value.first_bucket, value.digests);
}

template <class Io>
void fields(Io& io, pull_answer& value) {
  io(value.number, value.bucket_count, value.has_list, value.entries);
}

template <class Io>
void fields(Io&, pull_done&) {}

bytes encode(const message& outgoing) {
  return wire::write_message(outgoing);
}

std::optional<message> decode(std::string_view input) {
  return wire::read_message<message>(input);
}

std::string encode_file(const std::vector<entry>& entries) {
  return std::string(file_head).append(wire::write_fields(entries).view());
}

std::optional<std::vector<entry>> decode_file(std::string_view content) {
  if (!content.starts_with(file_head)) return std::nullopt;
  return wire::read_fields<std::vector<entry>>(content.substr(file_head.size()));
}

}  // namespace gossamer::revocation
