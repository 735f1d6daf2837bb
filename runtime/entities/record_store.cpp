#include "runtime/entities/record_store.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>
#include <tuple>

namespace gossamer::entities {

template <class Io>
void fields(Io& io, record::epoch& m) {
  io(m.term, m.calls_before);
}

template <class Io>
void fields(Io& io, record& m) {
  io(m.value, m.born, m.writes, m.calls, m.answered, m.epochs);
}

namespace {

constexpr std::size_t epochs_max = 6;
constexpr std::size_t page_bytes = std::size_t{128} << 10U;

std::uint64_t last_generation(const record& of) {
  return of.epochs.empty() ? 0 : shards::generation_of(of.epochs.back().term);
}

/// True if the first record was written in the last term of the second, and then in another one.
bool continues(const record& a, const record& b) {
  const auto shared = std::ranges::find(a.epochs, b.epochs.back().term, &record::epoch::term);
  return a.born == b.born && a.epochs.end() - shared > 1;
}

/// With a quorum, a later generation has all answered calls of the earlier ones, even if a replica
/// counts more.
bool supersedes(const record& a, const record& b) {
  if (last_generation(a) == 0 || last_generation(b) == 0) return false;
  if (continues(a, b) || continues(b, a)) return continues(a, b);
  // A node without a quorum makes generations begin again, so they overrule only one write.
  return last_generation(a) > last_generation(b) &&
         b.writes <= (a.born == b.born ? a.writes + 1 : 1);
}

/// Of two records that were born apart, the later one has started empty, in a partition.
bool beats(const record& a, const record& b) {
  if (supersedes(a, b) || supersedes(b, a)) return supersedes(a, b);
  if (a.born == b.born)
    return std::tuple(a.answered, a.writes, a.value.stamp) >
           std::tuple(b.answered, b.writes, b.value.stamp);
  return std::tuple(a.value.content.empty(), a.answered == 0, a.born) <
         std::tuple(b.value.content.empty(), b.answered == 0, b.born);
}

std::uint64_t calls_lost(const record& winner, const record& loser) {
  if (winner.born == loser.born && supersedes(winner, loser)) return 0;
  if (winner.born != loser.born) return loser.value.content.empty() ? 0 : loser.answered;
  const auto end_of = [](const record& in, std::size_t epoch) {
    return epoch + 1 == in.epochs.size() ? in.calls : in.epochs[epoch + 1].calls_before;
  };
  // Without a common term, the loser may be only outdated.
  std::uint64_t shared = winner.epochs.empty() ? 0 : winner.epochs.front().calls_before;
  for (std::size_t w = 0; w < winner.epochs.size(); ++w) {
    for (std::size_t l = 0; l < loser.epochs.size(); ++l) {
      if (winner.epochs[w].term == loser.epochs[l].term)
        shared = std::min(end_of(winner, w), end_of(loser, l));
    }
  }
  return loser.answered - std::min(shared, loser.answered);
}

template <class Visit>
void each_record(const bytes& data, const Visit& visit) {
  for (wire::field_reader in(data.view()); !in.is_at_end();) {
    record one;
    in(one);
    if (in.failed()) return;
    visit(one);
  }
}

}  // namespace

bytes record_store::write(shard_index shard, const record_write& what, std::uint64_t term) {
  const auto [at, is_new] = shards_[shard].records.try_emplace(what.value.key);
  record& one = at->second;
  const bool is_current = what.base == one.value.stamp || what.base == record_write::any_base ||
                          (what.base == 0 && one.value.content.empty());
  if (!is_new && (!is_current || one.value.stamp == what.value.stamp)) return {};
  if (is_new) one.born = what.time;
  if (one.epochs.empty() || one.epochs.back().term != term) one.epochs.push_back({term, one.calls});
  if (one.epochs.size() > epochs_max) one.epochs.erase(one.epochs.begin());
  one.value = what.value;
  ++one.writes;
  // A replica cannot know whether its confirmation arrives, so it counts the calls as answered.
  one.answered = one.calls += what.calls;
  bytes encoded = wire::write_fields(one);
  one.answered -= what.calls;
  track_tombstone(shard, what.value);
  return encoded;
}

void record_store::set_answered(shard_index shard, const record_value& of) {
  const auto found = shards_[shard].records.find(of.key);
  if (found != shards_[shard].records.end() && found->second.value.stamp == of.stamp)
    found->second.answered = found->second.calls;
}

record_value record_store::find(shard_index shard, const std::string& key) const {
  const auto found = shards_[shard].records.find(key);
  return found == shards_[shard].records.end() ? record_value{key} : found->second.value;
}

std::vector<record_value> record_store::values(shard_index shard) const {
  std::vector<record_value> all;
  all.reserve(shards_[shard].records.size());
  for (const auto& [key, one] : shards_[shard].records) all.push_back(one.value);
  return all;
}

void record_store::track_tombstone(shard_index shard, const record_value& written) {
  if (!written.content.empty()) return;
  auto& [records, tombstones] = shards_[shard];
  tombstones.push_back(written);
  if (tombstones.size() <= tombstones_max) return;
  const record_value& oldest = tombstones.front();
  if (find(shard, oldest.key).stamp == oldest.stamp) records.erase(oldest.key);
  tombstones.pop_front();
}

void record_store::put(shard_index shard, record added) {
  record& one = shards_[shard].records[added.value.key];
  const bool is_same = one.value.stamp == added.value.stamp;
  one = std::move(added);
  if (!is_same) track_tombstone(shard, one.value);
}

// A cursor is the next key, which is never the empty one.
shards::shard_page record_store::page(shard_index shard, const std::string& cursor) {
  const auto& records = shards_[shard].records;
  wire::field_writer out;
  for (auto at = records.lower_bound(cursor); at != records.end(); ++at) {
    if (!out.text.empty() && out.text.size() + at->second.value.content.size() > page_bytes)
      return {bytes(out.text), at->first};
    out(at->second);
  }
  return {bytes(out.text), {}};
}

void record_store::merge(shard_index shard, const bytes& page) {
  each_record(page, [&](record& other) {
    const auto found = shards_[shard].records.find(other.value.key);
    if (found == shards_[shard].records.end()) return put(shard, std::move(other));
    const record& own = found->second;
    const bool is_replaced = beats(other, own);
    const std::uint64_t lost = is_replaced ? calls_lost(other, own) : calls_lost(own, other);
    if (lost != 0) losses_[found->first] += lost;
    if (is_replaced) put(shard, std::move(other));
  });
}

void record_store::apply(shard_index shard, const bytes& data) {
  each_record(data, [&](record& one) { put(shard, std::move(one)); });
}

std::size_t record_store::item_count(shard_index shard) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      shards_[shard].records, [](const auto& one) { return !one.second.value.content.empty(); }));
}

}  // namespace gossamer::entities
