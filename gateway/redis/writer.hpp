// What a node writes into Redis for the other servers, and how it knows what its own cluster has
// written.
//
// Pure. Any thread.
#pragma once

#include "gateway/redis/dialect.hpp"
#include "runtime/cluster/message.hpp"

#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer {
class random_source;
}

namespace gossamer::redis {

/// The uids of a cluster's nodes: 12 random characters, and a MAC of them with the name of the
/// cluster's key. That name follows from the secret, and other clusters have another one.
/// Any thread.
class fleet_uids {
 public:
  /// `keys` are names, that of the key in use first. Without any, no other node has such a uid.
  fleet_uids(std::vector<std::string> keys, random_source& random);
  /// The cluster has other keys now. False if they are the same.
  bool follow(const std::vector<std::string>& keys);
  [[nodiscard]] std::string own() const;
  /// Also for keys of before.
  [[nodiscard]] bool has(std::string_view uid) const;
  /// For each key, a name for a channel that only this cluster uses.
  [[nodiscard]] std::vector<std::string> channel_names() const;

 private:
  const std::string random_;
  mutable std::mutex mutex_;
  std::vector<std::string> keys_;
  std::set<std::string> all_keys_;
};

struct channel_message {
  std::string channel;
  std::string payload;
};

class writer {
 public:
  /// `keys` gives the names of the cluster's keys, on any thread.
  using key_names = std::function<std::vector<std::string>()>;
  writer(std::string key, format writes, key_names keys, random_source& random)
      : key_(std::move(key)), format_(writes), keys_(std::move(keys)), uids_(keys_(), random) {}
  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] format writes() const { return format_; }
  [[nodiscard]] const fleet_uids& uids() const { return uids_; }
  /// True if the cluster has other keys since the last call, and with them other channels.
  bool follow_keys() { return uids_.follow(keys_()); }
  /// For a message that is no request. Empty if others need not know of it.
  [[nodiscard]] std::optional<channel_message> text_of(const cluster::message& message) const;

  [[nodiscard]] std::string request_channel(std::string_view nsp) const;
  [[nodiscard]] std::string response_channel(std::string_view nsp) const;
  [[nodiscard]] std::vector<std::string> fleet_channels(std::string_view nsp) const;

 private:
  const std::string key_;
  const format format_;
  const key_names keys_;
  fleet_uids uids_;
};

}  // namespace gossamer::redis
