// Loads and saves entities with the server's database, many in one commit.
#include "actors/store/entity_hooks.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/store/entity_store.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <stdexcept>
#include <thread>

namespace gossamer::detail {
namespace {

class batching_store final : public entity_store,
                             public std::enable_shared_from_this<batching_store> {
 public:
  batching_store(const entity_definition& type, std::shared_ptr<store_service> store)
      : type_{type.name, {}, type.make, type.write, type.read}, store_(std::move(store)) {}

  void add(entity_access request, const blocking_runner& run) override {
    job_queue& queue = request.kind == purpose::load ? loads_ : saves_;
    std::unique_lock lock(mutex_);
    queue.jobs.push_back({std::move(request)});
    if (std::exchange(queue.is_served, true)) return;
    lock.unlock();
    (void)run([self = shared_from_this(), &queue] { self->serve(queue); });
  }

  void clear() override {
    std::deque<job> loads;  // The jobs are destroyed after the mutex is released.
    std::deque<job> saves;
    const std::lock_guard lock(mutex_);
    loads.swap(loads_.jobs);
    saves.swap(saves_.jobs);
    is_cleared_ = true;
  }

 private:
  using purpose = entity_access::purpose;
  struct job {
    entity_access request;
    storage::entity_query query{};
    time_point first_tried_at{};
  };
  struct job_queue {
    std::deque<job> jobs;
    bool is_served = false;  // A call of `serve` waits or runs.
  };

  // Makes one commit. The next one goes to the end of the pool's queue, so that types take turns.
  void serve(job_queue& queue) {
    if (auto batch = take_batch(queue); !batch.empty()) commit(queue, batch);
    const std::lock_guard lock(mutex_);
    queue.is_served =
        !queue.jobs.empty() &&
        !store_->entity_pool.run([self = shared_from_this(), &queue] { self->serve(queue); });
  }

  // A large state gets a commit of its own, so that its timeout fails no other entity.
  std::vector<job> take_batch(job_queue& queue) {
    constexpr std::size_t count_max = 500;
    std::vector<job> batch;
    std::size_t batch_bytes = 0;
    for (std::unique_lock lock(mutex_); batch.size() < count_max && !queue.jobs.empty();) {
      job next = std::move(queue.jobs.front());
      queue.jobs.pop_front();
      lock.unlock();
      if (next.first_tried_at == time_point()) encode(next);
      batch_bytes += next.query.row.size_bytes();
      if (next.request.error) {
        std::move(next.request).finish();
      } else if (batch.empty() || batch_bytes <= storage::entity_batch_bytes) {
        batch.push_back(std::move(next));
      } else {
        lock.lock();
        if (!is_cleared_) queue.jobs.push_front(std::move(next));
        break;
      }
      lock.lock();
    }
    return batch;
  }

  void encode(job& next) const try {
    const entity_access& request = next.request;
    next.first_tried_at = clock::now();
    next.query = {request.key, request.fence};
    if (request.key.size() > storage::name_bytes_max)
      throw std::runtime_error("the store takes keys of at most 1024 bytes");
    if (request.kind != purpose::save) return;
    const socketio::lossless_scope lossless;
    storage::entity_row& row = next.query.row;
    row = {{}, {}, request.timers.text, request.timers.due_ms};
    row.json = bytes(type_.write(request.state.get(), row.attachments));
  } catch (...) {
    next.request.error = text_of(std::current_exception());
  }

  void decode(job& loaded) const try {
    const socketio::lossless_scope lossless;
    const storage::entity_row& row = loaded.query.row;
    loaded.request.timers.text = row.timers;
    if (row.json.empty()) {
      loaded.request.state = type_.make();
      return;
    }
    auto state = type_.read(row.json.view(), row.attachments);
    if (!state)
      throw std::runtime_error("new members of its state must be std::optional: " +
                               state.error().message());
    loaded.request.state = std::move(*state);
  } catch (...) {
    loaded.request.error = text_of(std::current_exception());
  }

  // A save is repeated only if it has certainly not been applied. Otherwise the first attempt could
  // arrive after a later save.
  void commit(job_queue& queue, std::span<job> batch) {
    std::vector<storage::entity_query*> queries;
    for (job& member : batch) queries.push_back(&member.query);
    std::optional<std::string> error;
    try {
      store_->sessions.use([&](storage::session& session) {
        &queue == &loads_ ? session.load(type_.name, queries) : session.save(type_.name, queries);
      });
    } catch (const storage::error& failure) {
      // One entity may be the cause of these faults, and halving finds it.
      if (batch.size() > 1 &&
          (failure.kind == storage::fault::rejected || failure.kind == storage::fault::full)) {
        commit(queue, batch.first(batch.size() / 2));
        return commit(queue, batch.subspan(batch.size() / 2));
      }
      error = failure.what();
    } catch (...) {
      error = text_of(std::current_exception());
    }
    const auto is_locked = [](const job& member) { return member.query.is_locked; };
    if (!error && std::ranges::all_of(batch, is_locked))
      std::this_thread::sleep_for(milliseconds(20));
    for (job& member : batch) conclude(queue, std::move(member), error);
  }

  // An entity whose row another program has locked joins later commits, until its time is over.
  void conclude(job_queue& queue, job tried, std::optional<std::string> error) {
    if (!error && tried.query.is_locked) {
      if (clock::now() < tried.first_tried_at + storage::lock_timeout) {
        const std::lock_guard lock(mutex_);
        if (!is_cleared_) queue.jobs.push_back(std::move(tried));
        return;
      }
      error = text_of(storage::fault::locked);
    }
    tried.request.fence = tried.query.fence;
    tried.request.is_refused = !error && tried.query.is_refused;
    tried.request.error = std::move(error);
    if (!tried.request.error && &queue == &loads_) decode(tried);
    std::move(tried.request).finish();
  }

  const entity_definition type_;  // Only the name and the functions that convert a state are set.
  const std::shared_ptr<store_service> store_;
  std::mutex mutex_;  // Guards the members below.
  job_queue loads_;
  job_queue saves_;
  bool is_cleared_ = false;
};

}  // namespace

void add_store_hooks(entity_definition& type, const std::shared_ptr<store_service>& store) {
  const std::string name = type.name;
  if (store == nullptr || type.load || type.save || type.limits.due_keys || type.limits.erase)
    throw std::invalid_argument("gossamer: entities '" + name + "': uses_store " +
                                (store == nullptr ? "needs the server's option store"
                                                  : "replaces the hooks, so give none"));
  type.stores_timers = true;
  type.store = std::make_shared<batching_store>(type, store);
  type.limits.due_keys = [store, name](std::int64_t until_ms) {
    std::vector<std::string> keys;
    if (store->sessions.status().is_up && store->obstacle() == nullptr)
      store->sessions.use(
          [&](storage::session& session) { keys = session.due_keys(name, until_ms); });
    return keys;
  };
}

}  // namespace gossamer::detail
