// Writes a contract, the typed list of a namespace's events, as TypeScript declarations and as an
// AsyncAPI document.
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

/// Turns `place_order` into `PlaceOrder`, and `trading::place_order` into `TradingPlaceOrder`.
std::string in_pascal_case(std::string_view cpp_name) {
  std::string name;
  bool starts_word = true;
  for (const char character : cpp_name) {
    const bool is_letter = is_alphanumeric(character);
    if (is_letter)
      name += starts_word && character >= 'a' && character <= 'z'
                  ? static_cast<char>(character - 'a' + 'A')
                  : character;
    starts_word = !is_letter;
  }
  return name;
}

using names = std::map<std::type_index, std::string>;

// Gives each type a unique name: without its C++ namespace, unless that short name is taken.
names names_of(const named_shapes& types) {
  names type_names;
  // The generated TypeScript module uses these names itself, or JavaScript does.
  std::set<std::string> used_names{"Binary",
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
    const std::string_view full_name = shape.cpp_name;
    const auto last = full_name.substr(0, full_name.find('<')).rfind("::");
    auto name =
        in_pascal_case(last == std::string_view::npos ? full_name : full_name.substr(last + 2));
    if (name.empty() || (name[0] >= '0' && name[0] <= '9')) name.insert(0, 1, 'T');
    if (used_names.contains(name)) name = in_pascal_case(full_name);
    while (!used_names.insert(name).second) name += '_';
    type_names.emplace(type, name);
  }
  return type_names;
}

/// Sorts the types by name, because the order of `std::type_index` differs from run to run.
std::vector<std::pair<std::string, const named_shape*>> sorted(const named_shapes& types,
                                                               const names& type_names) {
  std::vector<std::pair<std::string, const named_shape*>> sorted_types;
  for (const auto& [type, shape] : types) sorted_types.emplace_back(type_names.at(type), &shape);
  std::sort(sorted_types.begin(), sorted_types.end());
  return sorted_types;
}

/// Returns the result of `convert` for each type.
template <class List, class Of>
List convert_all(const std::vector<json_shape>& types, const Of& convert) {
  List results;
  results.reserve(types.size());
  for (const auto& type : types) results.push_back(convert(type));
  return results;
}

// -- TypeScript -----------------------------------------------------------------------------------

std::string string_literal(std::string_view text) {
  std::string literal;
  append_json_string(literal, text);
  return literal;
}

class typescript_types {
 public:
  explicit typescript_types(names type_names) : names_(std::move(type_names)) {}

  [[nodiscard]] std::string describe(const json_shape& type) const {
    switch (type.what) {
      case kind::any: break;
      case kind::null: return "null";
      case kind::boolean: return "boolean";
      case kind::integer:
      case kind::number: return "number";
      case kind::string: return "string";
      case kind::binary: return "Binary";
      case kind::list: return "Array<" + describe(type.parts[0]) + ">";
      case kind::tuple: return fmt::format("[{}]", fmt::join(describe_all(type.parts), ", "));
      case kind::map: return "Record<string, " + describe(type.parts[0]) + ">";
      case kind::choice: return fmt::format("{}", fmt::join(describe_all(type.parts), " | "));
      case kind::optional: return describe(type.parts[0]) + " | null";
      case kind::named: return names_.at(type.type);
    }
    return "unknown";
  }
  [[nodiscard]] std::string definition(const std::string& name, const named_shape& type) const {
    if (!type.enumerators.empty()) {
      std::vector<std::string> words;
      words.reserve(type.enumerators.size());
      for (const auto& enumerator : type.enumerators) words.push_back(string_literal(enumerator));
      return fmt::format("export type {} = {};\n", name, fmt::join(words, " | "));
    }
    std::string text = fmt::format("export interface {} {{\n", name);
    for (const auto& [member, shape] : type.members) {
      text += fmt::format("  {}{}: {};\n", member, shape.what == kind::optional ? "?" : "",
                          describe(shape));
    }
    return text + "}\n";
  }
  /// Returns the event's line in a TypeScript interface. With `answers_may_fail`, the server may
  /// send a `Failure` instead of the answer.
  [[nodiscard]] std::string event(const described_event& description, bool answers_may_fail) const {
    std::vector<std::string> parameters;
    parameters.reserve(description.arguments.size() + 1);
    for (const auto& argument : description.arguments) {
      // Optional arguments at the end may also be left out, unless a callback follows them.
      const auto number = parameters.size() + 1;
      const bool may_be_missing =
          !description.has_answer &&
          std::all_of(description.arguments.begin() + static_cast<long>(number) - 1,
                      description.arguments.end(),
                      [](const json_shape& shape) { return shape.what == kind::optional; });
      parameters.push_back(
          fmt::format("value{}{}: {}", number, may_be_missing ? "?" : "", describe(argument)));
    }
    if (description.has_answer) {
      std::vector<std::string> answers;
      for (const auto& answer : description.answer) {
        const bool may_fail = answers_may_fail && answers.empty();
        // A `Failure` is the only argument of its ack, so the later arguments are optional.
        const bool may_be_missing = answers_may_fail && !may_fail;
        answers.push_back(fmt::format("answer{}{}: {}{}", answers.size() + 1,
                                      may_be_missing ? "?" : "", describe(answer),
                                      may_fail ? " | Failure" : ""));
      }
      parameters.push_back(fmt::format("done: ({}) => void", fmt::join(answers, ", ")));
    }
    return fmt::format("  {}: ({}) => void;\n", string_literal(description.name),
                       fmt::join(parameters, ", "));
  }

