// Parses a PostgreSQL URL, so that one written for another driver, such as Prisma or JDBC, works
// with libpq. Its errors never show a password.
#include "gateway/store/postgresql_url.hpp"

#include "runtime/base/form.hpp"
#include "runtime/store/database.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::storage {
namespace {

constexpr std::size_t no_place = std::string_view::npos;
constexpr std::string_view escaping_advice =
    "in a name or password, write @ as %40, / as %2F, & as %26 and % as %25";

// These parameters are ignored. They configure the pools and caches of other drivers, and none
// chooses the data or the security.
constexpr auto foreign_parameters = std::to_array<std::string_view>(
    {"connection_limit", "pool_timeout", "socket_timeout", "pgbouncer", "statement_cache_size",
     "max_connection_lifetime", "max_idle_connection_lifetime", "supa", "workaround",
     "uselibpqcompat", "pool", "encoding", "prepared_statements", "serverVersion", "charset",
     "pool_max_conns", "pool_min_conns", "prepareThreshold"});

[[noreturn]] void refuse_url(const std::string& cause) {
  throw error(fault::unusable, "its URL " + cause);
}

std::string decoded_part(std::string_view part, std::string_view label) {
  const auto decoded = percent_decoded(part);
  if (!decoded || decoded->find('\0') != no_place)
    refuse_url(fmt::format("has a malformed escape in {}; {}", label, escaping_advice));
  return *decoded;
}

/// Translates, ignores or refuses a parameter of another driver. Returns false for an unknown name.
bool translate_parameter(const std::string& name, const std::string& value, postgresql_url& url) {
  if (name == "schema" || name == "currentSchema") {
    if (value != "public" && value != "gossamer")
      refuse_url(
          fmt::format("has the parameter {}, but the store is always in the schema gossamer; "
                      "remove the parameter, and give each cluster its own database",
                      name));
  } else if (name == "ssl" || name == "requiressl") {
    const bool requires_tls = value == "true" || value == "1" || value == "require";
    if (!requires_tls && value != "false" && value != "0")
      refuse_url(fmt::format("has an unknown value for {}; use sslmode", name));
    if (requires_tls) url.parameters.try_emplace("sslmode", "require");
  } else if (name == "sslaccept") {
    if (value != "strict" && value != "accept_invalid_certs")
      refuse_url("has an unknown value for sslaccept; use sslmode");
    if (value == "strict") url.parameters[name] = value;
  } else if (name == "sslidentity") {
    refuse_url("has the parameter sslidentity; give PEM files as sslcert and sslkey");
  } else {
    return std::ranges::contains(foreign_parameters, name);
  }
  return true;
}

void read_parameters(std::string_view query, std::span<const std::string> known_names,
                     postgresql_url& url) {
  while (!query.empty()) {
    // A password with a raw `&` or `/` looks like further parameters, so errors do not name those.
    const bool may_be_secret = url.parameters.contains("password") ||
                               url.parameters.contains("sslpassword") ||
                               query.find('@') != no_place;
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), pair.size() + 1));
    if (pair.empty()) continue;
    const std::size_t equals = pair.find('=');
    if (equals == no_place)
      refuse_url(fmt::format("has a parameter without a value; {}", escaping_advice));
    const std::string name = decoded_part(pair.substr(0, equals), "the name of a parameter");
    const bool is_known = std::ranges::contains(known_names, name);
    const std::string value =
        decoded_part(pair.substr(equals + 1), is_known ? name : "a parameter");
    if (is_known) {
      url.parameters[name] = name == "sslmode" && value == "no-verify" ? "require" : value;
    } else if (!translate_parameter(name, value, url)) {
      refuse_url(
          may_be_secret
              ? fmt::format("has an unknown parameter after its password; {}", escaping_advice)
              : fmt::format("has the parameter {}, which this libpq does not know", name));
    }
  }
}

// Turns Prisma's sslaccept=strict and sslrootcert=system into libpq's full verification.
void settle_verification(std::map<std::string, std::string>& parameters) {
  if (parameters.erase("sslaccept") != 0) {
    if (std::exchange(parameters["sslmode"], "verify-full") == "disable")
      refuse_url("has both sslaccept=strict and sslmode=disable");
    // For Prisma, sslcert is the server's authority.
    if (parameters.contains("sslcert") && !parameters.contains("sslkey"))
      parameters.try_emplace("sslrootcert", parameters.extract("sslcert").mapped());
    parameters.try_emplace("sslrootcert", "system");
  }
  // Anybody can get a certificate from a public authority, so the host's name must be verified too.
  const auto authorities = parameters.find("sslrootcert");
  if (authorities != parameters.end() && authorities->second == "system" &&
      parameters.try_emplace("sslmode", "verify-full").first->second != "verify-full")
    refuse_url("has sslrootcert=system, which needs sslmode=verify-full");
}

}  // namespace

bool is_postgresql_url(std::string_view text) {
  if (text.starts_with("jdbc:")) text.remove_prefix(5);
  const std::string_view scheme = text.substr(0, text.find_first_of(":+"));
  return (scheme == "postgresql" || scheme == "postgres") && text.find("://") != no_place &&
         text.find("://") == text.find(':');
}

postgresql_url read_postgresql_url(std::string_view text,
                                   std::span<const std::string> known_names) {
  if (!is_postgresql_url(text) || text.find_first_of(std::string_view("\0\r\n", 3)) != no_place)
    refuse_url("must be one line that begins with postgresql://");
  text.remove_prefix(text.find("://") + 3);
  postgresql_url url{"postgresql://"};
  // A password may have a raw `?`, and a parameter a raw `@`.
  std::size_t authority_end = text.find('/');
  for (const std::string& name : known_names) {
    const std::size_t parameter =
        std::min(text.find("?" + name + "="), text.find("&" + name + "="));
    if (parameter != no_place) authority_end = std::min(authority_end, text.rfind('?', parameter));
  }
  if (const std::size_t end = text.substr(0, authority_end).rfind('@'); end != no_place) {
    (void)decoded_part(text.substr(0, end), "the user or the password");
    for (const char letter : text.substr(0, end))
      url.base += letter == '@' ? "%40" : std::string(1, letter);
    url.base += '@';
    text.remove_prefix(end + 1);
  }
  const std::string_view location = text.substr(0, text.find('?'));
  // The password has a raw `/`. libpq would take a part of it for the host, and show that in
  // errors.
  if (location.find('@') != no_place)
    refuse_url(fmt::format("has an @ after a /; {}", escaping_advice));
  (void)decoded_part(location, "the host or the database");
  url.base += location;
  read_parameters(text.substr(std::min(text.size(), location.size() + 1)), known_names, url);
  settle_verification(url.parameters);
  return url;
}

}  // namespace gossamer::storage
