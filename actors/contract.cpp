#include "gossamer/contract.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/json_string.hpp"

#include <boost/core/demangle.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

namespace gossamer {
namespace {

using detail::described_event;
using detail::json_shape;
using detail::named_shape;
using detail::named_shapes;
using kind = json_shape::kind;

/// `trading::place_order` as `PlaceOrder`, or as `TradingPlaceOrder` if the short name is taken.
std::string in_pascal_case(std::string_view cpp_name) {
  std::string name;
  bool begins = true;
  for (const char c : cpp_name) {
    const bool is_letter = is_alphanumeric(c);
    if (is_letter) name += begins && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    begins = !is_letter;
  }
  return name;
}

using names = std::map<std::type_index, std::string>;

names names_of(const named_shapes& types) {
  names all;
  // Names that the module uses itself, and those that everybody expects to mean something else.
  std::set<std::string> taken{"Binary",
                              "Failure",
                              "ClientToServerEvents",
                              "ServerToClientEvents",
                              "Array",
                              "ArrayBuffer",
                              "Uint8Array",
                              "Record",
                              "Object",
                              "String",
                              "Number",
                              "Boolean",
                              "Function",
                              "Symbol",
                              "Date",
                              "Error",
                              "Map",
                              "Set",
                              "Promise"};
  for (const auto& [type, shape] : types) {
    const std::string_view whole = shape.cpp_name;
    const auto last = whole.substr(0, whole.find('<')).rfind("::");
    auto name = in_pascal_case(last == std::string_view::npos ? whole : whole.substr(last + 2));
    if (name.empty() || (name[0] >= '0' && name[0] <= '9')) name.insert(0, 1, 'T');
    if (taken.contains(name)) name = in_pascal_case(whole);
    while (!taken.insert(name).second) name += '_';
    all.emplace(type, name);
  }
  return all;
}

/// By name, because the order of types differs from run to run.
std::vector<std::pair<std::string, const named_shape*>> sorted(const named_shapes& types,
                                                               const names& called) {
  std::vector<std::pair<std::string, const named_shape*>> all;
  for (const auto& [type, shape] : types) all.emplace_back(called.at(type), &shape);
  std::sort(all.begin(), all.end());
  return all;
}

/// What `of` makes of each type.
template <class List, class Of>
List each_of(const std::vector<json_shape>& types, const Of& of) {
  List all;
  all.reserve(types.size());
  for (const auto& one : types) all.push_back(of(one));
  return all;
}

// -- TypeScript -----------------------------------------------------------------------------------

std::string string_literal(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

class typescript_types {
 public:
  explicit typescript_types(names called) : names_(std::move(called)) {}

  [[nodiscard]] std::string of(const json_shape& type) const {
    switch (type.what) {
      case kind::any: break;
      case kind::null: return "null";
      case kind::boolean: return "boolean";
      case kind::integer:
      case kind::number: return "number";
      case kind::string: return "string";
      case kind::binary: return "Binary";
      case kind::list: return "Array<" + of(type.parts[0]) + ">";
      case kind::tuple: return fmt::format("[{}]", fmt::join(all_of(type.parts), ", "));
      case kind::map: return "Record<string, " + of(type.parts[0]) + ">";
      case kind::choice: return fmt::format("{}", fmt::join(all_of(type.parts), " | "));
      case kind::optional: return of(type.parts[0]) + " | null";
      case kind::named: return names_.at(type.type);
    }
    return "unknown";
  }
  [[nodiscard]] std::string definition(const std::string& name, const named_shape& type) const {
    if (!type.enumerators.empty()) {
      std::vector<std::string> words;
      for (const auto& one : type.enumerators) words.push_back(string_literal(one));
      return fmt::format("export type {} = {};\n", name, fmt::join(words, " | "));
    }
    std::string text = fmt::format("export interface {} {{\n", name);
    for (const auto& [member, shape] : type.members) {
      text +=
          fmt::format("  {}{}: {};\n", member, shape.what == kind::optional ? "?" : "", of(shape));
    }
    return text + "}\n";
  }
  /// `answers_may_fail`: the server answers with a failure if a handler has none.
  [[nodiscard]] std::string event(const described_event& one, bool answers_may_fail) const {
    std::vector<std::string> parameters;
    parameters.reserve(one.arguments.size() + 1);
    for (const auto& argument : one.arguments) {
      // A last one that may be null may also be left out.
      const auto number = parameters.size() + 1;
      const bool may_be_missing =
          !one.has_answer &&
          std::all_of(one.arguments.begin() + static_cast<long>(number) - 1, one.arguments.end(),
                      [](const json_shape& each) { return each.what == kind::optional; });
      parameters.push_back(
          fmt::format("value{}{}: {}", number, may_be_missing ? "?" : "", of(argument)));
    }
    if (one.has_answer) {
      std::vector<std::string> answers;
      for (const auto& answer : one.answer) {
        const bool may_fail = answers_may_fail && answers.empty();
        const bool may_be_missing = answers_may_fail && !may_fail;  // a failure comes alone
        answers.push_back(fmt::format("answer{}{}: {}{}", answers.size() + 1,
                                      may_be_missing ? "?" : "", of(answer),
                                      may_fail ? " | Failure" : ""));
      }
      parameters.push_back(fmt::format("done: ({}) => void", fmt::join(answers, ", ")));
    }
    return fmt::format("  {}: ({}) => void;\n", string_literal(one.name),
                       fmt::join(parameters, ", "));
  }

 private:
  [[nodiscard]] std::vector<std::string> all_of(const std::vector<json_shape>& types) const {
    return each_of<std::vector<std::string>>(types, [this](const auto& one) { return of(one); });
  }
  names names_;
};

// -- AsyncAPI -------------------------------------------------------------------------------------

namespace json = boost::json;

class json_schemas {
 public:
  explicit json_schemas(names called) : names_(std::move(called)) {}

  [[nodiscard]] json::object of(const json_shape& type) const {
    switch (type.what) {
      case kind::any: break;
      case kind::null: return {{"type", "null"}};
      case kind::boolean: return {{"type", "boolean"}};
      case kind::integer: return {{"type", "integer"}};
      case kind::number: return {{"type", "number"}};
      case kind::string: return {{"type", "string"}};
      case kind::binary: return {{"type", "string"}, {"format", "binary"}};
      case kind::list: return {{"type", "array"}, {"items", of(type.parts[0])}};
      case kind::tuple: return tuple_of(type.parts);
      case kind::map: return {{"type", "object"}, {"additionalProperties", of(type.parts[0])}};
      case kind::choice: return {{"anyOf", all_of(type.parts)}};
      case kind::optional: return {{"anyOf", json::array{of(type.parts[0]), {{"type", "null"}}}}};
      case kind::named: return {{"$ref", "#/components/schemas/" + names_.at(type.type)}};
    }
    return {};
  }
  [[nodiscard]] json::object definition(const named_shape& type) const {
    if (!type.enumerators.empty()) {
      return {{"type", "string"},
              {"enum", json::array(type.enumerators.begin(), type.enumerators.end())}};
    }
    json::object properties;
    json::array required;
    for (const auto& [member, shape] : type.members) {
      properties[member] = of(shape);
      if (shape.what != kind::optional) required.emplace_back(member);
    }
    json::object made{{"type", "object"}, {"properties", std::move(properties)}};
    if (!required.empty()) made["required"] = std::move(required);
    return made;
  }
  [[nodiscard]] json::object tuple_of(const std::vector<json_shape>& parts) const {
    json::object made{{"type", "array"}, {"minItems", parts.size()}, {"maxItems", parts.size()}};
    if (!parts.empty()) made["items"] = all_of(parts);
    return made;
  }

 private:
  [[nodiscard]] json::array all_of(const std::vector<json_shape>& types) const {
    return each_of<json::array>(types, [this](const auto& one) { return of(one); });
  }
  names names_;
};

/// A key in AsyncAPI's objects: letters, digits, `-` and `_`.
std::string key_of(std::string_view name) {
  std::string key;
  for (const char c : name) key += is_alphanumeric(c) || c == '_' ? c : '-';
  return key;
}

json::object reference(const std::string& path) {
  return {{"$ref", "#/channels/events" + path}};
}

}  // namespace

std::string detail::cpp_name_of(const std::type_info& type) {
  return boost::core::demangle(type.name());
}

std::string contract::typescript() const {
  const auto called = names_of(types_);
  const typescript_types types(called);
  std::string text = fmt::format(
      "// {} {}: the events of namespace {}. Made from the server's contract; do not change "
      "it.\n\n",
      title_, version_, nsp_);
  text += "export type Binary = ArrayBuffer | Uint8Array;\n";
  text += "export interface Failure {\n  error: { code: string; message: string };\n}\n";
  for (const auto& [name, shape] : sorted(types_, called)) text += types.definition(name, *shape);
  text += "\nexport interface ClientToServerEvents {\n";
  for (const auto& one : from_clients_) text += types.event(one, true);
  text += "}\nexport interface ServerToClientEvents {\n";
  for (const auto& one : to_clients_) text += types.event(one, false);
  return text + "}\n";
}

std::string contract::asyncapi() const {
  const auto called = names_of(types_);
  const json_schemas types(called);
  json::object messages;
  json::object operations;
  const auto add = [&](const described_event& one, const char* action) {
    std::string key = fmt::format("{}-{}", action, key_of(one.name));
    while (messages.contains(key)) key += "-";  // `a.b` and `a-b` have the same letters
    messages[key] = {{"name", one.name}, {"payload", types.tuple_of(one.arguments)}};
    json::object operation{{"action", action},
                           {"channel", reference("")},
                           {"messages", json::array{reference("/messages/" + key)}}};
    if (one.has_answer) {
      const std::string answer = "answer-to-" + key;
      messages[answer] = {{"name", one.name}, {"payload", types.tuple_of(one.answer)}};
      operation["reply"] = {{"channel", reference("")},
                            {"messages", json::array{reference("/messages/" + answer)}}};
    }
    operations[key] = std::move(operation);
  };
  for (const auto& one : from_clients_) add(one, "receive");
  for (const auto& one : to_clients_) add(one, "send");
  json::object schemas;
  for (const auto& [name, shape] : sorted(types_, called)) schemas[name] = types.definition(*shape);
  const json::object whole{
      {"asyncapi", "3.0.0"},
      {"info", {{"title", title_}, {"version", version_}}},
      {"defaultContentType", "application/json"},
      {"channels", {{"events", {{"address", nsp_}, {"messages", std::move(messages)}}}}},
      {"operations", std::move(operations)},
      {"components", {{"schemas", std::move(schemas)}}}};
  return json::serialize(whole) + "\n";
}

}  // namespace gossamer
