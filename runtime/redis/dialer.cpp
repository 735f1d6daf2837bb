#include "runtime/redis/dialer.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace gossamer::redis {
namespace {

namespace posix = boost::system::errc;

struct probe {
  std::string_view command;
  std::string_view argument;
  bool tells_role;  // otherwise only the mode
  [[nodiscard]] std::vector<std::string_view> words() const {
    return argument.empty() ? std::vector{command} : std::vector{command, argument};
  }
};
constexpr std::array probes{probe{"HELLO", "2", true}, probe{"INFO", "replication", true},
                            probe{"ROLE", "", true}, probe{"INFO", "cluster", false},
                            probe{"CLUSTER", "INFO", false}};

bool names_replica(std::string_view role) {
  return role.starts_with("slave") || role.starts_with("replica");
}

}  // namespace

void server_facts::learn(std::string_view command, const reply& from) {
  if (!from.error.empty() || from.values.empty()) return;
  const auto& all = from.values;
  if (command == "HELLO") {
    // Pairs, until the list of modules.
    for (std::size_t i = 0; i + 1 < all.size() && all[i] != "modules"; i += 2) {
      if (all[i] == "role") is_replica = names_replica(all[i + 1]);
      if (all[i] != "mode") continue;
      is_cluster = all[i + 1] == "cluster";
      is_sentinel = all[i + 1] == "sentinel";
    }
  } else if (command == "ROLE") {
    is_replica = names_replica(all[0]);
    is_sentinel = all[0] == "sentinel";
  } else if (command == "CLUSTER") {
    is_cluster = all[0].find("cluster_state:") != std::string_view::npos;
  } else {
    const auto after = [text = all[0]](std::string_view key) {
      const auto at = text.find(key);
      return at == std::string_view::npos ? std::string_view() : text.substr(at + key.size());
    };
    if (const auto role = after("\nrole:"); !role.empty()) is_replica = names_replica(role);
    if (const auto on = after("cluster_enabled:"); !on.empty()) is_cluster = on[0] == '1';
  }
}

bool found_server::has_changed_role(const reply& to_role_command) const {
  server_facts facts;
  facts.learn(role_command.front(), to_role_command);
  return facts.is_replica.value_or(is_replica) != is_replica;
}

// -- which address is next ------------------------------------------------------------------------

dialer::step dialer::find_other_than(const endpoint& current) {
  avoided_ = current;
  return next_address();
}

dialer::step dialer::log_in(const target& server) {
  only_logs_in_ = true;
  next_host_ = where_.at.size();
  servers_ = {server};
  return next_address();
}

bool dialer::has_more() const {
  return !servers_.empty() || !sentinels_.empty() || next_host_ < where_.at.size();
}

dialer::step dialer::next_address() {
  if (!servers_.empty()) return connect(servers_);
  if (!sentinels_.empty()) return connect(sentinels_);
  if (has_more()) return look_up(where_.at[next_host_++], !where_.master.empty());
  if (replica_ && !std::exchange(takes_replica_, true)) {
    servers_ = {*replica_};
    return connect(servers_);
  }
  return failed_.value_or(failure(posix::no_such_device_or_address, "there is no other server"));
}

dialer::step dialer::look_up(endpoint server, bool is_sentinel) {
  resolving_ = std::move(server);
  resolves_sentinel_ = is_sentinel;
  if (resolving_.is_name()) return resolve{resolving_.host};
  return resolved({resolving_.host});
}

dialer::step dialer::resolved(const std::vector<std::string>& addresses) {
  auto& to = resolves_sentinel_ ? sentinels_ : servers_;
  const auto& name = where_.server_name.empty() ? resolving_.host : where_.server_name;
  for (const auto& one : addresses) {
    const int family = one.find(':') == std::string::npos ? 4 : 6;
    if (resolving_.is_name() && where_.family != 0 && where_.family != family) continue;
    const endpoint address{one, resolving_.port, resolving_.is_path};
    if (resolves_sentinel_ || address != avoided_) {
      if (to.size() < addresses_max) to.push_back({address, name});
    } else if (!where_.master.empty()) {
      return failure(posix::already_connected, "the sentinel names the same server");
    }
  }
  if (to.empty()) note(resolving_.host, {posix::host_unreachable, "this name has no address"});
  return next_address();
}

void dialer::note(const std::string& who, const failure& why) {
  constexpr std::size_t text_max = 600;
  const auto text = who + ": " + why.text;
  if (!failed_) return (void)failed_.emplace(why.code, text);
  if (failed_->text.size() < text_max) failed_->text += "; " + text;
  if (failed_->code != posix::permission_denied) failed_->code = why.code;
}

