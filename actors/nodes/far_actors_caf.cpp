#include "actors/nodes/far_actors.hpp"
#include "actors/nodes/known_actors_caf.hpp"
#include "actors/nodes/named_actors_caf.hpp"
#include "actors/nodes/stand_in_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/directory/key_owner.hpp"
#include "runtime/lanes/log_brake.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <caf/actor_registry.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/make_actor.hpp>
#include <caf/scoped_execution_unit.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <stdexcept>
#include <unordered_map>

namespace gossamer::detail {

using cluster::importance;

namespace {

constexpr auto any_number = ~std::uint64_t{0};
constexpr milliseconds repeat_after{100};       // what a full link has refused
constexpr std::size_t urgent_bytes_max = 4096;  // of a letter that may use the reserve of a link

std::string frame_of(actor_frame kind) {
  return {static_cast<char>(kind)};
}

std::string frame_of(actor_frame kind, std::uint64_t number) {
  auto frame = frame_of(kind);
  wire::put_varint(frame, number);
  return frame;
}

void put_name(std::string& frame, const named_actor& one) {
  wire::put_varint(frame, one.actor);
  wire::put_text(frame, one.name);
}

std::string frame_of(const named_actor& one) {
  auto frame = frame_of(actor_frame::names);
  put_name(frame, one);
  return frame;
}

class post_office final : public far_actors,
                          public stand_in::postman,
                          private caf::proxy_registry::backend,
                          private timer,
                          public std::enable_shared_from_this<post_office> {
 public:
  post_office(caf::actor_system& system, lane_group& lanes)
      : system_(system),
        service_(lanes.service().shared_from_this()),
        view_(wall_microseconds()),
        view_now_(view_.now()),
        stand_ins_(system, *this) {
    unit_.system_ptr(&system);
    unit_.proxy_registry_ptr(&stand_ins_);
  }

  void add(const std::string& name, const caf::actor& who) override;
  void remove(const std::string& name) override { names_.remove(name); }
  [[nodiscard]] std::vector<caf::actor> find_all(const std::string& name) override;
  [[nodiscard]] caf::actor find(const std::string& name) override;
  [[nodiscard]] std::uint64_t view() const override { return view_now_; }
  [[nodiscard]] counts counted() const override { return {sent_, received_, refused_}; }

  void open(const node_id& self, sender give) override;
  void met(const node_id& who) override;
  void gone(const node_id& who) override;
  void missed(const node_id& who) override { tell_all(who, true); }
  void renewed(const node_id& self) override;
  void changed() override;
  void receive(const node_id& from, std::string_view frame) override;
  [[nodiscard]] bool is_idle() override;
  void close() override;

  void send(const stand_in& to, caf::mailbox_element_ptr what) override;
  void tell_unlinked() override;

 private:
  struct outgoing {
    node_id to{};  // none: all members
    bytes frame{};
    importance how = importance::control;
    caf::strong_actor_ptr asker{};  // who gets an error if it is refused
    caf::message_id id{};
    caf::actor_id ended = 0;  // the actor whose end this tells
    [[nodiscard]] bool is_letter() const {
      return static_cast<actor_frame>(frame.view().front()) == actor_frame::letter;
    }
  };
  /// A member, and what it wants to know.
  struct peer {
    std::set<caf::actor_id> watched;  // actors of this node
    bool is_behind = false;           // it did not get all frames
  };

  caf::strong_actor_ptr make_proxy(caf::node_id node, caf::actor_id actor) override;
  void set_last_hop(caf::node_id*) override {}

  /// Those with the name, this node's first.
  [[nodiscard]] std::vector<caf::actor> find(const std::string& name, std::size_t at_most);
  void refuse(const caf::error& why, const caf::strong_actor_ptr& asker, caf::message_id id);
  /// False if too much waits.
  bool push(outgoing one);
  void push(const node_id& to, const std::string& frame) { (void)push({to, bytes(frame)}); }
  void push_to_all(const std::string& frame) { push(node_id{}, frame); }

  void run();
  void carry_out(const outgoing& one);
  void tell(const node_id& to, const bytes& frame);
  /// All that the member must know. With `asks` it does the same.
  void tell_all(const node_id& to, bool asks);
  void on_timer(time_point now) override;

  void hello(const node_id& from, wire::reader frame);
  void watch(const node_id& from, caf::actor_id who);
  void letter_arrived(const node_id& from, std::string_view frame);
  [[nodiscard]] arrived_letter::counter unread_of(caf::actor_id who);
  [[nodiscard]] bool is_here(const caf::strong_actor_ptr& who) const {
    return who != nullptr && who->node() == system_.node();
  }
  /// An actor of this node; null if it has gone.
  [[nodiscard]] caf::strong_actor_ptr own_actor(caf::actor_id who);

  caf::actor_system& system_;
  const std::shared_ptr<lane> service_;
  log_brake brake_;
  std::atomic<std::uint64_t> sent_{0};
  std::atomic<std::uint64_t> received_{0};
  std::atomic<std::uint64_t> refused_{0};

  std::shared_mutex gate_;  // exclusive in `close`, shared while the system is used
  bool ended_ = false;
  known_actors known_;
  named_actors names_{[this](const named_actor& one) { push_to_all(frame_of(one)); }};

  std::mutex outbox_mutex_;
  std::vector<outgoing> outbox_;
  std::size_t outbox_bytes_ = 0;
  bool called_ = false;  // the service lane will empty it
  bool is_open_ = false;

  // Only on the service lane.
  sender give_;
  std::vector<char> own_node_;  // CAF's id of this node, as CAF writes it
  directory::view_number view_;
  std::atomic<std::uint64_t> view_now_;
  std::map<node_id, peer> peers_;
  std::vector<outgoing> sending_;
  std::size_t next_ = 0;
  std::unordered_map<caf::actor_id, arrived_letter::counter> unread_;
  std::size_t forget_unread_at_ = 1024;
  caf::scoped_execution_unit unit_;
  caf::proxy_registry stand_ins_;  // last: its end ends the stand-ins
};

// -- names ----------------------------------------------------------------------------------------

void post_office::add(const std::string& name, const caf::actor& who) {
  const auto handle = caf::actor_cast<caf::strong_actor_ptr>(who);
  const char* wrong = nullptr;
  if (name.empty() || name.size() > actor_names::name_bytes_max) {
    wrong = "an actor's name has 1 to 256 bytes";
  } else if (handle == nullptr) {
    wrong = "the actor to be registered is an empty handle";
  } else if (dynamic_cast<const stand_in*>(handle->get()) != nullptr) {
    wrong = "only the actor's own node can register it";
  }
  if (wrong != nullptr) throw std::invalid_argument(std::string("gossamer: ") + wrong);
  const std::shared_lock open(gate_);
  if (ended_) return;
  known_.add(handle);
  if (!names_.add(name, handle)) return;
  // At once if it has ended already.
  handle->get()->attach_functor([weak = weak_from_this(), id = handle->id()] {
    if (const auto self = weak.lock()) self->names_.remove_all(id);
  });
}

std::vector<caf::actor> post_office::find_all(const std::string& name) {
  return find(name, ~std::size_t{0});
}

caf::actor post_office::find(const std::string& name) {
  const auto found = find(name, 1);
  return found.empty() ? caf::actor() : found.front();
}

std::vector<caf::actor> post_office::find(const std::string& name, std::size_t at_most) {
  std::vector<caf::actor> all;
  const std::shared_lock open(gate_);
  if (ended_) return all;
  const auto take = [&](const caf::strong_actor_ptr& found) {
    if (found != nullptr) all.push_back(caf::actor_cast<caf::actor>(found));
  };
  const auto holders = names_.find(name);
  if (holders.here != 0) take(own_actor(holders.here));
  for (const auto& [node, actor] : holders.elsewhere) {
    if (all.size() >= at_most) break;
    take(stand_ins_.get_or_put(node, actor));
  }
  return all;
}

// -- sending --------------------------------------------------------------------------------------

caf::strong_actor_ptr post_office::own_actor(caf::actor_id who) {
  if (auto known = known_.find(who)) return known;
  return system_.registry().get(who);  // CAF notes those whose handles were in messages
}

caf::strong_actor_ptr post_office::make_proxy(caf::node_id node, caf::actor_id actor) {
  const auto home = names_.member_with(node);
  if (!home) return nullptr;  // it has gone, or this node does not know it yet
  push(*home, frame_of(actor_frame::watch, actor));
  caf::actor_config config;
  return caf::make_actor<stand_in, caf::strong_actor_ptr>(actor, node, &system_, config,
                                                          shared_from_this(), *home);
}

void post_office::send(const stand_in& to, caf::mailbox_element_ptr what) {
  const auto id = what->mid;
  outgoing one{.to = to.home(), .id = id};
  if (id.is_request()) one.asker = what->sender;
  if (to.has_ended()) {
    if (!id.is_response()) ++refused_;  // nobody misses a late answer
    return answer_with(caf::sec::request_receiver_down, one.asker, id);
  }
  std::vector<char> frame;
  auto wrong = encode_letter(system_, to, *what, frame);
  if (!wrong && frame.size() > letter_bytes_max) {
    wrong = error_with(errc::message_too_large, std::to_string(frame.size()) + " bytes");
  }
  const bool is_urgent = id.is_response() || what->is_high_priority();
  if (wrong || !is_urgent || frame.size() > urgent_bytes_max) {
    one.how = importance::data;
    if (id.is_response()) one.asker = to.ctrl();  // a short error can take its place
  }
  if (wrong) return refuse(wrong, one.asker, id);
  if (is_here(what->sender)) {
    known_.add(what->sender);
    if (id.is_request()) known_.asks({what->sender, id, to.home(), clock::now()});
  }
  one.frame = bytes(frame.data(), frame.size());
  const auto asker = one.asker;
  if (!push(std::move(one))) refuse(error_with(errc::link_full, "to another node"), asker, id);
}

void post_office::tell_unlinked() {
  if (!brake_.lets("link", clock::now())) return;
  service_->log().warn("an actor of another node cannot be linked to: monitor it");
}

/// Nobody can answer a plain message, so it is only counted, and the log says why.
void post_office::refuse(const caf::error& why, const caf::strong_actor_ptr& asker,
                         caf::message_id id) {
  ++refused_;
  const auto text = system_.render(why);
  if (brake_.lets(text.substr(0, 64), clock::now())) {
    service_->log().warn("a message between actors of two nodes was refused: {}", text);
  }
  answer_with(why, asker, id);
  if (is_here(asker)) known_.answered(asker->id(), id);
}

bool post_office::push(outgoing one) {
  {
    const std::lock_guard lock(outbox_mutex_);
    if (!is_open_) return true;  // there are no others
    const std::size_t at_most = (one.how == importance::data ? 1 : 2) * outbox_bytes_max;
    if (one.is_letter() && outbox_bytes_ + one.frame.size() > at_most) return false;
    outbox_bytes_ += one.frame.size();
    outbox_.push_back(std::move(one));
    if (std::exchange(called_, true)) return true;
  }
  (void)service_->post([self = shared_from_this()] { self->run(); });
  return true;
}

/// A part of the outbox in each turn, because the lane has other work.
void post_office::run() {
  constexpr std::size_t frames_per_turn = 1000;
  if (next_ == sending_.size()) {
    sending_.clear();
    next_ = 0;
    const std::lock_guard lock(outbox_mutex_);
    sending_.swap(outbox_);
    outbox_bytes_ = 0;
  }
  const std::size_t end = std::min(sending_.size(), next_ + frames_per_turn);
  for (; next_ < end; ++next_) carry_out(std::exchange(sending_[next_], {}));
  {
    const std::lock_guard lock(outbox_mutex_);
    called_ = next_ < sending_.size() || !outbox_.empty();
    if (!called_) return;
  }
  (void)service_->post([self = shared_from_this()] { self->run(); });
}

void post_office::carry_out(const outgoing& one) {
  if (one.to == node_id{}) {
    for (const auto& [who, about] : peers_) tell(who, one.frame);
  } else if (one.ended != 0) {
    const auto at = peers_.find(one.to);
    if (at == peers_.end()) return;  // it has gone
    at->second.watched.erase(one.ended);
    tell(one.to, one.frame);
  } else if (!one.is_letter()) {
    tell(one.to, one.frame);
  } else if (!peers_.contains(one.to)) {
    refuse(caf::exit_reason::remote_link_unreachable, one.asker, one.id);
  } else if (const auto failed = give_(one.to, one.frame, one.how)) {
    refuse(error_with(errc::link_full, failed.message()), one.asker, one.id);
  } else {
    ++sent_;
  }
}

/// For all but letters. The member must know them, so all is told again if one is refused.
void post_office::tell(const node_id& to, const bytes& frame) {
  const auto at = peers_.find(to);
  if (at == peers_.end() || at->second.is_behind) return;
  if (!give_(to, frame, importance::control)) return;
  at->second.is_behind = true;
  service_->arm(*this, service_->now() + repeat_after);
}

void post_office::on_timer(time_point) {
  for (auto& [who, about] : peers_) {
    if (std::exchange(about.is_behind, false)) tell_all(who, true);
  }
}

void post_office::tell_all(const node_id& to, bool asks) {
  std::vector<char> frame{static_cast<char>(actor_frame::hello), static_cast<char>(asks)};
  caf::binary_serializer sink(&unit_, frame);
  auto own = system_.node();
  (void)sink(view_.now(), own);
  tell(to, bytes(frame.data(), frame.size()));
  constexpr std::size_t frame_bytes = 32U << 10U;
  auto names = frame_of(actor_frame::names);
  names_.each([&](const named_actor& one) {
    put_name(names, one);
    if (names.size() < frame_bytes) return;
    tell(to, bytes(std::exchange(names, frame_of(actor_frame::names))));
  });
  tell(to, bytes(names));
  tell(to, bytes(frame_of(actor_frame::told)));
  for (const auto& one : stand_ins_.get_all(names_.system_of(to))) {
    // CAF also notes those that could not be made.
    if (one != nullptr) tell(to, bytes(frame_of(actor_frame::watch, one->id())));
  }
}

// -- members --------------------------------------------------------------------------------------

void post_office::open(const node_id& self, sender give) {
  renewed(self);
  give_ = std::move(give);
  caf::binary_serializer sink(&unit_, own_node_);
  auto own = system_.node();
  (void)sink(own);
  const std::lock_guard lock(outbox_mutex_);
  is_open_ = true;
}

/// For the others this is a new node, which has told them nothing.
void post_office::renewed(const node_id& self) {
  names_.renewed(self);
  for (const auto& [who, about] : peers_) tell_all(who, true);
}

void post_office::changed() {
  view_.changed(wall_microseconds());
  view_now_ = view_.now();
  push_to_all(frame_of(actor_frame::new_view, view_.now()));
}

void post_office::met(const node_id& who) {
  changed();
  peers_[who] = {};
  tell_all(who, true);  // what it has told before this moment was dropped
}

void post_office::gone(const node_id& who) {
  if (peers_.erase(who) == 0) return;
  changed();
  if (const auto its_system = names_.forget(who)) stand_ins_.erase(its_system);
  for (const auto& open : known_.lose(who)) {
    answer_with(caf::sec::request_receiver_down, open.asker, open.id);
  }
}

bool post_office::is_idle() {
  const std::lock_guard lock(outbox_mutex_);
  return !called_;
}

void post_office::close() {
  timer::cancel();
  {
    const std::lock_guard lock(outbox_mutex_);
    is_open_ = false;
    outbox_.clear();
  }
  peers_.clear();
  give_ = {};
  names_.forget_members();
  stand_ins_.clear();
  {
    const std::unique_lock alone(gate_);
    ended_ = true;
  }
  known_.clear();
  names_.release_all();
}

// -- receiving ------------------------------------------------------------------------------------

void post_office::receive(const node_id& from, std::string_view bytes_of_frame) {
  if (!peers_.contains(from)) return;
  wire::reader frame(bytes_of_frame);
  switch (static_cast<actor_frame>(frame.u8())) {
    case actor_frame::letter: return letter_arrived(from, bytes_of_frame.substr(1));
    case actor_frame::watch: return watch(from, frame.varint(any_number));
    case actor_frame::hello: return hello(from, frame);
    case actor_frame::new_view: return view_.heard(frame.varint(any_number));
    case actor_frame::ended: {
      const auto who = frame.varint(any_number);
      const auto code = frame.u8();
      const auto category = static_cast<caf::atom_value>(frame.fixed(8));
      const bool has_reason = static_cast<std::uint64_t>(category) != 0;
      return stand_ins_.erase(names_.system_of(from), who,
                              has_reason ? caf::error(code, category) : caf::error());
    }
    case actor_frame::names: {
      std::vector<named_actor> names;
      while (frame.left() != 0) {
        const auto actor = frame.varint(any_number);
        std::string name(frame.text(actor_names::name_bytes_max));
        if (!frame.failed()) names.push_back({std::move(name), actor});
      }
      return names_.hear(from, std::move(names));
    }
    case actor_frame::told: return names_.complete(from);
  }
}

void post_office::hello(const node_id& from, wire::reader frame) {
  const bool asks = frame.u8() != 0;
  const auto rest = frame.take(frame.left());
  std::uint64_t number = 0;
  caf::node_id its_system;
  caf::binary_deserializer source(&unit_, rest.data(), rest.size());
  if (source(number, its_system) || !its_system) return;
  // The member takes this node for alive, so it has no owner that this one replaces unknowingly.
  view_.heard(number);
  changed();
  const auto before = names_.begin(from, its_system);
  if (before && before != its_system) stand_ins_.erase(before);
  if (asks) tell_all(from, false);
}

void post_office::watch(const node_id& from, caf::actor_id who) {
  const auto tell_end = [weak = weak_from_this(), from, who](const caf::error& why) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    auto frame = frame_of(actor_frame::ended, who);
    // An actor that has done its work ends without a reason.
    wire::put_u8(frame, why ? why.code() : 0);
    wire::put_fixed(frame, why ? static_cast<std::uint64_t>(why.category()) : 0, 8);
    (void)self->push({.to = from, .frame = bytes(frame), .ended = who});
  };
  const auto found = own_actor(who);
  if (found == nullptr) return tell_end(caf::exit_reason::unknown);
  if (peers_[from].watched.insert(who).second) found->get()->attach_functor(tell_end);
}

arrived_letter::counter post_office::unread_of(caf::actor_id who) {
  if (unread_.size() >= forget_unread_at_) {
    std::erase_if(unread_, [](const auto& one) { return one.second->load() == 0; });
    forget_unread_at_ = std::max<std::size_t>(1024, 2 * unread_.size());
  }
  auto& found = unread_[who];
  if (found == nullptr) found = std::make_shared<std::atomic<std::size_t>>(0);
  return found;
}

void post_office::letter_arrived(const node_id& from, std::string_view frame) {
  // CAF looks for the actors of this node only in its registry.
  for (const auto who : handles_in(frame, {own_node_.data(), own_node_.size()})) {
    if (const auto found = known_.find(who)) system_.registry().put(who, found);
  }
  letter in;
  const auto wrong = decode_letter(unit_, names_.system_of(from), wire::reader(frame), in);
  if (in.from_here != 0) {
    in.from = own_actor(in.from_here);
    if (in.id.is_request()) known_.answered(in.from_here, in.id);  // it is answered on this node
  }
  const auto to = own_actor(in.to);
  if (wrong) return refuse(wrong, in.id.is_response() ? to : in.from, in.id);
  if (in.id.is_response()) known_.answered(in.to, in.id);
  const std::size_t size = frame.size();
  if (to == nullptr) {
    // Its stand-in will hear of it. Nobody waits for a late answer.
    if (!in.id.is_response()) refuse(caf::sec::request_receiver_down, in.from, in.id);
    return;
  }
  const auto unread = unread_of(in.to);
  if (*unread + size > unread_bytes_max && !in.id.is_response()) {
    return refuse(error_with(errc::link_full, "the actor does not read its messages"), in.from,
                  in.id);
  }
  ++received_;
  to->enqueue(caf::mailbox_element_ptr(new arrived_letter(std::move(in.from), in.id,
                                                          std::move(in.content), size, unread)),
              nullptr);
}

}  // namespace

std::shared_ptr<far_actors> make_far_actors(caf::actor_system& system, lane_group& lanes) {
  return std::make_shared<post_office>(system, lanes);
}

}  // namespace gossamer::detail
