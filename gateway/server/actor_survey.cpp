// A request between nodes has one text, the path of an entity, which is empty for the whole list.
// A node of release 0.8 answers it without values.
#include "gateway/server/actor_survey.hpp"

#include "actors/entities/entity_driver.hpp"
#include "gateway/server/node_answers.hpp"
#include "runtime/base/utf8.hpp"

#include <utility>

namespace gossamer::detail {

std::vector<actor_figures> actor_survey::own_figures() const {
  std::vector<actor_figures> figures = cluster_.stable_actors().figures();
  for (const auto& type : registry_.entity_types()) {
    if (!type->has_handlers()) continue;
    figures.push_back(
        {"entity", repaired_utf8(type->definition().name), type->entities, type->open_calls});
  }
  return figures;
}

void actor_survey::report(const std::string& path,
                          const std::function<void(entry_list)>& done) const {
  const std::string node = cluster_.own_name();
  entry_list entries;
  if (path.empty()) {
    for (actor_figures& figures : own_figures()) entries.push_back({std::move(figures), node});
    return done(std::move(entries));
  }
  // A type's name may have slashes, so the longest one counts.
  std::shared_ptr<entity_driver> chosen;
  std::string prefix;
  for (const auto& type : registry_.entity_types()) {
    const std::string candidate = type->definition().name + '/';
    if (!path.starts_with(candidate) || candidate.size() < prefix.size()) continue;
    chosen = type;
    prefix = candidate;
  }
  if (chosen == nullptr) return done({});
  chosen->locate(path.substr(prefix.size()), [path, node, done](std::optional<bool> is_running) {
    if (!is_running) return done({});
    done({{{"entity", path, *is_running ? 1U : 0U}, node}});
  });
}

void actor_survey::serve(server_core& table) const {
  table.on_request = [this, others = std::move(table.on_request)](const args_view& arguments,
                                                                  const auto& answer) {
    const auto path = arguments.get<std::string>(0);
    if (!path) return others(arguments, answer);
    report(*path, [answer](const entry_list& entries) { answer(make_args(entries)); });
  };
}

void actor_survey::ask(const std::string& path,
                       const std::function<void(control::actor_list)>& done) const {
  report(path, [adapter = cluster_.adapter(), path, done](entry_list own_entries) {
    if (adapter == nullptr) return done({std::move(own_entries), {}});
    ask_other_nodes(*adapter, "actors", make_args(path), [own_entries, done](const auto& answers) {
      control::actor_list list{own_entries, {}};
      for (const auto& [node, values] : answers) {
        if (const auto entries = values.value_or(args()).template get<entry_list>(0)) {
          list.actors.append_range(*entries);
        } else {
          list.silent.push_back(node);
        }
      }
      done(std::move(list));
    });
  });
}

}  // namespace gossamer::detail
