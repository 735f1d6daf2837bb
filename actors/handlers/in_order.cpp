// Wraps the application's functions as event handlers, and runs the `in_order` handlers of each
// socket one at a time.
#include "actors/handlers/user_call.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/handler.hpp"
#include "gossamer/waiting.hpp"

#include <atomic>

namespace gossamer::detail {
namespace {

void next_ordered(const socket_ref& socket_handle);

// Starts the socket's next ordered event exactly once: at `signal`, or else when this object is
// destroyed. The handler's coroutine may be destroyed while it waits, and then never signals.
class turn_end {
 public:
  explicit turn_end(const socket_ref& socket_handle) : socket_(socket_handle) {}
  turn_end(const turn_end&) = delete;
  turn_end& operator=(const turn_end&) = delete;
  ~turn_end() { signal(); }
  void signal() {
    if (!ended_.exchange(true))
      context_.run([socket_handle = socket_] { next_ordered(socket_handle); });
  }

 private:
  const socket_ref socket_;
  const resumption context_;
  std::atomic<bool> ended_{false};
};

// Starts the handler of one event. The next event starts when the handler calls `done`, which any
// thread may do.
void start_ordered(socket_core& socket, const invocation& call,
                   const ordered_events::runner& runner) {
  socket.extras->ordered->busy = true;
  const auto done = [end = std::make_shared<turn_end>(call.sender)] { end->signal(); };
  const handler_scope watchdog_label(socket.home(), call.event);
  call_user(call.sender, call.wants_ack, call.event, [&] {
    try {
      runner(call, done);
    } catch (...) {
      done();
      throw;
    }
  });
}

// Starts the waiting events. It loops instead of recursing, because many handlers in a row may
// finish at once.
void next_ordered(const socket_ref& socket_handle) {
  const nsp_use pinned_nsp(socket_handle);
  auto* socket = pinned_nsp ? socket_handle.nsp->server().find(socket_handle) : nullptr;
  if (socket == nullptr || socket->state != socket_state::connected) return;
  auto& queue = *socket->extras->ordered;
  queue.busy = false;
  if (std::exchange(queue.draining, true)) return;
  while (!queue.busy && !queue.waiting.empty() && socket->state == socket_state::connected) {
    const auto event = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    queue.waiting_bytes -= argument_bytes(event.arguments.view());
    const args_view view = event.arguments.view();
    const work_scope charged(event.work);
    start_ordered(*socket, {socket_handle, event.name, view, event.id}, event.run);
  }
  queue.draining = false;
}

}  // namespace

// Starts the handler now, or queues the event behind the socket's running handler. A client that
// overfills the queue is closed.
void run_in_order(const invocation& call, ordered_events::runner runner) {
  auto* socket = call.sender.nsp->server().find(call.sender);
  if (socket == nullptr) return;
  auto& extra = socket->extra();
  if (extra.ordered == nullptr) extra.ordered = std::make_unique<ordered_events>();
  auto& queue = *extra.ordered;
  if (!queue.busy && queue.waiting.empty()) return start_ordered(*socket, call, runner);
  const std::size_t size = argument_bytes(call.arguments);
  const bool fits = queue.waiting.empty() || queue.waiting_bytes + size <= ordered_bytes_max;
  if (fits && queue.waiting.size() < ordered_events_max) {
    queue.waiting_bytes += size;
    if (socket->session != nullptr) socket->session->note_buffered(size);
    queue.waiting.push_back({std::string(call.event), call.arguments.keep(), call.wants_ack,
                             std::move(runner), current_work()});
    return;
  }
  counts_of(*socket).ordered_overflows.add();
  call.sender.nsp->server().log().warn(
      "client closed nsp={} event={} reason=too_many_events_in_order", call.sender.nsp->name(),
      call.event);
  if (socket->session != nullptr) socket->session->close(disconnect_reason::forced_close);
}

void drop_waiting_events(socket_core& socket) {
  if (socket.extras == nullptr || socket.extras->ordered == nullptr) return;
  auto& queue = *socket.extras->ordered;
  counts_of(socket).ordered_abandoned.add(queue.waiting.size());
  queue.waiting.clear();
  queue.waiting_bytes = 0;
}

bool parameter_source::read(void* output, const socketio::value_reader& type) {
  if (problem_) return false;
  auto problem = call_.arguments.read(index_++, output, type);
  if (!problem) return true;
  problem_ = failure{"bad_arguments", std::move(*problem).under(call_.event).message()};
  return false;
}

event_handler handler_of(std::unique_ptr<event_code> code) {
  return [code = std::shared_ptr<event_code>(std::move(code))](const invocation& call) {
    code->run(code, call, nullptr);
  };
}

event_handler ordered_handler_of(std::unique_ptr<event_code> code) {
  return [code = std::shared_ptr<event_code>(std::move(code))](const invocation& call) {
    run_in_order(call, [code](const invocation& queued_call, std::function<void()> done) {
      code->run(code, queued_call, std::move(done));
    });
  };
}

}  // namespace gossamer::detail
