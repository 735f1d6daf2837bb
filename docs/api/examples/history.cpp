// The examples of docs/api/history.md.
#include "tests/unit/api/site.hpp"

#include <filesystem>
#include <fstream>
#include <gossamer/entities.hpp>
#include <gossamer/history.hpp>
#include <gossamer/store.hpp>

namespace gossamer::api {
namespace {

using ApiHistory = site;

TEST_F(ApiHistory, PublishesAndReplays) {
  // example: history::of, history_options::rooms, history_room::publish
  // example: history_room::replay_last, history_room::replay_since
  static constexpr gossamer::event<std::string> said{"said"};
  const gossamer::history room_history(io, {.rooms = {"chat:*"}});
  const gossamer::history_room lobby = room_history.of("chat:lobby");

  io.on("say", [lobby](std::string text) -> gossamer::task<gossamer::outcome<std::string>> {
    const auto receipt = co_await lobby.publish(said, text);
    if (!receipt) co_return receipt.error();
    co_return receipt->position;
  });
  io.on(
      "enter",
      [lobby](gossamer::socket client,
              std::optional<std::string> since) -> gossamer::task<gossamer::outcome<std::string>> {
        client.join("chat:lobby");
        auto replay = since ? lobby.replay_since(client, *since) : lobby.replay_last(client, 20);
        const auto replay_end = co_await replay;
        if (!replay_end) co_return replay_end.error();
        co_return replay_end->position;
      });
  // end
  client ada(io);
  const std::string first = ada.ask(R"(["say","one"])");
  (void)ada.ask(R"(["say","two"])");
  ada.emit(R"(["enter",)" + first.substr(1));
  EXPECT_THAT(ada.hears(), HasSubstr(R"(["said","two",{"room":"chat:lobby","position":")"));
  client bob(io);
  bob.emit(R"(["enter"])");
  EXPECT_THAT(bob.hears(), HasSubstr(R"(["said","one",)"));
  EXPECT_THAT(ada.ask(R"(["enter","x"])"), HasSubstr("bad_position"));
  stop();
  (void)lobby.publish(said, "The handle outlives the server.");
}

TEST_F(ApiHistory, ReadsAndForgets) {
  static constexpr gossamer::event<std::string> said{"said"};
  const history_room lobby = history(io, {.rooms = {"lobby"}}).of("lobby");
  io.on("run", [lobby](socket client) -> task<std::string> {
    (void)lobby.publish(said, "one");
    // example: history_room::key, history_room::except, history_room::number_from
    // example: history_room::receipt
    // example: history_receipt::position, history_receipt::number, history_receipt::is_repeat
    const gossamer::history_room keyed_room = lobby.key("order 17").except(client).number_from(500);
    const auto receipt = co_await keyed_room.publish(said, "two");
    const auto repeat = co_await keyed_room.publish(said, "two");
    const bool is_same = repeat.value().is_repeat && repeat->position == receipt.value().position;
    const auto lookup = co_await keyed_room.receipt();  // receipt() only looks for the key.
    const std::uint64_t number = lookup.value().number;
    // end
    EXPECT_TRUE(is_same && !receipt->is_repeat);
    EXPECT_EQ(number, 500U);
    std::string texts;
    // example: history_room::last, history_room::before, history_room::since, history_entry::as
    // example: history_room::forget, history_page::entries, history_page::position
    // example: history_page::complete, history_page::reason, history_entry::position
    // example: history_page::has_more
    const auto newest = co_await lobby.last(1);
    const auto older = co_await lobby.before(newest.value().entries.at(0).position, 50);
    for (const auto& entry : older.value().entries) texts += entry.as(said).value_or("");
    const bool is_last_page = older->entries.size() < 50 && !older->has_more;

    (void)co_await lobby.forget();
    const auto later = co_await lobby.since(newest->position);
    if (!later.value().complete) texts += ' ' + later->reason;
    // end
    EXPECT_TRUE(is_last_page);
    // example: history_room::check, history_room::position_of
    const std::optional<gossamer::failure> error = lobby.check("a position from a client");
    const std::optional<std::string> sent_position = lobby.position_of(client);
    // end
    EXPECT_FALSE(sent_position);
    const auto replay = co_await lobby.replay_last(client, 1);
    co_return texts + ' ' + error.value().code + ' ' + replay.error().code;
  });
  EXPECT_EQ(client(io).ask(R"(["run"])"), R"(["one entries_removed bad_position not_a_member"])");
  stop();
}

TEST_F(ApiHistory, Options) {
  // example: history_options::size, history_options::age, history_options::entry_bytes_max
  // example: history_options::bytes_max, history_options::copies, history_options::nsp
  // example: history_options::arguments_for_clients, history::members_without
  // example: history_entry::number, history_entry::time, history_entry::event
  // example: history_entry::arguments, history_options::replay_bytes_per_second_max
  const auto with_number = [](const gossamer::history_entry& entry) {
    if (entry.event != "price") return entry.arguments;
    return gossamer::make_args(entry.number, entry.arguments, entry.time.time_since_epoch());
  };
  const gossamer::history room_history(io, {.rooms = {"prices"},
                                            .size = 1,
                                            .age = 10min,
                                            .entry_bytes_max = 100,
                                            .bytes_max = 1'000'000,
                                            .copies = 3,
                                            .nsp = "/",
                                            .arguments_for_clients = with_number,
                                            .replay_bytes_per_second_max = 10'000'000});
  const bool reaches_all_nodes = room_history.members_without() == 0;
  // end
  EXPECT_TRUE(reaches_all_nodes);
  io.on_connection([room_history](const socket& client) {
    client.join("prices");
    (void)room_history.of("prices").publish("price", std::string(100, 'x'));
    (void)room_history.of("prices").publish("price", 99);
  });
  EXPECT_THAT(client(io).hears(), HasSubstr(R"(["price",1,99,1)"));
  stop();
}

struct stored_tally {
  int count = 0;
  bytes picture;
};
BOOST_DESCRIBE_STRUCT(stored_tally, (), (count, picture))

std::string run_with_store(const std::string& file) {
  // example: open_store, server::has_store, entity_options::uses_store
  // example: history_options::rules, history_rule::rooms, history_rule::size, history_rule::age
  gossamer::options options;
  options.store = gossamer::open_store("sqlite:" + file);
  gossamer::server io(options);
  const gossamer::history room_history(
      io, {.rules = {{.rooms = "chat:*", .size = 0, .age = 24h * 30}}});
  const auto tallies = io.entities<stored_tally>("tally", {.uses_store = io.has_store()});
  // end
  static constexpr event<int()> count{"count"};
  tallies.on(count, [](stored_tally& state) {
    EXPECT_EQ(std::exchange(state.picture, bytes("\xff")).size(), state.count == 0 ? 0U : 1U);
    return ++state.count;
  });
  io.on("run", [lobby = room_history.of("chat:1"), tallies]() -> task<std::string> {
    // example: history_room::replaces, history_room::at, history_entry::replaces
    // example: history_entry::original
    const auto first = co_await lobby.publish("said", "helo");
    const auto second = co_await lobby.replaces(first.value().position).publish("said", "hello");
    const auto page = co_await lobby.at(second.value().position);
    const gossamer::history_entry& entry = page.value().entries.at(0);
    const std::string message_id = entry.original.value_or(entry.replaces.value_or(entry.position));
    // end
    EXPECT_EQ(message_id, first->position);
    const auto erased_page = co_await lobby.at(first->position);
    EXPECT_TRUE(erased_page.value().entries.empty());
    (void)lobby.publish("picture", bytes("\xff"));
    const auto latest = co_await lobby.last(10);
    EXPECT_EQ(latest.value().entries.at(1).arguments.get<bytes>(0).value(), bytes("\xff"));
    const auto total = co_await tallies.call("ada", count);
    co_return fmt::format("{} {}", latest->entries.size(), total.value());
  });
  return client(io).ask(R"(["run"])");
}

TEST(ApiStore, OutlivesItsServer) {
  std::string folder = ::testing::TempDir() + "storeXXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  EXPECT_EQ(run_with_store(folder + "/db"), R"(["2 1"])");
  EXPECT_EQ(run_with_store(folder + "/db"), R"(["4 2"])");
  std::filesystem::remove_all(folder);
}

std::string run_with_url_file(const std::string& url_file) {
  // example: options::store
  gossamer::options options;
  options.store = gossamer::open_store([url_file] {
    std::string url;
    std::getline(std::ifstream(url_file), url);
    return url;
  });
  // end
  gossamer::server io(options);
  const history room_history(io, {.rooms = {"lobby"}});
  io.on("run", [lobby = room_history.of("lobby")]() -> task<std::string> {
    // example: history_room::deletes
    const auto spam = co_await lobby.publish("said", "buy now");
    (void)co_await lobby.deletes(spam.value().position).publish("deleted");
    const auto latest = co_await lobby.last(20);               // This page has neither entry.
    const auto missed = co_await lobby.since(spam->position);  // This page has the deletion.
    // end
    EXPECT_TRUE(latest.value().entries.empty());
    co_return missed.value().entries.at(0).event;
  });
  return client(io).ask(R"(["run"])");
}

TEST(ApiStore, ReadsItsUrlAndLeavesDeletionsOutOfAFirstPage) {
  std::string folder = ::testing::TempDir() + "storeXXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  std::ofstream(folder + "/url") << "sqlite:" << folder << "/db\n";
  EXPECT_EQ(run_with_url_file(folder + "/url"), R"(["deleted"])");
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace gossamer::api
