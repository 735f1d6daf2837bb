// Turns a load test's TOML script into a flat list of steps, and reports mistakes with their line
// before the test starts.
#include "gateway/program/bench/script.hpp"

#include "gateway/program/bench/script_values.hpp"
#include "runtime/base/plain_text.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>
#include <stdexcept>
#include <toml++/toml.h>

namespace gossamer::bench {
namespace {

namespace json = boost::json;
using step = script::step;

constexpr double wait_ms_max = 86'400'000;

json::object built_in(std::size_t client, std::uint32_t run) {
  return {{"client", static_cast<std::int64_t>(client)},
          {"run", fmt::format("{:08x}", run)},
          {"round", 0}};
}

class script_reader {
 public:
  explicit script_reader(const std::string& file_name) : file_name_(file_name) {}

  script read(const toml::table& top) {
    allow(top, {"auth", "variables", "steps"});
    if (const auto* const variables = top.get("variables")) read_variables(*variables);
    known_variables_ = script_.variables_of(0, 0);
    if (const auto* const auth = top.get("auth")) {
      if (!auth->is_table()) refuse(*auth, R"(auth is a table, as { token = "a" })");
      script_.auth = checked(*auth);
    }
    read_steps(top);
    return std::move(script_);
  }

 private:
  [[noreturn]] void refuse(const toml::node& node, std::string_view problem) const {
    throw std::invalid_argument(
        fmt::format("{}:{}: {}", file_name_, node.source().begin.line, problem));
  }

  /// Refuses a table that has any other key than these.
  void allow(const toml::table& table, std::initializer_list<std::string_view> keys) const {
    for (const auto& [key, value] : table) {
      if (std::ranges::contains(keys, key.str())) continue;
      refuse(value,
             fmt::format("unknown key '{}': here may stand {}", key.str(), fmt::join(keys, ", ")));
    }
  }

  [[nodiscard]] json::value to_json(const toml::node& node) const {
    if (const auto* const table = node.as_table()) {
      json::object members;
      for (const auto& [key, value] : *table) members[key.str()] = to_json(value);
      return members;
    }
    if (const auto* const list = node.as_array()) {
      json::array items;
      for (const auto& element : *list) items.push_back(to_json(element));
      return items;
    }
    if (const auto* const text = node.as_string()) return json::string(text->get());
    if (const auto* const flag = node.as_boolean()) return flag->get();
    if (const auto* const integer = node.as_integer()) return integer->get();
    const auto* const real = node.as_floating_point();
    if (real == nullptr || !std::isfinite(real->get())) {
      refuse(node, "JSON has no such value: put it in quotes");
    }
    return real->get();
  }

  /// Converts the node to JSON, and refuses it if it refers to an unknown variable.
  [[nodiscard]] json::value checked(const toml::node& node) const {
    json::value form = to_json(node);
    try {
      (void)filled(form, known_variables_);
    } catch (const std::invalid_argument& error) {
      refuse(node, error.what());
    }
    return form;
  }

  void read_variables(const toml::node& node) {
    if (!node.is_table()) refuse(node, "variables is a table: write [variables]");
    for (const auto& [name, value] : *node.as_table()) {
      if (known_variables_.contains(name.str()))
        refuse(value, fmt::format("'{}' is built in", name.str()));
      if (value.is_array() && value.as_array()->empty()) refuse(value, "the list is empty");
      script_.variables[name.str()] = checked(value);
    }
  }

  void read_steps(const toml::table& table) {
    const auto* const list = table["steps"].as_array();
    if (list == nullptr || !list->is_array_of_tables()) {
      refuse(table, "steps are missing: begin each with [[steps]], in a loop with [[steps.steps]]");
    }
    for (const auto& element : *list) {
      const toml::table& step_table = *element.as_table();
      if (step_table.contains("emit") || step_table.contains("expect")) {
        read_event(step_table);
      } else if (step_table.contains("wait")) {
        read_wait(step_table);
      } else if (step_table.contains("repeat")) {
        read_loop(step_table);
      } else {
        refuse(step_table, "a step has emit, expect, wait or repeat");
      }
    }
  }

