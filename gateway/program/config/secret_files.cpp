#include "gateway/program/config/secret_files.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"

#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::config {
namespace {

std::string secret_line_in(std::string_view option, const std::string& file) try {
  std::string line(stripped(read_text_file(file)));
  if (line.size() < 8 || line.contains('\n'))
    throw std::runtime_error("must have one line of at least 8 bytes");
  return line;
} catch (const std::runtime_error& error) {
  throw std::invalid_argument(fmt::format("{} {}: {}", option, file, error.what()));
}

}  // namespace

std::string admin_password_of(const settings& config) {
  return config.admin_ui_password_file.empty()
             ? config.admin_ui.password
             : secret_line_in("admin_ui_password_file", config.admin_ui_password_file);
}

std::string store_url_of(const settings& config) {
  return config.store_file.empty() ? config.store : secret_line_in("store_file", config.store_file);
}

}  // namespace gossamer::config
