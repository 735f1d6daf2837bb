#include "runtime/node/host_file.hpp"

#include "runtime/base/small_file.hpp"

#include <filesystem>
#include <utility>

namespace gossamer::node {

std::optional<quorum::saved_votes> host_file::load() const {
  const auto content = read_small_file(path_, text_file_bytes_max);
  if (!content && content.error() == boost::system::errc::no_such_file_or_directory)
    return std::nullopt;
  auto saved = content ? quorum::saved_votes::parse(*content) : std::nullopt;
  if (!saved) {
    home_.log().warn("hosts not read file={} reason={}", path_,
                     content ? "it is damaged" : content.error().message());
  }
  return saved;
}

void host_file::save(const quorum::saved_votes& content) {
  if (writing_.valid()) writing_.wait();
  writing_ = std::async(std::launch::async, [this, text = content.text()] {
    std::error_code ignored;  // The write then fails too.
    std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), ignored);
    const auto outcome = write_file(path_, text);
    if (!outcome) std::filesystem::remove(path_, ignored);
    if (!std::exchange(is_failing_, !outcome) && !outcome)
      home_.log().warn("hosts not written file={} reason={}", path_, outcome.error().message());
    (void)home_.post([handler = std::weak_ptr(on_saved_)] {
      if (const auto on_saved = handler.lock()) (*on_saved)();
    });
  });
}

}  // namespace gossamer::node
