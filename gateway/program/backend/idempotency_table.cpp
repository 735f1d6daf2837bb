// One table of `Idempotency-Key`s. A request claims its key before it runs, and settles it
// afterwards.
#include "gateway/program/backend/idempotency_table.hpp"

#include "gateway/program/backend/crypto.hpp"

#include <algorithm>
#include <numeric>

namespace gossamer::backend {
namespace {

std::uint64_t word_of(const digest& hash, std::size_t index) {
  const auto part = std::span(hash).subspan(index * 8, 8);
  return std::accumulate(part.begin(), part.end(), std::uint64_t{0},
                         [](std::uint64_t sum, unsigned char next) { return sum << 8U | next; });
}

auto with_key_of(const request_identity& id) {
  return [&id](const remembered_request& request) {
    return request.id.key_high == id.key_high && request.id.key_low == id.key_low;
  };
}

}  // namespace

request_identity identify(std::string_view key, std::string_view route, std::string_view body) {
  const digest key_hash = sha256(key);
  return {word_of(key_hash, 0), word_of(key_hash, 1),
          word_of(sha256(std::string(route) + ' ' + std::string(body)), 0)};
}

claim_result idempotency_table::claim(const request_identity& id, std::size_t keys_max,
                                      std::int64_t now) {
  std::erase_if(requests,
                [now](const remembered_request& request) { return request.until <= now; });
  if (const auto earlier = std::ranges::find_if(requests, with_key_of(id));
      earlier != requests.end()) {
    if (earlier->id.content != id.content) return claim_result::key_reused;
    return earlier->is_done ? claim_result::replayed : claim_result::in_progress;
  }
  requests.push_back({id, now + claimed_ms, false});
  if (requests.size() > keys_max) {
    requests.erase(requests.begin(), requests.end() - static_cast<std::ptrdiff_t>(keys_max));
  }
  return claim_result::granted;
}

void idempotency_table::settle(const request_identity& id, bool has_succeeded, std::int64_t now) {
  std::erase_if(requests, with_key_of(id));
  if (has_succeeded) requests.push_back({id, now + remembered_ms, true});
}

}  // namespace gossamer::backend
