// Converts each request for the database into the arguments of a *routine*, a named list of SQL
// steps in schema.cpp, and converts the resulting rows back.
#include "gateway/store/sql_session.hpp"

#include "runtime/base/field_codec.hpp"
#include "runtime/history/history_codec.hpp"

#include <algorithm>

namespace gossamer::storage {
namespace {

std::uint64_t flag(bool is_set) {
  return is_set ? 1 : 0;
}

/// Caps a number from outside, so that it stays positive as a signed SQL integer, also after a sum.
std::uint64_t bounded(std::uint64_t number) {
  return std::min(number, std::uint64_t{1} << 62U);
}

// Returns the arguments of the routine `write`, which schema.cpp lists. The event's JSON has a
// column of its own, so that people can query it.
sql_row arguments_of(std::size_t index, const bytes& nsp, const log_write& change) {
  const auto event =
      room_history::decode_event(change.content.view()).value_or(room_history::stored_event());
  wire::field_writer extra;
  if (!event.attachments.empty() || !event.except.empty()) extra(event.attachments, event.except);
  const bool replaces = change.replaces.offset != 0;
  return {index,
          nsp,
          bytes(change.room),
          change.key,
          change.digest,
          change.call,
          bounded(change.number_min),
          change.replaces.offset,
          change.replaces.time,
          event.json,
          bytes(extra.text),
          flag(change.may_repeat || change.only_finds || replaces || change.content.empty()),
          flag(change.only_finds),
          flag(change.content.empty()),
          flag(!replaces),
          flag(change.is_deletion)};
}

// Converts a result of the routine `read`, whose columns `page_query` in schema.cpp selects.
log_row log_row_in(const sql_row& columns) {
  log_row row{{columns[2].number, columns[3].number},
              columns[4].number,
              columns[5].number,
              columns[6].number,
              {columns[7].number, columns[8].number}};
  row.original = {columns[11].number, columns[12].number};
  row.is_deletion = columns[13].number != 0;
  if (columns[9].data.empty()) return row;
  room_history::stored_event event{columns[9].data, {}, {}};
  wire::field_reader extra(columns[10].data.view());
  wire::later_fields(extra, event.attachments, event.except);
  row.content = encode(event);
  return row;
}

class sql_session final : public session {
 public:
  explicit sql_session(std::unique_ptr<sql_connection> link) : link_(std::move(link)) {}

  bool is_open() override { return link_->is_open(); }

  identity identify() override {
    const auto rows = run_once("identify", {schema_version});
    check_version(rows.empty() ? 0 : rows[0][0].number);
    return {rows[0][1].number, rows[0][2].number};
  }

  void flush() override { run_once("flush", {schema_version}); }

  std::vector<log_receipt> write(std::string_view nsp, std::span<const log_write> writes) override {
    const bytes nsp_name(nsp);
    std::vector<sql_row> arguments;
    for (const log_write& change : writes)
      arguments.push_back(arguments_of(arguments.size(), nsp_name, change));
    // All nodes lock rooms in the same order, so they cannot deadlock.
    std::ranges::stable_sort(arguments, {}, [](const sql_row& row) { return row[2].data.view(); });
    std::vector<log_receipt> receipts(writes.size());
    const bool expects_locks = std::ranges::any_of(writes, &log_write::was_locked);
    for (const sql_row& row : run("write", arguments, expects_locks))
      receipts.at(row[0].number) = {static_cast<write_status>(row[1].number),
                                    {.id = {row[2].number, row[3].number},
                                     .previous_time = row[4].number,
                                     .number = row[5].number,
                                     .original = {row[8].number, row[9].number}},
                                    row[6].number,
                                    row[7].number};
    return receipts;
  }

  std::vector<log_part> read(std::string_view nsp, std::span<const log_range> ranges) override {
    const bytes nsp_name(nsp);
    std::vector<sql_row> arguments;
    for (const log_range& range : ranges)
      arguments.push_back({arguments.size(), nsp_name, bytes(range.room), range.anchor_offset,
                           bounded(range.anchor_time), bounded(range.from_offset),
                           bounded(range.before_offset), range.count, range.bytes_max, range.size,
                           range.age, flag(range.skips_deletions)});
    std::vector<log_part> parts(ranges.size());
    for (std::size_t i = 0; i < ranges.size(); ++i) parts[i].anchor_time = ranges[i].anchor_time;
    for (const sql_row& row : run("read", arguments)) {
      log_part& part = parts.at(row[0].number);
      if (row[1].number == 0) {
        part.head = {{row[2].number, row[3].number}, row[4].number, row[5].number, row[6].number};
        part.oldest = row[7].number;
      } else if (row[1].number == 1) {
        part.anchor = log_row_in(row);
      } else {
        part.rows.push_back(log_row_in(row));
      }
    }
    for (log_part& part : parts)
      std::ranges::sort(part.rows, {}, [](const log_row& row) { return row.id.offset; });
    return parts;
  }

  room_page filled_rooms(std::string_view nsp, std::uint64_t after, std::size_t count) override {
    const auto rows = run_once("filled_rooms", {bytes(nsp), after, count});
    room_page page;
    for (const sql_row& row : rows) {
      if (!row[1].data.empty()) page.names.emplace_back(row[1].data.view());
      if (rows.size() == count) page.last_id = std::max(page.last_id, row[0].number);
    }
    return page;
  }

