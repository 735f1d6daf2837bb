// `aout` sends each operand of `<<` as a message of its own, which the filter sees at once, on the
// thread that prints. The *pieces* of CAF's complaints are its prefix, the actor's id, a separator,
// the actor's name, further texts, and a line break.
#include "runtime/lanes/printer_filter_caf.hpp"

#include "runtime/lanes/actor_faults.hpp"

#include <caf/actor_system.hpp>
#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>

#include <optional>
#include <string>
#include <vector>

namespace gossamer {
namespace {

struct complaint {
  actor_fault fault{};
  caf::actor_id actor = 0;
  std::vector<std::string> pieces{};
};
thread_local complaint current_complaint;

std::optional<actor_fault> fault_announced_by(std::string_view piece) {
  if (piece == "*** unhandled exception: [id: ") return actor_fault::exception;
  if (piece == "*** unexpected message [id: " || piece == "*** unhandled down message [id: ")
    return actor_fault::no_handler;
  return std::nullopt;
}

class printer_filter final : public caf::monitorable_actor {
 public:
  printer_filter(caf::actor_config& config, caf::actor printer, lane_group* lanes,
                 const actor_census* census, running_actor_source running_here)
      : caf::monitorable_actor(config),
        printer_(std::move(printer)),
        lanes_(*lanes),
        census_(*census),
        running_here_(running_here) {}

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) override {
    const caf::type_erased_tuple& content = message->content();
    const bool is_text = content.match_elements<caf::add_atom, caf::actor_id, std::string>();
    if (!is_text || !takes(content.get_as<caf::actor_id>(1), content.get_as<std::string>(2)))
      printer_->enqueue(std::move(message), unit);
  }

 private:
  [[nodiscard]] bool takes(caf::actor_id actor, const std::string& piece) const {
    constexpr std::size_t pieces_max = 16;
    complaint& current = current_complaint;
    if (const auto fault = fault_announced_by(piece)) current = {*fault, actor};
    if (current.actor != actor || current.pieces.size() == pieces_max) return false;
    if (piece == "\n" && current.pieces.size() > 4) {
      report(std::exchange(current, {}));
    } else {
      current.pieces.push_back(piece);
    }
    return true;
  }

  // CAF's line has the content of the message, which does not belong in a log.
  void report(const complaint& whole) const {
    const running_actor* const running = running_here_();
    const bool is_on_lane = running != nullptr && running->id() == whole.actor;
    std::string detail = is_on_lane ? running->message().text() : std::string();
    if (whole.fault == actor_fault::exception) {
      detail = whole.pieces.size() > 5 ? whole.pieces.back() : "not a std::exception";
    }
    const bool has_own_name = whole.pieces[3] != "scheduled_actor";
    const std::string name = census_.name_of(
        whole.actor, is_on_lane && !has_own_name ? running->name() : whole.pieces[3]);
    lanes_.faults().report(lanes_.options().log, whole.fault, name, whole.actor, detail);
  }

  const caf::actor printer_;
  lane_group& lanes_;
  const actor_census& census_;
  const running_actor_source running_here_;
};

}  // namespace

caf::actor make_printer_filter(const caf::actor& printer, lane_group& lanes,
                               const actor_census& census, running_actor_source running_here) {
  caf::actor_system& system = printer.home_system();
  caf::actor_config config;
  auto filter =
      caf::make_actor<printer_filter, caf::actor>(system.next_actor_id(), system.node(), &system,
                                                  config, printer, &lanes, &census, running_here);
  printer->attach_functor([filter](const caf::error& reason) {
    caf::actor_cast<printer_filter*>(filter)->cleanup(caf::error(reason), nullptr);
  });
  return filter;
}

}  // namespace gossamer
