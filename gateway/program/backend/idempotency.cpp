// Claims and settles the `Idempotency-Key`s of API requests, in tables that are spread over the
// cluster. The "old" tables are those of release 0.3, which matter during a rolling upgrade.
#include "gateway/program/backend/idempotency.hpp"

#include "gossamer/cluster.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <array>
#include <atomic>

namespace gossamer::backend {
namespace {

constexpr event<claim_result(request_identity)> claim_call{"claim"};
constexpr event<bool(request_identity, bool)> settle_call{"settle"};
/// Looks up a key without claiming it, and also answers whether the table is empty.
constexpr event<values<claim_result, bool>(request_identity)> look_up_call{"look up"};
constexpr milliseconds owner_timeout{3'000};

std::int64_t wall_milliseconds() {
  return static_cast<std::int64_t>(wall_microseconds() / 1000);
}

std::size_t old_table_of(const request_identity& id) {
  return id.key_low % idempotency_table::tables_count_0_3;
}

}  // namespace

struct idempotency_keys::cluster_view {
  std::atomic<std::size_t> nodes_count{1};
  std::atomic<bool> has_old_nodes{false};
  std::array<std::atomic<bool>, idempotency_table::tables_count_0_3> is_old_table_empty{};

  void update(std::vector<member> members) {
    std::erase_if(members, [](const member& node) {
      return node.state == member_state::down || node.state == member_state::left;
    });
    nodes_count = std::max<std::size_t>(1, members.size());
    // The releases before 0.4 all give this version.
    const bool has_old = std::ranges::contains(members, "0.1.0", &member::version);
    if (has_old_nodes) std::fill(is_old_table_empty.begin(), is_old_table_empty.end(), false);
    has_old_nodes = has_old;
  }
};

idempotency_keys::idempotency_keys(server& io)
    : tables_(io.entities<idempotency_table>(
          "idempotency keys", {.idle_after = milliseconds(idempotency_table::remembered_ms),
                               .timeout = owner_timeout,
                               .copies = 2})),
      view_(std::make_shared<cluster_view>()) {
  io.cluster().on_member(
      [&io, view = view_](const member&) { view->update(io.cluster().members()); });
  tables_.on(claim_call, [view = view_](idempotency_table& table, entity& self,
                                        request_identity id) {
    std::size_t keys_max = view->nodes_count * idempotency_table::keys_per_node;
    if (self.key() != idempotency_table::name_for(id))
      keys_max *= idempotency_table::tables_count / idempotency_table::tables_count_0_3;
    return table.claim(id, std::max(keys_max, idempotency_table::keys_min), wall_milliseconds());
  });
  tables_.on(look_up_call, [](const idempotency_table& table, request_identity id) {
    const std::int64_t now = wall_milliseconds();
    const auto has_ended = [now](const remembered_request& request) {
      return request.until <= now;
    };
    return values(table.look_up(id, now), std::ranges::all_of(table.requests, has_ended));
  });
  tables_.on(settle_call, [](idempotency_table& table, request_identity id, bool has_succeeded) {
    table.settle(id, has_succeeded, wall_milliseconds());
    return true;
  });
}

auto idempotency_keys::claim(request_identity id) const -> task<result<claimed_key>> {
  const std::string name = idempotency_table::name_for(id);
  const auto claimed = co_await tables_.call(name, claim_call, id);
  if (!claimed) co_return claimed.error();
  if (*claimed != claim_result::granted) co_return claimed_key{*claimed};
  const auto old = co_await claim_in_old_table(id);
  if (!old || old->result != claim_result::granted)
    (void)co_await tables_.call(name, settle_call, id, false);
  co_return old;
}

auto idempotency_keys::claim_in_old_table(request_identity id) const -> task<result<claimed_key>> {
  const std::string name = std::to_string(old_table_of(id));
  if (!view_->has_old_nodes) {
    std::atomic<bool>& is_empty = view_->is_old_table_empty.at(old_table_of(id));
    if (is_empty) co_return claimed_key();
    const auto lookup = co_await tables_.call(name, look_up_call, id);
    if (lookup) is_empty = std::get<bool>(*lookup);
    if (lookup) co_return claimed_key{std::get<claim_result>(*lookup)};
    if (lookup.error() != errc::not_supported) co_return lookup.error();
  }
  const auto claimed = co_await tables_.call(name, claim_call, id);
  if (!claimed) co_return claimed.error();
  co_return claimed_key{*claimed, true};
}

task<> idempotency_keys::settle(request_identity id, claimed_key claimed,
                                bool has_succeeded) const {
  const std::string name = idempotency_table::name_for(id);
  const std::string old_name = std::to_string(old_table_of(id));
  const auto settled = co_await tables_.call(name, settle_call, id, has_succeeded);
  // The key's node may have crashed just now, and a second call reaches its successor.
  if (!settled && has_succeeded) (void)co_await tables_.call(name, settle_call, id, true);
  if (claimed.is_in_old_table)
    (void)co_await tables_.call(old_name, settle_call, id, has_succeeded);
}

}  // namespace gossamer::backend
