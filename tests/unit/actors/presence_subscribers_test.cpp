// How many turns a lane takes for the events of presence. The sockets belong to no namespace, so
// nothing is sent.
#include "actors/presence/subscribers.hpp"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <tuple>

namespace gossamer::detail {
namespace {

/// The turns for so many publications of this size. The events of each fill ten slices.
std::size_t turns_for_publications(std::uint64_t count, std::size_t size_bytes) {
  const auto ask = [](std::string_view) -> std::uint64_t { return 0; };
  presence_subscribers all;
  for (std::uint32_t slot = 0; slot < 10 * presence_subscribers::events_per_slice; ++slot) {
    socket_ref who;
    who.slot = slot;
    all.add(who, "hall", ask);
  }
  for (std::uint64_t number = 1; number <= count; ++number) {
    auto next = std::make_shared<presence_publication>();
    next->number = number;
    next->diffs.emplace_back().room = "hall";
    next->size_bytes = size_bytes;
    std::ignore = all.push(next);
  }
  std::size_t turns = 0;
  while (all.send_slice(ask) && turns < 10'000) ++turns;
  return turns;
}

TEST(PresenceSubscribers, GetOneSliceInEachTurn) {
  EXPECT_EQ(turns_for_publications(5, 100), 50U);
}

TEST(PresenceSubscribers, GetALonePublicationOfAnySizeInSlices) {
  EXPECT_EQ(turns_for_publications(1, 2 * presence_subscribers::waiting_bytes_max), 10U);
}

TEST(PresenceSubscribers, GetTheOldestPublicationsAtOnceIfTooManyBytesWait) {
  // Only the last two are sent in slices, after the turn for the first three.
  EXPECT_EQ(turns_for_publications(5, presence_subscribers::waiting_bytes_max), 21U);
}

TEST(PresenceSubscribers, GetTheOldestPublicationsAtOnceIfTooManyWait) {
  constexpr std::size_t most = presence_subscribers::waiting_max;
  EXPECT_EQ(turns_for_publications(most + 3, 100), 10 * most + 1);
}

}  // namespace
}  // namespace gossamer::detail
