#include "gateway/admin_ui/redaction.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/ids.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <stdexcept>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

constexpr const char* hidden_text = "[hidden]";

bool is_secret_field(std::string_view lower) {
  constexpr std::array parts{"cookie",     "token", "authoriz", "session", "secret", "passw",
                             "credential", "jwt",   "apikey",   "api-key", "api_key"};
  constexpr std::array names{"auth", "sid", "pid", "pin", "otp"};
  return std::ranges::count(names, lower) != 0 ||
         std::ranges::any_of(
             parts, [lower](const char* one) { return lower.find(one) != std::string_view::npos; });
}

}  // namespace

std::string alias_of(std::string_view secret) {
  std::array<unsigned char, 32> digest{};
  if (::EVP_Digest(secret.data(), secret.size(), digest.data(), nullptr, ::EVP_sha256(), nullptr) !=
      1)
    throw std::runtime_error("SHA-256 has failed");
  return fmt::format("~{:02x}", fmt::join(digest.begin(), digest.begin() + 8, ""));
}

std::string shown_name(std::string_view name, bool has_secret_ids) {
  bool is_secret = name.find('.', name.find("eyJ")) != std::string_view::npos;
  std::size_t run = 0;
  for (const char c : name) {
    run = is_alphanumeric(c) || c == '-' || c == '_' ? run + 1 : 0;
    is_secret |= has_secret_ids && run >= short_id::length;
  }
  return is_secret ? alias_of(name) : std::string(name);
}

redaction::redaction(const std::vector<std::string>& shown_fields, bool has_secret_ids)
    : shown_{"accept",
             "accept-encoding",
             "accept-language",
             "connection",
             "host",
             "origin",
             "upgrade",
             "user-agent",
             "x-forwarded-for",
             "x-forwarded-proto",
             "eio",
             "transport",
             "name",
             "user",
             "username",
             "role",
             "room",
             "type"},
      has_secret_ids_(has_secret_ids) {
  for (const std::string& one : shown_fields) {
    if (is_secret_field(lower_case(one)))
      throw std::invalid_argument("option admin_ui_shown_fields: '" + one + "' is never shown");
    shown_.insert(lower_case(one));
  }
}

std::string redaction::shortened(std::string_view text) const {
  return text.size() > text_bytes_max ? fmt::format("[{} bytes]", text.size())
                                      : shown_name(text, has_secret_ids_);
}

json::object redaction::redacted(const json::object& given, std::size_t& left) const {
  json::object made;
  for (const auto& [key, one] : given) {
    if (left == 0) return made["..."] = nullptr, made;
    --left;
    const std::string field = lower_case(std::string_view(key).substr(0, text_bytes_max));
    made[shortened(key)] =
        is_secret_field(field) ? json::value(hidden_text) : redacted(one, field, left);
  }
  return made;
}

json::value redaction::redacted(const json::value& given, std::string_view field,
                                std::size_t& left) const {
  if (const auto* text = given.if_string())
    return json::string(shown_.contains(field) ? shortened(*text) : hidden_text);
  if (const auto* members = given.if_object()) return redacted(*members, left);
  if (!given.is_array()) return given;
  json::array made;
  for (const json::value& one : given.get_array()) {
    if (left == 0) return made.emplace_back("..."), made;
    made.push_back(redacted(one, field, --left));
  }
  return made;
}

json::value redaction::of(const json::object& members) const {
  std::size_t left = values_max;
  return redacted(members, left);
}

json::value redaction::of_event(std::string_view name, std::string_view arguments) const {
  if (is_secret_field(lower_case(name))) return json::array{shortened(name), hidden_text};
  json::value given;
  if (json::error_code ignored; arguments.size() <= parsed_bytes_max)
    given = json::parse(fmt::format("[{}]", arguments), ignored);
  if (!given.is_array())
    return json::array{shortened(name), fmt::format("[{} bytes]", arguments.size())};
  std::size_t left = values_max;
  // The arguments of an event count as a field with its name.
  json::array made = redacted(given, lower_case(name), left).as_array();
  made.emplace(made.begin(), shortened(name));
  return made;
}

}  // namespace gossamer::admin_ui
