// Batches the messages between the children of workers, and passes them between the child's lane
// and the service lane, which runs the cluster.
#include "gateway/program/npm_child/worker_channel.hpp"

#include "actors/table/callback_scope.hpp"
#include "gateway/program/npm_child/limit_log.hpp"
#include "runtime/base/siphash.hpp"

#include <array>
#include <deque>
#include <fmt/format.h>
#include <sys/socket.h>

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
      channel.read_socket(sender);  // The sender has written to its socket before it closed that.
      channel.receive(sender, batch.view());
    });
  }
  void on_lost(const node_id& peer_id) override {
    send_reset(peer_id);
    (void)channel_.home_.post([&channel = channel_, peer_id] {
      channel.read_socket(peer_id);  // A peer that leaves may have written its last messages.
      channel.lose(peer_id);
    });
  }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }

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
                               descriptor_exchange& descriptors, std::string_view server_name,
                               receiver& owner)
    : home_(home),
      nodes_(std::move(nodes)),
      descriptors_(descriptors),
      service_name_(fmt::format("keys-{:x}", siphash({}, server_name))),
      receiver_(owner) {
  descriptors_.on_socket_offer = [this](std::string_view offer, unique_fd fd) {
    accept_socket(offer, std::move(fd));
  };
}

void worker_channel::start() {
  if (nodes_ != nullptr) return nodes_->serve(service_name_, std::make_shared<service_end>(*this));
  (void)home_.post([this] { set_roster({{}, /*has_joined=*/true}); });
}

void worker_channel::set_roster(const cluster::roster& members) {
  const detail::callback_scope scope(home_);
  for (const auto& member : roster_.peers) read_socket(member.id);  // It may be about to go.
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
  entry->second.socket.reset();
  entry->second.writes_to_socket = false;
  entry->second.backlog_bytes = entry->second.batch.text.size();
  receiver_.on_lost(peer_id);
  request_flush();
}

void worker_channel::reset(const node_id& peer_id) {
  peers_.at(peer_id).batch.text.clear();  // These messages would follow the lost ones.
  send(peer_id, to_worker::reset{});
  lose(peer_id);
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
    } else if (const auto* const beginning = std::get_if<to_worker::socket_begins>(&*message)) {
      on_socket_begins(sender, beginning->number);
    } else {
      receiver_.on_message(sender, *message);
    }
  }
  peer_state.unreported_bytes += batch.size();
  if (peer_state.unreported_bytes >= report_step_bytes)
    send(sender, to_worker::consumed{std::exchange(peer_state.unreported_bytes, 0)});
  // Only a peer that sends has this node in its roster, and so can accept an offer.
  if (peer_state.socket == nullptr && roster_.self < sender) offer_socket(sender, peer_state);
}

bool worker_channel::has_room(const node_id& target, std::size_t size_bytes) const {
  const auto entry = peers_.find(target);
  if (entry == peers_.end()) return false;
  if (entry->second.backlog_bytes + size_bytes <= backlog_bytes_max) return true;
  log_limit(home_,
            "128 MiB wait for another worker, so clients and requests that need it are ended");
  return false;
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
  for (auto& [id, peer_state] : peers_) send_batch(id, peer_state);
}

void worker_channel::flush_before_leaving(duration timeout) {
  flush();
  const time_point deadline = clock::now() + timeout;
  for (const auto& [id, peer_state] : peers_) {
    if (peer_state.socket != nullptr) peer_state.socket->await_written(deadline);
  }
}

void worker_channel::send_batch(const node_id& target, peer& peer_state) {
  if (peer_state.batch.text.empty()) return;
  std::string text = std::exchange(peer_state.batch.text, {});
  if (peer_state.writes_to_socket) return peer_state.socket->write(std::move(text));
  if (target != roster_.self) return nodes_->send(service_name_, target, bytes(text));
  (void)home_.post([this, target, batch = std::move(text)] { receive(target, batch); });
}

// -- the Unix socket to a child of this host ------------------------------------------------------

void worker_channel::offer_socket(const node_id& target, peer& peer_state) {
  constexpr seconds offer_interval{1};
  if (home_.now() < peer_state.next_offer_at) return;
  peer_state.next_offer_at = home_.now() + offer_interval;
  const auto* const member = roster_.find(target);
  std::array<int, 2> ends{};
  if (member == nullptr || !member->tag ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return;
  unique_fd own_end(ends[0]);
  const unique_fd other_end(ends[1]);
  const to_worker::socket_offer offer{roster_.self, target, ++offer_count_};
  if (descriptors_.offer_socket(*member->tag, wire::write_fields(offer).view(), other_end.get()))
    add_socket(target, offer.number, std::move(own_end));
}

void worker_channel::accept_socket(std::string_view encoded_offer, unique_fd fd) {
  const auto offer = wire::read_fields<to_worker::socket_offer>(encoded_offer);
  if (!offer || offer->target != roster_.self) return;
  const auto entry = peers_.find(offer->sender);
  if (entry == peers_.end() || entry->second.socket != nullptr) return;
  add_socket(offer->sender, offer->number, std::move(fd));
  if (entry->second.socket != nullptr) begin_writing(offer->sender, entry->second);
}

void worker_channel::add_socket(const node_id& peer_id, std::uint64_t number, unique_fd fd) {
  // The key of the entry lives as long as its socket.
  const auto entry = peers_.find(peer_id);
  peer& peer_state = entry->second;
  peer_state.socket_number = number;
  peer_state.socket = std::make_unique<worker_socket>(
      home_, std::move(fd), [this, &sender = entry->first] { read_socket(sender); });
  if (peer_state.socket->has_ended()) peer_state.socket.reset();
}

void worker_channel::begin_writing(const node_id& target, peer& peer_state) {
  send(target, to_worker::socket_begins{peer_state.socket_number});
  send_batch(target, peer_state);
  peer_state.writes_to_socket = true;
}

void worker_channel::on_socket_begins(const node_id& sender, std::uint64_t number) {
  peer& peer_state = peers_.at(sender);
  if (peer_state.socket == nullptr || peer_state.socket_number != number) return reset(sender);
  peer_state.socket->start_reading();
  if (!peer_state.writes_to_socket) begin_writing(sender, peer_state);
}

void worker_channel::read_socket(const node_id& sender) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end() || entry->second.socket == nullptr) return;
  peer& peer_state = entry->second;
  receive(sender, peer_state.socket->read());
  if (peer_state.socket == nullptr || !peer_state.socket->has_ended()) return;
  if (peer_state.writes_to_socket) return reset(sender);
  peer_state.socket.reset();  // The peer has refused the offer.
}

}  // namespace gossamer::npm_child
