// Parses an operator's list of seeds, and words the errors so that they show the allowed forms.
#include "runtime/discovery/seed_source.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/net/address_text.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace gossamer::discovery {

namespace {

using membership::address;

constexpr std::size_t shown_bytes_max = 200;
constexpr std::size_t name_bytes_max = 253;  // See RFC 1035, 2.3.4. A last dot does not count.
constexpr std::size_t label_bytes_max = 63;

constexpr std::string_view service_prefix = "srv:";
constexpr std::string_view file_prefix = "file:";
constexpr std::string_view program_prefix = "exec:";

constexpr std::string_view allowed_in_lists =
    "10.0.0.1:7946, [fd00::1]:7946, node.example:7946 and srv:_gossamer._udp.example";
constexpr std::string_view allowed_outside = ", file:/path and exec:/path/to/program";

using net::checked;
using net::setup_error;
using entry = std::variant<address, dns_name>;

struct host_text {
  std::string host;
  std::optional<std::string_view> port;
  bool bracketed = false;
};

host_text split(std::string_view text) {
  if (text.starts_with('[')) {
    const auto end = text.find("]:");
    if (end != std::string_view::npos) {
      return {std::string(text.substr(1, end - 1)), text.substr(end + 2), /*bracketed=*/true};
    }
    if (text.ends_with(']'))
      return {std::string(text.substr(1, text.size() - 2)), {}, /*bracketed=*/true};
  }
  // A text with more than one colon is an IPv6 address without a port.
  const auto colon = text.find(':');
  if (colon == std::string_view::npos || text.find(':', colon + 1) != std::string_view::npos) {
    return {std::string(text), {}, /*bracketed=*/false};
  }
  return {std::string(text.substr(0, colon)), text.substr(colon + 1), /*bracketed=*/false};
}

/// Returns the port in `text`, the default port if there is no text, or 0 if the text is invalid.
std::uint16_t port_of(const std::optional<std::string_view>& text) {
  if (!text) return net::default_port;
  return net::number_in<std::uint16_t>(*text).value_or(0);
}

std::optional<address> address_of(const host_text& parts, std::uint16_t port) {
  const auto v4 = parts.bracketed ? std::nullopt : net::ipv4_in(parts.host, port);
  const bool may_be_v6 = parts.bracketed || !parts.port;
  return v4 || !may_be_v6 ? v4 : net::ipv6_in(parts.host, port);
}

/// True for a valid part of a DNS name. Underscores pass, as services and containers have them.
bool is_label(std::string_view label) {
  return !label.empty() && label.size() <= label_bytes_max && label.front() != '-' &&
         std::all_of(label.begin(), label.end(),
                     [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; });
}

bool is_name(std::string_view text) {
  if (text.ends_with('.')) text.remove_suffix(1);
  if (text.size() > name_bytes_max) return false;
  // `10.0.0` or `10.0.0.256` is a mistyped address. No top-level domain is a number.
  const std::string_view last = text.substr(text.rfind('.') + 1);
  if (std::all_of(last.begin(), last.end(), is_digit)) return false;
  while (true) {
    const auto dot = text.find('.');
    if (!is_label(text.substr(0, dot))) return false;
    if (dot == std::string_view::npos) return true;
    text.remove_prefix(dot + 1);
  }
}

checked<entry> parse_entry(std::string_view text) {
  if (text.starts_with(service_prefix)) {
    text.remove_prefix(service_prefix.size());
    if (!is_name(text)) return setup_error{"this is not the name of a service"};
    return entry(dns_name{std::string(text), 0, /*is_service=*/true});
  }
  const host_text parts = split(text);
  const std::uint16_t port = port_of(parts.port);
  if (port == 0) return setup_error{"the port must be from 1 to 65535"};
  if (const auto endpoint = address_of(parts, port)) {
    if (!can_be_seed(*endpoint)) return setup_error{"no node can have this address"};
    return entry(*endpoint);
  }
  if (parts.bracketed || !is_name(parts.host)) {
    return setup_error{"this is neither an address nor a name"};
  }
  return entry(dns_name{parts.host, port, /*is_service=*/false});
}

std::string refusal_of(std::string_view text, std::string_view problem, bool in_list) {
  return fmt::format("'{}': {}; allowed are {}{}", excerpt(text), problem, allowed_in_lists,
                     in_list ? "" : allowed_outside);
}

std::vector<std::string> words_of(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\v\f";
  std::vector<std::string> words;
  for (auto start = text.find_first_not_of(blanks); start != std::string_view::npos;) {
    const auto end = std::min(text.find_first_of(blanks, start), text.size());
    words.emplace_back(text.substr(start, end - start));
    start = text.find_first_not_of(blanks, end);
  }
  return words;
}

checked<seed_program> parse_program(std::string_view text) {
  if (!text.starts_with('/')) {
    return setup_error{"the program must be given with its whole path"};
  }
  if (text.find_first_of("'\"\\") != std::string_view::npos) {
    return setup_error{
        "quotes and backslashes are not supported, because no shell reads them; put the command "
        "into a script"};
  }
  return seed_program{words_of(text)};
}

}  // namespace

