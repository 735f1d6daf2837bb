// The answers of `gossamer actors` and of `gossamer key TYPE/KEY`.
//
// Pure.
#pragma once

#include "actors/supervision/actor_figures.hpp"
#include "gossamer/errc.hpp"

#include <boost/describe/class.hpp>

#include <string>
#include <vector>

namespace gossamer::control {

struct actor_entry : detail::actor_figures {
  std::string node;
};
BOOST_DESCRIBE_STRUCT(actor_entry, (), (kind, name, node, running, backlog, restarts))

struct actor_list {
  std::vector<actor_entry> actors;
  std::vector<std::string> silent;  // The nodes that have not answered, or cannot.
};
BOOST_DESCRIBE_STRUCT(actor_list, (), (actors, silent))

/// Formats a table for people, or JSON for programs.
[[nodiscard]] std::string actors_text(actor_list list, bool as_json);
/// Returns the node on which the entity runs, or a sentence that says why there is none. `owners`
/// has an entry for each node that serves the key.
[[nodiscard]] outcome<std::string> entity_holder(const std::string& path, const actor_list& owners);

}  // namespace gossamer::control
