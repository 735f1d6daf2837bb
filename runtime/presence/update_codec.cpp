#include "runtime/presence/update_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::room_presence {

template <class Io>
void fields(Io& io, user_entry& entry) {
  io(entry.key.room, entry.key.user, entry.state, entry.info.version, entry.info.json,
     entry.linger_ms);
}

template <class Io>
void fields(Io& io, update& message) {
  io(message.number, message.is_first, message.is_complete, message.entries);
}

template <class Io>
void fields(Io& io, receipt& message) {
  io(message.number, message.wants_all, message.wants_others);
}

bytes encode(const presence_message& message) {
  return wire::write_message(message);
}

std::optional<presence_message> decode_presence_message(std::string_view input) {
  return wire::read_message<presence_message>(input);
}

}  // namespace gossamer::room_presence