std::optional<address> parse_address(std::string_view text) {
  const host_text parts = split(text);
  const std::uint16_t port = port_of(parts.port);
  return port == 0 ? std::nullopt : address_of(parts, port);
}

bool can_be_seed(const address& endpoint) {
  if (endpoint.port == 0) return false;
  // IPv4 addresses from 224.0.0.0 on are multicast, reserved or broadcast.
  if (endpoint.is_v4()) return endpoint.ip[12] != 0 && endpoint.ip[12] < 224;
  const bool unspecified =
      std::all_of(endpoint.ip.begin(), endpoint.ip.end(), [](auto byte) { return byte == 0; });
  return !unspecified && endpoint.ip[0] != 0xff;
}

std::string excerpt(std::string_view text) {
  std::string output(text.substr(0, shown_bytes_max));
  std::replace_if(output.begin(), output.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  if (text.size() > shown_bytes_max) output += "...";
  return output;
}

checked<seed_source> parse_seed_source(std::string_view text) {
  text = trimmed(text);
  const auto refuse = [&](std::string_view problem) {
    return setup_error{refusal_of(text, problem, /*in_list=*/false)};
  };
  std::string_view rest = text;
  if (text.starts_with(file_prefix)) {
    rest.remove_prefix(file_prefix.size());
    if (!rest.starts_with('/')) return refuse("the file must be given with its whole path");
    return seed_source{std::string(text), seed_file{std::string(rest)}};
  }
  if (text.starts_with(program_prefix)) {
    rest.remove_prefix(program_prefix.size());
    auto program = parse_program(rest);
    if (!program) return refuse(program.error().text);
    // The name is for logs, and the arguments may have a password.
    return seed_source{std::string(text.substr(0, text.find_first_of(" \t\r\v\f"))),
                       std::move(*program)};
  }
  auto parsed = parse_entry(text);
  if (!parsed) return refuse(parsed.error().text);
  seed_source source{std::string(text), {}};
  std::visit([&](auto& location) { source.location = std::move(location); }, *parsed);
  return source;
}

seed_list read_seeds(std::string_view content, std::string_view path) {
  const auto plain = plain_text(content, path);
  if (!plain) return {.fault = plain.error()};
  std::string_view text = *plain;
  seed_list seeds;
  for (std::size_t line_number = 1; !text.empty(); ++line_number) {
    const auto end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, std::min(text.find('#'), end));
    text.remove_prefix(std::min(end + 1, text.size()));
    for (const std::string& word : words_of(line)) {
      if (seeds.addresses.size() + seeds.names.size() == seeds_max) {
        seeds.fault = fmt::format("only the first {} entries count", seeds_max);
        return seeds;
      }
      auto parsed = parse_entry(word);
      if (!parsed) {
        if (seeds.fault.empty()) {
          seeds.fault = fmt::format("line {}: {}", line_number,
                                    refusal_of(word, parsed.error().text, /*in_list=*/true));
        }
      } else if (auto* endpoint = std::get_if<address>(&*parsed)) {
        seeds.addresses.push_back(*endpoint);
      } else {
        seeds.names.push_back(std::move(std::get<dns_name>(*parsed)));
      }
    }
  }
  return seeds;
}

}  // namespace gossamer::discovery
