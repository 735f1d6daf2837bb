// Loads a list of revocations at the start, and saves it from a background thread when it has
// changed.
#include "actors/revocation/revocation_file.hpp"

#include "runtime/base/small_file.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cerrno>
#include <condition_variable>
#include <fcntl.h>
#include <filesystem>
#include <mutex>
#include <stdexcept>
#include <sys/file.h>
#include <system_error>
#include <utility>

namespace gossamer::detail {

revocation_file::revocation_file(std::string folder, std::shared_ptr<revocation_driver> list,
                                 logger log)
    : folder_(std::move(folder)),
      path_(folder_ + "/" + list->kind.name),
      list_(std::move(list)),
      log_(std::move(log)),
      stamp_(file_stamp(path_)) {
  (void)load();
  saved_ = list_->digests();
  thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
}

std::string revocation_file::load() {
  constexpr std::size_t bytes_max = std::size_t{512} << 20U;
  auto content = read_small_file(path_, bytes_max);
  if (!content && content.error() == boost::system::errc::no_such_file_or_directory) return {};
  if (!content) throw std::invalid_argument(path_ + ": " + content.error().message());
  const auto entries = revocation::decode_file(*content);
  if (!entries)
    throw std::invalid_argument(path_ +
                                ": is damaged or of a later release; remove it, and the node takes "
                                "the " +
                                list_->kind.content + " from its peers");
  if (!list_->merge(*entries))
    throw std::invalid_argument(path_ + ": has more " + list_->kind.content +
                                " than their limit allows; raise that");
  return std::move(*content);
}

void revocation_file::save() {
  if (list_->digests() == saved_ && file_stamp(path_) == stamp_) return;
  std::filesystem::create_directories(folder_);
  // NFS shares the lock of a file between hosts, but not that of a folder.
  const unique_fd lock(
      ::open((path_ + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!lock) throw std::system_error(errno, std::generic_category(), folder_);
  // If another process has the lock, it is saving the same list. Do not wait, because it might
  // hang.
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return;
  const std::string written_by_other = file_stamp(path_) == stamp_ ? "" : load();
  const auto digests = list_->digests();
  const std::string content = revocation::encode_file(list_->entries());
  if (content != written_by_other) {
    const auto replaced = replace_file(path_, content);
    if (!replaced) throw std::runtime_error(path_ + ": " + replaced.error().message());
  }
  saved_ = digests;
  stamp_ = file_stamp(path_);
}

void revocation_file::work(const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any never_notified;
  std::string last_failure;
  for (bool is_last = false; !is_last;) {
    is_last =
        never_notified.wait_for(lock, stop, seconds(1), [&stop] { return stop.stop_requested(); });
    try {
      save();
      last_failure.clear();
    } catch (const std::exception& failure) {
      if (std::exchange(last_failure, failure.what()) != failure.what())
        log_.error("the {} are not saved: {}", list_->kind.content, failure.what());
    }
  }
}

}  // namespace gossamer::detail
