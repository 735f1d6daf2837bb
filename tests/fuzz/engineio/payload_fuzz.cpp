// Fuzzes polling payloads. Reading any body must be safe and stay within the limit of packets.
// Decoded base64 and repaired UTF-8 must survive a round trip.

#include "gateway/engineio/base64.hpp"
#include "gateway/engineio/payload.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/utf8.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

using namespace gossamer;
using namespace gossamer::engineio;

namespace {

void check_base64(std::string_view text) {
  const auto raw = decode_base64(text);
  if (!raw) return;
  std::string again;
  append_base64(again, raw->view());
  const auto second = decode_base64(again);
  GOSSAMER_CHECK(second && *second == *raw);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view body(reinterpret_cast<const char*>(data), size);
  payload_reader reader(body);
  payload_writer writer;
  std::size_t count = 0;
  bool broken = false;
  while (!reader.done()) {
    const auto next = reader.next();
    if (!next) {
      broken = true;
      GOSSAMER_CHECK(reader.done());
      break;
    }
    ++count;
    if (next->encoding == packet::form::base64) check_base64(next->data);
    if (next->encoding == packet::form::text) writer.add(next->type, next->data);
  }
  GOSSAMER_CHECK(count <= body.size() + 1);
  if (!broken && body.find('b') == std::string_view::npos) GOSSAMER_CHECK(writer.take() == body);
  GOSSAMER_CHECK(is_utf8(repaired_utf8(body)));
  return 0;
}
