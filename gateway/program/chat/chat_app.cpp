#include "chat_app.hpp"

#include "member_list.hpp"
#include <algorithm>
#include <array>
#include <chrono>
#include <deque>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gossamer/cluster.hpp>
#include <map>
#include <openssl/sha.h>
#include <set>

namespace chat {
namespace {

using std::chrono::steady_clock;

const std::string everybody = "everybody";

std::int64_t wall_clock() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// Whoever reads the store or a backup must not learn the keys.
std::string digest_of_key(const std::string& key) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  if (SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), digest.data()) ==
      nullptr)
    throw std::bad_alloc();
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

// The room that an event is about: `bad_request` if there is none, then `bad_room`.
gossamer::outcome<std::string> room_of(const gossamer::args& given) {
  const auto text = given.get<std::string>(0);
  if (!text) return bad_request();
  return cleaned(*text, room_rule);
}

// Returns nothing unless the argument is a text that can be a key or a nonce.
std::optional<std::string> key_at(const gossamer::args& given, std::size_t index) {
  const auto key = given.get<std::string>(index);
  if (!key || key->size() < key_bytes_min || key->size() > key_bytes_max) return std::nullopt;
  return *key;
}

bool said_too_much(std::deque<steady_clock::time_point>& times, steady_clock::time_point now) {
  while (!times.empty() && now - times.front() >= messages_within) times.pop_front();
  return times.size() >= messages_max;
}

}  // namespace

// What is kept with a socket. Its lane's only. The described members follow it to another node.
struct chat_app::visitor {
  person me;  // without a name: has not said hello
  std::set<std::string> rooms;
  std::int64_t version = 0;                              // of what the other nodes were told
  std::map<std::string, gossamer::pending_call> typing;  // room -> the call that ends it
  std::deque<steady_clock::time_point> messages;         // the last ones' times
  std::deque<steady_clock::time_point> reads{};          // the same for `earlier`
  std::optional<std::string> key_digest{};               // It proves who has written a message.
  [[nodiscard]] std::string author() const { return key_digest.value_or(me.id); }
  BOOST_DESCRIBE_CLASS(visitor, (), (me, rooms, version, key_digest), (), ())
};

chat_app::visitor& chat_app::state_of(const gossamer::socket& who) {
  return who.data<visitor>();
}

chat_app::chat_app(gossamer::server& io)
    : io_(io), people_(io, "chat", {.linger = {}}), messages_(io) {
  auto nsp = io.sockets();
  nsp.map_errors([](const gossamer::failure& why) {
    return gossamer::to_json(refusal_answer{false, {why.code, why.message}});
  });
  nsp.on("hello", [this](socket who, const args& given) { return hello(who, given); });
  nsp.on("join", [this](socket who, const args& given) { return join(who, given); });
  nsp.on("leave", [this](socket who, const args& given) { return leave(who, given); });
  nsp.on("message", [this](socket who, const args& given) { return say(who, given); });
  nsp.on("earlier", [this](socket who, const args& given) { return earlier(who, given); });
  nsp.on("edit", [this](socket who, const args& given) { return change(who, given, false); });
  nsp.on("delete", [this](socket who, const args& given) { return change(who, given, true); });
  nsp.on("typing", [this](socket who, const args& given) { return typing(who, given); });
  nsp.on_connection([this](socket who) {
    if (who.recovered()) returned(who);
  });
  nsp.on_disconnect([this](socket who, gossamer::disconnect_reason why) { gone(who, why); });
  listen_to_nodes();
  serve_member_list(io);
}

chat_app::outcome<hello_answer> chat_app::hello(const socket& who, const args& given) {
  const auto text = given.get<std::string>(0);
  if (!text) return bad_request();
  const auto key = key_at(given, 1);
  const bool has_key = io_.has_store() && given.size() > 1;
  if (has_key && !key) return bad_request();
  const auto name = cleaned(*text, name_rule);
  if (!name) return name.error();

  auto& state = state_of(who);
  const person me{std::string(who.id()), *name};
  const std::vector<std::string> rooms(state.rooms.begin(), state.rooms.end());
  hello_answer answer{true, me, {}, wall_clock()};
  const bool is_free = hall_.with([&](hall& all) {
    if (!all.rename(me, state.me.name, rooms)) return false;
    answer.rooms = all.rooms();
    who.join(everybody);
    return true;
  });
  if (!is_free) return name_taken();
  const bool renamed = state.me.name != me.name;
  state.me = me;
  if (has_key) state.key_digest = digest_of_key(*key);
  if (io_.has_store()) answer.stored = true;
  tell_nodes(who, state);
  if (renamed) {
    for (const auto& room : rooms) who.to(members_of(room)).emit("person-renamed", room, me);
  }
  return answer;
}

