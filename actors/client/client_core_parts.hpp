// The private types of `client_core`. Only client_core.cpp includes this.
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

/// A client's attempt to join one namespace, from its CONNECT to the answer.
struct client_core::pending_join final : timer {
  pending_join(client_core& core, std::string_view name, args connect_auth)
      : owner(core), nsp(name), auth(std::move(connect_auth)) {}
  void on_timer(time_point) override;  // Refuses the join, which destroys this object.

  client_core& owner;
  const std::string nsp;
  args auth;
  std::optional<join_procedure> state;
  std::vector<nsp_core*> parents;
  nsp_core* entered_nsp = nullptr;
  std::optional<return_ticket> ticket;  // The earlier session that the client wants back.
  recovery_offset offset = no_offset;   // The offset in the CONNECT, even without a ticket.
  std::uint64_t request_number = 0;     // Identifies the answer that the join waits for.
  std::size_t restarts = 0;             // The earlier attempts that the client gave up.
  refusal rejection;                    // The reason that a middleware gave for refusing.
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

// A namespace from which the server has just disconnected the client. The client may have sent more
// packets before it knew.
struct client_core::left_namespace {
  std::string name;
  time_point until;
};
inline constexpr milliseconds late_packet_time{30'000};
inline constexpr std::size_t left_namespaces_max = 16;  // Beyond it, the oldest is forgotten.

/// The state that few clients need, so that an ordinary client does not pay for it.
struct client_core::cold_state {
  std::vector<entry> entries;  // The client's namespaces beyond the first.
  std::shared_ptr<client_core*> self;
  parser_memory_ptr unfinished;       // What a parser keeps between the messages of one packet.
  std::shared_ptr<work_holder> work;  // Null until a packet leaves unfinished work.
  bool is_budget_check_posted = false;
  std::vector<left_namespace> left;
};

}  // namespace gossamer::detail
