// Lets an engine middleware decide about a request after its call has returned. Such a middleware
// sees each request before the *engine*, the Engine.IO server, does.
#pragma once

#include "gossamer/http/header_fields.hpp"
#include "gossamer/http/response.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace gossamer::http {

/// A middleware's decision. Without `own` and `failed`, the request continues.
struct middleware_outcome {
  std::optional<response> own;  // The middleware's own answer, which replaces the engine's.
  header_fields more;           // The fields to add to the answer, whoever gives that answer.
  bool failed = false;          // The request is refused with Engine.IO's error code 3.
};

/// Decides about one request, now or later. Copies share one decision, and the first call counts.
/// Calls after the client has gone do nothing. Without a call, the client waits until it gives up
/// or the engine closes. Runs on: any thread.
class middleware_next {
 public:
  explicit middleware_next(std::function<void(middleware_outcome&&)> deliver)
      : shared_(std::make_shared<shared>(std::move(deliver))) {}

  /// The request continues with the next middleware, and then the engine.
  void operator()(header_fields extra_fields = {}) const {
    give({{}, std::move(extra_fields), /*failed=*/false});
  }
  void answer(response content) const { give({std::move(content), {}, /*failed=*/false}); }
  /// Refuses the request with Engine.IO's error code 3, `Bad request`, as an exception does.
  void fail() const { give({{}, {}, /*failed=*/true}); }

 private:
  struct shared {
    explicit shared(std::function<void(middleware_outcome&&)> on_outcome)
        : deliver(std::move(on_outcome)) {}
    std::function<void(middleware_outcome&&)> deliver;
    std::atomic_flag used;
  };
  void give(middleware_outcome&& outcome) const {
    if (!shared_->used.test_and_set()) shared_->deliver(std::move(outcome));
  }
  std::shared_ptr<shared> shared_;
};

}  // namespace gossamer::http