 private:
  [[nodiscard]] std::vector<std::string> describe_all(const std::vector<json_shape>& types) const {
    return convert_all<std::vector<std::string>>(
        types, [this](const auto& type) { return describe(type); });
  }
  names names_;
};

// -- AsyncAPI -------------------------------------------------------------------------------------

namespace json = boost::json;

class json_schemas {
 public:
  explicit json_schemas(names type_names) : names_(std::move(type_names)) {}

  [[nodiscard]] json::object describe(const json_shape& type) const {
    switch (type.what) {
      case kind::any: break;
      case kind::null: return {{"type", "null"}};
      case kind::boolean: return {{"type", "boolean"}};
      case kind::integer: return {{"type", "integer"}};
      case kind::number: return {{"type", "number"}};
      case kind::string: return {{"type", "string"}};
      case kind::binary: return {{"type", "string"}, {"format", "binary"}};
      case kind::list: return {{"type", "array"}, {"items", describe(type.parts[0])}};
      case kind::tuple: return tuple_of(type.parts);
      case kind::map:
        return {{"type", "object"}, {"additionalProperties", describe(type.parts[0])}};
      case kind::choice: return {{"anyOf", describe_all(type.parts)}};
      case kind::optional:
        return {{"anyOf", json::array{describe(type.parts[0]), {{"type", "null"}}}}};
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
      properties[member] = describe(shape);
      if (shape.what != kind::optional) required.emplace_back(member);
    }
    json::object schema{{"type", "object"}, {"properties", std::move(properties)}};
    if (!required.empty()) schema["required"] = std::move(required);
    return schema;
  }
  [[nodiscard]] json::object tuple_of(const std::vector<json_shape>& parts) const {
    json::object schema{{"type", "array"}, {"minItems", parts.size()}, {"maxItems", parts.size()}};
    if (!parts.empty()) schema["items"] = describe_all(parts);
    return schema;
  }

 private:
  [[nodiscard]] json::array describe_all(const std::vector<json_shape>& types) const {
    return convert_all<json::array>(types, [this](const auto& type) { return describe(type); });
  }
  names names_;
};

/// Turns a name into a key for AsyncAPI's objects, which has only letters, digits, `-` and `_`.
std::string key_of(std::string_view name) {
  std::string key;
  for (const char character : name)
    key += is_alphanumeric(character) || character == '_' ? character : '-';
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
  const auto type_names = names_of(types_);
  const typescript_types types(type_names);
  std::string text = fmt::format(
      "// {} {}: the events of namespace {}. Made from the server's contract; do not change "
      "it.\n\n",
      title_, version_, nsp_);
  text += "export type Binary = ArrayBuffer | Uint8Array;\n";
  text += "export interface Failure {\n  error: { code: string; message: string };\n}\n";
  for (const auto& [name, shape] : sorted(types_, type_names))
    text += types.definition(name, *shape);
  text += "\nexport interface ClientToServerEvents {\n";
  for (const auto& description : from_clients_)
    text += types.event(description, /*answers_may_fail=*/true);
  text += "}\nexport interface ServerToClientEvents {\n";
  for (const auto& description : to_clients_)
    text += types.event(description, /*answers_may_fail=*/false);
  return text + "}\n";
}

std::string contract::asyncapi() const {
  const auto type_names = names_of(types_);
  const json_schemas types(type_names);
  json::object messages;
  json::object operations;
  const auto add = [&](const described_event& description, const char* action) {
    std::string key = fmt::format("{}-{}", action, key_of(description.name));
    while (messages.contains(key)) key += "-";  // The events `a.b` and `a-b` would share a key.
    messages[key] = {{"name", description.name},
                     {"payload", types.tuple_of(description.arguments)}};
    json::object operation{{"action", action},
                           {"channel", reference("")},
                           {"messages", json::array{reference("/messages/" + key)}}};
    if (description.has_answer) {
      const std::string answer = "answer-to-" + key;
      messages[answer] = {{"name", description.name},
                          {"payload", types.tuple_of(description.answer)}};
      operation["reply"] = {{"channel", reference("")},
                            {"messages", json::array{reference("/messages/" + answer)}}};
    }
    operations[key] = std::move(operation);
  };
  for (const auto& description : from_clients_) add(description, "receive");
  for (const auto& description : to_clients_) add(description, "send");
  json::object schemas;
  for (const auto& [name, shape] : sorted(types_, type_names))
    schemas[name] = types.definition(*shape);
  const json::object document{
      {"asyncapi", "3.0.0"},
      {"info", {{"title", title_}, {"version", version_}}},
      {"defaultContentType", "application/json"},
      {"channels", {{"events", {{"address", nsp_}, {"messages", std::move(messages)}}}}},
      {"operations", std::move(operations)},
      {"components", {{"schemas", std::move(schemas)}}}};
  return json::serialize(document) + "\n";
}

}  // namespace gossamer
