#include "gossamer/presence_list.hpp"

#include "gossamer/json_string.hpp"

namespace gossamer {
namespace {

std::string head_of(const std::string& room, std::size_t count) {
  std::string out = R"({"room":)";
  append_json_string(out, room);
  out += R"(,"count":)";
  out += std::to_string(count);
  return out;
}

void append_item(std::string& out, const std::string& user) {
  append_json_string(out, user);
}

void append_item(std::string& out, const present_user& one) {
  out += R"({"user":)";
  append_json_string(out, one.user);
  out += R"(,"info":)";
  out += one.info_json;
  out += '}';
}

template <class Item>
void append_list(std::string& out, std::string_view name, const std::vector<Item>& items) {
  out += ',';
  append_json_string(out, name);
  out += ":[";
  for (const auto& one : items) {
    if (&one != items.data()) out += ',';
    append_item(out, one);
  }
  out += ']';
}

}  // namespace

std::string json_of(const presence_list& list) {
  auto out = head_of(list.room, list.count);
  append_list(out, "users", list.users);
  return out += '}';
}

std::string json_of(const presence_change& change) {
  auto out = head_of(change.room, change.count);
  append_list(out, "joined", change.joined);
  append_list(out, "left", change.left);
  return out += '}';
}

std::string detail::json_with_updates(const presence_change& change) {
  auto out = json_of(change);
  out.pop_back();
  if (!change.updated.empty()) append_list(out, "updated", change.updated);
  return out += '}';
}

}  // namespace gossamer
