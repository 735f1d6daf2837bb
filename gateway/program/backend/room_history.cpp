// Reads pages of a room's history as JSON, and replays its entries to a socket as events.
#include "gateway/program/backend/room_history.hpp"

#include "gateway/program/backend/grant.hpp"

namespace gossamer::backend {
namespace {

outcome<std::map<std::string, history_range>> starts_of(const context& app, const socket& client) {
  if (!app.histories || client.recovered()) return std::map<std::string, history_range>();
  return read_starts(client.handshake().auth_args().items());
}

}  // namespace

std::optional<failure> check_history(const context& app, const std::string& room,
                                     const history_range& range) {
  if (!app.has_history(room))
    return failure{"no_history", "this room is not among history_rooms or history_rules"};
  return app.histories->of(room).check(range.since ? range.since : range.before);
}

task<outcome<history_page>> read_history(const context& app, const std::string& room,
                                         const history_range& range) {
  const history_room log = app.histories->of(room);
  if (range.since) return log.since(*range.since, range.count());
  return range.before ? log.before(*range.before, range.count()) : log.last(range.count());
}

task<outcome<history_page>> replay(const context& app, const socket& client,
                                   const std::string& room, const history_range& start) {
  const history_room log = app.histories->of(room);
  return start.since ? log.replay_since(client, *start.since)
                     : log.replay_last(client, start.last.value_or(0));
}

std::string finish_page(object_writer& writer, const history_page& page) {
  writer.add("complete", page.complete);
  if (!page.complete) writer.add("reason", page.reason);
  if (page.has_more) writer.add("more", true);
  return writer.finish();
}

std::string entries_json(const history_page& page) {
  std::string text = "[";
  for (const history_entry& entry : page.entries) {
    if (text.size() > 1) text += ',';
    object_writer writer;
    writer.add("position", entry.position)
        .add("event", entry.event)
        .add("args", raw_json{array_of(entry.arguments)})
        .add("time", entry.time.time_since_epoch().count());
    if (entry.replaces) writer.add("replaces", *entry.replaces);
    if (entry.original) writer.add("original", *entry.original);
    text += writer.finish();
  }
  return text += ']';
}

std::optional<failure> check_auth_history(const context& app, const socket& client) {
  const auto starts = starts_of(app, client);
  if (!starts) return starts.error();
  for (const auto& [room, start] : *starts) {
    if (!app.has_history(room)) continue;
    if (const auto error = check_history(app, room, start))
      return failure{error->code, "auth.history: " + error->message};
  }
  return std::nullopt;
}

void replay_auth_history(const context& app, const socket& client) {
  const auto starts = starts_of(app, client);
  if (!starts || starts->empty()) return;
  for (const std::string& room : client.rooms()) {
    if (const auto start = starts->find(room); start != starts->end())
      (void)replay(app, client, room, start->second);
  }
}

}  // namespace gossamer::backend
