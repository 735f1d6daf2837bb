// The interface of a *store*, the database in which a cluster keeps room history, entities and
// revocations. The library gossamer::store implements it, so that programs without a store link no
// database.
//
// Runs on: a thread that may block. One thread at a time uses a session.
// Errors: each function throws `storage::error`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/revocation/entry_table.hpp"
#include "runtime/store/log_rows.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::storage {

/// How long a query waits for a lock, and for its result.
inline constexpr seconds lock_timeout{2};
inline constexpr seconds query_timeout{4};
static_assert(lock_timeout < query_timeout, "a lock must not make an outcome unknown");

enum class fault : std::uint8_t {
  unreachable,
  interrupted,  // Only after this fault may the query have been applied.
  locked,
  full,
  denied,
  unusable,  // The database is no store, another store, or a store of a later release.
  unshared,
  rejected,
};

/// True if the same query may well succeed in a moment.
[[nodiscard]] constexpr bool is_transient(fault kind) {
  switch (kind) {
    case fault::unreachable:
    case fault::interrupted:
    case fault::locked: return true;
    case fault::full:
    case fault::denied:
    case fault::unusable:
    case fault::unshared:
    case fault::rejected: return false;
  }
  return false;
}

/// Clients may see these texts, so they name no host and no file.
[[nodiscard]] constexpr const char* text_of(fault kind) {
  switch (kind) {
    case fault::unreachable: return "the store cannot be reached";
    case fault::interrupted: return "the store does not answer";
    case fault::locked: return "the store is locked";
    case fault::full: return "the store's disk is full";
    case fault::denied: return "the store denies access";
    case fault::unusable: return "the store cannot be used";
    case fault::unshared: return "a member of the cluster keeps this history without a store";
    case fault::rejected: break;
  }
  return "the store has rejected the request";
}

/// A failure of the store. Errors pass between threads, so copies do not share their text as copies
/// of std::runtime_error do.
class error : public std::exception {
 public:
  /// `details` are for the operator, and never contain the URL.
  error(fault cause, const std::string& details)
      : kind(cause), text_(text_of(cause) + (": " + details)) {}
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }
  fault kind;

 private:
  std::string text_;
};

struct identity {
  std::uint64_t id = 0;   // The store's id, which is random and never 0.
  std::uint64_t now = 0;  // The database's clock, in microseconds since 1970.
};

struct entity_row {
  bytes json{};  // The entity's state. Empty if the entity is new or erased.
  std::vector<bytes> attachments{};
  std::string timers{};
  std::optional<std::int64_t> due_ms{};

  [[nodiscard]] std::size_t size_bytes() const {
    std::size_t size = json.size() + timers.size();
    for (const bytes& attachment : attachments) size += attachment.size();
    return size;
  }
};

/// One query takes or returns this many bytes of entities, or else one larger entity.
inline constexpr std::size_t entity_batch_bytes = std::size_t{1} << 20U;

/// The load or save of one entity, and its result.
struct entity_query {
  std::string key;
  std::uint64_t fence = 0;
  entity_row row{};
  bool is_refused = false;  // A save has met a higher fence.
  /// Another program has locked the entity, so nothing was done. A further attempt does not wait.
  bool is_locked = false;
};

struct revocation_page {
  std::vector<revocation::entry> entries;
  std::uint64_t last_number = 0;
  bool has_more = false;
};

/// One connection. Each change is one transaction, and with PostgreSQL one statement.
class session {
 public:
  virtual ~session() = default;
  /// False if the connection is known to be lost. It does not block.
  [[nodiscard]] virtual bool is_open() = 0;
  [[nodiscard]] virtual identity identify() = 0;
  /// Commits a change without effect. Afterwards a synchronous standby has all that was read.
  virtual void flush() = 0;

  /// `write` and `read` return one result for each request. The writes of a room keep their order.
  [[nodiscard]] virtual std::vector<log_receipt> write(std::string_view nsp,
                                                       std::span<const log_write> writes) = 0;
  [[nodiscard]] virtual std::vector<log_part> read(std::string_view nsp,
                                                   std::span<const log_range> ranges) = 0;
  /// Visits the next `count` rooms that have entries, in all namespaces, after the id `after`.
  [[nodiscard]] virtual room_page filled_rooms(std::string_view nsp, std::uint64_t after,
                                               std::size_t count) = 0;
  /// Returns a summary for each of these rooms that has entries, in their order.
  [[nodiscard]] virtual std::vector<room_summary> rooms(std::string_view nsp,
                                                        std::span<const std::string> names) = 0;
  /// Deletes old entries. Returns true if another batch may be due, because a room has lost all
  /// entries before its `end` and has more.
  [[nodiscard]] virtual bool remove(std::string_view nsp,
                                    std::span<const log_removal> removals) = 0;
  [[nodiscard]] virtual std::vector<rule_row> rules(std::string_view nsp) = 0;
  /// Writes the rules. Each row replaces the stored row with the same `pattern` and `is_rule`.
  virtual void record_rules(std::string_view nsp, std::span<const rule_row> rows) = 0;

  /// `load`, `save` and `due_keys` follow the rules of their namesakes in `entity_options`, but the
  /// store issues the fence: if it equals the stored fence, `load` raises both by one.
  /// All entities of a call share one commit.
  virtual void load(std::string_view type, std::span<entity_query* const> queries) = 0;
  virtual void save(std::string_view type, std::span<entity_query* const> queries) = 0;
  [[nodiscard]] virtual std::vector<std::string> due_keys(std::string_view type,
                                                          std::int64_t until_ms) = 0;

  /// Stores revocations. Of two entries for one key, the later entry stays. Each change gets a
  /// higher number, after which `revocations` can continue.
  virtual void revoke(std::string_view list, std::span<const revocation::entry> entries) = 0;
  [[nodiscard]] virtual revocation_page revocations(std::string_view list,
                                                    std::uint64_t after_number) = 0;
  /// Deletes some of the revocations that ended more than `age` microseconds ago.
  virtual void remove_revocations(std::string_view list, std::uint64_t age) = 0;
};

}  // namespace gossamer::storage

namespace gossamer::detail {

/// What `options::store` points to. Several threads may use it at once.
class database {
 public:
  virtual ~database() = default;
  /// The first session creates the schema if it is missing. All later ones reach the same store.
  [[nodiscard]] virtual std::unique_ptr<storage::session> connect() = 0;
  /// Logs in once more, and closes the sessions if the URL no longer leads to their server.
  virtual void check_server() = 0;
  /// The settings that endanger the data, as the latest connections have found them.
  [[nodiscard]] virtual std::vector<std::string> warnings() const = 0;
  /// Returns true if the database's times come from the clock of this host, as with SQLite.
  [[nodiscard]] virtual bool has_local_clock() const { return false; }

  /// The store's id, or 0 before the first session.
  std::atomic<std::uint64_t> id{0};
  /// If set, a server calls it on any thread when its cluster turns out to have another store.
  std::function<void()> on_other_store;
};

}  // namespace gossamer::detail
