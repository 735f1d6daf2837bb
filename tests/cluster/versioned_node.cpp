// An auction service in two versions, for versions.test.mjs. With NEW_VERSION, its message, its
// state and its typed interface have each gained something.
#include <boost/describe.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <array>
#include <cstdio>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <gossamer/server.hpp>
#include <optional>
#include <string>
#include <vector>

namespace auction {

using namespace std::chrono_literals;
using gossamer::task;

#ifdef NEW_VERSION
constexpr int version = 2;

struct bid {
  int id = 0;
  std::optional<std::string> note;
  int cents = 0;
  int outbid_count = 0;
};
BOOST_DESCRIBE_STRUCT(bid, (), (id, note, cents, outbid_count))
struct lot {
  std::vector<bid> bids;
  std::optional<int> note_count;
};
BOOST_DESCRIBE_STRUCT(lot, (), (bids, note_count))
#else
constexpr int version = 1;

struct bid {
  int id = 0;
  int cents = 0;
  int outbid_count = 0;
};
BOOST_DESCRIBE_STRUCT(bid, (), (id, cents, outbid_count))
struct lot {
  std::vector<bid> bids;
};
BOOST_DESCRIBE_STRUCT(lot, (), (bids))
#endif

struct receipt {
  int version = 0;
  std::vector<bid> bids;
};
BOOST_DESCRIBE_STRUCT(receipt, (), (version, bids))

/// This type has an `inspect`, so the two versions cannot exchange it.
struct stamp {
  std::array<int, version> numbers{};
};
auto inspect(auto& inspector, stamp& message) -> decltype(inspector(message.numbers)) {
  return inspector(message.numbers);
}

using old_clerk = caf::typed_actor<caf::replies_to<std::vector<bid>>::with<receipt>,
                                   caf::replies_to<stamp>::with<receipt>>;
#ifdef NEW_VERSION
using clerk = old_clerk::extend<caf::replies_to<caf::get_atom>::with<receipt>>;
#else
using clerk = old_clerk;
#endif

clerk::behavior_type make_clerk() {
  return {
#ifdef NEW_VERSION
      [](caf::get_atom) { return receipt{version, {}}; },
#endif
      [](const std::vector<bid>& bids) { return receipt{version, bids}; },
      [](const stamp&) { return receipt{version, {}}; }};
}

constexpr gossamer::event<receipt(bid)> place{"place"};
constexpr gossamer::event<lot()> show{"show"};

receipt place_bid(lot& state, const bid& offer) {
  if (!state.bids.empty()) ++state.bids.back().outbid_count;
  state.bids.push_back(offer);
#ifdef NEW_VERSION
  if (offer.note) state.note_count = state.note_count.value_or(0) + 1;
#endif
  return {version, {offer}};
}

template <class T>
task<std::string> text_of(task<gossamer::result<T>> pending) {
  const gossamer::result<T> answer = co_await pending;
  co_return answer ? gossamer::to_json(*answer)
                   : gossamer::to_json(gossamer::failure(answer.error()).code);
}

}  // namespace auction

int main() {
  using namespace auction;  // NOLINT(google-build-using-namespace)
  const gossamer::stop_signals signals;
  gossamer::options options;
  gossamer::listen_options address{.host = "127.0.0.1", .port = 0};
  gossamer::launched(options, address);
  options.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<bid>("bid").add_message_type<receipt>("receipt");
    config.add_message_type<stamp>("stamp");
  };
  gossamer::server io(options);

  const auto spawn = [&io] { return io.system().spawn(make_clerk); };
  io.cluster().register_actor("clerks", gossamer::supervise(io.system(), spawn, {.count = 2}));
  const clerk clerks = io.cluster().any_of<clerk>("clerks");
  const clerk chief = io.cluster().singleton("chief", spawn);
  const auto lots = io.entities<lot>("lot");
  lots.on(place, place_bid).on(show, [](const lot& state) { return state; });

  const auto ask = [&io](const clerk& target, const auto& message) {
    return text_of(gossamer::request(io.sockets(), target, 60s, message).template as<receipt>());
  };
  io.on("clerks", [=](std::vector<bid> bids) { return ask(clerks, bids); });
  io.on("chief", [=](std::vector<bid> bids) { return ask(chief, bids); });
  io.on("stamp", [=] { return ask(clerks, stamp()); });
#ifdef NEW_VERSION
  io.on("audit", [=] { return ask(clerks, caf::get_atom::value); });
#endif
  io.on("place",
        [lots](std::string key, bid offer) { return text_of(lots.call(key, place, offer)); });
  io.on("show", [lots](std::string key) { return text_of(lots.call(key, show)); });

  const auto bound = io.listen(address);
  if (!bound) return 1;
  std::printf("listening http://127.0.0.1:%u\n", bound->port);
  (void)std::fflush(stdout);
  return io.run().clean ? 0 : 1;
}
