// Lets commands ask a running node of this machine, by an HTTP request to the node's Unix control
// socket (gateway/control/control_socket.hpp). A single server is a server without a cluster.
#pragma once

#include <optional>
#include <string>

namespace gossamer::cli {

/// Returns the folder of the control sockets: GOSSAMER_CLUSTER_CONTROL_DIR, or RUNTIME_DIRECTORY,
/// which systemd sets, or `gossamer-UID` in XDG_RUNTIME_DIR or in /tmp.
[[nodiscard]] std::string control_folder();

struct node_request {
  std::string node;  // The name of the node to ask. If it is empty, any node may answer.
  std::string folder = control_folder();
  std::string method = "GET";
  std::string target;
  std::string body{};
  bool allows_single = false;  // If true, a single server may answer too. Its name is its pid.
  /// If true, the user must choose a node where several Node applications run.
  bool needs_one_application = false;
  /// If true, and no node is named, the Node application that runs in the current folder is asked.
  /// If none does, the user must choose among several.
  bool is_for_current_folder = false;
  /// If true, the user must name a Node application that does not run in the current folder.
  bool needs_current_folder = false;
  /// If true, the next node gets a request that a node has taken but not answered.
  bool is_repeatable = true;
  int timeout_seconds = 5;  // Each node has this time to answer.
  std::string preferred{};  // The path of the socket that is asked first.
};

struct node_answer {
  int status = 0;
  std::string body;
  int pid = 0;  // The process id of the node.
  std::string socket{};
};

/// Returns the first answer, or nothing if no node answers.
/// Errors: throws std::invalid_argument if the request names no node, and it is not clear which
/// server is meant.
[[nodiscard]] std::optional<node_answer> ask(const node_request& request);
/// Prints the answer, or that no node has answered, and returns the exit code.
int print(const node_request& request, const std::optional<node_answer>& answer);

}  // namespace gossamer::cli
