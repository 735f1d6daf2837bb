// Fuzzes what proxies say: any bytes as a PROXY header, as X-Forwarded-For, and as a trusted range.
#include "gateway/http/proxy_header.hpp"
#include "gateway/http/trusted_proxies.hpp"
#include "runtime/base/check.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

// NOLINTNEXTLINE(readability-identifier-naming): the name is libFuzzer's
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer::http;
  using state = proxy_header::state;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto header = read_proxy_header(input);
  GOSSAMER_CHECK(header.status != state::incomplete || size < proxy_header_bytes_max);
  if (header.status == state::complete) {  // however the bytes arrive
    GOSSAMER_CHECK(header.size <= size);
    const auto alone = read_proxy_header(input.substr(0, header.size));
    GOSSAMER_CHECK(alone.status == state::complete && alone.client == header.client);
    GOSSAMER_CHECK(read_proxy_header(input.substr(0, header.size - 1)).status == state::incomplete);
  }

  request forged;
  forged.peer = *read_peer("10.0.0.1");
  forged.headers.add("X-Forwarded-For", std::string(input) + ", 1.2.3.4");
  forged.headers.add("X-Forwarded-Proto", std::string(input) + ", http");
  request passed_on = forged;
  trusted_proxies({"10.0.0.0/8"}).identify_client(forged);
  GOSSAMER_CHECK(forged.peer.ip() == "1.2.3.4" && !forged.secure);
  trusted_proxies({"10.0.0.0/8", "1.2.3.4", std::string(input)}).identify_client(passed_on);
  GOSSAMER_CHECK(!passed_on.peer.ip().empty());
  return 0;
}
