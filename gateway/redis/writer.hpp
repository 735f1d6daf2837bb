// Turns a node's messages into channels and payloads for Redis. Each payload names its sender by a
// uid, from which a node recognises the messages of its own cluster (its fleet).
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

/// The uids of a cluster's nodes: 12 random characters, and their MAC under the name of the
/// cluster's key. That name follows from the secret, so it differs between clusters.
/// Any thread.
class fleet_uids {
 public:
  /// `keys` has the names of the cluster's keys, the primary key first. If it is empty, a random
  /// name is used, which no other node shares.
  fleet_uids(std::vector<std::string> keys, random_source& random);
  /// Replaces the names of the keys. Returns false if `keys` is empty or has not changed.
  bool follow(const std::vector<std::string>& keys);
  [[nodiscard]] std::string own() const;
  /// True if `uid` belongs to a node of this cluster, by a present key or an earlier key.
  [[nodiscard]] bool has(std::string_view uid) const;
  /// Returns a name for each key, for a channel that only this cluster uses.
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
  /// Returns the names of the cluster's keys. It is called on any thread.
  using key_names = std::function<std::vector<std::string>()>;
  writer(std::string key, format writes, key_names keys, random_source& random)
      : key_(std::move(key)), format_(writes), keys_(std::move(keys)), uids_(keys_(), random) {}
  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] format writes() const { return format_; }
  [[nodiscard]] const fleet_uids& uids() const { return uids_; }
  /// Reads the cluster's keys again. Returns true if they have changed, and so have
  /// `fleet_channels`.
  bool follow_keys() { return uids_.follow(keys_()); }
  /// Encodes a message that expects no answer. Returns nothing if other servers do not need it.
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
