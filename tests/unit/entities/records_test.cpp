// The records that hold the copies of entities, and the text of stored timers.
#include "runtime/entities/entity_timers.hpp"
#include "runtime/entities/record_node.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <random>

namespace gossamer::entities {
namespace {

TEST(StoredTimers, KeepTheirFormat) {
  const auto read = entity_timers::from_text("timers1:010161e807640178");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->next().name, "a");
  EXPECT_EQ(read->next().due, 1000U);
  EXPECT_EQ(read->next().period, 100U);
  EXPECT_EQ(read->next().request.view(), "x");
  for (const char* wrong : {"[]", "timers1:0", "timers1:zz", "timers1:0101"})
    EXPECT_FALSE(entity_timers::from_text(wrong)) << wrong;
}

void change(record_store& in, std::uint64_t term, const std::string& content, std::uint64_t calls,
            bool is_answered = true) {
  const std::uint64_t base = in.find(0, "k").stamp;
  const record_value value{"k", base * 10 + term, bytes(content)};
  ASSERT_FALSE(in.write(0, {value, base, calls, term}, term).empty());
  if (is_answered) in.set_answered(0, value);
}

void expect_merge(record_store& a, record_store& b, std::string_view content, std::uint64_t lost) {
  const bytes of_a = a.page(0, {}).data;
  a.merge(0, b.page(0, {}).data);
  b.merge(0, of_a);
  for (record_store* one : {&a, &b}) {
    EXPECT_EQ(one->find(0, "k").content.view(), content);
    EXPECT_EQ(one->take_losses()["k"], lost);
  }
}

TEST(Records, AreMergedAlikeOnBothSides) {
  record_store a;
  record_store b;
  change(a, 1, "older", 1);
  change(b, 2, "started empty", 4);
  expect_merge(a, b, "older", 4);
  change(a, 3, "never answered", 50, false);
  change(b, 4, "answered", 1);
  expect_merge(a, b, "answered", 0);
  change(a, 5, "more", 3);
  change(b, 6, "fewer", 2);
  expect_merge(a, b, "more", 2);
  change(b, 7, "", 0);
  expect_merge(a, b, "", 0);
}

TEST(Records, OfALaterQuorumBeatTheUnconfirmedCallsOfAReplica) {
  const auto term = [](std::uint64_t generation) { return generation << 32U; };
  record_store a;
  record_store b;
  change(a, term(7), "first", 1);
  expect_merge(a, b, "first", 0);
  change(b, term(8), "unconfirmed", 50);
  change(a, term(9), "majority", 1);
  expect_merge(a, b, "majority", 0);
  change(a, term(2), "after generations began again", 1);
  expect_merge(a, b, "after generations began again", 0);
}

/// Each node appends to the same records, through links that deliver in a random order.
class record_cluster {
 public:
  explicit record_cluster(unsigned seed) : random_(seed) {}

