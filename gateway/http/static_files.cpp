#include "gateway/http/static_files.hpp"

#include "gateway/http/errc.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/percent.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/small_file.hpp"

#include <cstdint>
#include <filesystem>
#include <fmt/format.h>
#include <iterator>
#include <system_error>
#include <utility>

namespace gossamer::http {
namespace {

namespace fs = std::filesystem;

struct type_row {
  std::string_view extension, type;
};
constexpr type_row types[] = {
    {".html", "text/html; charset=utf-8"},
    {".htm", "text/html; charset=utf-8"},
    {".js", "application/javascript; charset=utf-8"},
    {".mjs", "application/javascript; charset=utf-8"},
    {".css", "text/css; charset=utf-8"},
    {".json", "application/json; charset=utf-8"},
    {".map", "application/json; charset=utf-8"},
    {".txt", "text/plain; charset=utf-8"},
    {".xml", "application/xml"},
    {".svg", "image/svg+xml"},
    {".png", "image/png"},
    {".jpg", "image/jpeg"},
    {".jpeg", "image/jpeg"},
    {".gif", "image/gif"},
    {".webp", "image/webp"},
    {".ico", "image/x-icon"},
    {".woff", "font/woff"},
    {".woff2", "font/woff2"},
    {".wasm", "application/wasm"},
    {".webmanifest", "application/manifest+json"},
    {".mp4", "video/mp4"},
    {".webm", "video/webm"},
    {".mp3", "audio/mpeg"},
    {".wav", "audio/wav"},
    {".ogg", "audio/ogg"},
    {".pdf", "application/pdf"},
    {".csv", "text/csv; charset=utf-8"},
    {".vtt", "text/vtt; charset=utf-8"},
    {".ttf", "font/ttf"},
    {".otf", "font/otf"},
    {".avif", "image/avif"},
    {".zip", "application/zip"},
    {".mov", "video/quicktime"},
    {".m4a", "audio/mp4"},
    {".m3u8", "application/vnd.apple.mpegurl"},
};

constexpr std::size_t compress_from = 1024;  // bytes
constexpr int compress_level = 9;

/// A range of a file, which is copied only as the client takes it.
class stored_range final : public body_source {
 public:
  stored_range(shared_frame whole, byte_range range) : whole_(std::move(whole)), range_(range) {}
  [[nodiscard]] std::size_t size_bytes() const override { return range_.count; }
  void read(std::size_t offset, std::size_t count,
            std::function<void(std::optional<std::string>)> done) const override {
    done(std::string(whole_.payload().substr(range_.offset + offset, count)));
  }

 private:
  shared_frame whole_;
  byte_range range_;
};

// FNV-1a, 64 bits. It tells versions of a file apart, and need not resist attacks.
std::string tag_of(std::string_view content) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const char c : content) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  return fmt::format("{:x}-{:016x}", content.size(), hash);
}

result<std::string> read_file(const fs::path& path, std::uintmax_t size) {
  if (size > static_files::file_bytes_max) return errc::too_large;
  auto content = read_small_file(path.string(), static_files::file_bytes_max);
  if (!content) return errc::unreadable_file;
  return content;
}

/// True if following this link to a folder would never end.
bool is_cycle(const fs::path& directory, const fs::path& relative) {
  std::error_code ignored;
  for (fs::path above = relative; !above.empty();) {
    above = above.parent_path();
    if (fs::equivalent(directory / above, directory / relative, ignored)) return true;
  }
  return false;
}

/// Leads from the path `base` to the path `target` (RFC 3986, 4.2). It begins with a dot, so that
/// no name is taken for a scheme.
std::string relative_reference(std::string_view base, std::string_view target) {
  // Clients disagree about the depth of a path with empty segments or dot segments.
  for (const std::string_view segment : {"//", "/./", "/../"}) {
    if (base.find(segment) != std::string_view::npos) return std::string(target);
  }
  const std::string_view common(base.begin(), std::ranges::mismatch(base, target).in1);
  const std::size_t folder_bytes = common.rfind('/') + 1;
  std::string reference;
  for (const char c : base.substr(folder_bytes)) {
    if (c == '/') reference += "../";
  }
  if (reference.empty()) reference = "./";
  return reference.append(target.substr(folder_bytes));
}

}  // namespace

std::string_view content_type_of(std::string_view file_name) {
  const auto dot = file_name.rfind('.');
  const auto extension = dot == std::string_view::npos ? std::string_view{} : file_name.substr(dot);
  for (const auto& row : types) {
    if (equal_ignoring_case(row.extension, extension)) return row.type;
  }
  return "application/octet-stream";
}

bool is_hidden_name(std::string_view name) {
  return name.starts_with('.') && name != ".well-known";
}

std::optional<std::string> link_target_within(const std::string& directory,
                                              const std::string& name) {
  std::error_code failed;
  const fs::path root = fs::canonical(directory, failed);
  if (failed) return std::nullopt;
  const fs::path target = fs::canonical(root / name, failed).lexically_relative(root);
  const auto is_refused = [](const std::string& part) {
    return part == ".." || (part != "." && is_hidden_name(part) && !part.starts_with(".."));
  };
  if (failed || std::any_of(target.begin(), target.end(), is_refused)) return std::nullopt;
  return target.string();
}

response path_redirect(unsigned status, std::string_view path, const request& wanted) {
  if (path.starts_with("//")) return plain_response(404);  // it would name another host
  std::string location = relative_reference(wanted.path(), path);
  if (!wanted.query().empty()) location.append("?").append(wanted.query());
  response redirect = plain_response(status);
  redirect.headers.add("Location", url_encoded(location));
  return redirect;
}

