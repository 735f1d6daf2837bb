// The codec of a message's values. A described struct is a *block*: its JSON text and its
// attachments. CAF writes no bytes for an empty struct, which counts as a block without members.
#include "actors/remote/message_content_caf.hpp"

#include "gossamer/detail/described_messages.hpp"

#include <boost/core/demangle.hpp>
#include <caf/actor_system.hpp>
#include <caf/detail/dynamic_message_data.hpp>
#include <caf/downstream_msg.hpp>
#include <caf/make_counted.hpp>
#include <caf/sec.hpp>
#include <caf/system_messages.hpp>

#include <exception>
#include <fmt/format.h>
#include <ranges>
#include <stdexcept>
#include <vector>

namespace gossamer::detail {
namespace {

struct block_writer final : json_writer {
  block_writer(std::string& json, std::vector<bytes>& attachments, caf::execution_unit* context)
      : json_writer(json, attachments), unit(context) {
    is_in_message_ = true;
  }
  caf::execution_unit* const unit;
  caf::error error;  // The first error of a value in CAF's form.
};

struct block_reader final : json_reader {
  block_reader(std::string_view json, std::span<const bytes> parts, caf::execution_unit* context)
      : json_reader(json, parts), unit(context) {
    is_in_message_ = true;
  }
  caf::execution_unit* const unit;
};

/// Returns the further message that some of CAF's values contain, or null.
const caf::message* message_within(const caf::type_erased_tuple& content, std::size_t index) {
  if (content.match_element<caf::message>(index)) return &content.get_as<caf::message>(index);
  if (content.match_element<caf::open_stream_msg>(index))
    return &content.get_as<caf::open_stream_msg>(index).msg;
  if (content.match_element<caf::downstream_msg>(index)) {
    const auto& part = content.get_as<caf::downstream_msg>(index).content;
    const auto* const batch = caf::get_if<caf::downstream_msg::batch>(&part);
    return batch == nullptr ? nullptr : &batch->xs;
  }
  if (content.match_element<caf::error>(index) && content.get_as<caf::error>(index))
    return &content.get_as<caf::error>(index).context();
  return nullptr;
}

/// Returns the error that a value is or carries, or null.
caf::error* reason_within(caf::type_erased_tuple& content, std::size_t index) {
  if (content.match_element<caf::error>(index)) return &content.get_mutable_as<caf::error>(index);
  if (!content.match_element<caf::exit_msg>(index)) return nullptr;
  return &content.get_mutable_as<caf::exit_msg>(index).reason;
}

constexpr const char* outside_of_message =
    "an actor's handle, a group or a socket's message travels only between actors";

caf::error write_json(described_message message, caf::execution_unit* unit, std::string& json,
                      std::vector<bytes>& attachments) {
  const socketio::lossless_scope lossless;
  block_writer writer(json, attachments, unit);
  message.writer->write(writer, message.place);
  return std::move(writer.error);
}

caf::error read_block(caf::deserializer& source, std::string& json,
                      std::vector<bytes>& attachments) {
  std::vector<std::string> parts;
  if (auto error = source(json, parts)) {
    // `read_value` gives a source without an address for a value without bytes.
    const auto* const binary = dynamic_cast<const caf::binary_deserializer*>(&source);
    if (binary == nullptr || binary->remainder().data() != nullptr) return error;
    json = "{}";
  }
  if (!is_json(json)) return caf::make_error(caf::sec::unknown_type, "it is not described there");
  for (const std::string& part : parts) attachments.emplace_back(part);
  return {};
}

/// Returns why a value has not been read from exactly the bytes of `source`, or an empty text.
std::string misfit_of(const caf::error& error, const caf::binary_deserializer& source) {
  if (error == caf::sec::end_of_stream) return "this program reads more bytes than were written";
  if (error && error.context().match_elements<std::string>())
    return error.context().get_as<std::string>(0);
  if (error) return to_string(error);
  return source.remaining() == 0 ? "" : "this program reads fewer bytes than were written";
}

/// Reads the last value of `content` from exactly these bytes. Returns the problem, or an empty
/// text.
std::string read_value(caf::execution_unit* unit, std::string_view encoded,
                       caf::type_erased_tuple& content) try {
  const std::size_t index = content.size() - 1;
  caf::binary_deserializer source(unit, encoded.empty() ? nullptr : encoded.data(), encoded.size());
  if (const caf::error error = content.load(index, source)) return misfit_of(error, source);
  // CAF ignores the error of an inner message, which then stays empty without being written so.
  const auto is_lost = [encoded](const caf::message* inner) {
    return inner != nullptr && inner->empty() && !encoded.contains("\3@<>");
  };
  // The failure of an actor must arrive, even without its context.
  if (caf::error* const reason = reason_within(content, index); reason != nullptr && *reason) {
    if (source.remaining() != 0 || is_lost(&reason->context()))
      reason->context() = caf::make_message(unreadable_context);
    return {};
  }
  if (is_lost(message_within(content, index))) return "this program cannot read the message in it";
  if (source.remaining() == encoded.size()) {
    // The struct is empty here, and may have members in the other program.
    std::string json;
    std::vector<bytes> attachments;
    if (read_block(source, json, attachments)) source.reset(as_bytes(caf::make_span(encoded)));
  }
  return misfit_of({}, source);
} catch (const std::exception& error) {  // The program's `inspect` threw, or memory ran out.
  return fmt::format("reading it threw: {}", error.what());
}

}  // namespace

void write_caf_value(json_writer& writer, const std::function<caf::error(caf::serializer&)>& save) {
  if (!writer.is_in_message())
    throw std::invalid_argument(std::string("gossamer: ") + outside_of_message);
  auto& block = static_cast<block_writer&>(writer);
  std::vector<char> encoded;
  caf::binary_serializer sink(block.unit, encoded);
  if (!block.error) block.error = save(sink);
  writer.binary(bytes(encoded.data(), encoded.size()));
}

bool read_caf_value(json_reader& reader,
                    const std::function<caf::error(caf::deserializer&)>& load) {
  if (!reader.is_in_message()) return reader.fail(outside_of_message);
  bytes encoded;
  if (!reader.binary(encoded)) return false;
  caf::binary_deserializer source(static_cast<block_reader&>(reader).unit, encoded.view().data(),
                                  encoded.size());
  std::string problem = misfit_of(load(source), source);
  return problem.empty() || reader.fail(std::move(problem));
}

std::string unknown_type_in(const caf::actor_system& system,
                            const caf::type_erased_tuple& content) {
  const auto& types = system.types();
  for (std::size_t i = 0; i < content.size(); ++i) {
    if (const caf::message* const inner = message_within(content, i)) {
      if (std::string name = unknown_type_in(system, *inner); !name.empty()) return name;
    }
    const auto type = content.type(i);
    if (types.portable_name(type) != types.default_type_name()) continue;
    return type.second == nullptr ? "?" : boost::core::demangle(type.second->name());
  }
  return {};
}

caf::error write_content(caf::binary_serializer& sink, const caf::type_erased_tuple& content,
                         std::string& sizes) {
  const auto& types = sink.context()->system().types();
  std::uint16_t type_number = 0;
  std::string names = "@<>";
  for (std::size_t i = 0; i < content.size(); ++i)
    (names += '+') += types.portable_name(content.type(i));
  caf::error error = sink.begin_object(type_number, names);
  for (std::size_t i = 0; i < content.size() && !error; ++i) {
    const std::size_t begin = sink.write_pos();
    error = content.save(i, sink);
    wire::put_varint(sizes, sink.write_pos() - begin);
  }
  return error;
}

caf::error read_content(caf::binary_deserializer& source, wire::reader sizes,
                        caf::message& content) {
  if (sizes.left() == 0) return content.load(source);  // `source(content)` would lose the error.
  std::uint16_t type_number = 0;
  std::string names;
  if (auto error = source.begin_object(type_number, names)) return error;
  auto values = caf::make_counted<caf::detail::dynamic_message_data>();
  for (const auto letters : names | std::views::split('+') | std::views::drop(1)) {
    const std::string name(letters.begin(), letters.end());
    const std::size_t size = sizes.varint(source.remaining());
    if (sizes.failed()) return caf::sec::end_of_stream;
    auto value = source.context()->system().types().make_value(name);
    if (value == nullptr) return caf::make_error(caf::sec::unknown_type, name);
    values->append(std::move(value));
    const auto* const begin = reinterpret_cast<const char*>(source.remainder().data());
    const std::string problem = read_value(source.context(), {begin, size}, *values);
    if (!problem.empty())
      return caf::make_error(caf::sec::unknown_type, fmt::format("{}: {}", name, problem));
    source.skip(size);
  }
  if (sizes.left() != 0) return caf::sec::end_of_stream;
  content = caf::message(caf::detail::message_data::cow_ptr(std::move(values)));
  return {};
}

bool has_signature(const caf::actor_system& system, const caf::type_erased_tuple& content,
                   std::string_view signature) {
  const auto take = [&signature](const std::string& text) {
    if (!signature.starts_with(text)) return false;
    signature.remove_prefix(text.size());
    return true;
  };
  if (content.empty() || !take("caf::replies_to<")) return false;
  for (std::size_t i = 0; i < content.size(); ++i) {
    const char* const end = i + 1 == content.size() ? ">::with<" : ",";
    const bool is_atom = content.match_element<caf::atom_value>(i);
    if (!take(system.types().portable_name(content.type(i)) + end) &&
        !(is_atom && take(to_string(content.get_as<caf::atom_value>(i)) + end)))
      return false;
  }
  return true;
}

}  // namespace gossamer::detail

