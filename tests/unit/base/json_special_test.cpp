#include "runtime/base/json_special.hpp"

#include <gtest/gtest.h>

#include <string>

namespace gossamer {
namespace {

TEST(JsonSpecial, FindsEachByteAtEachPlace) {
  for (int byte = 0; byte < 256; ++byte) {
    const bool is_special = byte < 0x20 || byte == '"' || byte == '\\';
    for (std::size_t place = 0; place < 45; ++place) {
      std::string text(45, 'x');
      text[place] = static_cast<char>(byte);
      const char* const end = text.data() + text.size();
      ASSERT_EQ(find_json_special(text.data(), end), is_special ? &text[place] : end);
      ASSERT_EQ(find_json_special<json_stops::special_or_multibyte>(text.data(), end),
                is_special || byte > 0x7f ? &text[place] : end);
    }
  }
}

}  // namespace
}  // namespace gossamer
