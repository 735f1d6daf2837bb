#include "runtime/base/user_folders.hpp"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <pwd.h>
#include <unistd.h>

namespace gossamer {
namespace {

std::filesystem::path path_in(const char* variable) {
  const char* const value = ::secure_getenv(variable);
  return value == nullptr ? "" : value;
}

// Process managers such as supervisord change the user, but leave the HOME of root.
std::filesystem::path home_folder() {
  std::filesystem::path home = path_in("HOME");
  if (home.is_absolute() && (::access((home / ".").c_str(), F_OK) == 0 || errno != EACCES))
    return home;
  passwd entry{};
  passwd* user = nullptr;
  std::array<char, 16'384> texts{};
  (void)::getpwuid_r(::geteuid(), &entry, texts.data(), texts.size(), &user);
  return user == nullptr ? "" : user->pw_dir;
}

}  // namespace

std::filesystem::path user_state_folder(const char* name) {
  std::filesystem::path state = path_in("XDG_STATE_HOME");
  if (!state.is_absolute()) state = home_folder() / ".local/state";
  return state.is_absolute() ? state / "gossamer" / name : "";
}

}  // namespace gossamer
