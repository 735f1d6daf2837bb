// Loads a list of revocations at the start, and saves it from a background thread when it has
// changed.
#include "actors/revocation/revocation_file.hpp"

#include "actors/revocation/revocation_driver.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/small_file.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <stdexcept>
#include <sys/file.h>
#include <system_error>
#include <utility>

namespace gossamer::detail {

revocation_file::revocation_file(std::string folder, revocation_driver& list, logger log)
    : folder_(std::move(folder)),
      path_(folder_ + "/" + list.kind.name),
      list_(list),
      log_(std::move(log)),
      stamp_(file_stamp(path_)) {
  // The parts come first. If another process removes one meanwhile, the file has its entries.
  for (const std::string& part : files_with(part_prefix_)) has_parts_ |= !load(part).empty();
  (void)load(path_);
  saved_ = list_.digests();
  thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
}

void revocation_file::save_part(std::vector<revocation::entry> entries,
                                std::function<void(error_code)> done) {
  const std::lock_guard lock(mutex_);
  part_ = std::move(entries);
  part_done_ = std::move(done);
  changed_.notify_one();
}

bool revocation_file::finish() {
  thread_ = {};
  return is_saved_at_end_;
}

std::vector<std::string> revocation_file::files_with(const std::string& prefix) const {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator file(folder_, error); file != std::default_sentinel;
       file.increment(error)) {
    std::string path = folder_ + "/" + file->path().filename().string();
    if (path.starts_with(prefix) &&
        path.find_first_not_of("0123456789", prefix.size()) == std::string::npos)
      paths.push_back(std::move(path));
  }
  if (error && error != std::errc::no_such_file_or_directory)
    throw std::invalid_argument(path_ + ": " + error.message());
  return paths;
}

std::string revocation_file::load(const std::string& path) {
  constexpr std::size_t bytes_max = std::size_t{512} << 20U;
  auto content = read_small_file(path, bytes_max);
  if (!content && content.error() == boost::system::errc::no_such_file_or_directory) return {};
  if (!content) throw std::invalid_argument(path + ": " + content.error().message());
  const auto entries = revocation::decode_file(*content);
  if (!entries)
    throw std::invalid_argument(path +
                                ": is damaged or of a later release; remove it, and the node takes "
                                "the " +
                                list_.kind.content + " from its peers");
  if (!list_.merge(*entries))
    throw std::invalid_argument(path + ": has more " + list_.kind.content +
                                " than their limit allows; raise that");
  return std::move(*content);
}

error_code revocation_file::write_part(const std::vector<revocation::entry>& entries) {
  if (std::error_code error; !std::filesystem::create_directories(folder_, error) && error)
    return error;
  const auto part = write_file(part_prefix_ + std::to_string(kernel_random().next()),
                               revocation::encode_file(entries));
  has_parts_ |= part.has_value();
  return part.error();
}

bool revocation_file::save() {
  if (!has_parts_ && list_.digests() == saved_ && file_stamp(path_) == stamp_) return true;
  std::filesystem::create_directories(folder_);
  // NFS shares the lock of a file between hosts, but not that of a folder.
  const unique_fd lock(
      ::open((path_ + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!lock) throw std::system_error(errno, std::generic_category(), folder_);
  // Do not wait for another process, because it might hang.
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return false;
  for (const std::string& draft : files_with(draft_prefix(path_))) (void)::unlink(draft.c_str());
  const auto parts = files_with(part_prefix_);
  for (const std::string& part : parts) (void)load(part);
  const std::string written_by_other = file_stamp(path_) == stamp_ ? "" : load(path_);
  const auto digests = list_.digests();
  const std::string content = revocation::encode_file(list_.entries());
  if (content != written_by_other) {
    const auto file = write_file(path_, content);
    if (!file) throw std::runtime_error(path_ + ": " + file.error().message());
  }
  for (const std::string& part : parts) (void)::unlink(part.c_str());
  has_parts_ = false;
  saved_ = digests;
  stamp_ = file_stamp(path_);
  return true;
}

bool revocation_file::try_save() try {
  if (!save()) return false;
  last_failure_.clear();
  list_.note_saved();
  return true;
} catch (const std::exception& failure) {
  if (std::exchange(last_failure_, failure.what()) != failure.what())
    log_.error("the {} are not saved: {}", list_.kind.content, failure.what());
  return false;
}

void revocation_file::work(const std::stop_token& stop) {
  constexpr seconds interval{1};
  for (time_point due = clock::now() + interval; !stop.stop_requested();) {
    std::unique_lock lock(mutex_);
    changed_.wait_until(lock, stop, due, [this] { return part_done_ != nullptr; });
    const auto entries = std::exchange(part_, {});
    const auto done = std::exchange(part_done_, nullptr);
    lock.unlock();
    // Without the file, a part would confirm its own entries, while a kill could lose all others.
    if (done && stamp_ != 0 && file_stamp(path_) == 0) try_save();
    if (done) done(write_part(entries));
    const time_point began = clock::now();
    if (began < due) continue;
    try_save();
    due = began + std::max<duration>(interval, 5 * (clock::now() - began));
  }
  is_saved_at_end_ = try_save();
  if (is_saved_at_end_) return;
  // A part needs neither the lock nor room for a second copy of the list. It must have everything
  // if the file has been damaged or removed.
  const std::size_t stamp = file_stamp(path_);
  const bool is_file_whole = stamp == stamp_ || (stamp != 0 && last_failure_.empty());
  const auto changes = list_.entries(is_file_whole ? &saved_ : nullptr);
  is_saved_at_end_ = changes.empty() || !write_part(changes);
}

}  // namespace gossamer::detail
