// Turns the internal replies of room history into the entries, pages and failures that an
// application gets, whether the history is in memory or in a database.
#include "actors/history/public_forms.hpp"

#include "actors/socketio/image.hpp"
#include "runtime/history/database/stored_page.hpp"

#include <utility>

namespace gossamer::detail {

using room_history::reply_status;

std::optional<decoded_entry> decode_entry(const room_history::entry& stored, std::string_view room,
                                          const room_history::position& entry_position,
                                          const room_history::position& replaces,
                                          const room_history::position& original) {
  const auto text_if_any = [room](const room_history::position& position) {
    return position.offset == 0 ? std::nullopt : std::optional(text_of(position, room));
  };
  auto content = room_history::decode_event(stored.content.view());
  if (!content) return std::nullopt;
  const auto event = socketio::event_in(
      {.nsp = "/", .json = content->json, .attachments = std::move(content->attachments)});
  if (!event) return std::nullopt;
  const std::chrono::sys_time<milliseconds> time(milliseconds(stored.time / 1000));
  return decoded_entry{
      {text_of(entry_position, room), stored.number, time, std::string(event->name()),
       event->args.keep(), text_if_any(replaces), text_if_any(original)},
      std::move(content->except)};
}

std::optional<failure> failure_of(reply_status status, const char* cause) {
  if (cause != nullptr && status == reply_status::outcome_unknown)
    return failure{"outcome_unknown", std::string(cause) + ", but the call may be applied"};
  if (cause != nullptr)
    return failure{"unavailable", std::string(cause) + ", and nothing has been changed"};
  switch (status) {
    case reply_status::ok:
    case reply_status::repeated:
    case reply_status::entries_removed:
    case reply_status::unknown_position: return std::nullopt;
    case reply_status::key_reused:
      return failure{"key_reused", "this key belongs to another entry of the room"};
    case reply_status::not_found:
      return failure{"not_found", "the room has no entry with this key or position"};
    case reply_status::already_replaced:
      return failure{"already_replaced", "another entry has replaced the one at this position"};
    case reply_status::overloaded:
      return failure{"unavailable", "too many calls wait for the room's nodes"};
    case reply_status::unavailable:
      return failure{"unavailable", "the room's nodes do not answer, or this node stops"};
    default:
      return failure{"outcome_unknown",
                     "the room's nodes have not confirmed it, but it may be applied"};
  }
}

outcome<history_page> page_of(reply_status status, std::string position) {
  if (auto error = failure_of(status)) return std::move(*error);
  history_page page{{}, std::move(position), status == reply_status::ok};
  if (!page.complete)
    page.reason = status == reply_status::entries_removed ? "entries_removed" : "unknown_position";
  return page;
}

outcome<history_page> page_of(const room_history::reply& answer, std::string_view room) {
  if (auto error = failure_of(answer.status, answer.cause)) return std::move(*error);
  const auto& [head, entries] = answer.slice;
  auto page = page_of(
      answer.status, text_of(answer.page ? answer.page->newest : head.position_at(head.end), room));
  const auto add = [&page](std::optional<decoded_entry> decoded) {
    if (!decoded) page = failure{"unavailable", "this node cannot read an entry of the room"};
    if (page) page->entries.push_back(std::move(decoded->entry));
  };
  std::uint64_t offset = answer.last - entries.size();
  for (const auto& entry : entries) add(decode_entry(entry, room, head.position_at(++offset)));
  if (answer.page == nullptr || !page) return page;
  page->has_more = answer.page->has_more;
  for (const auto& row : answer.page->rows)
    add(decode_entry(room_history::entry_of(row), room, room_history::position_of(row.id),
                     room_history::position_of(row.replaces),
                     room_history::position_of(row.original)));
  return page;
}

}  // namespace gossamer::detail
