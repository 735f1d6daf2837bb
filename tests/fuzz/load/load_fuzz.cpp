// Fuzzes what `gossamer bench` reads: URLs, scripts, and what a server sends. The first byte
// chooses.
#include "gateway/program/bench/client_session.hpp"
#include "gateway/program/bench/script.hpp"
#include "gateway/program/bench/stamp.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <stdexcept>

using namespace gossamer::bench;

namespace {

/// Checks that no second request of a kind is opened, and that nothing follows a failure.
class strict_driver final : public client_session::driver {
 public:
  void poll() override { GOSSAMER_CHECK(!has_failed && !std::exchange(is_polling, true)); }
  void post(std::string_view) override {
    GOSSAMER_CHECK(!has_failed && !std::exchange(is_posting, true));
  }
  void open_websocket() override { GOSSAMER_CHECK(!has_failed && !std::exchange(is_open, true)); }
  void send_frame(std::string_view) override { GOSSAMER_CHECK(is_open && !has_failed); }
  void close_polling() override { GOSSAMER_CHECK(!is_polling && !is_posting); }
  void on_ready() override { GOSSAMER_CHECK(!has_failed && !std::exchange(is_ready, true)); }
  void on_packet(const packet& got) override {
    std::string_view rest = got.json;
    (void)stamp::take(rest);
  }
  void on_left() override { GOSSAMER_CHECK(!std::exchange(has_failed, true)); }
  void on_failed(std::string_view) override { GOSSAMER_CHECK(!std::exchange(has_failed, true)); }

  bool is_polling = false;
  bool is_posting = false;
  bool is_open = false;
  bool is_ready = false;
  bool has_failed = false;
};

/// Each line is a kind of input, and its text.
void serve(transport over, std::string_view lines) {
  strict_driver driver;
  client_session session(driver, over, "/", "");
  session.start();
  while (!lines.empty()) {
    const auto line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    if (line.starts_with('p') && std::exchange(driver.is_polling, false))
      session.on_poll_response(line.substr(1));
    if (line.starts_with('s') && std::exchange(driver.is_posting, false))
      session.on_post_response();
    if (line.starts_with('f') && driver.is_open) session.on_frame(line.substr(1));
    if (line.starts_with('l') && driver.is_ready) session.leave();
    if (line.starts_with('e') && driver.is_ready) session.emit(line.substr(1));
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  try {
    if (data[0] == 'u') {
      const url read = read_url(text);
      url reread = read_url(read.text() + "?" + read.query);
      if (text.contains('%')) reread.host = read.host;  // Each reading decodes the host once more.
      GOSSAMER_CHECK(reread == read);
    } else if (data[0] == 't') {
      (void)read_script(text, "s").variables_of(size, 1);
    } else {
      serve(static_cast<transport>(data[0] % 3), text);
    }
  } catch (const std::invalid_argument&) {
    return 0;
  }
  return 0;
}
