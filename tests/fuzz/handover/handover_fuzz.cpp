// Fuzzes the decoders of sessions and entities, and the cores with what they decode. No bytes from
// members may fail a check, break what a core promises its host, or leave a fetch or a call open.
//
// The input is a sequence of steps: passed time, kind of event and peer, number of bytes, bytes.
#include "runtime/base/check.hpp"
#include "runtime/entities/moved_entities.hpp"
#include "runtime/entities/record_store.hpp"
#include "runtime/entities/sharding.hpp"
#include "runtime/recovery/session_handover.hpp"
#include "runtime/shards/view_agreement.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace gossamer;
using namespace gossamer::entities;
using namespace gossamer::session_recovery;
using gossamer::shards::view_agreement;

namespace {

constexpr node_id self{0, 1};

/// Decodes, and checks that the message stays the same when it is written and read again.
template <class Decode>
auto checked(Decode decode, std::string_view input) {
  auto message = decode(input);
  GOSSAMER_CHECK(!message || decode(encode(*message).view()) == message);
  return message;
}

class session_host final : public session_handover::driver {
 public:
  std::variant<offered_session, fetch_result> reserve(const session_claim& claim) override {
    if (claim.offset != 0) return fetch_result::absent;
    ++reserved_count;
    return offered_session{claim.pid, socket_id::parse(claim.pid.text()).value(), {}, 0};
  }
  session_batch reserve_batch(std::size_t) override {
    if (std::exchange(has_given_, true)) return {};
    return {"/", {std::get<offered_session>(reserve(some_claim()))}};
  }
  void release(const session_batch&, bool) override { GOSSAMER_CHECK(reserved_count-- != 0); }
  std::optional<session_states> take(const session_batch&, const barrier_stamps&,
                                     const node_id&) override {
    GOSSAMER_CHECK(reserved_count-- != 0);
    return session_states{{}, {{}}};
  }
  fetch_result prepare(const session_batch&, bool) override {
    ++prepared_count;
    return fetch_result::arrived;
  }
  void install(const session_batch& batch, session_states states, const barrier_stamps&,
               const transfer_cuts&) override {
    GOSSAMER_CHECK(states.sessions.size() == batch.sessions.size());
    discard(batch);
  }
  void discard(const session_batch&) override { GOSSAMER_CHECK(prepared_count-- != 0); }
  [[nodiscard]] bool is_awaited(const session_id&) const override { return true; }
  void fetched(std::uint64_t waiter, fetch_result) override {
    GOSSAMER_CHECK(waiters.erase(waiter) == 1);
  }
  void send(const node_id&, const session_message& m) override {
    GOSSAMER_CHECK(decode_session_message(encode(m).view()) == m);
  }
  void request_barrier(const node_id&, const cluster::barrier_request&) override {}
  void send_barrier(const node_id&, const std::string&, std::uint64_t, std::uint64_t) override {}

  static session_claim some_claim() {
    return {"/", session_id::parse("pppppppppppppppppppp").value(), 0};
  }

  std::set<std::uint64_t> waiters;
  std::size_t reserved_count = 0;
  std::size_t prepared_count = 0;

 private:
  bool has_given_ = false;
};

class entity_driver final : public sharding::driver {
 public:
  void send(const node_id& to, const entity_message&) override { GOSSAMER_CHECK(to != self); }
  void execute(const call_ticket& ticket, shard_index shard, entity_call) override {
    GOSSAMER_CHECK(!stopping.contains(shard));
    running.push_back(ticket);
  }
  void stop_shard(shard_index shard) override { GOSSAMER_CHECK(stopping.insert(shard).second); }
  void import(shard_index, bytes) override {}
  void reload(shard_index) override {}
  void on_finished(std::uint64_t number, call_status status, bytes) override {
    GOSSAMER_CHECK(status != call_status::wrong_term && status <= call_status::unknown);
    GOSSAMER_CHECK(calls.erase(number) == 1);
  }
  std::uint64_t wall_microseconds() override { return 1; }

  std::set<std::uint64_t> calls;
  std::vector<call_ticket> running;
  std::set<shard_index> stopping;
};

class driver {
 public:
  driver() { set_roster("\2"); }

