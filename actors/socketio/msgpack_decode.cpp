// Converts a msgpack packet to gossamer's internal form, JSON text with binary attachments, while
// msgpack-cxx walks over it. Values that JSON lacks, such as `undefined` and dates, are written
// with a mark: tabs after the value. An ext is a value of one of msgpack's extension types.
#include "actors/socketio/errc.hpp"
#include "actors/socketio/iso_date.hpp"
#include "actors/socketio/json_text.hpp"
#include "actors/socketio/msgpack.hpp"
#include "gossamer/json_marks.hpp"
#include "runtime/base/limits.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <msgpack.hpp>
#include <string>
#include <utility>

namespace gossamer::socketio {
namespace {

// A fixed-size ext of type 0 is `undefined` or a date, depending on the size of its content.
constexpr int undefined_ext = 1;
constexpr int date_ext = 8;

template <class Integer>
void append_integer(std::string& output, Integer value) {
  std::array<char, 24> buffer{};
  const auto conversion = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  output.append(buffer.data(), conversion.ptr);
}

// The kinds of value that the fields of a packet may have.
enum class field_kind : std::uint8_t { absent, null, number, text, array, object, other };

// Writes the payload as JSON text and stores the other fields. Each value is followed by a comma,
// which the end of its array or map turns into a bracket.
class packet_reader : public msgpack::null_visitor {
 public:
  explicit packet_reader(std::size_t message_size) : unclaimed_bytes_(message_size) {}

  result<incoming_packet> finish() &&;

  // -- msgpack-cxx calls these functions, and stops reading when one returns false ---------------

  bool visit_nil() {
    if (in_key_) return key("null");
    return scalar(field_kind::null, [](std::string& output) { output += "null"; });
  }
  bool visit_boolean(bool value) {
    const std::string_view text = value ? "true" : "false";
    if (in_key_) return key(text);
    return scalar(field_kind::other, [&](std::string& output) { output += text; });
  }
  bool visit_positive_integer(std::uint64_t value) { return integer(value); }
  bool visit_negative_integer(std::int64_t value) { return integer(value); }
  bool visit_float32(float value) { return floating(static_cast<double>(value)); }
  bool visit_float64(double value) { return floating(value); }
  bool visit_str(const char* data, std::uint32_t size) {
    const std::string_view text(data, size);
    if (in_key_) return key(text);
    if (depth_ == 1 && field_ == field::nsp) set_nsp(text);
    return scalar(field_kind::text, [&](std::string& output) { append_json_string(output, text); });
  }
  bool visit_bin(const char* data, std::uint32_t size) {
    const std::string_view content(data, size);
    if (in_key_) return key(content);
    return scalar(field_kind::other, [&](std::string& output) { binary(output, content); });
  }
  bool visit_ext(const char* data, std::uint32_t size);

  bool start_array(std::uint32_t count) { return open(count, '[', field_kind::array); }
  bool end_array_item() { return comma(); }
  bool end_array() { return close('[', ']'); }
  bool start_map(std::uint32_t count) {
    return open(std::uint64_t{2} * count, '{', field_kind::object);
  }
  bool start_map_key() {
    in_key_ = true;
    return true;
  }
  bool end_map_key() {
    in_key_ = false;
    return true;
  }
  bool end_map_value() {
    if (skipped_depth_ == depth_) {
      skipped_depth_ = 0;
      return true;
    }
    return comma();
  }
  bool end_map() { return close('{', '}'); }

 private:
  enum class field : std::uint8_t { type, nsp, data, id, other };

  // True if this value is part of the payload. Values of other fields are checked and dropped.
  [[nodiscard]] bool is_in_payload() const { return field_ == field::data && skipped_depth_ == 0; }

