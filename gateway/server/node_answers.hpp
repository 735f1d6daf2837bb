// Passes a command of the control socket on to all other nodes, where `server_core::on_request`
// answers it.
//
// Runs on: any thread.
// Limits: other nodes have 2 s to answer.
#pragma once

#include "actors/socketio/image.hpp"
#include "actors/table/server_core.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// The name of each node, with its answer if it has given one.
using node_answers = std::vector<std::pair<std::string, std::optional<args>>>;

inline void ask_other_nodes(cluster::adapter& nodes, std::string_view command, const args& values,
                            std::function<void(const node_answers&)> done) {
  constexpr milliseconds answer_time{2000};
  auto image = socketio::image_of(server_core::report_nsp, command, values);
  const auto on_outcome = [done = std::move(done)](const cluster::request_outcome& outcome) {
    node_answers answers;
    for (const auto& [node, parts] : outcome.answers) {
      const auto* const answer =
          parts.empty() ? nullptr : std::get_if<cluster::server_answer>(&parts.front());
      if (answer != nullptr) answers.emplace_back(node.name, socketio::args_in(answer->json, {}));
    }
    for (const auto& node : outcome.missing) answers.emplace_back(node.name, std::nullopt);
    done(answers);
  };
  (void)nodes.ask(cluster::server_emit_ack{{}, answer_time, std::move(image)}, answer_time,
                  on_outcome);
}

}  // namespace gossamer::detail
