// Reads whole files within a size limit, and writes a file atomically by syncing a draft and
// renaming it.
#include "runtime/base/small_file.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <fcntl.h>
#include <functional>
#include <stdexcept>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace gossamer {

namespace {

unique_fd open_file(const std::string& path, int flags, mode_t mode = 0) {
  return unique_fd(::open(path.c_str(), flags | O_CLOEXEC, mode));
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

// NFS cannot rename without replacing, and some other file systems have no hard links.
bool give_name(const char* draft, const char* path, bool keeps_existing) {
  if (!keeps_existing) return ::rename(draft, path) == 0;
  return ::renameat2(AT_FDCWD, draft, AT_FDCWD, path, RENAME_NOREPLACE) == 0 ||
         (errno != EEXIST && ::link(draft, path) == 0);
}

// Returns the folder with its final slash, or an empty text for the working folder.
std::string folder_of(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1);
}

std::string reason_of(error_code error) {
  if (error == boost::system::errc::invalid_argument) return "is no ordinary file";
  return error == boost::system::errc::file_too_large ? "is larger than 1 MiB" : error.message();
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
  if (!content) throw std::runtime_error(reason_of(content.error()));
  const auto text = plain_text(*content, path);
  if (!text) throw std::runtime_error(text.error());
  return std::string(*text);
}

std::expected<std::string, text_fault> read_plain_file(const std::string& path) {
  const auto content = read_small_file(path, text_file_bytes_max);
  if (!content) return std::unexpected(text_fault{path + ": " + reason_of(content.error())});
  const auto text = plain_text(*content, path);
  if (!text) return std::unexpected(text_fault{path + ": " + text.error(), /*is_utf16=*/true});
  return std::string(*text);
}

std::string draft_prefix(const std::string& path) {
  const std::string folder = folder_of(path);
  return folder + "." + path.substr(folder.size()) + ".new-";
}

result<unique_fd> write_file(const std::string& path, std::string_view content, file_rules rules) {
  const std::string draft = draft_prefix(path) + std::to_string(kernel_random().next());
  unique_fd file = open_file(draft, O_WRONLY | O_CREAT | O_EXCL, rules.is_private ? 0600 : 0644);
  if (!file) return last_error();
  result<void> outcome = write_all(file.get(), content);
  if (outcome &&
      (::fsync(file.get()) != 0 || (rules.is_locked && ::flock(file.get(), LOCK_EX) != 0) ||
       !give_name(draft.c_str(), path.c_str(), rules.keeps_existing)))
    outcome = last_error();
  (void)::unlink(draft.c_str());
  if (!outcome) return outcome.error();
  // The new name must reach the disk too. A folder that may not be read cannot be synced, and some
  // file systems sync no folders.
  const unique_fd folder = open_file(folder_of(path) + ".", O_RDONLY | O_DIRECTORY);
  if ((!folder || ::fsync(folder.get()) != 0) && errno != EACCES && errno != EINVAL)
    return last_error();
  return file;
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
