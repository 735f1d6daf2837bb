// What a new connection to PostgreSQL checks and creates: the server, the schema and the rights.
//
// *Payloads* are the columns with the application's data: events, states, attachments and timers.
//
// Runs on: the thread of the link. Errors: throws `storage::error`.
#pragma once

#include "gateway/store/postgresql_link.hpp"

#include <string>
#include <vector>

namespace gossamer::storage {

struct server_facts {
  std::string version;
  /// A text that differs for another server, database or setting of synchronous_commit.
  std::string identity;
  bool is_read_only = false;
  std::vector<std::string> warnings;  // One text for each setting that endangers the data.
  bool samples_payloads = false;      // The planner's statistics have or would get payloads.
};

/// Reads the server's facts, and cancels the queries that any node has given up. A server that is
/// too old is an error.
[[nodiscard]] server_facts greet_server(postgresql_link& link);

/// True if another program may hold a lock on a room, an entry or an entity.
[[nodiscard]] bool has_foreign_locks(postgresql_link& link);

/// A primary and its standbys share `system_id`, and each promotion raises `number`.
struct timeline {
  std::string system_id;
  std::string number;  // Eight hexadecimal digits.
};

/// Returns the server's timeline. Both members are empty if the server refuses the query, as some
/// managed servers do.
[[nodiscard]] timeline timeline_of(postgresql_link& link);

/// Returns the statements that create the missing tables and functions, or an empty text.
/// Without `may_create`, a database that has no store is an error.
[[nodiscard]] std::string plan_migration(postgresql_link& link, bool may_create);

/// Advances the sequence of room ids if it is behind, and the role may. Logical replication copies
/// rows but no sequences, so new rooms would otherwise get the ids of old rooms.
void repair_sequence(postgresql_link& link);

/// Keeps payloads out of the planner's statistics, as far as the role's rights and other programs'
/// locks and views allow.
void hide_payloads(postgresql_link& link);

}  // namespace gossamer::storage
