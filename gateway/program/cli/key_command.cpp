// `gossamer key` asks any node, at its Unix control socket, which node runs an entity, or which
// worker of a Node application holds a key.
#include "gateway/program/cli/key_command.hpp"

#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/control_client.hpp"

#include <string_view>

namespace gossamer::cli {

std::optional<int> run_key_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "key") return std::nullopt;
  CLI::App app("Names the node of an entity, or the Node.js worker that holds a key of affinity.",
               "gossamer key");
  node_request request{.node = "",
                       .method = "POST",
                       .target = "/key",
                       .allows_single = true,
                       .needs_one_application = true,
                       .is_for_current_folder = true};
  bool as_json = false;
  app.add_option("key", request.body, "the key, or TYPE/KEY; put -- before one that begins with -")
      ->required();
  app.add_flag("--json", as_json, "for programs");
  app.add_option("--node", request.node,
                 "the node to ask; otherwise one of this folder's application");
  app.add_option("--dir", request.folder, "the option cluster_control_dir of the node");
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  if (as_json) request.target += "?json=1";
  return print(request, ask(request));
}

}  // namespace gossamer::cli
