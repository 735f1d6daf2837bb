// Lets a backend repeat an API request at any node without its effect, by an `Idempotency-Key`. The
// keys are kept in tables, each of which is an entity of the cluster; see idempotency_table.hpp.
//
// Runs on: any thread. The object must outlive its tasks.
#pragma once

#include "gateway/program/backend/idempotency_table.hpp"
#include "gossamer/entities.hpp"
#include "gossamer/server.hpp"

namespace gossamer::backend {

class idempotency_keys {
 public:
  explicit idempotency_keys(server& io);

  /// Errors: those of a call to an entity, if the key's node does not answer.
  [[nodiscard]] task<result<claim_result>> claim(request_identity id) const;
  /// Records the request's result. If the key's node does not answer, the claim expires by itself.
  [[nodiscard]] task<> settle(request_identity id, bool has_succeeded) const;

 private:
  entity_type<idempotency_table> tables_;
};

}  // namespace gossamer::backend
