// Batches the messages between the children of workers, and passes them between the child's lane
// (event-loop thread) and the service lane, which runs the cluster.
#include "gateway/program/npm_child/worker_channel.hpp"

#include "actors/table/callback_scope.hpp"
#include "runtime/base/siphash.hpp"

#include <deque>
#include <fmt/format.h>

namespace gossamer::npm_child {

/// Passes the cluster's calls on to the channel's lane. Runs on: the service lane.
class worker_channel::service_end final : public cluster::service {
 public:
  explicit service_end(worker_channel& channel) : channel_(channel) {}

  // A peer that returns may not know that this node has meanwhile ended what the two shared.
  void on_roster(const cluster::roster& members) override {
    constexpr std::size_t departed_max = 1024;
    for (const auto& member : roster_.peers) {
      if (member.serves() && members.find(member.id) == nullptr) departed_.push_back(member.id);
      if (departed_.size() > departed_max) departed_.pop_front();
    }
    for (const auto& member : members.peers) {
      if (member.serves() && std::erase(departed_, member.id) != 0) send_reset(member.id);
    }
    roster_ = members;
    (void)channel_.home_.post([&channel = channel_, members] { channel.set_roster(members); });
  }
  void on_message(const node_id& sender, bytes message) override {
    (void)channel_.home_.post([&channel = channel_, sender, batch = std::move(message)] {
      channel.receive(sender, batch.view());
    });
  }
  void on_lost(const node_id& peer_id) override {
    send_reset(peer_id);
    (void)channel_.home_.post([&channel = channel_, peer_id] { channel.lose(peer_id); });
  }
  [[nodiscard]] bool is_relayed() const override { return true; }

 private:
  void send_reset(const node_id& target) const {
    const bytes message = wire::write_message(to_worker::message(to_worker::reset{}));
    channel_.nodes_->send(channel_.service_name_, target, wire::write_fields(message));
  }

  worker_channel& channel_;
  cluster::roster roster_;
  std::deque<node_id> departed_;
};

worker_channel::worker_channel(lane& home, std::shared_ptr<cluster::service_channel> nodes,
                               std::string_view server_name, receiver& owner)
    : home_(home),
      nodes_(std::move(nodes)),
      service_name_(fmt::format("keys-{:x}", siphash({}, server_name))),
      receiver_(owner) {}

void worker_channel::start() {
  if (nodes_ != nullptr) return nodes_->serve(service_name_, std::make_shared<service_end>(*this));
  (void)home_.post([this] { set_roster({{}, /*has_joined=*/true}); });
}

void worker_channel::set_roster(const cluster::roster& members) {
  const detail::callback_scope scope(home_);
  // If this node has got a new id, the peers have ended all that they shared with the old id.
  const bool is_renewed = members.self != roster_.self;
  roster_ = members;
  auto former_peers = std::exchange(peers_, {});
  const auto keep = [&](const node_id& id) {
    if (!is_renewed) peers_.insert(former_peers.extract(id));
    peers_.try_emplace(id);
  };
  keep(members.self);
  for (const auto& member : members.peers) {
    if (member.serves()) keep(member.id);
  }
  receiver_.on_roster();
  for (const auto& [id, peer_state] : former_peers) receiver_.on_lost(id);
  request_flush();
}

void worker_channel::lose(const node_id& peer_id) {
  const auto entry = peers_.find(peer_id);
  if (entry == peers_.end()) return;
  const detail::callback_scope scope(home_);
  entry->second.backlog_bytes = entry->second.batch.text.size();
  receiver_.on_lost(peer_id);
  request_flush();
}

void worker_channel::receive(const node_id& sender, std::string_view batch) {
  constexpr std::size_t report_step_bytes = 256U << 10U;
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return;
  peer& peer_state = entry->second;
  const detail::callback_scope scope(home_);
  for (wire::field_reader reader(batch); !reader.is_at_end() && !reader.failed();) {
    std::string_view encoded;
    reader(encoded);
    const auto message = wire::read_message<to_worker::message>(encoded);
    if (!message) continue;
    if (const auto* const report = std::get_if<to_worker::consumed>(&*message)) {
      peer_state.backlog_bytes -= std::min(peer_state.backlog_bytes, report->size_bytes);
    } else if (std::holds_alternative<to_worker::reset>(*message)) {
      lose(sender);
    } else {
      receiver_.on_message(sender, *message);
    }
  }
  peer_state.unreported_bytes += batch.size();
  if (peer_state.unreported_bytes >= report_step_bytes)
    send(sender, to_worker::consumed{std::exchange(peer_state.unreported_bytes, 0)});
}

bool worker_channel::has_room(const node_id& target, std::size_t size_bytes) const {
  const auto entry = peers_.find(target);
  return entry != peers_.end() && entry->second.backlog_bytes + size_bytes <= backlog_bytes_max;
}

void worker_channel::send(const node_id& target, const to_worker::message& message) {
  constexpr std::size_t kept_bytes_max = 64U << 10U;
  const auto entry = peers_.find(target);
  if (entry == peers_.end()) return;
  peer& peer_state = entry->second;
  const std::size_t old_bytes = peer_state.batch.text.size();
  std::visit([&](const auto& content) { scratch_(message.index(), content); }, message);
  peer_state.batch(scratch_.text);
  peer_state.backlog_bytes += peer_state.batch.text.size() - old_bytes;
  scratch_.text.clear();
  if (scratch_.text.capacity() > kept_bytes_max) scratch_.text.shrink_to_fit();
  request_flush();
}

void worker_channel::request_flush() {
  if (!is_flushing_) home_.mark_dirty(*this);
}

void worker_channel::flush() {
  is_flushing_ = true;
  receiver_.before_flush();
  is_flushing_ = false;
  for (auto& [id, peer_state] : peers_) {
    if (peer_state.batch.text.empty()) continue;
    bytes batch(std::exchange(peer_state.batch.text, {}));
    if (id == roster_.self) {
      (void)home_.post([this, self = id, batch] { receive(self, batch.view()); });
    } else {
      nodes_->send(service_name_, id, std::move(batch));
    }
  }
}

}  // namespace gossamer::npm_child
