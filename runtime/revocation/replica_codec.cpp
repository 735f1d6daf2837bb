#include "runtime/revocation/replica_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::revocation {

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

bytes encode(const message& what) {
  return wire::write_message(what);
}

std::optional<message> decode(std::string_view input) {
  return wire::read_message<message>(input);
}

}  // namespace gossamer::revocation
