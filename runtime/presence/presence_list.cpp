// Writes the lists of present users, and their changes, as the JSON that clients get.
#include "gossamer/presence_list.hpp"

#include "gossamer/json_string.hpp"

namespace gossamer {
namespace {

std::string head_of(const std::string& room, std::size_t count) {
  std::string output = R"({"room":)";
  append_json_string(output, room);
  output += R"(,"count":)";
  output += std::to_string(count);
  return output;
}

void append_item(std::string& output, const std::string& user) {
  append_json_string(output, user);
}

void append_item(std::string& output, const present_user& user) {
  output += R"({"user":)";
  append_json_string(output, user.user);
  output += R"(,"info":)";
  output += user.info_json;
  output += '}';
}

template <class Item>
void append_list(std::string& output, std::string_view name, const std::vector<Item>& items) {
  output += ',';
  append_json_string(output, name);
  output += ":[";
  for (const auto& item : items) {
    if (&item != items.data()) output += ',';
    append_item(output, item);
  }
  output += ']';
}

}  // namespace

std::string json_of(const presence_list& list) {
  auto output = head_of(list.room, list.count);
  append_list(output, "users", list.users);
  return output += '}';
}

std::string json_of(const presence_change& change) {
  auto output = head_of(change.room, change.count);
  append_list(output, "joined", change.joined);
  append_list(output, "left", change.left);
  return output += '}';
}

std::string detail::json_with_updates(const presence_change& change) {
  auto output = json_of(change);
  output.pop_back();
  if (!change.updated.empty()) append_list(output, "updated", change.updated);
  return output += '}';
}

}  // namespace gossamer
