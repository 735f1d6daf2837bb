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

const object& object_of(packed_value of) {
  static const object nothing;
  return of.object() == nullptr ? nothing : *static_cast<const object*>(of.object());
}

std::vector<packed_value> items_of(const object& of) {
  std::vector<packed_value> all;
  if (of.type != msgpack::type::ARRAY) return all;
  for (std::uint32_t i = 0; i < of.via.array.size; ++i) all.emplace_back(&of.via.array.ptr[i]);
  return all;
}

/// Only there the form of an extension is known, see `is_array_buffer`.
bool stays_in_message(msgpack::type::object_type type, std::size_t, void*) {
  return type == msgpack::type::EXT;
}

std::optional<msgpack::object_handle> unpack(std::string_view message) {
  // A container cannot have more items than the message has bytes.
  const auto most = message.size();
  try {
    std::size_t end = 0;
    auto read = msgpack::unpack(
        message.data(), message.size(), end, stays_in_message, nullptr,
        msgpack::unpack_limit(most, most, most, most, most, limits::json_depth_max));
    if (end != message.size()) return std::nullopt;
    return read;
  } catch (const std::exception&) {  // also std::bad_alloc
    return std::nullopt;
  }
}

// -- dates ----------------------------------------------------------------------------------------

std::uint64_t big_endian(const char* at, std::size_t size) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < size; ++i) value = value << 8U | static_cast<unsigned char>(at[i]);
  return value;
}

/// The milliseconds of a date in one of the other forms: the timestamp of msgpack (type -1), and
/// that of msgpack-lite (type 13, a packed number).
std::optional<std::int64_t> date_in(const msgpack::object_ext& ext) {
  constexpr std::int8_t timestamp = -1;
  constexpr std::int8_t lite = 13;
  const char* const at = ext.data();
  if (ext.type() == lite) {
    constexpr double most = 8.64e15;  // of JavaScript's dates
    const auto inner = unpack({at, ext.size});
    const auto ms =
        inner ? number_named(packed_value(&inner->get()).text().value_or("")) : std::nullopt;
    return ms && std::abs(*ms) <= most ? std::optional(static_cast<std::int64_t>(*ms))
                                       : std::nullopt;
  }
  if (ext.type() != timestamp) return std::nullopt;
  constexpr std::int64_t per_second = 1000;
  constexpr std::int64_t ns_per_ms = 1'000'000;
  if (ext.size == 4) return static_cast<std::int64_t>(big_endian(at, 4)) * per_second;
  if (ext.size == 8) {
    const auto both = big_endian(at, 8);
    return static_cast<std::int64_t>(both & 0x3'ffff'ffffU) * per_second +
           static_cast<std::int64_t>(both >> 34U) / ns_per_ms;
  }
  if (ext.size != 12) return std::nullopt;
  return static_cast<std::int64_t>(big_endian(at + 4, 8)) * per_second +
         static_cast<std::int64_t>(big_endian(at, 4)) / ns_per_ms;
}

using packer = msgpack::packer<msgpack::sbuffer>;

/// notepack uses type 0 for three things. `undefined` and dates have the forms of a fixed size (d4,
/// d7), and an ArrayBuffer has a form with a length, whose last byte precedes the type.
bool is_array_buffer(const msgpack::object_ext& ext) {
  constexpr std::uint32_t fixed_size_max = 16;
  return ext.type() == 0 &&
         (ext.size > fixed_size_max || static_cast<unsigned char>(ext.ptr[-1]) == ext.size);
}

/// The types of msgpack-lite for typed arrays, ArrayBuffer, Buffer and DataView.
bool is_lite_binary(const msgpack::object_ext& ext) {
  return ext.type() >= 0x11 && ext.type() <= 0x1d;
}

void pack_extension(msgpack::sbuffer& out, const msgpack::object_ext& ext) {
  packer to(out);
  if (const auto date = date_in(ext)) {
    std::string bytes;
    wire::put_fixed(bytes, static_cast<std::uint64_t>(*date), 8);
    to.pack_ext(bytes.size(), 0);
    return out.write(bytes.data(), bytes.size());
  }
  if (is_lite_binary(ext)) {
    to.pack_bin(ext.size);
  } else if (is_array_buffer(ext) && ext.size <= UINT8_MAX) {  // pack_ext prefers the fixed forms
    const std::array<char, 3> head{'\xc7', static_cast<char>(ext.size), 0};
    out.write(head.data(), head.size());
  } else {
    to.pack_ext(ext.size, ext.type());
  }
  out.write(ext.data(), ext.size);
}

