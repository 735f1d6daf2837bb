// A quiz. Each game is an entity with a copy, so its countdown survives a roll and a crash.
#include "../common/serve.hpp"
#include <array>
#include <gossamer/entities.hpp>
#include <gossamer/http.hpp>
#include <gossamer/server.hpp>
#include <map>

using namespace std::chrono_literals;
using gossamer::entity, gossamer::failure, gossamer::outcome, gossamer::task;
namespace http = gossamer::http;

struct question {
  const char* text;
  std::array<const char*, 3> choices;
  int right;
};
constexpr std::array<question, 5> questions{{
    {"Which planet has the shortest day?", {"Mercury", "Jupiter", "Mars"}, 1},
    {"How many hearts does an octopus have?", {"One", "Two", "Three"}, 2},
    {"Which element has the symbol W?", {"Tungsten", "Tin", "Titanium"}, 0},
    {"What is the capital of Australia?", {"Sydney", "Melbourne", "Canberra"}, 2},
    {"How many bits does an IPv6 address have?", {"64", "128", "256"}, 1},
}};

struct game {
  std::size_t round = 0;  // 0 before the start, and then from 1
  bool is_over = false;
  std::map<std::string, int> scores;
  std::map<std::string, int> answers;  // Each player's choice in this round.
};
BOOST_DESCRIBE_STRUCT(game, (), (round, is_over, scores, answers))

/// What players see. A view is complete, so it does no harm if a view comes twice or is missed.
struct view {
  std::size_t round = 0;
  std::size_t rounds = 0;
  bool is_over = false;
  std::map<std::string, int> scores;
  std::int64_t ms_left = 0;
  std::string text{};
  std::vector<std::string> choices{};
};
BOOST_DESCRIBE_STRUCT(view, (), (round, rounds, is_over, scores, ms_left, text, choices))

constexpr gossamer::event<view()> look{"look"};
constexpr gossamer::event<outcome<view>(std::string player)> enter{"enter"};
constexpr gossamer::event<> start{"start"};
constexpr gossamer::event<bool(std::string player, std::size_t round, int choice)> answer{"answer"};
constexpr gossamer::event<> end_round{"end round"};

view view_of(const game& state, const entity& self) {
  view snapshot{state.round, questions.size(), state.is_over, state.scores};
  if (const auto time_left = self.time_left("round")) {
    const question& current_question = questions.at(state.round - 1);
    snapshot.ms_left = time_left->count();
    snapshot.text = current_question.text;
    snapshot.choices.assign(current_question.choices.begin(), current_question.choices.end());
  }
  return snapshot;
}

gossamer::entity_type<game> define_games(gossamer::server& io,
                                         std::chrono::milliseconds round_time) {
  auto games = io.entities<game>("game", {.idle_after = 1h});
  const auto show = [&io](const game& state, const entity& self) {
    io.to("game:" + self.key()).emit("view", view_of(state, self));
  };
  games.on(look, view_of);
  // A node that has crashed may not have sent its last view.
  games.on_start([show](const game& state, entity& self, gossamer::entity_start cause) {
    if (cause == gossamer::entity_start::restored) show(state, self);
  });
  games.on(enter, [show](game& state, entity& self, const std::string& player) -> outcome<view> {
    if (state.scores.size() >= 100 && !state.scores.contains(player))
      return failure{"full", "this game has 100 players"};
    if (state.scores.try_emplace(player, 0).second) show(state, self);
    return view_of(state, self);
  });
  games.on(start, [show, round_time](game& state, entity& self) {
    if (self.time_left("round")) return;
    for (auto& [player, score] : state.scores) score = 0;
    state.round = 1;
    state.is_over = false;
    self.after("round", round_time, end_round);
    show(state, self);
  });
  // A client may repeat an answer after an error, because only the first one of a round counts.
  games.on(answer, [](game& state, const std::string& player, std::size_t round, int choice) {
    if (round == 0 || round != state.round || state.is_over || !state.scores.contains(player))
      return false;
    return state.answers.try_emplace(player, choice).first->second == choice;
  });
  games.on(end_round, [show, round_time](game& state, entity& self) {
    for (const auto& [player, choice] : std::exchange(state.answers, {})) {
      if (choice == questions.at(state.round - 1).right) ++state.scores[player];
    }
    state.is_over = state.round == questions.size();
    if (!state.is_over) {
      ++state.round;
      self.after("round", round_time, end_round);
    }
    show(state, self);
  });
  return games;
}

int main() {
  gossamer::options options;
  auto address = examples::address();
  gossamer::launched(options, address);
  if (const char* folder = std::getenv("CLIENT_DIR")) options.client_dir = folder;
  gossamer::server io(options);
  const char* round_ms = std::getenv("ROUND_MS");
  const auto games = define_games(io, round_ms != nullptr ? 1ms * std::stoi(round_ms) : 10s);

  io.on(
      "enter",
      [games](gossamer::socket client, std::string key, std::string player) -> task<outcome<view>> {
        if (key.empty() || player.empty() || key.size() > 64 || player.size() > 64)
          co_return failure{"bad_name", "the names of games and players have 1 to 64 bytes"};
        client.join("game:" + key);
        const auto first_view = co_await games.call(key, enter, player);
        if (!first_view) co_return failure(first_view.error());
        co_return *first_view;
      });
  io.on("answer",
        [games](std::string key, std::string player, std::size_t round,
                int choice) -> task<outcome<bool>> {
          const auto is_counted = co_await games.call(key, answer, player, round, choice);
          if (!is_counted) co_return failure(is_counted.error());
          co_return *is_counted;
        });

  using game_key = http::param<"key", std::string>;
  io.http().use(http::compression());
  io.http().use("/games/:key", [](const game_key& key) {
    if (key->size() > 64) throw http::error(404);
  });
  io.http().get("/games/:key", [games](const game_key& key) { return games.call(*key, look); });
  io.http().post("/games/:key/start",
                 [games](const game_key& key) { return games.call(*key, start); });
  io.http().use(http::serve_files(QUIZ_WEB_DIR));
  return examples::serve(io, address);
}
