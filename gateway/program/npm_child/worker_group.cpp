// Lets the worker processes of a Node application on one host find each other through files in a
// private folder. Each worker publishes its address there, as a seed.
#include "gateway/program/npm_child/worker_group.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/control/socket_path.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/socket_address.hpp"
#include "runtime/net/node_address.hpp"

#include <array>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/file.h>
#include <sys/mman.h>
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

bool means_full_disk(const error_code& error) {
  return error.value() == ENOSPC || error.value() == EDQUOT;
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

/// A link to a file of an ended member counts as missing. While that member is a zombie, the error
/// is EACCES.
bool is_missing(const fs::path& path) {
  std::error_code ignored;
  return ::access(path.c_str(), F_OK) != 0 && (errno == ENOENT || fs::is_symlink(path, ignored));
}

bool is_unlocked(const fs::path& path) {
  const unique_fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  return file && ::flock(file.get(), LOCK_EX | LOCK_NB) == 0;
}

/// Removes the file or folder if nobody has locked it, or if it is a link whose member has ended.
bool remove_if_unused(const fs::path& path) {
  std::error_code ignored;
  const unique_fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  const bool is_unused = file ? ::flock(file.get(), LOCK_EX | LOCK_NB) == 0
                              : fs::is_symlink(path, ignored) && is_missing(path);
  if (is_unused) fs::remove_all(path, ignored);
  return is_unused;
}

/// Returns a locked file in memory, or no descriptor. Only this user can open it through /proc.
unique_fd file_in_memory(std::string_view content) {
  unique_fd file(::memfd_create("gossamer-group", MFD_CLOEXEC));
  const bool is_made = file &&
                       ::write(file.get(), content.data(), content.size()) == std::ssize(content) &&
                       ::flock(file.get(), LOCK_EX) == 0;
  return is_made ? std::move(file) : unique_fd();
}

/// Replaces `path` in one step with a link to the open file.
bool link_to_descriptor(const fs::path& path, int fd) {
  const std::string draft = draft_prefix(path) + std::to_string(::getpid());
  const std::string target = fmt::format("/proc/{}/fd/{}", ::getpid(), fd);
  (void)::unlink(draft.c_str());
  return ::symlink(target.c_str(), draft.c_str()) == 0 &&
         ::rename(draft.c_str(), path.c_str()) == 0;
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
    if (entry.is_directory() && entry.path() != folder_) remove_if_unused(entry);
  }
  // The group's own folder is only emptied, because a full disk may have no block for a new one.
  if (std::error_code ignored; is_unlocked(folder_)) {
    for (const auto& entry : fs::directory_iterator(folder_, ignored))
      fs::remove_all(entry, ignored);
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

// Writes a file so that other processes see its whole content, or no file. The file stays locked
// while the returned descriptor is open. A file in memory stays open and locked to the end, so that
// no link leads to a reused descriptor. The content for one name never changes.
unique_fd worker_group::publish(const fs::path& path, std::string_view content) {
  auto file = write_file(path, content, {.is_private = true, .is_locked = true});
  if (file) return std::move(*file);
  if (means_full_disk(file.error())) {
    unique_fd& copy = files_in_memory_[path.filename().string()];
    if (!copy) copy = file_in_memory(content);
    if (copy && link_to_descriptor(path, copy.get())) return {};
  }
  throw std::runtime_error(
      fmt::format("cannot write {}: {}", path.string(), file.error().message()));
}

void worker_group::take_secret(cluster_options& options) {
  const fs::path path = folder_ / "secret";
  if (!fs::is_symlink(path)) {
    const auto file = detail::own_secret_file(folder_.string(), /*known_secret=*/{});
    if (!file && !means_full_disk(file.error().code)) throw std::runtime_error(file.error().text);
  }
  // While members run, a new secret would split the group, so the start fails instead.
  if (seeds_.empty() && is_missing(path)) {
    kernel_random random;
    publish(path, fmt::format("{:016x}{:016x}{:016x}{:016x}\n", random.next(), random.next(),
                              random.next(), random.next()));
  }
  const auto secret = detail::read_secret(path);
  if (!secret) throw std::runtime_error(secret.error().text);
  secret_ = *secret + "\n";
  options.secret = *secret;
  options.secret_file.clear();
}

void worker_group::configure(cluster_options& options, bool only_emits) {
  const std::string_view mark = only_emits ? "-job-" : "-";
  options.join.insert(options.join.end(), seeds_.begin(), seeds_.end());
  if (options.listen.empty()) {
    options.listen = "127.0.0.1:0";
    options.advertise = "auto";
    take_secret(options);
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
  options.host_dir = options.state_dir;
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
  if (!secret_.empty() && lacks_secret()) publish(folder_ / "secret", secret_);
  const auto about = read_small_file(folder_ / "about", text_file_bytes_max);
  if (!description_.empty() && (!about || *about != description_))
    publish(folder_ / "about", description_);
  member_lock_ = publish(member_path(), address_ + " " + application_);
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
