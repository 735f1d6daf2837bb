#include "gateway/program/backend/whisper.hpp"

#include "gateway/program/backend/grant.hpp"
#include "gateway/program/backend/json_fields.hpp"

#include <utility>

namespace gossamer::backend {

outcome<whisper> read_whisper(const args& sent, const std::optional<std::string>& user,
                              const settings& rules) {
  // The receivers' socket.io-parser closes their connection for more.
  constexpr std::size_t attachments_max = 10;
  std::size_t size = sent.items().size();
  for (const bytes& one : sent.attachments()) size += one.size();
  if (size > rules.whisper_bytes_max || sent.attachments().size() > attachments_max) {
    return failure{"too_large", "a whisper has at most " + std::to_string(rules.whisper_bytes_max) +
                                    " bytes and 10 binary values"};
  }
  auto room = sent.get<std::string>(0);
  const auto event = sent.get<std::string>(1);
  if (!room || !is_room_name(*room) || !event || event->empty()) {
    return failure{"bad_arguments", "the first arguments must be a room and the name of an event"};
  }
  if (!matches(rules.whisper_rooms, *room))
    return failure{"forbidden", "this room is not among whisper_rooms"};
  const std::string json = object_writer()
                               .add("room", *room)
                               .add("user", user)
                               .add("event", *event)
                               .add("args", raw_json{array_of(sent.from(2))})
                               .finish();
  // Other nodes would refuse what the two further levels make too deep.
  if (!is_json("[" + json + "]"))
    return failure{"bad_arguments", "the arguments are nested too deeply"};
  return whisper{std::move(*room), args(json, 1, sent.attachments())};
}

}  // namespace gossamer::backend
