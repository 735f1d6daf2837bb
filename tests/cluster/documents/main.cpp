// Documents that many people edit: each is an entity, on one node of the cluster at a time.
#include "../../../examples/common/serve.hpp"
#include <SQLiteCpp/SQLiteCpp.h>
#include <SQLiteCpp/VariadicBind.h>
#include <gossamer/entities.hpp>
#include <gossamer/server.hpp>
#include <gossamer/store.hpp>

struct document {
  std::vector<std::string> lines;
};
BOOST_DESCRIBE_STRUCT(document, (), (lines))

constexpr gossamer::event<std::size_t(std::string line)> append{"append"};
constexpr gossamer::event<document()> show{"show"};
constexpr gossamer::event<bool(std::string line, int delay_ms)> schedule{"schedule"};
constexpr gossamer::event<gossamer::outcome<std::size_t>(std::string target, std::string line)>
    relay{"relay"};
constexpr gossamer::event<bool(std::string text, int delay_ms)> remind{"remind"};
constexpr gossamer::event<void(std::string text)> announce{"announce"};

// A statement on the connection of this thread.
template <class... Values>
SQLite::Statement sql(const char* text, const Values&... values) {
  constexpr int busy_ms = 5000;
  thread_local SQLite::Database db(std::getenv("DATABASE"),
                                   SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE, busy_ms);
  [[maybe_unused]] thread_local const int is_set = db.exec("PRAGMA synchronous = NORMAL");
  SQLite::Statement made(db, text);
  SQLite::bind(made, values...);
  return made;
}

gossamer::entity_options<document> in_sqlite() {
  sql("PRAGMA journal_mode = WAL").executeStep();
  sql("CREATE TABLE IF NOT EXISTS documents (key TEXT PRIMARY KEY, fence, json)").exec();
  // One statement claims the fence and reads, so no earlier owner can write in between.
  const auto load = [](const std::string& key, std::int64_t fence) {
    auto row = sql(R"(INSERT INTO documents VALUES (?1, ?2, '{"lines":[]}')
        ON CONFLICT DO UPDATE SET fence = max(fence, ?2) RETURNING json)",
                   key, fence);
    std::string json;
    while (row.executeStep()) json = row.getColumn(0).getString();  // its end commits
    return gossamer::from_json<document>(json).value();
  };
  const auto save = [](const std::string& key, const document& state, std::int64_t fence) {
    constexpr auto update = "UPDATE documents SET json = ?3 WHERE key = ?1 AND fence <= ?2";
    return sql(update, key, fence, gossamer::to_json(state)).exec() == 1;
  };
  return {.load = load, .save = save};
}

void add_later_appends(gossamer::server& io, const gossamer::entity_type<document>& documents) {
  using gossamer::outcome, gossamer::task;
  documents.on(schedule,
               [](document&, gossamer::entity& self, const std::string& line, int delay_ms) {
                 self.after(line, std::chrono::milliseconds(delay_ms), append, line);
                 return true;
               });
  documents.on(relay,
               [documents](document& state, std::string target,
                           std::string line) -> task<outcome<std::size_t>> {
                 const auto number = co_await documents.call(target, append, line);
                 if (!number) co_return gossamer::failure(number.error());
                 state.lines.push_back(line);
                 co_return *number;
               });
  io.on("schedule",
        [documents](std::string key, std::string line, int delay_ms) -> task<outcome<bool>> {
          const auto is_set = co_await documents.call(key, schedule, line, delay_ms);
          if (!is_set) co_return gossamer::failure(is_set.error());
          co_return true;
        });
  io.on("relay",
        [documents](std::string key, std::string target,
                    std::string line) -> task<outcome<std::size_t>> {
          const auto number = co_await documents.call(key, relay, target, line);
          if (!number) co_return gossamer::failure(number.error());
          co_return *number;
        });
}

// The effect of these timers is outside the state, so a client sees it if one fires twice.
void add_reminders(gossamer::server& io, const gossamer::entity_type<document>& documents) {
  using gossamer::outcome, gossamer::task;
  documents.on(announce,
               [&io](const document&, const std::string& text) { io.emit("reminder", text); });
  documents.on(remind,
               [](const document&, gossamer::entity& self, const std::string& text, int delay_ms) {
                 self.after(text, std::chrono::milliseconds(delay_ms), announce, text);
                 return true;
               });
  io.on("remind",
        [documents](std::string key, std::string text, int delay_ms) -> task<outcome<bool>> {
          const auto is_set = co_await documents.call(key, remind, text, delay_ms);
          if (!is_set) co_return gossamer::failure(is_set.error());
          co_return true;
        });
}

// Appends a line to the documents with these numbers, one after the other. Counts the answers.
void add_fill(gossamer::server& io, const gossamer::entity_type<document>& documents) {
  io.on("fill", [documents](int first, int count, std::string line) -> gossamer::task<int> {
    int answered = 0;
    for (int i = first; i < first + count; ++i) {
      const auto number = co_await documents.call(std::to_string(i), append, line);
      answered += number.has_value() ? 1 : 0;
    }
    co_return answered;
  });
}

int main() {
  gossamer::options how;
  how.connection_state_recovery.emplace();
  auto where = examples::address();
  gossamer::launched(how, where);
  if (const char* url = std::getenv("GOSSAMER_STORE")) how.store = gossamer::open_store(url);
  gossamer::server io(how);

  auto store =
      std::getenv("DATABASE") && !how.store ? in_sqlite() : gossamer::entity_options<document>();
  if (const char* copies = std::getenv("COPIES")) store.copies = std::stoul(copies);
  store.uses_store = how.store != nullptr;
  store.saves_before_answer = std::getenv("WRITE_BEHIND") == nullptr;
  store.needs_quorum = std::getenv("QUORUM") != nullptr;
  if (const char* slowness = std::getenv("TEST_SLOWNESS")) {
    store.move_timeout *= std::stoi(slowness);
  }
  const auto documents = io.entities<document>("doc", store);
  documents.on(show, [](const document& state) { return state; });
  documents.on(append, [](document& state, std::string line) {
    state.lines.push_back(std::move(line));
    return state.lines.size();
  });

  using gossamer::outcome, gossamer::task;
  io.on_connection([](gossamer::socket s) { s.emit("welcome"); });
  io.on("open", [documents](gossamer::socket s, std::string key) -> task<outcome<document>> {
    s.join("doc:" + key);
    const auto found = co_await documents.call(key, show);
    if (!found) co_return gossamer::failure(found.error());
    co_return *found;
  });
  io.on("append",
        [documents](gossamer::socket s, std::string key,
                    std::string line) -> task<outcome<std::size_t>> {
          const auto number = co_await documents.call(key, append, line);
          if (!number) co_return gossamer::failure(number.error());
          s.to("doc:" + key).emit("appended", key, *number, line);
          co_return *number;
        });
  io.on("erase", [documents](std::string key) -> task<outcome<bool>> {
    const auto erased = co_await documents.erase(key);
    if (!erased) co_return gossamer::failure(erased.error());
    co_return true;
  });
  io.on("hold", [&io](std::string text, int delay_ms) -> task<std::size_t> {
    co_await io.sleep(std::chrono::milliseconds(delay_ms));
    co_return text.size();
  });
  add_later_appends(io, documents);
  add_reminders(io, documents);
  add_fill(io, documents);
  return examples::serve(io, where);
}
