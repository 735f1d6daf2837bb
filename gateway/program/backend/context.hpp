// The settings, limits and services that all handlers of backend mode share. Each handler keeps the
// context alive.
//
// Runs on: any thread.
#pragma once

#include "gateway/program/backend/access_log.hpp"
#include "gateway/program/backend/client_limits.hpp"
#include "gateway/program/backend/counters.hpp"
#include "gateway/program/backend/hook_client.hpp"
#include "gateway/program/backend/keyed_semaphore.hpp"
#include "gateway/program/backend/recent_removals.hpp"
#include "gossamer/history.hpp"
#include "gossamer/presence.hpp"
#include "gossamer/revocations.hpp"
#include "gossamer/tokens.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/sync/rate_table.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace gossamer::backend {

struct context {
  context(server& host, settings backend_settings, server_facts host_facts, const secrets& keys)
      : io(host),
        config(std::move(backend_settings)),
        facts(std::move(host_facts)),
        revoked(io, config.revocations_max, facts.state_folder),
        barred(io, config.room_revocations_max, facts.state_folder),
        event_rates(config.user_events_max),
        join_rates(config.joins_per_second()),
        whisper_rates(config.user_whispers_max),
        history_rates(config.user_history_reads_max),
        queue_bytes(config.hook_queue_bytes_max) {
    try {
      if (config.has_keys()) checker.emplace(config.token_rules(keys.tokens, facts.log));
    } catch (const std::invalid_argument& error) {
      throw std::invalid_argument(std::string("auth_") + error.what());
    }
    if (!config.hooks.empty())
      hooks.emplace(config, keys, facts.body_bytes_max, queue_bytes, metrics, facts.log, io);
    if (!config.history.rooms.empty() || !config.history_rules.empty())
      histories.emplace(io, config.full_history());
    if (!config.presence_rooms.empty()) {
      presence_lists.emplace(
          io, "backend", presence_options{.linger = config.presence_linger, .sends_updates = true});
    }
  }

  [[nodiscard]] bool has_history(const std::string& room) const {
    return histories && !histories->of(room).check();
  }

  /// Counts and logs a refusal. `action` is connect, refresh or join. Runs on: the socket's lane.
  void note_refusal(const std::string& action, const socket& client, std::string user, names rooms,
                    const denial& error) {
    metrics.count_refusal(action, error.cause);
    access.add({action + "_refused", error.cause, std::move(user), std::move(rooms), error.detail},
               &client);
  }

  /// Asks a hook. The request is not sent if the socket ends first. Runs on: the socket's lane.
  [[nodiscard]] task<hook_reply> call_hook(hook_type type, socket client, account_id account,
                                           std::string body) {
    hook_reply reply = co_await completion<hook_reply>([&](auto done) {
      hooks->send({.type = type,
                   .body = std::move(body),
                   .done = std::move(done),
                   .abandoned = client.stop_token(),
                   .account = account});
    });
    for (const auto& initial : reply.events)
      check_for_clients("a hook's reply", packet_kind::stored_event, initial.arguments,
                        initial.name);
    co_return reply;
  }

  /// Returns `refusal_by_clients`, and logs it at most once a minute for each `origin`.
  std::string check_for_clients(std::string_view origin, packet_kind kind, const args& arguments,
                                std::string_view event = {}, std::string_view room = {}) {
    std::string warning = refusal_by_clients(facts, kind, arguments.size());
    const std::uint64_t subject = std::hash<std::string_view>()(origin);
    if (warning.empty() || !warning_rates.allows(subject, clock::now())) return warning;
    (void)warning_rates.spend(subject, 59, clock::now());  // The line takes a minute's allowance.
    facts.log.warn("{}: {} event={:.128} room={:.128}", origin, warning, event, room);
    return warning;
  }

  server& io;  // Only handlers may use the server, because the context can outlive it.
  const settings config;
  const server_facts facts;
  const counters metrics;
  access_log access{io, facts.log, facts.allows_eio3};
  std::optional<token_checker> checker;
  const revocations revoked;
  const room_revocations barred;
  rate_table event_rates;
  rate_table join_rates;
  rate_table whisper_rates;
  rate_table history_rates;
  rate_table connect_rates{10};  // Limits the connects on each connection.
  // A page of history may have megabytes, so an account reads few at once.
  const keyed_semaphore reads_of_room{1};
  const keyed_semaphore reads_of_account{16};
  /// Bounds the requests for history that wait.
  const byte_budget read_bytes{std::size_t{16} << 20U};
  recent_removals removals;
  /// Held from the count of a user's sockets until the new socket has joined the user's room.
  std::mutex socket_count_mutex;
  rate_table warning_rates{1};
  const byte_budget queue_bytes;
  /// All events that wait for a hook's reply have one share of `queue_bytes`, like a single socket.
  const byte_budget::share held_share = std::make_shared<std::size_t>(0);
  std::optional<hook_client> hooks;
  std::optional<presence> presence_lists;
  std::optional<history> histories;
};

using context_ptr = std::shared_ptr<context>;

}  // namespace gossamer::backend
