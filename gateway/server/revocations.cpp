// Implements `revocations` and `room_revocations` on a driver that replicates a list of keys to all
// nodes. A key is a user, or a pair of a user and a room. `iat` is a token's time of issue.
#include "gossamer/revocations.hpp"

#include "actors/revocation/revocation_driver.hpp"
#include "gateway/cluster/early_result.hpp"
#include "gateway/server/server_parts.hpp"
#include "gossamer/waiting.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace gossamer {
namespace {

using revocation_driver_ptr = std::shared_ptr<detail::revocation_driver>;
using unconfirmed_nodes = outcome<std::vector<std::string>>;

using revocation_keys = std::vector<std::string>;

std::optional<failure> check_sizes(const char* kind_name, const revocation_keys& keys,
                                   std::size_t bytes_max) {
  if (std::ranges::all_of(keys,
                          [=](const auto& key) { return !key.empty() && key.size() <= bytes_max; }))
    return std::nullopt;
  return failure{"bad_arguments",
                 fmt::format("the {} must have 1 to {} bytes", kind_name, bytes_max)};
}

outcome<revocation_keys> room_keys(const room_revocations::names& users,
                                   const room_revocations::names& rooms) {
  if (const auto error = check_sizes("user", users, revocation::user_bytes_max)) return *error;
  if (const auto error = check_sizes("room", rooms, revocation::room_bytes_max)) return *error;
  revocation_keys keys;
  for (const std::string& user : users) {
    for (const std::string& room : rooms) keys.push_back(revocation::room_key(user, room));
  }
  return keys;
}

/// Returns the keys of the list that pair one of the users with one of the rooms.
revocation_keys listed_room_keys(const detail::revocation_driver& driver,
                                 const room_revocations::names& users,
                                 const room_revocations::names& rooms) {
  const std::set<std::string_view> user_set(users.begin(), users.end());
  const std::set<std::string_view> room_set(rooms.begin(), rooms.end());
  revocation_keys keys;
  for (const revocation::entry& listed : driver.entries()) {
    const auto [user, room] = revocation::split_room_key(listed.user);
    if (!room.empty() && user_set.contains(user) && room_set.contains(room))
      keys.push_back(listed.user);
  }
  return keys;
}

// Sends the revocation before the task is awaited. An error or an empty list in `keys` becomes the
// result at once.
task<unconfirmed_nodes> begin_revoking(detail::revocation_driver& driver,
                                       outcome<revocation_keys> keys,
                                       std::optional<revocations::wall_time> until) {
  const auto end = until.transform([](revocations::wall_time time) {
    return static_cast<revocation::wall_time>(
        std::max(time, revocations::wall_time()).time_since_epoch().count());
  });
  auto result = std::make_shared<detail::early_result<std::vector<std::string>>>();
  if (!keys || keys->empty()) {
    result->set(std::move(keys));
  } else {
    driver.revoke(std::move(*keys), end,
                  [result](unconfirmed_nodes missing) { result->set(std::move(missing)); });
  }
  return detail::early_result<std::vector<std::string>>::wait(std::move(result));
}

task<unconfirmed_nodes> revoke_at(revocation_driver_ptr driver, std::string user,
                                  std::optional<revocations::wall_time> until) {
  const revocation_keys keys(1, user);
  if (const auto error = check_sizes("user", keys, revocation::user_bytes_max)) co_return *error;
  co_return co_await begin_revoking(*driver, keys, until);
}

/// Finds the revoked keys among `keys`, and returns what `convert` makes of them. Waits once if the
/// node does not have the list yet.
template <class T, class Convert>
task<outcome<T>> covered_at(revocation_driver_ptr driver, std::string user, revocation_keys keys,
                            std::optional<double> iat, Convert convert) {
  auto revoked_keys = driver->covered(user, keys, iat);
  if (!revoked_keys) {
    co_await completion<>([&](auto done) { driver->await_list(std::move(done)); });
    revoked_keys = driver->covered(user, keys, iat);
  }
  if (!revoked_keys)
    co_return failure{"unavailable",
                      fmt::format("this node does not have the list of {}", driver->kind.content)};
  co_return outcome<T>(convert(std::move(*revoked_keys)));
}

detail::readiness::start_wait list_wait(revocation_driver_ptr driver) {
  return [driver = std::move(driver)](bool is_alone) {
    if (driver->is_fetching(is_alone))
      return fmt::format("{}: it has {} {} so far", detail::readiness::copies_reason,
                         driver->size(), driver->kind.content);
    if (!driver->awaits_store()) return std::string();
    return fmt::format("{}: the store with the {} does not answer",
                       detail::readiness::admission_reason, driver->kind.content);
  };
}

}  // namespace

