// Compares the messages of a service with their golden bytes.
#pragma once

#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace gossamer::service_tests {

using namespace std::string_literals;

template <class Message>
using golden = std::vector<std::pair<Message, std::string>>;

template <class Message, class Decode>
void expect_golden(const golden<Message>& all, Decode decode,
                   const std::set<std::string>& earlier = {}) {
  std::set<std::size_t> kinds;
  for (const auto& [message, written] : all) {
    SCOPED_TRACE(message.index());
    kinds.insert(message.index());
    EXPECT_EQ(encode(message).view(), written);
    EXPECT_TRUE(decode(written) == message);
    EXPECT_TRUE(decode(written + "a later field") == message);
    for (std::size_t size = 0; size < written.size(); ++size) {
      const auto part = written.substr(0, size);
      EXPECT_EQ(decode(part).has_value(), earlier.contains(part)) << size;
    }
  }
  EXPECT_EQ(kinds.size(), std::variant_size_v<Message>);
  EXPECT_FALSE(decode(static_cast<char>(kinds.size()) + "\001\001\001\001"s));
}

}  // namespace gossamer::service_tests
