// Sends the load generator's HTTP requests, and parses the responses with Boost.Beast.
#include "gateway/program/bench/http_channel.hpp"
#include "runtime/base/release_memory.hpp"

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::bench {

namespace beast = boost::beast;

struct http_channel::parser : beast::http::response_parser<beast::http::string_body> {
  explicit parser(std::string_view request) {
    header_limit(1U << 16U);
    body_limit(connection::unread_bytes_max);
    eager(true);
    skip(request.starts_with("HEAD "));
  }
};

std::string request_head(std::string_view method, std::string_view resource,
                         const target& destination, const std::vector<std::string>& headers) {
  auto head = fmt::format("{} {} HTTP/1.1\r\n", method, resource);
  const auto is_host = [](const auto& header) {
    return beast::iequals(header.substr(0, 5), "Host:");
  };
  if (std::ranges::none_of(headers, is_host))
    head.append("Host: ").append(destination.authority) += "\r\n";
  for (const auto& header : headers) head.append(header) += "\r\n";
  return head;
}

http_channel::http_channel(event_loop& loop, tally& counts, handlers callbacks)
    : connection_(loop, counts, *this), handlers_(std::move(callbacks)) {}

http_channel::~http_channel() = default;

void http_channel::send(const target& destination, const socket_address* source,
                        std::string request) {
  may_repeat_ = connection_.is_open();
  if (!may_repeat_) {
    destination_ = &destination;
    source_ = source;
    connection_.open(destination, source);
  }
  request_ = std::move(request);
  parser_ = std::make_unique<parser>(request_);
  connection_.output() += request_;
}

void http_channel::close() {
  connection_.close();
  parser_.reset();
  release_memory(request_);
}

void http_channel::on_data(std::string_view& data) {
  may_repeat_ = false;
  while (!data.empty()) {
    // A server may respond without a request, as with a 408 before it closes the connection.
    if (!parser_) return close();
    beast::error_code error;
    data.remove_prefix(parser_->put(boost::asio::const_buffer(data.data(), data.size()), error));
    if (error == beast::http::error::need_more) return;
    if (error)
      return fail(fmt::format("{} answers no HTTP: {}", destination_->authority, error.message()));
    if (!parser_->is_done()) continue;
    if (parser_->get().result_int() >= 200) {
      if (!data.empty()) connection_.close();
      return finish();
    }
    parser_ = std::make_unique<parser>(request_);
  }
}

void http_channel::on_closed(std::string_view error) {
  if (!parser_) return;
  if (may_repeat_) return send(*destination_, source_, std::move(request_));
  if (error.empty() && parser_->is_header_done() && parser_->need_eof()) return finish();
  if (!error.empty()) return fail(error);
  fail(destination_->authority + " has closed the connection without an answer");
}

void http_channel::finish() {
  if (!parser_->keep_alive()) connection_.close();
  auto& message = parser_->get();
  http_response response{message.result_int(), std::move(message.body()), {}};
  for (auto [cookie, end] = message.equal_range(beast::http::field::set_cookie); cookie != end;
       ++cookie) {
    response.cookies.emplace_back(cookie->value().substr(0, cookie->value().find(';')));
  }
  parser_.reset();
  handlers_.on_response(response);
}

void http_channel::fail(std::string_view error) {
  close();
  handlers_.on_failed(error);
}

}  // namespace gossamer::bench
