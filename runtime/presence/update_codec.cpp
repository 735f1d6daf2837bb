#include "runtime/presence/update_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::room_presence {

template <class Io>
void fields(Io& io, user_entry& m) {
  io(m.key.room, m.key.user, m.state, m.info.version, m.info.json, m.linger_ms);
}

template <class Io>
void fields(Io& io, update& m) {
  io(m.number, m.is_first, m.is_complete, m.entries);
}

template <class Io>
void fields(Io& io, receipt& m) {
  io(m.number, m.wants_all, m.wants_others);
}

bytes encode(const presence_message& message) {
  return wire::write_message(message);
}

std::optional<presence_message> decode_presence_message(std::string_view input) {
  return wire::read_message<presence_message>(input);
}

}  // namespace gossamer::room_presence