  void read_event(const toml::table& table) {
    const bool emits = table.contains("emit");
    const std::string_view verb = emits ? "emit" : "expect";
    if (emits) {
      allow(table, {"emit", "args", "ack", "save"});
    } else {
      allow(table, {"expect", "args", "save"});
    }
    const auto name = table[verb].value<std::string>();
    if (!name) refuse(table, fmt::format("{} takes the name of an event, in quotes", verb));
    json::array event{checked(*table.get(verb))};
    if (!emits && name->contains("${")) {
      refuse(table, "the name of an expected event has no variables");
    }
    if (const auto* const args = table.get("args")) {
      if (!args->is_array()) refuse(*args, R"(args is a list, as ["hello", 1])");
      const json::value arguments = checked(*args);
      event.insert(event.end(), arguments.get_array().begin(), arguments.get_array().end());
    }
    step new_step;
    new_step.action = emits ? step::kind::emit : step::kind::expect;
    new_step.label = fmt::format("line {}: {} {}", table.source().begin.line, verb, *name);
    new_step.event = std::move(event);
    if (const auto* const ack = table.get("ack")) {
      if (!ack->is_boolean() && !ack->is_array())
        refuse(*ack, "ack is true, or a list of patterns");
      if (ack->is_array()) new_step.ack = checked(*ack);
      if (ack->is_boolean() && ack->as_boolean()->get()) new_step.ack = json::array();
    }
    if (const auto* const saves = table.get("save")) read_saves(*saves, new_step);
    if (!emits) script_.expected.insert(*name);
    script_.steps.push_back(std::move(new_step));
  }

  void read_saves(const toml::node& node, step& new_step) {
    constexpr std::string_view form = R"(save takes places in the arguments, as { id = "/0/id" })";
    if (new_step.action == step::kind::emit && !new_step.ack) refuse(node, "save needs ack = true");
    if (!node.is_table()) refuse(node, form);
    for (const auto& [name, value] : *node.as_table()) {
      const auto pointer = value.value_or(std::string());
      if (!pointer.starts_with('/')) refuse(value, form);
      new_step.saves.emplace(name.str(), pointer);
      known_variables_[name.str()] = 0;
    }
  }

  void read_wait(const toml::table& table) {
    allow(table, {"wait"});
    const auto wait = table["wait"];
    const bool is_range = wait.is_array() && wait.as_array()->size() == 2;
    const double shortest = (is_range ? wait[0] : wait).value<double>().value_or(-1);
    const double longest = (is_range ? wait[1] : wait).value<double>().value_or(-1);
    if (!(shortest >= 0 && shortest <= longest && longest <= wait_ms_max)) {
      refuse(table, "wait takes milliseconds, as 500, or a range, as [500, 1500]");
    }
    const auto time_of = [](double ms) {
      return std::chrono::duration_cast<duration>(std::chrono::duration<double, std::milli>(ms));
    };
    step& new_step = script_.steps.emplace_back();
    new_step.wait_min = time_of(shortest);
    new_step.wait_max = time_of(longest);
  }

  void read_loop(const toml::table& table) {
    allow(table, {"repeat", "steps"});
    const bool is_endless = table["repeat"].value<std::string>() == "forever";
    const auto count = table["repeat"].value_exact<std::int64_t>().value_or(0);
    if (!is_endless && count <= 0) refuse(table, R"(repeat takes a number above 0, or "forever")");
    script_.steps.emplace_back().action = step::kind::repeat;
    const std::size_t first = script_.steps.size();
    read_steps(table);
    const auto takes_time = [](const step& inner_step) {
      return inner_step.awaits() || inner_step.wait_max != duration{};
    };
    if (is_endless && std::ranges::none_of(std::span(script_.steps).subspan(first), takes_time)) {
      refuse(table, "an endless loop needs a wait, an expect or an ack");
    }
    step& loop_end = script_.steps.emplace_back();
    loop_end.action = step::kind::again;
    loop_end.count = static_cast<std::uint64_t>(count);
    loop_end.first = first;
  }

  const std::string& file_name_;
  script script_;
  // The variables that the script has defined so far.
  json::object known_variables_ = built_in(0, 0);
};

}  // namespace

json::object script::variables_of(std::size_t client, std::uint32_t run) const {
  const json::object built_ins = built_in(client, run);
  json::object values = built_ins;
  for (const auto& [name, value] : variables) {
    const auto* const list = value.if_array();
    values[name] = filled(list != nullptr ? (*list)[client % list->size()] : value, built_ins);
  }
  return values;
}

std::string auth_text(const std::optional<json::value>& form, std::size_t client,
                      std::uint32_t run) {
  return form ? json::serialize(filled(*form, built_in(client, run))) : "";
}

std::string request_text(std::string form, std::size_t client, std::uint32_t run) {
  if (!refers_to(form, "client") && !refers_to(form, "run")) return form;
  const json::value text = filled(json::string(form), built_in(client, run));
  return text.is_string() ? std::string(text.get_string()) : json::serialize(text);
}

script read_script(std::string_view text, const std::string& file_name) {
  const auto plain = plain_text(text, file_name);
  if (!plain) throw std::invalid_argument(file_name + ": " + plain.error());
  try {
    return script_reader(file_name).read(toml::parse(*plain, file_name));
  } catch (const toml::parse_error& error) {
    throw std::invalid_argument(
        fmt::format("{}:{}: {}", file_name, error.source().begin.line, error.description()));
  }
}

}  // namespace gossamer::bench
