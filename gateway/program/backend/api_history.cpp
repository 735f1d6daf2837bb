#include "gateway/program/backend/api_history.hpp"

#include "gateway/program/backend/room_history.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::backend {
namespace {

history_room room_for(const context& app, const command& one) {
  history_room room = app.past->of(one.room);
  if (!one.replaces) return room;
  return one.is_deletion ? room.deletes(*one.replaces) : room.replaces(*one.replaces);
}

http::error error_of_history(const failure& why) {
  if (why.code == "unavailable" || why.code == "outcome_unknown")
    return {503, why.code, why.message};
  if (why.code == "not_found") return {404, why.code, why.message};
  if (why.code == "already_replaced") return {409, why.code, why.message};
  if (why.code == "key_reused") return {422, why.code, why.message};
  if (why.code == "too_large") return {413, why.code, why.message};
  return {400, why.code == "bad_arguments" ? "bad_request" : why.code, why.message};
}

}  // namespace

void check_history_commands(const context& app, route of, const std::vector<command>& all) {
  for (const command& one : all) {
    if (one.op < route::publish) continue;
    auto wrong = check_history(app, one.room, one.range);
    if (!wrong && one.replaces) wrong = room_for(app, one).check();
    const std::size_t size = one.event.size() + one.arguments.items().size();
    if (const std::size_t most = app.how.history.entry_bytes_max; !wrong && size > most)
      wrong = {"too_large", fmt::format("the entry has {} bytes, and history_entry_bytes_max is {}",
                                        size, most)};
    if (!wrong) continue;
    if (of == route::batch)
      wrong->message = fmt::format("commands[{}]: {}", &one - all.data(), wrong->message);
    throw error_of_history(*wrong);
  }
}

task<> answer_history_route(const context& app, const command& asked,
                            const std::optional<std::string>& key, http::responder& response) {
  if (asked.op == route::history) {
    auto reading = read_history(app, asked.room, asked.range);
    const outcome<history_page> page = co_await reading;
    if (!page) throw error_of_history(page.error());
    co_return response.json(
        finish_page(object_writer().add("entries", raw_json{entries_json(*page)}), *page));
  }
  history_room log = room_for(app, asked);
  if (key) log = log.key(*key);
  auto writing =
      asked.op == route::forget ? log.forget() : log.publish(asked.event, asked.arguments);
  const outcome<history_receipt> stored = co_await writing;
  if (!stored) throw error_of_history(stored.error());
  if (stored->is_repeat) response.header("Idempotent-Replayed", "true");
  object_writer out;
  out.add("ok", true);
  if (asked.op == route::publish) out.add("position", stored->position);
  response.json(out.finish());
}

void batch_publishes::begin(const command& one, bool is_repeat) {
  history_room log = room_for(app_, one);
  is_repeat_ = is_repeat;
  // No header has a line break.
  if (key_) log = log.key(fmt::format("{}\n{}", *key_, positions_.size() + begun_.size()));
  begun_.push_back(is_repeat ? log.receipt() : log.publish(one.event, one.arguments));
}

task<std::optional<http::error>> batch_publishes::finish() {
  auto begun = std::exchange(begun_, {});
  for (auto& one : begun) {
    const outcome<history_receipt> stored = co_await one;
    if (!stored && !(is_repeat_ && stored.error().code == "not_found")) {
      const auto& [code, message] = stored.error();
      co_return error_of_history({code, "the batch may be partly applied: " + message});
    }
    positions_.push_back(stored ? std::optional(stored->position) : std::nullopt);
  }
  co_return std::nullopt;
}

void batch_publishes::add_to(std::string& answer) const {
  if (!positions_.empty())
    answer.insert(answer.size() - 1, R"(,"positions":)" + to_json(positions_));
}

}  // namespace gossamer::backend
