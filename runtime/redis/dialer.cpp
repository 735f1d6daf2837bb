// A state machine that tries the sentinels and addresses of a URL until it is logged in to the
// primary Redis server. It does no I/O: each function returns the next step for its caller.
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
  bool tells_role;  // If false, the reply tells only whether the server is a Redis Cluster.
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

void server_facts::learn(std::string_view command, const reply& answer) {
  if (!answer.error.empty() || answer.values.empty()) return;
  const auto& values = answer.values;
  if (command == "HELLO") {
    // The reply has pairs of a name and a value, up to the list of modules.
    for (std::size_t i = 0; i + 1 < values.size() && values[i] != "modules"; i += 2) {
      if (values[i] == "role") is_replica = names_replica(values[i + 1]);
      if (values[i] != "mode") continue;
      is_cluster = values[i + 1] == "cluster";
      is_sentinel = values[i + 1] == "sentinel";
    }
  } else if (command == "ROLE") {
    is_replica = names_replica(values[0]);
    is_sentinel = values[0] == "sentinel";
  } else if (command == "CLUSTER") {
    is_cluster = values[0].contains("cluster_state:");
  } else {
    const auto after = [text = values[0]](std::string_view key) {
      const auto offset = text.find(key);
      return offset == std::string_view::npos ? std::string_view()
                                              : text.substr(offset + key.size());
    };
    if (const auto role = after("\nrole:"); !role.empty()) is_replica = names_replica(role);
    if (const auto flag = after("cluster_enabled:"); !flag.empty()) is_cluster = flag[0] == '1';
  }
}

bool found_server::has_changed_role(const reply& answer) const {
  server_facts facts;
  facts.learn(role_command.front(), answer);
  return facts.is_replica.value_or(is_replica) != is_replica;
}

// -- which address is next ------------------------------------------------------------------------

dialer::step dialer::find_other_than(const endpoint& current) {
  avoided_ = current;
  return next_address();
}

dialer::step dialer::log_in(const target& server) {
  only_logs_in_ = true;
  next_host_ = location_.endpoints.size();
  servers_ = {server};
  return next_address();
}

bool dialer::has_more() const {
  return !servers_.empty() || !sentinels_.empty() || next_host_ < location_.endpoints.size();
}

dialer::step dialer::next_address() {
  if (!servers_.empty()) return connect(servers_);
  if (!sentinels_.empty()) return connect(sentinels_);
  if (has_more()) return look_up(location_.endpoints[next_host_++], !location_.master.empty());
  if (replica_ && !std::exchange(takes_replica_, true)) {
    servers_ = {*replica_};
    return connect(servers_);
  }
  return failure_.value_or(failure(posix::no_such_device_or_address, "there is no other server"));
}

dialer::step dialer::look_up(endpoint server, bool is_sentinel) {
  resolving_ = std::move(server);
  resolves_sentinel_ = is_sentinel;
  if (resolving_.is_name()) return resolve{resolving_.host};
  return resolved({resolving_.host});
}

dialer::step dialer::resolved(const std::vector<std::string>& addresses) {
  auto& candidates = resolves_sentinel_ ? sentinels_ : servers_;
  const auto& name = location_.server_name.empty() ? resolving_.host : location_.server_name;
  for (const auto& ip : addresses) {
    const int family = !ip.contains(':') ? 4 : 6;
    if (resolving_.is_name() && location_.family != 0 && location_.family != family) continue;
    const endpoint address{ip, resolving_.port, resolving_.is_path};
    if (resolves_sentinel_ || address != avoided_) {
      if (candidates.size() < addresses_max) candidates.push_back({address, name});
    } else if (!location_.master.empty()) {
      return failure(posix::already_connected, "the sentinel names the same server");
    }
  }
  if (candidates.empty())
    note_failure(resolving_.host, {posix::host_unreachable, "this name has no address"});
  return next_address();
}

void dialer::note_failure(const std::string& server_name, const failure& error) {
  constexpr std::size_t text_max = 600;
  const auto text = server_name + ": " + error.text;
  if (!failure_) {
    failure_.emplace(error.code, text);
    return;
  }
  if (failure_->text.size() < text_max) failure_->text += "; " + text;
  if (failure_->code != posix::permission_denied) failure_->code = error.code;
}

