// Implements tls_filter.hpp and tls.hpp. This is the only file of the folder that uses OpenSSL.
//
//     feed() -> input_ -> BIO read         \            / SSL_read  -> read(plaintext)
//                                            SSL object
//     backlog() <- backlog_ <- BIO write   /            \ SSL_write <- write(plaintext)
//
// Our own BIO reads from the bytes of the current call and writes to a string. Together with
// SSL_MODE_RELEASE_BUFFERS, an idle connection thus has no buffers.
#include "gateway/http/errc.hpp"
#include "gateway/http/tls.hpp"
#include "gateway/http/tls_filter.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/openssl_errors.hpp"
#include "runtime/base/release_memory.hpp"
#include "runtime/base/small_file.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <openssl/bio.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::http {
namespace {

struct context_free {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};
struct ssl_free {
  void operator()(SSL* ssl) const { SSL_free(ssl); }
};
using context_ptr = std::unique_ptr<SSL_CTX, context_free>;

class filter final : public tls_filter {
 public:
  /// `owner` keeps alive the data that the callbacks of `context` use.
  filter(SSL_CTX* context, std::shared_ptr<const tls_context> owner);

  void feed(std::span<const char> ciphertext) override { input_ = ciphertext; }
  read_result read(std::span<char> output) override;
  bool write(std::string_view plaintext) override;
  void shut_down() override;
  bool handshaking() const override { return SSL_is_init_finished(ssl_.get()) == 0; }
  std::string_view backlog() const override {
    return std::string_view(backlog_).substr(backlog_sent_);
  }
  void consume_backlog(std::size_t count) override;

  // The BIO reads and writes ciphertext through these two functions.
  int take(char* output, int size);
  int put(const char* data, int size);

 private:
  const std::shared_ptr<const tls_context> owner_;
  std::unique_ptr<SSL, ssl_free> ssl_;
  std::span<const char> input_;
  std::string backlog_;
  std::size_t backlog_sent_ = 0;
  bool broken_ = false;
};

filter& filter_of(BIO* bio) {
  return *static_cast<filter*>(BIO_get_data(bio));
}

int bio_read(BIO* bio, char* output, int size) {
  BIO_clear_retry_flags(bio);
  const int taken_bytes = filter_of(bio).take(output, size);
  if (taken_bytes > 0) return taken_bytes;
  BIO_set_retry_read(bio);
  return -1;
}

int bio_write(BIO* bio, const char* data, int size) {
  BIO_clear_retry_flags(bio);
  return filter_of(bio).put(data, size);
}

long bio_control(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

const BIO_METHOD* bio_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* new_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "gossamer");
    GOSSAMER_CHECK(new_method != nullptr);
    BIO_meth_set_read(new_method, bio_read);
    BIO_meth_set_write(new_method, bio_write);
    BIO_meth_set_ctrl(new_method, bio_control);
    return new_method;
  }();
  return method;
}

filter::filter(SSL_CTX* context, std::shared_ptr<const tls_context> owner)
    : owner_(std::move(owner)), ssl_(SSL_new(context)) {
  GOSSAMER_CHECK(ssl_ != nullptr);
  BIO* bio = BIO_new(bio_method());
  GOSSAMER_CHECK(bio != nullptr);
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_accept_state(ssl_.get());
}

tls_filter::read_result filter::read(std::span<char> output) {
  if (broken_) return {0, outcome::failed};
  clear_openssl_errors();
  const int size = SSL_read(ssl_.get(), output.data(), static_cast<int>(output.size()));
  if (size > 0) return {static_cast<std::size_t>(size), outcome::data};
  switch (SSL_get_error(ssl_.get(), size)) {
    case SSL_ERROR_WANT_READ: return {0, outcome::more};
    case SSL_ERROR_ZERO_RETURN: return {0, outcome::closed};
    default: break;
  }
  broken_ = true;
  ERR_clear_error();
  return {0, outcome::failed};
}

bool filter::write(std::string_view plaintext) {
  if (broken_) return false;
  clear_openssl_errors();
  const int taken_bytes =
      SSL_write(ssl_.get(), plaintext.data(), static_cast<int>(plaintext.size()));
  broken_ = taken_bytes != static_cast<int>(plaintext.size());
  return !broken_;
}

void filter::shut_down() {
  if (broken_) return;
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
}

void filter::consume_backlog(std::size_t count) {
  backlog_sent_ += count;
  if (backlog_sent_ < backlog_.size()) return;
  release_memory(backlog_);
  backlog_sent_ = 0;
}

int filter::take(char* output, int size) {
  const auto count = std::min(input_.size(), static_cast<std::size_t>(size));
  if (count != 0) std::memcpy(output, input_.data(), count);
  input_ = input_.subspan(count);
  return static_cast<int>(count);
}

