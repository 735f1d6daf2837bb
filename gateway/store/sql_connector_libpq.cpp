// A store in PostgreSQL. No query depends on the state of its connection, so a pooler such as
// PgBouncer may run each transaction on another one.
//
// All connections of a node lead to one server: the one that its latest login has reached.
#include "gateway/store/postgresql_functions.hpp"
#include "gateway/store/postgresql_setup.hpp"
#include "gateway/store/sql_connector.hpp"

#include <fmt/format.h>
#include <libpq-fe.h>
#include <mutex>

namespace gossamer::storage {
namespace {

class postgresql_connection final : public sql_connection {
 public:
  explicit postgresql_connection(libpq_handle handle) : link(std::move(handle)) {}

  bool is_open() override { return !server.expired() && link.is_open(); }

  std::vector<sql_row> run(const routine& definition, std::span<const sql_row> arguments,
                           bool expects_locks) override {
    const auto call = [&](on_lock mode) {
      return link.call(postgresql_functions().at({definition.name, mode}).call, definition,
                       arguments);
    };
    if (definition.if_locked.empty()) return call(on_lock::wait);
    // The commits of other nodes may be slow, but they end, so only their locks are worth a long
    // wait. A brief wait loses its place in the lock's queue, so the next commits wait long from
    // the start.
    while (!expects_locks) {
      const bool waits_long = clock::now() < waits_long_until_;
      try {
        return call(waits_long ? on_lock::wait : on_lock::wait_briefly);
      } catch (const error& exception) {
        if (exception.kind != fault::locked) throw;
      }
      if (waits_long || has_foreign_locks(link)) break;
      waits_long_until_ = clock::now() + seconds(30);
    }
    return call(on_lock::skip_room);
  }

  postgresql_link link;
  server_facts facts;
  std::weak_ptr<const void> server;  // Expires when the node no longer uses this server.

 private:
  time_point waits_long_until_{};
};

class postgresql_connector final : public sql_connector {
 public:
  postgresql_connector(std::string url, url_reader read_url)
      : read_url_(std::move(read_url)), url_(std::move(url)) {}

  std::unique_ptr<sql_connection> connect(bool may_create) override {
    auto connection = reach_primary();
    postgresql_link& link = connection->link;
    if (const std::string migration = plan_migration(link, may_create); !migration.empty()) {
      link.execute(migration);
      // Only a new store lacks the table `meta`. Added functions do not concern an earlier release.
      if (migration.contains("CREATE TABLE") && !migration.contains("INSERT INTO gossamer.meta"))
        has_migrated = true;
    }
    repair_sequence(link);
    if (may_create && connection->facts.samples_payloads) {
      hide_payloads(link);
      set_warnings(greet_server(link).warnings);
    }
    return connection;
  }

  std::string examine() override {
    const auto connection = reach_primary();
    (void)plan_migration(connection->link, /*may_create=*/true);
    return "PostgreSQL " + connection->facts.version;
  }

  void check_server() override { (void)reach_primary(); }

  [[nodiscard]] std::vector<std::string> warnings() const override {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> texts = warnings_;
    if (!url_warning_.empty()) texts.push_back(url_warning_);
    return texts;
  }

 private:
  static constexpr int servers_max = 64;

  void set_warnings(std::vector<std::string> texts) {
    const std::lock_guard lock(mutex_);
    warnings_ = std::move(texts);
  }

  // Keeps the last URL after an error, because the URL's file may be missing or empty for a moment
  // while it is replaced.
  std::string current_url() {
    const std::lock_guard lock(mutex_);
    try {
      url_ = read_url_();
      url_warning_.clear();
    } catch (const std::exception& exception) {
      url_warning_ = fmt::format("the last URL stays in use: {}", exception.what());
    }
    return url_;
  }

  /// Looks for a promoted standby at the later addresses, because a new node has seen no failover.
  void find_successor(postgresql_link& first, postgresql_url url) {
    if (!skip_address(first.handle(), url)) return;
    timeline latest = timeline_of(first);
    try {
      for (int i = 0; i < servers_max; ++i) {
        postgresql_link other(log_in(url, /*needs_cause=*/false));
        // A standby would log the query for its timeline as an error.
        const timeline server_timeline =
            greet_server(other).is_read_only ? timeline() : timeline_of(other);
        if (server_timeline.system_id == latest.system_id && server_timeline.number > latest.number)
          latest = server_timeline;
        if (!skip_address(other.handle(), url)) break;
      }
    } catch (const error&) {
      // A standby that is down must not keep the node from its primary.
    }
    const std::lock_guard lock(mutex_);
    if (latest.number > timeline_.number) timeline_ = latest;
  }

  std::unique_ptr<postgresql_connection> reach_primary() {
    postgresql_url url = url_for_libpq(current_url());
    std::string causes;
    for (int i = 0; i < servers_max; ++i) {
      std::unique_ptr<postgresql_connection> connection;
      try {
        connection =
            std::make_unique<postgresql_connection>(log_in(url, !has_tried_.exchange(true)));
      } catch (const error& exception) {
        if (causes.empty()) throw;
        throw error(exception.kind, causes + "at the next address, " + exception.what());
      }
      connection->facts = greet_server(connection->link);
      if (!connection->facts.is_read_only && !has_sought_successor_) {
        find_successor(connection->link, url);
        has_sought_successor_ = true;
      }
      if (adopt_server(*connection)) return connection;
      causes += fmt::format(
          "{} port {} {}; ", PQhost(connection->link.handle()), PQport(connection->link.handle()),
          connection->facts.is_read_only ? "is read-only"
                                         : "is a former primary on an older timeline, which lacks "
                                           "later commits and should be stopped");
      if (!skip_address(connection->link.handle(), url)) break;
    }
    throw error(fault::unreachable, causes + "no other server of the URL answers");
  }

  /// Makes the connection's server the current one. Returns false instead for a server that is
  /// read-only, or that a promoted standby has succeeded.
  bool adopt_server(postgresql_connection& connection) {
    const auto is_current = [&] {
      return identity_ != nullptr && *identity_ == connection.facts.identity;
    };
    std::unique_lock lock(mutex_);
    if (connection.facts.is_read_only) {
      if (is_current()) identity_.reset();
      return false;
    }
    if (!is_current()) {
      lock.unlock();
      const timeline server_timeline = timeline_of(connection.link);
      lock.lock();
      if (server_timeline.system_id == timeline_.system_id &&
          server_timeline.number < timeline_.number)
        return false;
      timeline_ = server_timeline;
      if (!is_current()) identity_ = std::make_shared<std::string>(connection.facts.identity);
    }
    connection.server = identity_;
    warnings_ = connection.facts.warnings;
    return true;
  }

  const url_reader read_url_;
  std::atomic<bool> has_tried_{false};
  std::atomic<bool> has_sought_successor_{false};
  mutable std::mutex mutex_;  // Guards the members below.
  std::string url_;
  std::string url_warning_;
  std::vector<std::string> warnings_;
  std::shared_ptr<const std::string> identity_;  // The identity of the current server, or null.
  timeline timeline_;
};

}  // namespace

std::unique_ptr<sql_connector> postgresql_connector_for(std::string url, url_reader read_url) {
  return std::make_unique<postgresql_connector>(std::move(url), std::move(read_url));
}

}  // namespace gossamer::storage
