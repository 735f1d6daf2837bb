// The packets of one lane's clients whose attachments are still missing.
//
// A client may leave a packet unfinished for as long as it likes. The decoder bounds each packet;
// this bounds all of them together. Over the bound the account that holds most loses its oldest,
// because an ordinary packet is complete within moments.
//
// Runs on: its lane.
// Limits: `bytes_max`.
#pragma once

#include "runtime/base/accounts.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

class client_core;

class unfinished_packets {
 public:
  /// Sets how many bytes `who` holds now; 0 forgets it.
  void set(client_core* who, account_id account, std::size_t bytes) {
    if (bytes == 0) return forget(who);
    const auto [at, is_new] = held_.try_emplace(who);
    if (is_new) at->second.order = ++last_order_;
    bytes_ += bytes - at->second.bytes;
    at->second.bytes = bytes;
    at->second.account = account;
  }
  void forget(client_core* who) {
    const auto at = held_.find(who);
    if (at == held_.end()) return;
    bytes_ -= at->second.bytes;
    held_.erase(at);
  }
  /// The clients to close, so that the rest hold at most `bytes_max`.
  [[nodiscard]] std::vector<client_core*> over(std::size_t bytes_max) const {
    if (bytes_ <= bytes_max) return {};
    std::vector<holding> all;
    all.reserve(held_.size());
    for (const auto& [who, one] : held_)
      all.push_back({one.account, one.bytes, ~one.order, false, who});
    std::vector<client_core*> chosen;
    for (const std::size_t i : choose_evictions(all, bytes_max))
      chosen.push_back(static_cast<client_core*>(all[i].holder));
    return chosen;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct held_packet {
    account_id account{};
    std::uint64_t order = 0;
    std::size_t bytes = 0;
  };
  std::unordered_map<client_core*, held_packet> held_;
  std::size_t bytes_ = 0;
  std::uint64_t last_order_ = 0;
};

}  // namespace gossamer::detail
