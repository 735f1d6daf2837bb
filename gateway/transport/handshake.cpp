// Stores the first request of a session in one small allocation, because each client keeps that
// request for as long as it is connected.
#include "gateway/transport/handshake.hpp"

#include "gateway/engineio/query.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/http/header_fields.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <new>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::transport {
namespace {

// Allocates `tail_bytes` extra bytes after the one object of allocate_shared.
template <class T>
struct tail_allocator {
  using value_type = T;
  explicit tail_allocator(std::size_t bytes) : tail_bytes(bytes) {}
  template <class U>
  tail_allocator(const tail_allocator<U>& other) : tail_bytes(other.tail_bytes) {}
  [[nodiscard]] T* allocate(std::size_t count) {
    return static_cast<T*>(::operator new(count * sizeof(T) + tail_bytes));
  }
  void deallocate(T* block, std::size_t) noexcept { ::operator delete(block); }
  template <class U>
  bool operator==(const tail_allocator<U>&) const {
    return true;
  }
  std::size_t tail_bytes;
};

// Most of a request's head is the same for all clients, so a common field is stored as one control
// character, `first_code` plus its index in `common_fields`. That code stands for the name, and
// also for the value if the entry has a value.
struct common_field {
  std::string_view name;
  std::string_view value = {};
};
constexpr std::array<common_field, 19> common_fields{{
    {"upgrade", "websocket"},
    {"connection", "Upgrade"},
    {"connection", "keep-alive"},
    {"sec-websocket-version", "13"},
    {"sec-websocket-extensions", "permessage-deflate; client_max_window_bits"},
    {"cache-control", "no-cache"},
    {"pragma", "no-cache"},
    {"accept", "*/*"},
    {"host"},
    {"origin"},
    {"referer"},
    {"cookie"},
    {"user-agent"},
    {"accept-encoding"},
    {"accept-language"},
    {"sec-websocket-key"},
    {"x-forwarded-for"},
    {"x-forwarded-proto"},
    {"x-forwarded-port"},
}};
constexpr char first_code = '\n' + 1;
static_assert(first_code + common_fields.size() <= ' ');

/// The target of a client that opens a WebSocket directly. A flag replaces this text in the copy.
constexpr std::string_view common_target = "/socket.io/?EIO=4&transport=websocket";

std::string_view stored_target(const http::request& first_request) {
  return first_request.target == common_target ? std::string_view()
                                               : std::string_view(first_request.target);
}

/// Encodes header fields compactly. Each line is `Name:value\n`, or the code of a common field and
/// the rest of its value.
std::string shortened(const http::header_fields& head) {
  std::string text;
  text.reserve(head.text().size());
  head.each([&text](std::string_view name, std::string_view value) {
    const auto* const entry = std::ranges::find_if(common_fields, [&](const common_field& field) {
      return equal_ignoring_case(field.name, name) && (field.value.empty() || field.value == value);
    });
    if (entry == common_fields.end()) {
      text.append(name).append(1, ':').append(value);
    } else {
      text += static_cast<char>(first_code + (entry - common_fields.begin()));
      text += value.substr(entry->value.size());
    }
    text += '\n';
  });
  return text;
}

class compact_handshake final : public handshake_info {
 public:
  compact_handshake(const http::request& first_request, std::string_view head,
                    std::string_view address, std::int64_t issued_ms, bool is_foreign)
      : issued_ms_(issued_ms),
        target_size_(static_cast<std::uint32_t>(stored_target(first_request).size())),
        head_size_(static_cast<std::uint32_t>(head.size())),
        address_size_(static_cast<std::uint8_t>(address.size())),
        secure_(first_request.secure),
        is_foreign_(is_foreign),
        has_common_target_(first_request.target == common_target) {
    char* output = reinterpret_cast<char*>(this + 1);
    for (const auto part : {stored_target(first_request), head, address}) {
      if (!part.empty()) std::memcpy(output, part.data(), part.size());
      output += part.size();
    }
  }

  [[nodiscard]] std::string_view url() const override {
    return has_common_target_ ? common_target : std::string_view(text(), target_size_);
  }
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const override {
    std::optional<std::string> values;
    each_field([&](std::string_view field, std::string_view value) {
      if (!equal_ignoring_case(field, name)) return;
      if (values) return http::add_repeated(*values, name, value);
      values.emplace(value);
    });
    return values;
  }
  [[nodiscard]] std::optional<std::string> query(std::string_view name) const override {
    return engineio::find_parameter(engineio::query_of(url()), name, engineio::occurrence::last);
  }
  void each_header(visitor visit, void* context) const override {
    std::vector<std::pair<std::string, std::string>> fields;
    std::unordered_map<std::string, std::size_t> places;
    each_field([&](std::string_view field, std::string_view value) {
      std::string name = lower_case(field);
      const auto [place, is_new] = places.try_emplace(name, fields.size());
      if (!is_new) return http::add_repeated(fields[place->second].second, name, value);
      fields.emplace_back(std::move(name), value);
    });
    for (const auto& [name, value] : fields) visit(context, name, value);
  }
  void each_query(visitor visit, void* context) const override {
    engineio::query_reader reader(engineio::query_of(url()));
    while (const auto next = reader.next()) {
      visit(context, engineio::decode_component(next->name),
            engineio::decode_component(next->value));
    }
  }
  [[nodiscard]] std::string_view address() const override {
    return {text() + target_size_ + head_size_, address_size_};
  }
  [[nodiscard]] bool secure() const override { return secure_; }
  [[nodiscard]] bool xdomain() const override { return header("origin").has_value(); }
  [[nodiscard]] bool is_foreign() const override { return is_foreign_; }
  [[nodiscard]] std::int64_t issued_ms() const override { return issued_ms_; }

 private:
  [[nodiscard]] const char* text() const { return reinterpret_cast<const char*>(this + 1); }

  template <class Visit>
  void each_field(Visit&& visit) const {
    for (std::string_view rest(text() + target_size_, head_size_); !rest.empty();) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(line.size() + 1);
      if (const auto code = static_cast<std::size_t>(line[0] - first_code);
          code < common_fields.size()) {
        const common_field& field = common_fields[code];
        visit(field.name, field.value.empty() ? line.substr(1) : field.value);
      } else {
        visit(line.substr(0, line.find(':')), line.substr(line.find(':') + 1));
      }
    }
  }

  std::int64_t issued_ms_;
  std::uint32_t target_size_;
  std::uint32_t head_size_;
  std::uint8_t address_size_;
  bool secure_;
  bool is_foreign_;
  bool has_common_target_;
};

}  // namespace

std::shared_ptr<const handshake_info> make_handshake(const http::request& first_request,
                                                     std::int64_t issued_ms, bool is_foreign) {
  const std::string address = first_request.peer.ip();
  const std::string head = shortened(first_request.headers);
  const std::size_t text_bytes = stored_target(first_request).size() + head.size() + address.size();
  return std::allocate_shared<compact_handshake>(tail_allocator<compact_handshake>(text_bytes),
                                                 first_request, head, address, issued_ms,
                                                 is_foreign);
}

}  // namespace gossamer::transport
