#include "runtime/quorum/host_list.hpp"

#include "runtime/base/siphash.hpp"

#include <fmt/format.h>
#include <sstream>

namespace gossamer::quorum {

std::string saved_votes::text() const {
  const auto& [promise, stamp, hosts] = list;
  std::string lines = fmt::format("gossamer hosts 1\nself {}\npromise {} {}\nstamp {} {} {} {}\n",
                                  host, promise.number, promise.node, stamp.founded,
                                  stamp.author.number, stamp.author.node, stamp.step);
  for (const std::string& name : hosts.voters) lines += fmt::format("voter {}\n", name);
  for (const std::string& name : hosts.next) lines += fmt::format("next {}\n", name);
  return lines + "end\n";
}

std::optional<saved_votes> saved_votes::parse(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string word;
  const auto expect = [&](std::string_view wanted) { return words >> word && word == wanted; };
  saved_votes saved;
  auto& [promise, stamp, hosts] = saved.list;
  if (!(expect("gossamer") && expect("hosts") && expect("1") && expect("self") &&
        words >> saved.host && expect("promise") && words >> promise.number >> promise.node &&
        expect("stamp") &&
        words >> stamp.founded >> stamp.author.number >> stamp.author.node >> stamp.step))
    return std::nullopt;
  while (words >> word && (word == "voter" || word == "next"))
    words >> (word == "voter" ? hosts.voters : hosts.next).emplace_back();
  const bool is_whole = words && word == "end" && saved.list.exists() != hosts.voters.empty() &&
                        saved.host == host_name(saved.host);
  return is_whole ? std::optional(std::move(saved)) : std::nullopt;
}

std::string host_name(std::string_view text) {
  constexpr std::size_t bytes_max = 64;
  constexpr std::size_t hash_bytes = 9;
  const auto is_hidden = [](char letter) { return letter <= ' ' || letter > '~'; };
  std::string name(text);
  if (name.size() <= bytes_max && std::ranges::none_of(name, is_hidden)) return name;
  std::ranges::replace_if(name, is_hidden, '_');
  return fmt::format("{}~{:08x}", name.substr(0, bytes_max - hash_bytes),
                     static_cast<std::uint32_t>(siphash({}, text)));
}

}  // namespace gossamer::quorum