  void replace_a_node() {
    if (nodes_.size() == 3)
      nodes_.erase(std::next(nodes_.begin(), static_cast<int>(random_() % 3)));
    tell_rosters();
    run(random_() % 500);
    const node_id id{random_(), random_()};
    nodes_.try_emplace(id, *this, id);
    tell_rosters();
  }
  /// Leaves messages in flight.
  void run(std::size_t steps) {
    for (std::size_t i = 0; i < steps && !nodes_.empty(); ++i) {
      if (i % 8 == 0)
        std::next(nodes_.begin(), static_cast<int>(random_() % nodes_.size()))
            ->second.append(std::to_string(random_() % 8));
      deliver();
    }
  }
  void settle() {
    for (int i = 0; i < 100'000 && !links_.empty(); ++i) deliver();
    for (auto& [id, one] : nodes_) ASSERT_TRUE(one.open.empty());
  }
  void expect_records_match_answers() {
    auto& reader = nodes_.begin()->second;
    std::string all;
    for (int key = 0; key < 8; ++key) {
      reader.append(std::to_string(key));
      settle();
      all += reader.known[std::to_string(key)].content.view();
    }
    EXPECT_GT(results_.size(), 50U);
    for (const auto& [stamp, status] : results_) {
      if (status == write_status::unknown) continue;
      EXPECT_EQ(all.find(mark_of(stamp)) != std::string::npos, status == write_status::stored)
          << stamp;
    }
  }

 private:
  static std::string mark_of(std::uint64_t stamp) { return "<" + std::to_string(stamp) + ">"; }
  struct member final : record_node::driver {
    member(record_cluster& its_cluster, node_id its_id) : in(its_cluster), id(its_id) {}
    void append(const std::string& key) {
      if (open.contains(key)) return;
      const std::uint64_t stamp = ++in.last_stamp_;
      open[key] = {key, stamp, bytes(std::string(known[key].content.view()) + mark_of(stamp))};
      core.write(shards::shard_of(key), {open[key], known[key].stamp, 1, stamp});
      (void)core.tick({});
    }
    void send(const node_id& to, bytes encoded) override { in.links_[{id, to}].push_back(encoded); }
    void on_written(shard_index, write_result result) override {
      const record_value own = open.extract(result.current.key).mapped();
      known[own.key] = result.status == write_status::stored ? own : result.current;
      in.results_[result.stamp] = result.status;
    }
    void restore(shard_index, std::vector<record_value>) override { ADD_FAILURE(); }
    void suspend(shard_index, bool) override { ADD_FAILURE(); }

    record_cluster& in;
    node_id id;
    record_node core{*this, 2, id.low};
    std::map<std::string, record_value> known, open;
  };
  void tell_rosters() {
    for (auto& [id, one] : nodes_) {
      cluster::roster now{id, true};
      for (const auto& other : nodes_) {
        if (other.first != id) now.peers.push_back({other.first, cluster::service_state::present});
      }
      one.core.set_roster(now);
      (void)one.core.tick({});
    }
  }
  void deliver() {
    if (links_.empty()) return;
    const auto link = std::next(links_.begin(), static_cast<int>(random_() % links_.size()));
    const auto [from, to] = link->first;
    const bytes next = link->second.front();
    link->second.pop_front();
    if (link->second.empty()) links_.erase(link);
    if (!nodes_.contains(to)) return;
    nodes_.at(to).core.receive(from, next.view());
    (void)nodes_.at(to).core.tick({});
  }

  std::mt19937_64 random_;
  std::map<node_id, member> nodes_;
  std::map<std::pair<node_id, node_id>, std::deque<bytes>> links_;
  std::map<std::uint64_t, write_status> results_;
  std::uint64_t last_stamp_ = 0;
};

struct watching_node final : record_node::driver {
  void send(const node_id&, bytes encoded) override { sent.push_back(std::move(encoded)); }
  void on_written(shard_index, write_result) override { ADD_FAILURE(); }
  void suspend(shard_index, bool) override {}
  void restore(shard_index, std::vector<record_value>) override {
    served_at_restore = core.copies().served_count();
  }
  /// Receives one message of the other node, whose id is `from`.
  void step(watching_node& other, const node_id& from) {
    (void)core.tick({});
    if (other.sent.empty()) return;
    core.receive(from, other.sent.front().view());
    other.sent.pop_front();
  }

  record_node core{*this, 2, 1};
  std::deque<bytes> sent;
  std::size_t served_at_restore = 0;
};

TEST(Records, AreTakenOverFirstWhereEntitiesWaitForThem) {
  const node_id a_id{0, 1};
  const node_id b_id{0, 2};
  watching_node a;
  watching_node b;
  a.core.set_roster({a_id, true, {{b_id, cluster::service_state::present}}});
  b.core.set_roster({b_id, true, {{a_id, cluster::service_state::present}}});
  shard_index watched = 100;
  while (a.core.copies().route_of(watched).owner != a_id) ++watched;
  a.core.set_watched(watched, true);
  for (int i = 0; i < 1000; ++i) {
    a.step(b, b_id);
    b.step(a, a_id);
  }
  EXPECT_GT(a.core.copies().served_count(), 100U);
  EXPECT_GT(a.served_at_restore, 0U);
  EXPECT_LE(a.served_at_restore, shards::shard_replication::takeovers_max);
}

TEST(Records, KeepEachConfirmedWriteThroughCrashes) {
  for (unsigned seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    record_cluster all(seed);
    for (int round = 0; round < 7; ++round) {
      all.run(98);
      all.replace_a_node();
      all.run(500);
      all.settle();
    }
    all.expect_records_match_answers();
  }
}

}  // namespace
}  // namespace gossamer::entities