dialer::step dialer::broke(const failure& error) {
  note_failure((at_sentinel_ ? "sentinel " : "") + current_.destination.address.text(), error);
  return next_address();
}

// -- one connection -------------------------------------------------------------------------------

dialer::send dialer::command(stage next_stage, std::vector<std::string_view> words) {
  stage_ = next_stage;
  return {std::nullopt, std::move(words), has_more() ? short_timeout : long_timeout};
}

dialer::send dialer::auth(const credentials& login) {
  has_sent_auth_ = true;
  if (login.user.empty()) return command(stage::login, {"AUTH", login.password});
  return command(stage::login, {"AUTH", login.user, login.password});
}

dialer::send dialer::ask_for_master() {
  return command(stage::master_address, {"SENTINEL", "get-master-addr-by-name", location_.master});
}

dialer::step dialer::connect(std::deque<target>& candidates) {
  current_ = {std::move(candidates.front())};
  candidates.pop_front();
  at_sentinel_ = &candidates == &sentinels_;
  has_sent_auth_ = false;
  probe_ = 0;
  facts_ = {};
  const auto& login = at_sentinel_ ? location_.sentinel_login : location_.login;
  auto first = !login.empty() ? auth(login)
               : at_sentinel_ ? ask_for_master()
                              : command(stage::login, {"PING"});
  first.connect_to = current_.destination;
  return first;
}

dialer::step dialer::replied(const reply& answer) {
  if (stage_ == stage::login) return on_login(answer);
  if (stage_ == stage::master_address) return on_master_address(answer);
  const auto& last_probe = probes.at(probe_++);
  facts_.learn(last_probe.command, answer);
  if (facts_.is_replica && current_.role_command.empty())
    current_.role_command = last_probe.words();
  return ask_for_facts();
}

dialer::step dialer::on_login(const reply& answer) {
  // A refused PING is no failure, because an emitter's user may have no right but to publish.
  const bool may_not_ping = !has_sent_auth_ && answer.error.starts_with("NOPERM");
  if (!answer.error.empty() && !may_not_ping) {
    const bool is_login = has_sent_auth_ || answer.error.starts_with("NOAUTH");
    const bool used_primary_login = at_sentinel_ && location_.sentinel_login.empty();
    const auto* const hint =
        used_primary_login ? " (it got the primary's password: set sentinel_password)" : "";
    return broke({is_login ? posix::permission_denied : posix::operation_not_permitted,
                  answer.error_text() + hint});
  }
  const std::vector<std::string_view> expected{has_sent_auth_ ? "OK" : "PONG"};
  if (!may_not_ping && answer.values != expected) {
    return broke({posix::protocol_error, "it is no Redis server"});
  }
  if (at_sentinel_) return ask_for_master();
  return only_logs_in_ ? step(current_) : ask_for_facts();
}

dialer::step dialer::on_master_address(const reply& answer) {
  const bool wants_login = answer.error.starts_with("NOAUTH") || answer.error.starts_with("NOPERM");
  if (wants_login && !has_sent_auth_ && !location_.login.empty()) return auth(location_.login);
  if (!answer.error.empty()) {
    return broke({wants_login ? posix::permission_denied : posix::operation_not_permitted,
                  answer.error_text()});
  }
  const auto& values = answer.values;
  std::uint16_t port = 0;
  if (values.size() == 2)
    (void)std::from_chars(values[1].data(), values[1].data() + values[1].size(), port);
  const auto is_blank = [](unsigned char c) { return c <= ' '; };
  if (port == 0 || values[0].empty() || std::any_of(values[0].begin(), values[0].end(), is_blank)) {
    return broke({posix::no_such_device_or_address, "it does not know " + location_.master});
  }
  return look_up({std::string(values[0]), port}, /*is_sentinel=*/false);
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

/// Accepts the present server if it is a primary, or a replica that is the last resort. Otherwise
/// it goes on to the next address.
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
  if (location_.master.empty() && !avoided_ && !replica_) {
    if (!has_more()) return current_;
    replica_ = current_.destination;
  }
  return broke({posix::read_only_file_system, "it is a replica"});
}

}  // namespace gossamer::redis
