// Fuzzes the file `hosts`, and the votes of one node with the statuses that it decodes. No status
// may fail a check, or keep the node busy.
//
// The input is a file, and also a sequence of steps: passed time, number of bytes, a status.
#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/quorum/host_votes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

using namespace gossamer;
using namespace gossamer::quorum;

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  const auto saved = saved_votes::parse(rest);
  GOSSAMER_CHECK(!saved || saved_votes::parse(saved->text()) == saved);

  time_point now{std::chrono::hours(1000)};
  host_votes votes({"a", saved ? saved->list : host_list(), /*has_folder=*/true}, now);
  votes.set_needed();
  votes.set_view({{{0, 1}, "a"}, true, false, {{{0, 2}, "b"}, {{0, 3}, "c"}}}, now);
  for (;;) {
    (void)votes.update(now, 1);
    GOSSAMER_CHECK(votes.wake() > now);
    (void)votes.report(now);
    for (const auto& [target, status] : votes.take_statuses()) {
      const bytes encoded = wire::write_fields(status);
      GOSSAMER_CHECK(wire::read_fields<vote_status>(encoded.view()).value().state == status.state);
    }
    if (votes.take_unsaved()) votes.saved();
    if (rest.size() < 2) return 0;
    const auto wait = static_cast<std::uint8_t>(rest[0]);
    const auto length = std::min<std::size_t>(static_cast<std::uint8_t>(rest[1]), rest.size() - 2);
    now += milliseconds(wait * wait);
    if (auto status = wire::read_fields<vote_status>(rest.substr(2, length)))
      votes.receive(std::move(*status), now);
    rest.remove_prefix(2 + length);
  }
}
