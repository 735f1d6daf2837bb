#include "runtime/cluster/message_routing.hpp"
#include "tests/unit/cluster/fixture.hpp"

#include <map>

namespace gossamer::cluster {
namespace {

/// Three nodes that know each other. Batches arrive at once.
class Exchange : public ::testing::Test {
 protected:
  void SetUp() override {
    for (std::uint64_t i = 1; i <= 3; ++i) nodes_.insert_or_assign(i, exchange(settings_));
    for (auto& [i, one] : nodes_) {
      for (auto& [j, other] : nodes_) {
        if (i != j) one.member_up(node_named(j), now_);
      }
    }
    run();
  }
  exchange& node(std::uint64_t number) { return nodes_.at(number); }
  static node_id id(std::uint64_t number) { return {number, number}; }

  /// Delivers batches until none is in flight, and stores what the nodes report.
  void run(std::uint64_t silent = 0) {
    for (bool moved = true; moved;) {
      moved = false;
      for (auto& [i, one] : nodes_) {
        auto effects = one.take(now_);
        for (auto& b : effects.batches) {
          moved = true;
          if (i == silent || b.to == id(silent) || joined(b.parts).size() > mtu_) continue;
          ASSERT_FALSE(node(b.to.low).receive(id(i), joined(b.parts), now_));
        }
        for (auto& d : effects.deliveries) delivered_[i].push_back(std::move(d));
        for (auto& r : effects.requests) requests_.push_back(std::move(r));
        for (auto& a : effects.acks) acks_.push_back(std::move(a));
        for (auto& n : effects.notices) notices_[i].push_back(n);
      }
    }
  }

  /// Lets time pass, while all but the silent node consume what they get.
  void pass(duration d, std::uint64_t silent = 0) {
    for (const time_point end = now_ + d; now_ < end;) {
      now_ += 50ms;
      run(silent);
      for (auto& [i, all] : delivered_) {
        for (const auto& one : all) node(i).consumed(one.from, one.place, now_);
      }
    }
  }
  void reconnect(std::uint64_t a, std::uint64_t b) {
    for (const auto& [one, other] : {std::pair(a, b), std::pair(b, a)}) {
      node(one).connection_lost(id(other), now_);
      node(one).connection_opened(id(other), now_);
    }
  }
  error_code say(std::uint64_t from, std::uint64_t to, std::string_view text) {
    return node(from).send(id(to), server_emit{image_of(text)}, priority::data, now_);
  }
  std::string heard_by(std::uint64_t at) {
    std::string all;
    for (const auto& d : delivered_[at]) all += std::get<server_emit>(d.content).image.json.view();
    return all;
  }
  std::vector<gap_cause> gaps_at(std::uint64_t at) {
    std::vector<gap_cause> causes;
    for (const link_notice& n : notices_[at]) {
      if (n.kind == link_event::gap) causes.push_back(n.cause);
    }
    return causes;
  }
  std::ptrdiff_t count_at(std::uint64_t at, link_event what) {
    return std::ranges::count(notices_[at], what, &link_notice::kind);
  }
  void take_down() { node(1).member_down(id(2), now_); }
  void bring_back() {
    node(1).member_up(node_named(2), now_);
    reconnect(1, 2);
    pass(1s);
  }
  void use_small_limits() {
    settings_.link.window_bytes = settings_.link.queue_bytes_max = 10'000;
    SetUp();
  }

