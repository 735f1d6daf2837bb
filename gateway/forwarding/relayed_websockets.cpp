// Carries the data of a WebSocket between the *front*, the node that has its connection, and the
// node of its session. A *stream* is the number of such a relay, and a *credit* acknowledges bytes
// for flow control.
#include "gateway/forwarding/relayed_websockets.hpp"

namespace gossamer::forwarding {

using transport::post_to_front;
using transport::post_to_websocket;

void relay_end::send_data(bool to_session, bytes data) const {
  counters->bytes += data.size();
  port->send_to(peer, cluster::forward_data{stream, engine, to_session, std::move(data)});
}

bool relay_end::has_backlog() const {
  return port->backlog_for(peer) >= congested_bytes;
}

// -- at the connection ----------------------------------------------------------------------------

void channel_to_other_node::begin() {
  begun_ = true;
  if (!early_data_.empty()) received(std::exchange(early_data_, {}));
  if (closed_) closed();
}
// Sends frames to the client, or aborts its connection if too many bytes wait already.
void channel_to_other_node::give_to_client(const std::vector<shared_frame>& frames) {
  if (front->queued_bytes() <= queued_max_) return front->send(frames);
  counters->count(forward_refusal::too_large);
  front->end(/*at_once=*/true);
}
void channel_to_other_node::received(std::string data) {
  if (begun_) return send_data(/*to_session=*/true, bytes(data));
  early_data_ += data;
}
void channel_to_other_node::sent(std::uint64_t total) {
  if (!begun_) return;
  // The credit is sent in the next turn, so that the credit of all relays of a lane shares one
  // batch.
  (void)home.post([port = port, target = peer,
                   credit = cluster::forward_credit{stream, engine, /*to_session=*/true, total}] {
    port->send_to(target, credit);
  });
}
void channel_to_other_node::closed() {
  closed_ = true;
  if (begun_)
    port->send_to(peer,
                  cluster::forward_close{stream, engine, /*to_session=*/true, /*at_once=*/true});
}

// -- at the session -------------------------------------------------------------------------------

void frames_for_node::add(const relay_end& source, std::vector<shared_frame> frames) {
  lane_batch& lane_state = lanes_[static_cast<std::size_t>(source.home.index())];
  lane_state.batch.add(source.stream, std::move(frames));
  if (lane_state.batch.is_full()) return flush(source);
  if (std::exchange(lane_state.will_flush, true)) return;
  // Relays add their frames at the end of a turn, so a flush at the start of the next turn has the
  // frames of all relays.
  (void)source.home.post([self = shared_from_this(), &lane_state, source] {
    lane_state.will_flush = false;
    self->flush(source);
  });
}

void frames_for_node::flush(const relay_end& source) {
  relay_batch& batch = lanes_[static_cast<std::size_t>(source.home.index())].batch;
  if (batch.empty()) return;
  const std::lock_guard lock(mutex_);
  cluster::forward_frames message = batch.take(sent_frames_);
  message.engine = source.engine;
  for (const auto& frame : message.frames) source.counters->bytes += frame.content.size();
  source.port->send_to(source.peer, std::move(message));
}

void channel_to_front_node::consumed(std::uint64_t total) {
  port->send_to(peer, cluster::forward_credit{stream, engine, /*to_session=*/false, total});
}
void channel_to_front_node::send(std::vector<shared_frame> frames) {
  if (batcher_ != nullptr && relay_batch::takes(frames))
    return batcher_->add(*this, std::move(frames));
  if (batcher_ != nullptr) batcher_->flush(*this);
  // Frames of a turn travel together, but not more than a link takes in one message.
  constexpr std::size_t part_max = 256U << 10U;
  std::string part;
  for (const auto& frame : frames) {
    for (auto rest = frame.wire(); !rest.empty();) {
      const auto size = std::min(rest.size(), part_max - part.size());
      part.append(rest.data(), size);
      rest.remove_prefix(size);
      if (part.size() == part_max) send_data(/*to_session=*/false, bytes(std::exchange(part, {})));
    }
  }
  if (!part.empty()) send_data(/*to_session=*/false, bytes(part));
}
void channel_to_front_node::end(bool at_once) {
  if (batcher_ != nullptr) batcher_->flush(*this);
  port->send_to(peer, cluster::forward_close{stream, engine, /*to_session=*/false, at_once});
}

// -- messages -------------------------------------------------------------------------------------

template <class Message, class AtFront, class AtSession>
bool relayed_websockets::post(const node_id& sender, const Message& message, std::size_t size_bytes,
                              AtFront at_front, AtSession at_session) {
  if (message.to_session) {
    const auto channel = websockets_.find(sender, message.stream);
    if (channel != nullptr)
      post_to_websocket(channel->home, channel, size_bytes, std::move(at_session));
    return channel != nullptr;
  }
  const auto channel = fronts_.find(sender, message.stream);
  if (channel != nullptr) post_to_front(channel->home, channel, size_bytes, std::move(at_front));
  return channel != nullptr;
}

bool relayed_websockets::receive(const node_id& sender, const cluster::forward_data& message) {
  const auto& data = message.payload;
  return post(
      sender, message, data.size(),
      [data](channel_to_other_node& channel) {
        channel.give_to_client({shared_frame::make(frame_kind::raw, {data.view()})});
      },
      [data](channel_to_front_node& channel) {
        if (channel.websocket->received(std::string(data.view()))) return;
        channel.counters->count(forward_refusal::too_large);
      });
}

bool relayed_websockets::receive(const node_id& sender, const cluster::forward_credit& message) {
  const auto total = message.total_bytes;
  return post(
      sender, message, 0,
      [total](channel_to_other_node& channel) {
        if (!channel.front->consumed(total)) channel.counters->count(forward_refusal::malformed);
      },
      [total](channel_to_front_node& channel) {
        if (!channel.websocket->sent(total)) channel.counters->count(forward_refusal::malformed);
      });
}

bool relayed_websockets::receive(const node_id& sender, const cluster::forward_close& message) {
  return post(
      sender, message, 0,
      [at_once = message.at_once](channel_to_other_node& channel) { channel.front->end(at_once); },
      [at_once = message.at_once](channel_to_front_node& channel) {
        if (at_once) return channel.websocket->closed();
        channel.websocket->front_stops();
      });
}

void relayed_websockets::receive(const node_id& sender, const cluster::forward_frames& message) {
  using frame_lists = std::vector<received_frames::frame_list>;
  const auto lists = std::make_shared<const frame_lists>(received_[sender].receive(message));
  using receivers = std::vector<std::pair<std::shared_ptr<channel_to_other_node>, std::size_t>>;
  std::map<lane*, receivers> by_lane;
  for (std::size_t i = 0; i < message.groups.size(); ++i) {
    fronts_.find_each(sender, message.groups[i].streams,
                      [&](std::shared_ptr<channel_to_other_node> channel) {
                        if (channel != nullptr)
                          by_lane[&channel->home].emplace_back(std::move(channel), i);
                      });
  }
  for (auto& [home, channels] : by_lane) {
    const std::size_t cost = transport::relay_message_cost * channels.size();
    (void)home->post(
        [lists, lane_channels = std::move(channels)] {
          for (const auto& [channel, group] : lane_channels) {
            if (channel->front == nullptr) continue;
            const auto& frames = (*lists)[group];
            if (frames) {
              channel->give_to_client(*frames);
            } else {
              channel->front->end(/*at_once=*/true);
            }
          }
        },
        cost);
  }
}

std::shared_ptr<frames_for_node> relayed_websockets::frames_for(const node_id& front,
                                                                std::size_t lanes) {
  auto& batcher = sent_[front];
  // Frame ids must be above the ids of an earlier batcher for that node. The clock ensures this,
  // because nanoseconds grow faster than ids.
  const auto first_id = static_cast<std::uint64_t>(clock::now().time_since_epoch().count());
  if (batcher == nullptr) batcher = std::make_shared<frames_for_node>(lanes, first_id);
  return batcher;
}

void relayed_websockets::close_connections(std::size_t count) {
  for (const auto& channel : fronts_.live_channels(count)) {
    post_to_front(channel->home, channel, 0, [](channel_to_other_node& live_channel) {
      if (!live_channel.front->begin_end()) return;
      live_channel.port->send_to(live_channel.peer,
                                 cluster::forward_close{live_channel.stream, live_channel.engine,
                                                        /*to_session=*/true, /*at_once=*/false});
    });
  }
}

void relayed_websockets::lose(const node_id& peer_id) {
  sent_.erase(peer_id);
  received_.erase(peer_id);
  for (const auto stream : fronts_.streams_of(peer_id)) {
    // The close is not abrupt, so the client still gets the frames that have arrived.
    receive(peer_id, cluster::forward_close{stream, {}, /*to_session=*/false, /*at_once=*/false});
  }
  for (const auto stream : websockets_.streams_of(peer_id)) {
    // The peer may be alive although messages were lost, so it is told to close its end.
    if (const auto channel = websockets_.find(peer_id, stream)) {
      channel->port->send_to(
          peer_id,
          cluster::forward_close{stream, channel->engine, /*to_session=*/false, /*at_once=*/true});
    }
    receive(peer_id, cluster::forward_close{stream, {}, /*to_session=*/true, /*at_once=*/true});
  }
}

}  // namespace gossamer::forwarding
