// Turns a file, a program's output or a DNS name into the addresses of seeds. Every source ends in
// `resolve`, so the answer is always asynchronous.
#include "runtime/discovery/seed_lookup.hpp"

#include "runtime/base/small_file.hpp"

#include <fmt/format.h>
#include <utility>
#include <variant>

namespace gossamer::discovery {

namespace {

seed_list read_seed_file(const std::string& path) {
  const auto content = read_small_file(path, seed_lookup::file_bytes_max);
  if (!content) return {.fault = content.error().message()};
  return read_seeds(*content, path);
}

}  // namespace

seed_lookup::seed_lookup(lane& home, const seed_source& source, std::string servers, finished done)
    : home_(home), servers_(std::move(servers)), done_(std::move(done)) {
  if (const auto* program = std::get_if<seed_program>(&source.location)) {
    program_.emplace(home, program->arguments, [this](const auto& result) { take_output(result); });
  } else if (const auto* file = std::get_if<seed_file>(&source.location)) {
    resolve(read_seed_file(file->path));
  } else if (const auto* name = std::get_if<dns_name>(&source.location)) {
    resolve({.names = {*name}});
  } else {
    resolve({.addresses = {std::get<membership::address>(source.location)}});
  }
}

void seed_lookup::take_output(const program_output::outcome& result) {
  seed_list seeds{.fault = result.fault};
  if (result.fault.empty()) seeds = read_seeds(result.output);
  if (!result.error_line.empty()) {
    seeds.fault +=
        fmt::format("{}it wrote to stderr: {}", seeds.fault.empty() ? "" : "; ", result.error_line);
  }
  resolve(std::move(seeds));
}

void seed_lookup::resolve(seed_list seeds) {
  auto add_known = [this, addresses = std::move(seeds.addresses),
                    fault = std::move(seeds.fault)](seed_answer answer) {
    answer.addresses.insert(answer.addresses.end(), addresses.begin(), addresses.end());
    if (!fault.empty()) answer.fault = fault;
    if (answer.addresses.empty() && answer.fault.empty()) answer.fault = "it has no addresses";
    const finished done = std::move(done_);
    done(std::move(answer));  // The call may destroy this object.
  };
  resolver_.emplace(home_, servers_, std::move(seeds.names), std::move(add_known));
}

}  // namespace gossamer::discovery
