#include "actors/socketio/errc.hpp"
#include "actors/socketio/json_text.hpp"
#include "actors/socketio/msgpack.hpp"
#include "gossamer/parser.hpp"

namespace gossamer {
namespace {

class msgpack_format final : public parser {
 public:
  void encode(const outgoing_packet& packet, message_list& output) const override {
    socketio::scratch_text text;
    socketio::encode_msgpack(packet, *text);
    output.binary(*text);
  }
  [[nodiscard]] result<std::optional<incoming_packet>> decode_text(
      std::string_view, parser_memory_ptr&) const override {
    return make_error_code(socketio::errc::invalid_payload);
  }
  [[nodiscard]] result<std::optional<incoming_packet>> decode_binary(
      const bytes& message, parser_memory_ptr&) const override {
    auto decoded = socketio::decode_msgpack(message.view());
    if (!decoded) return decoded.error();
    return std::optional<incoming_packet>(std::move(*decoded));
  }
};

}  // namespace

std::shared_ptr<const parser> msgpack_parser() {
  static const auto instance = std::make_shared<const msgpack_format>();
  return instance;
}

}  // namespace gossamer
