// Lists the fields of each message about entities. Their order is the wire format.
#include "runtime/entities/entity_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::entities {

template <class Io>
void fields(Io& io, shard_claim& message) {
  io(message.round, message.digest, message.shards);
}

template <class Io>
void fields(Io& io, claim_answer& message) {
  io(message.round, message.clock, message.held, message.busy);
}

template <class Io>
void fields(Io& io, shard_pull& message) {
  io(message.shard);
}

template <class Io>
void fields(Io& io, shard_part& message) {
  io(message.shard, message.entities);
}

template <class Io>
void fields(Io& io, pull_end& message) {
  io(message.shard, message.is_given);
}

template <class Io>
void fields(Io& io, shards_served::entry& message) {
  io(message.shard, message.term);
}

template <class Io>
void fields(Io& io, shards_served& message) {
  io(message.shards);
}

template <class Io>
void fields(Io& io, leave_notice& message) {
  io(message.is_answer);
}

template <class Io>
void fields(Io& io, entity_call& message) {
  io(message.number, message.term, message.key, message.request, message.callers);
}

template <class Io>
void fields(Io& io, entity_reply& message) {
  io(message.number, message.status, message.answer);
}

bytes encode(const entity_message& message) {
  return wire::write_message(message);
}

std::optional<entity_message> decode_entity_message(std::string_view input) {
  return wire::read_message<entity_message>(input);
}

}  // namespace gossamer::entities
