// Inspects the files of a SQLite database by their paths, to notice deleted files and unsafe
// locations before they cost commits.
#include "gateway/store/sqlite_files.hpp"

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

namespace gossamer::storage {
namespace {

// The call asks for no timestamps. Since Linux 6.13, reading them makes the next write update the
// inode.
file_id id_of_file(const std::string& path) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO, &status) != 0) return std::nullopt;
  return std::pair(makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino);
}

}  // namespace

// SQLite keeps the -wal and -shm files beside the target of a symbolic link.
sqlite_paths::sqlite_paths(std::string path) : database_(std::move(path)) {
  constexpr int links_max = 40;
  std::error_code ignored;
  std::filesystem::path target = database_;
  for (int i = 0; i < links_max && is_symlink(target, ignored); ++i)
    target = target.parent_path() / read_symlink(target, ignored);
  target_ = target;
  log_ = target_ + "-wal";
  index_ = target_ + "-shm";
}

bool sqlite_paths::has_only_log() const {
  const auto has_content = [](const std::string& path) {
    struct stat status{};
    return ::stat(path.c_str(), &status) == 0 && status.st_size != 0;
  };
  return has_content(log_) && id_of_file(database_) && !has_content(database_);
}

void sqlite_paths::create_database() const {
  (void)::mknod(target_.c_str(), S_IFREG | S_IRUSR | S_IWUSR, 0);
}

sqlite_files sqlite_paths::files() const {
  return {id_of_file(database_), id_of_file(log_), id_of_file(index_)};
}

std::vector<std::string> sqlite_paths::warnings() const {
  // These are NFS, the two drivers of SMB, Ceph and 9P.
  constexpr std::array<std::uint32_t, 5> network_types{0x6969, 0xFF534D42, 0xFE534D42, 0xC36400,
                                                       0x1021997};
  std::vector<std::string> texts;
  struct statx status{};
  (void)::statx(AT_FDCWD, database_.c_str(), 0, STATX_NLINK, &status);
  if ((status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
    texts.push_back(
        database_ +
        " is mounted alone, but the latest commits are in a file beside it; mount its folder");
  if (status.stx_nlink > 1)
    texts.push_back(
        database_ +
        " has several hard links, and using two of them corrupts it; remove the others");
  struct statfs volume{};
  (void)::statfs(database_.c_str(), &volume);
  if (std::ranges::contains(network_types, static_cast<std::uint32_t>(volume.f_type)))
    texts.push_back(database_ +
                    " is on a network file system, and using it from two hosts corrupts it; use a "
                    "local disk or PostgreSQL");
  return texts;
}

}  // namespace gossamer::storage
