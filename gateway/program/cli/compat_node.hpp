// Judges whether a Node project runs unchanged on the npm package socket.io-gossamer.
//
// It reads manifests, and never the project's code.
#pragma once

#include <boost/json/object.hpp>

#include <filesystem>
#include <string>

namespace gossamer::cli {

struct node_project {
  boost::json::object package;   // The content of package.json.
  boost::json::object options;   // The options of `new Server(...)`.
  std::filesystem::path folder;  // Where the search for installed packages begins.
};

/// Returns lines with the verdict, the command that starts the project, and notes. Returns an empty
/// text if the project has no Socket.IO server.
[[nodiscard]] std::string advise_on_node_package(const node_project& project);
/// Returns true if that verdict is that the project needs a change.
[[nodiscard]] bool needs_change_for_node_package(const node_project& project);
/// Returns true if the project depends on socket.io-gossamer, and so keeps its Node.js server.
[[nodiscard]] bool uses_node_package(const node_project& project);

}  // namespace gossamer::cli
