// Implements the callbacks that load and save entities with the server's database.
#include "actors/store/entity_hooks.hpp"

#include <stdexcept>

namespace gossamer::detail {

void add_store_hooks(entity_definition& type, const std::shared_ptr<store_service>& store) {
  const std::string name = type.name;
  if (store == nullptr || type.load || type.save || type.limits.due_keys || type.limits.erase)
    throw std::invalid_argument("gossamer: entities '" + name + "': uses_store " +
                                (store == nullptr ? "needs the server's option store"
                                                  : "replaces the hooks, so give none"));
  // A failed save is never repeated, because the first attempt could arrive after a later save.
  const auto save = [store, name](const std::string& key, std::uint64_t fence,
                                  const storage::entity_row& row) {
    bool is_saved = false;
    store->sessions.use(
        [&](storage::session& session) { is_saved = session.save(name, key, fence, row); });
    return is_saved;
  };
  type.stores_timers = true;
  type.load = [store, name, make = type.make, read_state = type.read](
                  const std::string& key, std::uint64_t& fence, std::string& timers) {
    if (key.size() > storage::name_bytes_max)
      throw std::runtime_error("the store takes keys of at most 1024 bytes");
    storage::entity_row row;
    store->sessions.use([&](storage::session& session) { row = session.load(name, key, fence); });
    timers = row.timers;
    if (row.json.empty()) return make();
    auto state = read_state(row.json.view(), row.attachments);
    if (!state)
      throw std::runtime_error("new members of its state must be std::optional: " +
                               state.error().message());
    return *state;
  };
  type.save = [save, write = type.write](const std::string& key, const void* state,
                                         std::uint64_t fence, const stored_timers& timers) {
    const socketio::lossless_scope lossless;
    storage::entity_row row{{}, {}, timers.text, timers.due_ms};
    row.json = bytes(write(state, row.attachments));
    return save(key, fence, row);
  };
  type.limits.erase = [save](const std::string& key, std::uint64_t fence) {
    return save(key, fence, {});
  };
  type.limits.due_keys = [store, name](std::int64_t until_ms) {
    std::vector<std::string> keys;
    if (store->sessions.status().is_up && store->obstacle() == nullptr)
      store->sessions.use(
          [&](storage::session& session) { keys = session.due_keys(name, until_ms); });
    return keys;
  };
}

}  // namespace gossamer::detail
