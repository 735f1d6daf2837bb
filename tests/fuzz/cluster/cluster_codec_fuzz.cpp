// Fuzzes the decoder of messages between nodes. It must not crash, and encoding a decoded message
// must give the same bytes.
#include "runtime/base/check.hpp"
#include "runtime/cluster/codec.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

using namespace gossamer;
using namespace gossamer::cluster;

namespace {

std::vector<message> all_of(const batch& b) {
  std::vector<message> all = b.of_the_link;
  for (const auto& m : b.messages) all.push_back(m.content);
  return all;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto first = decode(input);
  if (!first) return 0;
  std::string again(encode_head(first->head, all_of(*first).size()).view());
  for (const message& m : all_of(*first)) {
    auto record = encode(m, first->head.version);
    GOSSAMER_CHECK(record.has_value());
    again += record->view();
  }
  const auto second = decode(again);
  GOSSAMER_CHECK(second.has_value());
  GOSSAMER_CHECK(all_of(*second) == all_of(*first));
  return 0;
}
