// Several key tables with an ordered queue in each direction. A test decides when messages arrive.
#pragma once

#include "runtime/affinity/key_table.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <numeric>
#include <set>

namespace gossamer::affinity {

using node_numbers = std::vector<std::size_t>;
using lookup_answer = std::pair<lookup_result, node_id>;
/// A key that has gone to another node, and whether that was a conflict.
using key_losses = std::vector<std::pair<std::string, bool>>;

/// A table with all that it has told its application.
struct table_host final : key_table::listener {
  void send(const node_id& target, const key_update& update) override {
    outboxes[target].push_back(update);
  }
  void on_located(std::uint64_t number, lookup_result result, const node_id& node) override {
    EXPECT_TRUE(answers.try_emplace(number, result, node).second) << "a second answer";
  }
  void on_taken(const std::string& key, const tenure& terms) override {
    keys[key] = terms;
    lapsed_keys.erase(key);
  }
  void on_lapsed(const std::string& key) override { lapsed_keys.insert(key); }
  void on_abandoned(std::size_t key_count) override { abandoned_count += key_count; }
  void on_displaced(const std::string& key, const node_id&, bool is_conflict) override {
    EXPECT_EQ(keys.erase(key), 1U) << "the application does not have " << key;
    losses.emplace_back(key, is_conflict);
  }
  [[nodiscard]] std::uint64_t wall_time_us() const override { return clock_us; }

  key_table table{*this};
  cluster::roster roster;
  std::uint64_t clock_us = 1'000'000'000;
  bool is_frozen = false;
  std::map<node_id, std::deque<key_update>> outboxes;
  std::map<std::uint64_t, lookup_answer> answers;
  std::map<std::string, tenure> keys;
  std::set<std::string> lapsed_keys;
  key_losses losses;
  std::size_t abandoned_count = 0;
};

class table_network {
 public:
  /// Starts serving nodes that know each other.
  explicit table_network(std::size_t node_count) {
    while (hosts.size() < node_count) add().table.set_phase(node_phase::serving);
    join_all();
    run();
  }

  table_host& operator[](std::size_t node) { return hosts.at(node); }
  [[nodiscard]] node_id id(std::size_t node) const { return hosts.at(node).roster.self; }
  [[nodiscard]] lookup_answer held_by(std::size_t node) const {
    return {lookup_result::held, id(node)};
  }

  /// Adds a starting node without a roster.
  table_host& add() {
    table_host& host = hosts.emplace_back();
    host.roster = {node_id{hosts.size(), 0}, /*has_joined=*/true};
    host.table.set_limit(100'000);
    return host;
  }
  void push_roster(std::size_t node) { hosts[node].table.set_roster(hosts[node].roster, now); }
  void set_view(std::size_t node, const node_numbers& members) {
    hosts[node].roster.peers.clear();
    for (const std::size_t member : members) {
      if (member == node) continue;
      hosts[node].roster.peers.push_back({id(member), cluster::service_state::present});
      hosts[node].roster.peers.back().host = hosts[member].roster.host;
    }
    push_roster(node);
  }
  /// Makes these nodes see each other, and no other node.
  void join(const node_numbers& members) {
    for (const std::size_t node : members) set_view(node, members);
  }
  void join_all() {
    node_numbers members(hosts.size());
    std::iota(members.begin(), members.end(), 0);
    join(members);
  }

  std::uint64_t locate(std::size_t node, const std::string& key,
                       lookup_mode mode = lookup_mode::claim, std::uint64_t account = 1) {
    hosts[node].table.locate(key, {++lookup_count, mode, account}, now);
    flush(node);
    return lookup_count;
  }
  [[nodiscard]] std::optional<lookup_answer> answer(std::uint64_t number) const {
    for (const table_host& host : hosts) {
      if (host.answers.contains(number)) return host.answers.at(number);
    }
    return std::nullopt;
  }
  /// Looks a key up, and returns the answer if it comes without a timeout.
  std::optional<lookup_answer> ask(std::size_t node, const std::string& key,
                                   lookup_mode mode = lookup_mode::claim,
                                   std::uint64_t account = 1) {
    const std::uint64_t number = locate(node, key, mode, account);
    run();
    return answer(number);
  }
  /// Holds a key as used. `generation_step` is 1 after a handover or a restart.
  void use(std::size_t node, const std::string& key, tenure terms,
           std::uint32_t generation_step = 0) {
    terms.is_used = true;
    terms.generation += generation_step;
    hosts[node].keys[key] = terms;
    hosts[node].table.hold(key, terms, now);
    flush(node);
  }
  void release(std::size_t node, const std::string& key) {
    hosts[node].keys.erase(key);
    hosts[node].table.release(key, now);
    flush(node);
  }
  /// Returns the nodes whose applications have the key.
  [[nodiscard]] node_numbers holders(const std::string& key) const {
    node_numbers nodes;
    for (std::size_t node = 0; node < hosts.size(); ++node) {
      if (hosts[node].keys.contains(key)) nodes.push_back(node);
    }
    return nodes;
  }

  void flush(std::size_t node) { EXPECT_GT(hosts[node].table.flush(now), now); }
  /// Delivers one message. Returns false if none can arrive.
  bool deliver(std::size_t sender, std::size_t target) {
    auto& queue = hosts[sender].outboxes[id(target)];
    if (queue.empty() || hosts[target].is_frozen || stalls.contains({sender, target})) return false;
    hosts[target].table.receive(id(sender), queue.front(), now);
    queue.pop_front();
    flush(target);
    return true;
  }
  /// Lets time pass without a delivery.
  void advance(milliseconds span) {
    now += span;
    for (std::size_t node = 0; node < hosts.size(); ++node) {
      hosts[node].clock_us += static_cast<std::uint64_t>(span.count()) * 1000;
      if (!hosts[node].is_frozen) flush(node);
    }
  }
  /// Lets time pass, and delivers all messages after each step.
  void run(milliseconds span = milliseconds(30), milliseconds step = milliseconds(10)) {
    for (const time_point end = now + span; now < end;) {
      advance(step);
      bool has_delivered = true;
      for (int round = 0; std::exchange(has_delivered, false); ++round) {
        ASSERT_LT(round, 1000) << "the messages do not end";
        for (std::size_t pair = 0; pair < hosts.size() * hosts.size(); ++pair)
          has_delivered |= deliver(pair / hosts.size(), pair % hosts.size());
      }
    }
  }

  std::deque<table_host> hosts;
  std::set<std::pair<std::size_t, std::size_t>> stalls;  // Each pair is a sender and a target.
  time_point now{seconds(1000)};
  std::uint64_t lookup_count = 0;
};

}  // namespace gossamer::affinity
