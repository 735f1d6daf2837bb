// Lets the worker processes of a Node application on one host form a cluster, through a private
// folder. Each worker has a gossamer process, its child (child.hpp), which is a member of the
// group.
//
//     PARENT/lock           is locked by the one child that is starting
//     PARENT/KEY/           has a shared lock of each member; a start removes it if it is unlocked
//     PARENT/KEY/secret     is the cluster's secret, unless the operator has configured one
//     PARENT/KEY/about      describes the group for processes that only emit
//     PARENT/KEY/member-N   has a member's address and application, and is locked while it runs
//
// The kernel drops the locks of a process that dies. The locks also keep systemd-tmpfiles from
// removing the files. If something else removes the files, the members write them again, and a new
// worker waits until they are back. While PARENT cannot be made or trusted, new workers look in
// /dev/shm, so the members write their files there.
//
// On a full disk, a member keeps a file in its memory, and the folder gets a link to it in /proc.
// Such a link needs no block. It ends with the member, and another member then writes the file.
//
// Runs on: the main thread.
// Errors: throws std::runtime_error with a sentence for the operator.
#pragma once

#include "gossamer/options.hpp"
#include "runtime/base/unique_fd.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace gossamer::npm_child {

class worker_group {
 public:
  /// Waits until no other child is starting. `application` is pm2's name for the application, or
  /// empty. `description` is the content of `about`, or empty if the operator has configured the
  /// cluster.
  worker_group(std::filesystem::path folder, std::string application, std::string description);

  /// Sets this worker's own name and port in `options`, and adds the other workers as seeds.
  void configure(cluster_options& options, bool only_emits);
  /// Makes the node a seed for later workers, and lets the next worker start.
  void announce(const std::string& address);
  /// Writes the files again that have been removed. It logs the first failure, and does not throw.
  void repair(const logger& log);
  void withdraw();
  [[nodiscard]] bool is_first() const { return seeds_.empty(); }

 private:
  void read_members();
  void take_secret(cluster_options& options);
  unique_fd publish(const std::filesystem::path& path, std::string_view content);
  void write_files();
  [[nodiscard]] bool lacks_secret() const;
  [[nodiscard]] std::filesystem::path member_path() const;

  const std::filesystem::path first_folder_;
  std::filesystem::path folder_;
  const std::string application_;
  const std::string description_;
  std::string address_;
  std::string secret_;  // The group's own secret. Empty if the operator has configured a secret.
  bool has_failed_to_repair_ = false;
  unique_fd start_lock_;
  unique_fd port_lock_;  // It is held from the search for a free port until that port is bound.
  unique_fd folder_lock_;
  unique_fd member_lock_;
  std::map<std::string, unique_fd> files_in_memory_;  // The key is the file's name.
  std::vector<std::string> seeds_;
};

/// Returns the first port from `first` on that is free on this address.
[[nodiscard]] std::uint16_t first_free_port(const std::string& host, std::uint16_t first);

}  // namespace gossamer::npm_child
