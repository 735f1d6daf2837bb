// Finds the primary Redis server behind a URL and logs in, one step at a time.
//
//     each sentinel, each of its addresses: [AUTH] -> get-master-addr-by-name
//     each address of the server:           AUTH or PING -> role and mode
//
// HELLO tells role and mode, and no ACL can forbid it. Where it is missing, INFO, ROLE and CLUSTER
// INFO are tried. A server that tells no role counts as a primary. Redis Cluster is refused.
//
// If a URL without sentinels leads only to replicas, the first one is taken: its subscribers still
// hear what is published on its primary.
//
// Pure: the caller executes each step, and reports its outcome.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/redis/failure.hpp"
#include "runtime/redis/resp_hiredis.hpp"
#include "runtime/redis/url.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::redis {

struct target {
  endpoint address;  // An IP address or a path, never a DNS name.
  std::string name;  // The name that the server's certificate must have.
};

/// What the replies to HELLO, INFO, ROLE and CLUSTER INFO have told. An empty field is unknown.
struct server_facts {
  std::optional<bool> is_replica;
  std::optional<bool> is_cluster;
  bool is_sentinel = false;
  void learn(std::string_view command, const reply& answer);
};

struct found_server {
  target destination;
  bool is_replica = false;
  /// The command to which the server answers with its role; empty if there is none.
  std::vector<std::string_view> role_command{};
  /// True if `answer`, a reply to `role_command`, shows that the server has become the primary, or
  /// a replica.
  [[nodiscard]] bool has_changed_role(const reply& answer) const;
};

class dialer {
 public:
  /// The most addresses that are tried for one name.
  static constexpr std::size_t addresses_max = 16;
  /// The time for one reply is short while other addresses remain, and long at the last address.
  static constexpr duration short_timeout = seconds(2);
  static constexpr duration long_timeout = seconds(5);

  struct resolve {
    std::string name;
  };
  /// The step that sends a command. Its words live as long as the dialer.
  struct send {
    /// If set, first replace the connection by one to this server.
    std::optional<target> connect_to;
    std::vector<std::string_view> words;
    duration timeout;
  };
  /// What the caller must do next. `found_server` and `failure` end the search. After
  /// `found_server`, the caller's last connection is logged in to that server.
  using step = std::variant<resolve, send, found_server, failure>;

  /// `location` must outlive the dialer.
  explicit dialer(const url& location) : location_(location) {}

  // Call one of these three first.
  [[nodiscard]] step find() { return next_address(); }
  /// Fails unless the URL now leads to a primary at another address.
  [[nodiscard]] step find_other_than(const endpoint& current);
  /// Logs in to a known server, without asking for its role.
  [[nodiscard]] step log_in(const target& server);

  [[nodiscard]] step resolved(const std::vector<std::string>& addresses);
  [[nodiscard]] step replied(const reply& answer);
  /// Call it if the connection has failed, or the reply is late.
  [[nodiscard]] step broke(const failure& error);

 private:
  enum class stage : std::uint8_t { login, master_address, facts };

  [[nodiscard]] step look_up(endpoint server, bool is_sentinel);
  [[nodiscard]] step next_address();
  [[nodiscard]] step connect(std::deque<target>& candidates);
  [[nodiscard]] send command(stage next_stage, std::vector<std::string_view> words);
  [[nodiscard]] send auth(const credentials& login);
  [[nodiscard]] send ask_for_master();
  [[nodiscard]] step on_login(const reply& answer);
  [[nodiscard]] step on_master_address(const reply& answer);
  [[nodiscard]] step ask_for_facts();
  [[nodiscard]] step judge();
  [[nodiscard]] bool has_more() const;
  void note_failure(const std::string& server_name, const failure& error);

  const url& location_;
  std::optional<endpoint> avoided_;
  bool only_logs_in_ = false;
  std::size_t next_host_ = 0;  // The index of the next of the URL's endpoints.
  endpoint resolving_;
  bool resolves_sentinel_ = false;
  std::deque<target> sentinels_;
  std::deque<target> servers_;
  std::optional<target> replica_;  // The first replica that was found, as a last resort.
  bool takes_replica_ = false;
  std::optional<failure> failure_;  // All failures so far, joined into one.

  // These members describe the present connection.
  found_server current_;
  bool at_sentinel_ = false;
  bool has_sent_auth_ = false;
  stage stage_ = stage::login;
  std::size_t probe_ = 0;
  server_facts facts_;
};

}  // namespace gossamer::redis
