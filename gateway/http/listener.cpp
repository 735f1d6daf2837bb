#include "gateway/http/listener.hpp"

#include "gateway/http/descriptor_share.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/lane_server.hpp"
#include "gateway/http/socket_address.hpp"
#include "gateway/http/tls_filter.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <future>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>

namespace gossamer::http {
namespace {

// This many connections beyond the limit still get a 503. Further ones are closed at once.
constexpr std::size_t turned_away_max = 1'000;
constexpr int port_tries_max = 16;

void set_flag(int fd, int level, int name, int on) {
  static_cast<void>(::setsockopt(fd, level, name, &on, sizeof on));
}

std::size_t connection_capacity(std::size_t connections_max) {
  rlimit files{RLIM_INFINITY, RLIM_INFINITY};
  static_cast<void>(::getrlimit(RLIMIT_NOFILE, &files));
  const std::size_t usable = connections_within(files.rlim_cur);
  return connections_max == 0 ? usable : std::min(usable, connections_max);
}

// bind() would fail because of a socket file that an earlier process has left.
void remove_stale_socket(const socket_address& address, const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0 || !S_ISSOCK(found.st_mode)) return;
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (probe < 0) return;
  if (::connect(probe, address.get(), address.size) != 0 && errno == ECONNREFUSED)
    ::unlink(path.c_str());
  ::close(probe);
}

// True if the machine does not have this address, or no address of its family.
bool is_missing(const error_code& why) {
  return why.category() == boost::system::system_category() &&
         (why.value() == EAFNOSUPPORT || why.value() == EADDRNOTAVAIL);
}

result<bound_listener> bind_one(server& owner, lane& home, const socket_address& address,
                                const listen_options& where) {
  bound_listener made{std::make_unique<listener>(owner, home, where.tls), {}};
  auto bound = made.which->bind(address, where);
  if (bound) {
    made.at = std::move(*bound);
    return made;
  }
  const auto instead = without_ipv6(address);
  if (!instead || !is_missing(bound.error())) return bound.error();
  return bind_one(owner, home, *instead, where);
}

result<std::vector<bound_listener>> bind_all(server& owner, lane& home,
                                             std::vector<socket_address> addresses,
                                             const listen_options& where) {
  std::vector<bound_listener> all;
  std::vector<error_code> missing;
  for (auto& address : addresses) {
    // If the kernel chose the port of the first address, the others must use the same one.
    if (!all.empty()) address.set_port(all.front().at.port);
    auto one = bind_one(owner, home, address, where);
    if (one) {
      all.push_back(std::move(*one));
    } else if (is_missing(one.error())) {
      missing.push_back(one.error());
    } else {
      return one.error();
    }
  }
  if (all.empty()) return missing.front();
  for (const auto& why : missing) {
    owner.options().log.warn("address not available host={} reason={}", where.address,
                             why.message());
  }
  return all;
}

}  // namespace

result<std::vector<bound_listener>> bind_listeners(server& owner, lane& home,
                                                   const listen_options& where) {
  if (where.fd) {
    std::vector<bound_listener> only(1);
    only.front().which = std::make_unique<listener>(owner, home, where.tls);
    auto at = only.front().which->adopt(*where.fd, where.ticks_for_others);
    if (!at) return at.error();
    only.front().at = std::move(*at);
    return only;
  }
  const auto addresses = addresses_of(where.address, where.port);
  if (!addresses) return addresses.error();
  // The port that the kernel chose for the first address may be in use on the next one.
  for (int tries = 1;; ++tries) {
    auto all = bind_all(owner, home, *addresses, where);
    const bool again = !all && where.port == 0 && addresses->size() > 1 && tries < port_tries_max &&
                       all.error() == boost::system::errc::address_in_use;
    if (!again) return all;
  }
}

listener::listener(server& owner, lane& home, std::shared_ptr<tls_context> tls)
    : owner_(owner),
      home_(home),
      tls_(std::move(tls)),
      capacity_(connection_capacity(owner.options().connections_max)),
      loop_(home, *this, owner.options().log) {}

listener::~listener() {
  close();
}

result<endpoint> listener::bind(const socket_address& address, const listen_options& where) {
  auto bound = bind_now(address, where);
  if (bound || !where.waits_if_in_use || bound.error() != boost::system::errc::address_in_use) {
    return bound;
  }
  bind_again_ = [this, address, where] {
    if (!bind_now(address, where)) return false;
    accept();
    return true;
  };
  return endpoint{where.address, where.port};
}

