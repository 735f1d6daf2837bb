// The URLs of providers and of other drivers, with the parameters of the installed libpq.
#include "gateway/store/postgresql_login.hpp"

#include <gtest/gtest.h>

namespace gossamer::storage {
namespace {

std::string translated(std::string_view text) try {
  const postgresql_url url = url_for_libpq(text);
  std::string words = url.base;
  for (const auto& [name, value] : url.parameters) {
    if (!value.empty()) words.append(" ").append(name).append("=").append(value);
  }
  return words;
} catch (const error& refusal) {
  return refusal.what();
}

using text_pairs = std::vector<std::pair<const char*, const char*>>;

TEST(PostgresqlUrl, TranslatesOtherDialects) {
  for (const auto& [text, expected] : text_pairs{
           {"postgres://a:b@h1:1,[::1]:2/d", "postgresql://a:b@h1:1,[::1]:2/d"},
           {"postgresql:///d?host=%2Frun&", "postgresql:///d host=/run"},
           {"postgresql+asyncpg://h/d?ssl=require", "postgresql://h/d sslmode=require"},
           {"jdbc:postgresql://h/d?user=a@b&ssl=true", "postgresql://h/d sslmode=require user=a@b"},
           {"postgres://h/d?sslmode=verify-ca&ssl=true", "postgresql://h/d sslmode=verify-ca"},
           {"postgres://a@h?password=b@c", "postgresql://a@h password=b@c"},
           {"postgres://a@b:c?#@@h/d", "postgresql://a%40b:c?#%40@h/d"},
           {"postgres://h?schema=public&pgbouncer=true&connection_limit=1", "postgresql://h"},
           {"postgres://h/d?options=endpoint=e", "postgresql://h/d options=endpoint=e"},
           {"postgres://h?sslaccept=strict&sslmode=require&sslcert=ca",
            "postgresql://h sslmode=verify-full sslrootcert=ca"}})
    EXPECT_EQ(translated(text), expected);
}

TEST(PostgresqlUrl, NamesTheWrongPartButNoPassword) {
  for (const auto& [text, part] :
       text_pairs{{"postgres://a:secret@h/d?sslmod=require", "parameter sslmod,"},
                  {"postgres://a:secret@h/d?schema=staging", "parameter schema"},
                  {"postgres://a:secret@h/d?sslrootcert=system&sslmode=require", "verify-full"},
                  {"postgres://a:secret%@h/d", "the user or the password"},
                  {"postgres://a:secret/x@h/d", "%2F"},
                  {"postgres://a:1/?secret=@h/d", "%2F"},
                  {"postgres://a:secret/d", "host or port"},
                  {"postgres://h/d?password=a&secret=b", "%26"}}) {
    const std::string message = translated(text);
    EXPECT_NE(message.find(part), std::string::npos) << message;
    EXPECT_EQ(message.find("secret"), std::string::npos) << message;
  }
}

}  // namespace
}  // namespace gossamer::storage
