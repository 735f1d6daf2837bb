#include "gossamer/revocations.hpp"

#include "gateway/cluster/revocation_host.hpp"
#include "gateway/server/server_parts.hpp"
#include "gossamer/waiting.hpp"

#include <algorithm>
#include <utility>

namespace gossamer {
namespace {

using revocation_host_ptr = std::shared_ptr<detail::revocation_host>;
using unconfirmed_nodes = outcome<std::vector<std::string>>;

task<unconfirmed_nodes> revoke_at(revocation_host_ptr host, std::string user,
                                  revocation::wall_time until) {
  co_return co_await completion<unconfirmed_nodes>(
      [&](auto done) { host->revoke(std::move(user), until, std::move(done)); });
}

task<outcome<bool>> is_revoked_at(revocation_host_ptr host, std::string user,
                                  std::optional<double> iat) {
  std::optional<bool> known = host->covers(user, iat);
  if (!known) {
    co_await completion<>([&](auto done) { host->await_list(std::move(done)); });
    known = host->covers(user, iat);
  }
  if (!known) co_return failure{"unavailable", "this node does not have the list of revoked users"};
  co_return outcome<bool>(*known);
}

}  // namespace

revocations::revocations(server& io, std::size_t users_max, const std::string& folder)
    : in_(io.sockets().ref()) {
  const std::string& state_dir = io.parts_->settings.cluster.state_dir;
  host_ = io.parts_->registry.add_revocations(users_max, io.cluster(),
                                              state_dir.empty() ? folder : state_dir);
}

task<unconfirmed_nodes> revocations::set(std::string user, wall_time until) const {
  const auto end = std::max(until, wall_time()).time_since_epoch().count();
  return revoke_at(host_, std::move(user), static_cast<revocation::wall_time>(end));
}

task<outcome<bool>> revocations::covers(std::string user, std::optional<double> iat) const {
  return is_revoked_at(host_, std::move(user), iat);
}

std::size_t revocations::size() const {
  return host_->size();
}

void revocations::add_handler(std::function<void(const std::string&)> handler) const {
  host_->add_handler(std::move(handler));
}

}  // namespace gossamer
