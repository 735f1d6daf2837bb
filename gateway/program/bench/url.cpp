// Parses the URLs that `gossamer bench` is given. Errors leave out the query and any password,
// which may be secret.
#include "gateway/program/bench/url.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::bench {
namespace {

/// Cuts `text` at the first `mark`, and returns the removed tail, which begins with the mark.
std::string_view cut_tail(std::string_view& text, char mark) {
  const auto position = std::min(text.find(mark), text.size());
  const auto tail = text.substr(position);
  text = text.substr(0, position);
  return tail;
}

/// Reads the host and the port into `location`. Returns the problem, or else an empty text.
std::string_view read_authority(std::string_view text, url& location) {
  std::string_view port;
  if (text.starts_with('[')) {
    port = cut_tail(text, ']');
    if (port.empty()) return "an IPv6 address ends with ]";
    port.remove_prefix(1);
    text.remove_prefix(1);
  } else {
    port = cut_tail(text, ':');
  }
  if (text.empty() || text.find_first_of("[]") != std::string_view::npos) return "it has no host";
  location.host = text;
  location.port = location.is_secure ? 443 : 80;
  if (port.empty()) return {};
  const char* const end = port.data() + port.size();
  const auto conversion = std::from_chars(port.data() + 1, end, location.port);
  const bool is_good =
      port[0] == ':' && conversion.ec == std::errc() && conversion.ptr == end && location.port != 0;
  return is_good ? "" : "a port is a number from 1 to 65535";
}

}  // namespace

std::string url::authority() const {
  const auto name = !host.contains(':') ? host : "[" + host + "]";
  return port == (is_secure ? 443 : 80) ? name : fmt::format("{}:{}", name, port);
}

std::string url::text() const {
  return fmt::format("{}://{}{}", is_secure ? "https" : "http", authority(), path);
}

url read_url(std::string_view text) {
  (void)cut_tail(text, '#');
  const bool is_encoded = std::ranges::all_of(text, [](char c) { return c > ' ' && c < 127; });
  const auto query = cut_tail(text, '?');
  const auto refuse = [text](std::string_view problem) {
    return std::invalid_argument(fmt::format("{}: {}", text, problem));
  };
  const auto colon = text.find("://");
  if (text.find('@') < (colon == std::string_view::npos ? colon : text.find('/', colon + 3))) {
    throw std::invalid_argument("give a user and a password by --header, not in the URL");
  }
  if (!is_encoded) throw refuse("a URL has no spaces, and only ASCII: encode others with %");
  std::string scheme(text.substr(0, colon == std::string_view::npos ? 0 : colon));
  for (char& c : scheme) c = static_cast<char>(std::tolower(c));
  url location;
  location.is_secure = scheme == "https" || scheme == "wss";
  if (!location.is_secure && scheme != "http" && scheme != "ws") {
    throw refuse("a URL begins with http:// or https://");
  }
  auto authority = text.substr(colon + 3);
  if (const auto path = cut_tail(authority, '/'); !path.empty()) location.path = path;
  if (!query.empty()) location.query = query.substr(1);
  if (const auto problem = read_authority(authority, location); !problem.empty())
    throw refuse(problem);
  return location;
}

}  // namespace gossamer::bench
