// The examples of docs/entities.md that run in virtual time: timers, coroutines, hooks and copies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <gossamer/entities.hpp>
#include <gossamer/http.hpp>
#include <gossamer/testing.hpp>
#include <map>

namespace entity_lifecycle {

using namespace std::chrono_literals;
namespace http = gossamer::http;

// example: entity::after, entity::every, entity::cancel, entity::time_left
struct auction {
  int price = 0;
  bool is_sold = false;
};
BOOST_DESCRIBE_STRUCT(auction, (), (price, is_sold))
constexpr gossamer::event<bool(int)> bid{"bid"};
constexpr gossamer::event<> tick{"tick"};
constexpr gossamer::event<> sell{"sell"};

void run_auctions(gossamer::server& io, const gossamer::entity_type<auction>& auctions) {
  auctions.on(bid, [](auction& state, gossamer::entity& self, int price) {
    if (state.is_sold || price <= state.price) return false;
    state.price = price;
    self.after("end", 30s, sell);  // replaces the timer of the last bid
    self.every("countdown", 20s, tick);
    return true;
  });
  auctions.on(tick, [&io](const auction&, gossamer::entity& self) {
    io.emit("left", self.key(), self.time_left("end").value_or(0ms).count());
  });
  auctions.on(sell, [&io](auction& state, gossamer::entity& self) {
    state.is_sold = true;
    self.cancel("countdown");
    io.emit("sold", self.key(), state.price);
  });
}
// end

void serve_bids(gossamer::server& io, const gossamer::entity_type<auction>& auctions) {
  run_auctions(io, auctions);
  io.http().post("/bid/:price", [auctions](http::param<"price", int> price) {
    return auctions.call("vase", bid, *price);
  });
}

TEST(ApiEntityLifecycle, Timers) {
  gossamer::testing::server io;
  serve_bids(io, io.entities<auction>("auction"));
  auto ada = io.connect();
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
  io.advance(15s);
  EXPECT_EQ(io.request("POST", "/bid/7").body, "true");
  io.advance(2min);
  EXPECT_NEAR(ada.expect("left").get<int>(1), 10'000, 500);
  EXPECT_EQ(ada.expect("sold").get<int>(1), 7);
  EXPECT_EQ(ada.waiting(), 0U);
}

TEST(ApiEntityLifecycle, Copies) {
  gossamer::testing::server io;
  // example: entity_options::copies
  const auto auctions = io.entities<auction>("auction", {.copies = 3});
  // end
  serve_bids(io, auctions);
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
  EXPECT_EQ(io.request("POST", "/bid/5").body, "false");
}

TEST(ApiEntityLifecycle, ServesInTie) {
  gossamer::testing::server io;
  // example: entity_options::serves_in_tie
  const auto auctions = io.entities<auction>("auction", {.serves_in_tie = true});
  // end
  serve_bids(io, auctions);
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
}

TEST(ApiEntityLifecycle, Quorum) {
  gossamer::testing::server io;
  // example: entity_options::needs_quorum
  const auto auctions = io.entities<auction>("auction", {.needs_quorum = true});
  // end
  serve_bids(io, auctions);
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
  EXPECT_THROW((void)io.entities<auction>("single", {.copies = 1, .needs_quorum = true}),
               std::invalid_argument);
}

struct account {
  int balance = 100;
};
BOOST_DESCRIBE_STRUCT(account, (), (balance))
constexpr gossamer::event<int(int)> deposit{"deposit"};

TEST(ApiEntityLifecycle, Coroutines) {
  gossamer::testing::server io;
  // example: entity_options::move_timeout
  using gossamer::outcome, gossamer::task;
  static constexpr gossamer::event<outcome<int>(std::string, int)> pay{"pay"};
  const auto accounts = io.entities<account>("account", {.move_timeout = 5s});
  accounts.on(deposit, [](account& state, int sum) { return state.balance += sum; });
  accounts.on(pay, [accounts](account& state, std::string payee, int sum) -> task<outcome<int>> {
    if (sum < 1 || sum > state.balance) co_return gossamer::failure("refused", "no such sum");
    const auto payment = co_await accounts.call(payee, deposit, sum);
    if (!payment) co_return gossamer::failure(payment.error());
    co_return state.balance -= sum;  // no other call has run meanwhile
  });
  // end
  io.http().post("/pay/:to", [accounts](http::param<"to"> payee) -> task<outcome<int>> {
    const auto payment = co_await accounts.call("ada", pay, *payee, 30);
    co_return payment.value();
  });
  EXPECT_THAT(io.request("POST", "/pay/ada").body, ::testing::HasSubstr("call_cycle"));
  EXPECT_EQ(io.request("POST", "/pay/bob").body, "70");
}

TEST(ApiEntityLifecycle, HooksAndErase) {
  gossamer::testing::server io;
  const auto auctions = io.entities<auction>("auction");
  serve_bids(io, auctions);
  // example: entity_type::erase, entity::erase
  static constexpr gossamer::event<> expire{"expire"};
  auctions.on(expire, [](auction&, gossamer::entity& self) { self.erase(); });
  io.http().del("/auctions/:key", [auctions](http::param<"key"> key) {
    return auctions.erase(*key);  // Returns a task, as `call` does.
  });
  // end
  // example: entity_type::on_start, entity_type::on_stop, entity_start, entity_stop
  auctions.on_start([](const auction&, gossamer::entity& self, gossamer::entity_start) {
    // An entity that has moved here keeps its timer.
    if (!self.time_left("expiry")) self.after("expiry", 1h, expire);
  });
  auctions.on_stop(
      [&io](const auction&, const gossamer::entity& self, gossamer::entity_stop reason) {
        if (reason == gossamer::entity_stop::erased) io.emit("gone", self.key());
      });
  // end
  auto ada = io.connect();
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
  EXPECT_EQ(io.request("DELETE", "/auctions/vase").status, 204U);
  EXPECT_EQ(ada.expect("gone").get<std::string>(), "vase");
  EXPECT_EQ(io.request("POST", "/bid/5").body, "true");
  io.advance(61min);
  EXPECT_EQ(auctions.count(), 0U);
}

struct row {
  std::uint64_t fence = 0;
  std::optional<auction> state{};
  std::string timers{};
  std::optional<std::int64_t> due_ms{};
};

TEST(ApiEntityLifecycle, StoredTimers) {
  gossamer::guarded<std::map<std::string, row>> table;
  // example: entity_options::load_with_timers, entity_options::save_with_timers
  // example: entity_options::due_keys, stored_timers::text, stored_timers::due_ms
  gossamer::entity_options<auction> options;
  options.load_with_timers = [&](const std::string& key, std::uint64_t fence, std::string& timers) {
    return table.with([&](auto& rows) {
      rows[key].fence = std::max(rows[key].fence, fence);
      timers = rows[key].timers;
      return rows[key].state;
    });
  };
  options.save_with_timers = [&](const std::string& key, const auction& state, std::uint64_t fence,
                                 const gossamer::stored_timers& timers) {
    return table.with([&](auto& rows) {
      if (rows[key].fence > fence) return false;
      rows[key] = {fence, state, timers.text, timers.due_ms};
      return true;
    });
  };
  options.due_keys = [&](std::int64_t until_ms) {  // SELECT key FROM auctions WHERE due_ms <= ?
    return table.with([&](auto& rows) {
      std::vector<std::string> keys;
      for (const auto& [key, stored_row] : rows) {
        if (stored_row.due_ms && *stored_row.due_ms <= until_ms) keys.push_back(key);
      }
      return keys;
    });
  };
  // end
  // example: entity_options::erase
  options.erase = [&](const std::string& key, std::uint64_t fence) {
    return table.with([&](auto& rows) {
      if (rows[key].fence > fence) return false;
      rows[key] = {.fence = fence};
      return true;
    });
  };
  // end
  const auto stored = [&] { return table.with([](auto& rows) { return rows["vase"].state; }); };
  gossamer::testing::world world;
  {
    gossamer::testing::server first(world);
    serve_bids(first, first.entities<auction>("auction", options));
    ASSERT_EQ(first.request("POST", "/bid/5").body, "true");
  }
  gossamer::testing::server io(world);
  const auto auctions = io.entities<auction>("auction", options);
  serve_bids(io, auctions);
  io.http().del("/", [auctions] { return auctions.erase("vase"); });
  EXPECT_TRUE(world.run_until([&] {
    world.advance(1s);
    return stored().value().is_sold;
  }));
  EXPECT_EQ(io.request("DELETE", "/").status, 204U);
  EXPECT_FALSE(stored().has_value());
}

}  // namespace entity_lifecycle
