// Whether a Node project runs unchanged on the npm package socket.io-gossamer.
//
// It reads manifests, and never the project's code.
#pragma once

#include <boost/json/object.hpp>

#include <filesystem>
#include <string>

namespace gossamer::cli {

struct node_project {
  boost::json::object package;   // package.json
  boost::json::object options;   // of `new Server(...)`
  std::filesystem::path folder;  // where the search for installed packages begins
};

/// Returns the verdict, the command and notes, as lines. Empty without a Socket.IO server.
[[nodiscard]] std::string advise_on_node_package(const node_project& project);

}  // namespace gossamer::cli
