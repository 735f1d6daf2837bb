// The examples of docs/api/cluster.md: nodes that know each other.
#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <fstream>
#include <future>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <iostream>
#include <optional>
#include <sstream>

namespace gossamer::api {
namespace {

struct wish {
  std::string player;
  std::optional<int> rating;
};
BOOST_DESCRIBE_STRUCT(wish, (), (player, rating))

gossamer::options node_options(const std::string& name, const std::string& seed = {}) {
  gossamer::options options;
  options.cluster.name = name;
  options.cluster.listen = "127.0.0.1:0";
  if (!seed.empty()) options.cluster.join = {seed};
  options.cluster.profile = "fast";
  return options;
}

std::string file_with(const std::string& name, const std::string& text) {
  auto path = ::testing::TempDir() + "gossamer-api-cluster-" + name;
  std::ofstream(path) << text;
  return path;
}

TEST(ApiCluster, Options) {
  const auto secret_file = file_with("secret", "thirty-two random bytes are best");
  const auto next_secret_file = file_with("next", "thirty-two other bytes come next");
  gossamer::options options;
  // example: options::cluster, cluster_options::name, cluster_options::listen
  // example: cluster_options::advertise, cluster_options::join, cluster_options::secret_file
  options.cluster.name = "chat-1";         // The default is the machine's name and the port.
  options.cluster.listen = "127.0.0.1:0";  // on a network: 0.0.0.0:7946
  options.cluster.advertise = "auto";      // Behind NAT, give the address that peers see.
  options.cluster.join = {"10.0.0.1", "srv:_gossamer._udp.example.org"};
  options.cluster.secret_file = secret_file;  // at least 16 bytes, the same for all nodes
  // end
  // example: cluster_options::label, cluster_options::profile, cluster_options::state_dir
  // example: cluster_options::control_dir, cluster_options::key_files, cluster_options::scope
  // example: cluster_options::lane_dead, cluster_options::exit_when_unwell
  options.cluster.label = "staging";               // never joins nodes with another label
  options.cluster.profile = "fast";                // notices deaths sooner, on a quiet LAN
  options.cluster.state_dir = "";                  // a folder that remembers members
  options.cluster.control_dir = "";                // a folder for `gossamer members --dir FOLDER`
  options.cluster.key_files = {next_secret_file};  // secrets that the node also accepts
  options.cluster.scope = "chat";                  // for several servers on one actor system
  options.cluster.lane_dead = 15s;                 // A longer handler makes the node `down`.
  options.cluster.exit_when_unwell = true;         // The process then exits with code 70.
  // end
  // example: cluster_options::forward_bytes_max, cluster_options::forward_requests_max
  options.cluster.forward_bytes_max = 256 << 20;
  options.cluster.forward_requests_max = 50'000;
  // end
  // example: cluster_options::link_queue_bytes_max, cluster_options::on_gap
  // Above this many bytes for one peer, senders are slowed.
  options.cluster.link_queue_bytes_max = 64 << 20;
  options.cluster.on_gap = "reconnect";  // closes clients that may have missed events
  // end
  // example: cluster_options::hold_time, cluster_options::members_min, cluster_options::join_time
  options.cluster.hold_time = 120s;  // how long events wait for a member that is cut off
  options.cluster.members_min = 2;   // A node that reaches no peer is unready.
  options.cluster.join_time = 10s;   // for seeds that are slow to answer
  // end
  // example: cluster_options::all_sides_serve, cluster_options::host_dir
  options.cluster.all_sides_serve = false;  // The hosts vote, so a partition has one owner.
  options.cluster.host_dir = "";            // The voters are saved in `state_dir`, or the home.
  // end
  // example: cluster_options::write_interval
  options.cluster.write_interval = 2ms;  // events for other nodes share their writes
  // end
  // example: cluster_options::handover_time, cluster_options::spare_listen
  options.cluster.handover_time = 30s;
  options.cluster.spare_listen = "";  // This node replaces no other node.
  // end
  // example: cluster_options::zone, cluster_options::machine
  options.cluster.zone = "eu-west-1a";
  options.cluster.machine = "machine-7";  // the same for all nodes of this machine
  // end
  options.cluster.join.clear();
  const server io(options);
  // example: cluster_options::secret
  options.cluster.secret = "thirty-two random bytes are best";  // instead of secret_file
  // end
  EXPECT_THROW(server{options}, std::invalid_argument) << "A secret excludes a secret file.";
}

TEST(ApiCluster, Filtering) {
  auto options = node_options("a");
  // example: cluster_options::filter_by_room
  options.cluster.filter_by_room = true;  // Sockets must then join with join_synced.
  // end
  server io(options);
  EXPECT_TRUE(io.cluster().join());
}

TEST(ApiCluster, Members) {
  // example: server::cluster, cluster_handle::join
  gossamer::server io(node_options("a"));
  const auto joined = io.cluster().join();  // `listen` does this too
  // end
  ASSERT_TRUE(joined);
  // example: cluster_handle::on_gap
  io.cluster().on_gap([](const gossamer::gap& gap) {
    std::cerr << "gap from " << gap.node << ": " << text(gap.cause) << '\n';
  });
  // end
  gossamer::server peer(node_options("b", io.cluster().self().address));
  std::promise<std::string> new_member;
  // example: cluster_handle::on_member, member::name, member::state, member::address, member_state
  peer.cluster().on_member([&](const gossamer::member& member) {
    if (member.state == gossamer::member_state::up)
      new_member.set_value(member.name + " at " + member.address);
  });
  // end
  ASSERT_TRUE(peer.cluster().join());
  EXPECT_EQ(new_member.get_future().get(), "a at " + io.cluster().self().address);
  std::ostringstream output;
  // example: cluster_handle::members, cluster_handle::self, member::id, member::since
  // example: member::version, member::linked, member::queued_bytes, member::round_trip
  // example: member::leaving
  const gossamer::member self = io.cluster().self();
  for (const gossamer::member& member : io.cluster().members()) {
    const auto age = std::chrono::system_clock::now() - member.since;
    output << member.name << " (" << member.version << ") is " << text(member.state) << " for "
           << age / 1s << " s";
    if (member.leaving) output << ", and stops soon";
    if (member.id != self.id && member.linked) {
      output << ", " << member.queued_bytes << " bytes wait, " << member.round_trip / 1us
             << " us away";
    }
    output << '\n';
  }
  // end
  EXPECT_THAT(output.str(), HasSubstr("a (" + self.version + ") is up for"));
}

TEST(ApiCluster, Status) {
  auto options = node_options("a");
  options.cluster.members_min = 2;
  gossamer::server io(options);
  ASSERT_TRUE(io.cluster().join());
  while (io.cluster().status().is_joining) std::this_thread::sleep_for(10ms);
  std::ostringstream output;
  // example: cluster_handle::status, cluster_status::is_joining, cluster_status::lacks_members
  // example: cluster_status::missing, cluster_status::unreached_seeds
  const gossamer::cluster_status status = io.cluster().status();
  if (status.is_joining || status.lacks_members) output << "try another node\n";
  for (const std::string& name : status.missing) output << name << " gets its events later\n";
  if (!status.unreached_seeds.empty()) output << "a ban may reach no other host yet\n";
  // end
  EXPECT_EQ(output.str(), "try another node\n");
}

TEST(ApiCluster, Actors) {
  auto options = node_options("a");
  // example: options::actor_system
  // struct wish { std::string player; std::optional<int> rating; };
  // BOOST_DESCRIBE_STRUCT(wish, (), (player, rating))
  options.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<wish>("wish");  // the same name on all nodes
  };
  // end
  gossamer::server io(options);
  ASSERT_TRUE(io.cluster().join());
  gossamer::server peer(node_options("b", io.cluster().self().address));
  std::promise<void> reloaded;
  {
    const caf::actor prices = io.system().spawn([&](caf::event_based_actor*) -> caf::behavior {
      return {[&](const std::string& symbol) {
        if (symbol == "reload") reloaded.set_value();
        return 2.5;
      }};
    });
    // example: cluster_handle::register_actor
    io.cluster().register_actor("prices", prices);
    // end
  }
  // example: cluster_handle::find
  peer.on("price", [&peer](gossamer::socket client, std::string symbol) -> gossamer::task<double> {
    const auto prices = peer.cluster().find("prices");  // empty if no actor has the name
    const auto price = co_await gossamer::request(client, prices, 2s, symbol).as<double>();
    co_return price.value();
  });
  // end
  ASSERT_TRUE(peer.cluster().join());
  while (peer.cluster().find_all("prices").empty()) std::this_thread::sleep_for(10ms);
  // example: cluster_handle::find_all
  for (const caf::actor& actor : peer.cluster().find_all("prices")) {
    caf::anon_send(actor, std::string("reload"));
  }
  // end
  reloaded.get_future().wait();
  // example: cluster_handle::unregister_actor
  io.cluster().unregister_actor("prices");  // The actor ends, unless another handle holds it.
  // end
}

TEST(ApiCluster, TypedActors) {
  gossamer::server io(node_options("a"));
  std::promise<double> answer;
  // example: cluster_handle::find<Handle>
  using pricer = caf::typed_actor<caf::replies_to<std::string>::with<double>>;
  io.cluster().register_actor("prices", io.system().spawn([]() -> pricer::behavior_type {
    return {[](const std::string&) { return 2.5; }};
  }));
  const pricer prices = io.cluster().find<pricer>("prices");
  gossamer::request(io.sockets(), prices, 2s, "tea")  // With a number, this would not compile.
      .then([&answer](gossamer::result<double> price) { answer.set_value(price.value()); });
  // end
  EXPECT_EQ(answer.get_future().get(), 2.5);
}

caf::behavior pricer() {
  return {[](int km) { return 300 + 150 * km; }};
}

caf::behavior dispatcher(std::uint64_t fence) {
  return {[fence](caf::get_atom) { return fence; }};
}

using ApiStableHandles = site;

TEST_F(ApiStableHandles, FirstActor) {
  // begin: first
  const auto pricer = []() -> caf::behavior { return {[](int km) { return 300 + 150 * km; }}; };
  const caf::actor prices = io.system().spawn(pricer);
  io.on("quote", [prices](gossamer::socket client, int km, gossamer::ack reply) {
    gossamer::request(client, prices, 2s, km).answer<int>(reply);
  });
  // end
  caf::scoped_actor self(io.system());
  self->request(prices, 1min, 1)
      .receive([](int fare) { EXPECT_EQ(fare, 450); }, [](const caf::error&) { FAIL(); });
}

int read_fare(int km) {
  return 300 + 150 * km;
}

TEST_F(ApiStableHandles, AwaitingActors) {
  // example: exclusive
  const auto cashier = [&io = io](caf::event_based_actor* self) -> caf::behavior {
    return {gossamer::exclusive(self, [&io, sum = 0](int km) mutable -> gossamer::task<int> {
      const int fare = co_await io.blocking([km] { return read_fare(km); });
      co_return sum += fare;
    })};
  };
  // end
  const caf::actor cashiers = io.system().spawn(cashier);
  // example: interleaved
  const auto broker = [&io = io, cashiers](caf::event_based_actor* self) -> caf::behavior {
    return {gossamer::interleaved(self, [&io, cashiers](int km) {
      return gossamer::request(io.sockets(), cashiers, 1min, km).as<int>();
    })};
  };
  // end
  const caf::actor target = io.system().spawn(broker);
  caf::scoped_actor self(io.system());
  for (const int expected : {450, 900}) {
    self->request(target, 1min, 1)
        .receive([=](int sum) { EXPECT_EQ(sum, expected); }, [](const caf::error&) { FAIL(); });
  }
}

TEST_F(ApiStableHandles, Supervisor) {
  // example: supervise, supervisor_options::name, supervisor_options::count
  const auto make_pricer = [&io = io] { return io.system().spawn(pricer); };
  const caf::actor pricers =
      gossamer::supervise(io.system(), make_pricer, {.name = "pricer", .count = 8});
  // end
  // example: supervisor_options::restarts_max, supervisor_options::delay_min
  // example: supervisor_options::delay_max, supervisor_options::reset_after
  const caf::actor patient = gossamer::supervise(
      io.system(), make_pricer,
      {.restarts_max = 100, .delay_min = 1s, .delay_max = 1min, .reset_after = 1h});
  // end
  // example: cluster_handle::any_of
  io.cluster().register_actor("pricer", pricers);               // on each node that calculates
  const caf::actor any_pricer = io.cluster().any_of("pricer");  // on any node
  // end
  caf::scoped_actor self(io.system());
  for (const caf::actor& target : {patient, any_pricer}) {
    self->request(target, 1min, 2)
        .receive([](int fare) { EXPECT_EQ(fare, 600); }, [](const caf::error&) { FAIL(); });
  }
}

TEST_F(ApiStableHandles, Singleton) {
  const auto started = std::make_shared<std::promise<void>>();
  // example: cluster_handle::singleton
  // On each node that may run the dispatcher:
  io.cluster().singleton("dispatcher", [&io = io](std::uint64_t fence) {
    return io.system().spawn(dispatcher, fence);
  });
  // On any node:
  const caf::actor the_dispatcher = io.cluster().singleton("dispatcher");
  // end
  const auto tell_about_our_drivers = [started](const caf::actor&) { started->set_value(); };
  // example: cluster_handle::on_actors_change
  io.cluster().on_actors_change("dispatcher", [=](const std::vector<caf::actor>& instances) {
    for (const caf::actor& instance : instances) tell_about_our_drivers(instance);
  });
  // end
  started->get_future().wait();
  caf::scoped_actor self(io.system());
  self->request(the_dispatcher, 1min, caf::get_atom::value)
      .receive([](std::uint64_t fence) { EXPECT_GT(fence, 0U); },
               [](const caf::error&) { FAIL(); });
}

TEST(ApiCluster, Start) {
  gossamer::options options = node_options("a");
  options.ops = {.host = "127.0.0.1", .port = 0};
  // example: server::start
  gossamer::server io(options);
  const auto started = io.start();  // in place of `listen`
  // end
  ASSERT_TRUE(started);
  while (test::test_client(io.ops_address()->port).get("/readyz").status != 200)
    std::this_thread::sleep_for(10ms);
  EXPECT_EQ(io.cluster().self().name, "a");
}

TEST(ApiCluster, Owners) {
  gossamer::server io(node_options("a"));
  ASSERT_TRUE(io.cluster().join());
  struct {
    std::string claim_and_read(std::uint64_t fence) {
      highest = std::max(highest, fence);
      return text;
    }
    void write(std::uint64_t fence, const std::string& next) {
      if (fence >= highest) text = next;
    }
    std::uint64_t highest = 0;
    std::string text;
  } store;
  std::ostringstream output;
  // example: cluster_handle::owner_of, key_owner::node, key_owner::here, key_owner::fence
  const gossamer::key_owner owner = io.cluster().owner_of("invoices");
  if (owner.here) {
    const auto invoices = store.claim_and_read(owner.fence);  // raises the stored fence
    store.write(owner.fence, invoices + "invoice 7");         // refuses a lower fence
  }
  output << owner.node;
  // end
  EXPECT_EQ(output.str(), "a");
  EXPECT_GT(store.highest, 0U);
  EXPECT_EQ(store.text, "invoice 7");
  std::promise<void> starts_here;
  // example: cluster_handle::on_owner_change
  io.cluster().on_owner_change("cleaner", [&](const gossamer::key_owner& owner) {
    if (owner.here) starts_here.set_value();  // Runs at once if this node already owns the key.
  });
  // end
  starts_here.get_future().wait();
}

}  // namespace
}  // namespace gossamer::api
