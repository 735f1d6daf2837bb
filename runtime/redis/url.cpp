// Parses Redis URLs in the spellings of many client libraries, so that an existing URL works
// unchanged.
#include "runtime/redis/url.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/form.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>
#include <initializer_list>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr std::uint16_t sentinel_port = 26379;
constexpr auto nowhere = std::string_view::npos;

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), text) != words.end();
}

bool is_number(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), is_digit);
}

/// Removes the text up to the first separator, and the separator. Returns that text.
std::string_view take_until(std::string_view& text, char separator) {
  const auto first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

std::optional<endpoint> read_endpoint(std::string_view text, std::uint16_t default_port) {
  endpoint parsed{{}, default_port};
  const auto bracket = text.starts_with('[') ? text.find(']') : 0;
  if (bracket == nowhere) return std::nullopt;
  const auto colon = text.find(':', bracket);
  auto host = text.substr(0, colon);
  if (bracket != 0) host = host.substr(1, host.size() - 2);
  parsed.host = std::string(host);
  const auto is_blank = [](unsigned char c) { return c <= ' '; };
  if (host.empty() || std::any_of(host.begin(), host.end(), is_blank)) return std::nullopt;
  if (colon == nowhere) return parsed;
  const auto* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data() + colon + 1, end, parsed.port);
  if (error != std::errc() || stopped != end || parsed.port == 0) return std::nullopt;
  return parsed;
}

struct scheme {
  bool tls = false;
  bool is_path = false;
  bool asks_sentinels = false;
};

std::optional<scheme> read_scheme(std::string_view text) {
  std::string name = lower_case(text);
  std::replace(name.begin(), name.end(), '-', '+');
  if (name == "unix") return scheme{.is_path = true};
  std::string_view rest = name;
  const auto product = take_until(rest, '+');
  scheme parsed{is_one_of(product, {"rediss", "valkeys", "tls"}) || is_one_of(rest, {"tls", "ssl"}),
                is_one_of(rest, {"unix", "socket"}), rest == "sentinel"};
  const bool is_known =
      is_one_of(product, {"redis", "rediss", "valkey", "valkeys", "tcp", "tls"}) &&
      is_one_of(rest, {"", "tls", "ssl", "unix", "socket", "sentinel"});
  return is_known && !(parsed.tls && parsed.is_path) ? std::optional(parsed) : std::nullopt;
}

/// Parses `user:password`. A text without a colon is a password, as for redis-cli.
bool read_login(std::string_view text, credentials& login) {
  const auto user = percent_decoded(text.find(':') == nowhere ? "" : take_until(text, ':'));
  const auto password = percent_decoded(text);
  if (user && password) login = {*user, *password};
  return user && password;
}

std::string* text_parameter(std::string_view name, url& location) {
  if (is_one_of(name, {"username", "user"})) return &location.login.user;
  if (is_one_of(name, {"password", "pass"})) return &location.login.password;
  if (name == "sentinelusername") return &location.sentinel_login.user;
  if (name == "sentinelpassword") return &location.sentinel_login.password;
  if (name == "sslcacerts") return &location.files.authorities;
  if (name == "sslcertfile") return &location.files.certificate;
  if (name == "sslkeyfile") return &location.files.key;
  if (name == "servername") return &location.server_name;
  return nullptr;
}

/// Applies one parameter of the query. Its name is compared without case and underscores. Returns
/// false if the parameter is not honoured, and should be reported as ignored.
bool apply_parameter(std::string_view as_written, const std::string& value, url& location) {
  auto name = lower_case(as_written);
  std::erase(name, '_');
  const auto word = lower_case(value);
  if (auto* const text = text_parameter(name, location)) {
    *text = value;
    return true;
  }
  if (name == "family" && is_one_of(word, {"0", "4", "6"})) {
    location.family = word[0] - '0';
    return true;
  }
  if (is_one_of(name, {"tls", "ssl"})) {
    if (is_one_of(word, {"false", "0"})) return !location.tls;
    if (!is_one_of(word, {"true", "1", ""})) return false;
    location.tls = true;
    return true;
  }
  if (name == "sslcertreqs") return is_one_of(word, {"required", "cert_required"});
  return is_one_of(name, {"db", "database"}) || (name == "protocol" && word == "2");
}

