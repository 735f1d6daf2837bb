// A descriptor keeps a removed file alive, and /proc/self/fd names it for programs that take only a
// path.
#include "gateway/program/supervisor/held_files.hpp"

#include "gateway/cluster/secret.hpp"
#include "gateway/control/control_socket.hpp"
#include "gateway/control/socket_path.hpp"
#include "gateway/http/socket_address.hpp"
#include "runtime/base/small_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/stat.h>
#include <system_error>
#include <thread>
#include <utility>

namespace gossamer::supervisor {
namespace {

/// Opens the file without the right to read it. `duplication` is F_DUPFD or F_DUPFD_CLOEXEC.
unique_fd hold_file(const std::string& path, int duplication) {
  constexpr int first_fd = 10;  // The lower numbers are for the listening socket and for scripts.
  const unique_fd file(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  return unique_fd(file ? ::fcntl(file.get(), duplication, first_fd) : -1);
}

std::string path_of_held(const unique_fd& file) {
  return fmt::format("/proc/self/fd/{}", file.get());
}

}  // namespace

notice_socket::notice_socket(const std::string& folder)
    : socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
  const std::string name = fmt::format("{}/supervisor-{}", folder, ::getpid());
  const control::socket_path path(name);
  const auto bound = http::parse_address("unix:" + path.text(), 0);
  if (!bound) throw std::runtime_error(name + ": this path is too long for a socket");
  std::error_code ignored;
  std::filesystem::remove_all(name, ignored);  // A killed process may have had this pid.
  if (!socket_ || ::fchmod(fd(), S_IRUSR | S_IWUSR) != 0 ||
      ::bind(fd(), bound->get(), bound->size) != 0 || !(file_ = hold_file(name, F_DUPFD_CLOEXEC)))
    throw std::system_error(errno, std::system_category(), name);
  (void)::unlink(name.c_str());
}

std::string notice_socket::address() const {
  return path_of_held(file_);
}

void notice_socket::pass_on() const {
  (void)::fcntl(file_.get(), F_SETFD, 0);
}

made_secret::made_secret(std::string folder) : folder_(std::move(folder)) {
  const time_point until = clock::now() + 3 * repair_interval;
  while (file_stamp(folder_ + "/secret") == 0 && clock::now() < until &&
         control::has_socket_at(folder_ + "/supervisor-"))
    std::this_thread::sleep_for(milliseconds(50));
  if (const auto problem = repair()) throw std::runtime_error(*problem);
}

std::string made_secret::path() const {
  return path_of_held(file_);
}

std::optional<std::string> made_secret::repair() {
  if (file_ && file_stamp(folder_ + "/secret") == stamp_) return std::nullopt;
  if (auto problem = control::make_private_folder(folder_)) return problem;
  const auto name = detail::own_secret_file(folder_, secret_);
  if (!name) return name.error().text;
  const std::size_t stamp = file_stamp(*name);
  unique_fd file = hold_file(*name, F_DUPFD);
  if (!file) return fmt::format("{}: {}", *name, last_error().message());
  const auto secret = detail::read_secret(*name);
  if (!secret) return secret.error().text;
  if (file_) {
    (void)::dup2(file.get(), file_.get());  // The nodes' environment has this number.
  } else {
    file_ = std::move(file);
  }
  secret_ = *secret;
  stamp_ = stamp;
  return std::nullopt;
}

}  // namespace gossamer::supervisor
