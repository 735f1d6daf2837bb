// Reads and writes the JSON of backends and clients. Values that are only passed on stay text, so
// that numbers keep their digits.
//
// Pure.
#pragma once

#include "gateway/tokens/foreign_json.hpp"
#include "gossamer/errc.hpp"
#include "gossamer/json_codec.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

/// Valid JSON text, which `to_json` writes as it is.
struct raw_json {
  std::string_view text;
};

using tokens::object_text;
using tokens::take_empty_array;
using tokens::take_null;

[[nodiscard]] bool read_integer(json_reader& reader, std::size_t& number, std::size_t minimum,
                                std::size_t maximum);
/// Reads the name of an event, and refuses names that the backend may not send.
[[nodiscard]] bool read_event(json_reader& reader, std::string& name);
/// Reads an array as the arguments of an event.
[[nodiscard]] bool read_arguments(json_reader& reader, args& arguments);
[[nodiscard]] std::string array_of(const args_view& items);

/// Returns `{"code":…,"message":…}`.
[[nodiscard]] std::string json_of(const failure& error);
/// Returns `{"error":…}` as the argument of an ack.
[[nodiscard]] args error_ack(std::string_view error_json);

/// Writes one JSON object, member by member.
class object_writer {
 public:
  object_writer() { writer_.begin_object(); }
  object_writer(const object_writer&) = delete;
  object_writer& operator=(const object_writer&) = delete;

  template <class T>
  object_writer& add(std::string_view name, const T& value) {
    writer_.key(name);
    writer_.value(value);
    return *this;
  }
  [[nodiscard]] std::string finish() {
    writer_.end_object();
    return std::move(text_);
  }

 private:
  std::string text_;
  std::vector<bytes> attachments_;
  json_writer writer_{text_, attachments_};
};

}  // namespace gossamer::backend

template <>
struct gossamer::json_codec<gossamer::backend::raw_json> {
  static void write(json_writer& writer, const backend::raw_json& value) { writer.raw(value.text); }
};
