#include "gateway/program/config/config.hpp"

#include "gateway/cluster/terms.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <regex>
#include <toml++/toml.h>
#include <utility>

namespace gossamer::config {
namespace {

const option* find(std::span<const option> all, std::string_view name) {
  const auto at = std::find_if(all.begin(), all.end(), [&](auto& one) {
    return one.name == name || (!name.empty() && alias_of(one.name) == name);
  });
  return at == all.end() ? nullptr : &*at;
}

problem unknown_key(std::string_view place, std::string_view key) {
  if (const auto near = near_options(key); !near.empty()) {
    return {
        fmt::format("{}: unknown key '{}'; did you mean {}?", place, key, fmt::join(near, " or "))};
  }
  std::string known;
  for (const auto& one : known_options())
    known += fmt::format("{}{}", known.empty() ? "" : ", ", one.name);
  return {fmt::format("{}: unknown key '{}'; known are {}", place, key, known)};
}

template <class T>
bool is(const option_value& value) {
  return std::holds_alternative<T*>(value);
}

std::string_view type_of(const option_value& value) {
  return is<bool>(value)          ? "true or false"
         : is<std::string>(value) ? "a text"
         : number_in(value)       ? "a number"
                                  : "a list of texts";
}

// Returns a TOML value as texts, or `nullopt` if its type is not that of the option.
std::optional<std::vector<std::string>> texts_of(const toml::node& node, const option_value& as) {
  if (node.is_integer() && number_in(as)) return {{std::to_string(node.as_integer()->get())}};
  if (node.is_boolean() && is<bool>(as)) return {{node.as_boolean()->get() ? "true" : "false"}};
  if (node.is_string() && is<std::string>(as)) return {{node.as_string()->get()}};
  if (!node.is_array() || !is<std::vector<std::string>>(as)) return std::nullopt;
  std::vector<std::string> texts;
  for (const auto& item : *node.as_array()) {
    if (!item.is_string()) return std::nullopt;
    texts.push_back(item.as_string()->get());
  }
  return texts;
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("\\u{:04X}", static_cast<unsigned>(c));
    } else {
      out += c;
    }
  }
  return out + '"';
}

