// The middleware `compression`. It compresses small answers at once, and large answers on a pool of
// threads, so that the lane stays free for other clients.
#include "actors/handlers/blocking_pool.hpp"
#include "gateway/http/compression.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gossamer/http/ready_middleware.hpp"
#include "gossamer/waiting.hpp"

#include <atomic>
#include <stdexcept>

namespace gossamer::http {
namespace {

constexpr std::size_t on_lane_bytes_max = std::size_t{16} << 10U;
constexpr std::size_t compressed_file_bytes_max = std::size_t{4} << 20U;

/// A compressed body, which counts against a bound of the process until its client has taken it.
class compressed_body final : public body_source {
 public:
  static constexpr std::size_t total_bytes_max = std::size_t{64} << 20U;

  /// Makes an empty body that counts as `size_bytes`. Returns null if that exceeds the bound.
  static std::shared_ptr<compressed_body> reserve(std::size_t size_bytes) {
    auto body = std::make_shared<compressed_body>();
    body->counted_bytes_ = size_bytes;
    return (total_bytes() += size_bytes) > total_bytes_max ? nullptr : body;
  }
  ~compressed_body() override { total_bytes() -= counted_bytes_; }

  /// Stores the compressed content. Returns false if the content does not become smaller.
  bool compress(std::string_view content, coding encoding, int level) {
    const auto compressed_text = compressed(encoding, content, level);
    if (!compressed_text || compressed_text->size() >= content.size()) return false;
    content_ = *compressed_text;
    total_bytes() -= std::exchange(counted_bytes_, content_.size()) - content_.size();
    return true;
  }
  [[nodiscard]] std::size_t size_bytes() const override { return content_.size(); }
  void read(std::size_t offset, std::size_t count,
            std::function<void(std::optional<std::string>)> done) const override {
    done(content_.substr(offset, count));
  }

 private:
  static std::atomic<std::size_t>& total_bytes() {
    static std::atomic<std::size_t> total{0};
    return total;
  }
  std::string content_;
  std::size_t counted_bytes_ = 0;
};

bool may_compress(const routed_state& state) {
  const auto field = [&state](std::string_view name) {
    return state.answer.headers.find(name).value_or(state.earlier_field(name).value_or(""));
  };
  if (state.answer.source != nullptr && state.answer.body_bytes() > compressed_file_bytes_max)
    return false;
  return !state.answer.shared && is_compressible(field("Content-Type")) &&
         field("Content-Encoding").empty() && field("Content-Length").empty() &&
         !lower_case(field("Cache-Control")).contains("no-transform");
}

/// Queues `work` for a compression thread. Returns false if too many bytes wait already, so that
/// under load an answer is sent uncompressed rather than late.
bool on_compression_thread(std::size_t size_bytes, std::function<void()> work) {
  // The pool is never destroyed, because a server may outlive the program's other static objects.
  static auto* const threads = new detail::blocking_pool(2);
  static std::atomic<std::size_t> waiting_bytes{0};
  const bool is_queued = waiting_bytes.fetch_add(size_bytes) < compressed_file_bytes_max &&
                         !threads->run([size_bytes, work = std::move(work)] {
                           work();
                           waiting_bytes -= size_bytes;
                         });
  if (!is_queued) waiting_bytes -= size_bytes;
  return is_queued;
}

// Compresses the body in the pool. Leaves the answer as it is if the pool or its memory is full.
task<> compress_elsewhere(response& answer, coding encoding, int level) {
  const auto body = compressed_body::reserve(answer.body_bytes());
  if (body == nullptr) co_return;
  const bool is_smaller = co_await completion<bool>([&](const auto& done) {
    const auto begin = [body, encoding, level, done](std::optional<std::string> content) {
      if (!content) return done(false);
      const std::size_t size = content->size();
      auto work = [body, encoding, level, done, plain_text = std::move(*content)] {
        done(body->compress(plain_text, encoding, level));
      };
      if (!on_compression_thread(size, std::move(work))) done(false);
    };
    if (answer.source != nullptr) {
      answer.source->read(0, answer.body_bytes(), begin);
    } else {
      begin(answer.body);
    }
  });
  if (!is_smaller) co_return;
  answer.body.clear();
  answer.source = body;
  answer.headers.add("Content-Encoding", text(encoding));
}

}  // namespace

route_function compression(compression_options options) {
  if (options.level < 1 || options.level > 9)
    throw std::invalid_argument("gossamer: compression: the level must be 1 to 9");
  return [options](const routed_request& incoming, responder& output,
                   const route_next& next) -> task<> {
    co_await next;
    response& answer = output.current();
    const std::string tag(answer.headers.find("ETag").value_or(""));
    if (answer.status == 304) {
      answer.headers.vary("Accept-Encoding");
      // A weak tag in If-None-Match shows that the client has stored a compressed answer, so the
      // 304 repeats that tag.
      if (tag.starts_with('"') &&
          incoming.header("If-None-Match").value_or("").contains("W/" + tag))
        answer.headers.set("ETag", "W/" + tag);
    }
    if (!may_compress(*routed_access::state(incoming))) co_return;
    answer.headers.vary("Accept-Encoding");
    const coding encoding = choose_quick_coding(incoming.raw().headers.joined("Accept-Encoding"));
    if (answer.status == 206 || encoding == coding::identity ||
        answer.body_bytes() < options.threshold)
      co_return;
    if (answer.source == nullptr && answer.body.size() <= on_lane_bytes_max) {
      answer.compressible = true;
      compress(answer, encoding, options);
    } else {
      co_await compress_elsewhere(answer, encoding, options.level);
    }
    if (!answer.headers.has("Content-Encoding")) co_return;
    // Ranges and strong tags stand for the bytes before the compression.
    answer.headers.remove("Accept-Ranges");
    if (tag.starts_with('"')) answer.headers.set("ETag", "W/" + tag);
  };
}

}  // namespace gossamer::http
