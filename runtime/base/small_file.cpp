// Reads whole files within a size limit, and replaces a file atomically by writing a new file,
// syncing it and renaming it.
#include "runtime/base/small_file.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/unique_fd.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <fcntl.h>
#include <functional>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

namespace gossamer {

namespace {

unique_fd open_file(const std::string& path, int flags) {
  return unique_fd(::open(path.c_str(), flags | O_CLOEXEC, 0644));
}

// `size_hint` only saves allocations. It cannot end the reading, because files in /proc report a
// size of 0.
result<std::string> read_to_end(int fd, std::size_t bytes_max, std::size_t size_hint) {
  std::string content;
  content.reserve(std::min(size_hint, bytes_max));
  char buffer[4096];
  while (true) {
    const auto size = ::read(fd, buffer, sizeof buffer);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return last_error();
    if (size == 0) return content;
    content.append(buffer, static_cast<std::size_t>(size));
    if (content.size() > bytes_max) return make_error_code(boost::system::errc::file_too_large);
  }
}

result<void> write_all(int fd, std::string_view content) {
  while (!content.empty()) {
    const auto written = ::write(fd, content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return last_error();
    content.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

result<void> write_new(const std::string& path, std::string_view content) {
  const unique_fd file = open_file(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);
  if (!file) return last_error();
  if (const auto written = write_all(file.get(), content); !written) return written;
  if (::fsync(file.get()) != 0) return last_error();
  return {};
}

}  // namespace

result<std::string> read_small_file(const std::string& path, std::size_t bytes_max) {
  const unique_fd file = open_file(path, O_RDONLY | O_NONBLOCK);
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return last_error();
  if (!S_ISREG(status.st_mode)) return make_error_code(boost::system::errc::invalid_argument);
  return read_to_end(file.get(), bytes_max, static_cast<std::size_t>(status.st_size));
}

result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max) {
  const unique_fd file = open_file(path, O_RDONLY);
  if (!file) return last_error();
  return read_to_end(file.get(), bytes_max, 0);
}

std::string read_text_file(const std::string& path) {
  const auto content = read_whole_file(path, text_file_bytes_max);
  if (!content) {
    const bool is_large = content.error() == boost::system::errc::file_too_large;
    throw std::runtime_error(is_large ? "is larger than 1 MiB" : content.error().message());
  }
  const auto text = plain_text(*content, path);
  if (!text) throw std::runtime_error(text.error());
  return std::string(*text);
}

std::optional<std::string> utf16_fault_of(const std::string& path) {
  const auto content = read_small_file(path, text_file_bytes_max);
  if (!content) return std::nullopt;
  const auto text = plain_text(*content, path);
  if (text) return std::nullopt;
  return path + ": " + text.error();
}

result<void> replace_file(const std::string& path, std::string_view content) {
  const std::string new_path = path + ".new";
  if (const auto written = write_new(new_path, content); !written) return written;
  if (::rename(new_path.c_str(), path.c_str()) != 0) return last_error();
  // The rename has changed the folder, so the folder must be synced to disk too.
  const unique_fd folder = open_file(path.substr(0, path.rfind('/') + 1), O_RDONLY | O_DIRECTORY);
  if (!folder || ::fsync(folder.get()) != 0) return last_error();
  return {};
}

// Hashes a file's metadata, so that a caller can notice a change. A missing file gives 0.
std::size_t file_stamp(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return 0;
  std::size_t stamp = 1;
  for (const auto part :
       {static_cast<std::uint64_t>(status.st_ino), static_cast<std::uint64_t>(status.st_size),
        static_cast<std::uint64_t>(status.st_mtim.tv_sec),
        static_cast<std::uint64_t>(status.st_mtim.tv_nsec), std::uint64_t{status.st_mode},
        std::uint64_t{status.st_uid}, std::uint64_t{status.st_gid}}) {
    stamp = stamp * 0x9e3779b97f4a7c15U + std::hash<std::uint64_t>()(part);
  }
  return stamp;
}

}  // namespace gossamer
