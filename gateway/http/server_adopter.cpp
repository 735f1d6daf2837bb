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

std::string request_text(request wanted) {
  for (const char* name : {"Transfer-Encoding", "Expect"}) wanted.headers.remove(name);
  if (!wanted.body.empty())
    wanted.headers.set("Content-Length", std::to_string(wanted.body.size()));
  return fmt::format("{} {} HTTP/1.{}\r\n{}\r\n{}", text(wanted.method), wanted.target,
                     wanted.http_1_0 ? 0 : 1, wanted.headers.text(), wanted.body);
}

class adopter final : public request_handler {
 public:
  explicit adopter(lane_server& target)
      : target_(&target), home_(target.home().shared_from_this()) {}

  void on_body(std::shared_ptr<exchange> incoming) override {
    if (incoming->req().method == method::other) return incoming->respond(plain_response(405));
    connection* const own = incoming->connection_or_null();
    if (own == nullptr || own->secure() || own->queued_bytes() != 0 ||
        incoming->release() == nullptr)
      return incoming->respond(plain_response(503));
    detached_connection moved = own->detach();
    moved.unread.insert(0, request_text(incoming->req()));
    const std::size_t cost = moved.unread.size();
    auto adopt = [target = target_, moved = std::move(moved)]() mutable {
      const auto& counted = target->connections().counters();
      const std::size_t most = target->options().connections_max;
      if (most != 0 && counted.opened - counted.closed >= most)
        return target->turn_away(std::move(moved));
      target->begin(std::move(moved), nullptr);
    };
    (void)home_->post(std::move(adopt), cost);
  }

 private:
  lane_server* target_;  // only on its lane
  std::shared_ptr<lane> home_;
};

}  // namespace

std::shared_ptr<request_handler> server::make_adopter() {
  return std::make_shared<adopter>(*per_lane_.front());
}

}  // namespace gossamer::http