  template <class Write>
  bool scalar(field_kind kind, Write&& write) {
    if (depth_ == 0) return false;  // The outermost value must be a map.
    if (depth_ == 1) set_field(kind);
    if (is_in_payload()) write(packet_.json);
    return bin_count_ <= msgpack_binaries_max;
  }
  template <class Integer>
  bool integer(Integer value) {
    std::string_view raw;
    std::array<char, 24> buffer{};
    raw = {buffer.data(),
           static_cast<std::size_t>(
               std::to_chars(buffer.data(), buffer.data() + buffer.size(), value).ptr -
               buffer.data())};
    if (in_key_) return key(raw);
    number_ = static_cast<double>(value);
    return scalar(field_kind::number, [&](std::string& output) { output += raw; });
  }
  bool floating(double value);
  bool key(std::string_view name);
  bool open(std::uint64_t children, char bracket, field_kind kind);
  bool close(char opening, char closing);
  bool comma() {
    if (depth_ > 1 && is_in_payload()) packet_.json += ',';
    return true;
  }
  void binary(std::string& output, std::string_view content);
  void set_field(field_kind kind);
  void set_nsp(std::string_view name);

  incoming_packet packet_;
  // The bytes of the message that no container has claimed yet. Each value takes at least one byte.
  std::uint64_t unclaimed_bytes_;
  std::size_t depth_ = 0;
  // While the value of a key `__proto__` is skipped, this is the depth of its map. Otherwise it is
  // 0.
  std::size_t skipped_depth_ = 0;
  std::size_t bin_count_ = 0;
  bool in_key_ = false;
  field field_ = field::other;
  double number_ = 0;
  field_kind type_kind_ = field_kind::absent;
  field_kind nsp_kind_ = field_kind::absent;
  field_kind id_kind_ = field_kind::absent;
  field_kind data_kind_ = field_kind::absent;
  double type_ = 0;
  double id_ = 0;
};

void packet_reader::set_field(field_kind kind) {
  switch (field_) {
    case field::type:
      type_kind_ = kind;
      type_ = number_;
      return;
    case field::nsp: nsp_kind_ = kind; return;
    case field::id:
      id_kind_ = kind;
      id_ = number_;
      return;
    case field::data:  // If the key `data` is repeated, its last value counts.
      data_kind_ = kind;
      packet_.json.clear();
      packet_.attachments.clear();
      return;
    case field::other: return;
  }
}

// Invalid UTF-8 becomes U+FFFD, as in all other text.
void packet_reader::set_nsp(std::string_view name) {
  packet_.nsp = name;
  if (is_plain_json(name)) return;
  std::string quoted;
  append_json_string(quoted, name);
  packet_.nsp.clear();
  append_decoded(packet_.nsp, std::string_view(quoted).substr(1, quoted.size() - 2));
}

bool packet_reader::floating(double value) {
  if (in_key_) {
    std::string name;
    append_js_number(name, value);
    return key(name);
  }
  number_ = value;
  return scalar(field_kind::number, [&](std::string& output) {
    if (std::isnan(value)) {
      output += marks::not_a_number;
    } else if (std::isinf(value)) {
      output += value > 0 ? marks::infinity : marks::minus_infinity;
    } else {
      append_js_number(output, value);
    }
  });
}

bool packet_reader::key(std::string_view name) {
  if (depth_ == 1) {
    field_ = name == "type"   ? field::type
             : name == "nsp"  ? field::nsp
             : name == "data" ? field::data
             : name == "id"   ? field::id
                              : field::other;
    return true;
  }
  if (!is_in_payload()) return true;
  if (name == "__proto__") {
    skipped_depth_ = depth_;
    return true;
  }
  append_json_string(packet_.json, name);
  if (name == "_placeholder") packet_.json += marks::no_placeholder;
  packet_.json += ':';
  return true;
}

// Enters an array or map. It refuses a container as a key, one with more values than the message
// has bytes for, and nesting beyond the limit.
bool packet_reader::open(std::uint64_t children, char bracket, field_kind kind) {
  if (in_key_ || children > unclaimed_bytes_) return false;
  unclaimed_bytes_ -= children;
  if (depth_ == 0 && kind != field_kind::object) return false;
  if (depth_ == 1) set_field(kind);
  if (++depth_ > limits::json_depth_max + 1) return false;
  if (depth_ > 1 && is_in_payload()) packet_.json += bracket;
  return true;
}

bool packet_reader::close(char opening, char closing) {
  auto& output = packet_.json;
  if (depth_ > 1 && is_in_payload()) {
    if (output.back() == opening) {
      output += closing;
    } else {
      output.back() = closing;  // The bracket replaces the comma after the last value.
    }
  }
  --depth_;
  return true;
}

void packet_reader::binary(std::string& output, std::string_view content) {
  if (++bin_count_ > msgpack_binaries_max) return;
  output += R"({"_placeholder":true,"num":)";
  append_integer(output, packet_.attachments.size());
  output += '}';
  packet_.attachments.emplace_back(content);
}

// `data` points at the type, followed by the content. Forms of a fixed size (d4 to d8) and forms
// with a length mean different things. The byte before the type tells them apart: it is the form,
// or the end of the length.
bool packet_reader::visit_ext(const char* data, std::uint32_t size) {
  const auto type = static_cast<signed char>(data[0]);
  const std::string_view content(data + 1, size - 1);
  const bool is_fixed = static_cast<unsigned char>(data[-1]) >= 0xd4 && content.size() <= 16;
  if (in_key_) return type == 0 && is_fixed && content.size() == undefined_ext && key("undefined");
  if (type == 0 && is_fixed && content.size() == undefined_ext) {
    return scalar(field_kind::absent, [](std::string& output) { output += marks::undefined; });
  }
  if (type == 0 && is_fixed && content.size() == date_ext) {
    std::uint64_t bits = 0;
    for (const char byte : content) bits = bits << 8U | static_cast<unsigned char>(byte);
    const auto ms = static_cast<std::int64_t>(bits);
    return scalar(field_kind::other, [&](std::string& output) {
      if (!is_date_ms(ms)) {
        output += marks::invalid_date;
        return;
      }
      output += '"';
      append_iso_date(output, ms);
      output += '"';
      output += marks::date;
    });
  }
  return scalar(type == 0 && !is_fixed ? field_kind::other : field_kind::array,
                [&](std::string& output) {
                  if (type == 0 && !is_fixed) {
                    binary(output, content);
                    output += marks::array_buffer;
                    return;
                  }
                  output += '[';
                  append_integer(output, static_cast<int>(type));
                  output += ',';
                  binary(output, content);
                  output += ']';
                });
}

bool is_integer(double value) {
  return std::isfinite(value) && std::trunc(value) == value;
}

// Checks the collected fields against the packet's type, once the whole message is read.
result<incoming_packet> packet_reader::finish() && {
  if (type_kind_ != field_kind::number || !is_integer(type_) || type_ < 0 || type_ > 4) {
    return errc::unknown_packet_type;
  }
  if (nsp_kind_ != field_kind::text) return errc::invalid_payload;
  packet_.type = static_cast<packet_type>(type_);
  const bool is_object = data_kind_ == field_kind::object;
  bool fits = false;
  switch (packet_.type) {
    case packet_type::connect: fits = is_object || data_kind_ == field_kind::absent; break;
    case packet_type::disconnect: fits = data_kind_ == field_kind::absent; break;
    case packet_type::connect_error: fits = is_object || data_kind_ == field_kind::text; break;
    default: fits = data_kind_ == field_kind::array; break;
  }
  if (!fits) return errc::invalid_payload;
  // A payload of `undefined` counts as absent, but its text has been written.
  if (data_kind_ == field_kind::absent) packet_.json.clear();
  if (id_kind_ != field_kind::absent) {
    if (id_kind_ != field_kind::number || !is_integer(id_)) return errc::invalid_payload;
    packet_.id = ack_id::from_number(id_);
  }
  return std::move(packet_);
}

}  // namespace

result<incoming_packet> decode_msgpack(std::string_view message) {
  packet_reader reader(message.size());
  std::size_t offset = 0;
  if (!msgpack::parse(message.data(), message.size(), offset, reader) || offset != message.size()) {
    return errc::invalid_payload;
  }
  return std::move(reader).finish();
}

}  // namespace gossamer::socketio
