// Lets a program watch the members of its cluster, find actors on other nodes, and choose one node
// for a job. Include this header to use `server::cluster`.
//
//     gossamer::options options;
//     options.cluster = {.listen = "0.0.0.0:7946", .join = {"10.0.0.1"}, .secret_file = "secret"};
//     gossamer::server io(options);
//     io.cluster().on_member([](const gossamer::member& peer) { log(text(peer.state)); });
//
// docs/cluster.md describes how nodes find and watch each other.
#pragma once

#include "gossamer/gap.hpp"
#include "gossamer/plain_function.hpp"
#include "gossamer/result.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace caf {
class actor;
class actor_system;
template <class...>
class typed_actor;
}  // namespace caf

namespace gossamer {

/// The states are an ordered scale from healthy to gone. Up to `suspect`, a node counts as alive.
enum class member_state : std::uint8_t {
  up,
  suspect,  // The node does not answer, but is still a member.
  down,     // The node counts as failed, but may return.
  left,     // The node has said goodbye, or was restarted.
};
/// Returns `up`, `suspect`, `down` or `left`.
[[nodiscard]] std::string_view text(member_state state);

/// A node of the cluster.
struct member {
  std::string name;
  std::string id;       // 32 hexadecimal digits, which are new for each start of the process.
  std::string address;  // The address at which other nodes reach the member.
  member_state state = member_state::up;
  std::chrono::system_clock::time_point since;  // The time when the member entered `state`.
  std::string version;                          // The member's version of gossamer.
  // The next three fields describe this node's link to the member. `on_member` does not set them.
  bool linked = false;
  std::size_t queued_bytes = 0;  // The bytes that wait to be sent to the member.
  std::chrono::microseconds round_trip{};

  bool leaving = false;  // True if the member is up, but closes its clients and will leave.
};

/// The node that looks after a key.
struct key_owner {
  std::string node;         // The owner's name, which is empty without a cluster.
  bool here = false;        // True if this node is the owner.
  std::uint64_t fence = 0;  // A number that is higher for each later owner, or 0 if not yet known.
};

/// Says how much of its cluster a node reaches.
struct cluster_status {
  /// The node still looks for its cluster, as `cluster_options::join_time` says. What it sends to
  /// other nodes waits until then.
  bool is_joining = false;
  /// The node reaches fewer than `cluster_options::members_min` members, or another node has its
  /// name.
  bool lacks_members = false;
  /// The names of the silent members for which this node holds messages.
  std::vector<std::string> missing{};
  /// The seeds of a new node that serves although it has reached no other host yet. Its removals
  /// may then have reached nobody. The list is empty after `cluster_options::hold_time`.
  std::vector<std::string> unreached_seeds{};
};

namespace detail {
class cluster_side;
// <gossamer/actors.hpp> defines these two.
template <class Handle>
struct typed_handle;
template <class Factory>
struct actor_factory;
}  // namespace detail

/// The cluster as one node sees it. It is a cheap value for any thread, and may outlive the server.
class cluster_handle {
 public:
  explicit cluster_handle(std::shared_ptr<detail::cluster_side> side) : side_(std::move(side)) {}

  /// Starts the node, if the server has not done so: its first `listen` does. Call it for a server
  /// that has no clients, which `server::run` then makes ready. Does nothing without a cluster. Do
  /// not call it on a lane. Errors: those of the system, e.g. address in use. The log has the
  /// reason as a sentence.
  [[nodiscard]] result<void> join();
  /// Returns this node first, and then the other nodes by name, including nodes that are down or
  /// have left lately. The list is up to a second old, and is empty before the node starts.
  [[nodiscard]] std::vector<member> members() const;
  /// Returns this node as a member. Its name is empty before the node starts.
  [[nodiscard]] member self() const;
  /// Returns a status that is up to a second old. Without a cluster, and before the node starts,
  /// the status has its default values.
  [[nodiscard]] cluster_status status() const;
  /// Calls `handler(member)` for each change of another node's state, in order. A node and its
  /// replacement have one name, so after the end of one, the other is reported again. Runs on: the
  /// first lane.
  void on_member(const plain_function<void(const member&)>& handler);
  /// Calls `handler(gap)` after messages of a living node or of Redis were lost for this server.
  /// Equal gaps within a second are one call. Runs on: the first lane.
  void on_gap(const plain_function<void(const gap&)>& handler);

  // -- actors. Include <gossamer/actors.hpp> ------------------------------------------------------

  /// Lets all nodes find the actor by this name, until the actor or its node ends. The name keeps
  /// the actor alive. Each node may have one actor with the name, and a later actor takes its
  /// place. Other nodes know the name a moment later.
  /// Errors: throws std::invalid_argument for an empty handle, an actor of another node, a name
  /// that does not have 1 to 256 bytes or is that of a singleton here, and the 65,537th name of a
  /// node.
  void register_actor(std::string_view name, const caf::actor& actor);
  template <class First, class... Rest>
  void register_actor(std::string_view name, const caf::typed_actor<First, Rest...>& actor) {
    register_actor(name, detail::typed_handle<caf::typed_actor<First, Rest...>>::untyped(actor));
  }
  void unregister_actor(std::string_view name);
  /// Returns this node's actor with the name, or else an actor of another node. The choice is
  /// stable while the same nodes have the name. The handle is empty if no node has the name.
  ///
  /// A handle to an actor of another node can be sent to, asked, monitored, linked to, and passed
  /// on in messages, like any other handle. What one actor sends to another arrives in order. A
  /// request that does not arrive gets its timeout, or an error of category `gossamer`
  /// (`unknown_message_type`, `message_too_large`, `link_full`). Other lost messages are counted in
  /// `/metrics`, and the log says why. Register the types of messages in both programs, with
  /// `options::actor_system`.
  [[nodiscard]] caf::actor find(std::string_view name) const;
  /// Returns the actors with this name on all nodes.
  [[nodiscard]] std::vector<caf::actor> find_all(std::string_view name) const;
  /// These two functions return handles of a `caf::typed_actor`. An actor that lacks some of its
  /// signatures comes last. One that lacks all is left out, and logged.
  template <class Handle>
  [[nodiscard]] Handle find(std::string_view name) const {
    using typed = detail::typed_handle<Handle>;
    const std::vector<Handle> matches = typed::from(find_matching(name, 1, typed::signatures));
    return matches.empty() ? Handle() : matches.front();
  }
  template <class Handle>
  [[nodiscard]] std::vector<Handle> find_all(std::string_view name) const {
    using typed = detail::typed_handle<Handle>;
    return typed::from(find_matching(name, SIZE_MAX, typed::signatures));
  }

