// One end of a TLS 1.3 connection whose only credential is a key of the cluster, as an external PSK
// with X25519 (psk_dhe_ke). There are no certificates, tickets or early data.
//
// Pure apart from OpenSSL's functions: the caller moves the bytes. Functions that take `input`
// remove from it what they have used, and never use a byte beyond the record that they need.
//
// Errors: `errc::other_cluster`, `secret_differs`, `not_authentic`, `malformed`. The stream is then
// useless; `take_output` may have an alert for the peer.
#pragma once

#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/links/errc.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

struct ssl_st;  // of OpenSSL

namespace gossamer::links {

class tls_stream {
 public:
  /// The first byte that a dialler sends.
  static constexpr char first_byte = 0x16;
  /// The sending key is replaced after so many bytes. Each write counts as 16 KiB more.
  static constexpr std::uint64_t key_update_bytes = 1U << 30U;

  /// A dialler uses the key number `key_index` of `keys`; an acceptor takes any of them.
  tls_stream(link_end end, link_keys keys, std::size_t key_index = 0,
             std::uint64_t update_after_bytes = key_update_bytes);
  tls_stream(const tls_stream&) = delete;
  tls_stream& operator=(const tls_stream&) = delete;
  ~tls_stream();

  /// Continues the handshake, until `is_secure`.
  [[nodiscard]] result<void> handshake(std::string_view& input);
  [[nodiscard]] bool is_secure() const { return is_secure_; }
  /// Returns the number of decrypted bytes in `output`; 0 if it needs more input.
  [[nodiscard]] result<std::size_t> read(std::string_view& input, std::span<char> output);
  /// Appends the encrypted bytes to `output`. Only after the handshake.
  [[nodiscard]] result<void> write(std::string_view plain, std::vector<char>& output);
  /// What `handshake` and `read` have to send. `write` sends it too.
  [[nodiscard]] std::string take_output();

  /// The bytes that the last call lacked to complete a header or a record.
  [[nodiscard]] std::size_t wanted() const { return missing_bytes_; }
  /// True if `read` returns bytes without any input.
  [[nodiscard]] bool has_decrypted() const;
  [[nodiscard]] link_key_id key() const { return key_; }
  /// At the acceptor: the keys that the dialler has, first the one that it used.
  [[nodiscard]] const std::vector<link_key_id>& offered() const { return offered_; }
  [[nodiscard]] std::uint64_t key_updates() const { return key_updates_; }

 private:
  struct callbacks;
  struct ssl_free {
    void operator()(ssl_st* ssl) const noexcept;
  };

  /// Calls a function of OpenSSL with this input. 0 if it needs more.
  template <class Call>
  [[nodiscard]] result<std::size_t> with_input(std::string_view& input, Call call);
  [[nodiscard]] errc failure() const;

  const link_keys keys_;
  const std::uint64_t update_after_bytes_;
  link_key_id key_{};
  std::string identity_;  // of the PSK
  std::vector<link_key_id> offered_;
  int refused_with_ = 0;  // the alert of an acceptor that lacks the label or the key
  bool has_other_label_ = false;
  bool is_secure_ = false;
  std::string_view input_;
  std::vector<char> output_;
  std::vector<char>* sink_ = &output_;
  std::size_t missing_bytes_ = 0;
  std::uint64_t bytes_with_key_ = 0;
  std::uint64_t key_updates_ = 0;
  std::unique_ptr<ssl_st, ssl_free> ssl_;
};

}  // namespace gossamer::links
