// How a middleware that decides later gives its decision about a request.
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
  std::optional<response> own;  // answers the request instead of the engine
  header_fields more;           // for the answer, whoever gives it
  bool failed = false;          // answers code 3, like an exception
};

/// Decides about one request, now or later. Copies share one decision, and the first call counts.
/// Calls after the client has gone do nothing. Without a call, the client waits until it gives up
/// or the engine closes. Any thread.
class middleware_next {
 public:
  explicit middleware_next(std::function<void(middleware_outcome&&)> deliver)
      : shared_(std::make_shared<shared>(std::move(deliver))) {}

  /// The request continues with the next middleware, and then the engine.
  void operator()(header_fields extra_fields = {}) const {
    give({{}, std::move(extra_fields), false});
  }
  void answer(response content) const { give({std::move(content), {}, false}); }
  /// Refuses with code 3, `Bad request`.
  void fail() const { give({{}, {}, true}); }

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
