// Lets a backend repeat an API request at any node without its effect, by an `Idempotency-Key`. The
// keys are kept in tables, each of which is an entity of the cluster; see idempotency_table.hpp.
//
// Release 0.3 has fewer tables, with other names. While a node of that release is a member, a key
// is claimed in both kinds of table. Afterwards the old tables are read until they are empty.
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

  struct claimed_key {
    claim_result result = claim_result::granted;
    bool is_in_old_table = false;
  };
  /// Errors: those of a call to an entity, if the key's node does not answer.
  [[nodiscard]] task<result<claimed_key>> claim(request_identity id) const;
  /// Records the request's result. If the key's node does not answer, the claim expires by itself.
  [[nodiscard]] task<> settle(request_identity id, claimed_key claimed, bool has_succeeded) const;

 private:
  struct cluster_view;
  [[nodiscard]] task<result<claimed_key>> claim_in_old_table(request_identity id) const;

  entity_type<idempotency_table> tables_;
  std::shared_ptr<cluster_view> view_;
};

}  // namespace gossamer::backend
