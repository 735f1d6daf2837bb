// Encodes a socket's data, so that its session can recover on another node. Each type of
// `data<T>()` registers its codec here, and travels under its C++ name.
#include "actors/recovery/moved_data.hpp"

#include "gossamer/detail/data_types.hpp"

#include <charconv>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace gossamer::detail {
namespace {

struct known_type {
  data_type codec;
  std::string name = "a type";
  bool is_attached = false;
};

struct type_table {
  std::mutex mutex;
  std::map<const void*, known_type> by_key;
  std::multimap<std::string, const void*> by_name;
  std::set<std::string> logged;
};

// The table is never destroyed, because a server may stop after `main`.
type_table& data_types() {
  static auto* const table = new type_table;
  return *table;
}

// Extracts a type's name from the signature of a function template. g++ writes `f() [with T =
// user]`, and clang `f() [T = user]`.
std::string name_in(std::string_view signature) {
  constexpr std::string_view marker = "T = ";
  signature.remove_prefix(signature.find(marker) + marker.size());
  return std::string(signature.substr(0, std::min(signature.find(';'), signature.rfind(']'))));
}

void warn_once(const logger& log, const std::string& name, std::string_view reason) {
  constexpr std::size_t names_max = 1024;
  {
    const std::lock_guard lock(data_types().mutex);
    if (data_types().logged.size() >= names_max || !data_types().logged.insert(name).second) return;
  }
  log.warn("recovery: sessions with data<{}> do not recover on another node: {}", name, reason);
}

struct found_type {
  known_type type;
  bool is_ambiguous = false;
};

found_type find_type(const void* key) {
  const std::lock_guard lock(data_types().mutex);
  const auto found = data_types().by_key.find(key);
  if (found == data_types().by_key.end()) return {};
  return {found->second, data_types().by_name.count(found->second.name) > 1};
}

const void* key_of(const std::string& name) {
  const std::lock_guard lock(data_types().mutex);
  const auto found = data_types().by_name.find(name);
  return found == data_types().by_name.end() ? nullptr : found->second;
}

}  // namespace

bool add_data_type(const data_type& type) {
  const std::lock_guard lock(data_types().mutex);
  known_type& entry = data_types().by_key[type.key];
  if (entry.codec.key != nullptr) return true;
  entry.codec = type;
  entry.name = name_in(type.signature);
  data_types().by_name.emplace(entry.name, type.key);
  return true;
}

void set_attached(const void* key) {
  const std::lock_guard lock(data_types().mutex);
  data_types().by_key[key].is_attached = true;
}

bool can_move(const session_data& data, const logger& log) {
  for (const auto& [key, value] : data.typed) {
    const auto [type, is_ambiguous] = find_type(key);
    if (type.is_attached || (type.codec.write != nullptr && !is_ambiguous)) continue;
    warn_once(log, type.name,
              is_ambiguous
                  ? "two types of this program have that name"
                  : "describe it, and the types of its members, with BOOST_DESCRIBE_STRUCT");
    return false;
  }
  return true;
}

moved_data write_data(const session_data& data) {
  const socketio::lossless_scope lossless;
  moved_data encoded;
  if (!data.untyped.empty()) encoded.push_back({{}, to_json(data.untyped), {}});
  for (const auto& [key, value] : data.typed) {
    const known_type type = find_type(key).type;
    if (type.is_attached) continue;
    auto& item = encoded.emplace_back();
    item.type = type.name;
    item.json = type.codec.write(value.get(), item.attachments);
  }
  return encoded;
}

std::optional<session_data> read_data(const moved_data& data, const logger& log) {
  const socketio::lossless_scope lossless;
  session_data decoded;
  for (const auto& item : data) {
    if (item.type.empty()) {
      auto untyped = from_json<boost::json::object>(item.json);
      if (!untyped) return std::nullopt;
      decoded.untyped = std::move(*untyped);
      continue;
    }
    const auto [type, is_ambiguous] = find_type(key_of(item.type));
    const bool is_known = type.codec.read != nullptr && !is_ambiguous;
    auto value = is_known ? type.codec.read(item.json, item.attachments) : nullptr;
    if (value == nullptr) {
      warn_once(log, item.type,
                is_known ? "its members differ here; make new ones std::optional"
                         : "this program has no such described type");
      return std::nullopt;
    }
    decoded.typed.emplace_back(type.codec.key, std::move(value));
  }
  return decoded;
}

void write_account(account_id account, moved_data& data) {
  if (data.empty() || !data.front().type.empty()) data.insert(data.begin(), {{}, "{}", {}});
  data.front().attachments.emplace_back(std::to_string(static_cast<std::uint64_t>(account)));
}

account_id read_account(const moved_data& data) {
  if (data.empty() || !data.front().type.empty() || data.front().attachments.empty()) return {};
  const std::string_view digits = data.front().attachments.front().view();
  std::uint64_t number = 0;
  (void)std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return account_id{number};
}

}  // namespace gossamer::detail
