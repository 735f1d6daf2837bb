// One table of programs runs on plain CAF, which is the oracle, and on gossamer. Each runs within
// one actor system, and across two.
#include "tests/unit/server/loopback.hpp"
#include "tests/unit/server/node_options.hpp"

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <gmock/gmock.h>

#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/guarded.hpp>
#include <memory>
#include <string>

namespace gossamer::test::as_in_caf {

using namespace std::chrono_literals;
using self_type = caf::event_based_actor;

constexpr int stream_length = 20'000;

/// Plain CAF waits for all actors at its end, and holds those that another system knows.
guarded<std::vector<caf::actor>> living_actors;

caf::behavior worker(self_type* self) {
  living_actors.with([self](auto& actors) { actors.emplace_back(self); });
  return {
      [](int number) { return 2 * number; },
      [self](caf::close_atom, const caf::error& reason) { self->quit(reason); },
      [](caf::div_atom) -> int { throw std::runtime_error("no tariff"); },
      [self](caf::forward_atom, const caf::actor& next, int number) {
        return self->delegate(next, number);
      },
      [self](caf::get_atom, int number) {
        auto promise = self->make_response_promise<int>();
        self->request(caf::actor(self), 30s, number).then([promise](int doubled) mutable {
          promise.deliver(doubled + 1);
        });
        return promise;
      },
      [self](caf::link_atom, const caf::actor& other) {
        self->link_to(other);
        return 0;
      },
      [self](caf::join_atom, const caf::group& group, const caf::actor& reader) {
        self->join(group);
        self->become([self, reader](int number) { self->send(reader, number); });
        return 0;
      },
      [self](caf::stream<int> input, const caf::actor& reader) {
        return caf::attach_stream_sink(
            self, input, [](int& last) { last = 0; },
            [](int& last, int number) { last = number == last + 1 ? number : -1; },
            [self, reader](int& last, const caf::error&) { self->send(reader, last); });
      },
      [self](caf::open_atom, const caf::actor& reader) {
        return caf::attach_stream_source(
            self, std::make_tuple(reader), [](int& last) { last = 0; },
            [](int& last, caf::downstream<int>& output, std::size_t room) {
              for (; room > 0 && last < stream_length; --room) output.push(++last);
            },
            [](const int& last) { return last == stream_length; });
      },
  };
}

caf::behavior factory(self_type* self) {
  living_actors.with([self](auto& actors) { actors.emplace_back(self); });
  return {[self](caf::spawn_atom) { return self->spawn(worker); }};
}

void add_types(caf::actor_system_config& config) {
  config.add_message_type<std::vector<int>>("numbers")
      .add_message_type<caf::stream<int>>("stream")
      .add_actor_type("worker", worker);
}

/// The near side of a program. Its workers are on the far side, which may be the same system.
class program_context {
 public:
  program_context(caf::actor_system& system, caf::actor far_factory)
      : self(system), factory_(std::move(far_factory)) {}

  [[nodiscard]] caf::actor new_worker() {
    caf::actor result;
    self->request(factory_, 30s, caf::spawn_atom::value)
        .receive([&](const caf::actor& actor) { result = actor; },
                 [](const caf::error& error) { ADD_FAILURE() << to_string(error); });
    return result;
  }
  /// Returns a worker after its node has heard of the monitor.
  [[nodiscard]] caf::actor monitored_worker() {
    caf::actor actor = new_worker();
    self->monitor(actor);
    EXPECT_EQ(ask(actor, 1), "2");
    return actor;
  }
  template <class... Values>
  [[nodiscard]] std::string ask(const caf::actor& target, const Values&... values) {
    std::string result;
    self->request(target, 30s, values...)
        .receive([&](int number) { result = std::to_string(number); },
                 [&](const caf::error& error) { result = self->system().render(error); });
    return result;
  }
  [[nodiscard]] std::string next() {
    std::string result = "nothing";
    self->receive([&](int number) { result = std::to_string(number); },
                  [&](const caf::down_msg& down) { result = self->system().render(down.reason); },
                  caf::after(30s) >> [] {});
    return result;
  }

  caf::scoped_actor self;

