// Keeps the states of an entity type in the server's database, for `entity_options::uses_store`.
//
// The loads of a type, and its saves, each have a queue. All requests that arrive during a commit
// share the next one, so a lone request waits for no other. An error that concerns one entity fails
// only that entity.
//
// Limits: an entity has at most one request, so `entities_max` bounds the queues.
#pragma once

#include "actors/store/store_service.hpp"
#include "gossamer/detail/entity_erasure.hpp"

#include <memory>

namespace gossamer::detail {

/// Sets the type's `store` and its hook `due_keys`.
/// Errors: throws std::invalid_argument if the type has a hook already, or `store` is null.
void add_store_hooks(entity_definition& type, const std::shared_ptr<store_service>& store);

}  // namespace gossamer::detail