int filter::put(const char* data, int size) {
  backlog_.append(data, static_cast<std::size_t>(size));
  return size;
}

// Chooses the certificate that covers the server name (RFC 6066, 3), with OpenSSL's rules for
// wildcards.
int choose_certificate(SSL* ssl, int*, void* contexts) {
  const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr) return SSL_TLSEXT_ERR_NOACK;
  for (const auto& ssl_context : *static_cast<const std::vector<context_ptr>*>(contexts)) {
    X509* certificate = SSL_CTX_get0_certificate(ssl_context.get());
    if (X509_check_host(certificate, name, std::strlen(name), 0, nullptr) != 1) continue;
    SSL_set_SSL_CTX(ssl, ssl_context.get());
    return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_NOACK;
}

int choose_protocol(SSL*, const unsigned char** output, unsigned char* output_size,
                    const unsigned char* offered, unsigned int offered_size, void*) {
  static constexpr unsigned char own_protocols[] = "\x08http/1.1";
  unsigned char* chosen_protocol = nullptr;
  if (SSL_select_next_proto(&chosen_protocol, output_size, own_protocols, sizeof own_protocols - 1,
                            offered, offered_size) != OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_ALERT_FATAL;  // This sends no_application_protocol (RFC 7301, 3.2).
  }
  *output = chosen_protocol;
  return SSL_TLSEXT_ERR_OK;
}

// OpenSSL before 3.5 takes the client's first key share that it knows. From Node.js 26 that is
// P-384, which costs far more than a further round trip for X25519. So a client that supports
// X25519 gets it, or P-256 if it has sent a share for that.
int choose_groups(SSL* ssl, int*, void*) {
  constexpr std::array<unsigned char, 2> x25519{0x00, 0x1d};  // RFC 8446, 4.2.7
  const unsigned char* list = nullptr;
  std::size_t size = 0;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_supported_groups, &list, &size) == 1) {
    // The first two bytes are the list's length.
    const auto groups = std::span(list, size) | std::views::chunk(2) | std::views::drop(1);
    if (std::ranges::any_of(groups, [&](auto group) { return std::ranges::equal(group, x25519); }))
      (void)SSL_set1_groups_list(ssl, "X25519:P-256");  // A failure keeps the usual groups.
  }
  return SSL_CLIENT_HELLO_SUCCESS;
}

// Returns true if the system's configuration lets this server use the group. OpenSSL before 3.5
// cannot list a context's groups, so a client that has only this one says hello.
bool allows_group(SSL_CTX* context, const char* group) {
  const context_ptr client_context(SSL_CTX_new(TLS_client_method()));
  const std::unique_ptr<SSL, ssl_free> client(SSL_new(client_context.get()));
  const std::unique_ptr<SSL, ssl_free> server(SSL_new(context));
  BIO* client_end = nullptr;
  BIO* server_end = nullptr;
  GOSSAMER_CHECK(client && server && BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1);
  SSL_set_bio(client.get(), client_end, client_end);
  SSL_set_bio(server.get(), server_end, server_end);
  const auto goes_on = [](SSL* ssl, int status) {
    return SSL_get_error(ssl, status) != SSL_ERROR_SSL;
  };
  const bool is_allowed = SSL_set1_groups_list(client.get(), group) == 1 &&
                          SSL_set_min_proto_version(client.get(), TLS1_3_VERSION) == 1 &&
                          goes_on(client.get(), SSL_connect(client.get())) &&
                          goes_on(server.get(), SSL_accept(server.get()));
  ERR_clear_error();
  return is_allowed;
}

/// Chooses the keys of session tickets. OpenSSL encrypts (seals) and decrypts the tickets.
class ticket_sealer {
 public:
  explicit ticket_sealer(ticket_key_source key_source) : key_source_(std::move(key_source)) {
    ticket_key own_key;
    const auto fill = [](auto& part) {
      GOSSAMER_CHECK(RAND_priv_bytes(part.data(), static_cast<int>(part.size())) == 1);
    };
    fill(own_key.name);
    fill(own_key.cipher);
    fill(own_key.mac);
    own_keys_ = std::make_shared<const ticket_keys>(1, own_key);
  }

  void serve(SSL_CTX* context) {
    if (!key_source_) return;
    SSL_CTX_set_app_data(context, this);
    SSL_CTX_set_tlsext_ticket_key_evp_cb(context, choose_key);
  }

 private:
  // The results that SSL_CTX_set_tlsext_ticket_key_evp_cb describes.
  enum verdict : int { failed = -1, unknown_key = 0, done = 1, done_and_renew = 2 };

