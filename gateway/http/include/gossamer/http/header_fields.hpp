// Header fields of a request or an answer, in order, stored as one text.
//
//     Host: example.org\r\nAccept: */*\r\n
//
// Pure. All fields share one allocation, and each look-up scans them.
#pragma once

#include "gossamer/ascii.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

/// Calls `visit(item)` for each trimmed, non-empty item of a comma-separated list.
template <class Visit>
void each_list_item(std::string_view list, Visit&& visit) {
  while (!list.empty()) {
    const auto comma = list.find(',');
    const auto item = trimmed(list.substr(0, comma));
    if (!item.empty()) visit(item);
    if (comma == std::string_view::npos) return;
    list.remove_prefix(comma + 1);
  }
}

/// Adds the value of a repeated field to its earlier `values`, as Node does: cookies are joined
/// with "; ", and most other fields with ", ". If the field must be single, such as User-Agent,
/// Authorization, Referer or Content-Type, only its first value counts.
void add_repeated(std::string& values, std::string_view name, std::string_view value);

class header_fields {
 public:
  struct field {
    std::string_view name, value;
  };

  /// Appends a field. Control characters become spaces, so that a value cannot add a line. An empty
  /// name is ignored.
  void add(std::string_view name, std::string_view value);
  void append(const header_fields& fields) { text_ += fields.text_; }
  /// Replaces all fields of that name.
  void set(std::string_view name, std::string_view value);
  void remove(std::string_view name);
  /// Adds `item` to `Vary`, unless it is there already or `Vary` is `*`.
  void vary(std::string_view item);

  /// Returns the value of the first field of that name. Names are not case-sensitive. The view is
  /// valid until the fields change.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;
  /// The values of all fields of that name, joined with ", ".
  [[nodiscard]] std::optional<std::string> joined(std::string_view name) const;
  /// The values of all fields of that name, combined as in Node, see add_repeated.
  [[nodiscard]] std::optional<std::string> combined(std::string_view name) const;
  [[nodiscard]] bool has(std::string_view name) const { return find(name).has_value(); }
  /// True if a field of that name has `token` in its comma-separated list, ignoring letter case.
  [[nodiscard]] bool has_token(std::string_view name, std::string_view token) const;
  [[nodiscard]] std::size_t count(std::string_view name) const;

  template <class Visit>
  void each(Visit&& visit) const {
    std::string_view rest = text_;
    while (!rest.empty()) {
      const field next = take(rest);
      visit(next.name, next.value);
    }
  }

  /// All fields as text, without the empty line at the end.
  [[nodiscard]] std::string_view text() const { return text_; }
  [[nodiscard]] bool empty() const { return text_.empty(); }
  void reserve(std::size_t bytes) { text_.reserve(bytes); }
  void shrink() { text_.shrink_to_fit(); }

 private:
  static field take(std::string_view& rest);

  std::string text_;
};

}  // namespace gossamer::http
