// A replica must tell a new owner if absent nodes may have gone on without its copy.
#include "runtime/shards/shard_replication.hpp"
#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

namespace gossamer::service_tests {
namespace {

using quorum::standing;

class replica_node : public ::testing::Test,
                     private shards::shard_replication::driver,
                     private shards::shard_store {
 protected:
  static constexpr node_id fourth{4, 4};

  static cluster::roster roster_of(const std::vector<node_id>& peers, standing side) {
    cluster::roster members = roster_with({});
    for (const node_id& id : {there, third, fourth}) {
      if (std::ranges::contains(peers, id)) {
        members.peers.push_back({id, service_state::present});
      } else if (id != fourth) {
        members.absent.push_back(id);
      }
    }
    members.votes = {/*has_votes=*/true, side};
    return members;
  }

  /// Gets a copy from `there`, of a shard with these holders that the new node `fourth` would own.
  void get_copy(const std::vector<node_id>& holders) {
    shards::shard_placement rest(2);
    rest.update(roster_of({fourth}, standing::majority), /*is_leaving=*/false);
    meet({there, third}, standing::majority);
    while (placement_.holders_of(shard_) != holders || rest.holders_of(shard_).front() != fourth)
      ASSERT_NE(++shard_, 0);
    (void)is_doubted();
    copies_.receive(there, shards::update{shard_, 1, {}, {1, 0}, {}});
    ASSERT_EQ(is_doubted(), false);
  }

  void meet(const std::vector<node_id>& peers, standing side) {
    placement_.update(roster_of(peers, side), /*is_leaving=*/false);
    copies_.set_roster(roster_of(peers, side));
  }

  /// Lets the shard's owner ask. Returns nothing if it gets no report.
  std::optional<bool> is_doubted() {
    sent_.clear();
    copies_.receive(placement_.holders_of(shard_).front(), shards::survey{1, placement_.digest()});
    const auto reports = all_of_kind<shards::report>(sent_);
    if (reports.empty()) return std::nullopt;
    return std::ranges::contains(reports.front().served_before, shard_);
  }

 private:
  using shard_index = shards::shard_index;

  void send(const node_id&, const shards::message& outgoing) override { sent_.push_back(outgoing); }
  void on_confirmed(shard_index) override {}
  void on_term(shard_index) override {}
  void on_route(shard_index) override {}
  void on_loss(const node_id&) override {}
  shards::shard_page page(shard_index, const std::string&) override { return {}; }
  void merge(shard_index, const bytes&) override {}
  bytes open(shard_index, bool) override { return {}; }
  void apply(shard_index, const bytes&) override {}
  void drop(shard_index) override {}
  [[nodiscard]] std::size_t item_count(shard_index) const override { return 0; }

  seeded_random random_{1};
  shards::shard_replication copies_{*this, *this, random_, 2};
  shards::shard_placement placement_{2};
  shard_index shard_ = 0;
  std::vector<shards::message> sent_;
};
using DoubtedCopies = replica_node;

TEST_F(DoubtedCopies, ExcludeAReplicaThatStaysInTheMajority) {
  get_copy({there, here});
  meet({fourth}, standing::majority);
  EXPECT_EQ(is_doubted(), false);
}

TEST_F(DoubtedCopies, IncludeOneWhoseRemovalMayBeLost) {
  get_copy({there, third});
  meet({fourth}, standing::majority);
  EXPECT_EQ(is_doubted(), true);
}

TEST_F(DoubtedCopies, IncludeOneWhoseAuthorIsOnTheOtherSideOfATie) {
  get_copy({there, here});
  meet({fourth}, standing::keeping);
  EXPECT_EQ(is_doubted(), std::nullopt);
  meet({fourth}, standing::tied);
  EXPECT_EQ(is_doubted(), true);
}

TEST_F(DoubtedCopies, IncludeOneWhoseAuthorStaysAbsentWhenAnotherNodeReturns) {
  get_copy({there, here});
  meet({fourth}, standing::keeping);
  meet({third, fourth}, standing::majority);
  EXPECT_EQ(is_doubted(), true);
}

}  // namespace
}  // namespace gossamer::service_tests
