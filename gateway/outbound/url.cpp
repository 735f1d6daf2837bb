#include "gateway/outbound/url.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <curl/curl.h>
#include <fmt/format.h>
#include <memory>

namespace gossamer::outbound {
namespace {

std::string part_of(CURLU* url, CURLUPart part) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, 0) != CURLUE_OK) return {};
  const std::unique_ptr<char, void (*)(void*)> owner(text, &curl_free);
  return text;
}

bool is_loopback(const std::string& host) {
  in_addr number{};
  const bool is_ipv4 = inet_pton(AF_INET, host.c_str(), &number) == 1;
  return host == "localhost" || host == "[::1]" || (is_ipv4 && host.starts_with("127."));
}

}  // namespace

std::expected<url_parts, std::string_view> split_url(const std::string& text) {
  // libcurl would take the first segment of the path for the missing host.
  if (std::string_view(text).substr(std::min(text.find(':'), text.size())).starts_with(":///"))
    return std::unexpected("it has no valid host");
  const std::unique_ptr<CURLU, void (*)(CURLU*)> url(curl_url(), &curl_url_cleanup);
  switch (curl_url_set(url.get(), CURLUPART_URL, text.c_str(),
                       CURLU_NON_SUPPORT_SCHEME | CURLU_PATH_AS_IS)) {
    case CURLUE_OK: break;
    case CURLUE_BAD_PORT_NUMBER: return std::unexpected("a port is a number from 1 to 65535");
    case CURLUE_BAD_IPV6: return std::unexpected("only a whole IPv6 address stands in [ and ]");
    default: return std::unexpected("it has no valid host");
  }
  const auto part = [&url](CURLUPart name) { return part_of(url.get(), name); };
  return url_parts{.scheme = part(CURLUPART_SCHEME),
                   .has_login = !(part(CURLUPART_USER) + part(CURLUPART_PASSWORD)).empty(),
                   .host = part(CURLUPART_HOST),
                   .zone = part(CURLUPART_ZONEID),
                   .port = part(CURLUPART_PORT),
                   .path = part(CURLUPART_PATH),
                   .query = part(CURLUPART_QUERY)};
}

bool is_url(std::string_view text) {
  const std::string begin = lower_case(text.substr(0, 8));
  return begin.starts_with("http://") || begin == "https://";
}

std::optional<std::string> fault_of_url(std::string_view name, const std::string& text,
                                        bool needs_tls) {
  const auto url = split_url(text);
  if (!is_url(text) || !url)
    return fmt::format("{}: must be a URL as https://example.org/path", name);
  if (url->has_login) return fmt::format("{}: must have no user and no password", name);
  if (needs_tls && url->scheme != "https" && !is_loopback(lower_case(url->host))) {
    return fmt::format("{}: must be https, except on a loopback address", name);
  }
  return std::nullopt;
}

std::string url_for_log(const std::string& text) {
  constexpr std::size_t bytes_max = 256;
  auto url = split_url(text);
  if (!url) return "an invalid URL";
  if (!url->zone.empty()) url->host.insert(url->host.size() - 1, "%25" + url->zone);
  if (!url->port.empty()) url->host += ":" + url->port;
  if (url->path.size() > 1) url->path = url->path.ends_with('/') ? "/(secret)/" : "/(secret)";
  std::string printable = (url->scheme + "://" + url->host + url->path).substr(0, bytes_max);
  std::ranges::replace_if(printable, [](char c) { return c <= ' ' || c > '~'; }, '?');
  return printable;
}

}  // namespace gossamer::outbound
