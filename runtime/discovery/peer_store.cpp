// Reads and writes the file `peers`, by which a restarted node finds its cluster again. The file
// also has the *epoch*, a number that must grow with each start of the node.
#include "runtime/discovery/peer_store.hpp"

#include "runtime/base/small_file.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/membership/record.hpp"
#include "runtime/net/address_text.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <utility>

namespace gossamer::discovery {

using membership::address;

namespace {

constexpr std::string_view heading = "gossamer peers 1";
constexpr std::size_t file_bytes_max = 64U << 10U;

/// Consumes the next line if it begins with `word` and a blank, and returns the rest of that line.
std::optional<std::string_view> field(std::string_view& text, std::string_view word) {
  const auto end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  std::string_view line = text.substr(0, end);
  if (!line.starts_with(word) || !line.substr(word.size()).starts_with(' ')) return std::nullopt;
  text.remove_prefix(end + 1);
  return line.substr(word.size() + 1);
}

std::optional<std::uint64_t> number_field(std::string_view& text, std::string_view word) {
  const auto value = field(text, word);
  return value ? net::number_in<std::uint64_t>(*value) : std::nullopt;
}

}  // namespace

std::string remembered_peers::text() const {
  std::string output = fmt::format("{}\nepoch {}\n", heading, epoch);
  for (const address& peer : peers) output += fmt::format("peer {}\n", peer.text());
  return output + fmt::format("end {}\n", peers.size());
}

std::optional<remembered_peers> remembered_peers::parse(std::string_view text) {
  remembered_peers stored;
  if (!text.starts_with(heading)) return std::nullopt;
  text.remove_prefix(std::min(heading.size() + 1, text.size()));
  const auto epoch = number_field(text, "epoch");
  if (!epoch) return std::nullopt;
  stored.epoch = *epoch;
  while (const auto peer = field(text, "peer")) {
    const auto endpoint = parse_address(*peer);
    if (!endpoint || stored.peers.size() == seeds_max) return std::nullopt;
    stored.peers.push_back(*endpoint);
  }
  if (number_field(text, "end") != stored.peers.size()) return std::nullopt;
  return stored;
}

peer_store::peer_store(lane& home, const std::string& folder)
    : home_(home), path_(folder + "/peers") {
  const auto content = read_small_file(path_, file_bytes_max);
  if (content) {
    if (auto stored = remembered_peers::parse(*content)) {
      latest_ = written_ = std::move(*stored);
    } else {
      home.log().warn("peers not read file={} reason=it is damaged", path_);
    }
  } else if (content.error() != boost::system::errc::no_such_file_or_directory) {
    home.log().warn("peers not read file={} reason={}", path_, content.error().message());
  }
}

// The destructor of `writing_` waits for the write, because the future comes from std::async.
peer_store::~peer_store() = default;

std::uint64_t peer_store::begin_epoch(std::uint64_t wall_microseconds) {
  latest_.epoch = membership::next_epoch(latest_.epoch, wall_microseconds);
  write(latest_);
  written_ = latest_;
  return latest_.epoch;
}

void peer_store::keep(std::uint64_t epoch, std::vector<address> living) {
  home_.check();
  std::sort(living.begin(), living.end());
  if (living.size() > seeds_max) living.resize(seeds_max);
  latest_.epoch = epoch;
  if (!living.empty()) latest_.peers = std::move(living);
  if ((latest_ != written_ || failing_) && !armed()) home_.arm(*this, write_at_);
}

void peer_store::on_timer(time_point now) {
  const bool is_writing =
      writing_.valid() && writing_.wait_for(seconds(0)) != std::future_status::ready;
  if (!is_writing && latest_ == written_ && !failing_) return;
  // The next call of the timer finds out whether the write has failed.
  write_at_ = now + write_interval;
  home_.arm(*this, write_at_);
  if (is_writing) return;  // The disk is still busy with the previous write.
  writing_ = std::async(std::launch::async, [this, content = latest_] { write(content); });
  written_ = latest_;
}

void peer_store::write(const remembered_peers& content) {
  const auto outcome = write_file(path_, content.text());
  const bool was_failing = failing_.exchange(!outcome);
  if (was_failing == failing_) return;
  if (outcome) {
    home_.log().info("peers are written again file={}", path_);
  } else {
    home_.log().warn("peers not written file={} reason={}", path_, outcome.error().message());
  }
}

}  // namespace gossamer::discovery