  static int choose_key(SSL* ssl, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher,
                        EVP_MAC_CTX* mac, int seals) {
    const auto& self = *static_cast<ticket_sealer*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
    const bool is_tls_13 = SSL_version(ssl) >= TLS1_3_VERSION;
    auto keys = is_tls_13 ? self.key_source_() : self.own_keys_;
    if (keys->empty()) keys = self.own_keys_;
    const auto key = std::ranges::find_if(*keys, [&](const ticket_key& candidate) {
      return seals != 0 || std::equal(candidate.name.begin(), candidate.name.end(), name);
    });
    if (key == keys->end()) return unknown_key;
    if (seals != 0) {
      std::ranges::copy(key->name, name);
      if (RAND_bytes(iv, EVP_CIPHER_get_iv_length(EVP_aes_256_cbc())) != 1) return failed;
    }
    std::string digest = "SHA256";
    const std::array parameters{
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
        OSSL_PARAM_construct_end()};
    if (EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), nullptr, key->cipher.data(), iv, seals) != 1 ||
        EVP_MAC_init(mac, key->mac.data(), key->mac.size(), parameters.data()) != 1) {
      return failed;
    }
    // A client of TLS 1.3 uses each ticket once, so it needs a new ticket when it resumes.
    return seals == 0 && is_tls_13 ? done_and_renew : done;
  }

  const ticket_key_source key_source_;
  std::shared_ptr<const ticket_keys> own_keys_;
};

class context final : public tls_context, public std::enable_shared_from_this<context> {
 public:
  context(std::vector<context_ptr> contexts, ticket_key_source key_source)
      : tickets_(std::move(key_source)), contexts_(std::move(contexts)) {
    for (auto& ssl_context : contexts_) {
      tickets_.serve(ssl_context.get());
      SSL_CTX_set_tlsext_servername_callback(ssl_context.get(), choose_certificate);
      SSL_CTX_set_tlsext_servername_arg(ssl_context.get(), &contexts_);
    }
  }
  std::unique_ptr<tls_filter> accept() override {
    return std::make_unique<filter>(contexts_.front().get(), shared_from_this());
  }

 private:
  ticket_sealer tickets_;
  std::vector<context_ptr> contexts_;
};

std::string last_error_text() {
  char text[256] = {};
  ERR_error_string_n(ERR_get_error(), text, sizeof text);
  return text;
}

void set_up(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // The certificate file has the whole chain, so no handshake needs to build a chain.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // Session tickets hold the state at the client. A cache in memory would grow with the clients.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
}

std::string problem_with(const std::string& file) {
  return read_plain_file(file).error_or({file + ": " + last_error_text()}).text;
}

// Makes the context for one certificate. On failure, returns null and sets `problem`.
context_ptr load(const tls_certificate& certificate, const std::string& ciphers,
                 std::string& problem) {
  ERR_clear_error();
  context_ptr ssl_context(SSL_CTX_new(TLS_server_method()));
  GOSSAMER_CHECK(ssl_context != nullptr);
  set_up(ssl_context.get());
  if (!ciphers.empty() && SSL_CTX_set_cipher_list(ssl_context.get(), ciphers.c_str()) != 1) {
    problem = "ciphers: " + last_error_text();
  } else if (SSL_CTX_use_certificate_chain_file(ssl_context.get(),
                                                certificate.chain_file.c_str()) != 1) {
    problem = problem_with(certificate.chain_file);
  } else if (SSL_CTX_use_PrivateKey_file(ssl_context.get(), certificate.key_file.c_str(),
                                         SSL_FILETYPE_PEM) != 1 ||
             SSL_CTX_check_private_key(ssl_context.get()) != 1) {
    problem = problem_with(certificate.key_file);
  } else {
    if (!OPENSSL_VERSION_PREREQ(3, 5) && allows_group(ssl_context.get(), "X25519") &&
        allows_group(ssl_context.get(), "P-256"))
      SSL_CTX_set_client_hello_cb(ssl_context.get(), choose_groups, nullptr);
    return ssl_context;
  }
  ERR_clear_error();
  return nullptr;
}

}  // namespace

result<std::shared_ptr<tls_context>> make_tls_context(const tls_options& options,
                                                      std::string* detail,
                                                      ticket_key_source key_source) {
  std::vector<context_ptr> contexts;
  std::string problem = "no certificate given";
  for (const auto& certificate : options.certificates) {
    contexts.push_back(load(certificate, options.ciphers, problem));
    if (contexts.back() == nullptr) break;
  }
  if (contexts.empty() || contexts.back() == nullptr) {
    if (detail != nullptr) *detail = problem;
    return errc::bad_certificate;
  }
  return std::shared_ptr<tls_context>(
      std::make_shared<context>(std::move(contexts), std::move(key_source)));
}

}  // namespace gossamer::http
