// Words the log lines about the faults of actors.
#include "runtime/lanes/actor_faults.hpp"

#include <fmt/format.h>

namespace gossamer {

void actor_faults::report(const logger& log, actor_fault fault, std::string_view actor_name,
                          std::uint64_t actor_id, std::string_view detail) {
  const auto index = static_cast<std::size_t>(fault);
  ++counts_[index];
  // Texts of exceptions often differ only in their numbers.
  std::string subject(detail.substr(0, 32));
  std::erase_if(subject, [](char letter) { return letter >= '0' && letter <= '9'; });
  if (!limiter_.allows(fmt::format("{} {} {}", index, actor_name, subject), clock::now())) return;
  const std::string actor = fmt::format("actor '{}' (id {})", actor_name, actor_id);
  const std::string_view preposition = detail.empty() ? "" : " that begins with ";
  switch (fault) {
    case actor_fault::exception: return log.error("{} threw: {:.1000}", actor, detail);
    case actor_fault::no_handler:
      return log.warn("{} has no handler for a message{}{}", actor, preposition, detail);
    case actor_fault::unavailable:
      return log.warn("a message for {} is refused: {}", actor, detail);
    case actor_fault::no_receiver:
      // An event for a client that has just gone is normal.
      if (actor_name == "socket")
        return log.info("{} has ended, and misses a message{}{}", actor, preposition, detail);
      return log.warn("{} has ended, and misses a message{}{}", actor, preposition, detail);
  }
}

}  // namespace gossamer
