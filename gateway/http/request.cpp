// Converts the names of HTTP methods, and splits a request's target into path and query.
#include "gossamer/http/request.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::http {
namespace {

constexpr std::pair<method, std::string_view> method_names[] = {
    {method::get, "GET"},         {method::head, "HEAD"},   {method::post, "POST"},
    {method::put, "PUT"},         {method::patch, "PATCH"}, {method::delete_, "DELETE"},
    {method::options, "OPTIONS"},
};

// Turns `http://host/path` into `/path`. The absolute form is meant for proxies, but a server must
// accept it too.
std::string_view origin_form(std::string_view target) {
  if (target.starts_with('/') || target == "*") return target;
  const auto scheme = target.find("://");
  if (scheme == std::string_view::npos) return target;
  const auto path = target.find_first_of("/?", scheme + 3);
  return path == std::string_view::npos ? std::string_view("/") : target.substr(path);
}

}  // namespace

std::string_view text(method value) {
  for (const auto& [verb, verb_name] : method_names) {
    if (verb == value) return verb_name;
  }
  return "OTHER";
}

method method_from(std::string_view name) {
  for (const auto& [verb, verb_name] : method_names) {
    if (verb_name == name) return verb;
  }
  return method::other;
}

std::string_view request::path() const {
  const auto form = origin_form(target);
  const auto end = std::min(form.find('?'), form.find('#'));
  return end == 0 ? std::string_view("/") : form.substr(0, end);
}

std::string_view request::query() const {
  const auto form = origin_form(target);
  const auto mark = form.find('?');
  if (mark == std::string_view::npos) return {};
  const auto query = form.substr(mark + 1);
  return query.substr(0, query.find('#'));
}

bool request::is_upgrade() const {
  return headers.has("Upgrade") && headers.has_token("Connection", "upgrade");
}

bool request::is_websocket_upgrade() const {
  return method == http::method::get && is_upgrade() && headers.has_token("Upgrade", "websocket");
}

}  // namespace gossamer::http
