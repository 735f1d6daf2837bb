#include "gateway/program/bench/tally.hpp"

#include <algorithm>

namespace gossamer::bench {

void tally::fail(std::string_view cause, std::uint64_t count) {
  std::string text(cause.substr(0, 200));
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  const bool fits = causes.size() < causes_max || causes.contains(text);
  causes[fits ? text : "other causes"] += count;
  errors += count;
}

tally& tally::operator+=(const tally& other) {
  for (const auto field :
       {&tally::sent, &tally::completed, &tally::lost, &tally::doubled, &tally::reordered,
        &tally::connects, &tally::bytes_in, &tally::bytes_out}) {
    this->*field += other.*field;
  }
  latency += other.latency;
  connect_time += other.connect_time;
  send_delay += other.send_delay;
  for (const auto& [step, times] : other.steps) steps[step] += times;
  for (const auto& [cause, count] : other.causes) fail(cause, count);
  return *this;
}

}  // namespace gossamer::bench
