#include "runtime/entities/entity_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::entities {

template <class Io>
void fields(Io& io, shard_claim& m) {
  io(m.round, m.digest, m.shards);
}

template <class Io>
void fields(Io& io, claim_answer& m) {
  io(m.round, m.clock, m.held, m.busy);
}

template <class Io>
void fields(Io& io, shard_pull& m) {
  io(m.shard);
}

template <class Io>
void fields(Io& io, shard_part& m) {
  io(m.shard, m.entities);
}

template <class Io>
void fields(Io& io, pull_end& m) {
  io(m.shard, m.is_given);
}

template <class Io>
void fields(Io& io, shards_served::entry& m) {
  io(m.shard, m.term);
}

template <class Io>
void fields(Io& io, shards_served& m) {
  io(m.shards);
}

template <class Io>
void fields(Io& io, leave_notice& m) {
  io(m.is_answer);
}

template <class Io>
void fields(Io& io, entity_call& m) {
  io(m.number, m.term, m.key, m.request);
  wire::later_fields(io, m.callers);
}

template <class Io>
void fields(Io& io, entity_reply& m) {
  io(m.number, m.status, m.answer);
}

bytes encode(const entity_message& message) {
  return wire::write_message(message);
}

std::optional<entity_message> decode_entity_message(std::string_view input) {
  return wire::read_message<entity_message>(input);
}

}  // namespace gossamer::entities
