// Handlers as namespaces store them. Those of `in_order` run one at a time for each socket.
#include "actors/handlers/user_call.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/handler.hpp"
#include "gossamer/waiting.hpp"

#include <atomic>

namespace gossamer::detail {
namespace {

void next_ordered(const socket_ref& who);

// Starts the next event once, at the latest when nobody can say any more that the present one has
// ended: its coroutine may be destroyed while it waits.
class turn_end {
 public:
  explicit turn_end(const socket_ref& who) : who_(who) {}
  turn_end(const turn_end&) = delete;
  turn_end& operator=(const turn_end&) = delete;
  ~turn_end() { come(); }
  void come() {
    if (!ended_.exchange(true)) where_.run([who = who_] { next_ordered(who); });
  }

 private:
  const socket_ref who_;
  const resumption where_;
  std::atomic<bool> ended_{false};
};

// Starts one event. The next one starts when `done` is called, on any thread.
void start_ordered(socket_core& socket, const invocation& call,
                   const ordered_events::runner& runner) {
  socket.extras->ordered->busy = true;
  const auto done = [end = std::make_shared<turn_end>(call.who)] { end->come(); };
  const handler_scope named(socket.home(), call.event);
  call_user(call.who, call.wants_ack, call.event, [&] {
    try {
      runner(call, done);
    } catch (...) {
      done();
      throw;
    }
  });
}

std::size_t bytes_of(const args_view& arguments) {
  std::size_t sum = arguments.items().size();
  for (const auto& each : arguments.attachments()) sum += each.size();
  return sum;
}

// A loop instead of recursion, because many events in a row may be done immediately.
void next_ordered(const socket_ref& who) {
  const nsp_use in(who);
  auto* socket = in ? who.nsp->server().find(who) : nullptr;
  if (socket == nullptr || socket->state != socket_state::connected) return;
  auto& all = *socket->extras->ordered;
  all.busy = false;
  if (std::exchange(all.draining, true)) return;
  while (!all.busy && !all.waiting.empty() && socket->state == socket_state::connected) {
    const auto event = std::move(all.waiting.front());
    all.waiting.pop_front();
    all.waiting_bytes -= bytes_of(event.arguments.view());
    const args_view view = event.arguments.view();
    start_ordered(*socket, {who, event.name, view, event.id}, event.run);
  }
  all.draining = false;
}

}  // namespace

void run_in_order(const invocation& call, ordered_events::runner what) {
  auto* socket = call.who.nsp->server().find(call.who);
  if (socket == nullptr) return;
  auto& extra = socket->extra();
  if (extra.ordered == nullptr) extra.ordered = std::make_unique<ordered_events>();
  auto& all = *extra.ordered;
  if (!all.busy && all.waiting.empty()) return start_ordered(*socket, call, what);
  const std::size_t size = bytes_of(call.arguments);
  const bool fits = all.waiting.empty() || all.waiting_bytes + size <= ordered_bytes_max;
  if (fits && all.waiting.size() < ordered_events_max) {
    all.waiting_bytes += size;
    if (socket->session != nullptr) socket->session->note_buffered(size);
    all.waiting.push_back(
        {std::string(call.event), call.arguments.keep(), call.wants_ack, std::move(what)});
    return;
  }
  counts_of(*socket).ordered_overflows.add();
  call.who.nsp->server().log().warn("client closed nsp={} event={} reason=too_many_events_in_order",
                                    call.who.nsp->name(), call.event);
  if (socket->session != nullptr) socket->session->close(disconnect_reason::forced_close);
}

void drop_waiting_events(socket_core& socket) {
  if (socket.extras == nullptr || socket.extras->ordered == nullptr) return;
  auto& all = *socket.extras->ordered;
  counts_of(socket).ordered_abandoned.add(all.waiting.size());
  all.waiting.clear();
  all.waiting_bytes = 0;
}

bool parameter_source::read(void* out, const socketio::value_reader& type) {
  if (problem_) return false;
  auto wrong = call_.arguments.read(at_++, out, type);
  if (!wrong) return true;
  problem_ = failure{"bad_arguments", std::move(*wrong).under(call_.event).message()};
  return false;
}

event_handler handler_of(std::unique_ptr<event_code> code) {
  return [code = std::shared_ptr<event_code>(std::move(code))](const invocation& call) {
    code->run(code, call, nullptr);
  };
}

event_handler ordered_handler_of(std::unique_ptr<event_code> code) {
  return [code = std::shared_ptr<event_code>(std::move(code))](const invocation& call) {
    run_in_order(call, [code](const invocation& now, std::function<void()> done) {
      code->run(code, now, std::move(done));
    });
  };
}

}  // namespace gossamer::detail
