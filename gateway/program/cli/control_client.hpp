// Sends a request to the control socket of a node of this machine.
#pragma once

#include <optional>
#include <string>

namespace gossamer::cli {

/// Where nodes have their control sockets: RUNTIME_DIRECTORY, which systemd sets, or
/// `gossamer-UID` in XDG_RUNTIME_DIR or in /tmp.
[[nodiscard]] std::string control_folder();

struct node_request {
  std::string node;  // empty: any
  std::string folder = control_folder();
  std::string method = "GET";
  std::string target;
  std::string body{};
  bool allows_single = false;  // A server without a cluster may answer too. Its name is its pid.
  bool is_repeatable = true;   // If a node takes it but does not answer, the next one gets it.
  int timeout_seconds = 5;     // for each node
  std::string preferred{};     // This socket is asked first.
};

struct node_answer {
  int status = 0;
  std::string body;
  int pid = 0;  // of the node
  std::string socket{};
};

/// Empty if no node answers. Errors: throws std::invalid_argument if a single server runs beside
/// other servers, and the request names none.
[[nodiscard]] std::optional<node_answer> ask(const node_request& request);
/// Prints the answer, or that there is none, and returns the exit code.
int print(const node_request& request, const std::optional<node_answer>& answer);

}  // namespace gossamer::cli
