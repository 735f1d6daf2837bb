// Claims and settles the `Idempotency-Key`s of API requests, in tables that are spread over the
// cluster.
#include "gateway/program/backend/idempotency.hpp"

#include "gossamer/cluster.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <atomic>
#include <memory>

namespace gossamer::backend {
namespace {

constexpr event<claim_result(request_identity)> claim_call{"claim"};
constexpr event<bool(request_identity, bool)> settle_call{"settle"};
/// Release 0.8 also looks each key up in a second kind of table, which no supported release fills.
/// The answer says that this table is empty. Without it, that release claims each key there too.
constexpr event<values<claim_result, bool>(request_identity)> look_up_call{"look up"};
constexpr milliseconds owner_timeout{3'000};

std::int64_t wall_milliseconds() {
  return static_cast<std::int64_t>(wall_microseconds() / 1000);
}

bool is_in_cluster(const member& node) {
  return node.state != member_state::down && node.state != member_state::left;
}

}  // namespace

idempotency_keys::idempotency_keys(server& io)
    : tables_(io.entities<idempotency_table>(
          "idempotency keys", {.idle_after = milliseconds(idempotency_table::remembered_ms),
                               .timeout = owner_timeout,
                               .copies = 2,
                               .serves_in_tie = true})) {
  const auto nodes_count = std::make_shared<std::atomic<std::size_t>>(1);
  io.cluster().on_member([&io, nodes_count](const member&) {
    *nodes_count =
        static_cast<std::size_t>(std::ranges::count_if(io.cluster().members(), is_in_cluster));
  });
  tables_.on(claim_call, [nodes_count](idempotency_table& table, request_identity id) {
    const std::size_t keys_max = *nodes_count * idempotency_table::keys_per_node;
    return table.claim(id, std::max(keys_max, idempotency_table::keys_min), wall_milliseconds());
  });
  tables_.on(look_up_call, [](const idempotency_table&, request_identity) {
    return values(claim_result::granted, true);
  });
  tables_.on(settle_call, [](idempotency_table& table, request_identity id, bool has_succeeded) {
    table.settle(id, has_succeeded, wall_milliseconds());
    return true;
  });
}

task<result<claim_result>> idempotency_keys::claim(request_identity id) const {
  const std::string name = idempotency_table::name_for(id);
  co_return co_await tables_.call(name, claim_call, id);
}

task<> idempotency_keys::settle(request_identity id, bool has_succeeded) const {
  const std::string name = idempotency_table::name_for(id);
  const auto settled = co_await tables_.call(name, settle_call, id, has_succeeded);
  // The key's node may have crashed just now, and a second call reaches its successor.
  if (!settled && has_succeeded) (void)co_await tables_.call(name, settle_call, id, true);
}

}  // namespace gossamer::backend
