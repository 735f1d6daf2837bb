#include "gateway/program/bench/operation_pool.hpp"

#include <fmt/format.h>
#include <set>

namespace gossamer::bench {
namespace {

std::string request_of(std::size_t client_number, const client_context& context) {
  const settings& options = context.how;
  const target& server = context.net.server(client_number);
  const auto fill = [&](const std::string& form) {
    return request_text(form, client_number, context.run);
  };
  const auto resource =
      fill(server.at.path) + (server.at.query.empty() ? "" : "?") + fill(server.at.query);
  const auto body = fill(options.body);
  const bool has_body = !body.empty() || options.method == "POST" || options.method == "PUT";
  return fmt::format(
      "{}{}\r\n{}",
      request_head(options.method, resource, server, context.headers_of(client_number)),
      has_body ? fmt::format("Content-Length: {}\r\n", body.size()) : "", body);
}

class http_requests final : public operation_pool {
 public:
  http_requests(const client_context& in, assignment part) : operation_pool(in, std::move(part)) {
    for (std::size_t slot = 0; slot < part_.clients.size(); ++slot) {
      requests_.push_back(&*distinct_requests_.insert(request_of(part_.clients[slot], in)).first);
      channels_.emplace_back(
          in.loop, in.counts,
          http_channel::handlers{[this, slot](const http_response& got) { judge(slot, got); },
                                 [this, slot](std::string_view why) { fail(slot, why); }});
    }
  }

 private:
  void start(std::size_t slot) override {
    const std::size_t number = part_.clients[slot];
    channels_[slot].send(in_.net.server(number), in_.net.source(number), *requests_[slot]);
  }
  void abort(std::size_t slot) override { channels_[slot].close(); }
  void judge(std::size_t slot, const http_response& got) {
    if (got.status < 400) return succeed(slot);
    const url& asked = in_.net.server(part_.clients[slot]).at;
    fail(slot, fmt::format("{} answers with status {}", asked.text(), got.status));
  }

  std::set<std::string> distinct_requests_;
  std::vector<const std::string*> requests_;  // by slot
  std::deque<http_channel> channels_;
};

}  // namespace

std::unique_ptr<scenario> make_http(const client_context& in, assignment part) {
  return std::make_unique<http_requests>(in, std::move(part));
}

}  // namespace gossamer::bench
