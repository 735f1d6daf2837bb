#include "gateway/store/sql_session.hpp"

#include "runtime/base/field_codec.hpp"
#include "runtime/history/history_codec.hpp"

#include <algorithm>

namespace gossamer::storage {
namespace {

std::uint64_t flag(bool is_set) {
  return is_set ? 1 : 0;
}

/// Keeps a number from outside positive in SQL, also after a sum.
std::uint64_t bounded(std::uint64_t number) {
  return std::min(number, std::uint64_t{1} << 62U);
}

// The JSON has a column of its own, so that people can query it.
sql_row arguments_of(std::size_t index, const bytes& nsp, const log_write& one) {
  const auto event =
      room_history::decode_event(one.content.view()).value_or(room_history::stored_event());
  wire::field_writer extra;
  if (!event.attachments.empty() || !event.except.empty()) extra(event.attachments, event.except);
  const bool replaces = one.replaces.offset != 0;
  return {index,
          nsp,
          bytes(one.room),
          one.key,
          one.digest,
          one.call,
          bounded(one.number_min),
          one.replaces.offset,
          one.replaces.time,
          event.json,
          bytes(extra.text),
          flag(one.may_repeat || one.only_finds || replaces || one.content.empty()),
          flag(one.only_finds),
          flag(one.content.empty()),
          flag(!replaces),
          flag(one.is_deletion)};
}

log_row log_row_in(const sql_row& r) {
  log_row made{{r[2].number, r[3].number},
               r[4].number,
               r[5].number,
               r[6].number,
               {r[7].number, r[8].number}};
  made.original = {r[11].number, r[12].number};
  made.is_deletion = r[13].number != 0;
  if (r[9].data.empty()) return made;
  room_history::stored_event event{r[9].data, {}, {}};
  wire::field_reader extra(r[10].data.view());
  wire::later_fields(extra, event.attachments, event.except);
  made.content = encode(event);
  return made;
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

  std::vector<log_receipt> write(std::string_view nsp, std::span<const log_write> all) override {
    const bytes in(nsp);
    std::vector<sql_row> arguments;
    for (const log_write& one : all) arguments.push_back(arguments_of(arguments.size(), in, one));
    // All nodes lock rooms in the same order, so they cannot deadlock.
    std::ranges::stable_sort(arguments, {}, [](const sql_row& one) { return one[2].data.view(); });
    std::vector<log_receipt> receipts(all.size());
    const bool expects_locks = std::ranges::any_of(all, &log_write::was_locked);
    for (const sql_row& r : run("write", arguments, expects_locks))
      receipts.at(r[0].number) = {static_cast<write_status>(r[1].number),
                                  {.id = {r[2].number, r[3].number},
                                   .previous_time = r[4].number,
                                   .number = r[5].number,
                                   .original = {r[8].number, r[9].number}},
                                  r[6].number,
                                  r[7].number};
    return receipts;
  }

  std::vector<log_part> read(std::string_view nsp, std::span<const log_range> all) override {
    const bytes in(nsp);
    std::vector<sql_row> arguments;
    for (const log_range& one : all)
      arguments.push_back({arguments.size(), in, bytes(one.room), one.anchor_offset,
                           bounded(one.anchor_time), bounded(one.from), bounded(one.before),
                           one.count, one.bytes_max, one.size, one.age, flag(one.skips_deletions)});
    std::vector<log_part> parts(all.size());
    for (std::size_t i = 0; i < all.size(); ++i) parts[i].anchor_time = all[i].anchor_time;
    for (const sql_row& r : run("read", arguments)) {
      log_part& part = parts.at(r[0].number);
      if (r[1].number == 0) {
        part.head = {{r[2].number, r[3].number}, r[4].number, r[5].number, r[6].number};
        part.oldest = r[7].number;
      } else {
        (r[1].number == 1 ? part.anchor.emplace() : part.rows.emplace_back()) = log_row_in(r);
      }
    }
    for (log_part& one : parts)
      std::ranges::sort(one.rows, {}, [](const log_row& row) { return row.id.offset; });
    return parts;
  }

  std::vector<room_summary> rooms(std::string_view nsp, std::string_view after,
                                  std::size_t count) override {
    std::vector<room_summary> all;
    for (const sql_row& r : run_once("rooms", {bytes(nsp), bytes(after), count}))
      all.push_back({std::string(r[0].data.view()),
                     {{}, r[1].number, r[2].number, r[3].number},
                     {.id = {r[4].number, r[5].number}, .ordinal = r[6].number}});
    return all;
  }

  bool remove(std::string_view nsp, std::span<const log_removal> all) override {
    std::vector<sql_row> arguments;
    for (const log_removal& one : all)
      arguments.push_back(
          {one.end, bytes(nsp), bytes(one.room), one.ordinal, one.time, one.spared_after});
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

  entity_row load(std::string_view type, std::string_view key, std::uint64_t fence) override {
    run_once("claim", {bytes(type), bytes(key), fence});
    const auto rows = run_once("load", {bytes(type), bytes(key)});
    if (rows.empty()) return {};
    return {rows[0][0].data,
            wire::read_fields<std::vector<bytes>>(rows[0][1].data.view())
                .value_or(std::vector<bytes>()),
            std::string(rows[0][2].data.view())};
  }

  bool save(std::string_view type, std::string_view key, std::uint64_t fence,
            const entity_row& what) override {
    return !run_once("save", {bytes(type), bytes(key), fence, what.json,
                              wire::write_fields(what.attachments), bytes(what.timers),
                              static_cast<std::uint64_t>(what.due_ms.value_or(0))})
                .empty();
  }

  std::vector<std::string> due_keys(std::string_view type, std::int64_t until_ms) override {
    std::vector<std::string> keys;
    for (const sql_row& r :
         run_once("due_keys", {bytes(type), static_cast<std::uint64_t>(until_ms)}))
      keys.emplace_back(r[0].data.view());
    return keys;
  }

  void revoke(std::string_view list, std::span<const revocation::entry> all) override {
    std::vector<sql_row> arguments;
    for (const auto& one : all)
      arguments.push_back({bytes(list), bytes(one.user), one.at, one.until});
    run("revoke", arguments);
  }

  revocation_page revocations(std::string_view list, std::uint64_t after_number) override {
    constexpr std::size_t count = 5000;
    revocation_page page{{}, after_number};
    for (const sql_row& r : run_once("revocations", {bytes(list), after_number, count})) {
      page.entries.push_back({std::string(r[0].data.view()), r[1].number, r[2].number});
      page.last_number = r[3].number;
    }
    page.has_more = page.entries.size() == count;
    return page;
  }

  void remove_revocations(std::string_view list, std::uint64_t age) override {
    run_once("remove_revocations", {bytes(list), age});
  }

 private:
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
