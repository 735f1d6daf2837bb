// Reads and writes whole files.
//
// Errors: those of the system, as error_code.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <expected>
#include <limits>
#include <string>
#include <string_view>

namespace gossamer {

/// Reads a whole file of at most `bytes_max`. Never waits for the writer of a pipe.
/// Errors: also `file_too_large`, and `invalid_argument` if the path is not an ordinary file.
[[nodiscard]] result<std::string> read_small_file(const std::string& path, std::size_t bytes_max);

/// Like `read_small_file`, but also reads a pipe, such as a shell's `<(...)`, and waits for its
/// writer. Errors: also `file_too_large`, and `is_a_directory`.
[[nodiscard]] result<std::string> read_whole_file(
    const std::string& path, std::size_t bytes_max = std::numeric_limits<std::size_t>::max());

inline constexpr std::size_t text_file_bytes_max = std::size_t{1} << 20U;
/// Reads a file or a pipe, and returns its `plain_text`.
/// Errors: throws std::runtime_error with the reason.
[[nodiscard]] std::string read_text_file(const std::string& path);

struct text_fault {
  std::string text;  // It names the file and the reason.
  bool is_utf16 = false;
};
/// Returns the `plain_text` of an ordinary file. Never waits for the writer of a pipe.
[[nodiscard]] std::expected<std::string, text_fault> read_plain_file(const std::string& path);

struct file_rules {
  bool is_private = false;      // Only this user may read the file.
  bool keeps_existing = false;  // A file that is there stays, and the error is `file_exists`.
  bool is_locked = false;       // The file has an exclusive `flock` before it gets its name.
};

/// Writes a file whole or not at all, also if the disk is full, the host crashes, or other
/// processes write it too. Returns the open file when it is on disk, which may take seconds. The
/// folder must exist. Only a crash leaves a draft there, whose name begins with `draft_prefix`.
[[nodiscard]] result<unique_fd> write_file(const std::string& path, std::string_view content,
                                           file_rules rules = {});
/// Returns the beginning of the paths under which `write_file` prepares the file `path`.
[[nodiscard]] std::string draft_prefix(const std::string& path);

/// Returns a number that changes when the file is changed, replaced, made or removed. Does not open
/// the file.
[[nodiscard]] std::size_t file_stamp(const std::string& path);

}  // namespace gossamer
