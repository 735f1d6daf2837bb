// The rules of backend mode that depend on time or on large numbers. tests/backend has the
// rest.
#include "gateway/program/backend/byte_budget.hpp"
#include "gateway/program/backend/crypto.hpp"
#include "gateway/program/backend/hook_queue.hpp"
#include "gateway/program/backend/idempotency_table.hpp"
#include "gateway/program/backend/keyed_semaphore.hpp"
#include "gateway/program/backend/recent_removals.hpp"
#include "gateway/program/backend/whisper.hpp"
#include "gossamer/json_codec.hpp"

#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <map>

namespace gossamer::backend {
namespace {

using namespace std::chrono_literals;

constexpr time_point t0 = time_point{} + 1h;

TEST(BackendGrant, ShowsAnInfiniteNumberAsNull) {
  EXPECT_TRUE(grant_of({.claims_json = R"({"info":{"x":1e999}})"})->info.at("x").is_null());
}

TEST(BackendGrant, GivesNoticeAt30SecondsOrAThirdOfItsLife) {
  EXPECT_EQ(notice_seconds(1009, 1000, 1004), 3);
  EXPECT_EQ(notice_seconds(1009, std::nullopt, 1003), 2);
  EXPECT_EQ(notice_seconds(1009, 1020, 1003), 2) << "the issuer's clock is ahead";
  EXPECT_EQ(notice_seconds(4600, 1000, 4590), 30);
}

TEST(BackendSettings, AllowNoFewerJoinsThanEventsByDefault) {
  EXPECT_EQ(settings{}.joins_per_second(), 500U);
  EXPECT_EQ(settings{.user_events_max = 0}.joins_per_second(), 0U);
  EXPECT_EQ(settings{.user_events_max = 900}.joins_per_second(), 900U);
  EXPECT_EQ(settings{.user_joins_max = 5}.joins_per_second(), 5U);
}

TEST(BackendWhisper, RefusesWhatAReceiverCouldNotParse) {
  const auto passes = [](const std::string& json, const std::vector<bytes>& binary) {
    return read_whisper(args(R"("room","event",)" + json, 3, binary), "ada",
                        {.whisper_rooms = {"room"}})
        .has_value();
  };
  EXPECT_TRUE(passes(std::string(64, '[') + std::string(64, ']'), {}));
  EXPECT_FALSE(passes(std::string(65, '[') + std::string(65, ']'), {}));
  EXPECT_TRUE(passes(R"({"hasOwnProperty":1})", {}));
  EXPECT_FALSE(passes(R"([{"hasOwn\u0050roperty":{"_placeholder":true,"num":0}}])", {bytes("x")}));
}

TEST(BackendCrypto, DecodesOnlyBase64) {
  EXPECT_EQ(from_base64("YQ=="), "a");
  EXPECT_EQ(from_base64("YWI"), "ab");
  for (const char* text : {"Y", "Y=Q=", "YQ_-", "YWJj    "})
    EXPECT_EQ(from_base64(text), std::nullopt) << text;
}

TEST(BackendByteBudget, GivesSocketsThatKeepSendingEqualSharesAndLeavesRoom) {
  constexpr std::size_t item_bytes = 100'000;
  const byte_budget budget(std::size_t{64} << 20U);
  const std::array shares{std::make_shared<std::size_t>(0), std::make_shared<std::size_t>(0)};
  std::array<std::deque<std::shared_ptr<void>>, 2> waiting;
  for (int round = 0; round < 1000; ++round) {
    for (std::size_t i = 0; i < 2; ++i) {
      if (!waiting.at(i).empty()) waiting.at(i).pop_front();
      while (auto next = budget.reserve(item_bytes, {}, shares.at(i)))
        waiting.at(i).push_back(next);
    }
    ASSERT_TRUE(budget.reserve(1000, {}, std::make_shared<std::size_t>(0)));
    ASSERT_TRUE(budget.reserve_optional(1000, {}));
  }
  EXPECT_NEAR(static_cast<double>(waiting[0].size()), static_cast<double>(waiting[1].size()), 10);
  waiting = {};
  EXPECT_EQ(*shares[0] + *shares[1], 0U);
}

TEST(BackendByteBudget, LeavesRoomBesideManySocketsThatTakeAllTheyCan) {
  const byte_budget budget(std::size_t{64} << 20U);
  std::deque<std::shared_ptr<void>> waiting;
  for (int socket = 0; socket < 20; ++socket) {
    const auto share = std::make_shared<std::size_t>(0);
    for (std::size_t size = 900'000; size != 0; size /= 2) {
      while (auto next = budget.reserve(size, {}, share)) waiting.push_back(next);
    }
  }
  for (int i = 0; i < 1000; ++i)
    ASSERT_TRUE(waiting.emplace_back(budget.reserve_optional(500, {})));
  EXPECT_TRUE(budget.reserve(1000, {}, std::make_shared<std::size_t>(0)));
}

TEST(BackendByteBudget, GivesOptionalItemsAtMostHalf) {
  const byte_budget budget(100'000);
  const auto first = budget.reserve_optional(40'000, {});
  EXPECT_TRUE(first);
  EXPECT_FALSE(budget.reserve_optional(10'000, {}));
  EXPECT_TRUE(budget.reserve(50'000, {}));
  EXPECT_FALSE(budget.reserve(60'000, {}));
}

TEST(BackendByteBudget, LeavesRoomBesideAnAccountWithManySmallItems) {
  const byte_budget budget(std::size_t{4} << 20U);
  std::deque<std::shared_ptr<void>> waiting;
  while (auto next = budget.reserve_optional(100, user_account("many"))) waiting.push_back(next);
  while (auto next = budget.reserve(100, user_account("many"))) waiting.push_back(next);
  for (int i = 0; i < 20; ++i) {
    EXPECT_TRUE(waiting.emplace_back(budget.reserve(100, user_account("one"))));
    EXPECT_TRUE(waiting.emplace_back(budget.reserve_optional(100, user_account("one"))));
  }
}

TEST(BackendHookQueue, GivesAnAddressAllConnectionsUntilAnotherOneWaits) {
  hook_queue queue(4, 5s);
  for (int i = 0; i < 100; ++i) queue.push({.account = address_account("127.0.0.2")}, t0);
  hook_request running;
  for (int i = 0; i < 4; ++i) running = queue.start_next(t0).value();
  queue.push({.id = "other", .account = address_account("127.0.0.3")}, t0);
  EXPECT_TRUE(queue.end(std::move(running), false, t0));
  EXPECT_EQ(queue.start_next(t0).value().id, "other");
}

TEST(BackendHookQueue, LetsTheDisconnectsOfAccountsTakeTurns) {
  hook_queue queue(6, 5s);
  for (int i = 0; i < 100; ++i)
    queue.push({.type = hook_type::disconnect, .id = "many", .account = user_account("many")}, t0);
  queue.push({.type = hook_type::disconnect, .id = "one", .account = user_account("one")}, t0);
  for (const char* id : {"many", "many", "one"}) EXPECT_EQ(queue.start_next(t0).value().id, id);
}

TEST(BackendKeyedSemaphore, HoldsUpOnlyItsKeyAndPassesPermitsOnInOrder) {
  const keyed_semaphore limit(1);
  keyed_semaphore::permit first;
  keyed_semaphore::permit other;
  int count = 0;
  limit.acquire(1, [&](auto granted) { first = granted; });
  for (int i = 0; i < 100'000; ++i)
    limit.acquire(1, [&count, i](auto) { count += count == i ? 1 : 0; });
  limit.acquire(2, [&](auto granted) { other = granted; });
  EXPECT_TRUE(other);
  EXPECT_EQ(count, 0);
  first.reset();
  EXPECT_EQ(count, 100'000);
}

TEST(BackendHookQueue, TimesARequestFromItsArrival) {
  hook_queue queue(1, 5s);
  queue.push({hook_type::event, "first"}, t0);
  queue.push({hook_type::join, "second"}, t0);
  queue.push({hook_type::connect, "third"}, t0 + 2s);
  auto first = queue.start_next(t0);
  EXPECT_FALSE(queue.start_next(t0));
  EXPECT_EQ(queue.next_deadline(), t0 + 5s);
  EXPECT_FALSE(queue.take_late(t0 + 4s));
  EXPECT_TRUE(queue.end(std::move(first.value()), true, t0 + 5s)) << "no retry";
  EXPECT_EQ(queue.take_late(t0 + 5s).value().id, "second");
  EXPECT_EQ(queue.start_next(t0 + 5s).value().deadline, t0 + 7s);
}

TEST(BackendHookQueue, KeepsAQuarterFromOneUserAndStillTimesThatUsersRequests) {
  hook_queue queue(4, 5s);
  for (int i = 0; i < 6; ++i)
    queue.push({.id = std::to_string(i), .account = user_account("many")}, t0);
  std::vector<hook_request> running;
  while (auto next = queue.start_next(t0)) running.push_back(std::move(*next));
  ASSERT_EQ(running.size(), 3U);
  EXPECT_FALSE(queue.is_free(user_account("many")));
  queue.push({.id = "other", .account = user_account("one")}, t0);
  EXPECT_EQ(queue.end(queue.start_next(t0).value(), false, t0).value().id, "other");
  (void)queue.end(running[0], false, t0 + 1s);
  running[0] = queue.start_next(t0 + 1s).value();
  for (const auto& one : running) (void)queue.end(one, true, t0 + 5s);
  for (const char* id : {"4", "5"}) EXPECT_EQ(queue.take_late(t0 + 5s).value().id, id);
  EXPECT_TRUE(queue.is_idle() && queue.is_free(user_account("many")));
}

TEST(BackendHookQueue, KeepsAnsweringInALongOverload) {
  hook_queue queue(1, 5s);
  std::optional<hook_request> running;
  int in_time = 0;
  for (time_point now = t0; now < t0 + 100s; now += 500ms) {  // twice what the backend can do
    queue.push({hook_type::event}, now);
    if ((now - t0) % 1s != 0s) continue;
    if (running) (void)queue.end(std::move(*running), false, now);
    while (queue.take_late(now)) {
    }
    running = queue.start_next(now);
    in_time += running.value().deadline >= now + 1s ? 1 : 0;
  }
  EXPECT_EQ(in_time, 100);
}

TEST(BackendRemovals, AffectOnlyWhomALaterCommandSelects) {
  recent_removals log;
  log.add({true});
  const names rooms{"id", "user:1", "team"};
  const auto affects = [&](const removal& one) {
    const auto since = log.position();
    log.add(one);
    return log.affect({since}, rooms);
  };
  EXPECT_TRUE(affects({false, {"z", "user:1"}}));
  EXPECT_TRUE(affects({true, {}, {}, names{"team"}}));
  EXPECT_FALSE(affects({false, {"user:2"}}));
  EXPECT_FALSE(affects({false, {"user:1"}, {"id"}}));
  EXPECT_FALSE(affects({true, {}, {}, names{"other"}}));
  EXPECT_TRUE(affects({false, names(recent_removals::names_max, "x")})) << "it is forgotten";
}

TEST(BackendRemovals, AffectARoomThatAPatternAllows) {
  recent_removals log;
  log.add({false, {"user:1"}, {}, names{"doc:7"}});
  EXPECT_TRUE(log.affect({0}, {"user:1"}, {"doc:*"}));
  EXPECT_FALSE(log.affect({0}, {"user:1"}, {"team:*"}));
  log.add({true, {}, {}, names{"team:7"}});
  EXPECT_FALSE(log.affect({0}, {"user:1"}, {"team:*"})) << "it only empties that room";
}

TEST(BackendRemovals, TakeLittleRoomForTheRepeatsOfLanes) {
  recent_removals log;
  for (int command = 0; command < 5'000; ++command) {
    for (int lane = 0; lane < 64; ++lane) log.add({true, {}, {}, names{std::to_string(command)}});
  }
  EXPECT_EQ(log.remaining(0, {"0", "team"}), names{"team"});
}

TEST(BackendRemovals, TakeTheirRoomsOutOfAnEventThatWaits) {
  recent_removals log;
  std::string body = event_body(socket_json("id", {}, {"a", "b", "user:1"}), "rooms", args(), true);
  const auto rooms_now = [&] {
    change_rooms(body, [&](names rooms) { return log.remaining(0, std::move(rooms)); });
    return to_json(from_json<boost::json::object>(body)->at("socket").at("rooms"));
  };
  log.add({false, {"user:2"}});
  EXPECT_EQ(rooms_now(), R"(["a","b","user:1"])");
  log.add({false, {"id"}, {}, names{"a"}});
  EXPECT_EQ(rooms_now(), R"(["b","user:1"])");
  log.add({false, {"b"}});
  EXPECT_EQ(rooms_now(), "[]");
}

TEST(BackendHookQueue, LetsDisconnectsGoLastAndTakeHalf) {
  hook_queue queue(4, 5s);
  for (int i = 0; i < 4; ++i) queue.push({hook_type::disconnect}, t0);
  queue.push({hook_type::event}, t0 + 1h);
  EXPECT_EQ(queue.start_next(t0 + 1h).value().type, hook_type::event);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(queue.start_next(t0 + 1h).value().deadline, t0 + 1h + 5s);
  EXPECT_FALSE(queue.start_next(t0 + 1h));
  EXPECT_TRUE(queue.is_free());
}

TEST(BackendHookQueue, TriesADisconnectAgainAfter1And5And25Seconds) {
  hook_queue queue(1, 5s);
  queue.push({hook_type::disconnect, "id"}, t0);
  time_point now = t0;
  for (const seconds delay : {1s, 5s, 25s}) {
    ASSERT_FALSE(queue.end(queue.start_next(now).value(), true, now));
    now += delay;
    EXPECT_EQ(queue.next_deadline(), now);
    EXPECT_FALSE(queue.start_next(now - 1ms));
  }
  EXPECT_EQ(queue.end(queue.start_next(now).value(), true, now).value().id, "id");
  EXPECT_TRUE(queue.is_idle());
}

TEST(BackendHookQueue, TriesOnceMoreAtAStop) {
  hook_queue queue(1, 5s);
  queue.push({hook_type::disconnect}, t0);
  ASSERT_FALSE(queue.end(queue.start_next(t0).value(), true, t0));
  queue.hurry();
  EXPECT_TRUE(queue.end(queue.start_next(t0).value(), true, t0));
}

TEST(BackendIdempotency, RemembersOnlyASuccessAndForFiveMinutes) {
  idempotency_table table;
  const auto id = identify("key", "emit", "{}");
  EXPECT_EQ(table.claim(id, 9, 0), claim_result::granted);
  EXPECT_EQ(table.claim(id, 9, 9'999), claim_result::in_progress);
  EXPECT_EQ(table.claim(id, 9, 10'000), claim_result::granted) << "its node has crashed";
  table.settle(id, false, 10'000);
  EXPECT_EQ(table.claim(id, 9, 10'000), claim_result::granted);
  table.settle(id, true, 10'000);
  EXPECT_EQ(table.claim(identify("key", "join", "{}"), 9, 10'000), claim_result::key_reused);
  EXPECT_EQ(table.claim(id, 9, 309'999), claim_result::replayed);
  EXPECT_EQ(table.claim(id, 9, 310'000), claim_result::granted);
}

TEST(BackendIdempotency, ForgetsTheOldestKeysButHasRoomFor100000) {
  idempotency_table table;
  for (const char* key : {"a", "b", "c"}) (void)table.claim(identify(key, "", ""), 2, 0);
  EXPECT_EQ(table.claim(identify("b", "", ""), 2, 0), claim_result::in_progress);
  EXPECT_EQ(table.claim(identify("a", "", ""), 2, 0), claim_result::granted);
  std::map<std::string, std::size_t> keys;
  for (int i = 0; i < 100'000; ++i) {
    ASSERT_LE(++keys[idempotency_table::name_for(identify(std::to_string(i), "", ""))],
              idempotency_table::keys_min);
  }
}

}  // namespace
}  // namespace gossamer::backend
