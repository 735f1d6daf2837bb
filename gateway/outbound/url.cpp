#include "gateway/outbound/url.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <curl/curl.h>
#include <fmt/format.h>
#include <memory>

namespace gossamer::outbound {
namespace {

using url_ptr = std::unique_ptr<CURLU, void (*)(CURLU*)>;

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

bool is_url(std::string_view text) {
  const std::string begin = lower_case(text.substr(0, 8));
  return begin.starts_with("http://") || begin == "https://";
}

std::optional<std::string> fault_of_url(std::string_view name, const std::string& text,
                                        bool needs_tls) {
  const url_ptr url(curl_url(), &curl_url_cleanup);
  if (!is_url(text) || curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) {
    return fmt::format("{}: must be a URL as https://example.org/path", name);
  }
  if (!(part_of(url.get(), CURLUPART_USER) + part_of(url.get(), CURLUPART_PASSWORD)).empty()) {
    return fmt::format("{}: must have no user and no password", name);
  }
  if (needs_tls && part_of(url.get(), CURLUPART_SCHEME) != "https" &&
      !is_loopback(lower_case(part_of(url.get(), CURLUPART_HOST)))) {
    return fmt::format("{}: must be https, except on a loopback address", name);
  }
  return std::nullopt;
}

std::string url_for_log(const std::string& text) {
  constexpr std::size_t bytes_max = 256;
  const url_ptr url(curl_url(), &curl_url_cleanup);
  if (curl_url_set(url.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) return "an invalid URL";
  for (const auto part : {CURLUPART_USER, CURLUPART_PASSWORD, CURLUPART_QUERY, CURLUPART_FRAGMENT})
    curl_url_set(url.get(), part, nullptr, 0);
  if (const std::string path = part_of(url.get(), CURLUPART_PATH); path.size() > 1)
    curl_url_set(url.get(), CURLUPART_PATH, path.ends_with('/') ? "/(secret)/" : "/(secret)", 0);
  std::string printable = part_of(url.get(), CURLUPART_URL).substr(0, bytes_max);
  std::ranges::replace_if(
      printable, [](char c) { return c <= ' ' || c > '~'; }, '?');
  return printable;
}

}  // namespace gossamer::outbound
