// Copies JSON for the Admin UI with its secrets hidden. `values_left` is the number of values that
// the copy may still have; the rest becomes "...".
#include "gateway/admin_ui/redaction.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/ids.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <stdexcept>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

constexpr const char* hidden_text = "[hidden]";

bool is_secret_field(std::string_view lower_name) {
  constexpr std::array parts{"cookie",     "token", "authoriz", "session", "secret", "passw",
                             "credential", "jwt",   "apikey",   "api-key", "api_key"};
  constexpr std::array names{"auth", "sid", "pid", "pin", "otp"};
  return std::ranges::contains(names, lower_name) ||
         std::ranges::any_of(parts,
                             [lower_name](const char* part) { return lower_name.contains(part); });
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
  std::size_t run_length = 0;
  for (const char character : name) {
    run_length =
        is_alphanumeric(character) || character == '-' || character == '_' ? run_length + 1 : 0;
    is_secret |= has_secret_ids && run_length >= short_id::length;
  }
  return is_secret ? alias_of(name) : std::string(name);
}

redaction::redaction(const std::vector<std::string>& shown_fields, bool has_secret_ids)
    : shown_fields_{"accept",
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
  for (const std::string& field : shown_fields) {
    if (is_secret_field(lower_case(field)))
      throw std::invalid_argument("option admin_ui_shown_fields: '" + field + "' is never shown");
    shown_fields_.insert(lower_case(field));
  }
}

std::string redaction::shortened(std::string_view text) const {
  return text.size() > text_bytes_max ? fmt::format("[{} bytes]", text.size())
                                      : shown_name(text, has_secret_ids_);
}

json::object redaction::redacted(const json::object& members, std::size_t& values_left) const {
  json::object output;
  for (const auto& [key, value] : members) {
    if (values_left == 0) {
      output["..."] = nullptr;
      break;
    }
    --values_left;
    const std::string field = lower_case(std::string_view(key).substr(0, text_bytes_max));
    output[shortened(key)] =
        is_secret_field(field) ? json::value(hidden_text) : redacted(value, field, values_left);
  }
  return output;
}

json::value redaction::redacted(const json::value& input, std::string_view field,
                                std::size_t& values_left) const {
  if (const auto* text = input.if_string())
    return json::string(shown_fields_.contains(field) ? shortened(*text) : hidden_text);
  if (const auto* members = input.if_object()) return redacted(*members, values_left);
  if (!input.is_array()) return input;
  json::array output;
  for (const json::value& value : input.get_array()) {
    if (values_left == 0) {
      output.emplace_back("...");
      break;
    }
    output.push_back(redacted(value, field, --values_left));
  }
  return output;
}

json::value redaction::of(const json::object& members) const {
  std::size_t values_left = values_max;
  return redacted(members, values_left);
}

json::value redaction::of_event(std::string_view name, std::string_view arguments) const {
  if (is_secret_field(lower_case(name))) return json::array{shortened(name), hidden_text};
  json::value values;
  if (boost::system::error_code ignored; arguments.size() <= parsed_bytes_max)
    values = json::parse(fmt::format("[{}]", arguments), ignored);
  if (!values.is_array())
    return json::array{shortened(name), fmt::format("[{} bytes]", arguments.size())};
  std::size_t values_left = values_max;
  // The arguments count as a field that has the name of the event.
  json::array event = redacted(values, lower_case(name), values_left).as_array();
  event.emplace(event.begin(), shortened(name));
  return event;
}

}  // namespace gossamer::admin_ui
