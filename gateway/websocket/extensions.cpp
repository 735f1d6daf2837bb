// Parses a client's Sec-WebSocket-Extensions field, and accepts the first usable offer of
// permessage-deflate.
#include "gateway/websocket/extensions.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace gossamer::websocket {
namespace {

constexpr int window_bits_min = 8;
constexpr int window_bits_max = 15;

/// Parses the header field from front to back.
class field_reader {
 public:
  explicit field_reader(std::string_view text) : rest_(text) {}

  [[nodiscard]] bool at_end() {
    skip_space();
    return rest_.empty();
  }
  bool take(char character) {
    skip_space();
    if (rest_.empty() || rest_.front() != character) return false;
    rest_.remove_prefix(1);
    return true;
  }
  /// Reads the next token. The result is empty if no token follows.
  std::string_view token() {
    skip_space();
    const auto end = std::ranges::find_if_not(rest_, is_token_char);
    const auto word = rest_.substr(0, static_cast<std::size_t>(end - rest_.begin()));
    rest_.remove_prefix(word.size());
    return word;
  }
  /// Reads a parameter's value, which is a bare or quoted token. Quoted text must be a token too
  /// (RFC 6455, 9.1), so a backslash in it is always redundant. The result is empty if no valid
  /// value follows.
  std::string value() {
    if (!take('"')) return std::string(token());
    std::string output;
    while (!rest_.empty() && rest_.front() != '"') {
      if (rest_.front() == '\\') rest_.remove_prefix(1);
      if (rest_.empty() || !is_token_char(rest_.front())) return {};
      output += rest_.front();
      rest_.remove_prefix(1);
    }
    return take('"') ? output : std::string();
  }

 private:
  void skip_space() {
    while (!rest_.empty() && (rest_.front() == ' ' || rest_.front() == '\t')) {
      rest_.remove_prefix(1);
    }
  }

  std::string_view rest_;
};

/// Parses a number from 8 to 15 without leading zeros.
std::optional<int> window_bits(std::string_view text) {
  if (text.empty() || text.size() > 2 || text.front() == '0') return {};
  int value = 0;
  for (const char character : text) {
    if (character < '0' || character > '9') return {};
    value = value * 10 + (character - '0');
  }
  if (value < window_bits_min || value > window_bits_max) return {};
  return value;
}

/// One offered extension.
struct offer {
  bool usable = false;  // The offer is permessage-deflate, with valid parameters so far.
  bool server_no_takeover = false;
  bool client_no_takeover = false;
  bool names_client_window = false;
  std::optional<int> server_window;
  std::optional<int> client_window;

  /// A parameter that is unknown, repeated or has a bad value makes the offer unusable (RFC 7692,
  /// 7.1).
  void add(std::string_view name, const std::optional<std::string>& value) {
    usable = usable && read_parameter(name, value);
  }

 private:
  bool read_parameter(std::string_view name, const std::optional<std::string>& value) {
    if (name == "server_no_context_takeover") return set_flag(server_no_takeover, value);
    if (name == "client_no_context_takeover") return set_flag(client_no_takeover, value);
    if (name == "server_max_window_bits") {
      if (server_window || !value) return false;
      server_window = window_bits(*value);
      return server_window.has_value();
    }
    if (name != "client_max_window_bits" || names_client_window) return false;
    names_client_window = true;
    if (!value) return true;
    client_window = window_bits(*value);
    return client_window.has_value();
  }
  static bool set_flag(bool& flag, const std::optional<std::string>& value) {
    return !value && !std::exchange(flag, true);
  }
};

/// Reads the parameters of one offer. Returns false if they break the grammar.
bool read_parameters(field_reader& reader, offer& output) {
  while (reader.take(';')) {
    const auto name = reader.token();
    if (name.empty()) return false;
    std::optional<std::string> value;
    if (reader.take('=')) {
      value = reader.value();
      if (value->empty()) return false;
    }
    output.add(name, value);
  }
  return true;
}

std::string answer_to(const offer& client_offer, const deflate_options& options) {
  std::string output = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
  if (client_offer.server_window || options.server_max_window_bits < window_bits_max) {
    output += "; server_max_window_bits=" + std::to_string(options.server_max_window_bits);
  }
  if (client_offer.names_client_window && options.client_max_window_bits < window_bits_max) {
    const int offered_bits = client_offer.client_window.value_or(window_bits_max);
    output += "; client_max_window_bits=" +
              std::to_string(std::min(offered_bits, options.client_max_window_bits));
  }
  return output;
}

}  // namespace

result<std::string> accept_deflate(std::string_view offers, const deflate_options& options) {
  field_reader reader(offers);
  std::string answer;
  do {
    if (reader.take(',')) continue;  // Lists may have empty elements (RFC 9110, 5.6.1.2).
    if (reader.at_end()) break;
    const auto name = reader.token();
    if (name.empty()) return errc::bad_extensions;
    offer client_offer;
    client_offer.usable = name == "permessage-deflate";
    if (!read_parameters(reader, client_offer)) return errc::bad_extensions;
    // One deflated frame serves all receivers, so the window cannot shrink for a single client.
    const int window = client_offer.server_window.value_or(window_bits_max);
    if (answer.empty() && client_offer.usable && window >= options.server_max_window_bits) {
      answer = answer_to(client_offer, options);
    }
    if (reader.at_end()) break;
    if (!reader.take(',')) return errc::bad_extensions;
  } while (true);
  return answer;
}

}  // namespace gossamer::websocket