  std::size_t mtu_ = bounds::batch_bytes_max;  // larger batches are lost
  exchange_settings settings_;
  std::map<std::uint64_t, exchange> nodes_;
  std::map<std::uint64_t, std::vector<exchange_effects::delivery>> delivered_;
  std::map<std::uint64_t, std::vector<link_notice>> notices_;
  std::vector<request_outcome> requests_;
  std::vector<ack_outcome> acks_;
  time_point now_ = t0;
};

TEST_F(Exchange, SendsOneMessageToManyInOrder) {
  const std::vector both{id(2), id(3)};
  const broadcast said{image_of("[\"say\"]"), {{"lobby"}, {}}, "x"};
  EXPECT_TRUE(
      node(1)
          .send(both, layer_message{layer::directory, bytes("interest")}, priority::control, now_)
          .empty());
  EXPECT_TRUE(node(1).send(both, said, priority::data, now_).empty());
  run();
  for (const std::uint64_t n : {2, 3}) {
    ASSERT_EQ(delivered_[n].size(), 2U);
    EXPECT_EQ(delivered_[n][0].content,
              message(layer_message{layer::directory, bytes("interest")}));
    EXPECT_EQ(delivered_[n][1].content, message(said));
    EXPECT_EQ(delivered_[n][1].from, id(1));
  }
}

TEST_F(Exchange, LimitsWhatWaitsForAllStalledPeersTogether) {
  settings_.link.all_links_bytes_max = 100'000;
  SetUp();
  ASSERT_FALSE(say(1, 2, std::string(110'000, 'x')));
  ASSERT_FALSE(say(1, 3, "within its share"));
  pass(2s, 1);
  ASSERT_EQ(count_at(1, link_event::discarded), 1);
  EXPECT_EQ(notices_[1][0], (link_notice{id(2), link_event::discarded, 1, gap_cause::overflow}));
}

bytes hello_of(known_versions versions, std::uint64_t window_bytes = 1U << 20U) {
  return encode_hello({versions, window_bytes, false});
}

TEST_F(Exchange, UsesTheNewestVersionThatBothKnow) {
  exchange_settings s;
  exchange one(s);
  const std::vector both{id(2), id(3)};
  one.member_up(node_named(2), now_);
  one.member_up(node_named(3), now_);
  EXPECT_TRUE(one.send(both, broadcast{image_of("[\"a\"]"), {}, "x"}, priority::data, t0).empty());
  ASSERT_FALSE(one.receive(id(2), hello_of({1, version_max}).view(), t0));
  ASSERT_FALSE(one.receive(id(3), hello_of({version_max, 9}).view(), t0));
  ASSERT_FALSE(one.receive(id(2), batch_of({credit{1}}).view(), t0));
  ASSERT_FALSE(one.receive(id(3), batch_of({credit{2}}).view(), t0));
  const auto batches = one.take(t0).batches;
  EXPECT_EQ(batches.size(), 4U);
  for (const auto& b : batches) {
    if (is_hello(joined(b.parts))) continue;
    const auto read = decode(joined(b.parts));
    ASSERT_TRUE(read.has_value());
    EXPECT_EQ(read->head.version, version_max);
    EXPECT_EQ(std::get<broadcast>(read->messages.at(0).content).from, "x");
  }
}

TEST_F(Exchange, NamesBothRangesIfThereIsNoCommonVersion) {
  const error_code why = node(1).receive(id(2), hello_of({8, 9}).view(), now_);
  EXPECT_EQ(why, errc::no_common_version);
  EXPECT_EQ(node(1).reason(id(2), why),
            "no common version: this node knows 7 to 7, and n2 knows 8 to 9");
  EXPECT_EQ(node(1).send(id(2), request_refusal{}, priority::data, now_), errc::no_common_version);
  EXPECT_EQ(node(1).reason(id(2), errc::malformed), "malformed message");
}

TEST_F(Exchange, RepeatsItsHelloUntilThePeerAnswers) {
  exchange_settings s;
  exchange one(s);
  one.member_up(node_named(2), now_);
  ASSERT_FALSE(one.send(id(2), request_refusal{}, priority::data, t0));
  for (const time_point when : {t0, t0 + 1s, t0 + 2s}) {
    EXPECT_LE(one.wake(), when);
    const auto batches = one.take(when).batches;
    ASSERT_EQ(batches.size(), 1U);
    EXPECT_TRUE(decode_hello(joined(batches[0].parts))->asks);
    EXPECT_TRUE(one.take(when).batches.empty());
  }
  ASSERT_FALSE(one.receive(id(2), hello_of({}).view(), t0 + 2s));
  const auto batches = one.take(t0 + 2s).batches;
  ASSERT_EQ(batches.size(), 1U);
  EXPECT_TRUE(
      std::holds_alternative<heartbeat>(decode(joined(batches[0].parts))->of_the_link.at(0)));
}

/// Two nodes of which one has a window of 64 MiB and the other one of 1 MiB.
TEST_F(Exchange, RespectsTheWindowOfThePeer) {
  exchange_settings s;
  s.link.window_bytes = s.link.queue_bytes_max = 64U << 20U;
  exchange sender(s);
  s.link.window_bytes = 1U << 20U;
  exchange receiver(s);
  sender.member_up(node_named(2), now_);
  receiver.member_up(node_named(1), now_);
  const message m = layer_message{layer::actors, bytes(std::string(100'000, 'x'))};
  for (int i = 0; i < 50; ++i) ASSERT_FALSE(sender.send(id(2), m, priority::data, t0));
  std::size_t came = 0;
  for (int i = 0; i < 100; ++i) {
    for (const auto& b : sender.take(t0).batches) {
      ASSERT_FALSE(receiver.receive(id(1), joined(b.parts), t0));
    }
    auto effects = receiver.take(t0);
    came += effects.deliveries.size();
    for (const auto& d : effects.deliveries) receiver.consumed(id(1), d.place, t0);
    for (const auto& b : effects.batches) {
      ASSERT_FALSE(sender.receive(id(2), joined(b.parts), t0));
    }
    ASSERT_LE(sender.outgoing(id(2))->flying_bytes(), 1U << 20U);
  }
  EXPECT_EQ(came, 50U);
}

/// A lane of one node stands still. What is for the others continues.
TEST_F(Exchange, ContinuesForOtherLanesWhenOneIsHeld) {
  const message m = layer_message{layer::actors, bytes(std::string(100'000, 'x'))};
  std::uint64_t came = 0;
  for (int i = 0; i < 1000; ++i) {
    ASSERT_FALSE(node(1).send(id(2), m, priority::data, now_));
    run();
    for (const auto& d : std::exchange(delivered_[2], {})) {
      const lane_set lanes = i % 2 == 0 ? 1 : 2;  // lane 0 is held
      const lane_set now = node(2).assign(d.from, d.place, lanes, priority::data, now_);
      if (now == 2) ++came;
      node(2).consumed(d.from, d.place, now_, 2);
    }
    now_ += 10ms;
  }
  now_ += 1s;
  run();
  EXPECT_EQ(came, 500U);
  std::uint64_t dropped = 0;
  for (const auto& n : notices_[1]) dropped += n.kind == link_event::dropped ? n.count : 0;
  EXPECT_EQ(dropped, node(2).incoming(id(1))->counters().dropped);
  EXPECT_GT(dropped, 400U);
  EXPECT_LE(node(2).incoming(id(1))->held_bytes(lane_index{0}), link_settings{}.window_bytes);
}

TEST_F(Exchange, TellsWhichChangeOfTheDirectoryAMessageNeeds) {
  node(1).set_directory_head(12);
  ASSERT_FALSE(node(1).send(id(2), layer_message{}, priority::data, now_));
  run();
  EXPECT_EQ(delivered_[2].at(0).head, 12U);
}

TEST_F(Exchange, DeliversRequestsAndAnswers) {
  const std::vector both{id(2), id(3)};
  const auto asked = node(1).request(both, count_sockets{{}, "/", {}}, 5s, now_);
  ASSERT_TRUE(asked.has_value());
  run();
  for (const std::uint64_t n : {2, 3}) {
    const auto& question = std::get<count_sockets>(delivered_[n].at(0).content);
    EXPECT_EQ(question.request, *asked);
    ASSERT_FALSE(node(n).send(delivered_[n][0].from, socket_count{question.request, n},
                              priority::control, now_));
  }
  run();
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_TRUE(requests_[0].complete);
  EXPECT_EQ(requests_[0].answers.size(), 2U);
  EXPECT_TRUE(delivered_[1].empty());
}

TEST_F(Exchange, EndsTheWaitForAMemberThatDies) {
  const std::vector both{id(2), id(3)};
  ASSERT_TRUE(node(1).request(both, fetch_sockets{{}, "/", {}}, 5s, now_).has_value());
  run(3);
  ASSERT_FALSE(
      node(2).send(id(1), sockets_found{request_id{1}, 0, true, {}}, priority::control, now_));
  run(3);
  EXPECT_TRUE(requests_.empty());
  node(1).set_ended(id(3), true);
  run();
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_TRUE(requests_[0].complete);
  EXPECT_EQ(requests_[0].gone, std::vector{node_named(3)});
}

TEST_F(Exchange, ReportsMembersThatDoNotAnswerInTime) {
  const std::vector both{id(2), id(3)};
  ASSERT_TRUE(node(1).request(both, count_sockets{{}, "/", {}}, 5s, now_).has_value());
  run();
  EXPECT_EQ(node(1).requests().deadline(), t0 + 5s);
  pass(5s);
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_EQ(requests_[0].missing, (std::vector{node_named(2), node_named(3)}));
}

TEST_F(Exchange, SendsNoRequestsToNodesThatAreNotMembers) {
  const std::vector<node_id> nobody{id(9)};
  ASSERT_TRUE(node(1).request(nobody, count_sockets{{}, "/", {}}, 5s, now_).has_value());
  run();
  EXPECT_EQ(requests_.at(0).gone.size(), 1U);
  EXPECT_EQ(node(1).send(id(9), request_refusal{}, priority::control, now_), errc::unknown_peer);
  EXPECT_EQ(node(1).receive(id(9), batch_of({request_refusal{}}).view(), now_), errc::unknown_peer);
  EXPECT_EQ(node(1).counters().from_strangers, 1U);
}

TEST_F(Exchange, GathersAcksOfAllNodes) {
  const std::vector both{id(2), id(3)};
  const auto asked = node(1).request_acks(both, {{}, 5s, image_of("[\"age\"]"), {}, {}}, now_);
  ASSERT_TRUE(asked.has_value());
  run();
  for (const std::uint64_t n : {2, 3}) {
    const request_id request = std::get<broadcast_ack>(delivered_[n].at(0).content).request;
    const ack_answer said{request, socket_named(static_cast<int>(n)), bytes("[7]"), {}};
    ASSERT_FALSE(node(n).send(id(1), ack_expect{request, 1}, priority::control, now_));
    ASSERT_FALSE(node(n).send(id(1), said, priority::control, now_));
  }
  run();
  ASSERT_EQ(acks_.size(), 1U);
  EXPECT_TRUE(acks_[0].complete);
  EXPECT_EQ(acks_[0].answers.size(), 2U);
}

TEST_F(Exchange, LosesNothingInAReset) {
  ASSERT_FALSE(say(1, 2, "a"));
  run();
  ASSERT_FALSE(say(1, 2, "b"));
  run(2);
  ASSERT_FALSE(say(1, 2, "c"));
  reconnect(1, 2);
  run();
  EXPECT_EQ(heard_by(2), "abc");
  EXPECT_TRUE(notices_[1].empty());
  EXPECT_TRUE(notices_[2].empty());
}

TEST_F(Exchange, KeepsAnIdleLinkAlive) {
  pass(60s);
  EXPECT_TRUE(notices_[1].empty());
  EXPECT_EQ(node(1).state_of(id(2)), link_state::working);
}

TEST_F(Exchange, TimesOutASilentConnectionUnlessBytesArrive) {
  pass(2s, 2);
  node(3).transferred(id(2), true, false, now_);
  pass(1s, 2);
  EXPECT_EQ(notices_[1], (std::vector{link_notice{id(2), link_event::timed_out}}));
  EXPECT_TRUE(notices_[3].empty());
}

TEST_F(Exchange, ReportsAMissingLinkAndLosesNothingIfItReturnsInTime) {
  reconnect(1, 2);
  ASSERT_FALSE(say(1, 2, "a"));
  pass(29s, 2);
  EXPECT_EQ(node(1).state_of(id(2)), link_state::missing);
  EXPECT_EQ(count_at(1, link_event::missing), 1);
  reconnect(1, 2);
  run();
  EXPECT_EQ(count_at(1, link_event::restored), 1);
  EXPECT_EQ(heard_by(2), "a");
  EXPECT_TRUE(gaps_at(2).empty());
}

TEST_F(Exchange, ReportsAGapOnlyAtTheReceiverWhenALinkIsMissingBeyondTheHold) {
  reconnect(1, 2);
  ASSERT_FALSE(say(1, 2, "a"));
  pass(100s, 2);
  ASSERT_FALSE(say(1, 2, "b"));
  reconnect(1, 2);
  run();
  EXPECT_EQ(heard_by(2), "b");
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::unreachable});
  EXPECT_TRUE(gaps_at(1).empty());
}

TEST_F(Exchange, HoldsEventsForAMemberThatIsDownAndResetsTheRest) {
  ASSERT_FALSE(say(1, 2, "a"));
  run();  // It arrives, and is not confirmed.
  ASSERT_FALSE(node(1).send(id(2), service_list{}, priority::control, now_));
  ASSERT_FALSE(say(1, 2, "b"));
  take_down();
  EXPECT_EQ(node(1).send(id(2), service_list{}, priority::control, now_), errc::unknown_peer);
  ASSERT_FALSE(say(1, 2, "c"));
  run(2);
  EXPECT_EQ(node(1).pressure(), 0U);
  pass(59s, 2);
  bring_back();
  EXPECT_EQ(heard_by(2), "abc");
  EXPECT_EQ(count_at(2, link_event::missed), 1);
  EXPECT_TRUE(gaps_at(1).empty());
  EXPECT_TRUE(gaps_at(2).empty());
}

TEST_F(Exchange, ReportsNoGapIfAllThatWasDiscardedHadArrived) {
  ASSERT_FALSE(say(1, 2, "a"));
  run();
  take_down();
  pass(100s, 2);
  bring_back();
  EXPECT_TRUE(gaps_at(2).empty());
}

TEST_F(Exchange, KeepsOnlyANoteOfEventsAfterTheHold) {
  for (std::size_t round = 1; round <= 2; ++round) {
    take_down();
    pass(61s, 2);
    ASSERT_EQ(node(1).absent().size(), 1U);
    ASSERT_FALSE(say(1, 2, "a"));
    run(2);
    EXPECT_TRUE(node(1).absent().empty());
    EXPECT_EQ(node(1).queued_bytes(id(2)), 0U);
    bring_back();
    EXPECT_EQ(gaps_at(2), std::vector(round, gap_cause::partition));
  }
  EXPECT_EQ(heard_by(2), "");
}

TEST_F(Exchange, HoldsNoMoreThanItsQueueTakes) {
  use_small_limits();
  take_down();
  ASSERT_FALSE(say(1, 2, std::string(10'000, 'x')));
  run(2);
  ASSERT_FALSE(say(1, 2, "b"));
  bring_back();
  EXPECT_EQ(heard_by(2), "b");
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
}

TEST_F(Exchange, KeepsARemovalWhenEventsOverflowTheQueue) {
  use_small_limits();
  take_down();
  const sockets_leave removal{"/", {{"user"}, {}}, {"room"}};
  ASSERT_FALSE(node(1).send(id(2), removal, priority::control, now_));
  for (int overflow = 0; overflow < 2; ++overflow) {
    ASSERT_FALSE(say(1, 2, std::string(10'000, 'x')));
    run(2);
  }
  ASSERT_FALSE(say(1, 2, "later"));
  bring_back();
  ASSERT_EQ(delivered_[2].size(), 2U);
  EXPECT_EQ(delivered_[2][0].content, message(removal));
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
}

TEST_F(Exchange, RepeatsAnUnconfirmedRemovalAfterAnOverflowButRunsItOnce) {
  use_small_limits();
  const sockets_leave arrived{"/", {{"user"}, {}}, {"first"}, {}, 1};
  const sockets_disconnect lost{.nsp = "/", .receivers = {{"user"}, {}}, .serial = 2};
  ASSERT_FALSE(node(1).send(id(2), arrived, priority::control, now_));
  run();
  ASSERT_FALSE(node(1).send(id(2), lost, priority::control, now_));
  run(2);
  ASSERT_EQ(node(1).outgoing(id(2))->unconfirmed(), 2U);
  take_down();
  ASSERT_FALSE(say(1, 2, std::string(10'000, 'x')));
  run(2);
  bring_back();
  ASSERT_EQ(delivered_[2].size(), 2U);
  EXPECT_EQ(removal_serial_of(delivered_[2][0].content), 1U);
  EXPECT_EQ(removal_serial_of(delivered_[2][1].content), 2U);
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
}

TEST_F(Exchange, KeepsARemovalWhenAllQueuesTogetherOverflow) {
  settings_.link.all_links_bytes_max = 100'000;
  SetUp();
  take_down();
  const sockets_leave removal{"/", {{"user"}, {}}, {"room"}};
  ASSERT_FALSE(node(1).send(id(2), removal, priority::control, now_));
  ASSERT_FALSE(say(1, 2, std::string(110'000, 'x')));
  pass(2s, 2);
  ASSERT_FALSE(say(1, 2, "later"));
  run(2);
  bring_back();
  ASSERT_EQ(delivered_[2].size(), 2U);
  EXPECT_EQ(delivered_[2][0].content, message(removal));
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
}

TEST_F(Exchange, KeepsTheLatestRemovalsBeyondTheHold) {
  use_small_limits();
  std::uint64_t serial = 0;
  const auto remove = [&] {
    const std::vector to(node(1).absent().begin(), node(1).absent().end());
    (void)node(1).send(to, sockets_leave{"/", {{"user"}, {}}, {"room"}, {}, ++serial},
                       priority::control, now_);
  };
  for (const std::size_t count : {2U, 500U}) {
    delivered_.clear();
    take_down();
    remove();
    ASSERT_FALSE(say(1, 2, "lost"));
    pass(settings_.link.hold_time + 1s, 2);
    for (std::size_t i = 1; i < count; ++i) remove();
    bring_back();
    auto& got = delivered_[2];
    const auto is_report = [](const auto& delivery) {
      return delivery.content == message(removal_report{.has_lost_own = true});
    };
    EXPECT_EQ(std::erase_if(got, is_report), count == 2 ? 0U : 1U);
    ASSERT_GE(got.size(), std::min<std::size_t>(count, 20));
    ASSERT_LE(got.size(), std::min<std::size_t>(count, 100));
    for (std::size_t i = 0; i < got.size(); ++i)
      EXPECT_EQ(removal_serial_of(got[i].content), serial + 1 - got.size() + i);
  }
}

TEST(MessageRouting, SendsRemovalsToAllNodesAndJoinsByTheirRooms) {
  const selection room{{"room"}, {}};
  EXPECT_EQ(selection_of(sockets_leave{"/", room, {"other"}}), nullptr);
  EXPECT_EQ(selection_of(sockets_disconnect{"/", room}), nullptr);
  EXPECT_EQ(selection_of(sockets_close{"/", room}), nullptr);
  EXPECT_NE(selection_of(sockets_join{"/", room, {"other"}}), nullptr);
}

TEST_F(Exchange, ReportsDroppedActorMessagesAsAGapWithoutClients) {
  take_down();
  const layer_message letter{layer::actors, bytes(std::string(1000, 'x')), {}, true};
  for (int i = 0; i < 3; ++i) ASSERT_FALSE(node(1).send(id(2), letter, priority::data, now_));
  EXPECT_LT(node(1).queued_bytes(id(2)), 2000U);
  bring_back();
  EXPECT_TRUE(delivered_[2].empty());
  ASSERT_EQ(gaps_at(2).size(), 1U);
  EXPECT_FALSE(notices_[2].back().affects_clients);
}

TEST_F(Exchange, NamesAHeldMemberWithoutWaitingForIt) {
  const auto ask = [this] {
    requests_.clear();
    EXPECT_TRUE(node(1).request({}, count_sockets{{}, "/", {}}, 5s, now_).has_value());
    run(2);
    return requests_.at(0);
  };
  take_down();
  EXPECT_EQ(ask().missing, std::vector{node_named(2)});
  EXPECT_FALSE(ask().complete);
  node(1).set_ended(id(2), true);
  EXPECT_EQ(ask().gone, std::vector{node_named(2)});
  EXPECT_TRUE(ask().complete);
  pass(61s, 2);
  EXPECT_TRUE(ask().gone.empty());
}

TEST(PeerClock, IgnoresDelayedHeartbeatsAndOneEarlySample) {
  peer_clock its;
  for (int i = 0; i < 20; ++i) its.sample(t0 + seconds(i), t0 + 5h + seconds(i));
  its.sample(t0 + 20s, t0 + 5h + 19s);
  for (int i = 21; i < 25; ++i) its.sample(t0 + seconds(i), t0 + 6h);
  EXPECT_EQ(its.to_local(t0 + 22s, t0 + 6h), t0 + 5h + 22s);
  EXPECT_EQ(its.to_local({}, t0 + 6h), time_point{});
}

TEST_F(Exchange, CountsALinkThatCarriesOnlyHeartbeatsAsMissing) {
  ASSERT_FALSE(say(1, 2, std::string(4000, 'x')));
  mtu_ = 1500;
  for (int i = 0; i < 24; ++i) {
    pass(500ms);
    pass(2500ms, 2);
    reconnect(1, 2);
  }
  EXPECT_EQ(count_at(1, link_event::missing), 1);
  EXPECT_EQ(gaps_at(2).at(0), gap_cause::unreachable);
}

TEST_F(Exchange, ReportsAGapIfThePeerHasForgottenThisNode) {
  node(1).member_gone(id(2));
  node(1).member_up(node_named(2), now_);
  run();
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::partition});
}

TEST_F(Exchange, HasPressureWhileASlowPeerMakesProgress) {
  use_small_limits();
  for (int i = 0; i < 100; ++i) ASSERT_FALSE(say(1, 2, std::string(1000, 'x')));
  run();
  EXPECT_GT(node(1).pressure(), settings_.link.queue_bytes_max);
  pass(5s);
  EXPECT_EQ(node(1).pressure(), 0U);
  EXPECT_EQ(delivered_[2].size(), 100U);
  EXPECT_TRUE(gaps_at(2).empty());
}

TEST_F(Exchange, LosesNothingForALaggingPeerThatCatchesUp) {
  use_small_limits();
  for (int i = 0; i < 100; ++i) ASSERT_FALSE(say(1, 2, std::string(1000, 'x')));
  ASSERT_FALSE(say(1, 3, "x"));
  EXPECT_EQ(node(1).mark_lagging(now_), std::vector{id(2)});
  run();
  EXPECT_EQ(node(1).pressure(), 0U);
  EXPECT_GT(node(1).lagging_pressure(), settings_.link.queue_bytes_max);
  pass(5s);
  EXPECT_FALSE(node(1).outgoing(id(2))->is_lagging());
  EXPECT_EQ(delivered_[2].size(), 100U);
  EXPECT_TRUE(gaps_at(2).empty());
}

TEST_F(Exchange, ForeseesLagFromThePaceOfThePeer) {
  use_small_limits();  // The peer takes about 180 messages a second.
  for (int i = 0; i < 1500; ++i) ASSERT_FALSE(say(1, 2, std::string(1000, 'x')));
  pass(1s);
  EXPECT_TRUE(node(1).mark_lagging(now_, 2s).empty()) << "The pace is not known yet.";
  pass(2s);
  EXPECT_TRUE(node(1).mark_lagging(now_, 30s).empty());
  EXPECT_EQ(node(1).mark_lagging(now_, 2s), std::vector{id(2)});
}

TEST_F(Exchange, TakesTheDelayOfASlowLinkForNoDifferenceOfTheClocks) {
  const time_point sent_at = now_;
  ASSERT_FALSE(say(1, 2, std::string(2U << 20U, 'x')));
  for (int i = 0; i < 20; ++i, now_ += 1s) {
    for (const auto& sent : node(1).take(now_).batches) {
      if (sent.to != id(2)) continue;
      ASSERT_FALSE(node(2).receive(id(1), joined(sent.parts), now_ + 10s));
    }
  }
  EXPECT_EQ(node(2).to_local(id(1), sent_at, now_), sent_at);
}

TEST_F(Exchange, GivesALaggingPeerAGapBeyondTheHeadroomButKeepsRemovals) {
  settings_.link.headroom_bytes = 70'000;
  use_small_limits();
  for (int i = 0; i < 100; ++i) ASSERT_FALSE(say(1, 2, std::string(1000, 'x')));
  ASSERT_FALSE(
      node(1).send(id(2), sockets_leave{"/", {}, {"vault"}, now_, 1}, priority::control, now_));
  run();
  EXPECT_TRUE(gaps_at(2).empty());
  (void)node(1).mark_lagging(now_);
  pass(2s);
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
  EXPECT_TRUE(std::holds_alternative<sockets_leave>(delivered_[2].back().content));
}

TEST_F(Exchange, GivesAStalledPeerAGapAndServesTheOthers) {
  use_small_limits();
  for (int i = 0; i < 100; ++i) {
    for (const std::uint64_t to : {2, 3}) ASSERT_FALSE(say(1, to, std::string(1000, 'x')));
    pass(100ms, 2);
    EXPECT_TRUE(i < 16 || node(1).pressure() < settings_.link.queue_bytes_max) << i;
  }
  EXPECT_EQ(delivered_[3].size(), 100U);
  EXPECT_LE(node(1).outgoing(id(2))->queued_bytes(), settings_.link.queue_bytes_max);
  reconnect(1, 2);
  run();
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::overflow});
  EXPECT_TRUE(gaps_at(3).empty());
}

TEST_F(Exchange, ForgetsTheStateOfAMemberThatLeft) {
  node(1).member_gone(id(2));
  EXPECT_FALSE(node(1).is_up(id(2)));
  EXPECT_EQ(node(1).incoming(id(2)), nullptr);
  node(1).member_down(id(3), now_);
  EXPECT_NE(node(1).incoming(id(3)), nullptr);
}

TEST_F(Exchange, ContinuesWithAnotherIdAfterAGap) {
  ASSERT_FALSE(say(1, 2, "old"));
  nodes_.at(1).renewed(now_);
  nodes_.emplace(4, std::move(nodes_.at(1)));
  nodes_.erase(1);
  for (const std::uint64_t n : {2, 3}) {
    node(n).member_gone(id(1));
    node(n).member_up(node_named(4), now_);
  }
  ASSERT_FALSE(say(4, 2, "new"));
  pass(2s);
  EXPECT_EQ(heard_by(2), "new");
  EXPECT_EQ(gaps_at(2), std::vector{gap_cause::partition});
  EXPECT_EQ(gaps_at(4), std::vector(2, gap_cause::partition));
}

TEST_F(Exchange, EndsRequestsWithItsOldIdByTimeout) {
  const std::vector both{id(2), id(3)};
  ASSERT_TRUE(node(1).request(both, count_sockets{{}, "/", {}}, 5s, now_).has_value());
  (void)node(1).take(now_);
  node(1).renewed(now_);
  const auto ended = node(1).take(now_ + 5s).requests;
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_TRUE(ended[0].timed_out);
  EXPECT_EQ(ended[0].missing, (std::vector{node_named(2), node_named(3)}));
}

}  // namespace
}  // namespace gossamer::cluster
