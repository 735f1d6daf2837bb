// Reads and replaces small files.
//
// Errors: those of the system, as error_code.
#pragma once

#include "gossamer/result.hpp"

#include <cstddef>
#include <limits>
#include <optional>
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
/// Returns the file's name and the error of `plain_text` if the file is in UTF-16. It is for files
/// whose reader tolerates or cannot explain that, so it ignores all other faults.
[[nodiscard]] std::optional<std::string> utf16_fault_of(const std::string& path);

/// Replaces the content of a file, or makes the file. After a crash the file has either the old
/// content or the new one. Returns when the content is on disk, which may take seconds.
/// `path` must name the folder too. `path` with `.new` is used in the meantime, so only one thread
/// may replace a file at a time.
[[nodiscard]] result<void> replace_file(const std::string& path, std::string_view content);

/// Returns a number that changes when the file is changed, replaced, made or removed. Does not open
/// the file.
[[nodiscard]] std::size_t file_stamp(const std::string& path);

}  // namespace gossamer