 private:
  caf::actor factory_;
};

struct program {
  const char* name;
  std::string (*run)(program_context& near);
  const char* result;               // The outcome contains this text.
  bool fails_on_middleman = false;  // Across two systems, plain CAF lets the request time out.
};

const program programs[] = {
    {"request", [](auto& near) { return near.ask(near.new_worker(), 21); }, "42"},
    {"urgent request",
     [](auto& near) {
       std::string result;
       near.self->template request<caf::message_priority::high>(near.new_worker(), 30s, 21)
           .receive([&](int number) { result = std::to_string(number); }, [](const caf::error&) {});
       return result;
     },
     "42"},
    {"promise", [](auto& near) { return near.ask(near.new_worker(), caf::get_atom::value, 21); },
     "43"},
    {"delegate",
     [](auto& near) {
       return near.ask(near.new_worker(), caf::forward_atom::value,
                       near.self->system().spawn(worker), 21);
     },
     "42"},
    {"delayed send",
     [](auto& near) {
       near.self->delayed_send(near.new_worker(), 10ms, 21);
       return near.next();
     },
     "42"},
    {"no handler", [](auto& near) { return near.ask(near.new_worker(), 1.5); },
     "unexpected_message"},
    {"exception", [](auto& near) { return near.ask(near.new_worker(), caf::div_atom::value); },
     "runtime_error"},
    {"exit reason",
     [](auto& near) {
       near.self->send(near.monitored_worker(), caf::close_atom::value,
                       make_error(caf::sec::runtime_error, "the disk is full", 28));
       return near.next();
     },
     R"(("the disk is full", 28))"},
    {"ended receiver",
     [](auto& near) {
       const caf::actor target = near.monitored_worker();
       near.self->send_exit(target, caf::exit_reason::kill);
       const std::string reason = near.next();
       return reason + near.ask(target, 1);
     },
     "request_receiver_down", true},
    {"link and failure",
     [](auto& near) {
       const caf::actor partner = near.self->system().spawn(worker);
       const caf::actor target = near.monitored_worker();
       EXPECT_EQ(near.ask(target, caf::link_atom::value, partner), "0");
       near.self->send(partner, caf::close_atom::value, make_error(caf::sec::runtime_error, "why"));
       return near.next();
     },
     "why"},
    {"link and normal end",
     [](auto& near) {
       const caf::actor partner = near.self->system().spawn(worker);
       const caf::actor target = near.new_worker();
       EXPECT_EQ(near.ask(target, caf::link_atom::value, partner), "0");
       near.self->monitor(partner);
       near.self->send(partner, caf::close_atom::value, caf::error());
       EXPECT_NE(near.next(), "nothing");
       return near.ask(target, 21);
     },
     "42"},
    {"composition", [](auto& near) { return near.ask(near.new_worker() * near.new_worker(), 10); },
     "40"},
    {"pool",
     [](auto& near) {
       const caf::actor pool = caf::actor_pool::make(
           near.self->system().dummy_execution_unit(), 3, [&] { return near.new_worker(); },
           caf::actor_pool::round_robin());
       std::string result = near.ask(pool, 21);
       near.self->send_exit(pool, caf::exit_reason::user_shutdown);
       return result;
     },
     "42"},
    {"stream",
     [](auto& near) {
       const caf::actor source = near.self->system().spawn(worker);
       near.self->send(near.new_worker() * source, caf::open_atom::value, caf::actor(near.self));
       return near.next();
     },
     "20000"},
    {"stream from the far side",
     [](auto& near) {
       const caf::actor sink = near.self->system().spawn(worker);
       near.self->send(sink * near.new_worker(), caf::open_atom::value, caf::actor(near.self));
       return near.next();
     },
     "20000"},
    {"remote spawn",
     [](auto& near) -> std::string {
       const caf::node_id far_node = near.new_worker().node();
       if (far_node == near.self->node()) return near.ask(near.new_worker(), 21);
       const auto actor = near.self->system().middleman().template remote_spawn<caf::actor>(
           far_node, "worker", caf::make_message(), 30s);
       return actor ? near.ask(*actor, 21) : to_string(actor.error());
     },
     "42"},
    {"local group",
     [](auto& near) {
       const caf::group group = near.self->system().groups().get_local("news");
       const caf::actor member = near.new_worker();
       std::string result = near.ask(member, caf::join_atom::value, group, caf::actor(near.self));
       if (result != "0") return result;
       // A member of another system joins the group a moment after its answer.
       const auto has_arrived = [&] {
         near.self->send(group, 42);
         near.self->receive([&](int number) { result = std::to_string(number); },
                            caf::after(10ms) >> [] {});
         return result != "0";
       };
       EXPECT_TRUE(eventually(has_arrived));
       near.self->send_exit(member, caf::exit_reason::kill);
       return result;
     },
     "42"},
};

void run_programs(caf::actor_system& system, const caf::actor& far_factory,
                  bool has_middleman = false) {
  for (const program& each : programs) {
    if (has_middleman && each.fails_on_middleman) continue;
    program_context near(system, far_factory);
    EXPECT_THAT(each.run(near), ::testing::HasSubstr(each.result)) << each.name;
  }
  for (const caf::actor& actor :
       living_actors.with([](auto& actors) { return std::exchange(actors, {}); }))
    caf::anon_send_exit(actor, caf::exit_reason::kill);
}

struct plain_system {
  struct configuration : caf::actor_system_config {
    configuration() {
      load<caf::io::middleman>().set("scheduler.max-threads", 2);
      add_types(*this);
    }
  } config;
  caf::actor_system system{config};
};

options options_of(const std::string& name, const std::string& seed = {}) {
  options result = node_options(name, seed);
  result.actor_system = add_types;
  return result;
}

TEST(AsInCaf, PlainCafInOneSystem) {
  plain_system only;
  run_programs(only.system, only.system.spawn(factory));
}

TEST(AsInCaf, PlainCafAcrossTwoSystems) {
  plain_system far;
  plain_system near;
  const auto port = far.system.middleman().publish(far.system.spawn(factory), 0, "127.0.0.1");
  ASSERT_TRUE(port);
  run_programs(near.system, near.system.middleman().remote_actor("127.0.0.1", *port).value(),
               /*has_middleman=*/true);
}

TEST(AsInCaf, GossamerOnOneNode) {
  server only(options_of("only"));
  run_programs(only.system(), only.system().spawn(factory));
}

TEST(AsInCaf, GossamerAcrossTwoNodes) {
  server far(options_of("far"));
  ASSERT_TRUE(far.cluster().join());
  far.cluster().register_actor("factory", far.system().spawn(factory));
  server near(options_of("near", far.cluster().self().address));
  ASSERT_TRUE(near.cluster().join());
  ASSERT_TRUE(eventually([&] { return near.cluster().find("factory") != nullptr; }));
  run_programs(near.system(), near.cluster().find("factory"));
}

}  // namespace gossamer::test::as_in_caf
