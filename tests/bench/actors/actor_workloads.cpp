// Runs one workload of actors on gossamer's lanes or on CAF's own scheduler. run.mjs starts it.
//
//     actor_workloads gossamer|caf WORKLOAD [PORT]   prints the costs of one operation, as JSON
//     actor_workloads gossamer|caf far PORT          is the other node of the workloads with a PORT
//     actor_workloads gossamer far-entities PORT     is the other node of those with entities
//     actor_workloads gossamer idle|busy|detached PORT   answers clients' echoes beside such a pool
#include <caf/all.hpp>
#include <caf/io/middleman.hpp>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fmt/format.h>
#include <functional>
#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <gossamer/server.hpp>
#include <gossamer/store.hpp>
#include <latch>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

namespace {

using namespace std::chrono_literals;
using self_type = caf::event_based_actor;

constexpr int window = 1000;  // A stream or a parent waits after this many messages or spawns.
constexpr int pool_size = 8;

struct described_order {
  int id = 1'234'567;
  std::string symbol = "ACME";
  double price = 101.25;
  int quantity = 300;
  bool is_buy = true;
};
BOOST_DESCRIBE_STRUCT(described_order, (), (id, symbol, price, quantity, is_buy))

struct inspected_order {
  described_order order;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& visit, inspected_order& message) {
  auto& [id, symbol, price, quantity, is_buy] = message.order;
  return visit(id, symbol, price, quantity, is_buy);
}

struct counter {
  int sum = 0;
};
BOOST_DESCRIBE_STRUCT(counter, (), (sum))
constexpr gossamer::event<int(int)> add{"add"};

double microseconds_on(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

// Unlike `exit`, this does not wait for the actors that still have work.
[[noreturn]] void end_with(const std::string& line, int code) {
  std::FILE* const stream = code == 0 ? stdout : stderr;
  fmt::print(stream, "{}\n", line);
  (void)std::fflush(stream);
  std::_Exit(code);
}

[[noreturn]] void serve_for_ever() {
  fmt::print("listening\n");
  (void)std::fflush(stdout);
  for (;;) pause();
}

caf::behavior worker() {
  return {[](int number) { return number; },
          [](const std::string&) {},
          [](const described_order&) {},
          [](const inspected_order&) {},
          [](double work_us) {
            const double end = microseconds_on(CLOCK_THREAD_CPUTIME_ID) + work_us;
            while (microseconds_on(CLOCK_THREAD_CPUTIME_ID) < end) {
            }
            return caf::ok_atom::value;
          },
          [](caf::get_atom) { return microseconds_on(CLOCK_PROCESS_CPUTIME_ID); }};
}

/// What the first actor of a workload gets. It ends the measurement by calling `finish`.
struct trial {
  caf::actor partner;
  caf::actor timer;
  int count = 0;

  void finish(self_type* self) const { self->send(timer, caf::close_atom::value); }
};

caf::behavior round_trips(self_type* self, const trial& run) {
  self->send(run.partner, 1);
  return {
      [=](int done) { done == run.count ? run.finish(self) : self->send(run.partner, done + 1); }};
}

caf::behavior requests(self_type* self, const trial& run) {
  self->send(self, 0);
  return {[=](int done) {
    if (done == run.count) return run.finish(self);
    self->request(run.partner, 10s, done + 1).then([self](int number) {
      self->send(self, number);
    });
  }};
}

std::string text() {
  return std::string(64, '.');  // NOLINT(modernize-return-braced-init-list)
}
template <class Order>
Order order() {
  return {};
}

template <auto Make>
caf::behavior stream(self_type* self, const trial& run) {
  self->send(self, 0);
  return {[=](int done) {
    if (done == run.count) return run.finish(self);
    for (int i = 0; i < window; ++i) self->send(run.partner, Make());
    self->send(run.partner, done + window);
  }};
}

caf::behavior ring(self_type* self, const trial& run) {
  const auto pass_to = [run](self_type* member, const caf::actor& next) -> caf::behavior {
    return {
        [=](int done) { done == run.count ? run.finish(member) : member->send(next, done + 1); }};
  };
  caf::actor next(self);
  for (int i = 1; i < 100; ++i) next = self->spawn(pass_to, next);
  self->send(next, 1);
  return pass_to(self, next);
}

caf::behavior spawns(self_type* self, const trial& run) {
  self->send(self, caf::ok_atom::value);
  return {[=, done = -1](caf::ok_atom) mutable {
    if (++done == run.count) return run.finish(self);
    for (int i = 0; done % window == 0 && i < window; ++i) {
      self->spawn([parent = caf::actor(self)](self_type* child) {
        child->send(parent, caf::ok_atom::value);
      });
    }
  }};
}

template <caf::spawn_options Options, int WorkUs>
caf::behavior pool(self_type* self, const trial& run) {
  std::vector<caf::actor> workers(pool_size);
  for (caf::actor& each : workers) self->send(each = self->spawn<Options>(worker), double{WorkUs});
  return {[self, run, workers, done = 0](caf::ok_atom) mutable {
    if (++done == run.count) run.finish(self);
    if (done <= run.count - pool_size)
      self->send(caf::actor_cast<caf::actor>(self->current_sender()), double{WorkUs});
  }};
}

// Keeps `window` requests open, so that they queue up before the partner.
template <class Job>
caf::behavior bursts(self_type* self, const trial& run) {
  self->send(self, 0);
  return {[=](int done) {
    if (done == run.count) return run.finish(self);
    const auto open_count = std::make_shared<int>(window);
    const auto on_answer = [=](typename Job::answer) {
      if (--*open_count == 0) self->send(self, done + window);
    };
    for (int i = 0; i < window; ++i) self->request(run.partner, 10s, Job::value).then(on_answer);
  }};
}
struct empty_job {
  using answer = int;
  static constexpr int value = 1;
};
struct short_job {
  using answer = caf::ok_atom;
  static constexpr double value = 20;  // microseconds
};

// One actor has two seconds of work. Reports how late another one answers, at worst.
caf::behavior wait_beside_backlog(self_type* self, const trial& run) {
  const caf::actor overloaded = self->spawn(worker);
  for (int i = 0; i < 2000; ++i) caf::anon_send(overloaded, 1000.0);
  self->send(self, 0);
  return {[=, due_us = 0.0, longest_us = 0.0](int done) mutable {
    const double now_us = microseconds_on(CLOCK_MONOTONIC);
    if (done != 0) longest_us = std::max(longest_us, now_us - due_us);
    if (done == 5) return self->send(run.timer, longest_us);
    due_us = now_us + 100'000;
    self->delayed_send(run.partner, 100ms, done + 1);
  }};
}

struct workload {
  caf::behavior (*first_actor)(self_type*, const trial&);
  int count;
};

/// Measures from its construction on. The CPU time includes that of `far_worker`'s process, if any.
class stopwatch {
 public:
  stopwatch(caf::actor_system& system, caf::actor far_worker)
      : self_(system), far_worker_(std::move(far_worker)) {}

  [[nodiscard]] double clock_us() const { return microseconds_on(CLOCK_MONOTONIC) - began_us_; }
  [[noreturn]] void report(double time_us, int count) {
    end_with(fmt::format(R"({{"clock_us":{},"cpu_us":{}}})", time_us / count,
                         (read_cpu_us() - cpu_before_us_) / count),
             0);
  }

 private:
  double read_cpu_us() {
    double total_us = microseconds_on(CLOCK_PROCESS_CPUTIME_ID);
    if (!far_worker_) return total_us;
    self_->request(far_worker_, 10s, caf::get_atom::value)
        .receive([&](double far_us) { total_us += far_us; },
                 [&](const caf::error& error) { end_with(self_->system().render(error), 1); });
    return total_us;
  }

  caf::scoped_actor self_;
  const caf::actor far_worker_;
  const double cpu_before_us_ = read_cpu_us();
  const double began_us_ = microseconds_on(CLOCK_MONOTONIC);
};

[[noreturn]] void measure(caf::actor_system& system, const std::string& name,
                          const caf::actor& far_worker) {
  const std::map<std::string, workload> workloads{
      {"round-trip", {round_trips, 500'000}},
      {"stream", {stream<text>, 1'000'000}},
      {"ring", {ring, 1'000'000}},
      {"spawn", {spawns, 200'000}},
      {"pool", {pool<caf::no_spawn_options, 250>, 6000}},
      {"backlog", {wait_beside_backlog, 1}},
      {"supervised-request", {requests, 200'000}},
      {"supervised-burst", {bursts<empty_job>, 200'000}},
      {"supervised-jobs", {bursts<short_job>, 50'000}},
      {"supervised-stream", {stream<text>, 1'000'000}},
      {"remote-round-trip", {round_trips, 10'000}},
      {"direct", {requests, 10'000}},
      {"singleton", {requests, 10'000}},
      {"any-of", {requests, 10'000}},
      {"described", {stream<order<described_order>>, 200'000}},
      {"inspected", {stream<order<inspected_order>>, 200'000}},
      {"remote-stream", {stream<text>, 200'000}}};
  if (!workloads.contains(name)) end_with("there is no workload " + name, 2);
  const auto [first_actor, count] = workloads.at(name);
  caf::scoped_actor self(system);
  const auto make_worker = [&system] { return system.spawn(worker); };
  caf::actor partner = far_worker;
  if (name.starts_with("supervised-"))
    partner = gossamer::supervise(system, make_worker, {.count = pool_size});
  const trial run{partner ? partner : make_worker(), caf::actor(self), count};
  stopwatch watch(system, far_worker);
  const caf::actor first = system.spawn(first_actor, run);
  double clock_us = 0;
  self->receive([&](caf::close_atom) { clock_us = watch.clock_us(); },
                [&](double longest_us) { clock_us = longest_us; },
                caf::after(60s) >> [] { end_with("the workload has not ended in 60 s", 1); });
  watch.report(clock_us, count);
}

/// Makes `count` calls. Each caller has one call open, and takes 16 keys in turn.
void call_entities(gossamer::server& io, const gossamer::entity_type<counter>& counters, int count,
                   int caller_count = 64) {
  std::latch running(caller_count);
  std::vector<gossamer::pending_call> callers(caller_count);
  for (int caller = 0; caller < caller_count; ++caller) {
    callers[caller] = io.after(0ms, [&, caller]() -> gossamer::task<> {
      for (int i = 0; i < count / caller_count; ++i) {
        const std::string key = "key" + std::to_string(caller + i % 16 * caller_count);
        const auto sum = co_await counters.call(key, add, 1);
        if (!sum) end_with(sum.error().message(), 1);
      }
      running.count_down();
    });
  }
  running.wait();
}

[[noreturn]] void run_on_caf(const std::string& name, std::uint16_t port) {
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  config.set("scheduler.max-threads", std::thread::hardware_concurrency());
  caf::actor_system system(config);
  if (port == 0) measure(system, name, {});
  if (name == "far") {
    if (!system.middleman().publish(system.spawn(worker), port, "127.0.0.1"))
      end_with("cannot listen", 1);
    serve_for_ever();
  }
  const auto far_worker = system.middleman().remote_actor("127.0.0.1", port);
  if (!far_worker) end_with(system.render(far_worker.error()), 1);
  measure(system, name, *far_worker);
}

[[noreturn]] void serve_echoes(const std::string& name, std::uint16_t port) {
  gossamer::server io;
  io.on("echo", [](int number) { return number; });
  if (!io.listen({.host = "127.0.0.1", .port = port})) end_with("cannot listen", 1);
  const trial endless{{}, {}, INT32_MAX};
  if (name == "busy") io.system().spawn(pool<caf::no_spawn_options, 5000>, endless);
  if (name == "detached") io.system().spawn(pool<caf::detached, 5000>, endless);
  serve_for_ever();
}

/// Returns the options of the far node, of one that joins it, or of a lone one if `port` is 0.
gossamer::options options_for(const std::string& name, std::uint16_t port) {
  gossamer::options options;
  options.actor_system = [](caf::actor_system_config& config) {
    config.add_message_type<described_order>("described_order");
    config.add_message_type<inspected_order>("inspected_order");
  };
  const std::string far_address = fmt::format("127.0.0.1:{}", port);
  const bool is_far = name.starts_with("far");
  if (port != 0 || name.contains("entit"))
    options.cluster.listen = is_far ? far_address : "127.0.0.1:0";
  if (port != 0 && !is_far) options.cluster.join = {far_address};
  return options;
}

caf::actor await_name(gossamer::server& io, const std::string& name) {
  for (int attempt = 0; attempt < 1000; ++attempt, std::this_thread::sleep_for(10ms)) {
    if (caf::actor actor = io.cluster().find(name)) return actor;
  }
  end_with("the other node has no actor " + name, 1);
}

[[noreturn]] void run_entities(const std::string& name, std::uint16_t port) {
  gossamer::server io(options_for(name, port));
  const auto single = io.entities<counter>("single", {.copies = 1});
  const auto copied = io.entities<counter>("copied");
  for (const auto& counters : {single, copied}) {
    if (name != "remote-entity")
      counters.on(add, [](counter& state, int amount) { return state.sum += amount; });
  }
  if (!io.cluster().join()) end_with("cannot join", 1);
  if (name == "far-entities") {
    io.cluster().register_actor("worker", io.system().spawn(worker));
    serve_for_ever();
  }
  const caf::actor far_worker = port == 0 ? caf::actor() : await_name(io, "worker");
  const auto& counters = name.ends_with("-copied") ? copied : single;
  call_entities(io, counters, 4096);  // These calls start the entities.
  const int count = port == 0 ? 256'000 : 64'000;
  stopwatch watch(io.system(), far_worker);
  call_entities(io, counters, count);
  watch.report(watch.clock_us(), count);
}

[[noreturn]] void run_stored(int caller_count) {
  gossamer::options options;
  options.store = gossamer::open_store("sqlite:counters.db");
  gossamer::server io(options);
  const auto counters = io.entities<counter>("stored", {.uses_store = true});
  counters.on(add, [](counter& state, int amount) { return state.sum += amount; });
  call_entities(io, counters, 16 * caller_count, caller_count);
  constexpr int count = 4096;
  stopwatch watch(io.system(), {});
  call_entities(io, counters, count, caller_count);
  watch.report(watch.clock_us(), count);
}

[[noreturn]] void run_on_gossamer(const std::string& name, std::uint16_t port) {
  if (name.starts_with("stored")) run_stored(name == "stored-alone" ? 1 : 64);
  if (name == "idle" || name == "busy" || name == "detached") serve_echoes(name, port);
  if (name.contains("entit")) run_entities(name, port);
  gossamer::server io(options_for(name, port));
  if (port == 0) measure(io.system(), name, {});
  if (!io.cluster().join()) end_with("cannot join", 1);
  if (name == "far") {
    io.cluster().register_actor("worker", io.system().spawn(worker));
    const auto make_worker = [&io] { return io.system().spawn(worker); };
    io.cluster().singleton("one", make_worker);
    io.cluster().register_actor(
        "pool", gossamer::supervise(io.system(), make_worker, {.count = pool_size}));
    serve_for_ever();
  }
  const caf::actor far_worker = await_name(io, "worker");
  await_name(io, "one");
  if (name == "singleton") measure(io.system(), name, io.cluster().singleton("one"));
  measure(io.system(), name, name == "any-of" ? io.cluster().any_of("pool") : far_worker);
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the benchmark with its text.
int main(int count, char** words) {
  const std::vector<std::string> arguments(words + 1, words + count);
  if (arguments.size() < 2) end_with("usage: actor_workloads gossamer|caf WORKLOAD [PORT]", 2);
  const auto port = static_cast<std::uint16_t>(arguments.size() > 2 ? std::stoi(arguments[2]) : 0);
  if (arguments[0] == "caf") run_on_caf(arguments[1], port);
  run_on_gossamer(arguments[1], port);
}
