// The keys of TLS session tickets, if several servers share them.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace gossamer::http {

struct ticket_key {
  std::array<std::uint8_t, 16> name{};    // Each ticket shows it.
  std::array<std::uint8_t, 32> cipher{};  // AES-256-CBC
  std::array<std::uint8_t, 32> mac{};     // HMAC-SHA256
  bool operator==(const ticket_key&) const = default;
};

/// The first key seals new tickets, and any of them opens one.
using ticket_keys = std::vector<ticket_key>;
/// Returns the current keys, which may be none but not null. Any thread calls it, for each ticket.
using ticket_key_source = std::function<std::shared_ptr<const ticket_keys>()>;

}  // namespace gossamer::http
