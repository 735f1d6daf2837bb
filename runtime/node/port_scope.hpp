// Keeps the servers apart that share a node. Between nodes, the name of each namespace, Engine.IO
// server and service begins with the *scope* of its server and a blank. This class adds and removes
// that prefix, and makes the directory's keys from the scoped names.
//
// Pure.
#pragma once

#include "runtime/cluster/message.hpp"
#include "runtime/directory/key.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::node {

class port_scope {
 public:
  /// `scope` has no blanks.
  port_scope(std::string scope, directory::key_secret secret)
      : scope_(std::move(scope)), keys_(secret) {}

  [[nodiscard]] const std::string& name() const { return scope_; }
  /// Returns the name with this scope in front.
  [[nodiscard]] std::string scoped(std::string_view plain_name) const;
  [[nodiscard]] bool contains(std::string_view scoped_name) const;
  /// Puts the scope in front of the name in a message, if the message has a name.
  void add_to(cluster::message& content) const;
  /// Undoes `add_to`. A name in the message must have this scope.
  void remove_from(cluster::message& content) const;

  // The following functions take names that already have the scope.

  [[nodiscard]] const directory::key_maker& keys() const { return keys_; }
  /// Returns the keys of the rooms, or the key of the namespace if `rooms` is empty.
  [[nodiscard]] std::vector<directory::room_key> keys_of(
      std::string_view nsp, const std::vector<std::string>& rooms) const;
  /// Returns the keys by which a message is routed, or none for a message to all nodes.
  [[nodiscard]] std::vector<directory::room_key> keys_of(cluster::message& content) const;

 private:
  const std::string scope_;
  const directory::key_maker keys_;
};

}  // namespace gossamer::node