// `cookie` also takes the cookie's name, or an empty text for none.
std::vector<given_value> with_cookie_name(const std::vector<given_value>& values) {
  // Never names, so that `off` cannot turn the cookie on.
  constexpr std::array switches{"true", "false", "1", "0", "on", "off", "yes", "no"};
  std::vector<given_value> all;
  for (auto one : values) {
    if (one.key == "cookie" && one.values.size() == 1) {
      auto& text = one.values.front();
      if (text.empty()) text = "false";
      if (std::ranges::count(switches, lower_case(text)) == 0) {
        all.push_back({"cookie_name", {std::exchange(text, "true")}, one.place});
      }
    }
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace

std::string flag_of(std::string_view name) {
  std::string out = "--" + std::string(name);
  std::replace(out.begin(), out.end(), '_', '-');
  return out;
}

std::string shown(const option_value& value) {
  if (const auto* at = std::get_if<bool*>(&value)) return **at ? "true" : "false";
  if (const auto* at = std::get_if<std::string*>(&value)) return in_quotes(**at);
  if (const auto number = number_in(value)) return std::to_string(*number);
  std::string out;
  for (const auto& one : **std::get_if<std::vector<std::string>*>(&value)) {
    out += (out.empty() ? "" : ", ") + in_quotes(one);
  }
  return "[" + out + "]";
}

checked<std::vector<given_value>> read_file(std::string_view text, std::string_view file_name) {
  toml::table table;
  try {
    table = toml::parse(plain_text(text), file_name);
  } catch (const toml::parse_error& error) {
    return problem{
        fmt::format("{}:{}: {}", file_name, error.source().begin.line, error.description())};
  }
  std::vector<given_value> values;
  for (const auto& [key, node] : table) {
    const auto place = fmt::format("{}:{}", file_name, key.source().begin.line);
    const auto* which = find(known_options(), key.str());
    if (which == nullptr) return unknown_key(place, key.str());
    auto texts = texts_of(node, which->value);
    if ((key == "cookie" || takes_unit(*which)) && node.is_string())
      texts.emplace(1, node.as_string()->get());
    if (which->allowed.is_text_or_list && node.is_string()) {
      std::erase(texts.emplace(1, node.as_string()->get()), "");
    }
    if (key != which->name && table.contains(which->name)) {
      return problem{
          fmt::format("{}: {} is another name of {}, give one", place, key.str(), which->name)};
    }
    if (!texts) {
      const auto type = type_of(which->value);
      const auto allowed = allowed_text(*which);
      return problem{fmt::format("{}: {}: must be {}{}", place, key.str(), type,
                                 allowed == type ? "" : ": " + allowed)};
    }
    values.push_back({which->name, std::move(*texts), place});
  }
  return values;
}

std::vector<given_value> read_environment(lookup find) {
  std::vector<given_value> values;
  for (const auto& one : known_options()) {
    auto variable = variable_of(one.name);
    if (!alias_of(one.name).empty() && !find(variable)) variable = variable_of(alias_of(one.name));
    const auto text = find(variable);
    if (!text) continue;
    values.push_back({one.name, texts_in(*text, one), variable});
  }
  return values;
}

std::optional<problem> effective_settings::apply(const std::vector<given_value>& values) {
  const auto expanded = with_cookie_name(values);
  auto next = values_;
  const auto all = all_options(next);
  for (const auto& one : expanded) {
    const auto* which = find(all, one.key);
    if (which == nullptr) return unknown_key(one.place, one.key);
    if (!set_value(*which, one.values)) {
      return problem{one.place + ": " + wrong_value(one.key, *which, one.values)};
    }
  }
  for (const auto& one : expanded) places_[one.key] = one.place;
  values_ = std::move(next);
  return std::nullopt;
}

std::optional<problem> effective_settings::check() const {
  if (values_.tls_cert.empty() != values_.tls_key.empty()) {
    return problem{"tls_cert and tls_key: must be given both or not at all"};
  }
  if (!values_.admin_ui.password.empty() && !values_.admin_ui_password_file.empty())
    return problem{"admin_ui_password and admin_ui_password_file: give only one"};
  if (!values_.store.empty() && !values_.store_file.empty())
    return problem{"store and store_file: give only one"};
  if (values_.store_file.find("://") != std::string::npos)
    return problem{"store_file: must be a file; give a URL as store"};
  // --print-config prints all three, and what it prints must be a valid file.
  const settings defaults;
  const bool has_host = values_.host != defaults.host;
  if (!values_.listen.empty() && (has_host || values_.port != defaults.port)) {
    const auto* ignored = has_host ? "host" : "port";
    return problem{fmt::format("{} ({}) and listen ({}): listen replaces host and port, give one",
                               ignored, places_.at(ignored), places_.at("listen"))};
  }
  if (auto wrong = detail::contradiction_in(values_.server.cluster)) {
    // The server calls the group's options `cluster.listen`, the program `cluster_listen`.
    return problem{std::regex_replace(*wrong, std::regex(R"(\bcluster\.)"), "cluster_")};
  }
  if (auto wrong = gossamer::contradiction_in(values_.server)) return problem{std::move(*wrong)};
  auto copy = values_;
  if (auto wrong = error_in(all_options(copy))) return problem{std::move(*wrong)};
  return check_app();
}

std::string_view effective_settings::place_of(std::string_view name) const {
  const auto found = places_.find(name);
  return found == places_.end() ? std::string_view() : found->second;
}

std::string effective_settings::print() const {
  std::string out;
  auto copy = values_;
  for (const auto& one : all_options(copy)) {
    const auto place = places_.find(one.name);
    const bool hidden = one.allowed.is_secret && place != places_.end();
    std::string value = hidden ? "\"(secret)\"" : shown(one.value);
    if (one.allowed.is_text_or_list) {
      const auto& texts = *std::get<std::vector<std::string>*>(one.value);
      if (texts.size() <= 1) value = in_quotes(texts.empty() ? "" : texts.front());
    }
    out += fmt::format("{:<60} # {}\n", fmt::format("{} = {}", one.name, value),
                       place == places_.end() ? "default" : place->second);
  }
  return out;
}

}  // namespace gossamer::config
