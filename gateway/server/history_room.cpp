// Turns the calls of `history_room` into requests for the history driver, which keeps each room's
// log of events in memory or in a store. A position names an entry of that log. A request is sent
// at once, and an `early_result` keeps its answer until the caller awaits it.
#include "actors/history/history_driver.hpp"
#include "actors/history/public_forms.hpp"
#include "actors/socketio/image.hpp"
#include "actors/table/server_core.hpp"
#include "gateway/cluster/early_result.hpp"
#include "gossamer/history.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/directory/key.hpp"
#include "runtime/history/database/stored_page.hpp"

#include <fmt/format.h>
#include <mutex>
#include <utility>

namespace gossamer {
namespace {

using history_op = room_history::operation;

using detail::early_result;

template <class T>
task<outcome<T>> refused_call(failure error) {
  co_return error;
}

// The hash is never 0, because 0 means that a request has no key or no digest.
std::uint64_t nonzero_hash(std::string_view text) {
  return directory::siphash({}, text) | 1U;
}

// Parses a position that `history_room::check` has accepted.
room_history::position checked_position(std::string_view text, std::string_view room) {
  return std::get<room_history::position>(room_history::read_position(text, room));
}

task<outcome<history_receipt>> write_log(detail::history_driver& driver,
                                         room_history::request request) {
  const bool has_key = request.new_entry.id != 0;
  if (has_key && request.new_entry.digest == 0) request.new_entry.digest = nonzero_hash("");
  auto result = std::make_shared<early_result<history_receipt>>();
  auto done = [result, has_key, room = request.room](const room_history::reply& answer) {
    if (const auto error = detail::failure_of(answer.status, answer.cause))
      return result->set(*error);
    const storage::log_row* const row = answer.page ? &answer.page->rows.front() : nullptr;
    result->set(history_receipt{text_of(row != nullptr ? room_history::position_of(row->id)
                                                       : answer.slice.head.position_at(answer.last),
                                        room),
                                row != nullptr ? row->number : answer.slice.entries.at(0).number,
                                has_key && answer.status == room_history::reply_status::repeated});
  };
  driver.call(std::move(request), std::move(done));
  return early_result<history_receipt>::wait(std::move(result));
}

// A reply shares its entries with the room's log, whereas a page copies them. So this coroutine
// makes the page only when the caller awaits it.
task<outcome<history_page>> page_from(task<outcome<room_history::reply>> reading,
                                      std::string room) {
  const auto answer = co_await reading;
  co_return detail::page_of(*answer, room);
}

task<outcome<history_page>> read_log(detail::history_driver& driver,
                                     const room_history::request& request) {
  auto result = std::make_shared<early_result<room_history::reply>>();
  driver.call(request, [result](const room_history::reply& answer) { result->set(answer); });
  return page_from(early_result<room_history::reply>::wait(std::move(result)), request.room);
}

task<outcome<history_page>> replay_log(const detail::history_driver& driver, const socket& client,
                                       std::string_view room,
                                       const room_history::reader_state& start) {
  const auto* const member = detail::on_lane(client.ref());
  auto* const readers = driver.readers_of(member);
  if (readers == nullptr) return refused_call<history_page>(detail::not_a_member());
  auto result = std::make_shared<early_result<history_page>>();
  readers->replay(*member, room, start,
                  [result](outcome<history_page> page) { result->set(std::move(page)); });
  return early_result<history_page>::wait(std::move(result));
}

}  // namespace

history_room history_room::key(std::string_view unique_key) const {
  history_room copy = *this;
  copy.key_hash_ = nonzero_hash(unique_key);
  return copy;
}

history_room history_room::except(const socket& client) const {
  history_room copy = *this;
  copy.except_ = client.ref().id.text();
  return copy;
}

history_room history_room::number_from(std::uint64_t number_min) const {
  history_room copy = *this;
  copy.number_min_ = number_min;
  return copy;
}

history_room history_room::replaces(std::string_view position) const {
  history_room copy = *this;
  copy.replaces_ = position;
  copy.is_deletion_ = false;
  return copy;
}

history_room history_room::deletes(std::string_view position) const {
  history_room copy = replaces(position);
  copy.is_deletion_ = true;
  return copy;
}

std::optional<failure> history_room::check(std::optional<std::string_view> position) const {
  if (!detail::has_history(driver_->options(), room_))
    return failure{"no_history", "this room has no history"};
  if (driver_->has_store && room_.size() > storage::name_bytes_max)
    return failure{"no_history", "the store takes names of at most 1024 bytes"};
  if (replaces_ && !driver_->has_store)
    return failure{"needs_store", "only a store can find or replace a single entry"};
  if (!position) position = replaces_;
  if (!position) return std::nullopt;
  const auto parsed = room_history::read_position(*position, room_);
  const auto* const fault = std::get_if<room_history::position_fault>(&parsed);
  if (fault == nullptr) return std::nullopt;
  return failure{"bad_position", *fault == room_history::position_fault::other_room
                                     ? "the position belongs to another room"
                                     : "the position is malformed"};
}

task<outcome<history_receipt>> history_room::append(std::string_view event,
                                                    const args_view& arguments) const {
  if (auto error = check()) return refused_call<history_receipt>(*error);
  std::size_t size = event.size() + arguments.items().size();
  cluster::event_image image = socketio::image_of("/", event, arguments);
  for (const bytes& attachment : image.attachments) size += attachment.size();
  if (const std::size_t bytes_max = driver_->options().entry_bytes_max; size > bytes_max)
    return refused_call<history_receipt>(
        {"too_large", fmt::format("the entry has {} bytes, and the limit is {}", size, bytes_max)});
  if (!socketio::event_in(image))
    return refused_call<history_receipt>(
        {"bad_arguments",
         "the event's name is reserved or too long, or its arguments are nested too deeply"});
  room_history::stored_event stored{image.json, std::move(image.attachments), {}};
  // The digest tells a repeated publish from another publish with the same key. It leaves out
  // `except`, because a client may repeat its request on another socket.
  std::string target = (is_deletion_ ? "deletes " : "") + replaces_.value_or("");
  const std::uint64_t digest =
      key_hash_ == 0 ? 0 : nonzero_hash(target.append(encode(stored).view()));
  stored.except = except_;
  const auto replaced = replaces_ ? checked_position(*replaces_, room_) : room_history::position();
  if (replaces_ && replaced.offset == 0)
    return refused_call<history_receipt>(
        *detail::failure_of(room_history::reply_status::not_found));
  return write_log(*driver_, {.op = history_op::append,
                              .room = room_,
                              .new_entry = {0, key_hash_, digest, number_min_, encode(stored)},
                              .replaces = replaced,
                              .is_deletion = is_deletion_});
}

// An appended entry without content clears the room's history.
task<outcome<history_receipt>> history_room::forget() const {
  if (auto error = check()) return refused_call<history_receipt>(*error);
  if (driver_->is_outnumbered && driver_->is_outnumbered())
    return refused_call<history_receipt>(
        {"unavailable", "this node reaches no majority of the hosts"});
  return write_log(*driver_, {history_op::append, room_, {.id = key_hash_}});
}

task<outcome<history_receipt>> history_room::receipt() const {
  if (auto error = check()) return refused_call<history_receipt>(*error);
  return write_log(*driver_, {history_op::find, room_, {.id = key_hash_}});
}

task<outcome<history_page>> history_room::last(std::size_t count) const {
  if (auto error = check()) return refused_call<history_page>(*error);
  return read_log(*driver_, {.op = history_op::read_last, .room = room_, .count = count});
}

task<outcome<history_page>> history_room::at(std::string_view position) const {
  if (auto error = replaces(position).check()) return refused_call<history_page>(*error);
  return read_log(*driver_, {history_op::read_at, room_, {}, checked_position(position, room_), 1});
}

task<outcome<history_page>> history_room::since(std::string_view position,
                                                std::size_t limit) const {
  if (auto error = check(position)) return refused_call<history_page>(*error);
  return read_log(*driver_,
                  {history_op::read_since, room_, {}, checked_position(position, room_), limit});
}

task<outcome<history_page>> history_room::before(std::string_view position,
                                                 std::size_t limit) const {
  if (auto error = check(position)) return refused_call<history_page>(*error);
  return read_log(*driver_,
                  {history_op::read_before, room_, {}, checked_position(position, room_), limit});
}

task<outcome<history_page>> history_room::replay_since(const socket& client,
                                                       std::string_view position) const {
  if (auto error = check(position)) return refused_call<history_page>(*error);
  return replay_log(*driver_, client, room_, {.since = checked_position(position, room_)});
}

task<outcome<history_page>> history_room::replay_last(const socket& client,
                                                      std::size_t count) const {
  if (auto error = check()) return refused_call<history_page>(*error);
  // With a count of 0, the socket keeps its starting point, which its join or an earlier replay has
  // set.
  return replay_log(*driver_, client, room_,
                    {.last = count == 0 ? std::nullopt : std::optional(count)});
}

std::optional<std::string> history_room::position_of(const socket& client) const {
  const auto* const member = detail::on_lane(client.ref());
  auto* const readers = driver_->readers_of(member);
  return readers == nullptr ? std::nullopt : readers->position_of(*member, room_);
}

}  // namespace gossamer