/// Packs again what `decode_msgpack` reads, with extensions in the forms that it knows.
void pack(msgpack::sbuffer& out, const object& from) {
  packer to(out);
  switch (from.type) {
    case msgpack::type::ARRAY:
      to.pack_array(from.via.array.size);
      for (std::uint32_t i = 0; i < from.via.array.size; ++i) pack(out, from.via.array.ptr[i]);
      return;
    case msgpack::type::MAP:
      to.pack_map(from.via.map.size);
      for (std::uint32_t i = 0; i < from.via.map.size; ++i) {
        pack(out, from.via.map.ptr[i].key);
        pack(out, from.via.map.ptr[i].val);
      }
      return;
    case msgpack::type::EXT: return pack_extension(out, from.via.ext);
    default: to.pack(from);
  }
}

/// `data` in a packet for the functions that know packets, whose payload is an array.
std::string packet_with(const object& data) {
  msgpack::sbuffer out;
  packer to(out);
  to.pack_map(3);
  to.pack("type");
  to.pack(2);
  to.pack("data");
  to.pack_array(1);
  pack(out, data);
  to.pack("nsp");
  to.pack("/");
  return {out.data(), out.size()};
}

}  // namespace

std::optional<std::string> packed_value::text() const {
  const msgpack::object& of = object_of(*this);
  switch (of.type) {
    case msgpack::type::STR: return std::string(of.via.str.ptr, of.via.str.size);
    case msgpack::type::POSITIVE_INTEGER: return std::to_string(of.via.u64);
    case msgpack::type::NEGATIVE_INTEGER: return std::to_string(of.via.i64);
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64: {
      std::string printed;
      socketio::append_js_number(printed, of.via.f64);
      return printed;
    }
    default: return std::nullopt;
  }
}

struct packed::storage {
  std::string rewritten;  // the message, if it was in JSON or the old format
  msgpack::object_handle read;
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
  auto read = unpack(may_be_json ? rewritten : message);
  if (!read) {
    rewritten = from_msgpack_js(message).value_or("");
    read = unpack(rewritten);
  }
  if (read) storage_->read = std::move(*read);
}

packed::~packed() = default;

packed_value packed::top() const {
  return storage_->read.get().is_nil() ? packed_value() : packed_value(&storage_->read.get());
}

std::vector<packed_value> packed::items() const {
  return items_of(object_of(top()));
}

