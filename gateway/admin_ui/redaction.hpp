// Hides secrets in the handshakes, socket data and events that the Admin UI shows. A token can be
// any text under any name, so a text is hidden unless its field is on a list of shown fields.
//
// Pure. Limits: a result has at most `values_max` values, and no text over `text_bytes_max`.
#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::admin_ui {

/// Returns a short hash that stands for the secret without revealing it. It never varies.
[[nodiscard]] std::string alias_of(std::string_view secret);
/// Returns an id or a name as an admin may see it. A name that may contain a JWT becomes its alias.
/// With `has_secret_ids`, so does a name that may contain a socket's id.
[[nodiscard]] std::string shown_name(std::string_view name, bool has_secret_ids);

class redaction {
 public:
  static constexpr std::size_t values_max = 40;
  static constexpr std::size_t text_bytes_max = 160;
  /// If an event's arguments exceed this limit, only their size is shown.
  static constexpr std::size_t parsed_bytes_max = 4096;

  /// Errors: throws std::invalid_argument for a field whose name says that it is secret.
  redaction(const std::vector<std::string>& shown_fields, bool has_secret_ids);

  [[nodiscard]] bool has_secret_ids() const { return has_secret_ids_; }
  /// Returns a redacted copy of the object.
  [[nodiscard]] boost::json::value of(const boost::json::object& members) const;
  /// Returns the redacted `[name, arguments...]`. `arguments` is a JSON array without its brackets.
  [[nodiscard]] boost::json::value of_event(std::string_view name,
                                            std::string_view arguments) const;

 private:
  [[nodiscard]] boost::json::value redacted(const boost::json::value& input, std::string_view field,
                                            std::size_t& values_left) const;
  [[nodiscard]] boost::json::object redacted(const boost::json::object& members,
                                             std::size_t& values_left) const;
  [[nodiscard]] std::string shortened(std::string_view text) const;

  std::set<std::string, std::less<>> shown_fields_;
  bool has_secret_ids_;
};

}  // namespace gossamer::admin_ui
