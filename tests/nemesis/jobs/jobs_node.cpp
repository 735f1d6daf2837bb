// A node of the cluster with different jobs; see jobs.mjs. With JOB=worker it offers a singleton, a
// pool and entities, and has no clients. With JOB=front it calls them for HTTP requests at PORT,
// and with JOB=both it does both.
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include "examples/common/serve.hpp"
#include <fmt/format.h>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>

namespace {

using namespace std::chrono_literals;
using gossamer::http::responder;
using gossamer::http::routed_request;

struct ledger {
  std::string entries;
};
BOOST_DESCRIBE_STRUCT(ledger, (), (entries))
constexpr gossamer::event<std::string(std::string)> append{"append"};

// The steady clock is the same for all processes of a machine.
void record(std::string_view kind, const std::string& subject) {
  fmt::print("record {} {} {}\n", kind, subject,
             std::chrono::steady_clock::now().time_since_epoch() / 1us);
  (void)std::fflush(stdout);
}

caf::behavior dispatcher(caf::event_based_actor* self, std::uint64_t fence) {
  record("start", std::to_string(fence));
  self->set_exit_handler([self, fence](const caf::exit_msg& exit) {
    record("end", std::to_string(fence));
    self->quit(exit.reason);
  });
  return {[fence](const std::string& call) {
            record("dispatch", call);
            return std::to_string(fence);
          },
          [](caf::put_atom, const std::string& call) { record("note", call); }};
}

caf::behavior pricer() {
  return {[](const std::string& call) {
    record("price", call);
    return call;
  }};
}

void answer(responder& response, const gossamer::result<std::string>& outcome) {
  if (outcome) return response.send(*outcome);
  response.status(503).send(gossamer::failure(outcome.error()).code);
}

void add_routes(gossamer::server& io, const gossamer::entity_type<ledger>& ledgers) {
  const caf::actor singleton = io.cluster().singleton("dispatcher");
  for (const auto& [path, target] : {std::pair("/dispatch/:call", singleton),
                                     std::pair("/price/:call", io.cluster().any_of("pricer"))}) {
    io.http().get(
        path,
        [&io, target = target](const routed_request& request,
                               responder& response) -> gossamer::task<> {
          const std::string call(request.param("call"));
          answer(response,
                 co_await gossamer::request(io.sockets(), target, 20s, call).as<std::string>());
        });
  }
  io.http().get("/note/:call", [singleton](const routed_request& request, responder& response) {
    caf::anon_send(singleton, caf::put_atom::value, std::string(request.param("call")));
    response.send("");
  });
  io.http().get("/append/:key/:call",
                [ledgers](const routed_request& request, responder& response) -> gossamer::task<> {
                  const std::string call(request.param("call"));
                  answer(response, co_await ledgers.call(request.param("key"), append, call));
                });
  io.cluster().on_member([](const gossamer::member& peer) { record(text(peer.state), peer.name); });
}

}  // namespace

int main() {
  const gossamer::stop_signals signals;
  gossamer::options options;
  auto address = examples::address();
  gossamer::launched(options, address);
  options.lanes = 2;
  gossamer::server io(options);
  const auto ledgers = io.entities<ledger>("ledger");
  const char* const job =
      std::getenv("JOB");  // NOLINT(concurrency-mt-unsafe): nothing sets variables
  const std::string_view role = job == nullptr ? "front" : job;
  if (role != "front") {
    ledgers.on(append,
               [](ledger& state, const std::string& call) { return state.entries += call + ' '; });
    io.cluster().singleton(
        "dispatcher", [&io](std::uint64_t fence) { return io.system().spawn(dispatcher, fence); });
    io.cluster().register_actor(
        "pricer", gossamer::supervise(io.system(), [&io] { return io.system().spawn(pricer); },
                                      {.count = 4}));
  }
  if (role != "worker") add_routes(io, ledgers);
  if (role == "worker" ? !io.cluster().join() : !io.listen(address)) return 1;
  return io.run().clean ? 0 : 1;
}
