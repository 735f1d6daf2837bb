// Moves connections from one HTTP server of the process to another.
#include "gateway/http/connection.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/lane_server.hpp"
#include "gateway/http/server.hpp"
#include "gateway/http/tls_filter.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::http {
namespace {

std::string request_text(request incoming) {
  for (const char* name : {"Transfer-Encoding", "Expect"}) incoming.headers.remove(name);
  if (!incoming.body.empty())
    incoming.headers.set("Content-Length", std::to_string(incoming.body.size()));
  return fmt::format("{} {} HTTP/1.{}\r\n{}\r\n{}", text(incoming.method), incoming.target,
                     incoming.http_1_0 ? 0 : 1, incoming.headers.text(), incoming.body);
}

class adopter final : public request_handler {
 public:
  explicit adopter(lane_server& target)
      : target_(&target), home_(target.home().shared_from_this()) {}

  void on_body(std::shared_ptr<exchange> incoming) override {
    if (incoming->req().method == method::other) return incoming->respond(plain_response(405));
    connection* const client = incoming->connection_or_null();
    if (client == nullptr || client->secure() || client->queued_bytes() != 0 ||
        incoming->release() == nullptr)
      return incoming->respond(plain_response(503));
    detached_connection detached = client->detach();
    detached.unread.insert(0, request_text(incoming->req()));
    const std::size_t cost = detached.unread.size();
    auto adopt = [target = target_, detached = std::move(detached)]() mutable {
      const auto& counters = target->connections().counters();
      const std::size_t count_max = target->options().connections_max;
      if (count_max != 0 && counters.opened - counters.closed >= count_max)
        return target->turn_away(std::move(detached));
      target->begin(std::move(detached), nullptr);
    };
    (void)home_->post(std::move(adopt), cost);
  }

 private:
  lane_server* target_;  // Only the thread of `home_` may use this pointer.
  std::shared_ptr<lane> home_;
};

}  // namespace

std::shared_ptr<request_handler> server::make_adopter() {
  return std::make_shared<adopter>(*per_lane_.front());
}

}  // namespace gossamer::http
