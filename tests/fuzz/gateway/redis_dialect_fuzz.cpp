// Fuzzes what others publish to Redis: no message may fail a check, and an event that was read,
// written and read again is the same.
#include "gateway/redis/dialect.hpp"
#include "gossamer/json.hpp"
#include "runtime/base/check.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

using namespace gossamer;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string message(reinterpret_cast<const char*>(data), size);  // overruns are seen
  (void)redis::read_response(message);
  if (const auto request = redis::read_request(message); request.content) {
    (void)redis::request_text(*request.content);
  }
  const auto event = redis::read_event(message);
  if (!event) return 0;
  const auto written = redis::event_text(event->uid, event->image, event->receivers);
  const auto again = redis::read_event(written);
  const auto as_json = redis::in_format(redis::format::json, written);
  GOSSAMER_CHECK(as_json.empty() || is_json(as_json));
  GOSSAMER_CHECK(again && again->image.nsp == event->image.nsp);
  GOSSAMER_CHECK(again->image.attachments == event->image.attachments);
  GOSSAMER_CHECK(again->receivers.rooms == event->receivers.rooms &&
                 again->receivers.except == event->receivers.except);
  return 0;
}
