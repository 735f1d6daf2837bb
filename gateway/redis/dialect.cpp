#include "gateway/redis/dialect.hpp"

#include "actors/socketio/msgpack.hpp"
#include "gateway/redis/packed.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/json.hpp"
#include "gossamer/json_string.hpp"
#include "gossamer/placeholders.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::redis {
namespace {

std::string with_slash(std::string nsp) {
  if (!nsp.starts_with('/')) nsp.insert(0, 1, '/');
  return nsp;
}

void read_flags(const packed_map& flags, cluster::event_image& image, milliseconds& timeout) {
  image.is_volatile = flags.flag("volatile").value_or(false);
  image.compress = flags.flag("compress").value_or(true);
  constexpr std::int64_t most = 3'600'000;  // an hour
  timeout = milliseconds(std::clamp<std::int64_t>(flags.number("timeout").value_or(0), 0, most));
}

/// The event in `{type, data, nsp}`. Empty if it is none.
std::optional<cluster::event_image> image_in(const packed_map& packet) {
  const auto found = values_in(packet, "data");
  if (!found || !found->json.starts_with('[')) return std::nullopt;
  const char name = found->json[1];  // begins a text or a number
  if (name != '"' && name != '-' && !is_digit(name)) return std::nullopt;
  cluster::event_image image;
  image.nsp = with_slash(packet.text("nsp").value_or("/"));
  image.json = bytes(found->json);
  image.attachments = found->attachments;
  return image;
}

cluster::selection selection_in(const packed_map& opts, std::string_view number_prefix) {
  return {opts.texts("rooms", number_prefix), opts.texts("except", number_prefix)};
}

/// With `as_numbers_too`, as `packed_writer::rooms`.
std::string list_of(const std::vector<std::string>& texts, bool as_numbers_too = false) {
  std::string out;
  for (const auto& one : texts) {
    out += out.empty() ? "[" : ",";
    append_json_string(out, one);
    if (as_numbers_too && number_named(one)) out.append(",").append(one);
  }
  return out.empty() ? "[]" : out + "]";
}

std::string json_text(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

std::string selection_text(const cluster::selection& which) {
  return fmt::format(R"({{"rooms":{},"except":{}}})", list_of(which.rooms, true),
                     list_of(which.except, true));
}

cluster::found_socket socket_in(const packed_map& from) {
  cluster::found_socket found;
  found.foreign_id = from.text("id").value_or(std::string(packed_map::no_text));
  found.rooms = from.texts("rooms");
  found.data_json = bytes(json_in(from, "data").value_or("{}"));
  found.handshake_json = bytes(json_in(from, "handshake").value_or("{}"));
  return found;
}

/// A 2.x client's id, which is its first room, begins with its namespace.
std::string_view id_text(const cluster::found_socket& of) {
  const bool is_prefixed = !of.rooms.empty() && of.rooms.front().ends_with("#" + of.id.string());
  return is_prefixed ? std::string_view(of.rooms.front()) : of.id.text();
}

}  // namespace

std::optional<format> format_named(std::string_view name) {
  if (name == "json") return format::json;
  return name == "msgpack" ? std::optional(format::msgpack) : std::nullopt;
}

std::string in_format(format wanted, std::string message) {
  if (wanted == format::msgpack || is_json_message(message)) return message;
  return json_of_packed(message);
}

std::string key_or_default(std::string key) {
  return key.empty() ? "socket.io" : std::move(key);
}

// -- events ---------------------------------------------------------------------------------------

std::optional<heard_event> read_event(std::string_view payload, std::string_view number_prefix) {
  const packed all(payload);
  const auto parts = all.items();
  if (parts.size() != 2 && parts.size() != 3) return std::nullopt;
  heard_event found;
  if (parts.size() == 3) found.uid = parts[0].text().value_or("emitter");
  auto image = image_in(packed_map(parts[parts.size() - 2]));
  if (!image) return std::nullopt;
  found.image = std::move(*image);
  const packed_map opts(parts.back());
  found.to = selection_in(opts, number_prefix);
  milliseconds ignored{0};
  read_flags(opts.map("flags"), found.image, ignored);
  return found;
}

namespace {

std::string packet_text(const cluster::event_image& image) {
  outgoing_packet packet;
  packet.nsp = image.nsp;
  packet.json = image.json.view();
  packet.attachments = image.attachments;
  std::string message;
  socketio::encode_msgpack(packet, message);
  return message;
}

void write_flags(packed_writer& out, const cluster::event_image& image) {
  out.text("flags");
  out.map((image.is_volatile ? 1U : 0U) + (image.compress ? 0U : 1U));
  if (image.is_volatile) {
    out.text("volatile");
    out.flag(true);
  }
  if (!image.compress) {
    out.text("compress");
    out.flag(false);
  }
}

}  // namespace

std::string event_text(std::string_view uid, const cluster::event_image& image,
                       const cluster::selection& to) {
  packed_writer out;
  out.array(3);
  out.text(uid);
  out.raw(packet_text(image));
  out.map(3);
  out.text("rooms");
  out.rooms(to.rooms);
  out.text("except");
  out.rooms(to.except);
  write_flags(out, image);
  return out.take();
}

std::string emitter_text(const cluster::event_image& image, const cluster::selection& to,
                         const std::vector<std::pair<std::string, bool>>& flags) {
  packed_writer out;
  out.array(3);
  out.text("emitter");
  out.raw(packet_text(image));
  out.map(3);
  out.text("rooms");
  out.rooms(to.rooms);
  out.text("flags");
  out.map(flags.size());
  for (const auto& [name, value] : flags) {
    out.text(name);
    out.flag(value);
  }
  out.text("except");
  out.rooms(to.except);
  return out.take();
}

// -- requests -------------------------------------------------------------------------------------

heard_request read_request(std::string_view payload, std::string_view number_prefix) {
  const packed all(payload);
  const packed_map from(all.top());
  if (from.has("requestid")) return {{}, true};
  const auto type = from.number("type");
  if (!type || *type < 0 || *type > static_cast<int>(request_type::broadcast)) return {};
  request found;
  found.type = static_cast<request_type>(*type);
  found.uid = from.text("uid").value_or("");
  found.id = from.text("requestId").value_or("");
  const bool moves = found.type == request_type::join || found.type == request_type::leave ||
                     found.type == request_type::disconnect;
  if (moves && !from.has_map("opts") && !from.has("sid")) return {};  // it would mean everybody
  const auto opts = from.map("opts");
  found.which = selection_in(opts, number_prefix);
  found.rooms = from.texts("rooms", number_prefix);
  found.close = from.flag("close").value_or(false);
  // The forms of adapter 6 for one socket.
  if (const auto sid = from.text("sid")) found.which.rooms = {*sid};
  if (const auto room = from.text("room")) found.rooms = {*room};
  if (found.type == request_type::sockets) found.which.rooms = std::exchange(found.rooms, {});
  if (found.type == request_type::server_emit) {
    auto image = image_in(from);
    if (!image) return {};
    found.event = std::move(*image);
  }
  if (found.type == request_type::broadcast) {
    auto image = image_in(from.map("packet"));
    if (!image) return {};
    found.event = std::move(*image);
    read_flags(opts.map("flags"), found.event, found.timeout);
  }
  return {std::move(found), false};
}

namespace {

/// Begins the map of a packed request, which gets `more` further keys.
void begin_request(packed_writer& out, const request& what, std::size_t more) {
  out.map((what.id.empty() ? 2 : 3) + more);
  out.text("uid");
  out.text(what.uid);
  if (!what.id.empty()) {  // with any id, Node adds a callback to the arguments
    out.text("requestId");
    out.text(what.id);
  }
  out.text("type");
  out.number(static_cast<std::int64_t>(what.type));
}

}  // namespace

std::string request_text(const request& what) {
  if (what.type == request_type::broadcast) {
    packed_writer out;
    begin_request(out, what, 2);
    out.text("packet");
    out.raw(packet_text(what.event));
    out.text("opts");
    out.map(3);
    out.text("rooms");
    out.rooms(what.which.rooms);
    out.text("except");
    out.rooms(what.which.except);
    out.text("flags");
    out.map(1);
    out.text("timeout");
    out.number(what.timeout.count());
    return out.take();
  }
  if (what.type == request_type::server_emit && !what.event.attachments.empty()) {
    const auto values = packed_values(what.event.json.view(), what.event.attachments);
    if (values.empty()) return {};
    packed_writer out;
    begin_request(out, what, 1);
    out.text("data");
    out.raw(values);
    return out.take();
  }
  std::string out = "{";
  if (!what.uid.empty()) out += fmt::format(R"("uid":{},)", json_text(what.uid));
  if (!what.id.empty()) out += fmt::format(R"("requestId":{},)", json_text(what.id));
  out += fmt::format(R"("type":{})", static_cast<int>(what.type));
  switch (what.type) {
    case request_type::join:
    case request_type::leave:
      out += fmt::format(R"(,"opts":{},"rooms":{})", selection_text(what.which),
                         list_of(what.rooms, what.type == request_type::leave));
      break;
    case request_type::disconnect:
      out += fmt::format(R"(,"opts":{},"close":{})", selection_text(what.which), what.close);
      break;
    case request_type::fetch:
      out += fmt::format(R"(,"opts":{})", selection_text(what.which));
      break;
    case request_type::server_emit:
      out += fmt::format(R"(,"data":{})", what.event.json.view());
      break;
    default: break;
  }
  return out + "}";
}

// -- responses ------------------------------------------------------------------------------------

std::optional<response> read_response(std::string_view payload) {
  const packed all(payload);
  const packed_map from(all.top());
  response found;
  const auto id = from.text("requestId");
  if (!id) return std::nullopt;
  found.id = *id;
  if (const auto type = from.number("type")) found.type = static_cast<request_type>(*type);
  found.rooms = from.texts("rooms");
  for (const auto& one : from.items("sockets")) {
    found.sockets.push_back(socket_in(packed_map(one)));
    if (auto plain = one.text()) found.sockets.back().foreign_id = std::move(*plain);
  }
  found.count = static_cast<std::uint32_t>(from.number("clientCount").value_or(0));
  const bool is_ack = found.type == request_type::ack;
  if (is_ack || found.type == request_type::server_emit) {
    // Node leaves out an answer without a value.
    const auto value = values_in(from, is_ack ? "packet" : "data");
    found.json = bytes(value ? "[" + value->json + "]" : "[]");
    if (value) found.attachments = value->attachments;
  }
  return found;
}

std::string response_text(const response& what, request_type to) {
  if (what.type == request_type::ack || !what.attachments.empty()) {
    const auto values = packed_values(what.json.view(), what.attachments);
    if (values.empty()) return {};
    packed_writer out;
    out.map(3);
    out.text("type");
    out.number(static_cast<std::int64_t>(*what.type));
    out.text("requestId");
    out.text(what.id);
    out.text(what.type == request_type::ack ? "packet" : "data");
    out.raw(first_of(values));
    return out.take();
  }
  const auto id = json_text(what.id);
  if (what.type == request_type::client_count) {
    return fmt::format(R"({{"type":8,"requestId":{},"clientCount":{}}})", id, what.count);
  }
  if (what.type == request_type::server_emit) {
    // One value in an array.
    const auto items = what.json.view().substr(1, what.json.size() - 2);
    if (items.empty()) return fmt::format(R"({{"type":6,"requestId":{}}})", id);
    const auto value = args_view(items, 1).raw(0);
    return fmt::format(R"({{"type":6,"requestId":{},"data":{}}})", id, value);
  }
  if (to == request_type::all_rooms) {
    return fmt::format(R"({{"requestId":{},"rooms":{}}})", id, list_of(what.rooms));
  }
  std::string sockets;
  for (const auto& one : what.sockets) {
    if (!sockets.empty()) sockets += ',';
    if (to == request_type::sockets) {
      append_json_string(sockets, id_text(one));
      continue;
    }
    sockets +=
        fmt::format(R"({{"id":{},"handshake":{},"rooms":{},"data":{}}})", json_text(id_text(one)),
                    one.handshake_json.view(), list_of(one.rooms), one.data_json.view());
  }
  return fmt::format(R"({{"requestId":{},"sockets":[{}]}})", id, sockets);
}

}  // namespace gossamer::redis
