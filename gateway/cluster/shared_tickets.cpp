#include "gateway/cluster/shared_tickets.hpp"

#include "runtime/links/crypto/hkdf.hpp"

#include <string>

namespace gossamer::detail {
namespace {

http::ticket_key ticket_key_of(const membership::aead_key& secret, std::chrono::hours hour) {
  const std::string key(secret.begin(), secret.end());
  const std::string salt = std::to_string(hour.count());
  http::ticket_key derived_key;
  links::hkdf(key, salt, "name", derived_key.name);
  links::hkdf(key, salt, "cipher", derived_key.cipher);
  links::hkdf(key, salt, "mac", derived_key.mac);
  return derived_key;
}

}  // namespace

std::shared_ptr<const http::ticket_keys> shared_tickets::keys(
    const std::vector<membership::aead_key>& secrets, std::chrono::microseconds now) {
  const auto hour = std::chrono::floor<std::chrono::hours>(now);
  const std::lock_guard lock(mutex_);
  if (keys_ != nullptr && hour == hour_ && secrets == secrets_) return keys_;
  auto derived_keys = std::make_shared<http::ticket_keys>();
  for (const auto& secret : secrets) {
    for (const int offset : {0, -1, -2, 1}) {
      derived_keys->push_back(ticket_key_of(secret, hour + std::chrono::hours(offset)));
    }
  }
  secrets_ = secrets;
  hour_ = hour;
  return keys_ = std::move(derived_keys);
}

}  // namespace gossamer::detail
