// The words of PROTOCOL.md as types: what goes over the wire, and the limits.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <gossamer/errc.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace chat {

/// What a name, a room or a message may be.
struct text_rule {
  std::string_view code;  // The code of a refusal.
  std::string_view noun;
  std::size_t length_max = 0;  // In code points.
  bool has_lines = false;      // True if tabs and line feeds are allowed.
};

inline constexpr text_rule name_rule{"bad_name", "name", 24};
inline constexpr text_rule room_rule{"bad_room", "room", 32};
inline constexpr text_rule message_rule{"bad_text", "message", 2000, true};
inline constexpr std::size_t key_bytes_min = 16;  // Both bounds also apply to a message's nonce.
inline constexpr std::size_t key_bytes_max = 64;
inline constexpr std::size_t history_max = 50;
inline constexpr std::size_t replayed_max = 1000;  // messages of a room, for a client that recovers
inline constexpr std::chrono::days history_lasts{30};
inline constexpr std::chrono::minutes empty_room_lasts{2};
inline constexpr std::size_t rooms_of_socket_max = 16;
inline constexpr std::size_t rooms_max = 1000;
inline constexpr std::size_t summaries_max = 100;
inline constexpr std::size_t messages_max = 20;  // of one socket within `messages_within`
inline constexpr std::chrono::milliseconds messages_within{10'000};
inline constexpr std::chrono::milliseconds typing_lasts{3000};
inline constexpr std::chrono::milliseconds rooms_told_within{100};
inline constexpr std::string_view lobby = "lobby";

/// The Socket.IO room. A prefix keeps it apart from other rooms and from socket ids.
inline std::string members_of(const std::string& room) {
  return "room:" + room;
}

struct person {
  std::string id;
  std::string name;
};
BOOST_DESCRIBE_STRUCT(person, (), (id, name))

struct message {
  std::int64_t id = 0;
  std::string room;
  person from;
  std::string text;
  std::int64_t time = 0;
  // Only a chat with a store has these.
  std::optional<std::string> position{};
  std::optional<bool> edited{};
  std::optional<bool> deleted{};
};
BOOST_DESCRIBE_STRUCT(message, (), (id, room, from, text, time, position, edited, deleted))

struct summary {
  std::string room;
  std::size_t online = 0;
};
BOOST_DESCRIBE_STRUCT(summary, (), (room, online))

// What the nodes of a cluster tell each other. A person without a name has gone.
struct presence {
  std::string node;
  person who;
  std::vector<std::string> rooms;
  std::int64_t version = 0;  // grows with each change of this person
  // `member::id` of that node: a later start may have the same name.
  std::string node_id{};
};
BOOST_DESCRIBE_STRUCT(presence, (), (node, who, rooms, version, node_id))

// Answers.
struct hello_answer {
  bool ok = true;
  person me;
  std::vector<summary> rooms;
  std::int64_t time = 0;
  std::optional<bool> stored{};
};
BOOST_DESCRIBE_STRUCT(hello_answer, (), (ok, me, rooms, time, stored))

struct join_answer {
  bool ok = true;
  summary room;
  std::vector<person> people;
  std::vector<chat::message> history;
  std::optional<std::string> earlier{};
  std::optional<std::vector<std::int64_t>> own{};
};
BOOST_DESCRIBE_STRUCT(join_answer, (), (ok, room, people, history, earlier, own))

struct page_answer {
  bool ok = true;
  std::vector<chat::message> history;
  std::optional<std::string> earlier{};
  // With a store, these are the ids of the messages that the reader may change.
  std::optional<std::vector<std::int64_t>> own{};
};
BOOST_DESCRIBE_STRUCT(page_answer, (), (ok, history, earlier, own))

struct message_answer {
  bool ok = true;
  chat::message message;
};
BOOST_DESCRIBE_STRUCT(message_answer, (), (ok, message))

struct plain_answer {
  bool ok = true;
};
BOOST_DESCRIBE_STRUCT(plain_answer, (), (ok))

struct refusal {
  std::string code;
  std::string message;
};
BOOST_DESCRIBE_STRUCT(refusal, (), (code, message))

struct refusal_answer {
  bool ok = false;
  refusal error;
};
BOOST_DESCRIBE_STRUCT(refusal_answer, (), (ok, error))

// Why a request is refused.
[[nodiscard]] gossamer::failure bad_request();
[[nodiscard]] gossamer::failure already_sent();
[[nodiscard]] gossamer::failure name_taken();
[[nodiscard]] gossamer::failure no_name();
[[nodiscard]] gossamer::failure not_in_room();
[[nodiscard]] gossamer::failure too_many_rooms();
[[nodiscard]] gossamer::failure too_fast();
[[nodiscard]] gossamer::failure not_yours();
[[nodiscard]] gossamer::failure not_found();
[[nodiscard]] gossamer::failure needs_store();

/// Returns the text without white space at both ends.
/// Errors: the rule's code, with a message that blames either the length or the characters.
[[nodiscard]] gossamer::outcome<std::string> cleaned(std::string_view given, const text_rule& rule);

/// The name with ASCII letters in lower case: two names that fold alike are one.
[[nodiscard]] std::string folded(std::string_view name);

}  // namespace chat
