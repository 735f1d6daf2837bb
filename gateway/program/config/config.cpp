// Reads option values from a TOML file or the environment, and applies them to the program's
// settings. Each value keeps its place (a file's line, a variable or a flag), so that errors can
// name it.
#include "gateway/program/config/config.hpp"

#include "gateway/cluster/terms.hpp"
#include "gateway/program/config/hidden_text.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <regex>
#include <toml++/toml.h>
#include <utility>

namespace gossamer::config {
namespace {

const option* find(std::span<const option> options, std::string_view name) {
  const auto found = std::find_if(options.begin(), options.end(), [&](auto& entry) {
    return entry.name == name || (!name.empty() && alias_of(entry.name) == name);
  });
  return found == options.end() ? nullptr : &*found;
}

bool is_removed(std::string_view key) {
  return std::ranges::any_of(removed_options, [key](std::string_view name) {
    return key == name || (!key.empty() && key == alias_of(name));
  });
}

problem unknown_key(std::string_view place, std::string_view key) {
  if (const auto suggestions = near_options(key); !suggestions.empty()) {
    return {fmt::format("{}: unknown key '{}'; did you mean {}?", place, key,
                        fmt::join(suggestions, " or "))};
  }
  std::string names;
  for (const auto& entry : known_options())
    names += fmt::format("{}{}", names.empty() ? "" : ", ", entry.name);
  return {fmt::format("{}: unknown key '{}'; known are {}", place, key, names)};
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
std::optional<std::vector<std::string>> texts_of(const toml::node& node,
                                                 const option_value& target) {
  if (node.is_integer() && number_in(target)) return {{std::to_string(node.as_integer()->get())}};
  if (node.is_boolean() && is<bool>(target)) return {{node.as_boolean()->get() ? "true" : "false"}};
  if (node.is_string() && is<std::string>(target)) return {{node.as_string()->get()}};
  if (!node.is_array() || !is<std::vector<std::string>>(target)) return std::nullopt;
  std::vector<std::string> texts;
  for (const auto& item : *node.as_array()) {
    if (!item.is_string()) return std::nullopt;
    texts.push_back(item.as_string()->get());
  }
  return texts;
}

std::string in_quotes(std::string_view text) {
  std::string output = "\"";
  for (const char character : text) {
    if (character == '"' || character == '\\') {
      output += '\\';
      output += character;
    } else if (static_cast<unsigned char>(character) < 0x20) {
      output += fmt::format("\\u{:04X}", static_cast<unsigned>(character));
    } else {
      output += character;
    }
  }
  return output + '"';
}

// The option `cookie` also takes the cookie's name, which this function moves to `cookie_name`. An
// empty text turns the cookie off.
std::vector<given_value> with_cookie_name(const std::vector<given_value>& values) {
  // These words are never taken as names, so that `off` cannot turn the cookie on.
  constexpr std::array switches{"true", "false", "1", "0", "on", "off", "yes", "no"};
  std::vector<given_value> entries;
  for (auto entry : values) {
    if (entry.key == "cookie" && entry.values.size() == 1) {
      auto& text = entry.values.front();
      if (text.empty()) text = "false";
      if (!std::ranges::contains(switches, lower_case(text))) {
        entries.push_back({"cookie_name", {std::exchange(text, "true")}, entry.place});
      }
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::optional<problem> assign(const option& definition, given_value entry) {
  const auto is_placeholder = [](const std::string& text) {
    return text.contains(secret_placeholder);
  };
  if (std::ranges::any_of(entry.values, is_placeholder)) {
    return problem{fmt::format("{}: {}: --print-config has written {} here; give the real value",
                               entry.place, entry.key, secret_placeholder)};
  }
  if (set_value(definition, entry.values)) return std::nullopt;
  for (std::string& text : entry.values) text = without_secrets(entry.key, text);
  return problem{entry.place + ": " + wrong_value(entry.key, definition, entry.values)};
}

void hide_secrets(const option& entry) {
  const auto hide = [&entry](std::string& text) {
    text = entry.allowed.is_secret && !text.empty() ? std::string(secret_placeholder)
                                                    : without_secrets(entry.name, text);
  };
  if (auto* const* text = std::get_if<std::string*>(&entry.value)) hide(**text);
  if (auto* const* list = std::get_if<std::vector<std::string>*>(&entry.value))
    std::ranges::for_each(**list, hide);
}

}  // namespace

std::string flag_of(std::string_view name) {
  std::string output = "--" + std::string(name);
  std::replace(output.begin(), output.end(), '_', '-');
  return output;
}

std::string toml_text(const option_value& value) {
  if (const auto* flag = std::get_if<bool*>(&value)) return **flag ? "true" : "false";
  if (const auto* text = std::get_if<std::string*>(&value)) return in_quotes(**text);
  if (const auto number = number_in(value)) return std::to_string(*number);
  std::string output;
  for (const auto& item : **std::get_if<std::vector<std::string>*>(&value)) {
    output += (output.empty() ? "" : ", ") + in_quotes(item);
  }
  return "[" + output + "]";
}

checked<std::vector<given_value>> read_file(std::string_view text, std::string_view file_name) {
  const auto plain = plain_text(text, file_name);
  if (!plain) return problem{fmt::format("{}: {}", file_name, plain.error())};
  toml::table table;
  try {
    table = toml::parse(*plain, file_name);
  } catch (const toml::parse_error& error) {
    return problem{
        fmt::format("{}:{}: {}", file_name, error.source().begin.line, error.description())};
  }
  std::vector<given_value> values;
  for (const auto& [key, node] : table) {
    const auto place = fmt::format("{}:{}", file_name, key.source().begin.line);
    if (is_removed(key.str())) {
      values.push_back({std::string(key.str()), {}, place});
      continue;
    }
    const auto* definition = find(known_options(), key.str());
    if (definition == nullptr) return unknown_key(place, key.str());
    auto texts = texts_of(node, definition->value);
    if ((key == "cookie" || takes_unit(*definition)) && node.is_string())
      texts.emplace(1, node.as_string()->get());
    if (definition->allowed.is_text_or_list && node.is_string()) {
      std::erase(texts.emplace(1, node.as_string()->get()), "");
    }
    if (key != definition->name && table.contains(definition->name)) {
      return problem{fmt::format("{}: {} is another name of {}, give one", place, key.str(),
                                 definition->name)};
    }
    if (!texts) {
      const auto type = type_of(definition->value);
      const auto allowed = allowed_text(*definition);
      return problem{fmt::format("{}: {}: must be {}{}", place, key.str(), type,
                                 allowed == type ? "" : ": " + allowed)};
    }
    values.push_back({definition->name, std::move(*texts), place});
  }
  return values;
}

std::vector<given_value> read_environment(lookup find) {
  std::vector<given_value> values;
  for (const auto& entry : known_options()) {
    auto variable = variable_of(entry.name);
    if (!alias_of(entry.name).empty() && !find(variable))
      variable = variable_of(alias_of(entry.name));
    const auto text = find(variable);
    if (!text) continue;
    values.push_back({entry.name, texts_in(*text, entry), variable});
  }
  for (const std::string_view name : removed_options) {
    for (const std::string_view key : {name, alias_of(name)}) {
      if (!key.empty() && find(variable_of(key)))
        values.push_back({std::string(key), {}, variable_of(key)});
    }
  }
  return values;
}

std::optional<problem> effective_settings::apply(const std::vector<given_value>& values) {
  const auto expanded = with_cookie_name(values);
  auto next = values_;
  const auto options = all_options(next);
  for (const auto& entry : expanded) {
    if (is_removed(entry.key)) continue;
    const auto* definition = find(options, entry.key);
    if (definition == nullptr) return unknown_key(entry.place, entry.key);
    if (auto error = assign(*definition, entry)) return error;
  }
  for (const auto& entry : expanded) {
    if (is_removed(entry.key)) {
      removed_names_.push_back(fmt::format("{} ({})", entry.key, entry.place));
    } else {
      places_[entry.key] = entry.place;
    }
  }
  values_ = std::move(next);
  set_defaults_of_app();
  return std::nullopt;
}

// Backend mode admits clients by their tokens, so it may be public. It confirms each join, so the
// filter loses none of its events.
void effective_settings::set_defaults_of_app() {
  const bool is_backend = values_.app == "backend";
  if (!is_given("host")) values_.host = is_backend ? all_addresses : settings().host;
  if (!is_given("cluster_filter_by_room")) values_.server.cluster.filter_by_room = is_backend;
}

std::optional<problem> effective_settings::check() const {
  if (values_.tls_cert.empty() != values_.tls_key.empty()) {
    return problem{"tls_cert and tls_key: must be given both or not at all"};
  }
  if (!values_.admin_ui.password.empty() && !values_.admin_ui_password_file.empty())
    return problem{"admin_ui_password and admin_ui_password_file: give only one"};
  if (!values_.store.empty() && !values_.store_file.empty())
    return problem{"store and store_file: give only one"};
  if (values_.store_file.contains("://"))
    return problem{"store_file: must be a file; give a URL as store"};
  // `host` and `port` may stand beside `listen` if they have their defaults, because --print-config
  // prints all three options, and its output must be a valid file.
  const settings defaults;
  const bool has_host =
      values_.host != all_addresses && (values_.app == "backend" || values_.host != defaults.host);
  if (!values_.listen.empty() && (has_host || values_.port != defaults.port)) {
    const auto* ignored = has_host ? "host" : "port";
    return problem{fmt::format("{} ({}) and listen ({}): listen replaces host and port, give one",
                               ignored, places_.at(ignored), places_.at("listen"))};
  }
  if (auto error = detail::contradiction_in(values_.server.cluster)) {
    // The server calls the group's options `cluster.listen`, the program `cluster_listen`.
    return problem{std::regex_replace(*error, std::regex(R"(\bcluster\.)"), "cluster_")};
  }
  if (auto error = gossamer::contradiction_in(values_.server)) return problem{std::move(*error)};
  auto copy = values_;
  if (auto error = error_in(all_options(copy))) return problem{std::move(*error)};
  return check_app();
}

std::string_view effective_settings::place_of(std::string_view name) const {
  const auto found = places_.find(name);
  return found == places_.end() ? std::string_view() : found->second;
}

std::string effective_settings::removal_notice() const {
  if (removed_names_.empty()) return {};
  return fmt::format("these options have been removed, and have no effect: {}",
                     fmt::join(removed_names_, ", "));
}

std::string effective_settings::print() const {
  std::string output;
  auto copy = values_;
  for (const auto& entry : all_options(copy)) {
    const auto place = places_.find(entry.name);
    hide_secrets(entry);
    std::string value = toml_text(entry.value);
    if (entry.allowed.is_text_or_list) {
      const auto& texts = *std::get<std::vector<std::string>*>(entry.value);
      if (texts.size() <= 1) value = in_quotes(texts.empty() ? "" : texts.front());
    }
    output += fmt::format("{:<60} # {}\n", fmt::format("{} = {}", entry.name, value),
                          place == places_.end() ? "default" : place->second);
  }
  return output;
}

}  // namespace gossamer::config
