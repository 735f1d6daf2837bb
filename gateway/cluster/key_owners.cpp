#include "gateway/cluster/key_owners.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/directory/key.hpp"
#include "runtime/directory/key_owner.hpp"
#include "runtime/lanes/lane.hpp"

#include <algorithm>
#include <tuple>

namespace gossamer::detail {
namespace {

constexpr std::size_t earlier_views_max = 16;

bool is_living(const node::member_view& one) {
  return one.state == membership::status::alive || one.state == membership::status::suspect;
}

}  // namespace

key_owners::key_owners(lane_group& lanes, caller call, std::uint64_t fence)
    : service_driver("owners", lanes, nullptr),
      call_(std::move(call)),
      agreement_([this](const node_id& to, bytes message) { send(to, std::move(message)); }),
      latest_(std::make_shared<const state>(state{{{""}, {{}}, 0}, true, {}, fence})) {}

void key_owners::enter(const std::shared_ptr<cluster::service_channel>& port) {
  set_channel(port);
  {
    const std::lock_guard lock(mutex_);
    latest_ = std::make_shared<const state>();
  }
  start();
}

// -- who owns a key -------------------------------------------------------------------------------

key_owners::candidates key_owners::candidates_in(const node::cluster_view& view) {
  const bool any_stays = std::ranges::any_of(
      view.members, [](const auto& one) { return is_living(one) && !one.record.leaving; });
  std::vector<const membership::member_record*> all;
  for (const auto& one : view.members) {
    if (is_living(one) && !(any_stays && one.record.leaving)) all.push_back(&one.record);
  }
  std::ranges::sort(all, {}, [](const auto* one) { return std::tie(one->name, one->epoch); });
  candidates found;
  for (const auto* const one : all) {
    if (!found.names.empty() && found.names.back() == one->name) continue;
    if (one == &view.members.front().record) found.self = found.names.size();
    found.names.push_back(one->name);
    found.ids.push_back(one->id);
  }
  return found;
}

std::size_t key_owners::candidates::owner_of(const std::string& key) const {
  return static_cast<std::size_t>(directory::owner_of(key, names) - names.data());
}

std::optional<key_owner> key_owners::state::owner_of(const std::string& key) const {
  if (now.names.empty()) return key_owner{};
  const std::size_t owner = now.owner_of(key);
  const auto was_here = [&](const candidates& then) { return then.owner_of(key) == then.self; };
  const bool here = owner == now.self;
  if (here && !is_agreed && (earlier.empty() || !std::ranges::all_of(earlier, was_here))) return {};
  return key_owner{now.names[owner], here, fence};
}

std::shared_ptr<const key_owners::state> key_owners::latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

key_owner key_owners::owner_of(const std::string& key) const {
  return has_ended_ ? key_owner{} : latest()->owner_of(key).value_or(key_owner{});
}

// -- the service lane -----------------------------------------------------------------------------

void key_owners::update(const node::cluster_view& view) {
  state next = *latest();
  auto now = view.has_joined && view.is_member ? candidates_in(view) : candidates{};
  std::uint64_t new_view = 0;
  if (now != next.now) {
    if (next.is_agreed || !next.earlier.empty()) next.earlier.push_back(next.now);
    if (next.now.names.empty() || next.earlier.size() > earlier_views_max) next.earlier.clear();
    next.now = std::move(now);
    next.is_agreed = false;
    std::string described;
    for (const node_id& id : next.now.ids) described += id.text();
    new_view = agreement_.change(directory::siphash({}, described), view.at);
  }
  const bool is_alone = std::ranges::count_if(view.members, is_living) == 1;
  next.is_agreed = next.is_agreed || is_alone || agreement_.is_agreed(view.at);
  const auto& self = view.members.front().record;
  next.fence = view.number;
  next.life = self.leaving ? decltype(next.life){} : std::pair(self.epoch, view.refutations);
  publish(std::move(next), new_view);
}

void key_owners::check_agreement() {
  const auto now = latest();
  if (now->is_agreed || !agreement_.is_agreed(lane::current()->now())) return;
  state next = *now;
  next.is_agreed = true;
  publish(std::move(next), 0);
}

// `new_view` is announced when the handlers have run; 0 if there is none.
void key_owners::publish(state next, std::uint64_t new_view) {
  if (next.is_agreed) next.earlier.clear();
  const auto now = std::make_shared<const state>(std::move(next));
  const std::lock_guard lock(mutex_);
  const auto before = std::exchange(latest_, now);
  if (new_view == 0 && now->is_agreed == before->is_agreed && now->life == before->life) return;
  const auto released = [self = shared(), new_view] {
    self->agreement_.released(new_view);
    self->check_agreement();
  };
  const auto service = lane::current()->shared_from_this();
  if (!is_watched_) {
    if (new_view != 0) (void)service->post(released);
    return;
  }
  call_([self = shared(), now, new_view, service, released] {
    for (watched_key& each : self->keys_) compare(each, *now);
    if (new_view != 0) (void)service->post(released);
  });
}

void key_owners::on_leave() {
  leaves_at_ = service_lane().now() + timeouts::owner_handlers();
  call_([self = shared()] {
    self->have_handlers_run_ = true;
    self->request_turn();
  });
}

bool key_owners::has_left() const {
  return have_handlers_run_ || service_lane().now() >= leaves_at_;
}

void key_owners::on_roster(const cluster::roster& now) {
  agreement_.set_roster(now);
  check_agreement();
}

void key_owners::on_message(const node_id& from, bytes message) {
  agreement_.receive(from, message.view());
  check_agreement();
}

// -- the first lane -------------------------------------------------------------------------------

void key_owners::watch(std::string key, handler tell) {
  const std::lock_guard lock(mutex_);
  is_watched_ = true;
  call_([self = shared(), now = latest_,
         added = watched_key{std::move(key), std::move(tell)}]() mutable {
    compare(self->keys_.emplace_back(std::move(added)), *now);
  });
}

void key_owners::compare(watched_key& of, const state& now) {
  const auto owner = now.owner_of(of.key);
  if (!owner) return;
  const auto life = owner->here ? now.life : decltype(now.life){};
  const bool is_same = owner->node == of.last.node && owner->here == of.last.here;
  of.last = *owner;
  if (life <= std::exchange(of.life, life) && is_same) return;
  const auto tell = [&](const key_owner& what) {
    try {
      of.tell(what);
    } catch (...) {
      lane::current()->report_exception();
    }
  };
  // Others have suspected this node, so one of them may have owned the key in between.
  if (is_same) tell({});
  tell(*owner);
}

}  // namespace gossamer::detail
