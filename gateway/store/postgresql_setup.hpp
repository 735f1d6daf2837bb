// What a new connection to PostgreSQL checks and creates: the server, the schema and the rights.
//
// Runs on: the thread of the link. Errors: throws `storage::error`.
#pragma once

#include "gateway/store/postgresql_link.hpp"

#include <string>
#include <vector>

namespace gossamer::storage {

struct server_facts {
  std::string version;
  /// It differs for another server or database, and for another setting of synchronous_commit.
  std::string identity;
  bool is_read_only = false;
  std::vector<std::string> warnings;  // These name the settings that endanger the data.
  bool samples_payloads = false;      // The planner's statistics have or would get payloads.
};

/// It also cancels the queries that any node has given up. A server that is too old is an error.
[[nodiscard]] server_facts greet_server(postgresql_link& link);

/// True if another program may hold a lock on a room or an entry.
[[nodiscard]] bool has_foreign_locks(postgresql_link& link);

/// A primary and its standbys share `system_id`, and each promotion raises `number`.
struct timeline {
  std::string system_id;
  std::string number;  // eight hexadecimal digits
};

/// Both members are empty if the server does not tell them, as some managed ones do not.
[[nodiscard]] timeline timeline_of(postgresql_link& link);

/// Returns the statements that create the missing tables and functions, or an empty text.
/// Without `may_create`, a database that has no store is an error.
[[nodiscard]] std::string plan_migration(postgresql_link& link, bool may_create);

/// Logical replication copies rows but no sequences, so new rooms would get the ids of old ones.
/// This advances the sequence if the role may.
void repair_sequence(postgresql_link& link);

/// Keeps payloads out of the statistics, as far as the role may and other programs do not mind.
void hide_payloads(postgresql_link& link);

}  // namespace gossamer::storage