response folder_redirect(const request& wanted) {
  return path_redirect(301, std::string(wanted.path()) + '/', wanted);
}

std::size_t static_files::stored_file::bytes() const {
  std::size_t sum = 0;
  for (const auto& form : forms) sum += form.size_bytes();
  return sum;
}

result<void> static_files::add(static_file file) {
  if (file.content.size() > file_bytes_max) return errc::too_large;
  stored_file made;
  made.content_type =
      file.content_type.empty() ? std::string(content_type_of(file.path)) : file.content_type;
  made.etag = '"' + (file.etag.empty() ? tag_of(file.content) : file.etag) + '"';
  made.forms[0] = shared_frame::make(frame_kind::raw, {file.content});
  if (file.content.size() >= compress_from && is_compressible(made.content_type)) {
    for (const coding each : {coding::gzip, coding::deflate, coding::br}) {
      const auto small = compressed(each, file.content, compress_level);
      if (!small || small->size() >= file.content.size()) continue;
      made.forms[static_cast<std::size_t>(each)] = shared_frame::make(frame_kind::raw, {*small});
      made.available |= set_of(each);
    }
  }
  const auto old = files_.find(file.path);
  const std::size_t freed = old == files_.end() ? 0 : old->second->bytes();
  const std::size_t total = total_bytes_ - freed + made.bytes();
  if (total > total_bytes_max || (old == files_.end() && files_.size() >= files_max)) {
    return errc::too_large;
  }
  total_bytes_ = total;
  files_.insert_or_assign(std::move(file.path),
                          std::make_shared<const stored_file>(std::move(made)));
  return {};
}

result<std::size_t> static_files::add_directory(const std::string& directory,
                                                std::string_view prefix) {
  std::error_code ec;
  fs::recursive_directory_iterator entry(directory,
                                         fs::directory_options::skip_permission_denied |
                                             fs::directory_options::follow_directory_symlink,
                                         ec);
  if (ec) return errc::not_a_directory;
  std::size_t added = 0;
  // An error ends the iteration, so the loop sees it only after its last turn.
  for (; entry != fs::recursive_directory_iterator(); entry.increment(ec)) {
    const fs::path relative = entry->path().lexically_relative(directory);
    std::error_code gone;  // a file that has been deleted meanwhile
    if (is_hidden_name(relative.filename().string()) ||
        (entry->is_symlink(gone) &&
         (!link_target_within(directory, relative) || is_cycle(directory, relative)))) {
      entry.disable_recursion_pending();
      continue;
    }
    if (!entry->is_regular_file(gone)) continue;
    auto content = read_file(entry->path(), entry->file_size(gone));
    if (!content) return content.error();
    const std::string path = std::string(prefix) + relative.generic_string();
    if (relative.filename() == "index.html") {
      const auto folder = path.substr(0, path.size() - relative.filename().string().size());
      if (const auto ok = add({folder, *content, "text/html; charset=utf-8", {}}); !ok)
        return ok.error();
    }
    if (const auto ok = add({path, std::move(*content), {}, {}}); !ok) return ok.error();
    ++added;
  }
  if (ec) return errc::unreadable_file;
  return added;
}

const static_files::stored_file* static_files::find(std::string_view sent) const {
  const auto path = percent_decoded(sent);
  if (!path) return nullptr;
  const auto found = files_.find(*path);
  return found == files_.end() ? nullptr : found->second.get();
}

response static_files::answer(const request& wanted, std::string_view path) const {
  const stored_file* file = find(path);
  if (file == nullptr) return has(path) ? folder_redirect(wanted) : plain_response(404);
  if (wanted.method != method::get && wanted.method != method::head) {
    response refused = plain_response(405);
    refused.headers.add("Allow", "GET, HEAD");
    return refused;
  }
  response out;
  out.headers.add("Cache-Control", default_cache_control);
  if (file->available != set_of(coding::identity)) out.headers.vary("Accept-Encoding");
  // Ranges count the bytes of the file itself, unless If-Range names another coding or version.
  const bool wants_range =
      wanted.header("Range") && wanted.header("If-Range").value_or(file->etag) == file->etag;
  const coding chosen =
      wants_range ? coding::identity
                  : choose_coding(wanted.headers.joined("Accept-Encoding"), file->available);
  const shared_frame& form = file->forms[static_cast<std::size_t>(chosen)];
  // A strong tag stands for the bytes of one coding (RFC 9110, 8.8.3.3).
  std::string etag = file->etag;
  if (chosen != coding::identity) etag.insert(etag.size() - 1, fmt::format("-{}", text(chosen)));
  const auto range = apply_conditions(wanted, {form.payload().size(), etag}, out);
  if (!range) return out;
  out.headers.add("Content-Type", file->content_type);
  if (chosen != coding::identity) {
    out.headers.add("Content-Encoding", text(chosen));
    out.headers.remove("Accept-Ranges");
  }
  if (out.status == 206) {
    out.source = std::make_shared<stored_range>(form, *range);
  } else {
    out.shared = form;
  }
  return out;
}

void static_files::on_body(std::shared_ptr<exchange> incoming) {
  const request& wanted = incoming->req();
  const auto decided = cors_ ? cors_->decide(wanted.method, wanted.headers) : cors_decision();
  if (decided.preflight) return incoming->respond(cors_->preflight_response(decided));
  response made = answer(wanted);
  apply(decided.headers, made.headers);
  incoming->respond(std::move(made));
}

}  // namespace gossamer::http
