// Fuzzes URLs of Redis: whatever is accepted names a server, and can be dialled.
#include "runtime/base/check.hpp"
#include "runtime/redis/dialer.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

// NOLINTNEXTLINE(readability-identifier-naming): the name is libFuzzer's
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer::redis;
  const auto read = read_url({reinterpret_cast<const char*>(data), size});
  if (!read) return 0;
  GOSSAMER_CHECK(read->endpoints.size() == 1 ||
                 (!read->endpoints.empty() && !read->master.empty()));
  for (const auto& one : read->endpoints)
    GOSSAMER_CHECK(!one.host.empty() && one.is_path == (one.port == 0));
  dialer core(*read);
  GOSSAMER_CHECK(!std::holds_alternative<failure>(core.find()));
  return 0;
}
