// Parses messages from Redis with msgpack-cxx, and converts their values to JSON and back. JSON
// input is first converted to msgpack, so that one parser serves all senders. *Packed* means in
// msgpack.
#include "gateway/redis/packed.hpp"

#include "actors/socketio/json_text.hpp"
#include "actors/socketio/msgpack.hpp"
#include "gateway/redis/msgpack_js.hpp"
#include "gossamer/json.hpp"
#include "gossamer/json_marks.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/wire.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <msgpack.hpp>

namespace gossamer::redis {
namespace {

using object = msgpack::object;

const object& object_of(packed_value element) {
  static const object nothing;
  return element.object() == nullptr ? nothing : *static_cast<const object*>(element.object());
}

std::vector<packed_value> items_of(const object& array) {
  std::vector<packed_value> items;
  if (array.type != msgpack::type::ARRAY) return items;
  for (std::uint32_t i = 0; i < array.via.array.size; ++i)
    items.emplace_back(&array.via.array.ptr[i]);
  return items;
}

/// Tells msgpack-cxx to point into the message for extensions instead of copying them, because
/// `is_array_buffer` reads the byte before an extension.
bool stays_in_message(msgpack::type::object_type type, std::size_t, void*) {
  return type == msgpack::type::EXT;
}

std::optional<msgpack::object_handle> unpack(std::string_view message) {
  // A container cannot have more items than the message has bytes.
  const auto count_max = message.size();
  try {
    std::size_t end = 0;
    auto tree = msgpack::unpack(message.data(), message.size(), end, stays_in_message, nullptr,
                                msgpack::unpack_limit(count_max, count_max, count_max, count_max,
                                                      count_max, limits::json_depth_max));
    if (end != message.size()) return std::nullopt;
    return tree;
  } catch (const std::exception&) {  // This includes std::bad_alloc.
    return std::nullopt;
  }
}

// -- dates ----------------------------------------------------------------------------------------

std::uint64_t big_endian(const char* input, std::size_t size) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < size; ++i) value = value << 8U | static_cast<unsigned char>(input[i]);
  return value;
}

/// Returns the milliseconds since 1970 if the extension is a timestamp of msgpack (type -1) or a
/// date of msgpack-lite (type 13, a packed number).
std::optional<std::int64_t> date_in(const msgpack::object_ext& ext) {
  constexpr std::int8_t timestamp = -1;
  constexpr std::int8_t lite = 13;
  constexpr double date_max_ms = 8.64e15;  // The latest date of JavaScript.
  const char* const input = ext.data();
  if (ext.type() == lite) {
    const auto inner = unpack({input, ext.size});
    const auto ms =
        inner ? number_named(packed_value(&inner->get()).text().value_or("")) : std::nullopt;
    return ms && std::abs(*ms) <= date_max_ms ? std::optional(static_cast<std::int64_t>(*ms))
                                              : std::nullopt;
  }
  if (ext.type() != timestamp) return std::nullopt;
  constexpr std::int64_t per_second = 1000;
  constexpr std::int64_t ns_per_ms = 1'000'000;
  if (ext.size == 4) return static_cast<std::int64_t>(big_endian(input, 4)) * per_second;
  if (ext.size == 8) {
    const auto bits = big_endian(input, 8);
    return static_cast<std::int64_t>(bits & 0x3'ffff'ffffU) * per_second +
           static_cast<std::int64_t>(bits >> 34U) / ns_per_ms;
  }
  if (ext.size != 12) return std::nullopt;
  const auto whole_seconds = static_cast<std::int64_t>(big_endian(input + 4, 8));
  if (std::abs(static_cast<double>(whole_seconds)) * per_second > date_max_ms) return std::nullopt;
  return whole_seconds * per_second + static_cast<std::int64_t>(big_endian(input, 4)) / ns_per_ms;
}

using packer = msgpack::packer<msgpack::sbuffer>;

/// Node's msgpack library, notepack, uses the extension type 0 for three things. `undefined` and
/// dates are written as fixext, and an ArrayBuffer as ext 8, 16 or 32:
/// `[0xc7][length][type][data]`. So the byte before the type tells a short ArrayBuffer from the
/// other two.
bool is_array_buffer(const msgpack::object_ext& ext) {
  constexpr std::uint32_t fixed_size_max = 16;
  return ext.type() == 0 &&
         (ext.size > fixed_size_max || static_cast<unsigned char>(ext.ptr[-1]) == ext.size);
}

/// True for the extension types of msgpack-lite for typed arrays, ArrayBuffer, Buffer and DataView.
bool is_lite_binary(const msgpack::object_ext& ext) {
  return ext.type() >= 0x11 && ext.type() <= 0x1d;
}

