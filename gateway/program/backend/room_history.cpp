#include "gateway/program/backend/room_history.hpp"

#include "gateway/program/backend/grant.hpp"

namespace gossamer::backend {
namespace {

outcome<std::map<std::string, history_range>> starts_of(const context& app, const socket& who) {
  if (!app.past || who.recovered()) return std::map<std::string, history_range>();
  return read_starts(who.handshake().auth_args().items());
}

}  // namespace

std::optional<failure> check_history(const context& app, const std::string& room,
                                     const history_range& range) {
  if (!app.has_history(room))
    return failure{"no_history", "this room is not among history_rooms or history_rules"};
  return app.past->of(room).check(range.since ? range.since : range.before);
}

task<outcome<history_page>> read_history(const context& app, const std::string& room,
                                         const history_range& range) {
  const history_room log = app.past->of(room);
  if (range.since) return log.since(*range.since, range.count());
  return range.before ? log.before(*range.before, range.count()) : log.last(range.count());
}

task<outcome<history_page>> replay(const context& app, const socket& who, const std::string& room,
                                   const history_range& start) {
  const history_room log = app.past->of(room);
  return start.since ? log.replay_since(who, *start.since)
                     : log.replay_last(who, start.last.value_or(0));
}

std::string finish_page(object_writer& out, const history_page& page) {
  out.add("complete", page.complete);
  if (!page.complete) out.add("reason", page.reason);
  if (page.has_more) out.add("more", true);
  return out.finish();
}

std::string entries_json(const history_page& page) {
  std::string text = "[";
  for (const history_entry& one : page.entries) {
    if (text.size() > 1) text += ',';
    object_writer out;
    out.add("position", one.position)
        .add("event", one.event)
        .add("args", raw_json{array_of(one.arguments)})
        .add("time", one.time.time_since_epoch().count());
    if (one.replaces) out.add("replaces", *one.replaces);
    if (one.original) out.add("original", *one.original);
    text += out.finish();
  }
  return text += ']';
}

std::optional<failure> check_auth_history(const context& app, const socket& who) {
  const auto starts = starts_of(app, who);
  if (!starts) return starts.error();
  for (const auto& [room, start] : *starts) {
    if (!app.has_history(room)) continue;
    if (const auto wrong = check_history(app, room, start))
      return failure{wrong->code, "auth.history: " + wrong->message};
  }
  return std::nullopt;
}

void replay_auth_history(const context& app, const socket& who) {
  const auto starts = starts_of(app, who);
  if (!starts || starts->empty()) return;
  for (const std::string& room : who.rooms()) {
    if (const auto start = starts->find(room); start != starts->end())
      (void)replay(app, who, room, start->second);
  }
}

}  // namespace gossamer::backend
