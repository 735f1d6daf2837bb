#include "runtime/redis/url.hpp"

#include <gtest/gtest.h>

namespace gossamer::redis {
namespace {

TEST(RedisUrl, NamesAServer) {
  EXPECT_EQ(read_url("redis://localhost"), (url{{{"localhost", 6379}}}));
  EXPECT_EQ(read_url("rediss://a"), (url{.endpoints = {{"a", 6379}}, .tls = true}));
  EXPECT_EQ(read_url("redis://localhost:7000/3"), (url{{{"localhost", 7000}}}));
  EXPECT_EQ(read_url("redis://[::1]:7000"), (url{{{"::1", 7000}}}));
  EXPECT_EQ(read_url("redis://:secret@a"), (url{{{"a", 6379}}, "", {"", "secret"}}));
  EXPECT_EQ(read_url("redis://me:p%40%3Ass@a"), (url{{{"a", 6379}}, "", {"me", "p@:ss"}}));
  EXPECT_EQ(read_url("redis+unix:///run/redis.sock"), (url{{{"/run/redis.sock", 0, true}}}));
  EXPECT_EQ(read_url("redis+sentinel://a,b:1/main"), (url{{{"a", 26379}, {"b", 1}}, "main"}));
}

TEST(RedisUrl, TakesTheSpellingsOfOtherClients) {
  const std::pair<const char*, const char*> all[] = {
      {"redis://a:6379?family=0", "redis://a"},
      {" valkey://a/0?db=0&protocol=2\r\n", "redis://a"},
      {"REDIS://a/", "redis://a"},
      {"tcp://a?database=1", "redis://a"},
      {"valkeys://a", "rediss://a"},
      {"tls://a", "rediss://a"},
      {"redis://a?ssl=True", "rediss://a"},
      {"rediss://a/0?ssl_cert_reqs=required", "rediss://a"},
      {"redis://secret@a", "redis://:secret@a"},
      {"redis://me@a?password=p@ss", "redis://me:p%40ss@a"},
      {"redis://a?username=me&password=x", "redis://me:x@a"},
      {"redis://me:a?b=c/#@@a?family=0", "redis://me:a%3Fb%3Dc%2F%23%40@a"},
      {"unix:///run/redis@1.sock?db=0", "redis+unix:///run/redis@1.sock"},
      {"redis-socket://x@/run/r", "redis+unix://:x@/run/r"},
      {"redis-sentinel://x@a,b/0#main", "redis+sentinel://:x@a,b/main"},
      {"redis-sentinel://a#main", "redis+sentinel://a/main"},
      {"redis+sentinel://a/0/main", "redis+sentinel://a/main"},
      {"redis+sentinel://a/15/main/", "redis+sentinel://a/main"},
      {"redis+sentinel://a/main/", "redis+sentinel://a/main"},
      {"rediss+sentinel://a/main/0", "redis+sentinel://a/main?tls=true"}};
  for (const auto& [theirs, ours] : all) {
    ASSERT_TRUE(read_url(ours)) << ours;
    EXPECT_EQ(read_url(theirs), read_url(ours)) << theirs;
  }
}

TEST(RedisUrl, ReadsParametersAndNamesThoseWithoutEffect) {
  const auto read = read_url(
      "rediss+sentinel://a/main?sentinelPassword=s&sentinel_username=u&ssl_ca_certs=%2Fca.pem"
      "&family=6&timeout=5s&ssl_cert_reqs=none&ssl=false");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->sentinel_login, (credentials{"u", "s"}));
  EXPECT_EQ(read->files.authorities, "/ca.pem");
  EXPECT_EQ(read->family, 6);
  EXPECT_TRUE(read->tls);
  EXPECT_EQ(read->ignored, (std::vector<std::string>{"timeout", "ssl_cert_reqs", "ssl"}));
}

TEST(RedisUrl, RefusesOtherForms) {
  for (const auto* const wrong : {"",
                                  "localhost",
                                  "redis://",
                                  "redis://:6379",
                                  "redis://a:0",
                                  "redis://a:70000",
                                  "redis://a:x",
                                  "redis://a,b",
                                  "redis://a b",
                                  "redis://me:%4@a",
                                  "redis://me:%zz@a",
                                  "redis://[::1",
                                  "rediss+unix:///a",
                                  "unix:///a?tls=1",
                                  "http://a",
                                  "redis+unix://",
                                  "redis+unix://a",
                                  "redis+unix://?a=b",
                                  "redis+cluster://a",
                                  "redis+sentinel://a",
                                  "redis+sentinel://a/",
                                  "redis+sentinel:///main"}) {
    EXPECT_FALSE(read_url(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace gossamer::redis
