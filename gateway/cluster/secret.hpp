// Reads the secret of a cluster so that all nodes get the same bytes, whatever UTF-8 mark or
// surrounding white space an editor has saved it with. Makes a secret if the operator gives none.
//
// Errors: a sentence for the operator, which names the file or folder.
#pragma once

#include "runtime/membership/key_ring.hpp"
#include "runtime/net/node_address.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer::detail {

inline constexpr std::size_t secret_file_bytes_max = 4096;

/// Returns the secret in the value of an option or an environment variable, which is its bytes
/// without a UTF-8 mark and white space around them. Pure.
/// Errors: it begins with a UTF-16 mark. Its bytes would give another key than the operator means.
[[nodiscard]] net::checked<std::string> secret_in_option(std::string_view value);
/// Does the same for the content of a file. An empty `path` stands for the standard input.
[[nodiscard]] net::checked<std::string> secret_in_file(std::string_view content,
                                                       const std::string& path);

/// Reads the secret from a file.
/// Errors: the file cannot be read or has a UTF-16 mark, or its secret is too short.
[[nodiscard]] net::checked<std::string> read_secret(const std::string& path);

/// Returns the path of the file `secret` in a folder that only this user can change. If the file is
/// missing, it is made with `known_secret`, or else with a random secret. It appears whole or not
/// at all, and is never replaced, so processes that call this at once agree.
/// Errors: the file cannot be written, or is not an ordinary file that only this user can use.
[[nodiscard]] net::checked<std::string> own_secret_file(const std::string& folder,
                                                        std::string_view known_secret = {});

/// The secret that one user's nodes on one machine share if they are given none.
class user_secret {
 public:
  /// Returns `/dev/shm/gossamer-UID`, or `/tmp/gossamer-UID` if /dev/shm cannot be written. No
  /// variable changes it, so that nodes from a shell, from cron and from systemd agree.
  [[nodiscard]] static std::string usual_folder();

  explicit user_secret(std::string folder = usual_folder()) : folder_(std::move(folder)) {}

  /// Makes the file's secret the primary key, unless the last call has read the same. Call it
  /// regularly: it writes a removed file again, and follows a new node that was faster at that.
  /// Errors: another user may have planted the folder or the file, or can read the file; they
  /// cannot be made; the ring is full. `keys` is then unchanged.
  [[nodiscard]] std::optional<net::setup_error> update(membership::key_ring& keys);

  [[nodiscard]] const std::string& folder() const { return folder_; }

 private:
  std::string folder_;
  std::string secret_;  // The secret that the last successful `update` has read.
};

}  // namespace gossamer::detail
