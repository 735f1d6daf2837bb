// Saves a list of revocations, so that it survives the stop of all nodes. The file is in
// `cluster_options::state_dir`, and is named after the list.
//
// During a rolling restart, a node shares that folder with its replacement. So it takes a lock
// file, and merges what the other process has written.
//
// Runs on: a thread of its own, which saves changes every second and at the end. Failures are
// logged.
#pragma once

#include "actors/revocation/revocation_driver.hpp"
#include "gossamer/log.hpp"

#include <cstddef>
#include <memory>
#include <string>
#include <thread>

namespace gossamer::detail {

class revocation_file {
 public:
  /// Loads the file, if there is one. Errors: throws std::invalid_argument if it cannot be read.
  revocation_file(std::string folder, std::shared_ptr<revocation_driver> list, logger log);

 private:
  /// Merges the file into the list, and returns its content. Errors: as the constructor.
  std::string load();
  void save();
  void work(const std::stop_token& stop);

  const std::string folder_;
  const std::string path_;
  const std::shared_ptr<revocation_driver> list_;
  const logger log_;
  /// The `file_stamp` after the last load or save; it reveals other writers.
  std::size_t stamp_ = 0;
  revocation::entry_table::digest_list saved_{};  // The list's digests at the last load or save.
  std::jthread thread_;
};

}  // namespace gossamer::detail
