// Words what the nodes have reported of their singletons, pools and entities.
#include "gateway/control/actors_text.hpp"

#include "gateway/control/text_table.hpp"
#include "gossamer/json_codec.hpp"
#include "runtime/base/log_field.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <tuple>

namespace gossamer::control {
namespace {

std::string silence_text(const actor_list& list) {
  if (list.silent.empty()) return {};
  return fmt::format("These nodes do not answer, or run release 0.8: {}\n",
                     fmt::join(list.silent, ", "));
}

}  // namespace

std::string actors_text(actor_list list, bool as_json) {
  std::ranges::sort(list.actors, {}, [](const actor_entry& entry) {
    return std::tie(entry.kind, entry.name, entry.node);
  });
  if (as_json) return without_controls(to_json(list)) + "\n";
  std::vector<std::vector<std::string>> rows{
      {"KIND", "NAME", "NODE", "RUNNING", "BACKLOG", "RESTARTS"}};
  for (const actor_entry& entry : list.actors) {
    rows.push_back({entry.kind, log_field(entry.name), entry.node, std::to_string(entry.running),
                    std::to_string(entry.backlog), std::to_string(entry.restarts)});
  }
  return table_of(rows) + silence_text(list);
}

outcome<std::string> entity_holder(const std::string& path, const actor_list& owners) {
  const auto holder = std::ranges::find(owners.actors, std::size_t{1}, &actor_entry::running);
  if (holder != owners.actors.end()) return holder->node;
  const std::string problem =
      owners.actors.empty()
          ? fmt::format(
                "no node serves {} as an entity's TYPE/KEY, and the node belongs to no "
                "Node application\n",
                log_field(path))
          : fmt::format("the entity {} is not in memory; its next call runs on {}\n",
                        log_field(path), owners.actors.front().node);
  return failure{"not_found", problem + silence_text(owners)};
}

}  // namespace gossamer::control
