// Keeps the demo chat's messages in a room history.
#include "transcript.hpp"

#include <algorithm>
#include <optional>

namespace chat {
namespace {

constexpr gossamer::event<message> message_event{"message"};
/// Release 0.8 also broadcasts each message to the sockets outside this room. So each reader joins
/// it, or would get the messages of such a node twice.
const std::string with_history = "with history";

std::string readers_of(const std::string& room) {
  return "said:" + room;
}

std::optional<message> message_in(const gossamer::history_entry& entry) {
  auto post = entry.arguments.get<message>(0);
  if (!post) return std::nullopt;
  if (post->id == 0) post->id = static_cast<std::int64_t>(entry.number);
  if (entry.arguments.size() > 1) post->position = entry.position;
  return *post;
}

std::optional<gossamer::args> for_clients(const gossamer::history_entry& entry) {
  return message_in(entry).transform([](const message& post) { return gossamer::make_args(post); });
}

page_answer messages_in(const gossamer::history_page& page, bool has_store,
                        const std::string& key) {
  page_answer answer;
  if (has_store) answer.own.emplace();
  for (const auto& entry : page.entries) {
    auto post = message_in(entry);
    if (!post) continue;
    const auto author = entry.arguments.get<std::string>(1);
    if (answer.own && author && *author == key) answer.own->push_back(post->id);
    answer.history.push_back(std::move(*post));
  }
  std::ranges::stable_sort(answer.history, {}, &message::id);
  if (has_store && page.entries.size() == history_max)
    answer.earlier = page.entries.front().position;
  return answer;
}

gossamer::failure in_chat_words(const gossamer::failure& error) {
  if (error.code == "bad_position") return bad_request();
  // A repeated message has another time, so the history takes it for another entry.
  if (error.code == "key_reused") return already_sent();
  return error.code == "already_replaced" || error.code == "not_found" ? not_found() : error;
}

}  // namespace

transcript::transcript(gossamer::server& io)
    : io_(io),
      past_(io, {.rooms = {readers_of("*")},
                 .size = io.has_store() ? 0 : replayed_max,
                 .age = history_lasts,
                 .arguments_for_clients = for_clients}) {}

gossamer::task<gossamer::outcome<page_answer>> transcript::follow(gossamer::socket client,
                                                                  std::string room,
                                                                  std::string key) const {
  client.join(with_history);
  const gossamer::history_room log = past_.of(readers_of(room));
  const auto page = co_await log.last(history_max);
  if (std::ranges::contains(client.rooms(), members_of(room))) {
    client.join(readers_of(room));
    // A socket that reads the room already must not jump over deletions, which the page lacks.
    const bool keeps_position = io_.has_store() && log.position_of(client);
    if (page && !keeps_position) (void)log.replay_since(client, page->position);
  }
  if (!page) co_return page.error();
  co_return messages_in(*page, io_.has_store(), key);
}

gossamer::task<gossamer::outcome<page_answer>> transcript::earlier(std::string room,
                                                                   std::string position,
                                                                   std::string key) const {
  if (!io_.has_store()) co_return needs_store();
  const auto page = co_await past_.of(readers_of(room)).before(position, history_max);
  if (!page) co_return in_chat_words(page.error());
  co_return messages_in(*page, /*has_store=*/true, key);
}

gossamer::task<gossamer::outcome<message>> transcript::change(gossamer::socket client,
                                                              std::string room,
                                                              std::string position,
                                                              std::string text,
                                                              std::string key) const {
  if (!io_.has_store()) co_return needs_store();
  const gossamer::history_room log = past_.of(readers_of(room)).except(client);
  const auto page = co_await log.at(position);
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
  const auto stored = co_await replacing.publish("message-changed", changed, key);
  if (!stored) co_return in_chat_words(stored.error());
  changed.position = stored->position;
  co_return changed;
}

void transcript::unfollow(const gossamer::socket& client, const std::string& room) {
  client.leave(readers_of(room));
}

gossamer::task<gossamer::outcome<message>> transcript::say(gossamer::socket client, message post,
                                                           std::string key,
                                                           std::optional<std::string> nonce) const {
  auto log = past_.of(readers_of(post.room)).except(client);
  if (nonce) log = log.key(*nonce);
  auto publishing = io_.has_store() ? log.publish(message_event.name, post, key)
                                    : log.publish(message_event, post);
  const auto stored = co_await publishing;
  if (!stored) co_return in_chat_words(stored.error());
  post.id = static_cast<std::int64_t>(stored->number);
  if (io_.has_store()) post.position = stored->position;
  co_return post;
}

void transcript::forget(const std::string& room) const {
  if (!io_.has_store()) (void)past_.of(readers_of(room)).forget();
}

}  // namespace chat
