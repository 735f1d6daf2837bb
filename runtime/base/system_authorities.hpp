// Finds the system's certificate authorities for a TLS library that was built for another Linux
// distribution, as those of the relocatable archive are.
#pragma once

#include <cstdlib>
#include <initializer_list>
#include <unistd.h>

namespace gossamer {

/// The system's file of authorities. Null if there is none, or if one of the library's own
/// `defaults` exists, so that a library that fits the system trusts nothing further.
[[nodiscard]] inline const char* authorities_instead_of(
    std::initializer_list<const char*> defaults) {
  for (const char* const path : defaults) {
    if (::access(path, F_OK) == 0) return nullptr;
  }
  for (const char* const file : {
           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, Red Hat
           "/etc/pki/tls/certs/ca-bundle.crt",                   // their earlier releases
           "/etc/ssl/ca-bundle.pem",                             // SUSE
           "/etc/ssl/cert.pem",
       }) {
    if (::access(file, R_OK) == 0) return file;
  }
  return nullptr;
}

/// The same for OpenSSL, where the result takes the place of the folder. SSL_CERT_DIR replaces it.
[[nodiscard]] inline const char* authorities_for_openssl(const char* default_file,
                                                         const char* default_folder) {
  if (std::getenv("SSL_CERT_DIR") != nullptr) return nullptr;
  return authorities_instead_of({default_file, default_folder});
}

}  // namespace gossamer
