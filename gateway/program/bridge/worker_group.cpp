#include "gateway/program/bridge/worker_group.hpp"

#include "gateway/program/supervisor/launch_plan.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/time.hpp"
#include "runtime/net/node_address.hpp"

#include <array>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/file.h>
#include <thread>

namespace gossamer::bridge {
namespace {

namespace fs = std::filesystem;

template <class T>
T value_or_throw(config::checked<T> found) {
  if (const auto* const wrong = std::get_if<config::problem>(&found))
    throw std::runtime_error(wrong->text);
  return std::get<T>(std::move(found));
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

/// Removes the file or folder if nobody has locked it.
bool remove_if_unused(const fs::path& path) {
  const unique_fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return false;
  std::error_code ignored;
  fs::remove_all(path, ignored);
  return true;
}

std::string with_suffix(std::string name, long number) {
  constexpr std::size_t kept_bytes = 55;
  std::array<char, 256> machine{};
  if (name.empty())
    name = ::gethostname(machine.data(), machine.size() - 1) == 0 ? machine.data() : "worker";
  // The end of a long name, such as a pod's, is what tells it from others.
  return fmt::format("{}-{}", name.substr(name.size() - std::min(name.size(), kept_bytes)), number);
}

}  // namespace

std::uint16_t first_free_port(const std::string& host, std::uint16_t first) {
  return value_or_throw(supervisor::free_ports(host, first, 1, false, nullptr)).front();
}

worker_group::worker_group(fs::path folder, std::string application)
    : folder_(std::move(folder)),
      application_(std::move(application)),
      start_lock_(open_locked(folder_.parent_path() / "lock", O_RDWR | O_CREAT, LOCK_EX)) {
  for (const auto& other : fs::directory_iterator(folder_.parent_path())) {
    if (other.is_directory()) remove_if_unused(other);
  }
  fs::create_directory(folder_);
  folder_lock_ = open_locked(folder_, O_RDONLY, LOCK_SH);
  read_members();
}

void worker_group::read_members() {
  for (const auto& file : fs::directory_iterator(folder_)) {
    if (!file.path().filename().string().starts_with("member-") || remove_if_unused(file)) continue;
    const std::string text = read_text_file(file.path());
    const std::string other = text.substr(text.find(' ') + 1);
    if (other != application_) {
      throw std::runtime_error(
          fmt::format("the applications '{}' and '{}' have the same GOSSAMER_CLUSTER_LISTEN; give "
                      "each its own port and secret",
                      other, application_));
    }
    seeds_.push_back(text.substr(0, text.find(' ')));
  }
}

void worker_group::configure(cluster_options& how) const {
  how.join.insert(how.join.end(), seeds_.begin(), seeds_.end());
  how.legacy_links = false;
  if (how.listen.empty()) {
    how.listen = "127.0.0.1:0";
    how.advertise = "auto";
    how.secret.clear();
    how.secret_file = value_or_throw(supervisor::own_secret_file(folder_));
  }
  membership::address own = *net::parse_host_and_port(how.listen)->at;
  if (own.port == 0) {
    how.name = with_suffix(how.name, ::getpid());
    how.state_dir.clear();
    return;
  }
  // A worker with a higher port also listens on the configured one once that is free, so the seeds
  // of other hosts stay valid while workers come and go.
  const std::uint16_t shared_port = own.port;
  own.port = first_free_port(net::parse_host_and_port(how.listen)->host, shared_port);
  if (own.port != shared_port) how.spare_listen = own.text();
  how.name = with_suffix(how.name, own.port);
  if (!how.state_dir.empty()) how.state_dir += fmt::format("/{}", own.port);
  if (auto told = net::parse_host_and_port(how.advertise, shared_port); told && told->at) {
    told->at->port += own.port - shared_port;
    how.advertise = told->at->text();
  }
}

void worker_group::announce(const std::string& address) {
  const fs::path path = folder_ / fmt::format("member-{}", ::getpid());
  member_lock_ = open_locked(path, O_WRONLY | O_CREAT | O_TRUNC, LOCK_EX);
  const std::string text = address + " " + application_;
  if (::write(member_lock_.get(), text.data(), text.size()) != std::ssize(text))
    throw std::runtime_error(
        fmt::format("cannot write {}: {}", path.string(), last_error().message()));
  start_lock_ = {};
}

void worker_group::withdraw() {
  member_lock_ = {};
}

}  // namespace gossamer::bridge
