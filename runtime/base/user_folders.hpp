// Finds the folder in which gossamer keeps the state of this user, unless an option names another.
//
// Runs on: any thread, while no thread changes the environment.
#pragma once

#include <filesystem>

namespace gossamer {

/// Returns `gossamer/<name>` in `XDG_STATE_HOME`, or else in `~/.local/state`. The folder may not
/// exist. Returns an empty path if this user has no home.
[[nodiscard]] std::filesystem::path user_state_folder(const char* name);

}  // namespace gossamer
