// One thread of the load generator. The test's main thread hands it one function at a time through
// `call`, so the scenario itself needs no locks.
#include "gateway/program/bench/worker.hpp"

#include "gateway/program/bench/numbered_events.hpp"
#include "gateway/program/bench/operation_pool.hpp"
#include "gateway/program/bench/scripted_pool.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::bench {
namespace {

std::unique_ptr<scenario> scenario_for(const client_context& context, assignment part) {
  const time_point now = clock::now();
  switch (context.config.kind) {
    case scenario_kind::idle: return std::make_unique<client_pool>(context, std::move(part), now);
    case scenario_kind::churn: return make_churn(context, std::move(part));
    case scenario_kind::http: return make_http(context, std::move(part));
    case scenario_kind::script:
      return std::make_unique<scripted_pool>(context, std::move(part), now);
    default: return std::make_unique<numbered_events>(context, std::move(part), now);
  }
}

}  // namespace

worker::worker(const settings& config, const network& net, assignment part,
               const std::atomic<time_point>& ends_at)
    : context_{config, net, loop_, counts_, part.run},
      scenario_(scenario_for(context_, std::move(part))),
      ends_at_(ends_at),
      thread_([this] { run(); }) {}

worker::~worker() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  loop_.wake();
  thread_.join();
}

void worker::run() try {
  for (;;) {
    {
      const std::scoped_lock lock(mutex_);
      if (is_stopping_) return;
      if (request_) {
        std::exchange(request_, nullptr)();
        answered_.notify_one();
      }
    }
    const time_point now = clock::now();
    end_if_told();
    loop_.turn(
        std::min(now + seconds(1), has_finished_ ? time_point::max() : scenario_->advance(now)));
  }
} catch (...) {
  const std::scoped_lock lock(mutex_);
  failure_ = std::current_exception();
  answered_.notify_one();
}

void worker::end_if_told() {
  const time_point end_time = ends_at_;
  if (end_time != time_point::max() && !std::exchange(has_ended_, true)) scenario_->end(end_time);
}

void worker::call(std::function<void()> request) {
  std::unique_lock lock(mutex_);
  request_ = std::move(request);
  loop_.wake();
  answered_.wait(lock, [this] { return !request_ || failure_; });
  if (failure_) std::rethrow_exception(failure_);
}

void worker::begin(time_point now) {
  call([this, now] { scenario_->begin(now); });
}

void worker::await_end() {
  call([this] { end_if_told(); });
}

void worker::finish() {
  call([this] {
    has_finished_ = true;
    scenario_->finish();
  });
}

worker::progress worker::collect(tally& sum) {
  progress report;
  tally new_counts;
  call([this, &report, &new_counts] {
    report = {scenario_->current_state(), loop_.idle_time()};
    new_counts = std::exchange(counts_, {});
  });
  sum += new_counts;
  return report;
}

}  // namespace gossamer::bench
