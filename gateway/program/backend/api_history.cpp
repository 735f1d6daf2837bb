// Turns API commands into calls of a room's history, and the errors of these into HTTP statuses.
#include "gateway/program/backend/api_history.hpp"

#include "gateway/program/backend/api_queries.hpp"
#include "gateway/program/backend/room_history.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::backend {
namespace {

history_room room_for(const context& app, const command& instruction) {
  history_room room = app.histories->of(instruction.room);
  if (!instruction.replaces) return room;
  return instruction.is_deletion ? room.deletes(*instruction.replaces)
                                 : room.replaces(*instruction.replaces);
}

http::error error_of_history(const failure& error) {
  if (error.code == "unavailable" || error.code == "outcome_unknown")
    return {503, error.code, error.message};
  if (error.code == "not_found") return {404, error.code, error.message};
  if (error.code == "already_replaced") return {409, error.code, error.message};
  if (error.code == "key_reused") return {422, error.code, error.message};
  if (error.code == "too_large") return {413, error.code, error.message};
  return {400, error.code == "bad_arguments" ? "bad_request" : error.code, error.message};
}

}  // namespace

// Runs before any command of a request, so that a wrong batch changes nothing. It checks that each
// room has a history, that its positions are well-formed, and that the JSON text of each entry
// fits.
void check_history_commands(const context& app, route op, const std::vector<command>& commands) {
  for (const command& instruction : commands) {
    if (row_of(instruction.op).kind != route_kind::history) continue;
    auto error = check_history(app, instruction.room, instruction.range);
    if (!error && instruction.replaces) error = room_for(app, instruction).check();
    const std::size_t size = instruction.event.size() + instruction.arguments.items().size();
    if (const std::size_t bytes_max = app.config.history.entry_bytes_max;
        !error && size > bytes_max)
      error = {"too_large", fmt::format("the entry has {} bytes, and history_entry_bytes_max is {}",
                                        size, bytes_max)};
    if (!error) continue;
    if (op == route::batch)
      error->message =
          fmt::format("commands[{}]: {}", &instruction - commands.data(), error->message);
    throw error_of_history(*error);
  }
}

task<std::string> answer_history_route(const context& app, const command& instruction,
                                       const std::optional<std::string>& key,
                                       http::responder& response) {
  if (instruction.op == route::history) {
    const outcome<history_page> page =
        co_await read_history(app, instruction.room, instruction.range);
    if (!page) throw error_of_history(page.error());
    co_return finish_page(object_writer().add("entries", raw_json{entries_json(*page)}), *page);
  }
  history_room log = room_for(app, instruction);
  if (key) log = log.key(*key);
  auto writing = instruction.op == route::forget
                     ? log.forget()
                     : log.publish(instruction.event, instruction.arguments);
  const outcome<history_receipt> receipt = co_await writing;
  if (!receipt) throw error_of_history(receipt.error());
  if (receipt->is_repeat) response.header("Idempotent-Replayed", "true");
  object_writer writer;
  writer.add("ok", true);
  if (instruction.op == route::publish)
    co_return writer.add("position", receipt->position).finish();
  // Every node reads a store's entries from the store, but an absent node may replay its own copy.
  names missing;
  if (!app.facts.has_store) missing = co_await unfenced_nodes(app);
  co_return writer.add("complete", missing.empty()).add("missing", missing).finish();
}

void batch_publishes::begin(const command& instruction, bool is_repeat) {
  history_room log = room_for(app_, instruction);
  is_repeat_ = is_repeat;
  // No header has a line break, so this key cannot equal the Idempotency-Key of another request.
  if (key_) log = log.key(fmt::format("{}\n{}", *key_, positions_.size() + begun_.size()));
  begun_.push_back(is_repeat ? log.receipt()
                             : log.publish(instruction.event, instruction.arguments));
}

task<std::optional<http::error>> batch_publishes::finish() {
  auto begun = std::exchange(begun_, {});
  for (auto& publishing : begun) {
    const outcome<history_receipt> receipt = co_await publishing;
    if (!receipt && !(is_repeat_ && receipt.error().code == "not_found")) {
      const auto& [code, message] = receipt.error();
      co_return error_of_history({code, "the batch may be partly applied: " + message});
    }
    positions_.push_back(receipt ? std::optional(receipt->position) : std::nullopt);
  }
  co_return std::nullopt;
}

void batch_publishes::add_to(std::string& answer) const {
  if (!positions_.empty())
    answer.insert(answer.size() - 1, R"(,"positions":)" + to_json(positions_));
}

}  // namespace gossamer::backend
