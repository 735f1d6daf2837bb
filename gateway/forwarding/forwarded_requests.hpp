// Tracks the clients' requests that are forwarded between nodes, until they are answered. *Sent*
// requests went from this node to the *owner*, the node that has their session. *Served* requests
// came from other nodes. An *engine* is the path of an Engine.IO server.
//
// Pure. Limits: `forward_limits`.
#pragma once

#include "gateway/transport/messages.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::forwarding {

/// Bounds what a node holds for its clients while other nodes have not answered. An account that
/// uses at most 1/32 of a limit may also use a reserve of 1/8 beyond that limit.
struct forward_limits {
  /// Bounds the POSTs whose whole body has come. Other requests end with their connection, so the
  /// limit on connections bounds them.
  std::size_t requests = 0;
  std::size_t body_bytes = 0;
};

/// The amounts that count towards `forward_limits`. Tables on several threads may share them, and
/// may then exceed a limit by one request each.
struct forward_usage {
  struct amounts {
    std::atomic<std::size_t> requests{0};
    std::atomic<std::size_t> body_bytes{0};
  };
  amounts total;
  /// Several accounts share an element of this fixed array, so that no lock is needed.
  std::array<amounts, 1021> by_account;

  [[nodiscard]] amounts& of_account(account_id account) {
    return by_account[static_cast<std::uint64_t>(account) % by_account.size()];
  }
};

class forwarded_requests {
 public:
  explicit forwarded_requests(forward_limits bounds, std::shared_ptr<forward_usage> usage =
                                                         std::make_shared<forward_usage>())
      : bounds_(bounds), usage_(std::move(usage)) {}

  /// A request that this node has sent to another node.
  struct sent_request {
    std::string engine;
    engineio::request_form form{};
    session_id session{};
    std::size_t body_bytes = 0;
    bool is_posted = false;  // The request is a POST whose whole body has come.
    time_point until = time_point::max();
    std::optional<node_id> owner{};  // Empty while the session's node is being looked up.
    bool is_poll = false;
    account_id account{};
  };
  /// A request from another node. `stream` is the number by which that node knows it.
  struct served_request {
    node_id sender;
    std::uint64_t stream = 0;
    std::string engine;
    session_id session;
    bool is_confirmed_later = false;  // The record stays until `sender` confirms the answer.
  };

  /// The stream number by which other nodes know a request.
  [[nodiscard]] static std::uint64_t stream_of(const transport::request_key& key);
  [[nodiscard]] static transport::request_key key_of(std::uint64_t stream);

  /// Records that a request, or its body, is sent to another node. Returns false, and records
  /// nothing, if a limit is reached.
  [[nodiscard]] bool add_sent(std::uint64_t stream, sent_request request);
  /// True for a POST whose whole body has come.
  [[nodiscard]] bool is_posted(std::uint64_t stream) const;
  /// True if this node still wants the parts of a body from `sender`. The body belongs to a request
  /// of that node if `to_session` is set, and otherwise to its answer.
  [[nodiscard]] bool expects(const node_id& sender, std::uint64_t stream, bool to_session) const;
  /// Records the node to which the request goes. Returns false if the request has ended.
  [[nodiscard]] bool set_owner(std::uint64_t stream, const node_id& owner);
  /// Removes and returns a request that `sender` has answered. Empty if that node was not asked.
  [[nodiscard]] std::optional<sent_request> take_answered(std::uint64_t stream,
                                                          const node_id& sender);
  /// Removes and returns a request whose client has gone. Empty if it was answered already.
  [[nodiscard]] std::optional<sent_request> abort(std::uint64_t stream);
  /// Sent requests that were removed, each with its stream number.
  using ended = std::vector<std::pair<std::uint64_t, sent_request>>;
  /// Ends the sent requests that have waited for too long.
  [[nodiscard]] ended abort_overdue(time_point now);
  [[nodiscard]] ended abort_polls();
  /// Returns copies of the sent polls whose session's node is known.
  [[nodiscard]] ended waiting_polls() const;
  [[nodiscard]] bool has_no_sent() const { return sent_.empty(); }

  /// Records that a request, or its body, has arrived. Returns the request's number on this node.
  [[nodiscard]] std::uint64_t serve(served_request request);
  /// The number of another node's request on this node, or 0 if there is no such request.
  [[nodiscard]] std::uint64_t number_of(const node_id& sender, std::uint64_t stream) const;
  /// Returns the served request that a session has answered. Also removes it, unless its sender
  /// confirms the answer later.
  [[nodiscard]] std::optional<served_request> answer(std::uint64_t number);
  /// Removes and returns a served request that is answered, confirmed or aborted. Empty if it was
  /// finished already.
  [[nodiscard]] std::optional<served_request> finish(std::uint64_t number);

  /// Removes and returns all unanswered requests of other nodes.
  [[nodiscard]] std::vector<served_request> finish_all();

  struct lost_requests {
    ended sent;
    /// The served requests, each with its number on this node.
    std::vector<std::pair<std::uint64_t, served_request>> served;
  };
  /// Removes and returns all requests that were sent to `peer_id` or received from it.
  [[nodiscard]] lost_requests lose(const node_id& peer_id);

 private:
  template <class Test>
  [[nodiscard]] ended abort_if(Test matches);

  const forward_limits bounds_;
  const std::shared_ptr<forward_usage> usage_;
  std::unordered_map<std::uint64_t, sent_request> sent_;
  std::unordered_map<std::uint64_t, served_request> served_;
  /// The numbers of the served requests, by sender and stream.
  std::map<std::pair<node_id, std::uint64_t>, std::uint64_t> numbers_;
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::forwarding
