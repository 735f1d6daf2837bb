#include "runtime/entities/record_node.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace gossamer::entities {

template <class Io>
void fields(Io& io, put& m) {
  io(m.term, m.what.value, m.what.base, m.what.calls, m.what.time);
}

template <class Io>
void fields(Io& io, put_reply& m) {
  io(m.term, m.stamp, m.current);
}

void record_node::send(const node_id& to, const shards::message& what) {
  enqueue(to, wire::write_message(what));
}

void record_node::enqueue(const node_id& to, const bytes& encoded) {
  constexpr std::size_t batch_bytes = std::size_t{128} << 10U;
  std::string& batch = batches_[to];
  wire::put_text(batch, encoded.view());
  if (batch.size() >= batch_bytes) driver_.send(to, bytes(batches_.extract(to).mapped()));
}

void record_node::receive(const node_id& from, std::string_view encoded) {
  for (wire::reader in(encoded); in.left() != 0 && !in.failed();)
    dispatch(from, in.text(in.left()));
}

void record_node::dispatch(const node_id& from, std::string_view encoded) {
  auto read = wire::read_message<record_message>(encoded);
  // A node that becomes a provider later is told that its messages were lost.
  if (!read || !copies_.is_provider(from)) return;
  std::visit(
      [&](auto& m) {
        using kind = std::decay_t<decltype(m)>;
        if constexpr (std::is_same_v<kind, put>) {
          on(from, shards::shard_of(m.what.value.key), m.term, m.what);
        } else if constexpr (std::is_same_v<kind, put_reply>) {
          const shard_index shard = shards::shard_of(m.current.key);
          on(shard, std::move(m));
        } else {
          copies_.receive(from, std::move(m));
        }
      },
      *read);
}

time_point record_node::tick(time_point now) {
  copies_.tick(now);
  for (const shard_index shard : std::exchange(sendable_, {})) send_waiting(shard);
  for (const auto& [to, batch] : std::exchange(batches_, {})) driver_.send(to, bytes(batch));
  const auto blocked = watched_ & copies_.blocked();
  const auto changed = std::exchange(blocked_, blocked) ^ blocked;
  for (std::size_t i = 0; changed.any() && i < shard_count; ++i) {
    if (changed[i]) doubt(static_cast<shard_index>(i));
  }
  const auto wanted = watched_ & unrestored_ & ~blocked_;
  for (std::size_t i = 0; wanted.any() && i < shard_count; ++i) {
    const auto shard = static_cast<shard_index>(i);
    if (!wanted[i] || copies_.term_of(shard) == 0) continue;
    unrestored_.reset(i);
    driver_.restore(shard, store_.values(shard));
    return now;  // One shard in each turn keeps the turns short.
  }
  return sendable_.empty() ? copies_.wake() : now;
}

void record_node::set_watched(shard_index shard, bool is_watched) {
  if (!watched_[shard]) unrestored_.set(shard);
  watched_[shard] = is_watched;
  if (!is_watched) blocked_.reset(shard);
}

void record_node::doubt(shard_index shard) {
  unrestored_.set(shard);
  if (watched_[shard]) driver_.suspend(shard, blocked_[shard]);
}

void record_node::on_pause() {
  copies_.doubt_terms();
  for (std::size_t i = 0; i < shard_count; ++i) doubt(static_cast<shard_index>(i));
}

// -- the writer -----------------------------------------------------------------------------------

void record_node::write(shard_index shard, record_write what) {
  shards_[shard].open.push(std::move(what));
  send_waiting(shard);
}

void record_node::send_waiting(shard_index shard) {
  const auto route = copies_.route_of(shard);
  shards_[shard].open.send_waiting(route, [&](const auto& next) {
    if (route.owner == copies_.roster().self) return on(route.owner, shard, route.term, next.call);
    enqueue(route.owner, wire::write_message(record_message(put{route.term, next.call})));
  });
}

void record_node::on_route(shard_index shard) {
  shards_[shard].open.reroute();
  if (shards_[shard].open.has_waiting()) sendable_.push_back(shard);
}

void record_node::on(shard_index shard, put_reply m) {
  if (m.term != copies_.route_of(shard).term) return;
  auto& open = shards_[shard].open;
  const auto found =
      open.take([&m](const record_write& one) { return one.value.stamp == m.stamp; });
  if (!found) return;
  const auto refusal = found->attempt_count > 1 ? write_status::unknown : write_status::refused;
  if (open.has_waiting()) sendable_.push_back(shard);
  driver_.written(shard, {m.current.stamp == m.stamp ? write_status::stored : refusal, m.stamp,
                          std::move(m.current)});
}

// -- the owner ------------------------------------------------------------------------------------

void record_node::on(const node_id& from, shard_index shard, std::uint64_t term,
                     const record_write& what) {
  if (term == 0 || term != copies_.term_of(shard)) return;
  put_reply reply{term, what.value.stamp, {what.value.key, what.value.stamp}};
  if (const bytes encoded = store_.write(shard, what, term); !encoded.empty()) {
    copies_.write(shard, encoded);
  } else if (auto current = store_.find(shard, what.value.key); current.stamp != reply.stamp) {
    reply.current = std::move(current);
  }
  shards_[shard].held.push(copies_.written(shard), {from, std::move(reply)});
  on_confirmed(shard);
}

void record_node::on_confirmed(shard_index shard) {
  shards_[shard].held.release(copies_.confirmed(shard), [&](held_reply& one) {
    store_.set_answered(shard, one.what.current);
    if (one.to == copies_.roster().self) {
      on(shard, std::move(one.what));
    } else {
      unrestored_.set(shard);
      enqueue(one.to, wire::write_message(record_message(std::move(one.what))));
    }
  });
}

void record_node::on_term(shard_index shard) {
  shards_[shard].held = {};
  unrestored_.set(shard);
  // Entities that move away keep running, because the move waits for their handlers.
  if (copies_.term_of(shard) == 0 && copies_.route_of(shard).owner == copies_.roster().self)
    doubt(shard);
}

}  // namespace gossamer::entities
