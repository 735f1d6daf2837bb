// Chooses the handler of an HTTP request: an Engine.IO server, the files of the browser client
// below that server's path, or the program's router.
#pragma once

#include "actors/table/callback_scope.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gateway/transport/engine.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/router.hpp"
#include "runtime/lanes/lane.hpp"

#include <memory>
#include <vector>

namespace gossamer::detail {

/// Runs on: the connection's lane, so several lanes at once.
class request_dispatcher final : public http::route_table {
 public:
  request_dispatcher(http::router& router, std::shared_ptr<work_budget> work)
      : router_(router), work_(std::move(work)) {}

  /// Mounts an Engine.IO server and its client files, which may be null. Call it before the server
  /// listens.
  void add(std::shared_ptr<transport::engine> engine, std::shared_ptr<http::static_files> files) {
    mounted_.push_back({std::move(engine), std::move(files)});
  }
  /// Removes all engines. Call it when no connection is left.
  void clear() { mounted_.clear(); }
  [[nodiscard]] http::route_choice choose(const http::request& head) const override {
    for (const auto& mount : mounted_) {
      if (!head.path().starts_with(mount.engine->path())) continue;
      const auto name = head.path().substr(mount.engine->path().size());
      const bool is_client = name.starts_with("socket.io.");  // An example is socket.io.min.js.
      if (mount.files != nullptr && (is_client || mount.files->has(head))) return {mount.files, 0};
      return {mount.engine, mount.engine->options().max_http_buffer_size};
    }
    auto choice = router_.choose(head);
    if (auto* const routed = dynamic_cast<http::routing::dispatch*>(choice.handler.get())) {
      routed->charge_to(work_);
    } else {
      choice.handler = std::make_shared<as_callback>(std::move(choice.handler));
    }
    return choice;
  }

 private:
  /// Runs a program's own request handler in a `callback_scope`, as routes run, so that its
  /// coroutines continue on the same lane.
  class as_callback final : public http::request_handler {
   public:
    explicit as_callback(std::shared_ptr<http::request_handler> route) : route_(std::move(route)) {}
    void on_head(const std::shared_ptr<http::exchange>& incoming) override {
      route_->on_head(incoming);
    }
    void on_body(std::shared_ptr<http::exchange> incoming) override {
      const callback_scope scope(*lane::current());
      const auto route = route_;  // An answer may destroy `*this` during the call.
      route->on_body(std::move(incoming));
    }
    void on_abort(std::uint64_t number) override { route_->on_abort(number); }
    void on_body_too_large() override { route_->on_body_too_large(); }

   private:
    const std::shared_ptr<http::request_handler> route_;
  };
  struct mounted_engine {
    std::shared_ptr<transport::engine> engine;
    std::shared_ptr<http::static_files> files;
  };
  http::router& router_;
  const std::shared_ptr<work_budget> work_;
  std::vector<mounted_engine> mounted_;
};

}  // namespace gossamer::detail
