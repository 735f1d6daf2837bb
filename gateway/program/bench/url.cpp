// Parses the URLs that `gossamer bench` is given. Errors leave out the query and any password,
// which may be secret.
#include "gateway/program/bench/url.hpp"

#include "gateway/outbound/url.hpp"
#include "gossamer/ascii.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::bench {

std::string url::authority() const {
  const auto name = !host.contains(':') ? host : "[" + host + "]";
  return port == (is_secure ? 443 : 80) ? name : fmt::format("{}:{}", name, port);
}

std::string url::text() const {
  return fmt::format("{}://{}{}", is_secure ? "https" : "http", authority(), path);
}

url read_url(std::string_view text) {
  constexpr const char* login_refusal = "give a user and a password by --header, not in the URL";
  text = text.substr(0, text.find('#'));
  const auto refuse = [shown = text.substr(0, text.find('?'))](std::string_view problem) {
    return std::invalid_argument(shown.contains('@') ? login_refusal
                                                     : fmt::format("{}: {}", shown, problem));
  };
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c < 127; }))
    throw refuse("a URL has no spaces, and only ASCII: encode others with %");
  const std::string start = lower_case(text.substr(0, text.find("//")));
  const bool is_secure = start == "https:" || start == "wss:";
  if (!is_secure && start != "http:" && start != "ws:")
    throw refuse("a URL begins with http:// or https://");
  const auto parts = outbound::split_url(std::string(text));
  if (!parts) throw refuse(parts.error());
  if (parts->has_login) throw std::invalid_argument(login_refusal);
  const int default_port = is_secure ? 443 : 80;
  const int port = parts->port.empty() ? default_port : std::stoi(parts->port);
  if (port == 0) throw refuse("a port is a number from 1 to 65535");
  std::string host = parts->host;
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  if (!parts->zone.empty()) host += '%' + parts->zone;
  return {is_secure, host, static_cast<std::uint16_t>(port), parts->path, parts->query};
}

}  // namespace gossamer::bench