packed_value packed_map::find(std::string_view key) const {
  const object& of = object_of(from_);
  if (of.type != msgpack::type::MAP) return {};
  for (std::uint32_t i = 0; i < of.via.map.size; ++i) {
    const auto& [name, value] = of.via.map.ptr[i];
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
  const object& of = object_of(find(key));
  if (of.type == msgpack::type::POSITIVE_INTEGER) return static_cast<std::int64_t>(of.via.u64);
  if (of.type == msgpack::type::NEGATIVE_INTEGER) return of.via.i64;
  const bool is_float = of.type == msgpack::type::FLOAT64 || of.type == msgpack::type::FLOAT32;
  constexpr double most = 1e15;
  if (!is_float || !(std::abs(of.via.f64) < most)) return std::nullopt;
  return static_cast<std::int64_t>(of.via.f64);
}

std::optional<bool> packed_map::flag(std::string_view key) const {
  const object& of = object_of(find(key));
  return of.type == msgpack::type::BOOLEAN ? std::optional(of.via.boolean) : std::nullopt;
}

std::vector<packed_value> packed_map::items(std::string_view key) const {
  return items_of(object_of(find(key)));
}

std::vector<std::string> packed_map::texts(std::string_view key,
                                           std::string_view number_prefix) const {
  std::vector<std::string> all;
  const auto add = [&](const object& one) {
    auto name = packed_value(&one).text();
    if (name && one.type != msgpack::type::STR) name->insert(0, number_prefix);
    all.push_back(std::move(name).value_or(std::string(no_text)));
  };
  const object& of = object_of(find(key));
  if (of.type == msgpack::type::ARRAY) {
    for (std::uint32_t i = 0; i < of.via.array.size; ++i) add(of.via.array.ptr[i]);
  } else if (of.type == msgpack::type::MAP) {  // an array of PHP with gaps
    for (std::uint32_t i = 0; i < of.via.map.size; ++i) add(of.via.map.ptr[i].val);
  } else if (of.type == msgpack::type::STR && of.via.str.size != 0) {
    add(of);
  }
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

std::optional<json_values> values_in(const packed_map& map, std::string_view key) {
  const auto found = map.find(key);
  if (found.object() == nullptr) return std::nullopt;
  auto read = socketio::decode_msgpack(packet_with(object_of(found)));
  if (!read || read->json.size() < 2) return std::nullopt;
  return json_values{read->json.substr(1, read->json.size() - 2), std::move(read->attachments)};
}

std::optional<std::string> json_in(const packed_map& map, std::string_view key) {
  auto found = values_in(map, key);
  if (!found || !found->attachments.empty()) return std::nullopt;
  return std::move(found->json);
}

std::string packed_values(std::string_view json, const std::vector<bytes>& attachments) {
  outgoing_packet packet;
  packet.json = json;
  packet.attachments = attachments;
  std::string message;
  socketio::encode_msgpack(packet, message);
  const packed all(message);
  if (all.top().object() == nullptr) return {};
  msgpack::sbuffer out;
  pack(out, object_of(packed_map(all.top()).find("data")));
  return {out.data(), out.size()};
}

std::string json_of_packed(std::string_view message) {
  const packed all(message);
  if (all.top().object() == nullptr) return {};
  const auto read = socketio::decode_msgpack(packet_with(object_of(all.top())));
  if (!read) return {};
  // Strings and marks keep all else from looking like this.
  constexpr std::string_view placeholder = R"({"_placeholder":true,"num":)";
  std::string_view rest = std::string_view(read->json).substr(1, read->json.size() - 2);
  std::string out;
  for (const bytes& binary : read->attachments) {
    const auto at = rest.find(placeholder);
    out.append(rest.substr(0, at)).append(R"({"type":"Buffer","data":[)");
    for (const unsigned char one : binary.view()) out.append(std::to_string(one)) += ',';
    if (out.back() == ',') out.pop_back();
    out += ']';
    rest.remove_prefix(rest.find('}', at));
  }
  out += rest;
  std::erase(out, '\t');  // the marks
  return out;
}

std::optional<double> number_named(std::string_view text) {
  double value = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc()) return {};
  std::string printed;
  socketio::append_js_number(printed, value);
  return std::isfinite(value) && printed == text ? std::optional(value) : std::nullopt;
}

std::string first_of(std::string_view packed_array) {
  const packed all(packed_array);
  const auto items = all.items();
  msgpack::sbuffer out;
  pack(out, object_of(items.empty() ? packed_value() : items.front()));
  return {out.data(), out.size()};
}

void packed_writer::head(std::size_t size, unsigned small, unsigned large) {
  constexpr std::size_t small_max = 15;
  if (size <= small_max) {
    out_ += static_cast<char>(small | size);
    return;
  }
  const bool is_long = size > 0xffff;
  out_ += static_cast<char>(large + (is_long ? 1 : 0));
  for (int shift = is_long ? 24 : 8; shift >= 0; shift -= 8)
    out_ += static_cast<char>(size >> shift);
}

void packed_writer::text(std::string_view value) {
  msgpack::sbuffer out;
  msgpack::pack(out, value);
  out_.append(out.data(), out.size());
}

void packed_writer::rooms(const std::vector<std::string>& names) {
  const auto is_number = [](const auto& one) { return number_named(one).has_value(); };
  array(names.size() + static_cast<std::size_t>(std::ranges::count_if(names, is_number)));
  for (const auto& one : names) {
    text(one);
    const auto value = number_named(one);
    if (!value) continue;
    out_ += '\xcb';
    wire::put_fixed(out_, std::bit_cast<std::uint64_t>(*value), 8);
  }
}

void packed_writer::number(std::int64_t value) {
  msgpack::sbuffer out;
  msgpack::pack(out, value);
  out_.append(out.data(), out.size());
}

}  // namespace gossamer::redis
