// Chooses who handles a request: an Engine.IO server, its client files, or the router.
#pragma once

#include "gateway/http/static_files.hpp"
#include "gateway/transport/engine.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/router.hpp"

#include <memory>
#include <vector>

namespace gossamer::detail {

/// Runs on: the connection's lane, so several lanes at once.
class front_door final : public http::route_table {
 public:
  explicit front_door(http::router& others) : others_(others) {}

  /// Call it before the server listens. `files` may be null.
  void add(std::shared_ptr<transport::engine> engine, std::shared_ptr<http::static_files> files) {
    mounted_.push_back({std::move(engine), std::move(files)});
  }
  /// Call it when no connection is left.
  void clear() { mounted_.clear(); }
  [[nodiscard]] http::route_choice choose(const http::request& head) const override {
    for (const auto& one : mounted_) {
      if (!head.path().starts_with(one.engine->path())) continue;
      const auto name = head.path().substr(one.engine->path().size());
      const bool is_client = name.starts_with("socket.io.");  // socket.io.min.js and others
      if (one.files != nullptr && (is_client || one.files->has(head))) return {one.files, 0};
      return {one.engine, one.engine->options().max_http_buffer_size};
    }
    return others_.choose(head);
  }

 private:
  struct mounted {
    std::shared_ptr<transport::engine> engine;
    std::shared_ptr<http::static_files> files;
  };
  http::router& others_;
  std::vector<mounted> mounted_;
};

}  // namespace gossamer::detail
