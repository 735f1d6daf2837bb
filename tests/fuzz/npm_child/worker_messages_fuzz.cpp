// Fuzzes the batches between two workers' children. Each message must survive encoding, and a key
// table that gets the updates must answer each lookup once and agree with its application.
//
// The first change of each update also stands for a local event, which its `account` selects.
#include "gateway/program/npm_child/worker_messages.hpp"
#include "runtime/affinity/key_table.hpp"
#include "runtime/base/check.hpp"

#include <map>
#include <set>

using namespace gossamer;
using namespace gossamer::affinity;

namespace {

class fuzzed_table final : private key_table::listener {
 public:
  fuzzed_table() {
    table_.set_limit(8);
    table_.set_phase(node_phase::serving);
    table_.set_roster(roster_, now_);
  }

  void receive(const key_update& update) {
    table_.receive(roster_.peers[sender_index_].id, update, now_);
    if (!update.changes.empty()) act(update.changes[0].key, update.changes[0].terms.account);
    GOSSAMER_CHECK(table_.flush(now_) > now_);
    GOSSAMER_CHECK(table_.held_count() == keys_.size());
  }

  void finish() {
    GOSSAMER_CHECK(table_.flush(now_ + key_table::lookup_timeout) == time_point::max());
    GOSSAMER_CHECK(open_lookups_.empty());
  }

 private:
  void act(const std::string& key, std::uint64_t choice) {
    cluster::roster::peer& sender = roster_.peers[sender_index_];
    const std::uint64_t amount = choice / 12 % 20;
    switch (choice % 12) {
      case 1:
        open_lookups_.insert(++lookup_count_);
        return table_.locate(key, {lookup_count_, static_cast<lookup_mode>(amount % 3), amount},
                             now_);
      case 2: keys_.erase(key); return table_.release(key, now_);
      case 3:
        if (!keys_.contains(key)) return;
        keys_.at(key).is_used = true;
        return table_.hold(key, tenure(keys_.at(key)), now_);
      case 4: return table_.lost(sender.id);
      case 5: return table_.set_phase(static_cast<node_phase>(amount % 3));
      case 6: now_ += milliseconds(50 * amount); return;
      case 7: sender_index_ = 1 - sender_index_; return;
      case 8: sender.state = static_cast<cluster::service_state>(amount % 5); break;
      case 9: roster_.has_quorum = !roster_.has_quorum; break;
      case 10: roster_.has_joined = !roster_.has_joined; break;
      case 11: ++roster_.self.low; break;
      default: return;
    }
    table_.set_roster(roster_, now_);
  }

  void send(const node_id& target, const key_update&) override {
    GOSSAMER_CHECK(roster_.find(target) != nullptr);
  }
  void on_located(std::uint64_t number, lookup_result, const node_id&) override {
    GOSSAMER_CHECK(open_lookups_.erase(number) == 1);
  }
  void on_taken(const std::string& key, const tenure& terms) override {
    GOSSAMER_CHECK(roster_.has_quorum || keys_.contains(key));
    keys_[key] = terms;
  }
  void on_displaced(const std::string& key, const node_id& holder, bool) override {
    GOSSAMER_CHECK(keys_.erase(key) == 1 && holder != roster_.self);
  }
  void on_lapsed(const std::string&) override { GOSSAMER_CHECK(!roster_.votes.may_keep()); }
  void on_abandoned(std::size_t key_count) override { GOSSAMER_CHECK(key_count != 0); }
  [[nodiscard]] std::uint64_t wall_time_us() const override { return 10; }

  key_table table_{*this};
  cluster::roster roster_{
      {2, 0},
      /*has_joined=*/true,
      {{{1, 0}, cluster::service_state::present}, {{3, 0}, cluster::service_state::present}}};
  std::size_t sender_index_ = 0;
  time_point now_{seconds(1000)};
  std::map<std::string, tenure> keys_;
  std::set<std::uint64_t> open_lookups_;
  std::uint64_t lookup_count_ = 0;
};

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzzed_table table;
  wire::field_reader batch(std::string_view(reinterpret_cast<const char*>(data), size));
  while (!batch.is_at_end() && !batch.failed()) {
    std::string_view input;
    batch(input);
    const auto message = wire::read_message<npm_child::to_worker::message>(input);
    if (!message) continue;
    const bytes encoded = wire::write_message(*message);
    const auto copy = wire::read_message<npm_child::to_worker::message>(encoded.view());
    GOSSAMER_CHECK(copy && wire::write_message(*copy) == encoded);
    if (const auto* const update = std::get_if<key_update>(&*message)) table.receive(*update);
  }
  table.finish();
  return 0;
}
