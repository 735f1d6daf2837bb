#include "gateway/program/npm_child/relayed_requests.hpp"

#include "gateway/http/trusted_proxies.hpp"

namespace gossamer::npm_child {

void relayed_requests::execute(const from_app::request& m) {
  auto head = std::make_unique<http::request>();
  head->method = http::method_from(m.method);
  head->target = m.target;
  for (std::size_t i = 0; i + 1 < m.headers.size(); i += 2)
    head->headers.add(m.headers[i], m.headers[i + 1]);
  head->peer = http::read_peer(m.address).value_or(http::peer_address());
  server_.options().proxies.identify_client(*head);
  server_.count_request();
  const auto place = static_cast<std::uint32_t>(m.number);
  const auto handler = server_.routes().choose(*head).handler;
  http::exchange_owner& owner = *this;
  const auto opened =
      std::make_shared<http::exchange>(owner, place, server_.next_number(), std::move(head));
  open_[place] = {m.number, opened, handler};
  m.is_complete ? execute(from_app::request_body{m.number, m.body}) : handler->on_head(opened);
}

void relayed_requests::execute(const from_app::request_body& m) {
  const auto found = open_.find(static_cast<std::uint32_t>(m.number));
  if (found == open_.end() || found->second.exchange->complete()) return;
  const open_request asked = found->second;  // The answer may come at once, and erases the entry.
  asked.exchange->req().body = m.body;
  mark_complete(*asked.exchange);
  asked.handler->on_body(asked.exchange);
}

void relayed_requests::execute(const from_app::request_aborted& m) {
  const auto gone = open_.extract(static_cast<std::uint32_t>(m.number));
  if (!gone) return;
  detach(*gone.mapped().exchange);
  gone.mapped().handler->on_abort(gone.mapped().exchange->number());
}

void relayed_requests::answer(std::uint32_t place, http::response&& with) {
  const auto answered = open_.extract(place);
  if (!answered) return;
  to_app::response out{answered.mapped().number, with.status};
  with.headers.each([&out](std::string_view name, std::string_view value) {
    out.headers.insert(out.headers.end(), {name, value});
  });
  out.body = with.shared ? with.shared.payload() : std::string_view(with.body);
  link_.send(std::move(out));
}

}  // namespace gossamer::npm_child
