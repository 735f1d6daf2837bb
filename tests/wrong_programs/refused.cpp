// Code that must not compile. refused.py reads the comments: in each of these lines the compiler
// says that sentence.
// clang-format off
#include <boost/describe.hpp>
#include <caf/event_based_actor.hpp>

#include <gossamer/actors.hpp>
#include <gossamer/entities.hpp>
#include <gossamer/server.hpp>
#include <gossamer/waiting.hpp>
#include <string>
#include <vector>

struct order {
  std::string symbol;
  int quantity = 0;
};
BOOST_DESCRIBE_STRUCT(order, (), (symbol, quantity))

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(order)

constexpr gossamer::event<order, int> place{"place"};
constexpr gossamer::event<int(std::string, int)> sell{"sell"};

struct visitor {
  explicit visitor(gossamer::socket) {}
  int place(order) { return 1; }
  int place_wrongly(std::string) { return 1; }
};

void handlers(gossamer::server& io, gossamer::socket s) {
  io.on(place, [](order what) { return what.quantity; });
  io.on(place, [](gossamer::socket, std::optional<order>, gossamer::ack) {});
  io.on(sell, [](std::string) -> gossamer::task<gossamer::result<int>> { co_return 1; });
  io.sockets().attach<visitor>().on(place, &visitor::place);
  io.on(gossamer::event<gossamer::args>{"any"}, [](gossamer::args) {});
  io.on(gossamer::event<int, double>{"half"}, [](int) { return 1; });
  (void)io.emit(sell, "ACME", 1);

  io.on(place, [](std::string) { return 1; });         // refused: this handler takes other types than its event has
  io.on(sell, [](std::string, double) { return 1; });  // refused: this handler takes other types than its event has
  io.on(place, [](order) { return "sold"; });          // refused: this handler answers with another type than its event has
  io.on(place, [](order) {});                          // refused: this handler answers with another type than its event has
  s.on(place, [](order) { return 1.5; });              // refused: this handler answers with another type than its event has
  io.sockets().attach<visitor>().on(place, &visitor::place_wrongly);  // refused: this handler takes other types than its event has
  io.on(place, [](order) { return order(); });          // refused: this handler answers with another type than its event has
  (void)s.emit(place, 5);                              // refused: these values have other types than the event's arguments
  (void)io.emit(sell, "ACME");                         // refused: this event has another number of arguments
  (void)io.emit(sell, "ACME", 1.5);                    // refused: these values have other types than the event's arguments
  (void)s.emit(place, "ACME", [](gossamer::result<int>) {});  // refused: these values have other types than the event's arguments
  (void)s.emit(place, order(), [](gossamer::result<bool>) {});  // refused: the callback of a typed event takes a result<Answer>
  (void)io.server_side_emit(place);                    // refused: this event has another number of arguments
  io.on("any", [](std::vector<FILE*>) {});             // refused: this type has no JSON form
  (void)io.after(std::chrono::seconds(1), [](int) {});  // refused: server.after calls a function without parameters
}

void answers(gossamer::server& io, gossamer::typed_ack<int> one, gossamer::typed_ack<gossamer::values<double, std::string>> two) {
  io.on(place, [](order, gossamer::typed_ack<int> reply) { reply(1); });
  io.on("done", [](gossamer::typed_ack<void> reply) { reply(); });
  two(1, "EUR");
  two({1.5, "EUR"});
  gossamer::typed_ack<order>()({"ACME", 1});
  gossamer::typed_ack<std::optional<order>>()(std::nullopt);
  gossamer::typed_ack<std::variant<int, std::string>>()("one");

  io.on(place, [](order, gossamer::typed_ack<bool>) {});  // refused: this handler answers with another type than its event has
  io.on(place, [](gossamer::ack) { return 1; });          // refused: a handler that takes an ack answers with it, and returns nothing
  two(1.5, nullptr);                                     // refused: this ack has other types
  io.sockets().on_server_event(place, [] { return 1; });  // refused: takes all of its arguments, and no socket or ack
  one("one");                                            // refused: this ack has other types
  two(1.5);                                              // refused: this ack has other types
  (void)io.to("hall").ask(place, true);                  // refused: these values have other types than the event's arguments
}

gossamer::task<> asks(gossamer::socket s, caf::actor desk) {
  const order named{"ACME", 1};
  gossamer::request(s, desk, std::chrono::seconds(1), order{"ACME", 1}).then([](gossamer::result<int>) {});
  (void)co_await gossamer::request(s, desk, std::chrono::seconds(1), named).as<int>();
  (void)gossamer::request(s, desk, std::chrono::seconds(1));  // refused: a request needs at least one value
}

using pricer = caf::typed_actor<caf::replies_to<std::string>::with<double>, caf::replies_to<caf::get_atom, std::int64_t>::with<int>>;

void asks_typed(gossamer::socket s, const pricer& prices) {
  (void)gossamer::request(s, prices, std::chrono::seconds(1), "tea");
  (void)gossamer::request(s, prices, std::chrono::seconds(1), caf::get_atom::value, 1LL);
  (void)gossamer::request(s, prices, std::chrono::seconds(1), 1.5);  // refused: this typed actor has no signature for the values of the request
  (void)gossamer::request(s, prices, std::chrono::seconds(1), caf::put_atom::value, 1L);  // refused: this typed actor has no signature for the values of the request
}

struct watched_lot {
  std::vector<caf::actor> watchers;
};
BOOST_DESCRIBE_STRUCT(watched_lot, (), (watchers))

void states(gossamer::server& io) {
  (void)io.entities<watched_lot>("lot");  // refused: a state outlives actors, so it cannot hold their handles or groups
}

caf::behavior idle_actor();

void supervises(gossamer::server& io) {
  (void)gossamer::supervise(io.system(), [&io] { return io.system().spawn(idle_actor); });
  (void)gossamer::supervise(io.system(), idle_actor);  // refused: a factory spawns an actor and returns its handle
}

gossamer::task<> waits(gossamer::server& io, gossamer::socket s, std::string text) {
  const order named{"ACME", 1};
  (void)co_await s.ask(place, named);
  (void)co_await s.ask(place, order{"ACME", 1});
  (void)co_await s.ask<int>("place", std::string("ACME"));
  (void)co_await io.blocking([text] { return text; });
  co_await gossamer::completion<>([owned = std::make_unique<int>()](auto done) { done(); });
  (void)co_await io.in({"a", text}).except({"b"}).count_sockets();
  (void)co_await io.emit_with_ack(place, 1.5);           // refused: these values have other types than the event's arguments
}
