#include "runtime/revocation/replica_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::revocation {

constexpr std::string_view file_head = "gossamer revocations 1\n";

template <class Io>
void fields(Io& io, entry& m) {
  io(m.user, m.at, m.until);
}

template <class Io>
void fields(Io& io, push& m) {
  io(m.number, m.entries);
}

template <class Io>
void fields(Io& io, push_ack& m) {
  io(m.number);
}

template <class Io>
void fields(Io& io, pull& m) {
  io(m.number, m.first_bucket, m.digests);
}

template <class Io>
void fields(Io& io, pull_answer& m) {
  io(m.number, m.bucket_count, m.has_list, m.entries);
}

template <class Io>
void fields(Io&, pull_done&) {}

bytes encode(const message& what) {
  return wire::write_message(what);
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
