// The handshake that begins a link between two nodes. Both ends prove by TLS that they know the
// cluster's secret, and send their `peer_info`. The *dialler* opened the connection. The *acceptor*
// accepted it, and sends the `verdict`. `docs/internals/wire/links.md` describes the bytes.
//
// The driver of the connection does this:
// - after the constructor and after each other call, also one that failed, it sends
//   `take_output()`;
// - it reads at most `wanted()` bytes and gives them to `receive`. What the peer sends after the
//   handshake belongs to the next layer, and the handshake never wants a byte of it;
// - after an error it closes the connection, and logs `peer ADDRESS WHY`;
// - in the phase `deciding` it calls `accept` or `refuse`. Only an acceptor has this phase;
// - in the phase `open` it takes `peer` and `release`, and hands over the connection when the
//   output is sent.
//
// Pure apart from OpenSSL's functions.
// Limits: 800 bytes for a message inside TLS, 32 KiB for all that arrives.
// Errors: those of `links::errc`. The handshake is then over.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/links/crypto/tls_stream.hpp"
#include "runtime/links/errc.hpp"
#include "runtime/links/peer_info.hpp"
#include "runtime/links/verdict.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::links {

enum class handshake_phase : std::uint8_t {
  talking,   // The peer must send something.
  deciding,  // The acceptor knows the dialler, and must accept or refuse it.
  open,      // Both ends want the link.
  failed,
};

class tls_handshake {
 public:
  /// The time limit for the whole handshake.
  static constexpr duration timeout = seconds(3);
  static constexpr std::size_t message_bytes_max = 800;
  static constexpr std::size_t input_bytes_max = 32U << 10U;

  /// A dialler uses the key number `key_index`. After `errc::secret_differs` it may try the next
  /// one on a new connection.
  tls_handshake(link_end end, peer_info own_info, const link_keys& keys, std::size_t key_index = 0);

  [[nodiscard]] std::string take_output();
  /// Returns how many bytes to read next, which is 0 unless the phase is `talking`.
  [[nodiscard]] std::size_t wanted() const;
  /// Takes at most `wanted()` bytes.
  [[nodiscard]] result<void> receive(std::string_view bytes);
  void accept();
  /// Refuses the dialler, and enters the phase `failed`. `text` has details for both nodes' logs.
  void refuse(link_refusal reason, std::string_view text = {});
  /// Hands over the link's encryption. Call it only in the phase `open`.
  [[nodiscard]] std::shared_ptr<tls_stream> release();

  [[nodiscard]] handshake_phase phase() const { return phase_; }
  /// Returns the peer's authenticated description, which is known from the phase `deciding` on.
  [[nodiscard]] const std::optional<peer_info>& peer() const { return peer_; }
  /// Why the handshake failed, e.g. `refused: secret differs (its keys 3f2a91c0, ours 77b0c4d2)`.
  [[nodiscard]] const std::string& failure_text() const { return failure_text_; }
  /// The acceptor's reason, at both ends, if the error is `errc::refused`.
  [[nodiscard]] std::optional<link_refusal> refusal() const { return refusal_; }

 private:
  void send_verdict(const verdict& decision);
  void send(std::string_view body);
  [[nodiscard]] result<void> read_messages(std::string_view& bytes);
  [[nodiscard]] result<void> take_peer(std::string_view body);
  [[nodiscard]] result<void> take_verdict(std::string_view body);
  [[nodiscard]] errc fail(errc error, std::string text = {});
  [[nodiscard]] errc fail_in_tls(error_code error);

  link_end end_;
  peer_info own_info_;
  const std::vector<link_key_id> own_keys_;
  std::shared_ptr<tls_stream> tls_;
  handshake_phase phase_ = handshake_phase::talking;
  std::optional<peer_info> peer_;
  std::string failure_text_;
  std::optional<link_refusal> refusal_;
  std::size_t input_bytes_ = 0;
  std::string message_;  // The part of the next message that has arrived, with its size field.
  std::vector<char> output_;
};

}  // namespace gossamer::links
