// Runs OpenSSL's TLS client over memory buffers for connections to Redis, and words its errors so
// that an operator knows which setting to change.
#include "runtime/redis/tls_client_openssl.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/openssl_errors.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/system_authorities.hpp"

#include <array>
#include <cstring>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdexcept>

namespace gossamer::redis {
namespace {

/// Returns the text of OpenSSL's first error on this thread, and clears all its errors.
std::string openssl_reason() {
  const auto error = ERR_peek_error();
  ERR_clear_error();
  if (ERR_GET_LIB(error) == ERR_LIB_SYS) return std::strerror(ERR_GET_REASON(error));
  const char* const text = ERR_reason_error_string(error);
  return text == nullptr ? "unknown error" : text;
}

void require(int outcome, std::string_view description, const std::string& path) {
  if (outcome == 1) return;
  const text_fault fault = read_plain_file(path).error_or({path + ": " + openssl_reason()});
  throw std::invalid_argument(fmt::format("{} {}", description, fault.text));
}

}  // namespace

tls_context make_tls_context(const url& location) {
  if (!location.tls) {
    if (location.files == tls_files{}) return nullptr;
    throw std::invalid_argument("a CA file or a certificate needs TLS: use rediss://");
  }
  tls_context owned_context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  SSL_CTX* const context = owned_context.get();
  GOSSAMER_CHECK(context != nullptr && SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  // This keeps OpenSSL from prompting for the password of an encrypted key.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
  ERR_clear_error();
  const auto& [authorities, certificate, own_key] = location.files;
  if (authorities.empty()) {
    if (const char* const file =
            authorities_for_openssl(X509_get_default_cert_file(), X509_get_default_cert_dir())) {
      (void)SSL_CTX_load_verify_file(context, file);
    }
    (void)SSL_CTX_set_default_verify_paths(context);
  } else {
    require(SSL_CTX_load_verify_file(context, authorities.c_str()), "the CA file", authorities);
    // The file may have an intermediate authority, or the server's own certificate.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  }
  if (certificate.empty() && own_key.empty()) return owned_context;
  const auto& chain = certificate.empty() ? own_key : certificate;
  const auto& key = own_key.empty() ? certificate : own_key;
  require(SSL_CTX_use_certificate_chain_file(context, chain.c_str()), "the certificate", chain);
  require(SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM), "the key", key);
  return owned_context;
}

tls_client::tls_client(const tls_context& context, const std::string& name)
    : name_(name.ends_with('.') ? name.substr(0, name.size() - 1) : name),
      ssl_(SSL_new(context.get()), SSL_free) {
  SSL* const ssl = ssl_.get();
  GOSSAMER_CHECK(ssl != nullptr);
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name_.c_str()) != 1) {
    // An empty name would turn the check off. It is replaced by the reserved name `invalid`, which
    // no certificate has.
    GOSSAMER_CHECK(
        SSL_set1_host(ssl, name_.empty() || name_[0] == '\0' ? "invalid" : name_.c_str()));
    (void)SSL_set_tlsext_host_name(ssl, name_.c_str());
  }
  SSL_set_connect_state(ssl);
  (void)SSL_do_handshake(ssl);  // This writes the ClientHello.
  ERR_clear_error();
}

bool tls_client::is_secure() const {
  return SSL_is_init_finished(ssl_.get()) == 1;
}

failure tls_client::last_failure() const {
  constexpr auto code = boost::system::errc::protocol_error;
  const int cause = ERR_GET_REASON(ERR_peek_error());
  const auto reason = openssl_reason();
  const long verified = SSL_get_verify_result(ssl_.get());
  if (cause == SSL_R_WRONG_VERSION_NUMBER)
    return {code, "it does not speak TLS; it may need redis://"};
  if (cause == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) {
    return {code, "TLS: client certificate required: add ssl_certfile and ssl_keyfile to the URL"};
  }
  if (verified == X509_V_OK) return {code, "TLS: " + reason};
  if (verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH) {
    return {code, fmt::format("TLS: its certificate is not for the name {}", name_)};
  }
  return {code, fmt::format("TLS: its certificate is not trusted ({}): see redis_ca_file",
                            X509_verify_cert_error_string(verified))};
}

std::optional<failure> tls_client::read(std::string_view sealed, std::string& plain) {
  clear_openssl_errors();
  std::size_t size = 0;
  GOSSAMER_CHECK(BIO_write_ex(SSL_get_rbio(ssl_.get()), sealed.data(), sealed.size(), &size) == 1);
  std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> record;
  while (SSL_read_ex(ssl_.get(), record.data(), record.size(), &size) == 1) {
    plain.append(record.data(), size);
  }
  const int error = SSL_get_error(ssl_.get(), 0);
  // The server's closing alert is no failure here, because the socket reports the end next.
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_ZERO_RETURN) return std::nullopt;
  return last_failure();
}

std::optional<failure> tls_client::write(std::string_view plain) {
  clear_openssl_errors();
  std::size_t size = 0;
  if (SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &size) == 1) return std::nullopt;
  return last_failure();
}

void tls_client::take_output(std::string& output) {
  BIO* const bio = SSL_get_wbio(ssl_.get());
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  if (size <= 0) return;
  output.append(data, static_cast<std::size_t>(size));
  (void)BIO_reset(bio);
}

}  // namespace gossamer::redis
