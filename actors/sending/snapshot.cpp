#include "actors/sending/snapshot.hpp"

#include "actors/socketio/json_scan.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/cluster/bounds.hpp"
#include "runtime/lanes/once.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace gossamer::detail {
namespace {

// The handshake is one JSON object with the members of Node's, `auth` first:
//     {"auth":{},"url":"/...","address":"10.0.0.1","secure":false,"issued":1,"headers":{},"query":{}}
constexpr std::string_view before_auth = R"({"auth":)";
constexpr std::size_t json_depth_max = limits::json_depth_max + 1;  // what clients may send, in it

void add_member(std::string& out, std::string_view name) {
  if (out.back() != '{') out += ',';
  append_json_string(out, name);
  out += ':';
}

std::string json_of(const handshake& from) {
  std::string out(before_auth);
  const std::string_view auth = from.auth_args().items();
  out += auth.empty() ? "{}" : auth;
  const auto add_text = [&out](std::string_view name, std::string_view value) {
    add_member(out, name);
    append_json_string(out, value);
  };
  const auto add_pair = [](void* to, std::string_view name, std::string_view value) {
    auto& text = *static_cast<std::string*>(to);
    add_member(text, name);
    append_json_string(text, value);
  };
  add_text("url", from.url());
  add_text("address", from.address());
  add_member(out, "secure");
  out += from.secure() ? "true" : "false";
  add_member(out, "issued");
  out += std::to_string(from.issued_ms());
  add_member(out, "headers");
  out += '{';
  from.info().each_header(add_pair, &out);
  out += '}';
  add_member(out, "query");
  out += '{';
  from.info().each_query(add_pair, &out);
  out += "}}";
  return out;
}

// Most programs never read it, so it is parsed when somebody does.
class remote_handshake final : public handshake_info {
 public:
  explicit remote_handshake(bytes json) : json_(std::move(json)) {}

  [[nodiscard]] std::string_view url() const override { return text("url"); }
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const override {
    std::string lower(name);
    std::transform(lower.begin(), lower.end(), lower.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
    return member("headers", lower);
  }
  [[nodiscard]] std::optional<std::string> query(std::string_view name) const override {
    return member("query", name);
  }
  void each_header(visitor visit, void* context) const override { each("headers", visit, context); }
  void each_query(visitor visit, void* context) const override { each("query", visit, context); }
  [[nodiscard]] std::string_view address() const override { return text("address"); }
  [[nodiscard]] bool secure() const override {
    const auto* found = all().if_contains("secure");
    return found != nullptr && found->is_bool() && found->get_bool();
  }
  [[nodiscard]] bool xdomain() const override { return header("origin").has_value(); }
  [[nodiscard]] std::int64_t issued_ms() const override {
    const auto* found = all().if_contains("issued");
    return found != nullptr && found->is_int64() ? found->get_int64() : 0;
  }

 private:
  [[nodiscard]] const boost::json::object& all() const {
    parsed_([this] {
      boost::json::parse_options how;
      how.max_depth = json_depth_max;
      boost::json::error_code failed;
      auto value = boost::json::parse(json_.view(), failed, {}, how);
      if (!failed && value.is_object()) members_ = std::move(value.get_object());
    });
    return members_;
  }
  [[nodiscard]] static std::string_view text_of(const boost::json::value* found) {
    const auto* text = found == nullptr ? nullptr : found->if_string();
    return text == nullptr ? std::string_view() : std::string_view(*text);
  }
  [[nodiscard]] std::string_view text(std::string_view name) const {
    return text_of(all().if_contains(name));
  }
  [[nodiscard]] const boost::json::object* group(std::string_view name) const {
    const auto* found = all().if_contains(name);
    return found == nullptr ? nullptr : found->if_object();
  }
  [[nodiscard]] std::optional<std::string> member(std::string_view of,
                                                  std::string_view name) const {
    const auto* members = group(of);
    const auto* found = members == nullptr ? nullptr : members->if_contains(name);
    return found == nullptr ? std::nullopt : std::optional(std::string(text_of(found)));
  }
  void each(std::string_view of, visitor visit, void* context) const {
    const auto* members = group(of);
    if (members == nullptr) return;
    for (const auto& one : *members) visit(context, one.key(), text_of(&one.value()));
  }

  const bytes json_;
  mutable once parsed_;
  mutable boost::json::object members_;
};

args auth_in(std::string_view json) {
  if (!json.starts_with(before_auth)) return {};
  const char* const begin = json.data() + before_auth.size();
  const char* const end = socketio::skip_value(begin, json.data() + json.size());
  return {{begin, static_cast<std::size_t>(end - begin)}, 1};
}

}  // namespace

cluster::found_socket described(const socket_snapshot& one, bool with_handshake) {
  auto rooms = one.rooms;
  // Such a room has no members on other nodes.
  std::erase_if(rooms,
                [](const auto& room) { return room.size() > cluster::bounds::room_bytes_max; });
  return {one.ref.id, std::move(rooms), bytes(one.data_json),
          with_handshake ? bytes(json_of(one.handshake)) : bytes()};
}

socket_snapshot snapshot_of(const nsp_ref& in, cluster::found_socket found) {
  socket_snapshot made;
  made.ref.nsp = in.core;
  made.ref.serial = in.serial;
  made.ref.id = found.id;
  // The first room is the one named after the socket's id. For a client of revision 3 that name is
  // `<namespace>#<id>`.
  made.ref.has_old_name = !found.rooms.empty() && found.rooms.front() != found.id.text();
  if (!found.foreign_id.empty()) {
    made.foreign_id = std::make_shared<const std::string>(std::move(found.foreign_id));
  }
  made.rooms = std::move(found.rooms);
  made.data_json = found.data_json.view();
  const bool is_json =
      socketio::outline_json(found.handshake_json.view(), json_depth_max).kind == json_kind::object;
  if (!is_json) return made;
  made.handshake = handshake(std::make_shared<remote_handshake>(found.handshake_json),
                             auth_in(found.handshake_json.view()));
  return made;
}

}  // namespace gossamer::detail
