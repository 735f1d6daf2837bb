// Finds the system's certificate authorities for a TLS library that was built for another Linux
// distribution, as those of the relocatable archive are.
#pragma once

#include <cstdlib>
#include <initializer_list>
#include <unistd.h>

namespace gossamer {

/// Returns the path of the system's file of authorities. Returns null if there is no such file, or
/// if one of the library's own `defaults` exists, so that a library that fits the system trusts
/// nothing further.
[[nodiscard]] inline const char* authorities_instead_of(
    std::initializer_list<const char*> defaults) {
  for (const char* const path : defaults) {
    if (::access(path, F_OK) == 0) return nullptr;
  }
  for (const char* const file : {
           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, Red Hat
           "/etc/pki/tls/certs/ca-bundle.crt",                   // older Fedora and Red Hat
           "/etc/ssl/ca-bundle.pem",                             // SUSE
           "/etc/ssl/cert.pem",
       }) {
    if (::access(file, R_OK) == 0) return file;
  }
  return nullptr;
}

/// Returns the file that OpenSSL should trust in place of its default folder, or null. It is always
/// null if SSL_CERT_DIR names a folder.
[[nodiscard]] inline const char* authorities_for_openssl(const char* default_file,
                                                         const char* default_folder) {
  if (std::getenv("SSL_CERT_DIR") != nullptr) return nullptr;
  return authorities_instead_of({default_file, default_folder});
}

}  // namespace gossamer
