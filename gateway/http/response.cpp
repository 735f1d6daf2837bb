// Encodes HTTP answers. A body that is shared or read in pieces stays apart from the head, so that
// it is not copied.
#include "gossamer/http/response.hpp"

#include <cstdio>
#include <ctime>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <utility>

namespace gossamer::http {
namespace {

constexpr std::pair<unsigned, std::string_view> reasons[] = {
    {101, "Switching Protocols"},
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {301, "Moved Permanently"},
    {302, "Found"},
    {303, "See Other"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {402, "Payment Required"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {412, "Precondition Failed"},
    {413, "Payload Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {416, "Range Not Satisfiable"},
    {417, "Expectation Failed"},
    {422, "Unprocessable Content"},
    {426, "Upgrade Required"},
    {428, "Precondition Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
};

// Answers with these statuses have no content (RFC 9110, 6.4.1).
bool has_no_body(unsigned status) {
  return status < 200 || status == 204 || status == 304;
}

std::string head_of(const response& answer, const head_context& context) {
  std::string head;
  head.reserve(160 + answer.headers.text().size());
  const auto add_line = [&](auto... parts) {
    ((head += std::string_view(parts)), ...);
    head += "\r\n";
  };
  add_line("HTTP/1.1 ", fmt::format_int(answer.status).c_str(), " ", reason_phrase(answer.status));
  head += answer.headers.text();
  if (!has_no_body(answer.status) && !answer.headers.has("Content-Length")) {
    add_line("Content-Length: ", fmt::format_int(answer.body_bytes()).c_str());
  }
  if (!context.date.empty()) add_line("Date: ", context.date);
  add_line(context.close ? "Connection: close" : "Connection: keep-alive");
  if (!context.close && context.keep_alive_s != 0) {
    add_line("Keep-Alive: timeout=", fmt::format_int(context.keep_alive_s).c_str());
  }
  head += "\r\n";
  return head;
}

}  // namespace

std::string_view reason_phrase(unsigned status) {
  for (const auto& [code, reason] : reasons) {
    if (code == status) return reason;
  }
  return "Unknown";
}

response plain_response(unsigned status, std::string body) {
  response answer;
  answer.status = status;
  answer.headers.add("Content-Type", "text/plain; charset=utf-8");
  answer.body = body.empty() ? std::string(reason_phrase(status)) : std::move(body);
  return answer;
}

encoded_response encode(const response& answer, const head_context& context) {
  const std::string head = head_of(answer, context);
  if (context.to_head || has_no_body(answer.status)) {
    return {shared_frame::make(frame_kind::raw, {head}), {}};
  }
  if (answer.source != nullptr) {
    return {shared_frame::make(frame_kind::raw, {head}),
            {},
            answer.body_bytes() == 0 ? nullptr : answer.source};
  }
  if (answer.shared) {
    const bool is_raw = answer.shared.kind() == frame_kind::raw;
    if (is_raw) return {shared_frame::make(frame_kind::raw, {head}), answer.shared};
    return {shared_frame::make(frame_kind::raw, {head, answer.shared.payload()}), {}};
  }
  return {shared_frame::make(frame_kind::raw, {head, answer.body}), {}};
}

std::string http_date(std::int64_t seconds_since_epoch) {
  const auto time = static_cast<std::time_t>(seconds_since_epoch);
  std::tm parts{};
  if (::gmtime_r(&time, &parts) == nullptr) return {};
  return fmt::format("{:%a, %d %b %Y %T} GMT", parts);  // fmt ignores the global locale.
}

}  // namespace gossamer::http
