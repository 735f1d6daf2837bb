// Lets the worker processes of a Node application on one host find each other through files in a
// private folder. Each worker publishes its address there, as a seed.
#include "gateway/program/npm_child/worker_group.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/control/socket_path.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/socket_address.hpp"
#include "runtime/net/node_address.hpp"

#include <array>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/file.h>
#include <sys/stat.h>
#include <thread>

namespace gossamer::npm_child {
namespace {

namespace fs = std::filesystem;

/// A process that only emits gives this name as its application, and so may join any group.
constexpr std::string_view any_application = "*";

template <class T>
T value_or_throw(config::checked<T> outcome) {
  if (const auto* const problem = std::get_if<config::problem>(&outcome))
    throw std::runtime_error(problem->text);
  return std::get<T>(std::move(outcome));
}

std::string secret_file_in(const fs::path& folder, std::string_view known_secret) {
  const auto file = detail::own_secret_file(folder.string(), known_secret);
  if (!file) throw std::runtime_error(file.error().text);
  return *file;
}

unique_fd open_locked(const fs::path& path, int flags, int lock) {
  constexpr seconds wait_max{15};
  unique_fd file(::open(path.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR));
  for (const auto until = clock::now() + wait_max; file;
       std::this_thread::sleep_for(milliseconds(2))) {
    if (::flock(file.get(), lock | LOCK_NB) == 0) return file;
    if (errno != EWOULDBLOCK || clock::now() > until) break;
  }
  throw std::runtime_error(
      fmt::format("cannot lock {}: {}", path.string(), last_error().message()));
}

/// Returns a lock that all processes of this network share, also those with a private /tmp. Any
/// user could take its name, so the caller goes on without it after a while.
unique_fd lock_ports_from(std::uint16_t first_port) {
  constexpr seconds wait_max{5};
  const auto name = socket_address::abstract(fmt::format("gossamer-ports/{}", first_port));
  unique_fd lock(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  for (const auto until = clock::now() + wait_max; ::bind(lock.get(), name.get(), name.size) != 0 &&
                                                   errno == EADDRINUSE && clock::now() < until;)
    std::this_thread::sleep_for(milliseconds(2));
  return lock;
}

/// Removes the file or folder if nobody has locked it.
bool remove_if_unused(const fs::path& path) {
  const unique_fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return false;
  std::error_code ignored;
  fs::remove_all(path, ignored);
  return true;
}

/// Writes a file so that other processes see its whole content, or no file. The file stays locked
/// while the returned descriptor is open.
unique_fd publish_file(const fs::path& path, std::string_view content) {
  auto file = write_file(path, content, {.is_private = true, .is_locked = true});
  if (file) return std::move(*file);
  throw std::runtime_error(
      fmt::format("cannot write {}: {}", path.string(), file.error().message()));
}

bool is_missing(const fs::path& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

/// Makes the folder, and returns false unless it is private to this user. Another user may have
/// made the folder since it was removed.
bool make_private(const fs::path& path) {
  if (std::error_code ignored; is_missing(path)) {
    fs::create_directories(path.parent_path(), ignored);
    (void)::mkdir(path.c_str(), S_IRWXU);
  }
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) &&
         status.st_uid == ::geteuid() && (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

void make_private_folder(const fs::path& path) {
  if (!make_private(path)) throw std::runtime_error(path.string() + " is not private to this user");
}

std::string with_suffix(std::string name, std::string_view mark, long number) {
  const std::size_t kept_bytes = 56 - mark.size();
  std::array<char, 256> machine{};
  if (name.empty())
    name = ::gethostname(machine.data(), machine.size() - 1) == 0 ? machine.data() : "worker";
  // A long name loses its beginning, because the end is what tells the names of pods apart.
  return fmt::format("{}{}{}", name.substr(name.size() - std::min(name.size(), kept_bytes)), mark,
                     number);
}

}  // namespace

std::uint16_t first_free_port(const std::string& host, std::uint16_t first) {
  return value_or_throw(supervisor::free_ports(host, first, 1, /*is_exact=*/false, nullptr))
      .front();
}

worker_group::worker_group(fs::path folder, std::string application, std::string description)
    : first_folder_(std::move(folder)),
      folder_(first_folder_),
      application_(std::move(application)),
      description_(std::move(description)) {
  constexpr seconds repair_time_max{3};
  make_private_folder(folder_.parent_path());
  start_lock_ = open_locked(folder_.parent_path() / "lock", O_RDWR | O_CREAT, LOCK_EX);
  for (const auto& entry : fs::directory_iterator(folder_.parent_path())) {
    if (entry.is_directory()) remove_if_unused(entry);
  }
  fs::create_directory(folder_);
  folder_lock_ = open_locked(folder_, O_RDONLY, LOCK_SH);
  read_members();
  for (const auto until = clock::now() + repair_time_max;
       (seeds_.empty() || lacks_secret()) && control::has_socket_at(folder_ / "") &&
       clock::now() < until;
       read_members()) {
    std::this_thread::sleep_for(milliseconds(20));
  }
}

bool worker_group::lacks_secret() const {
  return !description_.empty() && is_missing(folder_ / "secret");
}

fs::path worker_group::member_path() const {
  return folder_ / fmt::format("member-{}", ::getpid());
}

void worker_group::read_members() {
  seeds_.clear();
  for (const auto& file : fs::directory_iterator(folder_)) {
    if (!file.path().filename().string().starts_with("member-") || remove_if_unused(file)) continue;
    const auto content = read_small_file(file.path(), text_file_bytes_max);
    if (!content) continue;  // The member has just withdrawn.
    const std::string& text = *content;
    const std::string peer_application = text.substr(text.find(' ') + 1);
    if (peer_application != application_ && peer_application != any_application &&
        application_ != any_application) {
      throw std::runtime_error(
          fmt::format("the applications '{}' and '{}' have the same GOSSAMER_CLUSTER_LISTEN; give "
                      "each its own port and secret",
                      peer_application, application_));
    }
    seeds_.push_back(text.substr(0, text.find(' ')));
  }
}

void worker_group::configure(cluster_options& options, bool only_emits) {
  const std::string_view mark = only_emits ? "-job-" : "-";
  options.join.insert(options.join.end(), seeds_.begin(), seeds_.end());
  if (options.listen.empty()) {
    options.listen = "127.0.0.1:0";
    options.advertise = "auto";
    options.secret.clear();
    options.secret_file = secret_file_in(folder_, /*known_secret=*/{});
    secret_ = read_text_file(options.secret_file);
  }
  membership::address own_address = *net::parse_host_and_port(options.listen)->endpoint;
  if (own_address.port == 0) {
    options.name = with_suffix(options.name, mark, ::getpid());
    options.state_dir.clear();
    return;
  }
  // A worker with a higher port also listens on the configured port once that is free, so the seeds
  // of other hosts stay valid while workers come and go.
  const std::uint16_t shared_port = own_address.port;
  port_lock_ = lock_ports_from(shared_port);
  // Such a worker could take that port between this worker's probe and its bind.
  std::uint16_t lowest_port = shared_port;
  if (!seeds_.empty() && lowest_port < UINT16_MAX) ++lowest_port;
  own_address.port = first_free_port(net::parse_host_and_port(options.listen)->host, lowest_port);
  if (own_address.port != shared_port) options.spare_listen = own_address.text();
  options.name = with_suffix(options.name, mark, own_address.port);
  if (!options.state_dir.empty()) options.state_dir += fmt::format("/{}", own_address.port);
  if (auto advertised = net::parse_host_and_port(options.advertise, shared_port);
      advertised && advertised->endpoint) {
    const int port = advertised->endpoint->port + own_address.port - shared_port;
    if (port > UINT16_MAX) {
      throw std::runtime_error(fmt::format(
          "cluster_advertise: \"{}\" leaves no port up to 65535 for the worker that listens on {}",
          options.advertise, own_address.port));
    }
    advertised->endpoint->port = static_cast<std::uint16_t>(port);
    options.advertise = advertised->endpoint->text();
  }
}

void worker_group::announce(const std::string& address) {
  address_ = address;
  write_files();
  start_lock_ = {};
  port_lock_ = {};
}

// The member's file is written last, because a new worker that finds it then reads the secret.
void worker_group::write_files() {
  if (!secret_.empty() && lacks_secret()) (void)secret_file_in(folder_, secret_);
  if (!description_.empty()) publish_file(folder_ / "about", description_);
  member_lock_ = publish_file(member_path(), address_ + " " + application_);
}

void worker_group::repair(const logger& log) {
  const fs::path parent = first_folder_.parent_path();
  folder_ = make_private(parent) ? first_folder_
                                 : "/dev/shm" / parent.filename() / first_folder_.filename();
  const bool lacks_description = !description_.empty() && is_missing(folder_ / "about");
  // A member's file is unlocked if the member has been in the other folder since.
  const bool lacks_member = is_missing(member_path()) || remove_if_unused(member_path());
  if (!lacks_member && !lacks_secret() && !lacks_description) return;
  try {
    make_private_folder(folder_.parent_path());
    fs::create_directory(folder_);
    folder_lock_ = open_locked(folder_, O_RDONLY, LOCK_SH);
    write_files();
    log.info("the workers' folder {} was removed, and is written again", folder_.string());
  } catch (const std::runtime_error& failure) {
    if (!std::exchange(has_failed_to_repair_, true))
      log.warn("the workers' folder was removed, so new workers may not join: {}", failure.what());
  }
}

void worker_group::withdraw() {
  ::unlink(member_path().c_str());
  member_lock_ = {};
}

}  // namespace gossamer::npm_child
