#include "gateway/program/backend/json_fields.hpp"

#include "gossamer/event_names.hpp"
#include "gossamer/json_marks.hpp"
#include "runtime/base/plain_text.hpp"

namespace gossamer::backend {

bool read_integer(json_reader& in, std::size_t& out, std::size_t least, std::size_t most) {
  if (!in.value(out)) return false;
  return (out >= least && out <= most) ||
         in.fail("must be " + std::to_string(least) + " to " + std::to_string(most));
}

bool read_event(json_reader& in, std::string& out) {
  if (!in.string(out)) return false;
  if (out.empty()) return in.fail("must not be empty");
  return (!is_reserved_event_name(out) && !out.starts_with("gossamer:")) || in.fail("is reserved");
}

bool read_arguments(json_reader& in, args& out) {
  std::string items;
  std::size_t count = 0;
  const bool is_array = in.each_item([&](std::size_t) {
    if (count++ != 0) items += ',';
    items += stripped(in.take());
    return true;
  });
  socketio::marks::clear(items);
  out = args(items, count);
  return is_array;
}

std::string array_of(const args& items) {
  std::string text = "[";
  text += items.items();
  return text += ']';
}

std::string json_of(const failure& why) {
  return object_writer().add("code", why.code).add("message", why.message).finish();
}

args error_ack(std::string_view error_json) {
  return {object_writer().add("error", raw_json{error_json}).finish(), 1};
}

}  // namespace gossamer::backend