/// Packs an extension. The dates and binaries of other libraries get the forms of notepack.
void pack_extension(msgpack::sbuffer& output, const msgpack::object_ext& ext) {
  packer writer(output);
  if (const auto date = date_in(ext)) {
    std::string bytes;
    wire::put_fixed(bytes, static_cast<std::uint64_t>(*date), 8);
    writer.pack_ext(bytes.size(), 0);
    return output.write(bytes.data(), bytes.size());
  }
  if (is_lite_binary(ext)) {
    writer.pack_bin(ext.size);
  } else if (is_array_buffer(ext) && ext.size <= UINT8_MAX) {
    // `pack_ext` would prefer a form of a fixed size, which means `undefined` or a date.
    const std::array<char, 3> head{'\xc7', static_cast<char>(ext.size), 0};
    output.write(head.data(), head.size());
  } else {
    writer.pack_ext(ext.size, ext.type());
  }
  output.write(ext.data(), ext.size);
}

/// Packs a parsed value again, with its extensions in the forms that `decode_msgpack` knows.
void pack(msgpack::sbuffer& output, const object& element) {
  packer writer(output);
  switch (element.type) {
    case msgpack::type::ARRAY:
      writer.pack_array(element.via.array.size);
      for (std::uint32_t i = 0; i < element.via.array.size; ++i)
        pack(output, element.via.array.ptr[i]);
      return;
    case msgpack::type::MAP:
      writer.pack_map(element.via.map.size);
      for (std::uint32_t i = 0; i < element.via.map.size; ++i) {
        pack(output, element.via.map.ptr[i].key);
        pack(output, element.via.map.ptr[i].val);
      }
      return;
    case msgpack::type::EXT: return pack_extension(output, element.via.ext);
    default: writer.pack(element);
  }
}

/// Wraps `data` as the only argument of an event packet, since `decode_msgpack` reads only packets.
std::string packet_with(const object& data) {
  msgpack::sbuffer output;
  packer writer(output);
  writer.pack_map(3);
  writer.pack("type");
  writer.pack(2);
  writer.pack("data");
  writer.pack_array(1);
  pack(output, data);
  writer.pack("nsp");
  writer.pack("/");
  return {output.data(), output.size()};
}

}  // namespace

std::optional<std::string> packed_value::text() const {
  const msgpack::object& element = object_of(*this);
  switch (element.type) {
    case msgpack::type::STR: return std::string(element.via.str.ptr, element.via.str.size);
    case msgpack::type::POSITIVE_INTEGER: return std::to_string(element.via.u64);
    case msgpack::type::NEGATIVE_INTEGER: return std::to_string(element.via.i64);
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64: {
      std::string printed;
      socketio::append_js_number(printed, element.via.f64);
      return printed;
    }
    default: return std::nullopt;
  }
}

struct packed::storage {
  std::string rewritten;  // The message in msgpack, if it came as JSON or msgpack-js.
  msgpack::object_handle tree;
};

packed::packed(std::string_view message) : storage_(std::make_unique<storage>()) {
  auto& rewritten = storage_->rewritten;
  const bool may_be_json = is_json_message(message);
  if (may_be_json && !is_json(message)) return;
  if (may_be_json) {
    std::string json(message);
    socketio::marks::clear(json);
    rewritten = packed_values(json, {});
  }
  auto tree = unpack(may_be_json ? rewritten : message);
  if (!tree) {
    rewritten = from_msgpack_js(message).value_or("");
    tree = unpack(rewritten);
  }
  if (tree) storage_->tree = std::move(*tree);
}

packed::~packed() = default;

packed_value packed::top() const {
  return storage_->tree.get().is_nil() ? packed_value() : packed_value(&storage_->tree.get());
}

std::vector<packed_value> packed::items() const {
  return items_of(object_of(top()));
}

packed_value packed_map::find(std::string_view key) const {
  const object& container = object_of(map_);
  if (container.type != msgpack::type::MAP) return {};
  for (std::uint32_t i = 0; i < container.via.map.size; ++i) {
    const auto& [name, value] = container.via.map.ptr[i];
    if (name.type == msgpack::type::STR &&
        key == std::string_view(name.via.str.ptr, name.via.str.size)) {
      return packed_value(&value);
    }
  }
  return {};
}

bool packed_map::has_map(std::string_view key) const {
  return object_of(find(key)).type == msgpack::type::MAP;
}

std::optional<std::string> packed_map::text(std::string_view key) const {
  return find(key).text();
}

std::optional<std::int64_t> packed_map::number(std::string_view key) const {
  const object& element = object_of(find(key));
  if (element.type == msgpack::type::POSITIVE_INTEGER)
    return static_cast<std::int64_t>(element.via.u64);
  if (element.type == msgpack::type::NEGATIVE_INTEGER) return element.via.i64;
  const bool is_float =
      element.type == msgpack::type::FLOAT64 || element.type == msgpack::type::FLOAT32;
  constexpr double magnitude_max = 1e15;
  if (!is_float || !(std::abs(element.via.f64) < magnitude_max)) return std::nullopt;
  return static_cast<std::int64_t>(element.via.f64);
}

std::optional<bool> packed_map::flag(std::string_view key) const {
  const object& element = object_of(find(key));
  return element.type == msgpack::type::BOOLEAN ? std::optional(element.via.boolean) : std::nullopt;
}

std::vector<packed_value> packed_map::items(std::string_view key) const {
  return items_of(object_of(find(key)));
}

