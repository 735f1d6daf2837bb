// Query parameters of a request: `application/x-www-form-urlencoded` as defined by WHATWG URL.
//
// `+` is a space, %XX a byte, a broken escape stays as it is, invalid UTF-8 becomes U+FFFD. A
// fragment ends the query. No name is special, not even `__proto__`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::engineio {

/// Parameters beyond this number are ignored. HTTP's limit for the request head bounds the size of
/// a query.
inline constexpr std::size_t query_parameters_max = 256;

/// The part of a request target between the first `?` and a `#`.
[[nodiscard]] std::string_view query_of(std::string_view target);

/// One parameter of the query, not decoded.
struct raw_parameter {
  std::string_view name;
  std::string_view value;
};

/// Returns the parameters in order, without decoding.
class query_reader {
 public:
  explicit query_reader(std::string_view query) : rest_(query) {}
  [[nodiscard]] std::optional<raw_parameter> next();

 private:
  std::string_view rest_;
  std::size_t count_ = 0;
};

[[nodiscard]] std::string decode_component(std::string_view raw);

/// True if `raw` decodes to `expected`. Allocates no memory if `raw` has no escapes.
[[nodiscard]] bool component_is(std::string_view raw, std::string_view expected);

enum class occurrence : std::uint8_t { first, last };

/// The decoded value of `name`. For the protocol's own parameters the last occurrence counts.
[[nodiscard]] std::optional<std::string> find_parameter(std::string_view query,
                                                        std::string_view name, occurrence choice);

}  // namespace gossamer::engineio
