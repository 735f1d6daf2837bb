// Types that the two sources of client_core share. Only they include this.
#pragma once

#include "actors/client/client_core.hpp"
#include "actors/client/join_procedure.hpp"
#include "actors/recovery/recovery.hpp"
#include "runtime/lanes/silence.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

struct client_core::pending_join final : timer {
  pending_join(client_core& core, std::string_view name, args connect_auth)
      : owner(core), nsp(name), auth(std::move(connect_auth)) {}
  void on_timer(time_point) override;  // destroys this

  client_core& owner;
  const std::string nsp;
  args auth;
  std::optional<join_procedure> state;
  std::vector<nsp_core*> parents;
  nsp_core* entered_nsp = nullptr;
  std::optional<return_ticket> ticket;  // names the session to continue
  recovery_offset offset = no_offset;   // as presented, even without a session
  std::uint64_t request_number = 0;     // number of the open request
  std::size_t restarts = 0;             // attempts before this one that were given up
  refusal rejection;                    // the refusal of a middleware
};

// Closes a client that has joined no namespace in time.
struct client_core::join_guard final : timer {
  explicit join_guard(client_core& core) : owner(core) {}
  void on_timer(time_point) override {
    if (has_listened(owner.session_.home(), *this))
      owner.session_.close(disconnect_reason::forced_close);
  }
  client_core& owner;
  time_point opened_at;
};

// A namespace that the server has just left. The client may have sent more packets before it knew.
struct client_core::left_namespace {
  std::string name;
  time_point until;
};
inline constexpr milliseconds late_packet_time{30'000};
inline constexpr std::size_t left_namespaces_max = 16;  // the oldest is dropped first

struct client_core::cold_state {
  std::vector<entry> entries;
  std::shared_ptr<client_core*> self;
  parser_memory_ptr unfinished;
  bool is_budget_check_posted = false;  // a check is on its way
  std::vector<left_namespace> left;
};

}  // namespace gossamer::detail
