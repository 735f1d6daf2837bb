// What the handlers of backend mode share. Each of them keeps it alive. Any thread.
#pragma once

#include "gateway/program/backend/access_log.hpp"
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

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace gossamer::backend {

struct context {
  context(server& its_server, settings its_settings, server_facts its_facts, const secrets& all)
      : io(its_server),
        how(std::move(its_settings)),
        facts(std::move(its_facts)),
        revoked(io, how.revocations_max, facts.state_folder),
        barred(io, how.room_revocations_max, facts.state_folder),
        rates(how.user_events_max),
        join_rates(how.joins_per_second()),
        whisper_rates(how.user_whispers_max),
        history_rates(how.user_history_reads_max),
        queue_bytes(how.hook_queue_bytes_max) {
    try {
      if (how.has_keys()) checker.emplace(how.token_rules(all.tokens, facts.log));
    } catch (const std::invalid_argument& wrong) {
      throw std::invalid_argument(std::string("auth_") + wrong.what());
    }
    if (!how.hooks.empty())
      hooks.emplace(how, all, facts.body_bytes_max, queue_bytes, metrics, facts.log, io);
    if (!how.history.rooms.empty() || !how.history_rules.empty())
      past.emplace(io, how.full_history());
    if (!how.presence_rooms.empty()) {
      online.emplace(io, "backend",
                     presence_options{.linger = how.presence_linger, .sends_updates = true});
    }
  }

  [[nodiscard]] bool has_history(const std::string& room) const {
    return past && !past->of(room).check();
  }

  /// Counts and logs it. `action` is connect, refresh or join. Runs on: the socket's lane.
  void note_refusal(const std::string& action, const socket& who, std::string user, names rooms,
                    const denial& why) {
    metrics.count_refusal(action, why.cause);
    access.add({action + "_refused", why.cause, std::move(user), std::move(rooms), why.detail},
               &who);
  }

  /// Not sent if the socket ends first. Runs on: its lane.
  [[nodiscard]] task<hook_reply> call_hook(hook_type type, socket who, account_id account,
                                           std::string body) {
    co_return co_await completion<hook_reply>([&](auto done) {
      hooks->send({.type = type,
                   .body = std::move(body),
                   .done = std::move(done),
                   .abandoned = who.stop_token(),
                   .account = account});
    });
  }

  server& io;  // only for handlers
  const settings how;
  const server_facts facts;
  const counters metrics;
  access_log access{io, facts.log, facts.allows_eio3};
  std::optional<token_checker> checker;
  const revocations revoked;
  const room_revocations barred;
  rate_table rates;
  rate_table join_rates;
  rate_table whisper_rates;
  rate_table history_rates;
  rate_table connect_rates{10};  // by connection
  // A page of history may have megabytes, so an account reads few at once.
  const keyed_semaphore reads_of_room{1};
  const keyed_semaphore reads_of_account{16};
  const byte_budget read_bytes{std::size_t{16} << 20U};  // of the requests, while they wait
  recent_removals removals;
  std::mutex counting_sockets;  // from the count of a user's sockets until the new one has joined
  std::atomic<bool> has_warned_of_audience{false};
  const byte_budget queue_bytes;
  std::optional<hook_client> hooks;
  std::optional<presence> online;
  std::optional<history> past;
};

using context_ptr = std::shared_ptr<context>;

}  // namespace gossamer::backend
