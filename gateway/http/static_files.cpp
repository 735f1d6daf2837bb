// Loads files into memory with their compressed forms, and answers requests for them. The file
// servers that read from disk share its media types, redirects and rules for links.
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

constexpr std::size_t compress_from = 1024;  // Files with fewer bytes are not compressed.
constexpr int compress_level = 9;

/// A range of a file, which is copied only as the client takes it.
class stored_range final : public body_source {
 public:
  stored_range(shared_frame content, byte_range range)
      : content_(std::move(content)), range_(range) {}
  [[nodiscard]] std::size_t size_bytes() const override { return range_.count; }
  void read(std::size_t offset, std::size_t count,
            std::function<void(std::optional<std::string>)> done) const override {
    done(std::string(content_.payload().substr(range_.offset + offset, count)));
  }

 private:
  shared_frame content_;
  byte_range range_;
};

// Makes an entity tag with the 64-bit hash FNV-1a. The tag tells versions of a file apart, and need
// not resist attacks.
std::string tag_of(std::string_view content) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const char byte : content)
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3ULL;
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
  for (fs::path ancestor = relative; !ancestor.empty();) {
    ancestor = ancestor.parent_path();
    if (fs::equivalent(directory / ancestor, directory / relative, ignored)) return true;
  }
  return false;
}

