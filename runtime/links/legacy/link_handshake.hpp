// The beginning of a link: both ends prove that they know the cluster's secret, and tell each other
// who they are.
//
// Pure apart from OpenSSL's functions. The driver of the connection does this:
// - after the constructor and after each other call, also one that failed, it sends
//   `take_output()`;
// - it reads at most `wanted()` bytes and gives them to `receive`. What the peer sends after the
//   handshake belongs to the next layer, and the handshake never wants a byte of it;
// - it calls `tick` at `deadline()`;
// - after an error it closes the connection, and logs `peer ADDRESS WHY`;
// - in the phase `deciding` it calls `accept` or `refuse`. Only an acceptor has this phase;
// - in the phase `open` it takes `peer` and `keys`, and hands over the connection when the output
//   is sent.
//
// `docs/internals/wire/links.md` describes the messages, and what an attacker can and cannot do.
//
// Limits: 800 bytes for a message, 3 s for everything. Memory grows only with bytes that have
// arrived.
// Errors: all of `links::errc`. The handshake is then over.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/time.hpp"
#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/links/errc.hpp"
#include "runtime/links/legacy/handshake_message.hpp"
#include "runtime/links/legacy/link_cipher.hpp"
#include "runtime/links/peer_info.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer::links {

enum class handshake_phase : std::uint8_t {
  talking,   // the peer must send something
  deciding,  // the acceptor knows the dialler, and must accept or refuse it
  open,      // both ends want the link
  failed,
};

class link_handshake {
 public:
  static constexpr duration patience = seconds(3);

  /// `random` must be unpredictable, and is used only here.
  link_handshake(link_end end, peer_info own, link_keys keys, random_source& random,
                 time_point now);

  [[nodiscard]] std::string take_output() { return std::exchange(output_, {}); }
  /// 0 unless the phase is `talking`.
  [[nodiscard]] std::size_t wanted() const;
  /// Takes at most `wanted()` bytes.
  [[nodiscard]] result<void> receive(std::string_view bytes);

  /// The latest time for the phase `open`; `time_point::max()` once the handshake is over.
  [[nodiscard]] time_point deadline() const;
  [[nodiscard]] result<void> tick(time_point now);

  void accept();
  /// `text` has details for the logs of both nodes. The phase is then `failed`.
  void refuse(link_refusal why, std::string_view text = {});

  [[nodiscard]] handshake_phase phase() const { return phase_; }
  /// Known from the phase `deciding` on, and then authentic.
  [[nodiscard]] const std::optional<peer_info>& peer() const { return peer_; }
  /// For the messages of the link. Only in the phase `open`.
  [[nodiscard]] const direction_keys& keys() const;
  /// Why the handshake failed, e.g. `refused: secret differs (its keys 3f2a91c0, ours 77b0c4d2)`.
  [[nodiscard]] const std::string& why() const { return why_; }
  /// The acceptor's reason, at both ends, if the error is `errc::refused`.
  [[nodiscard]] std::optional<link_refusal> refusal() const { return refusal_; }

 private:
  [[nodiscard]] result<void> take(std::string_view body);
  [[nodiscard]] result<void> take_greeting(std::string_view body);
  [[nodiscard]] result<void> take_answer(std::string_view body);
  [[nodiscard]] result<void> take_card(std::string_view body);
  [[nodiscard]] result<void> take_verdict(std::string_view body);
  [[nodiscard]] errc compare(const greeting& theirs);
  [[nodiscard]] bool begin_session(const link_key& key, const greeting& theirs);
  void say(handshake_type type, std::string_view body);
  [[nodiscard]] errc fail(errc why, std::string text = {});

  link_end end_;
  peer_info own_;
  link_keys keys_;
  key_share share_;
  greeting greeting_;
  time_point deadline_;

  handshake_phase phase_ = handshake_phase::talking;
  handshake_type next_;         // the type of the message that must arrive
  std::string transcript_;      // all messages of both ends so far
  std::size_t message_at_ = 0;  // where the arriving message begins in it
  std::string output_;

  // They exist once both greetings are known. From then on all messages are sealed.
  std::optional<link_sealer> sealer_;
  std::optional<link_opener> opener_;
  direction_keys message_keys_;
  std::optional<peer_info> peer_;
  std::string why_;
  std::optional<link_refusal> refusal_;
};

}  // namespace gossamer::links
