#include "transcript.hpp"

#include <algorithm>
#include <gossamer/cluster.hpp>
#include <optional>

namespace chat {
namespace {

constexpr gossamer::event<message> message_event{"message"};
/// The room of the sockets that need no plain broadcast.
const std::string with_history = "with history";

std::string readers_of(const std::string& room) {
  return "said:" + room;
}

/// Older nodes also report the messages of newer ones, so all have a key.
std::string key_of(const message& said) {
  return said.from.id + std::to_string(said.time) + said.text;
}

std::optional<message> message_in(const gossamer::history_entry& entry) {
  auto said = entry.arguments.get<message>(0);
  if (!said) return std::nullopt;
  if (said->id == 0) said->id = static_cast<std::int64_t>(entry.number);
  if (entry.arguments.size() > 1) said->position = entry.position;
  return *said;
}

/// Of the new messages, only that of an older node is stored with an id.
std::optional<gossamer::args> for_clients(const gossamer::history_entry& entry) {
  const auto stored = entry.arguments.get<message>(0);
  if (!stored || (stored->id != 0 && !entry.replaces)) return std::nullopt;
  return gossamer::make_args(*message_in(entry));
}

page_answer messages_in(const gossamer::history_page& page, bool has_store) {
  page_answer made;
  for (const auto& entry : page.entries) {
    if (auto said = message_in(entry)) made.history.push_back(std::move(*said));
  }
  std::ranges::stable_sort(made.history, {}, &message::id);
  if (has_store && page.entries.size() == history_max) made.earlier = page.entries.front().position;
  return made;
}

gossamer::failure in_chat_words(const gossamer::failure& why) {
  if (why.code == "bad_position") return bad_request();
  return why.code == "already_replaced" || why.code == "not_found" ? not_found() : why;
}

}  // namespace

transcript::transcript(gossamer::server& io)
    : io_(io),
      past_(io, {.rooms = {readers_of("*")},
                 .size = io.has_store() ? 0 : replayed_max,
                 .age = history_lasts,
                 .arguments_for_clients = for_clients}) {
  auto nsp = io.sockets();
  nsp.on_server_event("said", [this](const gossamer::args& given) {
    const auto said = given.get<message>(0);
    if (said && given.size() == 1) copy_from_older_node(*said);
  });
  nsp.on_server_event("what was said",
                      [](const gossamer::args&) { return std::vector<message>(); });
  io.cluster().on_member([this](const gossamer::member& other) {
    if (other.state != gossamer::member_state::up) return;
    io_.server_side_emit("what was said", "", [this](const gossamer::broadcast_answers& answers) {
      copy_past(answers);
    });
  });
}

void transcript::copy_past(const gossamer::broadcast_answers& answers) const {
  for (const auto& answer : answers.responses) {
    const auto all = answer.get<std::vector<message>>(0);
    if (!all) continue;
    for (const message& one : *all) copy_from_older_node(one);
  }
}

// Each node copies it, and the key makes one entry of that.
void transcript::copy_from_older_node(const message& said) const {
  (void)past_.of(readers_of(said.room))
      .key(key_of(said))
      .number_from(static_cast<std::uint64_t>(said.id))
      .publish(message_event, said);
}

gossamer::task<gossamer::outcome<page_answer>> transcript::follow(gossamer::socket who,
                                                                  std::string room) const {
  // A session from an older node begins to read the history of all its rooms here.
  const auto rooms = who.rooms();
  if (std::ranges::count(rooms, with_history) == 0) {
    who.join(with_history);
    for (const std::string& one : rooms) {
      if (one.starts_with(members_of("")) && one != members_of(room))
        who.join(readers_of(one.substr(members_of("").size())));
    }
  }
  const gossamer::history_room log = past_.of(readers_of(room));
  auto reading = log.last(history_max);
  const auto page = co_await reading;
  if (std::ranges::count(who.rooms(), members_of(room)) != 0) {
    who.join(readers_of(room));
    // A socket that reads the room already must not jump over deletions, which the page lacks.
    const bool keeps_position = io_.has_store() && log.position_of(who);
    if (page && !keeps_position) (void)log.replay_since(who, page->position);
  }
  if (!page) co_return page.error();
  co_return messages_in(*page, io_.has_store());
}

gossamer::task<gossamer::outcome<page_answer>> transcript::earlier(std::string room,
                                                                   std::string position) const {
  if (!io_.has_store()) co_return needs_store();
  auto reading = past_.of(readers_of(room)).before(position, history_max);
  const auto page = co_await reading;
  if (!page) co_return in_chat_words(page.error());
  co_return messages_in(*page, true);
}

gossamer::task<gossamer::outcome<message>> transcript::change(gossamer::socket who,
                                                              std::string room,
                                                              std::string position,
                                                              std::string text,
                                                              std::string key) const {
  if (!io_.has_store()) co_return needs_store();
  const gossamer::history_room log = past_.of(readers_of(room)).except(who);
  auto reading = log.at(position);
  const auto page = co_await reading;
  if (!page) co_return in_chat_words(page.error());
  auto said = page->entries.empty() ? std::nullopt : message_in(page->entries.front());
  if (!said || said->deleted) co_return not_found();
  const auto author = page->entries.front().arguments.get<std::string>(1);
  if (!author || *author != key) co_return not_yours();
  message changed{said->id, room, said->from, text, said->time};
  (text.empty() ? changed.deleted : changed.edited) = true;
  const auto replacing = text.empty() ? log.deletes(position) : log.replaces(position);
  auto publishing = replacing.publish("message-changed", changed, key);
  const auto stored = co_await publishing;
  if (!stored) co_return in_chat_words(stored.error());
  changed.position = stored->position;
  co_return changed;
}

void transcript::unfollow(const gossamer::socket& who, const std::string& room) {
  who.leave(readers_of(room));
}

gossamer::task<gossamer::outcome<message>> transcript::say(gossamer::socket who, message said,
                                                           std::string key) const {
  const auto log = past_.of(readers_of(said.room)).key(key_of(said)).except(who);
  auto publishing = io_.has_store() ? log.publish(message_event.name, said, key)
                                    : log.publish(message_event, said);
  const auto stored = co_await publishing;
  if (!stored) co_return stored.error();
  said.id = static_cast<std::int64_t>(stored->number);
  if (io_.has_store()) said.position = stored->position;
  // The second argument tells nodes with a history that they have it.
  if (past_.members_without() != 0) io_.server_side_emit("said", said, true);
  io_.to(members_of(said.room)).except(with_history).except(said.from.id).emit(message_event, said);
  co_return said;
}

void transcript::forget(const std::string& room) const {
  if (!io_.has_store()) (void)past_.of(readers_of(room)).forget();
}

}  // namespace chat