revocations::revocations(server& io, std::size_t users_max, const std::string& folder)
    : nsp_(io.sockets().ref()) {
  const std::string& state_dir = io.parts_->settings.cluster.state_dir;
  driver_ = io.parts_->registry.add_revocations(revocation::user_list, users_max, io.cluster(),
                                                state_dir.empty() ? folder : state_dir);
  io.parts_->ready.wait_at_start(list_wait(driver_));
}

task<unconfirmed_nodes> revocations::set(std::string user, std::optional<wall_time> until) const {
  return revoke_at(driver_, std::move(user), until);
}

void revocations::note_token(std::optional<double> iat, double exp) const {
  driver_->note_token(iat, exp);
}

task<outcome<bool>> revocations::covers(std::string user, std::optional<double> iat) const {
  revocation_keys keys{user};
  return covered_at<bool>(
      driver_, std::move(user), std::move(keys), iat,
      [](const revocation_keys& revoked_keys) { return !revoked_keys.empty(); });
}

std::size_t revocations::size() const {
  return driver_->size();
}

void revocations::add_handler(std::function<void(const std::string&)> handler) const {
  driver_->add_handler(std::move(handler));
}

// -- rooms ----------------------------------------------------------------------------------------

room_revocations::room_revocations(server& io, std::size_t pairs_max, const std::string& folder)
    : nsp_(io.sockets().ref()) {
  const std::string& state_dir = io.parts_->settings.cluster.state_dir;
  driver_ = io.parts_->registry.add_revocations(revocation::room_list, pairs_max, io.cluster(),
                                                state_dir.empty() ? folder : state_dir);
  io.parts_->ready.wait_at_start(list_wait(driver_));
}

task<unconfirmed_nodes> room_revocations::set(const names& users, const names& rooms,
                                              std::optional<revocations::wall_time> until) const {
  return begin_revoking(*driver_, room_keys(users, rooms), until);
}

task<unconfirmed_nodes> room_revocations::lift(const names& users, const names& rooms) const {
  // The pairs of a large call may far outnumber the list, so the list is then searched instead.
  constexpr std::size_t looked_up_pairs_max = 10'000;
  outcome<revocation_keys> keys =
      users.size() * rooms.size() <= looked_up_pairs_max
          ? room_keys(users, rooms)
          : outcome<revocation_keys>(listed_room_keys(*driver_, users, rooms));
  if (keys) *keys = driver_->liftable(std::move(*keys));
  return begin_revoking(*driver_, std::move(keys), revocations::wall_time());
}

void room_revocations::note_token(std::optional<double> iat, double exp) const {
  driver_->note_token(iat, exp);
}

task<outcome<room_revocations::names>> room_revocations::covered(std::string user,
                                                                 const names& rooms,
                                                                 std::optional<double> iat) const {
  revocation_keys keys;
  if (user.size() <= revocation::user_bytes_max) {
    for (const std::string& room : rooms) keys.push_back(revocation::room_key(user, room));
  }
  return covered_at<names>(driver_, std::move(user), std::move(keys), iat,
                           [](revocation_keys revoked_keys) {
                             for (std::string& key : revoked_keys)
                               key = std::string(revocation::split_room_key(key).second);
                             return revoked_keys;
                           });
}

bool room_revocations::has(std::string_view user, std::string_view room,
                           std::optional<double> iat) const {
  return user.size() <= revocation::user_bytes_max &&
         driver_->has(revocation::room_key(user, room), iat);
}

std::size_t room_revocations::size() const {
  return driver_->size();
}

void room_revocations::add_handler(
    std::function<void(const std::string&, const std::string&)> handler) const {
  driver_->add_handler([handler = std::move(handler)](const std::string& key) {
    const auto [user, room] = revocation::split_room_key(key);
    handler(std::string(user), std::string(room));
  });
}

}  // namespace gossamer
