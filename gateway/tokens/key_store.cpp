// The thread that reloads an issuer's public keys: at intervals, and when a token names an unknown
// key.
#include "gateway/tokens/key_store.hpp"

#include "gateway/outbound/url.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"

#include <stdexcept>
#include <utility>

namespace gossamer::tokens {

key_store::key_store(token_options settings)
    : options_(std::move(settings)), keys_(std::make_shared<const key_set>(options_.secrets)) {
  if (outbound::is_url(options_.jwks)) {
    http_.emplace(options_.jwks, text_file_bytes_max);
    is_loading_ = true;
  } else if (!options_.jwks.empty()) {
    try {
      load();
    } catch (const std::runtime_error& error) {
      throw std::invalid_argument("jwks " + options_.jwks + ": " + error.what());
    }
  }
}

std::shared_ptr<key_store> key_store::start(token_options settings) {
  auto store = std::make_shared<key_store>(std::move(settings));
  if (store->options_.jwks.empty()) return store;
  store->thread_ = std::thread([store] { store->work(); });
  return {store.get(), [store](key_store*) { store->stop(); }};
}

std::shared_ptr<const key_set> key_store::keys() const {
  const std::lock_guard lock(mutex_);
  return keys_;
}

void key_store::reload(const std::string& key_id, std::function<void(bool)> done) {
  bool is_retired = false;
  {
    const std::lock_guard lock(mutex_);
    const time_point now = clock::now();
    if (!is_loading_ && now >= next_request_) {
      next_request_ = now + retry_interval;
      is_loading_ = true;
      changed_.notify_one();
    }
    if (is_loading_ && !is_stopping_ && waiting_.size() < waiting_max) {
      return waiting_.push_back(std::move(done));
    }
    is_retired = retired_ids_.contains(key_id);
    if (deferred_ids_.size() < deferred_ids_max) deferred_ids_.insert(key_id);
  }
  done(is_retired);
}

void key_store::warn_of_unset_audience() {
  if (has_warned_of_audience_.exchange(true)) return;
  options_.log.warn(
      "a token is refused because it has aud: if it is meant for this server, name its audience in "
      "auth_audience (in C++, token_options::audience)");
}

void key_store::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  if (http_) http_->wake();
  if (thread_.get_id() == std::this_thread::get_id()) {
    thread_.detach();
  } else {
    thread_.join();
  }
}

void key_store::work() {
  for (bool is_loaded = true; !is_stopping_;) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, is_loaded ? reload_interval : retry_interval,
                      [this] { return is_loading_ || is_stopping_; });
    is_loading_ = true;
    lock.unlock();
    try {
      if (!is_stopping_) load();
      is_loaded = true;
    } catch (const std::runtime_error& error) {
      if (!is_stopping_) options_.log.warn("auth_jwks not loaded reason={}", error.what());
      is_loaded = false;
    }
    lock.lock();
    is_loading_ = false;
    retired_ids_ = std::exchange(deferred_ids_, {});
    if (!is_loaded) retired_ids_.clear();
    const auto waiting = std::exchange(waiting_, {});
    lock.unlock();
    for (const auto& done : waiting) done(is_loaded);
  }
}

void key_store::load() {
  auto next = keys()->with_public_keys(http_ ? download() : read_text_file(options_.jwks));
  if (!next) throw std::runtime_error(next.error().message);
  const std::lock_guard lock(mutex_);
  keys_ = std::make_shared<const key_set>(std::move(*next));
  has_loaded_ = true;
}

std::string key_store::download() {
  std::optional<outbound::http_answer> answer;
  http_->start({}, {"accept: application/jwk-set+json, application/json"}, options_.timeout,
               [&answer](outbound::http_answer response) { answer = std::move(response); });
  while (!answer) {
    if (is_stopping_) {
      http_->abort();
    } else {
      http_->run(time_point::max());
    }
  }
  if (answer->status == 0) throw std::runtime_error(answer->problem);
  if (answer->status != 200) throw std::runtime_error(answer->status_text());
  const auto text = plain_text(answer->body);
  if (!text) throw std::runtime_error("the answer " + text.error());
  return std::string(*text);
}

}  // namespace gossamer::tokens