result<endpoint> listener::bind_now(const socket_address& address, const listen_options& where) {
  const bool local = address.family() == AF_UNIX;
  if (local) {
    unix_path_ = where.address.substr(where.address.find(':') + 1);
    remove_stale_socket(address, unix_path_);
  }
  bound_ = unique_fd(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!bound_) return last_error();
  const int fd = bound_.get();
  if (!local) set_flag(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  // Accepts IPv4 clients too, whatever the system's default is.
  if (address.family() == AF_INET6) set_flag(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (const auto failed = bind_to(address, local ? where.unix_mode : std::nullopt)) return failed;
  if (::listen(fd, where.backlog) != 0) return last_error();
  return bound_endpoint(fd);
}

result<endpoint> listener::adopt(int fd, std::function<unsigned()> ticks_for_others) {
  int listens = 0;
  socklen_t size = sizeof listens;
  if (::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0) return last_error();
  if (listens == 0) return error_code(EINVAL, boost::system::system_category());
  const int flags = ::fcntl(fd, F_GETFL);
  if (::fcntl(fd, F_SETFL, flags | O_NONBLOCK) != 0) return last_error();
  if (::fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) return last_error();
  bound_ = unique_fd(fd);
  ticks_for_others_ = std::move(ticks_for_others);
  return bound_endpoint(fd);
}

// fchmod() limits the mode before bind() makes the file, so that the file never allows more than
// `mode`. bind() also applies the umask; chmod() restores what that removed.
error_code listener::bind_to(const socket_address& address, std::optional<unsigned> mode) {
  if (mode && ::fchmod(bound_.get(), *mode) != 0) return last_error();
  if (::bind(bound_.get(), address.get(), address.size) != 0) {
    const auto why = last_error();
    unix_path_.clear();  // the file is not ours, so close() must not remove it
    return why;
  }
  if (unix_path_.empty()) return {};
  struct stat made {};
  if (::stat(unix_path_.c_str(), &made) != 0) return last_error();
  unix_device_ = made.st_dev;
  unix_inode_ = made.st_ino;
  if (mode && ::chmod(unix_path_.c_str(), *mode) != 0) return last_error();
  return {};
}

// Another server may have replaced the file in the meantime.
void listener::remove_unix_path() {
  const std::string path = std::exchange(unix_path_, {});
  struct stat found {};
  if (path.empty() || ::lstat(path.c_str(), &found) != 0) return;
  if (found.st_dev == unix_device_ && found.st_ino == unix_inode_) ::unlink(path.c_str());
}

void listener::accept() {
  const auto ok = loop_.start(std::move(bound_));
  if (!ok) owner_.options().log.error("listener failed reason={}", ok.error().message());
}

result<void> listener::start() {
  const auto posted = home_.post([this] {
    if (!bind_again_) return accept();
    attempts_.emplace(home_, bind_again_);
  });
  if (posted != post_result::accepted) return errc::stopped;
  return {};
}

void listener::stop() {
  std::promise<void> done;
  const auto posted = home_.post([this, &done] {
    close();
    done.set_value();
  });
  if (posted == post_result::accepted) return done.get_future().wait();
  close();
}

void listener::close() {
  attempts_.reset();
  loop_.close();
  bound_ = unique_fd();
  remove_unix_path();
}

void listener::on_accepted(unique_fd connection, const socket_address& from) {
  detached_connection accepted;
  accepted.fd = std::move(connection);
  accepted.peer = peer_address::from(from.get(), from.size);
  hand_out(std::move(accepted));
}

void listener::on_exhausted() {
  owner_.per_lane_.front()->count_accept_pause();
  // Other files have taken the spare descriptors, so the connections give up that share of theirs.
  const std::size_t kept_count =
      spare_share(owner_.connection_count()) * (descriptors_per_spare - 1);
  owner_.audit_connections(std::min(capacity_, kept_count));
}

void listener::hand_out(detached_connection&& accepted) {
  const std::size_t most = owner_.options().connections_max;
  const std::size_t now = owner_.connection_count();
  if (now >= capacity_) owner_.audit_connections(capacity_);
  const auto displaces_another = [&] {
    const account_id largest = owner_.descriptors_.largest;
    return now < most + spare_share(most) && largest != connection_pool::nobody &&
           largest != address_account(accepted.peer.bytes());
  };
  const bool full = most != 0 && now >= most && !displaces_another();
  if (full && (tls_ != nullptr || now >= most + turned_away_max)) {
    // Any lane's part will do, because the counts are added up.
    owner_.per_lane_.front()->count(refusal::server_full);
    return;
  }
  // `slot` and `counted` count the connection until its lane has taken it over.
  auto slot = owner_.place_connection();
  lane& chosen = *slot.home();
  auto take = [owner = &owner_, full, tls = tls_, slot = std::move(slot),
               counted = owner_.under_way_, accepted = std::move(accepted)](lane& here) mutable {
    lane_server& part = owner->part_of(here);
    if (full) return part.turn_away(std::move(accepted));
    part.begin(std::move(accepted), tls == nullptr ? nullptr : tls->accept());
  };
  // If the lanes are stopping, the post is refused and the connection closed.
  static_cast<void>(chosen.post(std::move(take)));
}

}  // namespace gossamer::http
