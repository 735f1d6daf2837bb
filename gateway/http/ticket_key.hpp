// The keys of TLS session tickets. Servers that share these keys can resume each other's sessions.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace gossamer::http {

struct ticket_key {
  std::array<std::uint8_t, 16> name{};    // Each ticket carries the name of its key in clear.
  std::array<std::uint8_t, 32> cipher{};  // The key for AES-256-CBC.
  std::array<std::uint8_t, 32> mac{};     // The key for HMAC-SHA256.
  bool operator==(const ticket_key&) const = default;
};

/// The first key encrypts new tickets. The tickets of all keys are accepted.
using ticket_keys = std::vector<ticket_key>;
/// Returns the current keys. The list may be empty, but the pointer must not be null. It is called
/// for each ticket, on any thread.
using ticket_key_source = std::function<std::shared_ptr<const ticket_keys>()>;

}  // namespace gossamer::http
