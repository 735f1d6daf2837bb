// Helpers for the tests of supervisors and stable handles.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <gossamer/actors.hpp>
#include <gossamer/cluster.hpp>
#include <gossamer/testing.hpp>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace gossamer::testing::supervision {

using lines = std::vector<std::string>;

/// The text of an answer, the name of its error, or `open`.
using reply = std::shared_ptr<const std::string>;

template <class Handle>
reply send_request(server& io, const Handle& target, const std::string& command,
                   std::chrono::milliseconds timeout = std::chrono::hours(1)) {
  const auto text = std::make_shared<std::string>("open");
  gossamer::request(io.sockets(), target, timeout, command)
      .then([text](result<std::string> answer) {
        *text = answer ? *answer : failure(answer.error()).code;
      });
  return text;
}

template <class Handle>
std::string ask(server& io, const Handle& target, const std::string& command) {
  const reply text = send_request(io, target, command);
  io.run();
  return *text;
}

/// Answers with its label, and notes its start, its end and each number.
class noting_actor final : public caf::event_based_actor {
 public:
  noting_actor(caf::actor_config& config, std::string label, lines* notes)
      : caf::event_based_actor(config), label_(std::move(label)), notes_(notes) {}

  caf::behavior make_behavior() override {
    notes_->push_back(label_ + " starts");
    return {[this](int number) { notes_->push_back(label_ + " " + std::to_string(number)); },
            [this](const std::string& command) -> caf::result<std::string> {
              if (command == "throw") throw std::runtime_error("a bad price");
              if (command == "quit") quit();
              if (command == "trap") set_exit_handler([](const caf::exit_msg&) {});
              if (command != "hold") return label_;
              (void)make_response_promise();
              return caf::delegated<std::string>();
            }};
  }
  void on_exit() override { notes_->push_back(label_ + " ends"); }

 private:
  const std::string label_;
  lines* const notes_;
};

inline options logging_to(lines& log, options settings = {}) {
  settings.log =
      logger(log_level::warn, [&log](log_level, std::string_view line) { log.emplace_back(line); });
  return settings;
}

inline std::size_t count_with(const lines& log, std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      log, [text](const std::string& line) { return line.find(text) != std::string::npos; }));
}

}  // namespace gossamer::testing::supervision
