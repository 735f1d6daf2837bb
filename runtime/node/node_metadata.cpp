// Writes and reads the text that a node attaches to its gossip: its version, followed by flags and
// `key=value` words with blanks between them.
#include "runtime/node/node_metadata.hpp"

#include "runtime/base/siphash.hpp"

#include <charconv>
#include <fmt/format.h>
#include <utility>

namespace gossamer::node {
namespace {

constexpr std::string_view unlinked_key = " unlinked=";
constexpr std::string_view unsent_key = " unsent=";
constexpr std::string_view replacement_key = " replacement";
constexpr std::string_view domain_key = " at=";
constexpr std::string_view server_key = " server=";
constexpr std::string_view all_members = "*";

std::uint32_t domain_hash(std::string_view name) {
  return name.empty() ? 0 : static_cast<std::uint32_t>(siphash({}, name)) | 1U;
}

std::string short_id(const node_id& id) {
  return fmt::format("{:08x}", id.low & 0xffffffffU);
}

std::string_view value_in(std::string_view metadata, std::string_view key) {
  const std::size_t offset = metadata.find(key);
  if (offset == std::string_view::npos) return {};
  metadata.remove_prefix(offset + key.size());
  return metadata.substr(0, metadata.find(' '));
}

std::string hash_pair(std::string_view key, std::string_view high, std::string_view low) {
  return fmt::format("{}{:x}", key, std::uint64_t{domain_hash(high)} << 32U | domain_hash(low));
}

std::uint64_t hex_number(std::string_view digits) {
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

/// Returns the first two numbers of the version with which `text` begins, if it has one.
std::optional<std::pair<unsigned, unsigned>> release_in(std::string_view text) {
  const char* const end = text.data() + text.size();
  std::pair<unsigned, unsigned> release;
  const auto [dot, error] = std::from_chars(text.data(), end, release.first);
  if (error != std::errc() || dot == end || *dot != '.') return std::nullopt;
  if (std::from_chars(dot + 1, end, release.second).ec != std::errc()) return std::nullopt;
  return release;
}

}  // namespace

std::string metadata_of(std::string_view version, std::size_t unlinked,
                        std::span<const node_id> unsent) {
  std::string metadata(version);
  if (unlinked != 0) metadata += fmt::format("{}{}", unlinked_key, unlinked);
  if (unsent.empty()) return metadata;
  metadata += unsent_key;
  if (unsent.size() > unsent_named_max) return metadata.append(all_members);
  for (const node_id& id : unsent) metadata += short_id(id) + ',';
  metadata.pop_back();
  return metadata;
}

std::string domain_metadata(std::string_view zone, std::string_view host) {
  return hash_pair(domain_key, zone, host);
}

cluster::failure_domain domain_of(const membership::member_record& node) {
  const std::uint64_t zone_and_host = hex_number(value_in(node.metadata, domain_key));
  auto host = static_cast<std::uint32_t>(zone_and_host);
  if (host == 0)
    host = domain_hash(
        {reinterpret_cast<const char*>(node.endpoint.ip.data()), node.endpoint.ip.size()});
  return {static_cast<std::uint32_t>(zone_and_host >> 32U), host};
}

std::string_view host_in(std::string_view metadata) {
  return value_in(metadata, host_metadata);
}

std::string server_metadata(std::string_view group, std::string_view name) {
  return hash_pair(server_key, group, name);
}

std::optional<server_mark> server_mark_of(const membership::member_record& node) {
  const std::string_view digits = value_in(node.metadata, server_key);
  if (digits.empty()) return std::nullopt;
  const std::uint64_t hashes = hex_number(digits);
  return server_mark{static_cast<std::uint32_t>(hashes >> 32U), static_cast<std::uint32_t>(hashes)};
}

std::string as_replacement(std::string_view version) {
  return std::string(version).append(replacement_key);
}

bool is_replacement(std::string_view metadata) {
  return metadata.contains(replacement_key);
}

std::string_view version_in(std::string_view metadata) {
  return metadata.substr(0, metadata.find(' '));
}

bool is_outdated(std::string_view metadata) {
  const auto release = release_in(metadata);
  return release && release < release_in(release_min);
}

std::size_t unlinked_in(std::string_view metadata) {
  const std::string_view digits = value_in(metadata, unlinked_key);
  std::size_t count = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), count);
  return count;
}

bool has_unsent(std::string_view metadata) {
  return !value_in(metadata, unsent_key).empty();
}

bool has_unsent_for(std::string_view metadata, const node_id& peer_id) {
  const std::string_view short_ids = value_in(metadata, unsent_key);
  return short_ids == all_members || short_ids.contains(short_id(peer_id));
}

}  // namespace gossamer::node