  /// Calls `handler(actors)` with the result of `find_all`, now and after each change. For a
  /// singleton, it gets the running instance or nothing, also after each restart. Runs on: the
  /// first lane.
  template <class Handle = caf::actor>
  void on_actors_change(
      std::string_view name,
      const std::type_identity_t<plain_function<void(const std::vector<Handle>&)>>& handler) {
    using typed = detail::typed_handle<Handle>;
    watch_actors(
        name, [handler = handler.get()](const auto& actors) { handler(typed::from(actors)); },
        typed::signatures);
  }

  // -- stable handles. Include <gossamer/actors.hpp> ----------------------------------------------
  //
  // These handles stay valid until the server stops, while the actors behind them come and go. A
  // message goes to at most one actor. While none can take it, it waits in order, for at most 30 s.
  // Limits: 65,536 messages wait for one handle, and a server has handles for 4,096 names.
  // Errors of a request: `actor_unavailable` if no node offers the name, or the wait is over;
  // `link_full` if too many wait; `outcome_unknown` if the actor's node has gone, or a supervised
  // actor has ended without an answer. The functions throw std::invalid_argument for a bad name.

  /// Offers this node for the one instance of an actor in the cluster, and returns its handle. The
  /// factory spawns the actor, and may take the instance's `std::uint64_t fence`, which is higher
  /// for each later instance. An instance that ends is started again, and no state moves.
  ///
  /// The instance stays on its node until that stops, or reaches less than half of the voting hosts
  /// or fewer than `members_min` members. It then gets an exit message after its other messages.
  /// Only a majority of the hosts starts the next one. Two instances overlap only if all sides
  /// serve, after a pause, or if the old one is slow to end.
  /// Runs on: any thread. The factory runs on a lane.
  /// Errors: throws std::invalid_argument for a second factory of a name, and for the 1,025th name.
  template <class Factory>
  auto singleton(std::string_view name, Factory factory) {
    using handle = typename detail::actor_factory<Factory>::handle;
    offer_singleton(name, detail::actor_factory<Factory>::erased(std::move(factory)),
                    detail::typed_handle<handle>::signatures);
    return singleton<handle>(name);
  }
  /// Returns the handle of a singleton that any node may offer.
  template <class Handle = caf::actor>
  [[nodiscard]] Handle singleton(std::string_view name) const {
    using typed = detail::typed_handle<Handle>;
    return typed::from(stable_handle(name, /*is_singleton=*/true, typed::signatures));
  }
  /// Returns a handle that sends to the actors with this name on all nodes, in rotation. It avoids
  /// nodes that are suspected or have no link, and nodes that are leaving unless all are.
  template <class Handle = caf::actor>
  [[nodiscard]] Handle any_of(std::string_view name) const {
    using typed = detail::typed_handle<Handle>;
    return typed::from(stable_handle(name, /*is_singleton=*/false, typed::signatures));
  }

  // -- owners of keys -----------------------------------------------------------------------------

  /// Returns the node that looks after a key, which is the same on all nodes that know the same
  /// members. Every member is a candidate, whatever its program; see `singleton`. The result has no
  /// name until this node has joined, while it waits for the former owner to let go, and after it
  /// has left.
  ///
  /// In a network partition, each side has an owner. So a database must refuse a `fence` that is
  /// lower than the highest it has seen for the key, and a new owner must raise the stored fence
  /// when it reads. The fence also grows while the owner stays, so ask for it before each write.
  [[nodiscard]] key_owner owner_of(std::string_view key) const;
  /// Calls `handler(key_owner)` as soon as the owner is known, and for each later owner. If other
  /// nodes have suspected the owner of being dead, the handler on that node gets an empty owner,
  /// and then its own node again.
  /// Runs on: the first lane.
  void on_owner_change(std::string_view key, const plain_function<void(const key_owner&)>& handler);

 private:
  using signature_source = std::set<std::string> (*)(const caf::actor_system&);
  [[nodiscard]] std::vector<caf::actor> find_matching(std::string_view name, std::size_t count_max,
                                                      signature_source wanted) const;
  void watch_actors(std::string_view name,
                    std::function<void(const std::vector<caf::actor>&)> handler,
                    signature_source wanted);
  void offer_singleton(std::string_view name,
                       const std::function<caf::actor(std::uint64_t)>& factory,
                       signature_source signatures);
  [[nodiscard]] caf::actor stable_handle(std::string_view name, bool is_singleton,
                                         signature_source wanted) const;

  std::shared_ptr<detail::cluster_side> side_;
};

}  // namespace gossamer
