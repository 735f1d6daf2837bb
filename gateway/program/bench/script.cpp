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
    if (const auto* const given = top.get("variables")) read_variables(*given);
    known_ = read_.variables_of(0, 0);
    if (const auto* const auth = top.get("auth")) {
      if (!auth->is_table()) refuse(*auth, R"(auth is a table, as { token = "a" })");
      read_.auth = checked(*auth);
    }
    read_steps(top);
    return std::move(read_);
  }

 private:
  [[noreturn]] void refuse(const toml::node& at, std::string_view why) const {
    throw std::invalid_argument(fmt::format("{}:{}: {}", file_name_, at.source().begin.line, why));
  }

  void allow(const toml::table& of, std::initializer_list<std::string_view> keys) const {
    for (const auto& [key, value] : of) {
      if (std::ranges::count(keys, key.str()) != 0) continue;
      refuse(value,
             fmt::format("unknown key '{}': here may stand {}", key.str(), fmt::join(keys, ", ")));
    }
  }

  [[nodiscard]] json::value to_json(const toml::node& from) const {
    if (const auto* const table = from.as_table()) {
      json::object members;
      for (const auto& [key, value] : *table) members[key.str()] = to_json(value);
      return members;
    }
    if (const auto* const list = from.as_array()) {
      json::array items;
      for (const auto& each : *list) items.push_back(to_json(each));
      return items;
    }
    if (const auto* const text = from.as_string()) return json::string(text->get());
    if (const auto* const flag = from.as_boolean()) return flag->get();
    if (const auto* const whole = from.as_integer()) return whole->get();
    const auto* const real = from.as_floating_point();
    if (real == nullptr || !std::isfinite(real->get())) {
      refuse(from, "JSON has no such value: put it in quotes");
    }
    return real->get();
  }

  /// As JSON, if all its variables are known.
  [[nodiscard]] json::value checked(const toml::node& from) const {
    json::value form = to_json(from);
    try {
      (void)filled(form, known_);
    } catch (const std::invalid_argument& wrong) {
      refuse(from, wrong.what());
    }
    return form;
  }

  void read_variables(const toml::node& from) {
    if (!from.is_table()) refuse(from, "variables is a table: write [variables]");
    for (const auto& [name, value] : *from.as_table()) {
      if (known_.contains(name.str())) refuse(value, fmt::format("'{}' is built in", name.str()));
      if (value.is_array() && value.as_array()->empty()) refuse(value, "the list is empty");
      read_.variables[name.str()] = checked(value);
    }
  }

  void read_steps(const toml::table& of) {
    const auto* const list = of["steps"].as_array();
    if (list == nullptr || !list->is_array_of_tables()) {
      refuse(of, "steps are missing: begin each with [[steps]], in a loop with [[steps.steps]]");
    }
    for (const auto& each : *list) {
      const toml::table& one = *each.as_table();
      if (one.contains("emit") || one.contains("expect")) {
        read_event(one);
      } else if (one.contains("wait")) {
        read_wait(one);
      } else if (one.contains("repeat")) {
        read_loop(one);
      } else {
        refuse(one, "a step has emit, expect, wait or repeat");
      }
    }
  }

  void read_event(const toml::table& from) {
    const bool emits = from.contains("emit");
    const std::string_view verb = emits ? "emit" : "expect";
    emits ? allow(from, {"emit", "args", "ack", "save"}) : allow(from, {"expect", "args", "save"});
    const auto name = from[verb].value<std::string>();
    if (!name) refuse(from, fmt::format("{} takes the name of an event, in quotes", verb));
    json::array event{checked(*from.get(verb))};
    if (!emits && name->find("${") != std::string::npos) {
      refuse(from, "the name of an expected event has no variables");
    }
    if (const auto* const args = from.get("args")) {
      if (!args->is_array()) refuse(*args, R"(args is a list, as ["hello", 1])");
      const json::value given = checked(*args);
      event.insert(event.end(), given.get_array().begin(), given.get_array().end());
    }
    step read;
    read.what = emits ? step::kind::emit : step::kind::expect;
    read.label = fmt::format("line {}: {} {}", from.source().begin.line, verb, *name);
    read.event = std::move(event);
    if (const auto* const ack = from.get("ack")) {
      if (!ack->is_boolean() && !ack->is_array())
        refuse(*ack, "ack is true, or a list of patterns");
      if (ack->is_array()) read.ack = checked(*ack);
      if (ack->is_boolean() && ack->as_boolean()->get()) read.ack = json::array();
    }
    if (const auto* const saves = from.get("save")) read_saves(*saves, read);
    if (!emits) read_.expected.insert(*name);
    read_.steps.push_back(std::move(read));
  }

  void read_saves(const toml::node& from, step& to) {
    constexpr std::string_view form = R"(save takes places in the arguments, as { id = "/0/id" })";
    if (to.what == step::kind::emit && !to.ack) refuse(from, "save needs ack = true");
    if (!from.is_table()) refuse(from, form);
    for (const auto& [name, value] : *from.as_table()) {
      const auto pointer = value.value_or(std::string());
      if (!pointer.starts_with('/')) refuse(value, form);
      to.saves.emplace(name.str(), pointer);
      known_[name.str()] = 0;
    }
  }

  void read_wait(const toml::table& from) {
    allow(from, {"wait"});
    const auto given = from["wait"];
    const bool is_range = given.is_array() && given.as_array()->size() == 2;
    const double least = (is_range ? given[0] : given).value<double>().value_or(-1);
    const double most = (is_range ? given[1] : given).value<double>().value_or(-1);
    if (!(least >= 0 && least <= most && most <= wait_ms_max)) {
      refuse(from, "wait takes milliseconds, as 500, or a range, as [500, 1500]");
    }
    const auto time_of = [](double ms) {
      return std::chrono::duration_cast<duration>(std::chrono::duration<double, std::milli>(ms));
    };
    step& read = read_.steps.emplace_back();
    read.least = time_of(least);
    read.most = time_of(most);
  }

  void read_loop(const toml::table& from) {
    allow(from, {"repeat", "steps"});
    const bool is_endless = from["repeat"].value<std::string>() == "forever";
    const auto count = from["repeat"].value_exact<std::int64_t>().value_or(0);
    if (!is_endless && count <= 0) refuse(from, R"(repeat takes a number above 0, or "forever")");
    read_.steps.emplace_back().what = step::kind::repeat;
    const std::size_t first = read_.steps.size();
    read_steps(from);
    const auto takes_time = [](const step& one) { return one.awaits() || one.most != duration{}; };
    if (is_endless && std::ranges::none_of(std::span(read_.steps).subspan(first), takes_time)) {
      refuse(from, "an endless loop needs a wait, an expect or an ack");
    }
    step& again = read_.steps.emplace_back();
    again.what = step::kind::again;
    again.count = static_cast<std::uint64_t>(count);
    again.first = first;
  }

  const std::string& file_name_;
  script read_;
  json::object known_ = built_in(0, 0);  // the variables so far
};

}  // namespace

json::object script::variables_of(std::size_t client, std::uint32_t run) const {
  const json::object given = built_in(client, run);
  json::object all = given;
  for (const auto& [name, value] : variables) {
    const auto* const list = value.if_array();
    all[name] = filled(list != nullptr ? (*list)[client % list->size()] : value, given);
  }
  return all;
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
  try {
    return script_reader(file_name).read(toml::parse(plain_text(text), file_name));
  } catch (const toml::parse_error& wrong) {
    throw std::invalid_argument(
        fmt::format("{}:{}: {}", file_name, wrong.source().begin.line, wrong.description()));
  }
}

}  // namespace gossamer::bench
