// Binds a server's ports, and hands each accepted connection to a lane. When the server is full, an
// *audit* closes connections of the account that has most.
#include "gateway/http/listener.hpp"

#include "gateway/http/descriptor_share.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/lane_server.hpp"
#include "gateway/http/socket_address.hpp"
#include "gateway/http/tls_filter.hpp"

#include <cerrno>
#include <fcntl.h>
#include <future>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>

namespace gossamer::http {
namespace {

constexpr int port_tries_max = 16;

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
    unix_path_ = settings.address.substr(settings.address.find(':') + 1);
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
  return bound_endpoint(fd);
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
  struct stat file_status{};
  if (::stat(unix_path_.c_str(), &file_status) != 0) return last_error();
  unix_device_ = file_status.st_dev;
  unix_inode_ = file_status.st_ino;
  if (mode && ::chmod(unix_path_.c_str(), *mode) != 0) return last_error();
  return {};
}

// Removes the file of a Unix socket, unless another server has replaced it in the meantime.
void listener::remove_unix_path() {
  const std::string path = std::exchange(unix_path_, {});
  struct stat file_status{};
  if (path.empty() || ::lstat(path.c_str(), &file_status) != 0) return;
  if (file_status.st_dev == unix_device_ && file_status.st_ino == unix_inode_)
    ::unlink(path.c_str());
}

void listener::accept() {
  const auto outcome = loop_.start(std::move(bound_fd_));
  if (!outcome) owner_.options().log.error("listener failed reason={}", outcome.error().message());
}

result<void> listener::start() {
  const auto outcome = home_.post([this] {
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