std::vector<std::string> packed_map::texts(std::string_view key,
                                           std::string_view number_prefix) const {
  std::vector<std::string> names;
  const auto add = [&](const object& entry) {
    auto name = packed_value(&entry).text();
    if (name && entry.type != msgpack::type::STR) name->insert(0, number_prefix);
    names.push_back(std::move(name).value_or(std::string(no_text)));
  };
  const object& element = object_of(find(key));
  if (element.type == msgpack::type::ARRAY) {
    for (std::uint32_t i = 0; i < element.via.array.size; ++i) add(element.via.array.ptr[i]);
  } else if (element.type == msgpack::type::MAP) {  // PHP packs an array with gaps as a map.
    for (std::uint32_t i = 0; i < element.via.map.size; ++i) add(element.via.map.ptr[i].val);
  } else if (element.type == msgpack::type::STR && element.via.str.size != 0) {
    add(element);
  }
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::optional<json_values> values_in(const packed_map& map, std::string_view key) {
  const auto field = map.find(key);
  if (field.object() == nullptr) return std::nullopt;
  auto packet = socketio::decode_msgpack(packet_with(object_of(field)));
  if (!packet || packet->json.size() < 2) return std::nullopt;
  return json_values{packet->json.substr(1, packet->json.size() - 2),
                     std::move(packet->attachments)};
}

std::optional<std::string> json_in(const packed_map& map, std::string_view key) {
  auto values = values_in(map, key);
  if (!values || !values->attachments.empty()) return std::nullopt;
  return std::move(values->json);
}

std::string packed_values(std::string_view json, const std::vector<bytes>& attachments) {
  outgoing_packet packet;
  packet.json = json;
  packet.attachments = attachments;
  std::string message;
  socketio::encode_msgpack(packet, message);
  const packed document(message);
  if (document.top().object() == nullptr) return {};
  msgpack::sbuffer output;
  pack(output, object_of(packed_map(document.top()).find("data")));
  return {output.data(), output.size()};
}

std::string json_of_packed(std::string_view message) {
  const packed document(message);
  if (document.top().object() == nullptr) return {};
  const auto packet = socketio::decode_msgpack(packet_with(object_of(document.top())));
  if (!packet) return {};
  // Only a real placeholder has this text. Inside a string the quotes are escaped, and a user's
  // object of the same shape carries a mark (see `socketio::marks`).
  constexpr std::string_view placeholder = R"({"_placeholder":true,"num":)";
  std::string_view rest = std::string_view(packet->json).substr(1, packet->json.size() - 2);
  std::string output;
  for (const bytes& binary : packet->attachments) {
    const auto offset = rest.find(placeholder);
    output.append(rest.substr(0, offset)).append(R"({"type":"Buffer","data":[)");
    for (const unsigned char byte : binary.view()) output.append(std::to_string(byte)) += ',';
    if (output.back() == ',') output.pop_back();
    output += ']';
    rest.remove_prefix(rest.find('}', offset));
  }
  output += rest;
  std::erase(output, '\t');  // The tabs are the marks of `socketio::marks`.
  return output;
}

std::optional<double> number_named(std::string_view text) {
  double value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc()) return {};
  std::string printed;
  socketio::append_js_number(printed, value);
  return std::isfinite(value) && printed == text ? std::optional(value) : std::nullopt;
}

std::string first_of(std::string_view packed_array) {
  const packed document(packed_array);
  const auto items = document.items();
  msgpack::sbuffer output;
  pack(output, object_of(items.empty() ? packed_value() : items.front()));
  return {output.data(), output.size()};
}

/// Begins an array or a map. `small` is its type byte for up to 15 items, and `large` its type byte
/// with a 16-bit length. The type byte after `large` has a 32-bit length.
void packed_writer::head(std::size_t size, unsigned small, unsigned large) {
  constexpr std::size_t small_max = 15;
  if (size <= small_max) {
    output_ += static_cast<char>(small | size);
    return;
  }
  const bool is_long = size > 0xffff;
  output_ += static_cast<char>(large + (is_long ? 1 : 0));
  for (int shift = is_long ? 24 : 8; shift >= 0; shift -= 8)
    output_ += static_cast<char>(size >> shift);
}

void packed_writer::text(std::string_view value) {
  msgpack::sbuffer output;
  msgpack::pack(output, value);
  output_.append(output.data(), output.size());
}

void packed_writer::rooms(const std::vector<std::string>& names) {
  const auto is_number = [](const auto& name) { return number_named(name).has_value(); };
  array(names.size() + static_cast<std::size_t>(std::ranges::count_if(names, is_number)));
  for (const auto& name : names) {
    text(name);
    const auto value = number_named(name);
    if (!value) continue;
    output_ += '\xcb';
    wire::put_fixed(output_, std::bit_cast<std::uint64_t>(*value), 8);
  }
}

void packed_writer::number(std::int64_t value) {
  msgpack::sbuffer output;
  msgpack::pack(output, value);
  output_.append(output.data(), output.size());
}

}  // namespace gossamer::redis
