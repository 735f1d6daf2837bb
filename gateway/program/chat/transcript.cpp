// Keeps the demo chat's messages in a room history. An older node is a node of release 0.3 or
// earlier, which has no history and may share the cluster during an upgrade.
#include "transcript.hpp"

#include <algorithm>
#include <gossamer/cluster.hpp>
#include <optional>

namespace chat {
namespace {

constexpr gossamer::event<message> message_event{"message"};
/// The room of the sockets that read the history, and so need no plain broadcast.
const std::string with_history = "with history";

std::string readers_of(const std::string& room) {
  return "said:" + room;
}

/// Returns the key by which the history recognises a duplicate. Every message needs a key, because
/// nodes without a history also report the messages of newer nodes.
std::string key_of(const message& post) {
  return post.from.id + std::to_string(post.time) + post.text;
}

std::optional<message> message_in(const gossamer::history_entry& entry) {
  auto post = entry.arguments.get<message>(0);
  if (!post) return std::nullopt;
  if (post->id == 0) post->id = static_cast<std::int64_t>(entry.number);
  if (entry.arguments.size() > 1) post->position = entry.position;
  return *post;
}

/// Returns the arguments that clients get for an entry. A new message that is stored with an id
/// comes from a node without a history. That node has broadcast it, so clients get nothing.
std::optional<gossamer::args> for_clients(const gossamer::history_entry& entry) {
  const auto stored = entry.arguments.get<message>(0);
  if (!stored || (stored->id != 0 && !entry.replaces)) return std::nullopt;
  return gossamer::make_args(*message_in(entry));
}

page_answer messages_in(const gossamer::history_page& page, bool has_store) {
  page_answer answer;
  for (const auto& entry : page.entries) {
    if (auto post = message_in(entry)) answer.history.push_back(std::move(*post));
  }
  std::ranges::stable_sort(answer.history, {}, &message::id);
  if (has_store && page.entries.size() == history_max)
    answer.earlier = page.entries.front().position;
  return answer;
}

gossamer::failure in_chat_words(const gossamer::failure& error) {
  if (error.code == "bad_position") return bad_request();
  return error.code == "already_replaced" || error.code == "not_found" ? not_found() : error;
}

}  // namespace

transcript::transcript(gossamer::server& io)
    : io_(io),
      past_(io, {.rooms = {readers_of("*")},
                 .size = io.has_store() ? 0 : replayed_max,
                 .age = history_lasts,
                 .arguments_for_clients = for_clients}) {
  auto nsp = io.sockets();
  nsp.on_server_event("said", [this](const gossamer::args& arguments) {
    const auto post = arguments.get<message>(0);
    if (post && arguments.size() == 1) copy_from_older_node(*post);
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
    const auto posts = answer.get<std::vector<message>>(0);
    if (!posts) continue;
    for (const message& post : *posts) copy_from_older_node(post);
  }
}

// Every node with a history copies the message, and the key merges the copies into one entry.
void transcript::copy_from_older_node(const message& post) const {
  (void)past_.of(readers_of(post.room))
      .key(key_of(post))
      .number_from(static_cast<std::uint64_t>(post.id))
      .publish(message_event, post);
}

gossamer::task<gossamer::outcome<page_answer>> transcript::follow(gossamer::socket client,
                                                                  std::string room) const {
  // A session from an older node begins to read the history of all its rooms here.
  const auto rooms = client.rooms();
  if (!std::ranges::contains(rooms, with_history)) {
    client.join(with_history);
    for (const std::string& joined_room : rooms) {
      if (joined_room.starts_with(members_of("")) && joined_room != members_of(room))
        client.join(readers_of(joined_room.substr(members_of("").size())));
    }
  }
  const gossamer::history_room log = past_.of(readers_of(room));
  auto reading = log.last(history_max);
  const auto page = co_await reading;
  if (std::ranges::contains(client.rooms(), members_of(room))) {
    client.join(readers_of(room));
    // A socket that reads the room already must not jump over deletions, which the page lacks.
    const bool keeps_position = io_.has_store() && log.position_of(client);
    if (page && !keeps_position) (void)log.replay_since(client, page->position);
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
  co_return messages_in(*page, /*has_store=*/true);
}

gossamer::task<gossamer::outcome<message>> transcript::change(gossamer::socket client,
                                                              std::string room,
                                                              std::string position,
                                                              std::string text,
                                                              std::string key) const {
  if (!io_.has_store()) co_return needs_store();
  const gossamer::history_room log = past_.of(readers_of(room)).except(client);
  auto reading = log.at(position);
  const auto page = co_await reading;
  if (!page) co_return in_chat_words(page.error());
  auto post = page->entries.empty() ? std::nullopt : message_in(page->entries.front());
  if (!post || post->deleted) co_return not_found();
  const auto author = page->entries.front().arguments.get<std::string>(1);
  if (!author || *author != key) co_return not_yours();
  message changed{post->id, room, post->from, text, post->time};
  if (text.empty()) {
    changed.deleted = true;
  } else {
    changed.edited = true;
  }
  const auto replacing = text.empty() ? log.deletes(position) : log.replaces(position);
  auto publishing = replacing.publish("message-changed", changed, key);
  const auto stored = co_await publishing;
  if (!stored) co_return in_chat_words(stored.error());
  changed.position = stored->position;
  co_return changed;
}

void transcript::unfollow(const gossamer::socket& client, const std::string& room) {
  client.leave(readers_of(room));
}

gossamer::task<gossamer::outcome<message>> transcript::say(gossamer::socket client, message post,
                                                           std::string key) const {
  const auto log = past_.of(readers_of(post.room)).key(key_of(post)).except(client);
  auto publishing = io_.has_store() ? log.publish(message_event.name, post, key)
                                    : log.publish(message_event, post);
  const auto stored = co_await publishing;
  if (!stored) co_return stored.error();
  post.id = static_cast<std::int64_t>(stored->number);
  if (io_.has_store()) post.position = stored->position;
  // The second argument tells nodes with a history that the message is stored already.
  if (past_.members_without() != 0) io_.server_side_emit("said", post, true);
  io_.to(members_of(post.room)).except(with_history).except(post.from.id).emit(message_event, post);
  co_return post;
}

void transcript::forget(const std::string& room) const {
  if (!io_.has_store()) (void)past_.of(readers_of(room)).forget();
}

}  // namespace chat
