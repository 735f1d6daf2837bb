#include "gateway/program/config/state_folder.hpp"

#include "gateway/program/backend/crypto.hpp"
#include "gateway/server/environment.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/base/user_folders.hpp"

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mutex>
#include <stdexcept>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <system_error>
#include <unistd.h>

namespace gossamer::config {
namespace {

namespace fs = std::filesystem;

std::string named_folder(const settings& config) {
  if (!config.server.cluster.state_dir.empty()) return config.server.cluster.state_dir;
  // systemd separates several folders by colons.
  const std::string folders = detail::environment_value("STATE_DIRECTORY").value_or("");
  return folders.substr(0, folders.find(':'));
}

fs::path folder_of_backends() {
  return user_state_folder("backends");
}

// Returns the configuration's file, or else the working folder. Symbolic links stay unresolved,
// because a link such as `current` leads to another folder with each release.
std::string place_of_configuration(const std::string& file) {
  std::error_code ignored;
  fs::path folder = detail::environment_value("PWD").value_or("");
  if (!folder.is_absolute() || !fs::equivalent(folder, ".", ignored))
    folder = fs::current_path(ignored);
  return (fs::is_regular_file(file, ignored) ? folder / file : folder).lexically_normal();
}

std::vector<std::string> identifying_secrets(const backend::settings& config) {
  // A pipe can be read only once, and the application needs its content.
  const auto unless_pipe = [](const std::string& file) {
    std::error_code ignored;
    return fs::is_regular_file(file, ignored) ? file : "";
  };
  backend::settings sources;
  sources.auth_secret = config.auth_secret;
  sources.auth_secret_file = unless_pipe(config.auth_secret_file);
  sources.api_key = config.api_key;
  sources.api_key_file = unless_pipe(config.api_key_file);
  const backend::secrets loaded = backend::load_secrets(sources);
  return loaded.tokens.empty() ? loaded.api_keys : loaded.tokens;
}

std::string mark_of(std::string_view traits) {
  const backend::digest digest = backend::sha256(traits);
  return fmt::format("{:02x}", fmt::join(std::span(digest).first(8), ""));
}

// The marks of secrets come first, because several applications may be started in one folder.
std::vector<std::string> marks_of(const backend::settings& config, const node_start& start) {
  const auto& [host, port] = start.clients;
  const std::string endpoint = host.starts_with("unix:") ? host : std::to_string(port);
  const std::string place = place_of_configuration(start.config_file);
  std::error_code ignored;
  const bool has_file = fs::is_regular_file(start.config_file, ignored);
  std::vector<std::string> marks;
  for (const std::string& secret : identifying_secrets(config)) {
    marks.push_back(mark_of(fmt::format("secret\n{}\n{}", endpoint, secret)));
    if (has_file) marks.push_back(mark_of(fmt::format("file\n{}\n{}", place, secret)));
  }
  marks.push_back(
      mark_of(fmt::format("place\n{}\n{}\n{}", host == "0.0.0.0" ? "::" : host, port, place)));
  return marks;
}

// Returns the folder of the first known mark, or else an empty path.
fs::path known_folder(const fs::path& root, const std::vector<std::string>& marks) {
  for (const std::string& mark : marks) {
    const fs::path link = root / "marks" / mark;
    if (std::error_code ignored; fs::exists(link, ignored))
      return root / fs::read_symlink(link).filename();
  }
  return {};
}

fs::path new_folder(const fs::path& root, const std::vector<std::string>& marks,
                    std::uint16_t port) {
  return root / fmt::format("{}-{}", port, marks.front());
}

// Returns the folder that a start without errors would have made. It is empty if this user cannot
// even look there, because the lists would then refuse to open.
fs::path unmade_folder(const backend::settings& config, const node_start& start) {
  const fs::path folder =
      new_folder(folder_of_backends(), marks_of(config, start), start.clients.port);
  return ::access(folder.c_str(), F_OK) == 0 || errno == ENOENT ? folder : fs::path();
}

// Returns the known folder, or else a new one, and leads all marks to it.
fs::path folder_with_marks(const fs::path& root, const std::vector<std::string>& marks,
                           std::uint16_t port) {
  const fs::path links = root / "marks";
  fs::path folder = known_folder(root, marks);
  if (folder.empty()) folder = new_folder(root, marks, port);
  fs::create_directories(folder);
  fs::create_directories(links);
  for (const std::string& mark : marks) {
    if (std::error_code ignored; fs::equivalent(links / mark, folder, ignored)) continue;
    fs::remove(links / mark);
    fs::create_directory_symlink(".." / folder.filename(), links / mark);
  }
  return folder;
}

// A mark that exists stays, because another application may have taken it over.
void restore_marks(const fs::path& folder, const std::vector<std::string>& marks) {
  const fs::path links = folder.parent_path() / "marks";
  std::error_code ignored;
  for (const std::string& mark : marks) {
    if (fs::is_symlink(links / mark, ignored) || !fs::exists(folder, ignored)) continue;
    fs::permissions(folder.parent_path(), fs::perms::owner_all, ignored);
    fs::create_directory(links, ignored);
    fs::create_directory_symlink(".." / folder.filename(), links / mark, ignored);
  }
}

// The lists are moved, so that a later application on this port does not get them too.
void move_lists(const fs::path& source, const fs::path& target) {
  struct stat status{};
  if (::lstat(source.c_str(), &status) != 0 || status.st_uid != ::geteuid()) return;
  for (const char* const name : {"revocations", "room-revocations"}) {
    if (!fs::exists(source / name) || fs::exists(target / name)) continue;
    const auto content = read_whole_file(source / name);
    const auto saved = content ? write_file(target / name, *content) : content.error();
    if (!saved) throw std::runtime_error((source / name).string() + ": " + saved.error().message());
    fs::remove(source / name);
  }
}

std::string open_own_folder(const backend::settings& config, const node_start& start,
                            const std::string& folder_of_0_8) {
  if (start.clients.port == 0 && !start.clients.host.starts_with("unix:"))
    throw std::runtime_error("port 0 does not tell this application from others");
  const fs::path root = folder_of_backends();
  if (root.empty()) throw std::runtime_error("this user has no home folder");
  if (fs::create_directories(root)) fs::permissions(root, fs::perms::owner_all);
  // The nodes of a supervisor start together.
  const unique_fd lock(
      ::open((root / "lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0)
    throw std::system_error(errno, std::generic_category(), root);
  const fs::path folder = folder_with_marks(root, marks_of(config, start), start.clients.port);
  if (!folder_of_0_8.empty()) move_lists(folder_of_0_8, folder);
  return folder;
}

}  // namespace

std::string state_root(const settings& config) {
  const std::string folder = named_folder(config);
  return folder.empty() ? folder_of_backends().string() : folder;
}

std::string host_folder(const settings& config) {
  const cluster_options& cluster = config.server.cluster;
  const std::string root = named_folder(config);
  if (root.empty() || cluster.listen.empty() || !cluster.state_dir.empty()) return {};
  utsname machine{};
  (void)::uname(&machine);
  return fmt::format("{}/host-{}", root, static_cast<const char*>(machine.nodename));
}

std::string open_state_folder(const settings& config, const node_start& start, const logger& log) {
  const std::string folder_of_0_8 =
      start.control_folder.empty()
          ? ""
          : fmt::format("{}/state-{}", start.control_folder, start.clients.port);
  std::string folder = named_folder(config);
  try {
    // A supervisor of 0.8 names its folder in STATE_DIRECTORY, but a reboot may clear that.
    if (folder.empty() || folder == folder_of_0_8)
      folder = open_own_folder(config.backend, start, folder_of_0_8);
    fs::create_directories(folder);
    if (::access(folder.c_str(), W_OK) != 0)
      throw std::system_error(errno, std::generic_category(), folder);
    log.info("revocations dir={}", folder);
  } catch (const std::runtime_error& error) {
    // What an earlier start has saved still counts, also on a disk that cannot be written.
    if (folder.empty())
      folder = known_folder(folder_of_backends(), marks_of(config.backend, start));
    // Calls then say that they are unsaved. The lists make the folder as soon as they can.
    if (folder.empty() && !config.has_store() &&
        dynamic_cast<const std::system_error*>(&error) != nullptr)
      folder = unmade_folder(config.backend, start);
    // A store keeps the lists too.
    if (!config.has_store() || !folder.empty())
      log.warn("revocations will not survive a restart: {}; set cluster_state_dir", error.what());
  }
  return folder;
}

std::jthread keep_marks(const settings& config, const node_start& start,
                        const std::string& folder) {
  if (folder.empty() || fs::path(folder).parent_path() != folder_of_backends()) return {};
  return std::jthread(
      [folder, marks = marks_of(config.backend, start)](const std::stop_token& stop) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any never_notified;
        for (bool is_last = false; !is_last; restore_marks(folder, marks)) {
          is_last = never_notified.wait_for(lock, stop, seconds(1),
                                            [&stop] { return stop.stop_requested(); });
        }
      });
}

}  // namespace gossamer::config