  std::vector<room_summary> rooms(std::string_view nsp,
                                  std::span<const std::string> names) override {
    if (names.empty()) return {};
    std::vector<sql_row> arguments;
    for (const std::string& name : names) arguments.push_back({bytes(nsp), bytes(name)});
    std::vector<room_summary> summaries;
    for (const sql_row& row : run("rooms", arguments))
      summaries.push_back({std::string(row[0].data.view()),
                           {{}, row[1].number, row[2].number, row[3].number},
                           {.id = {row[4].number, row[5].number}, .ordinal = row[6].number}});
    return summaries;
  }

  bool remove(std::string_view nsp, std::span<const log_removal> removals) override {
    std::vector<sql_row> arguments;
    for (const log_removal& removal : removals)
      arguments.push_back({removal.end, bytes(nsp), bytes(removal.room), removal.ordinal,
                           removal.time, removal.spared_after, removal.begin});
    return !run("remove", arguments).empty();
  }

  std::vector<rule_row> rules(std::string_view nsp) override {
    std::vector<rule_row> recorded;
    for (const sql_row& row : run_once("rules", {bytes(nsp)}))
      recorded.push_back(
          {std::string(row[0].data.view()), row[1].number != 0, row[2].number, row[3].number});
    return recorded;
  }

  void record_rules(std::string_view nsp, std::span<const rule_row> rows) override {
    std::vector<sql_row> arguments;
    for (const rule_row& rule : rows)
      arguments.push_back(
          {bytes(nsp), bytes(rule.pattern), flag(rule.is_rule), rule.size, rule.age});
    run("record_rules", arguments);
  }

  void load(std::string_view type, std::span<entity_query* const> queries) override {
    std::vector<std::size_t> sizes(queries.size());
    for (const sql_row& row : change_entities("claim", type, queries)) {
      if (row[1].number == 0) queries[row[0].number]->fence = row[2].number;
      sizes[row[0].number] = row[3].number;
    }
    for (std::size_t i = 0; i < queries.size();) {
      std::vector<sql_row> arguments;
      for (std::size_t size = 0; i < queries.size() && size < entity_batch_bytes;
           size += sizes[i++])
        arguments.push_back({i, bytes(type), bytes(queries[i]->key)});
      for (const sql_row& row : run("load", arguments))
        queries[row[0].number]->row = {row[1].data,
                                       wire::read_fields<std::vector<bytes>>(row[2].data.view())
                                           .value_or(std::vector<bytes>()),
                                       std::string(row[3].data.view())};
    }
  }

  void save(std::string_view type, std::span<entity_query* const> queries) override {
    const auto rows = change_entities("save", type, queries);
    for (entity_query* const query : queries) query->is_refused = true;
    for (const sql_row& row : rows) queries[row[0].number]->is_refused = false;
  }

  std::vector<std::string> due_keys(std::string_view type, std::int64_t until_ms) override {
    std::vector<std::string> keys;
    for (const sql_row& row :
         run_once("due_keys", {bytes(type), static_cast<std::uint64_t>(until_ms)}))
      keys.emplace_back(row[0].data.view());
    return keys;
  }

  void revoke(std::string_view list, std::span<const revocation::entry> entries) override {
    std::vector<sql_row> arguments;
    for (const auto& entry : entries)
      arguments.push_back({bytes(list), bytes(entry.user), entry.called_at, entry.until});
    run("revoke", arguments);
  }

  revocation_page revocations(std::string_view list, std::uint64_t after_number) override {
    constexpr std::size_t count = 5000;
    revocation_page page{{}, after_number};
    for (const sql_row& row : run_once("revocations", {bytes(list), after_number, count})) {
      page.entries.push_back({std::string(row[0].data.view()), row[1].number, row[2].number});
      page.last_number = row[3].number;
    }
    page.has_more = page.entries.size() == count;
    return page;
  }

  void remove_revocations(std::string_view list, std::uint64_t age) override {
    run_once("remove_revocations", {bytes(list), age});
  }

 private:
  // Runs `claim` or `save`, and marks the entities that were locked. Each routine takes as many of
  // the arguments as it has.
  std::vector<sql_row> change_entities(std::string_view name, std::string_view type,
                                       std::span<entity_query* const> queries) {
    const bytes type_name(type);
    std::vector<sql_row> arguments;
    for (const entity_query* const query : queries)
      arguments.push_back({arguments.size(), type_name, bytes(query->key), query->fence,
                           query->row.json, wire::write_fields(query->row.attachments),
                           bytes(query->row.timers),
                           static_cast<std::uint64_t>(query->row.due_ms.value_or(0))});
    // All nodes lock entities in the same order, so they cannot deadlock.
    std::ranges::stable_sort(arguments, {}, [](const sql_row& row) { return row[2].data.view(); });
    auto rows = run(name, arguments, std::ranges::any_of(queries, &entity_query::is_locked));
    for (entity_query* const query : queries) query->is_locked = false;
    for (const sql_row& row : rows) queries[row[0].number]->is_locked = row[1].number != 0;
    return rows;
  }

  std::vector<sql_row> run(std::string_view name, std::span<const sql_row> arguments,
                           bool expects_locks = false) {
    return link_->run(*std::ranges::find(all_routines(), name, &routine::name), arguments,
                      expects_locks);
  }
  std::vector<sql_row> run_once(std::string_view name, const sql_row& arguments) {
    return run(name, {&arguments, 1});
  }

  const std::unique_ptr<sql_connection> link_;
};

}  // namespace

std::unique_ptr<session> make_session(std::unique_ptr<sql_connection> link) {
  return std::make_unique<sql_session>(std::move(link));
}

}  // namespace gossamer::storage