caf::error caf::inspect(serializer& sink, gossamer::detail::described_message message) {
  gossamer::socketio::scratch_text json;
  std::vector<gossamer::bytes> attachments;
  if (auto failure = gossamer::detail::write_json(message, sink.context(), *json, attachments))
    return failure;
  std::vector<std::string> parts;
  parts.reserve(attachments.size());
  for (const gossamer::bytes& attachment : attachments) parts.emplace_back(attachment.view());
  return sink(*json, parts);
}

caf::error caf::inspect(deserializer& source, gossamer::detail::described_message message) {
  gossamer::socketio::scratch_text json;
  std::vector<gossamer::bytes> attachments;
  if (auto failure = gossamer::detail::read_block(source, *json, attachments)) return failure;
  const gossamer::socketio::lossless_scope lossless;
  gossamer::detail::block_reader reader(*json, attachments, source.context());
  if (message.reader->read(reader, message.place)) return {};
  return make_error(sec::unknown_type, reader.take_error().message());
}

// A handle cannot be written without an actor system. It is printed as a placeholder all the same.
void caf::detail::inspect(stringification_inspector& printer,
                          gossamer::detail::described_message message) {
  std::string json;
  std::vector<gossamer::bytes> attachments;
  (void)gossamer::detail::write_json(message, nullptr, json, attachments);
  printer(json);
}
