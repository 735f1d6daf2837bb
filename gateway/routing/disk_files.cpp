// Opens and reads the files that HTTP serves, on a pool of threads, so that a slow disk blocks no
// lane.
#include "gateway/routing/disk_files.hpp"

#include "actors/handlers/blocking_pool.hpp"
#include "gateway/http/descriptor_share.hpp"
#include "gateway/http/static_files.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace gossamer::http::routing {
namespace {

// Without O_NONBLOCK, opening a named pipe would block the thread.
constexpr int read_flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY;

// Queues `work` for the pool. Returns false if the pool refuses it.
bool on_file_thread(std::function<void()> work) {
  // The pool is never destroyed, because a server may outlive the program's other static objects.
  static auto* const threads = new detail::blocking_pool(4);
  return !threads->run(std::move(work));
}

result<unique_fd> open_at(int folder, const std::string& name, int flags) {
  const int fd = ::openat(folder, name.c_str(), flags);
  if (fd < 0) return last_error();
  return unique_fd(fd);
}

/// Opens `path` without following any link below `directory`, so that nobody can exchange a link
/// after it was checked.
result<unique_fd> open_below(const std::string& directory, std::string_view path) {
  constexpr int folder_flags = O_PATH | O_DIRECTORY | O_CLOEXEC;
  auto fd = open_at(AT_FDCWD, directory, folder_flags);
  while (fd && path.size() > 1) {
    const std::string name(take_segment(path));
    fd = open_at(fd->get(), name, O_NOFOLLOW | (path.empty() ? read_flags : folder_flags));
  }
  return fd;
}

// Opens a file. `..` counts as missing. Below a directory, so do hidden names and links that leave
// it.
result<unique_fd> open_place(const file_place& place) {
  const error_code not_found(ENOENT, boost::system::system_category());
  const std::string path = "/" + place.name;
  if (path.contains('\0') || (path + "/").contains("/../")) return not_found;
  if (!place.directory) return open_at(AT_FDCWD, place.name, read_flags);
  for (std::string_view rest = path; rest.size() > 1;) {
    if (is_hidden_name(take_segment(rest))) return not_found;
  }
  auto fd = open_below(*place.directory, path);
  if (fd || (fd.error().value() != ELOOP && fd.error().value() != ENOTDIR)) return fd;
  const auto target = link_target_within(*place.directory, "." + path);
  return target ? open_below(*place.directory, "/" + *target) : not_found;
}

// Opens a file or a folder's index page, and reads its metadata. It blocks, so it runs in the pool.
opened_file opened_now(const file_place& place) {
  opened_file file;
  struct stat file_status{};
  auto fd = open_place(place);
  file.is_index = place.takes_index && fd && ::fstat(fd->get(), &file_status) == 0 &&
                  S_ISDIR(file_status.st_mode);
  if (file.is_index) {
    file_place index = place;
    index.name += place.name.empty() || place.name.ends_with('/') ? "index.html" : "/index.html";
    fd = open_place(index);
  }
  if (fd && ::fstat(fd->get(), &file_status) != 0) fd = last_error();
  // A download keeps its file open, so it must not take a descriptor that the node needs itself.
  if (fd && std::cmp_greater_equal(fd->get(), requests_within(files_max())))
    fd = error_code(EMFILE, boost::system::system_category());
  if (!fd) {
    const int error_number = fd.error().value();
    if (error_number == EMFILE || error_number == ENFILE)
      file.failure = error(503);
    else if (error_number != ENOENT && error_number != ENOTDIR && error_number != ELOOP &&
             error_number != ENAMETOOLONG && error_number != ENXIO)
      file.failure = error_number == EACCES ? error(403) : error(fd.error());
    return file;
  }
  if (!S_ISREG(file_status.st_mode)) return file;
  file.fd = std::make_shared<unique_fd>(std::move(*fd));
  file.content_type = content_type_of(file.is_index ? ".html" : place.name);
  file.size_bytes = static_cast<std::size_t>(file_status.st_size);
  // Last-Modified must not be later than the time of the answer (RFC 9110, 8.8.2.1).
  file.modified =
      std::min<std::int64_t>(file_status.st_mtim.tv_sec, static_cast<std::int64_t>(wall_seconds()));
  file.etag = fmt::format("\"{:x}-{:x}.{:x}\"", file_status.st_size, file_status.st_mtim.tv_sec,
                          file_status.st_mtim.tv_nsec);
  return file;
}

class disk_range final : public body_source {
 public:
  disk_range(std::shared_ptr<const unique_fd> file, byte_range range)
      : file_(std::move(file)), range_(range) {}
  [[nodiscard]] std::size_t size_bytes() const override { return range_.count; }
  void read(std::size_t offset, std::size_t count,
            std::function<void(std::optional<std::string>)> done) const override {
    const bool is_queued =
        on_file_thread([file = file_, first = range_.offset + offset, count, done] {
          std::string piece(count, '\0');
          for (std::size_t size = 0; size < count;) {
            const auto read_bytes =
                ::pread(file->get(), &piece[size], count - size, static_cast<off_t>(first + size));
            if (read_bytes < 0 && errno == EINTR) continue;
            if (read_bytes <= 0) return done(std::nullopt);
            size += static_cast<std::size_t>(read_bytes);
          }
          done(std::move(piece));
        });
    if (!is_queued) done(std::nullopt);
  }

 private:
  std::shared_ptr<const unique_fd> file_;
  byte_range range_;
};

}  // namespace

void open_file(lane& home, file_place place, std::function<void(const opened_file&)> done) {
  auto finish = [lane = home.shared_from_this(), done = std::move(done)](opened_file file) mutable {
    (void)lane->post([done = std::move(done), file = std::move(file)] { done(file); });
  };
  if (!on_file_thread([place = std::move(place), finish]() mutable { finish(opened_now(place)); }))
    finish({nullptr, error(503, "too many requests wait for the disk")});
}

response file_answer(const routed_state& state, const opened_file& file, response answer) {
  const auto set_default = [&](std::string_view name, std::string_view value) {
    if (!answer.headers.has(name) && !state.earlier_field(name)) answer.headers.add(name, value);
  };
  const request& incoming = state.dispatcher->head();
  std::optional range = byte_range{0, file.size_bytes};
  if (answer.status == 200 && (incoming.method == method::get || incoming.method == method::head))
    range = apply_conditions(incoming, {file.size_bytes, file.etag, file.modified}, answer);
  set_default("Cache-Control", default_cache_control);
  if (!range) return answer;
  set_default("Content-Type", file.content_type);
  answer.source = std::make_shared<disk_range>(file.fd, *range);
  return answer;
}

}  // namespace gossamer::http::routing
