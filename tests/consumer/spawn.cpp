// An unoptimised program keeps libstdc++'s assertions, and can spawn an actor from a function
// without further arguments, also in a file that includes no header of gossamer.
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>

#include <atomic>

#if defined(__GLIBCXX__) && !defined(__OPTIMIZE__) && !defined(_GLIBCXX_ASSERTIONS)
#error "gossamer's flags have turned off libstdc++'s assertions"
#endif

int main() {
  std::atomic<int> started_count = 0;
  const auto start = [&] {
    ++started_count;
    return caf::behavior();
  };
  {
    caf::actor_system_config config;
    caf::actor_system system(config);  // Its destructor waits for the actors.
    system.spawn([&] { start(); });
    system.spawn([&] { return start(); });
    system.spawn([&](caf::event_based_actor*) { start(); });
    system.spawn([&](caf::event_based_actor*) { return start(); });
    system.spawn([&](int count) { started_count += count; }, 10);
  }
  return started_count == 14 ? 0 : 1;
}