dialer::step dialer::broke(const failure& why) {
  note((at_sentinel_ ? "sentinel " : "") + current_.at.address.text(), why);
  return next_address();
}

// -- one connection -------------------------------------------------------------------------------

dialer::send dialer::command(stage of, std::vector<std::string_view> words) {
  stage_ = of;
  return {std::nullopt, std::move(words), has_more() ? short_timeout : long_timeout};
}

dialer::send dialer::auth(const credentials& with) {
  has_sent_auth_ = true;
  if (with.user.empty()) return command(stage::login, {"AUTH", with.password});
  return command(stage::login, {"AUTH", with.user, with.password});
}

dialer::send dialer::ask_for_master() {
  return command(stage::master_address, {"SENTINEL", "get-master-addr-by-name", where_.master});
}

dialer::step dialer::connect(std::deque<target>& from) {
  current_ = {std::move(from.front())};
  from.pop_front();
  at_sentinel_ = &from == &sentinels_;
  has_sent_auth_ = false;
  probe_ = 0;
  facts_ = {};
  const auto& login = at_sentinel_ ? where_.sentinel_login : where_.login;
  auto first = !login.empty() ? auth(login)
               : at_sentinel_ ? ask_for_master()
                              : command(stage::login, {"PING"});
  first.connect_to = current_.at;
  return first;
}

dialer::step dialer::replied(const reply& with) {
  if (stage_ == stage::login) return on_login(with);
  if (stage_ == stage::master_address) return on_master_address(with);
  const auto& asked = probes.at(probe_++);
  facts_.learn(asked.command, with);
  if (facts_.is_replica && current_.role_command.empty()) current_.role_command = asked.words();
  return ask_for_facts();
}

dialer::step dialer::on_login(const reply& with) {
  // An emitter's user may have no right but to publish.
  const bool may_not_ping = !has_sent_auth_ && with.error.starts_with("NOPERM");
  if (!with.error.empty() && !may_not_ping) {
    const bool is_login = has_sent_auth_ || with.error.starts_with("NOAUTH");
    const bool is_primarys = at_sentinel_ && where_.sentinel_login.empty();
    const auto* const hint =
        is_primarys ? " (it got the primary's password: set sentinel_password)" : "";
    return broke({is_login ? posix::permission_denied : posix::operation_not_permitted,
                  with.error_text() + hint});
  }
  const std::vector<std::string_view> expected{has_sent_auth_ ? "OK" : "PONG"};
  if (!may_not_ping && with.values != expected) {
    return broke({posix::protocol_error, "it is no Redis server"});
  }
  if (at_sentinel_) return ask_for_master();
  return only_logs_in_ ? step(current_) : ask_for_facts();
}

dialer::step dialer::on_master_address(const reply& with) {
  const bool wants_login = with.error.starts_with("NOAUTH") || with.error.starts_with("NOPERM");
  if (wants_login && !has_sent_auth_ && !where_.login.empty()) return auth(where_.login);
  if (!with.error.empty()) {
    return broke({wants_login ? posix::permission_denied : posix::operation_not_permitted,
                  with.error_text()});
  }
  const auto& all = with.values;
  std::uint16_t port = 0;
  if (all.size() == 2) (void)std::from_chars(all[1].data(), all[1].data() + all[1].size(), port);
  const auto is_blank = [](unsigned char c) { return c <= ' '; };
  if (port == 0 || all[0].empty() || std::any_of(all[0].begin(), all[0].end(), is_blank)) {
    return broke({posix::no_such_device_or_address, "it does not know " + where_.master});
  }
  return look_up({std::string(all[0]), port}, false);
}

dialer::step dialer::ask_for_facts() {
  for (; probe_ < probes.size() && !facts_.is_sentinel; ++probe_) {
    const auto& next = probes.at(probe_);
    if (!(next.tells_role ? facts_.is_replica : facts_.is_cluster).has_value()) {
      return command(stage::facts, next.words());
    }
  }
  return judge();
}

dialer::step dialer::judge() {
  if (facts_.is_sentinel) {
    return broke({posix::not_supported, "it is a sentinel: use redis+sentinel://host/name"});
  }
  if (facts_.is_cluster.value_or(false)) {
    return broke({posix::not_supported,
                  "Redis Cluster is not supported: give one server, or Redis Sentinel"});
  }
  current_.is_replica = facts_.is_replica.value_or(false);
  if (!current_.is_replica || takes_replica_) return current_;
  if (where_.master.empty() && !avoided_ && !replica_) {
    if (!has_more()) return current_;
    replica_ = current_.at;
  }
  return broke({posix::read_only_file_system, "it is a replica"});
}

}  // namespace gossamer::redis