/// Returns a relative reference that leads from the path `base` to the path `target` (RFC 3986,
/// 4.2). The reference begins with a dot, so that no name is taken for a scheme.
std::string relative_reference(std::string_view base, std::string_view target) {
  // Clients disagree about the depth of a path with empty segments or dot segments.
  for (const std::string_view segment : {"//", "/./", "/../"}) {
    if (base.contains(segment)) return std::string(target);
  }
  const std::string_view common(base.begin(), std::ranges::mismatch(base, target).in1);
  const std::size_t folder_bytes = common.rfind('/') + 1;
  std::string reference;
  for (const char character : base.substr(folder_bytes)) {
    if (character == '/') reference += "../";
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
  std::error_code error;
  const fs::path root = fs::canonical(directory, error);
  if (error) return std::nullopt;
  const fs::path target = fs::canonical(root / name, error).lexically_relative(root);
  const auto is_refused = [](const std::string& part) {
    return part == ".." || (part != "." && is_hidden_name(part) && !part.starts_with(".."));
  };
  if (error || std::any_of(target.begin(), target.end(), is_refused)) return std::nullopt;
  return target.string();
}

response path_redirect(unsigned status, std::string_view path, const request& incoming) {
  // A location that begins with two slashes would name another host.
  if (path.starts_with("//")) return plain_response(404);
  std::string location = relative_reference(incoming.path(), path);
  if (!incoming.query().empty()) location.append("?").append(incoming.query());
  response redirect = plain_response(status);
  redirect.headers.add("Location", url_encoded(location));
  return redirect;
}

response folder_redirect(const request& incoming) {
  return path_redirect(301, std::string(incoming.path()) + '/', incoming);
}

std::size_t static_files::stored_file::bytes() const {
  std::size_t sum = 0;
  for (const auto& form : forms) sum += form.size_bytes();
  return sum;
}

result<void> static_files::add(static_file file) {
  if (file.content.size() > file_bytes_max) return errc::too_large;
  stored_file new_file;
  new_file.content_type =
      file.content_type.empty() ? std::string(content_type_of(file.path)) : file.content_type;
  new_file.etag = '"' + (file.etag.empty() ? tag_of(file.content) : file.etag) + '"';
  new_file.forms[static_cast<std::size_t>(coding::identity)] =
      shared_frame::make(frame_kind::raw, {file.content});
  if (file.content.size() >= compress_from && is_compressible(new_file.content_type)) {
    for (const coding encoding : {coding::gzip, coding::deflate, coding::br}) {
      const auto compressed_form = compressed(encoding, file.content, compress_level);
      if (!compressed_form || compressed_form->size() >= file.content.size()) continue;
      new_file.forms[static_cast<std::size_t>(encoding)] =
          shared_frame::make(frame_kind::raw, {*compressed_form});
      new_file.available |= set_of(encoding);
    }
  }
  const auto old_entry = files_.find(file.path);
  const std::size_t freed_bytes = old_entry == files_.end() ? 0 : old_entry->second->bytes();
  const std::size_t total = total_bytes_ - freed_bytes + new_file.bytes();
  if (total > total_bytes_max || (old_entry == files_.end() && files_.size() >= files_max)) {
    return errc::too_large;
  }
  total_bytes_ = total;
  files_.insert_or_assign(std::move(file.path),
                          std::make_shared<const stored_file>(std::move(new_file)));
  return {};
}

result<std::size_t> static_files::add_directory(const std::string& directory,
                                                std::string_view prefix) {
  std::error_code error;
  fs::recursive_directory_iterator entry(directory,
                                         fs::directory_options::skip_permission_denied |
                                             fs::directory_options::follow_directory_symlink,
                                         error);
  if (error) return errc::not_a_directory;
  std::size_t added_count = 0;
  // An error ends the iteration, so `error` is checked after the loop.
  for (; entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    const fs::path relative = entry->path().lexically_relative(directory);
    std::error_code entry_error;  // The file may have been deleted meanwhile.
    if (is_hidden_name(relative.filename().string()) ||
        (entry->is_symlink(entry_error) &&
         (!link_target_within(directory, relative) || is_cycle(directory, relative)))) {
      entry.disable_recursion_pending();
      continue;
    }
    if (!entry->is_regular_file(entry_error)) continue;
    auto content = read_file(entry->path(), entry->file_size(entry_error));
    if (!content) return content.error();
    const std::string path = std::string(prefix) + relative.generic_string();
    if (relative.filename() == "index.html") {
      const auto folder = path.substr(0, path.size() - relative.filename().string().size());
      if (const auto outcome = add({folder, *content, "text/html; charset=utf-8", {}}); !outcome)
        return outcome.error();
    }
    if (const auto outcome = add({path, std::move(*content), {}, {}}); !outcome)
      return outcome.error();
    ++added_count;
  }
  if (error) return errc::unreadable_file;
  return added_count;
}

const static_files::stored_file* static_files::find(std::string_view raw_path) const {
  const auto path = percent_decoded(raw_path);
  if (!path) return nullptr;
  const auto entry = files_.find(*path);
  return entry == files_.end() ? nullptr : entry->second.get();
}

response static_files::answer(const request& incoming, std::string_view path) const {
  const stored_file* file = find(path);
  if (file == nullptr) return has(path) ? folder_redirect(incoming) : plain_response(404);
  if (incoming.method != method::get && incoming.method != method::head) {
    response not_allowed = plain_response(405);
    not_allowed.headers.add("Allow", "GET, HEAD");
    return not_allowed;
  }
  response output;
  output.headers.add("Cache-Control", default_cache_control);
  if (file->available != set_of(coding::identity)) output.headers.vary("Accept-Encoding");
  // A range is served from the uncompressed file. If If-Range names another coding or version, the
  // client gets the whole file, which may be compressed.
  const bool wants_range =
      incoming.header("Range") && incoming.header("If-Range").value_or(file->etag) == file->etag;
  const coding encoding =
      wants_range ? coding::identity
                  : choose_coding(incoming.headers.joined("Accept-Encoding"), file->available);
  const shared_frame& form = file->forms[static_cast<std::size_t>(encoding)];
  // A strong tag stands for the bytes of one coding (RFC 9110, 8.8.3.3).
  std::string etag = file->etag;
  if (encoding != coding::identity)
    etag.insert(etag.size() - 1, fmt::format("-{}", text(encoding)));
  const auto range = apply_conditions(incoming, {form.payload().size(), etag}, output);
  if (!range) return output;
  output.headers.add("Content-Type", file->content_type);
  if (encoding != coding::identity) {
    output.headers.add("Content-Encoding", text(encoding));
    output.headers.remove("Accept-Ranges");
  }
  if (output.status == 206) {
    output.source = std::make_shared<stored_range>(form, *range);
  } else {
    output.shared = form;
  }
  return output;
}

void static_files::on_body(std::shared_ptr<exchange> incoming) {
  const request& head = incoming->req();
  const auto decision = cors_ ? cors_->decide(head.method, head.headers) : cors_decision();
  if (decision.preflight) return incoming->respond(cors_->preflight_response(decision));
  response content = answer(head);
  apply(decision.headers, content.headers);
  incoming->respond(std::move(content));
}

}  // namespace gossamer::http
