// Parses a complete request head. This is the only file that uses Beast.
#include "gateway/http/request_reader.hpp"
#include "gossamer/ascii.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/optional.hpp>

#include <algorithm>
#include <cstdint>

namespace gossamer::http {
namespace {

namespace beast = boost::beast;
namespace bh = boost::beast::http;

std::string_view view(beast::string_view text) {
  return {text.data(), text.size()};
}

// Stores the request line and the fields. Ignores the body.
class head_parser final : public bh::basic_parser<true> {
 public:
  head_parser(request& output, std::size_t fields_max)
      : output_(output), fields_left_(fields_max) {}
  [[nodiscard]] bool too_many_fields() const { return too_many_; }

 private:
  void on_request_impl(bh::verb, beast::string_view method, beast::string_view target, int version,
                       beast::error_code& error) override {
    error = {};
    output_.method = method_from(view(method));
    output_.target.assign(target.data(), target.size());
    output_.http_1_0 = version < 11;
  }
  void on_field_impl(bh::field, beast::string_view name, beast::string_view value,
                     beast::error_code& error) override {
    error = {};
    if (fields_left_ == 0) {
      too_many_ = true;
      error = bh::error::header_limit;
      return;
    }
    --fields_left_;
    output_.headers.add(view(name), view(value));
  }
  // Only newer versions of Beast have this function, so it cannot say `override`.
  [[maybe_unused]] void on_trailer_field_impl(bh::field, beast::string_view, beast::string_view,
                                              beast::error_code&) {}
  void on_response_impl(int, beast::string_view, int, beast::error_code&) override {}
  void on_header_impl(beast::error_code& error) override { error = {}; }
  void on_body_init_impl(boost::optional<std::uint64_t> const&, beast::error_code& error) override {
    error = {};
  }
  std::size_t on_body_impl(beast::string_view body, beast::error_code& error) override {
    error = {};
    return body.size();
  }
  void on_chunk_header_impl(std::uint64_t, beast::string_view, beast::error_code& error) override {
    error = {};
  }
  std::size_t on_chunk_body_impl(std::uint64_t, beast::string_view body,
                                 beast::error_code& error) override {
    error = {};
    return body.size();
  }
  void on_finish_impl(beast::error_code& error) override { error = {}; }

  request& output_;
  std::size_t fields_left_;
  bool too_many_ = false;
};

// Beast also reports bad_version for a second space before a valid version.
bool has_space_before_version(std::string_view head) {
  return head.substr(0, head.find('\r')).contains("  HTTP/");
}

refusal refusal_of(const beast::error_code& error, std::string_view head) {
  if (error == bh::error::bad_version) {
    return has_space_before_version(head) ? refusal::malformed : refusal::bad_version;
  }
  if (error == bh::error::bad_content_length || error == bh::error::multiple_content_length ||
      error == bh::error::bad_transfer_encoding) {
    return refusal::bad_framing;
  }
  if (error == bh::error::header_limit) return refusal::head_too_large;
  return refusal::malformed;
}

// Refuses a request whose length is ambiguous. Beast accepts a list of equal lengths and ignores
// unknown codings, so a proxy and this server could see different requests.
std::optional<refusal> check_framing(const request& head) {
  const auto length_count = head.headers.count("Content-Length");
  const auto coding_fields = head.headers.count("Transfer-Encoding");
  if (length_count > 1 || (length_count != 0 && coding_fields != 0)) return refusal::bad_framing;
  if (length_count == 1 && head.headers.find("Content-Length")->contains(',')) {
    return refusal::bad_framing;
  }
  if (coding_fields == 0) return std::nullopt;
  if (head.http_1_0 || coding_fields > 1) return refusal::bad_framing;
  if (!equal_ignoring_case(*head.headers.find("Transfer-Encoding"), "chunked")) {
    return refusal::transfer_coding;
  }
  return std::nullopt;
}

std::optional<refusal> check_fields(request& head) {
  const auto host_count = head.headers.count("Host");
  if (host_count > 1 || (host_count == 0 && !head.http_1_0)) return refusal::bad_host;
  const auto expectation = head.headers.find("Expect");
  if (!expectation || head.http_1_0) return std::nullopt;
  if (!equal_ignoring_case(*expectation, "100-continue")) return refusal::bad_expectation;
  head.expects_continue = true;
  return std::nullopt;
}

}  // namespace

std::optional<refusal> parse_head(std::string_view head, std::size_t fields_max, request& output) {
  while (head.starts_with("\r\n")) head.remove_prefix(2);
  head_parser parser(output, fields_max);
  // request_reader has checked the size of the head and will check the body, so Beast must not.
  parser.header_limit(static_cast<std::uint32_t>(head.size() + 1));
  parser.body_limit(boost::none);
  parser.eager(false);
  output.headers.reserve(head.size());
  beast::error_code error;
  parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (parser.too_many_fields()) return refusal::too_many_fields;
  if (error) return refusal_of(error, head);
  if (!parser.is_header_done()) return refusal::malformed;
  if (const auto reason = check_framing(output)) return reason;
  if (const auto reason = check_fields(output)) return reason;
  output.headers.shrink();
  output.chunked = parser.chunked();
  if (!output.chunked) output.content_length = parser.content_length().value_or(0);
  output.keep_alive = parser.keep_alive();
  return std::nullopt;
}

}  // namespace gossamer::http