void read_query(std::string_view query, url& location) {
  const auto before = location.login;
  while (!query.empty()) {
    auto written = take_until(query, '&');
    const auto name = take_until(written, '=');
    const auto value = percent_decoded(written);
    if (!name.empty() && !(value && apply_parameter(name, *value, location))) {
      location.ignored.emplace_back(name);
    }
  }
  // In `redis://me@host?password=x`, the word `me` was read as the password, but is the user.
  if (location.login.user.empty() && location.login.password != before.password)
    location.login.user = before.password;
}

/// Returns the primary's name from the path of a sentinel URL: `name`, `name/0`, `0/name` or
/// `0#name`. The number is that of a database.
std::optional<std::string> master_in(std::string_view path) {
  if (const auto mark = path.find('#'); mark != nowhere) {
    if (mark == 0 || is_number(path.substr(0, mark))) path.remove_prefix(mark + 1);
  } else {
    if (path.ends_with('/')) path.remove_suffix(1);
    const auto first = path.find('/');
    const auto last = path.rfind('/');
    if (last != nowhere && is_number(path.substr(last + 1))) {
      path = path.substr(0, last);
    } else if (first != nowhere && is_number(path.substr(0, first))) {
      path.remove_prefix(first + 1);
    }
  }
  return path.empty() ? std::nullopt : std::optional(std::string(path));
}

/// Parses the part between the scheme and the query: login, hosts and path.
std::optional<url> read_place(const scheme& form, std::string_view rest) {
  url parsed{.tls = form.tls};
  const auto at_sign = !form.is_path ? rest.rfind('@') : rest[0] == '/' ? nowhere : rest.find("@/");
  if (at_sign != nowhere) {
    if (!read_login(rest.substr(0, at_sign), parsed.login)) return std::nullopt;
    rest.remove_prefix(at_sign + 1);
  }
  if (form.is_path) {
    if (!rest.starts_with('/') || rest.size() < 2) return std::nullopt;
    parsed.endpoints = {{std::string(rest), 0, /*is_path=*/true}};
    return parsed;
  }
  auto hosts = rest.substr(0, rest.find_first_of("/#"));
  rest.remove_prefix(hosts.size());
  while (!hosts.empty()) {
    const auto server =
        read_endpoint(take_until(hosts, ','), form.asks_sentinels ? sentinel_port : 6379);
    if (!server) return std::nullopt;
    parsed.endpoints.push_back(*server);
  }
  if (!form.asks_sentinels)
    return parsed.endpoints.size() == 1 ? std::optional(parsed) : std::nullopt;
  const auto master = master_in(rest.substr(rest.starts_with('/') ? 1 : 0));
  if (!master || parsed.endpoints.empty()) return std::nullopt;
  parsed.master = *master;
  return parsed;
}

/// Returns the position of the `?` that begins the query. That is not always the first: a password
/// that is not percent-encoded may contain `?`, and a parameter may contain `@`.
std::size_t query_begin(const scheme& form, std::string_view rest) {
  const auto first = rest.find('?');
  const auto at_sign = rest.rfind('@');
  if (first == nowhere || at_sign == nowhere || at_sign < first) return first;
  const bool is_query =
      first != 0 && rest.find('=', first) < at_sign && read_place(form, rest.substr(0, first));
  return is_query ? first : rest.find('?', at_sign);
}

}  // namespace

std::string endpoint::text() const {
  if (is_path) return host;
  return (host.find(':') == nowhere ? host : "[" + host + "]") + ":" + std::to_string(port);
}

bool endpoint::is_name() const {
  in6_addr ignored{};
  return !is_path && ::inet_pton(AF_INET, host.c_str(), &ignored) != 1 &&
         ::inet_pton(AF_INET6, host.c_str(), &ignored) != 1;
}

std::optional<url> read_url(std::string_view text) {
  text = stripped(text);
  const auto colon = text.find("://");
  const auto form = colon == nowhere ? std::nullopt : read_scheme(text.substr(0, colon));
  if (!form) return std::nullopt;
  const auto rest = text.substr(colon + 3);
  const auto query = query_begin(*form, rest);
  if (rest.empty() || query == 0) return std::nullopt;
  auto parsed = read_place(*form, rest.substr(0, query));
  if (parsed && query != nowhere) read_query(rest.substr(query + 1), *parsed);
  if (parsed && parsed->tls && form->is_path) return std::nullopt;
  return parsed;
}

}  // namespace gossamer::redis
