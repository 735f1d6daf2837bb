// Binds a server's ports, and hands each accepted connection to a lane. When the server is full, an
// *audit* closes connections of the account that has most.
#include "gateway/http/listener.hpp"

#include "gateway/http/descriptor_share.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/lane_server.hpp"
#include "gateway/http/socket_address.hpp"
#include "gateway/http/tls_filter.hpp"
#include "runtime/base/aligned_time.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <future>
#include <mutex>
#include <netinet/in.h>
#include <set>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <tuple>
#include <unistd.h>
#include <utility>

namespace gossamer::http {
namespace {

constexpr int port_tries_max = 16;
constexpr seconds file_check_interval{1};

// Has an entry for each socket for clients whose file is lost.
struct lost_socket_files {
  std::mutex mutex;
  std::multiset<const lane*> homes;

  // It is never destroyed, because a static server may stop after the other static objects.
  static lost_socket_files& of_process() {
    static auto* const instance = new lost_socket_files;
    return *instance;
  }
};

void set_flag(int fd, int level, int name, int value) {
  static_cast<void>(::setsockopt(fd, level, name, &value, sizeof value));
}

// Removes a socket file that an earlier process has left, because bind() would fail on it.
void remove_stale_socket(const socket_address& address, const std::string& path) {
  struct stat file_status{};
  if (::stat(path.c_str(), &file_status) != 0 || !S_ISSOCK(file_status.st_mode)) return;
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return;
  if (::connect(probe, address.get(), address.size) != 0 && errno == ECONNREFUSED)
    ::unlink(path.c_str());
  ::close(probe);
}

// True if the error says that the machine lacks the address, or any address of its family.
bool is_missing(const error_code& error) {
  return error.category() == boost::system::system_category() &&
         (error.value() == EAFNOSUPPORT || error.value() == EADDRNOTAVAIL);
}

// Binds one address. On a machine without IPv6, `0.0.0.0` replaces `::`.
result<bound_listener> bind_one(server& owner, lane& home, const socket_address& address,
                                const listen_options& settings) {
  bound_listener binding{std::make_unique<listener>(owner, home, settings.tls), {}};
  auto local_address = binding.instance->bind(address, settings);
  if (local_address) {
    binding.local_address = std::move(*local_address);
    return binding;
  }
  const auto ipv4_address = without_ipv6(address);
  if (!ipv4_address || !is_missing(local_address.error())) return local_address.error();
  return bind_one(owner, home, *ipv4_address, settings);
}

result<std::vector<bound_listener>> bind_all(server& owner, lane& home,
                                             std::vector<socket_address> addresses,
                                             const listen_options& settings) {
  std::vector<bound_listener> bindings;
  std::vector<error_code> missing_errors;
  for (auto& address : addresses) {
    // If the kernel chose the port of the first address, the other addresses must use that port
    // too.
    if (!bindings.empty()) address.set_port(bindings.front().local_address.port);
    auto binding = bind_one(owner, home, address, settings);
    if (binding) {
      bindings.push_back(std::move(*binding));
    } else if (is_missing(binding.error())) {
      missing_errors.push_back(binding.error());
    } else {
      return binding.error();
    }
  }
  if (bindings.empty()) return missing_errors.front();
  for (const auto& error : missing_errors) {
    owner.options().log.warn("address not available host={} reason={}", settings.address,
                             error.message());
  }
  return bindings;
}

}  // namespace

bool has_lost_socket_file(const lane& home) {
  auto& lost = lost_socket_files::of_process();
  const std::lock_guard lock(lost.mutex);
  return lost.homes.contains(&home);
}

result<std::vector<bound_listener>> bind_listeners(server& owner, lane& home,
                                                   const listen_options& settings) {
  if (settings.fd) {
    std::vector<bound_listener> bindings(1);
    bindings.front().instance = std::make_unique<listener>(owner, home, settings.tls);
    auto local_address = bindings.front().instance->adopt(*settings.fd, settings.ticks_for_others);
    if (!local_address) return local_address.error();
    bindings.front().local_address = std::move(*local_address);
    return bindings;
  }
  const auto addresses = addresses_of(settings.address, settings.port);
  if (!addresses) return addresses.error();
  // The port that the kernel chose for the first address may be in use on the next address.
  for (int tries = 1;; ++tries) {
    auto bindings = bind_all(owner, home, *addresses, settings);
    const bool may_retry = !bindings && settings.port == 0 && addresses->size() > 1 &&
                           tries < port_tries_max &&
                           bindings.error() == boost::system::errc::address_in_use;
    if (!may_retry) return bindings;
  }
}

listener::listener(server& owner, lane& home, std::shared_ptr<tls_context> tls)
    : owner_(owner), home_(home), tls_(std::move(tls)), loop_(home, *this, owner.options().log) {}

listener::~listener() {
  close();
}

result<endpoint> listener::bind(const socket_address& address, const listen_options& settings) {
  auto local_address = bind_now(address, settings);
  if (local_address || !settings.waits_if_in_use ||
      local_address.error() != boost::system::errc::address_in_use) {
    return local_address;
  }
  bind_again_ = [this, address, settings] {
    if (!bind_now(address, settings)) return false;
    accept();
    return true;
  };
  return endpoint{settings.address, settings.port};
}

result<endpoint> listener::bind_now(const socket_address& address, const listen_options& settings) {
  const bool is_unix = address.family() == AF_UNIX;
  if (is_unix) {
    const std::string path = settings.address.substr(settings.address.find(':') + 1);
    std::error_code error;
    unix_path_ = std::filesystem::absolute(path, error);
    if (error) unix_path_ = path;
    backlog_ = settings.backlog;
    is_unix_ = true;
    remove_stale_socket(address, unix_path_);
  }
  bound_fd_ = unique_fd(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!bound_fd_) return last_error();
  const int fd = bound_fd_.get();
  if (!is_unix) set_flag(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  // An IPv6 socket accepts IPv4 clients too, whatever the system's default is.
  if (address.family() == AF_INET6) set_flag(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (const auto error = bind_to(address, is_unix ? settings.unix_mode : std::nullopt))
    return error;
  if (::listen(fd, settings.backlog) != 0) return last_error();
  return bound_endpoint(fd);
}

result<endpoint> listener::adopt(int fd, std::function<unsigned()> ticks_for_others) {
  int is_listening = 0;
  socklen_t size = sizeof is_listening;
  if (::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &size) != 0) return last_error();
  if (is_listening == 0) return error_code(EINVAL, boost::system::system_category());
  const int flags = ::fcntl(fd, F_GETFL);
  if (::fcntl(fd, F_SETFL, flags | O_NONBLOCK) != 0) return last_error();
  if (::fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) return last_error();
  bound_fd_ = unique_fd(fd);
  ticks_for_others_ = std::move(ticks_for_others);
  is_adopted_ = true;
  endpoint local_address = bound_endpoint(fd);
  // The file of an inherited socket may lie outside of what this process can see.
  if (const std::string& text = local_address.address; text.starts_with("unix:/")) {
    const std::string path = text.substr(text.find('/'));
    if (::stat(path.c_str(), &unix_file_) == 0) unix_path_ = path;
    is_unix_ = true;
  }
  return local_address;
}

// fchmod() limits the mode before bind() makes the file, so that the file never allows more than
// `mode`. bind() also applies the umask; chmod() restores what that removed.
error_code listener::bind_to(const socket_address& address, std::optional<unsigned> mode) {
  if (mode && ::fchmod(bound_fd_.get(), *mode) != 0) return last_error();
  if (::bind(bound_fd_.get(), address.get(), address.size) != 0) {
    const auto error = last_error();
    unix_path_.clear();  // The file is not ours, so close() must not remove it.
    return error;
  }
  if (unix_path_.empty()) return {};
  if (::stat(unix_path_.c_str(), &unix_file_) != 0) return last_error();
  if (mode && ::chmod(unix_path_.c_str(), *mode) != 0) return last_error();
  if (mode) unix_file_.st_mode = *mode;
  return {};
}

// Also notes the file's mode and owner, which the operator may have changed. A file that this
// process may not look at counts as present.
bool listener::has_file() {
  struct stat found{};
  if (::stat(unix_path_.c_str(), &found) != 0) return errno != ENOENT && errno != ENOTDIR;
  if (found.st_dev != unix_file_.st_dev || found.st_ino != unix_file_.st_ino) return false;
  unix_file_ = found;
  return true;
}

// Binds a new socket, whose file gets the mode and owner of the lost one. Returns the cause and the
// remedy of a failure, or an empty text.
std::string listener::restore_file() {
  if (is_adopted_) return "the socket is inherited; restart its socket unit and the service";
  const std::string path = unix_path_;
  const struct stat lost_file = unix_file_;
  auto address = parse_address("unix:" + path, 0);
  // A path that was given as a relative one may fit into an address only in that form.
  if (std::error_code ignored; !address)
    address = parse_address("unix:" + std::filesystem::relative(path, ignored).string(), 0);
  if (!address) return "the path is too long; restart the server";
  bound_fd_ = unique_fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  error_code error = bound_fd_ ? bind_to(*address, lost_file.st_mode & ACCESSPERMS) : last_error();
  if (!error) {
    std::ignore = ::lchown(path.c_str(), lost_file.st_uid, lost_file.st_gid);
    if (::listen(bound_fd_.get(), backlog_) != 0) error = last_error();
  }
  if (!error) {
    loop_.close();
    accept();
    return {};
  }
  remove_unix_path();
  bound_fd_ = unique_fd();
  unix_path_ = path;
  unix_file_ = lost_file;
  if (error == boost::system::errc::address_in_use)
    return "another file has its name; remove that file, or stop this server";
  return error.message() + "; make its folder, and let this user write there";
}

void listener::on_timer(time_point now) {
  home_.arm(*this, next_multiple(now, file_check_interval));
  if (unix_path_.empty() || has_file()) return set_lost(false);
  const logger& log = owner_.options().log;
  const std::string problem = restore_file();
  if (problem.empty()) {
    log.warn("socket file was removed, and is made again path={}", unix_path_);
  } else if (!is_lost_) {
    log.error("socket file is gone, so nobody can connect path={} reason={}", unix_path_, problem);
  }
  set_lost(!problem.empty());
}

void listener::set_lost(bool is_lost) {
  if (std::exchange(is_lost_, is_lost) == is_lost || !serves_clients_) return;
  auto& lost = lost_socket_files::of_process();
  const std::lock_guard lock(lost.mutex);
  if (is_lost) {
    lost.homes.insert(&home_);
  } else {
    lost.homes.erase(lost.homes.find(&home_));
  }
}

// Removes the file of a Unix socket, unless another server has replaced it in the meantime.
void listener::remove_unix_path() {
  const std::string path = std::exchange(unix_path_, {});
  struct stat file_status{};
  if (path.empty() || is_adopted_ || ::lstat(path.c_str(), &file_status) != 0) return;
  if (file_status.st_dev == unix_file_.st_dev && file_status.st_ino == unix_file_.st_ino)
    ::unlink(path.c_str());
}

void listener::accept() {
  const auto outcome = loop_.start(std::move(bound_fd_));
  if (!outcome) owner_.options().log.error("listener failed reason={}", outcome.error().message());
}

result<void> listener::start(bool keeps_file) {
  // The servers for operators run on the service lane.
  serves_clients_ = !owner_.options().on_service_lane;
  const auto outcome = home_.post([this, keeps_file] {
    if (keeps_file && is_unix_) home_.arm(*this, file_check_interval);
    if (!bind_again_) return accept();
    attempts_.emplace(home_, bind_again_);
  });
  if (outcome != post_result::accepted) return errc::stopped;
  return {};
}

void listener::stop() {
  std::promise<void> done;
  const auto outcome = home_.post([this, &done] {
    close();
    done.set_value();
  });
  if (outcome == post_result::accepted) return done.get_future().wait();
  close();
}

void listener::close() {
  attempts_.reset();
  cancel();
  set_lost(false);
  loop_.close();
  bound_fd_ = unique_fd();
  remove_unix_path();
}

// Runs when accept() fails for lack of descriptors or memory.
void listener::on_exhausted() {
  owner_.per_lane_.front()->count_accept_pause();
  // Other files have taken the spare descriptors, so the audit aims for fewer connections than are
  // open now, to make a new spare share.
  owner_.audit_connections(spare_share(owner_.connection_count()) * (descriptors_per_spare - 1));
}

// Passes a connection to a lane, unless the server is too full for it.
void listener::on_accepted(unique_fd connection, const socket_address& peer) {
  detached_connection accepted;
  accepted.fd = std::move(connection);
  accepted.peer = peer_address::from(peer.get(), peer.size);
  const admission verdict = owner_.admit(accepted, tls_ != nullptr);
  if (verdict == admission::close) return;
  // `slot` and `count_token` count the connection until its lane has taken it over.
  auto slot = owner_.place_connection();
  lane& target_lane = *slot.home();
  auto take_over = [owner = &owner_, verdict, tls = tls_, slot = std::move(slot),
                    count_token = owner_.under_way_,
                    accepted = std::move(accepted)](lane& current_lane) mutable {
    lane_server& part = owner->part_of(current_lane);
    if (verdict == admission::turn_away) return part.turn_away(std::move(accepted));
    part.begin(std::move(accepted), tls == nullptr ? nullptr : tls->accept());
  };
  // If the lanes are stopping, the post is refused and the connection closed.
  static_cast<void>(target_lane.post(std::move(take_over)));
}

}  // namespace gossamer::http