gossamer::task<chat_app::outcome<join_answer>> chat_app::join(socket who, args given) {
  auto& state = state_of(who);
  if (state.me.name.empty()) co_return no_name();
  const auto room = room_of(given);
  if (!room) co_return room.error();
  if (!state.rooms.contains(*room)) {
    const bool has_place = state.rooms.size() < rooms_of_socket_max &&
                           hall_.with([&](hall& all) { return all.join(state.me, *room); });
    if (!has_place) co_return too_many_rooms();
    who.join(members_of(*room));
    state.rooms.insert(*room);
    tell_nodes(who, state);
    who.to(members_of(*room)).emit("person-joined", *room, state.me);
    rooms_changed();
  }
  auto following = messages_.follow(who, *room, state.author());
  auto said = co_await following;
  if (!said) co_return said.error();
  join_answer answer = hall_.with([&](const hall& all) { return all.about(*room); });
  answer.history = std::move(said->history);
  answer.earlier = said->earlier;
  answer.own = std::move(said->own);
  co_return answer;
}

chat_app::outcome<plain_answer> chat_app::leave(const socket& who, const args& given) {
  auto& state = state_of(who);
  if (state.me.name.empty()) return no_name();
  const auto room = room_of(given);
  if (!room) return room.error();
  if (!state.rooms.contains(*room)) return not_in_room();

  end_typing(who, *room);
  state.rooms.erase(*room);
  hall_.with([&](hall& all) {
    if (all.leave(state.me, *room)) end_room(*room);
    who.leave(members_of(*room));
    transcript::unfollow(who, *room);
  });
  tell_nodes(who, state);
  who.to(members_of(*room)).emit("person-left", *room, state.me);
  rooms_changed();
  return plain_answer();
}

gossamer::task<chat_app::outcome<message_answer>> chat_app::say(socket who, args given) {
  auto& state = state_of(who);
  if (state.me.name.empty()) co_return no_name();
  const auto text = given.get<std::string>(1);
  const auto nonce = key_at(given, 2);
  const auto room = room_of(given);
  if (!text || (given.size() > 2 && !nonce)) co_return bad_request();
  if (!room) co_return room.error();
  const auto clean = cleaned(*text, message_rule);
  if (!clean) co_return clean.error();
  if (!state.rooms.contains(*room)) co_return not_in_room();
  const auto now = steady_clock::now();
  if (said_too_much(state.messages, now)) co_return too_fast();

  state.messages.push_back(now);
  end_typing(who, *room);
  auto saying =
      messages_.say(who, {0, *room, state.me, *clean, wall_clock()}, state.author(), nonce);
  const auto said = co_await saying;
  if (!said) co_return said.error();
  co_return message_answer{true, *said};
}

gossamer::task<chat_app::outcome<page_answer>> chat_app::earlier(socket who, args given) {
  auto& state = state_of(who);
  if (state.me.name.empty()) co_return no_name();
  const auto position = given.get<std::string>(1);
  const auto room = room_of(given);
  if (!position) co_return bad_request();
  if (!room) co_return room.error();
  if (!state.rooms.contains(*room)) co_return not_in_room();
  if (said_too_much(state.reads, steady_clock::now())) co_return too_fast();
  state.reads.push_back(steady_clock::now());
  auto reading = messages_.earlier(*room, *position, state.author());
  co_return co_await reading;
}

gossamer::task<chat_app::outcome<message_answer>> chat_app::change(socket who, args given,
                                                                   bool deletes) {
  auto& state = state_of(who);
  if (state.me.name.empty()) co_return no_name();
  const auto position = given.get<std::string>(1);
  const auto text = given.get<std::string>(2);
  const auto room = room_of(given);
  if (!position || (!text && !deletes)) co_return bad_request();
  if (!room) co_return room.error();
  const auto clean = deletes ? outcome<std::string>() : cleaned(*text, message_rule);
  if (!clean) co_return clean.error();
  if (!state.rooms.contains(*room)) co_return not_in_room();
  if (said_too_much(state.messages, steady_clock::now())) co_return too_fast();
  state.messages.push_back(steady_clock::now());
  auto changing = messages_.change(who, *room, *position, *clean, state.author());
  const auto changed = co_await changing;
  if (!changed) co_return changed.error();
  co_return message_answer{true, *changed};
}

chat_app::outcome<plain_answer> chat_app::typing(const socket& who, const args& given) {
  auto& state = state_of(who);
  if (state.me.name.empty()) return no_name();
  const auto on = given.get<bool>(1);
  const auto room = room_of(given);
  if (!on) return bad_request();
  if (!room) return room.error();
  if (!state.rooms.contains(*room)) return not_in_room();
  if (*on) {
    type(who, *room);
  } else {
    end_typing(who, *room);
  }
  return plain_answer();
}

// The socket is gone, its state is still there: its name is free, and those who stay are told.
void chat_app::gone(const socket& who, gossamer::disconnect_reason why) {
  auto& state = state_of(who);
  if (state.me.name.empty()) return;
  hall_.with([&](hall& all) {
    all.forget_name(state.me);
    for (const auto& room : state.rooms) {
      if (!all.leave(state.me, room)) continue;
      why == gossamer::disconnect_reason::client_namespace_disconnect ? end_room(room)
                                                                      : end_room_later(room);
    }
  });
  visitor nobody{{state.me.id, ""}, {}, state.version++, {}, {}};
  tell_nodes(who, nobody);
  for (const auto& room : state.rooms) {
    end_typing(who, room);
    who.to(members_of(room)).emit("person-left", room, state.me);
  }
  if (!state.rooms.empty()) rooms_changed();
}

