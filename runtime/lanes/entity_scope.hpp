// Names the entity whose handlers run in this scope, for the log lines about slow handlers.
//
// Runs on: the lane. Scopes of one entity may nest.
// Limits: the type and the key are each cut at `handler_name::length_max` bytes.
#pragma once

#include <string_view>

namespace gossamer {

class lane;

class entity_scope {
 public:
  entity_scope(lane& home, std::string_view type, std::string_view key) noexcept;
  entity_scope(const entity_scope&) = delete;
  entity_scope& operator=(const entity_scope&) = delete;
  ~entity_scope();

 private:
  lane& home_;
};

}  // namespace gossamer
