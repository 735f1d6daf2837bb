// Assembles one HTTP request from pieces of input. It stops after the head, so that the caller can
// choose a limit for the body.
#include "gateway/http/request_reader.hpp"

#include "runtime/base/release_memory.hpp"

#include <algorithm>

namespace gossamer::http {

request_reader::request_reader(std::size_t head_bytes_max, std::size_t fields_max)
    : head_bytes_max_(head_bytes_max), fields_max_(fields_max) {}

request_reader::progress request_reader::read(std::string_view& input) {
  switch (stage_) {
    case stage::head: return read_head(input);
    case stage::decide: return progress::head;
    case stage::body: return read_body(input);
  }
  return progress::more;
}

request_reader::progress request_reader::read_head(std::string_view& input) {
  // One byte beyond the limit is enough to see that the head is too large.
  const auto piece = input.substr(0, head_bytes_max_ + 1 - scanner_.bytes());
  const auto [status, used_bytes] = scanner_.read(piece);
  input.remove_prefix(used_bytes);
  if (status == head_scanner::outcome::bad) return refuse(refusal::malformed);
  if (scanner_.bytes() > head_bytes_max_) return refuse(refusal::head_too_large);
  const bool in_one_piece = partial_head_.empty();
  if (status == head_scanner::outcome::more || !in_one_piece)
    partial_head_.append(piece.substr(0, used_bytes));
  if (status == head_scanner::outcome::more) return progress::more;

  request_ = std::make_unique<request>();
  parsed_ = request_.get();
  const auto reason =
      parse_head(in_one_piece ? piece.substr(0, used_bytes) : std::string_view(partial_head_),
                 fields_max_, *request_);
  if (reason) return refuse(*reason);
  release_memory(partial_head_);
  stage_ = stage::decide;
  return progress::head;
}

request_reader::progress request_reader::accept_body(std::size_t bytes_max) {
  if (parsed_->content_length > bytes_max) return refuse(refusal::body_too_large);
  body_bytes_max_ = bytes_max;
  stage_ = stage::body;
  if (!parsed_->chunked && parsed_->content_length == 0) return progress::complete;
  return progress::more;
}

request_reader::progress request_reader::read_body(std::string_view& input) {
  std::string& body = parsed_->body;
  if (!parsed_->chunked) {
    const auto left_bytes = static_cast<std::size_t>(parsed_->content_length) - body.size();
    const auto piece = input.substr(0, left_bytes);
    // A client could announce a large body and send little. So this reserves memory only in
    // proportion to what has come.
    if (body.empty()) body.reserve(std::min<std::size_t>(left_bytes, piece.size() * 4));
    body.append(piece);
    input.remove_prefix(piece.size());
    return piece.size() == left_bytes ? progress::complete : progress::more;
  }
  switch (chunks_.read(input, body, body_bytes_max_)) {
    case chunk_decoder::outcome::more: return progress::more;
    case chunk_decoder::outcome::complete: return progress::complete;
    case chunk_decoder::outcome::bad: return refuse(refusal::bad_chunk);
    case chunk_decoder::outcome::too_large: return refuse(refusal::body_too_large);
  }
  return progress::more;
}

request_reader::progress request_reader::refuse(refusal reason) {
  reason_ = reason;
  release_memory(partial_head_);
  return progress::refused;
}

}  // namespace gossamer::http
