#include "gateway/cluster/secret.hpp"

#include "gateway/control/control_socket.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/links/crypto/link_keys.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace gossamer::detail {
namespace {

/// A secret that is long enough only with its blanks keeps them.
std::string secret_in(std::string_view text, std::string_view with_blanks) {
  const std::string_view secret = stripped(text);
  return std::string(secret.size() < links::secret_bytes_min ? with_blanks : secret);
}

std::string random_secret() {
  kernel_random random;
  return fmt::format("{:016x}{:016x}{:016x}{:016x}\n", random.next(), random.next(), random.next(),
                     random.next());
}

/// Release 0.8 leaves an empty secret file on a full disk. The lock keeps a second process from
/// removing the file that has taken its place.
void remove_if_empty(const std::string& path) {
  const unique_fd file(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status{};
  if (file && ::flock(file.get(), LOCK_EX) == 0 && ::fstat(file.get(), &status) == 0 &&
      status.st_size == 0 && status.st_nlink != 0)
    (void)::unlink(path.c_str());
}

}  // namespace

net::checked<std::string> secret_in_option(std::string_view value) {
  const auto text = plain_text(value);
  if (!text) return net::setup_error{"cluster.secret: " + text.error()};
  return {boost::system::in_place_value, secret_in(*text, value)};
}

net::checked<std::string> secret_in_file(std::string_view content, const std::string& path) {
  const auto text = plain_text(content, path);
  if (!text)
    return net::setup_error{(path.empty() ? "the standard input" : path) + ": " + text.error()};
  return {boost::system::in_place_value,
          secret_in(*text, content.substr(0, content.find_last_not_of(" \t\r\n") + 1))};
}

net::checked<std::string> read_secret(const std::string& path) {
  const auto text = read_small_file(path, secret_file_bytes_max);
  if (!text) {
    return net::setup_error{fmt::format("{}: {}", path, text.error().message()), text.error()};
  }
  auto secret = secret_in_file(*text, path);
  if (!secret || secret->size() >= links::secret_bytes_min) return secret;
  return net::setup_error{fmt::format("{}: must have a secret of at least {} bytes, but has {}",
                                      path, links::secret_bytes_min, secret->size())};
}

net::checked<std::string> own_secret_file(const std::string& folder,
                                          std::string_view known_secret) {
  const std::string path = folder + "/secret";
  struct stat status{};
  if (::lstat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_size == 0)
    remove_if_empty(path);
  if (::lstat(path.c_str(), &status) != 0) {
    error_code error = write_file(path, known_secret.empty() ? random_secret() : known_secret,
                                  {.is_private = true, .keeps_existing = true})
                           .error();
    if (error == boost::system::errc::file_exists) error = {};  // Another process was faster.
    if (!error && ::lstat(path.c_str(), &status) != 0) error = last_error();
    if (error) {
      return net::setup_error{
          fmt::format("cannot make the secret file {}: {}", path, error.message()), error};
    }
  }
  if (S_ISREG(status.st_mode) && status.st_uid == ::geteuid() &&
      (status.st_mode & (S_IRWXG | S_IRWXO)) == 0)
    return {boost::system::in_place_value, path};
  return net::setup_error{
      fmt::format("{} must be an ordinary file that only this user can read and change", path)};
}

std::string user_secret::usual_folder() {
  // Unlike /tmp, /dev/shm is writable in a read-only container, and systemd's services share it.
  const char* const parent = ::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
  return fmt::format("{}/gossamer-{}", parent, ::geteuid());
}

std::optional<net::setup_error> user_secret::update(membership::key_ring& keys) {
  if (const auto problem = control::make_private_folder(folder_)) return net::setup_error{*problem};
  const auto path = own_secret_file(folder_, secret_);
  if (!path) return path.error();
  const auto secret = read_secret(*path);
  if (!secret) return secret.error();
  if (*secret == secret_) return std::nullopt;
  const auto key = links::cluster_key(*secret);
  if (const auto added = keys.add(key); !added)
    return net::setup_error{fmt::format("{}: {}", *path, added.error().message())};
  (void)keys.use(key);
  secret_ = *secret;
  return std::nullopt;
}

}  // namespace gossamer::detail
