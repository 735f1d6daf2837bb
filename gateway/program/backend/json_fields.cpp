#include "gateway/program/backend/json_fields.hpp"

#include "gossamer/event_names.hpp"
#include "gossamer/json_marks.hpp"
#include "runtime/base/plain_text.hpp"

namespace gossamer::backend {

bool read_integer(json_reader& reader, std::size_t& number, std::size_t minimum,
                  std::size_t maximum) {
  if (!reader.value(number)) return false;
  return (number >= minimum && number <= maximum) ||
         reader.fail("must be " + std::to_string(minimum) + " to " + std::to_string(maximum));
}

bool read_event(json_reader& reader, std::string& name) {
  if (!reader.string(name)) return false;
  if (name.empty()) return reader.fail("must not be empty");
  return (!is_reserved_event_name(name) && !name.starts_with("gossamer:")) ||
         reader.fail("is reserved");
}

bool read_arguments(json_reader& reader, args& arguments) {
  std::string items;
  std::size_t count = 0;
  const bool is_array = reader.each_item([&](std::size_t) {
    if (count++ != 0) items += ',';
    items += stripped(reader.take());
    return true;
  });
  socketio::marks::clear(items);
  arguments = args(items, count);
  return is_array;
}

std::string array_of(const args_view& items) {
  std::string text = "[";
  text += items.items();
  return text += ']';
}

std::string json_of(const failure& error) {
  return object_writer().add("code", error.code).add("message", error.message).finish();
}

args error_ack(std::string_view error_json) {
  return {object_writer().add("error", raw_json{error_json}).finish(), 1};
}

}  // namespace gossamer::backend
