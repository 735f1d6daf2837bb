// Writes the log and the status lines of `gossamer cluster` to stdout, without ever blocking.
#include "gateway/program/supervisor/screen.hpp"

#include "gateway/control/text_table.hpp"
#include "gateway/program/config/program_log.hpp"
#include "gossamer/json.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/node/membership_log.hpp"
#include "runtime/sync/line_output.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utility>

namespace gossamer::supervisor {
namespace {

std::vector<std::string> row_of(const node& child, int pid, time_point now) {
  const auto age = std::chrono::duration_cast<seconds>(now - child.since);
  return {child.name,
          std::string(text(child.state)),
          pid == 0 ? "no process" : fmt::format("pid {}", pid),
          fmt::format("{} clients", child.clients),
          fmt::format("{} rooms", child.rooms),
          fmt::format("{} members", child.members),
          gossamer::node::rough_time(age),
          fmt::format("{} restarts", child.restarts)};
}

}  // namespace

std::vector<std::string> status_lines(std::span<const node> nodes, std::span<const int> pids,
                                      time_point now) {
  std::vector<std::vector<std::string>> rows;
  rows.reserve(nodes.size());
  for (std::size_t i = 0; i < nodes.size(); ++i) rows.push_back(row_of(nodes[i], pids[i], now));
  return control::lines_of(rows);
}

std::string json_line(log_level level, std::string_view message) {
  return config::log_line(config::log_format::json, std::chrono::system_clock::now(), level,
                          message);
}

std::string json_line_of(const std::string& node, const std::string& line) {
  const bool is_object =
      line.starts_with("{\"") && line.ends_with('}') && is_utf8(line) && is_json(line);
  std::string output =
      is_object
          ? line
          : json_line(line.starts_with("gossamer: ") ? log_level::error : log_level::info, line);
  output.back() = ',';
  append_json_string(output += R"("node":)", node);
  return output += '}';
}

screen::screen(bool is_json)
    : is_json_(is_json), is_terminal_(!is_json && ::isatty(STDOUT_FILENO) == 1) {}

void screen::print(log_level level, const std::string& message) {
  append(is_json_ ? json_line(level, message)
                  : (level >= log_level::error ? "error: " : "") + message);
}

void screen::relay(const std::string& node, const std::string& line) {
  append(is_json_ ? json_line_of(node, line) : node + " | " + line);
}

void screen::append(const std::string& line) {
  if (new_lines_.size() + unwritten_.size() > waiting_max) {
    ++dropped_count_;
    return;
  }
  if (dropped_count_ != 0) {
    print(log_level::warn, fmt::format("({} lines were dropped: nobody reads them)",
                                       std::exchange(dropped_count_, 0)));
  }
  new_lines_ += line + "\n";
}

void screen::show(const std::vector<std::string>& status) {
  if (!is_terminal_) {
    unwritten_ += std::exchange(new_lines_, {});
    return write();
  }
  if (new_lines_.empty() && (status == shown_status_ || has_unwritten())) return write();
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col != 0) width_ = size.ws_col;
  // The escape codes move the cursor up to the old status lines, and clear the screen from there.
  if (!shown_status_.empty()) unwritten_ += fmt::format("\x1b[{}F\x1b[J", shown_status_.size());
  unwritten_ += std::exchange(new_lines_, {});
  // Status lines are cut, because a line that wraps would take two rows.
  for (const auto& line : status) unwritten_ += line.substr(0, width_ - 1) + "\n";
  shown_status_ = status;
  write();
}

// Output is dropped if the disk is full or the reader has gone: the nodes matter more than their
// log.
void screen::write() {
  if (has_unwritten())
    unwritten_.erase(0,
                     write_without_waiting(STDOUT_FILENO, unwritten_).value_or(unwritten_.size()));
}

}  // namespace gossamer::supervisor