// The socket has recovered, here or from another node. If its name has been taken, it starts anew.
void chat_app::returned(const socket& who) {
  auto& state = state_of(who);
  if (state.me.name.empty()) return;
  const auto wanted = std::exchange(state.rooms, {});
  hall_.with([&](hall& all) {
    all.forget_elsewhere(state.me.id);
    if (!all.rename(state.me, "", {})) state.me.name.clear();
    for (const auto& room : wanted) {
      if (!state.me.name.empty() && all.join(state.me, room)) {
        state.rooms.insert(room);
      } else {
        who.leave(members_of(room));
        transcript::unfollow(who, room);
      }
    }
  });
  if (state.me.name.empty()) return (void)who.leave(everybody);
  tell_nodes(who, state);
  for (const auto& room : state.rooms)
    who.to(members_of(room)).emit("person-joined", room, state.me);
  rooms_changed();
}

void chat_app::type(const socket& who, const std::string& room) {
  auto& state = state_of(who);
  auto [sign, begins] = state.typing.try_emplace(room);
  sign->second.cancel();
  sign->second = io_.after(typing_lasts, [this, who, room] { end_typing(who, room); });
  if (begins) who.to(members_of(room)).emit("typing", room, state.me, true);
}

void chat_app::end_typing(const socket& who, const std::string& room) {
  auto& state = state_of(who);
  const auto sign = state.typing.find(room);
  if (sign == state.typing.end()) return;
  sign->second.cancel();
  state.typing.erase(sign);
  who.to(members_of(room)).emit("typing", room, state.me, false);
}

// A node that is missing may have people in the room.
void chat_app::end_room(const std::string& room) {
  const auto nodes = io_.cluster().status();
  if (!nodes.is_joining && nodes.missing.empty()) messages_.forget(room);
}

// People whose connections have ended may come back.
void chat_app::end_room_later(const std::string& room) {
  io_.after(empty_room_lasts, [this, room] {
    hall_.with([&](const hall& all) {
      if (all.about(room).people.empty()) end_room(room);
    });
  });
}

void chat_app::rooms_changed() {
  if (!hall_.with([](hall& all) { return all.announce(); })) return;
  io_.after(rooms_told_within, [this] { tell_rooms(); });
}

void chat_app::tell_rooms() {
  const auto rooms = hall_.with([](hall& all) {
    all.told();
    return all.rooms();
  });
  io_.to(everybody).emit("rooms", rooms);
}

// -- other nodes ----------------------------------------------------------------------------------

void chat_app::listen_to_nodes() {
  auto nsp = io_.sockets();
  nsp.on_server_event("person", [this](const args& given) {
    if (const auto now = given.get<presence>(0)) place(*now);
  });
  people_.on_change([this](const gossamer::presence_change& change) { repair(change); });
  io_.cluster().on_member([this](const gossamer::member& other) {
    if (other.state <= gossamer::member_state::suspect) return;
    const auto gone = hall_.with([&](hall& all) { return all.forget_node(other.id); });
    for (const auto& one : gone) tell_clients(one, {});
  });
}

void chat_app::tell_nodes(const socket& who, visitor& now) {
  const std::vector<std::string> rooms(now.rooms.begin(), now.rooms.end());
  const auto self = io_.cluster().self();
  const auto told = hall_.with(
      [&](hall& all) { return all.record({self.name, now.me, rooms, now.version, self.id}); });
  now.version = told.version;
  io_.server_side_emit("person", told);
  // To presence, each socket is a user. It notices the disconnect by itself.
  people_.track(who, everybody, now.me.id, told);
  people_.update(who, everybody, told);
}

std::optional<presence> chat_app::place(const presence& now) {
  auto before = hall_.with([&](hall& all) { return all.place(now); });
  if (before) rooms_changed();
  return before;
}

void chat_app::repair(const gossamer::presence_change& change) {
  for (const auto& id : change.left) {
    const auto lost = hall_.with([&](hall& all) { return all.lose(id); });
    if (lost) tell_clients(*lost, {});
  }
  for (const auto* list : {&change.joined, &change.updated}) {
    for (const auto& one : *list) {
      hall_.with([&](hall& all) { all.confirm(one.user); });
      const auto now = gossamer::from_json<presence>(one.info_json);
      const auto before = now ? place(*now) : std::nullopt;
      if (before) tell_clients(*before, *now);
    }
  }
}

void chat_app::tell_clients(const presence& before, const presence& now) {
  const auto tell = [this](const std::string& room, const char* event, const person& about) {
    io_.local().to(members_of(room)).emit(event, room, about);
  };
  for (const auto& room : before.rooms) {
    if (std::ranges::count(now.rooms, room) == 0) tell(room, "person-left", before.who);
  }
  for (const auto& room : now.rooms) {
    if (std::ranges::count(before.rooms, room) == 0) {
      tell(room, "person-joined", now.who);
    } else if (before.who.name != now.who.name) {
      tell(room, "person-renamed", now.who);
    }
  }
  rooms_changed();
}

}  // namespace chat
