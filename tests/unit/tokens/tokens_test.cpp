// The rules for claims and malformed input. tests/backend checks the signatures of other
// libraries.
#include "gateway/tokens/claims.hpp"
#include "gateway/tokens/key_set.hpp"

#include <gtest/gtest.h>

namespace gossamer::tokens {
namespace {

TEST(TokenClaims, HasLeewayForNbfAndNoneForExp) {
  const auto code_at = [](double now) {
    const auto read = read_claims(R"({"sub":"1","nbf":1000,"exp":2000.5})", {}, now);
    return read ? "good" : read.error().code;
  };
  EXPECT_EQ(code_at(969), "token_invalid");
  EXPECT_EQ(code_at(970), "good");
  EXPECT_EQ(code_at(2000.4), "good");
  EXPECT_EQ(code_at(2000.5), "token_expired");
}

TEST(TokenClaims, KeepsAllDigitsOfAnIntegerUser) {
  EXPECT_EQ(read_claims(R"({"sub":123456789012345678901,"exp":2})", {}, 1)->user,
            "123456789012345678901");
  EXPECT_FALSE(read_claims(R"({"sub":"1","exp":1e999})", {}, 1));
}

std::string rsa_key_set(const std::string& modulus, const std::string& exponent) {
  return R"({"keys":[{"kty":"RSA","n":")" + modulus + R"(","e":")" + exponent + R"("}]})";
}

TEST(TokenKeySet, TakesPaddedNumbersAndRefusesMalformedOnes) {
  const key_set none(std::vector<std::string>{});
  const std::string modulus = std::string(341, '_') + "w";  // 2048 bits
  EXPECT_TRUE(none.with_public_keys(rsa_key_set(modulus, "AQAB")));
  EXPECT_TRUE(none.with_public_keys(rsa_key_set(modulus + "==", "AQAB")));
  for (const char* number : {"A=AB", "A===", "AQABA===", "====", "A", "", "AQ B", "AQ+/"}) {
    EXPECT_FALSE(none.with_public_keys(rsa_key_set(modulus, number))) << number;
    EXPECT_FALSE(none.with_public_keys(rsa_key_set(number, "AQAB"))) << number;
  }
}

TEST(TokenKeySet, RefusesATokenWithAMalformedPart) {
  const key_set secret(std::vector{std::string(32, 's')});
  for (const char* token : {"A=AB.e30.AAAA", "e30.A===.AAAA", "e30.e30.A", "e30..AAAA", ".", "e30",
                            "e30.e30.e30.AAAA", "e30.e30.", ""}) {
    EXPECT_EQ(secret.verify(token).verdict, verification::status::bad) << token;
  }
}

TEST(TokenClaims, ComparesClientIdAndAzpOnlyWithoutAud) {
  const auto admits = [](const std::string& members) {
    return read_claims(R"({"sub":"1","exp":2,)" + members + "}", {.audience = {"a", "7"}}, 1)
        .has_value();
  };
  for (const char* good : {R"("aud":["x","a"],"azp":"x")", R"("aud":7)", R"("aud":null,"azp":"a")",
                           R"("aud":[],"client_id":"7","azp":null)", R"("aud":"a","client_id":{})"})
    EXPECT_TRUE(admits(good)) << good;
  for (const char* bad :
       {R"("aud":"x","azp":"a")", R"("aud":"","client_id":"a")", R"("azp":"x")", R"("azp":["a"])",
        R"("client_id":"a","azp":"x")", R"("client_id":"x","azp":"a")", R"("azp":null)"})
    EXPECT_FALSE(admits(bad)) << bad;
}

TEST(TokenClaims, RefusesEveryAudienceIfNoneIsExpected) {
  const auto read_with = [](const std::string& members) {
    return read_claims(R"({"sub":"1","exp":2,)" + members + "}", {}, 1);
  };
  for (const char* good : {R"("aud":null)", R"("aud":[])", R"("client_id":"a","azp":"b")"})
    EXPECT_TRUE(read_with(good)) << good;
  for (const char* bad : {R"("aud":"a")", R"("aud":["a"])", R"("aud":7)", R"("aud":"")",
                          R"("aud":{})", R"("\u0061ud":"a")"})
    EXPECT_FALSE(read_with(bad)) << bad;
}

TEST(TokenClaims, TakesAnImplausibleIatAsNone) {
  const auto iat_of = [](const std::string& json) {
    return read_claims(R"({"sub":"1","exp":2000,"iat":)" + json + "}", {}, 1000)->iat;
  };
  EXPECT_EQ(iat_of("1030"), 1030);
  for (const char* json : {"1031", "1e999", "null", R"("999")", "[999]"})
    EXPECT_EQ(iat_of(json), std::nullopt) << json;
}

}  // namespace
}  // namespace gossamer::tokens
