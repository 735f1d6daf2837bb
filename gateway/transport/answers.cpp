// Makes the HTTP answers to Engine.IO's polls, POSTs and refused requests.
#include "gateway/transport/answers.hpp"

#include <utility>

namespace gossamer::transport {

http::response poll_answer(std::string payload, engineio::payload_form form) {
  const bool is_binary = form == engineio::payload_form::binary;
  http::response answer;
  answer.headers.add("Content-Type",
                     is_binary ? "application/octet-stream" : "text/plain; charset=UTF-8");
  answer.headers.add("Cache-Control", "no-store");
  answer.body = std::move(payload);
  return answer;
}

// The type is text/html, since some browsers offer to download a text/plain answer to a POST.
http::response post_answer() {
  http::response answer;
  answer.headers.add("Content-Type", "text/html");
  answer.headers.add("Cache-Control", "no-store");
  answer.body = "ok";
  return answer;
}

http::response empty_answer(unsigned status) {
  http::response answer;
  answer.status = status;
  if (status == 503) answer.headers.add("Retry-After", "1");
  return answer;
}

http::response refusal_answer(const engineio::refusal& refusal, engineio::request_form form) {
  http::response answer;
  answer.status = refusal.status;
  answer.close = form == engineio::request_form::upgrade;
  answer.headers.add("Content-Type", refusal.content_type);
  answer.body = refusal.body;
  return answer;
}

shared_frame raw_refusal(const engineio::refusal& refusal) {
  return shared_frame::make(
      frame_kind::raw,
      {"HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: ", refusal.content_type,
       "\r\nContent-Length: ", std::to_string(refusal.body.size()), "\r\n\r\n", refusal.body});
}

void append(http::header_fields& output, const http::header_fields& fields) {
  fields.each([&](std::string_view name, std::string_view value) { output.add(name, value); });
}

http::response unknown_session(engineio::request_form form) {
  return refusal_answer(engineio::refuse(engineio::errc::unknown_sid, form), form);
}

}  // namespace gossamer::transport
