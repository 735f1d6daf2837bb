// Many threads share the sessions of a database that grants only some.
#include "actors/store/session_pool.hpp"

#include "gossamer/store.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <thread>

namespace gossamer::detail {
namespace {

struct limited_database final : database {
  limited_database(const std::string& url, int count) : real(open_store(url)), free_count(count) {
    id = real->id.load();
  }
  std::unique_ptr<storage::session> connect() override {
    if (--free_count < 0) throw storage::error(storage::fault::unreachable, "too many clients");
    return real->connect();
  }
  void check_server() override {}
  [[nodiscard]] std::vector<std::string> warnings() const override {
    on_warnings();
    return {};
  }

  std::shared_ptr<database> real;
  std::atomic<int> free_count;
  std::function<void()> on_warnings = [] {};
};

TEST(SessionPool, ARefusedConnectionFailsNoWork) {
  std::string folder = testing::TempDir() + "poolXXXXXX";
  const std::string url = "sqlite:" + std::string(::mkdtemp(folder.data())) + "/db";
  for (const int limit : {1, 4}) {
    const auto limited = std::make_shared<limited_database>(url, limit);
    session_pool pool(limited, logger());
    pool.set_admitted(true);
    pool.probe();
    const time_point deadline = clock::now() + seconds(60);
    const auto identify = [](storage::session& session) {
      (void)session.identify();
      std::this_thread::yield();
    };
    std::vector<std::jthread> threads(8);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (int after_refusal = 0; after_refusal < 20 && clock::now() < deadline;) {
          ASSERT_NO_THROW(pool.use(identify));
          if (limited->free_count < 0) ++after_refusal;
        }
      });
    }
    threads.clear();
    pool.close();
    EXPECT_LT(limited->free_count, 0);
    EXPECT_TRUE(pool.status().is_up);
    EXPECT_EQ(pool.status().errors, 0U);
  }
  std::filesystem::remove_all(folder);
}

// A lead that is too low gives a room's new member entries from before its join.
TEST(SessionPool, ADelayAfterTheAnswerDoesNotLowerTheLeadOfTheClock) {
  std::string folder = testing::TempDir() + "poolXXXXXX";
  const auto slow = std::make_shared<limited_database>(
      "sqlite:" + std::string(::mkdtemp(folder.data())) + "/db", 1);
  session_pool pool(slow, logger());
  const std::uint64_t start = wall_microseconds();
  std::int64_t query_us = 0;
  slow->on_warnings = [&] {
    query_us = static_cast<std::int64_t>(wall_microseconds() - start);
    std::this_thread::sleep_for(std::chrono::microseconds(2 * query_us));
  };
  pool.probe();
  EXPECT_TRUE(pool.status().is_up);
  EXPECT_GE(pool.status().clock_lead, -query_us);
  EXPECT_LE(pool.status().clock_lead, 0);
  pool.close();
  std::filesystem::remove_all(folder);
}

TEST(SessionPool, TheClockOfSqliteHasNoLead) {
  std::string folder = testing::TempDir() + "poolXXXXXX";
  const limited_database file("sqlite:" + std::string(::mkdtemp(folder.data())) + "/db", 1);
  session_pool pool(file.real, logger());
  pool.probe();
  EXPECT_TRUE(pool.status().is_up);
  EXPECT_EQ(pool.status().clock_lead, 0);
  pool.close();
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace gossamer::detail