  void step(std::uint8_t wait, std::uint8_t what, std::string_view input) {
    pass(milliseconds(wait * wait / 8));
    const node_id peer{0, 2U + what % 2};
    switch (what >> 4U) {
      case 0: return receive_session(peer, input);
      case 1: return receive_entity(peer, input);
      case 2: return fetch();
      case 3: return barrier({0, 1U + what % 4}, input);
      case 4: return call(input);
      case 5: return work();
      case 6: return set_roster(input);
      case 7: return lose(peer);
      case 8: return leave();
      default: return agreement_.receive(peer, input);
    }
  }

  void check() {
    pass(seconds(60));
    pass(seconds(60));
    GOSSAMER_CHECK(session_host_.waiters.empty() && entity_host_.calls.empty());
    GOSSAMER_CHECK(session_host_.prepared_count == 0 && session_host_.reserved_count == 0);
    GOSSAMER_CHECK(sessions_.is_idle());
  }

 private:
  void pass(duration time) {
    now_ += time;
    if (now_ >= sessions_.wake()) sessions_.tick(now_);
    if (now_ >= entities_.wake()) entities_.tick(now_);
  }
  void receive_session(const node_id& from, std::string_view input) {
    (void)number_in(input);
    if (auto m = checked(decode_session_message, input)) {
      sessions_.receive(from, std::move(*m), now_);
    }
  }
  void receive_entity(const node_id& from, std::string_view input) {
    if (auto m = checked(decode_entity_message, input))
      entities_.receive(from, std::move(*m), now_);
  }
  void fetch() {
    session_host_.waiters.insert(++last_);
    sessions_.fetch(session_host::some_claim(), last_, now_);
  }
  /// For the transfer whose place among this node's numbers is the size of the input.
  void barrier(const node_id& origin, std::string_view input) {
    sessions_.barrier(origin, input.size() << session_handover::lane_bits, ++last_, now_);
  }
  void call(std::string_view key) {
    entity_host_.calls.insert(++last_);
    entities_.call(last_, std::string(key), {}, now_, std::vector<std::string>(key.size() % 2));
  }
  void work() {
    for (const auto& ticket : std::exchange(entity_host_.running, {})) {
      entities_.on_executed(ticket, call_status::done, {}, now_);
    }
    while (!entity_host_.stopping.empty()) {
      const shard_index shard =
          entity_host_.stopping.extract(entity_host_.stopping.begin()).value();
      entities_.on_stopped(shard, {bytes("state")}, now_);
    }
  }
  /// Each byte is the state of one peer.
  void set_roster(std::string_view states) {
    cluster::roster now{self, true};
    for (const char state : states.substr(0, 2)) {
      now.peers.push_back({{0, 2 + now.peers.size()},
                           cluster::service_state(static_cast<std::uint8_t>(state) % 4)});
    }
    sessions_.set_roster(now, now_);
    entities_.set_roster(now, now_);
    agreement_.set_roster(now);
  }
  void lose(const node_id& who) {
    sessions_.lost(who, now_);
    entities_.lost(who, now_);
    agreement_.lost(who);
  }
  void leave() {
    sessions_.leave(now_);
    entities_.leave(now_);
  }

  time_point now_{std::chrono::hours(1000)};
  std::uint64_t last_ = 0;
  session_host session_host_;
  entity_driver entity_host_;
  session_handover sessions_{session_host_, lane_index{0}, 0};
  sharding entities_{entity_host_, {.calls_max = 4, .bytes_max = 64}};
  view_agreement agreement_{[](const node_id&, const bytes&) {}};
};

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  driver d;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  if (const auto moved = read_entities(rest)) {
    GOSSAMER_CHECK(read_entities(write_entities(*moved).view()).value().size() == moved->size());
  }
  if (const auto timers = entity_timers::from_text("timers1:" + std::string(rest)))
    GOSSAMER_CHECK(entity_timers::from_text(timers->text()).value().text() == timers->text());
  entities::record_store records;
  records.merge(0, bytes(rest));
  const bytes page = records.page(0, {}).data;
  records.apply(1, page);
  GOSSAMER_CHECK(records.page(1, {}).data == page);
  while (rest.size() >= 3) {
    const auto wait = static_cast<std::uint8_t>(rest[0]);
    const auto what = static_cast<std::uint8_t>(rest[1]);
    const std::size_t length =
        std::min<std::size_t>(static_cast<std::uint8_t>(rest[2]), rest.size() - 3);
    d.step(wait, what, rest.substr(3, length));
    rest.remove_prefix(3 + length);
  }
  d.check();
  return 0;
}
