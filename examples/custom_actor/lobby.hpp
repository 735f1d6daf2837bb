// The words of the example: what is said in the lobby, and its actors.
#pragma once

#include <boost/describe.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <gossamer/actors.hpp>
#include <gossamer/server.hpp>
#include <string>
#include <vector>

namespace lobby {

/// Event `said`: one line, from a client (its socket's id) or from the bot.
struct line {
  std::string from;
  std::string text;
};
BOOST_DESCRIBE_STRUCT(line, (), (from, text))

auto inspect(auto& inspector, line& message) -> decltype(inspector(message.from)) {
  return inspector(message.from, message.text);
}

/// Both programs register the types that travel between their actors.
inline void add_message_types(caf::actor_system_config& config) {
  config.add_message_type<std::vector<line>>("lines");
}

/// Answers a text with a polite version of it.
using censor = caf::typed_actor<caf::replies_to<std::string>::with<std::string>>;

/// Answers lines that begin with "bot,".
caf::behavior bot(caf::event_based_actor* self, const caf::group& room);

/// Keeps the last lines, those of the bot too, and answers `caf::get_atom` with them.
caf::behavior recorder(caf::event_based_actor* self, const caf::group& room);

}  // namespace lobby
