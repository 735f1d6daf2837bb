#include "gateway/cluster/secret.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/links/crypto/link_keys.hpp"

#include <fmt/format.h>

namespace gossamer::detail {
namespace {

secret_text secret_in(std::string_view saved, std::string_view as_in_old_releases) {
  secret_text secret{std::string(stripped(plain_text(saved))), std::string(as_in_old_releases)};
  // A secret that is long enough only with its blanks keeps them.
  if (secret.value.size() < links::secret_bytes_min) secret.value = as_in_old_releases;
  return secret;
}

}  // namespace

secret_text secret_in_option(std::string_view text) {
  return secret_in(text, text);
}

secret_text secret_in_file(std::string_view content) {
  return secret_in(content, content.substr(0, content.find_last_not_of(" \t\r\n") + 1));
}

net::checked<secret_text> read_secret(const std::string& path) {
  const auto text = read_small_file(path, secret_file_bytes_max);
  if (!text) {
    return net::setup_error{fmt::format("{}: {}", path, text.error().message()), text.error()};
  }
  auto secret = secret_in_file(*text);
  if (secret.value.size() >= links::secret_bytes_min) return secret;
  return net::setup_error{fmt::format("{}: must have a secret of at least {} bytes, but has {}",
                                      path, links::secret_bytes_min, secret.value.size())};
}

}  // namespace gossamer::detail
