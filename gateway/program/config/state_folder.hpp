// Chooses the folder in which backend mode saves its revocations and bars.
//
// `cluster_state_dir` or STATE_DIRECTORY names that folder. Otherwise each application has its own
// below the user's state folder, and finds it again by its *marks*. A mark is a digest of two
// of these: the clients' port, a secret, and the place of the configuration. One known mark
// suffices, so an application may change one of the three in each start.
//
//     ~/.local/state/gossamer/backends/3000-MARK/       the lists; all nodes of a host share them
//     ~/.local/state/gossamer/backends/marks/MARK       a symbolic link to such a folder
#pragma once

#include "gateway/program/config/config.hpp"
#include "gossamer/log.hpp"

#include <string>
#include <thread>

namespace gossamer::config {

/// Returns the folder that the lists are saved in or below. It is empty if the user has no home.
[[nodiscard]] std::string state_root(const settings& config);

/// Returns the folder for `cluster_options::host_dir` below STATE_DIRECTORY.
/// Containers may share that volume but not a vote, so the folder has the machine's name. The
/// result is empty without that variable, without a cluster, and with `cluster_state_dir`.
[[nodiscard]] std::string host_folder(const settings& config);

/// How a node has been started.
struct node_start {
  address clients;          // Where its clients connect.
  std::string config_file;  // Empty if it has none.
  /// The control folder of its supervisor, in which a supervisor of 0.8 keeps the lists. Empty for
  /// a node without a passed socket.
  std::string control_folder;
};

/// Makes the folder of the lists, and returns it.
/// Errors: logs that the lists cannot be saved. The result is then empty if the folder is neither
/// named nor known, and no later save could make it. Throws std::invalid_argument for a bad file of
/// secrets.
[[nodiscard]] std::string open_state_folder(const settings& config, const node_start& start,
                                            const logger& log);

/// Starts a thread that makes the missing marks of `folder` each second, and once more at its end.
/// The lists restore a removed folder, but a later start finds it only by its marks. A named folder
/// needs no thread. Errors: as `open_state_folder`, for the secrets.
[[nodiscard]] std::jthread keep_marks(const settings& config, const node_start& start,
                                      const std::string& folder);

}  // namespace gossamer::config
