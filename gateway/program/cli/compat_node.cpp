// Advises whether a Node project can keep its code and use the npm package socket.io-gossamer. It
// judges the project's release of socket.io, and packages and options that are known to matter.
#include "gateway/program/cli/compat_node.hpp"

#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <optional>
#include <string_view>
#include <vector>

namespace gossamer::cli {
namespace {

// The supported releases of socket.io, which gateway/npm_package/lib/base/releases.cjs enforces.
constexpr int supported_major = 4;
constexpr int supported_minor_min = 6;

/// These packages bring their own copy of socket.io.
constexpr std::array frameworks{"@nestjs/platform-socket.io", "@feathersjs/socketio",
                                "boardgame.io", "y-socket.io", "sails-hook-sockets"};

/// Whether a project runs unchanged. The values are an ordered scale from best to worst.
enum class fit { yes, perhaps, no };

struct remark {
  fit verdict;
  std::string text;
};

struct package_note {
  std::vector<std::string_view> names;
  fit verdict;
  std::string_view text;
};

constexpr std::string_view about_adapter =
    "your adapter is kept; remove it to let gossamer's cluster carry the broadcasts";
constexpr std::string_view about_ws_engine = "gossamer's WebSocket code replaces your `wsEngine`";
constexpr std::string_view about_webtransport =
    "gossamer has no WebTransport; use only polling and websocket";

const std::vector<package_note> package_notes{
    {{"uWebSockets.js", "uwebsockets.js", "hyper-express", "ultimate-express"},
     fit::perhaps,
     "a server with io.attachApp() does not run on gossamer; attach it to Node.js's HTTP server"},
    {{"engine.io"},
     fit::perhaps,
     "a server with io.bind(engine) does not run on gossamer; let Socket.IO make its engine"},
    {{"@feathersjs/socketio", "boardgame.io", "y-socket.io"},
     fit::yes,
     "it keeps its state in the process, so run one worker unless you share that state"},
    {{"eiows"}, fit::yes, about_ws_engine},
    {{"@fails-components/webtransport"}, fit::perhaps, about_webtransport},
    {{"@socket.io/sticky", "sticky-session"},
     fit::yes,
     "no longer needed, because any worker serves any client"},
    {{"@socket.io/cluster-adapter"},
     fit::yes,
     "no longer needed, because the workers are one server; it is kept until you remove it"},
    {{"@socket.io/pm2"}, fit::yes, "no longer needed, because the ordinary pm2 works"},
    {{"@socket.io/redis-adapter", "socket.io-redis", "@socket.io/redis-streams-adapter",
      "@socket.io/mongo-adapter", "@socket.io/postgres-adapter", "@socket.io/gcp-pubsub-adapter",
      "@socket.io/aws-sqs-adapter", "@socket.io/azure-service-bus-adapter"},
     fit::yes,
     about_adapter},
    {{"webpack", "esbuild", "rollup", "parcel", "tsup", "@vercel/ncc"},
     fit::yes,
     "if a bundle contains the socket.io server, the preload cannot find it; call attach(io)"},
};

std::optional<std::string> string_at(const boost::json::value* object, std::string_view key) {
  if (object == nullptr || !object->is_object()) return std::nullopt;
  const auto* const found = object->get_object().if_contains(key);
  if (found == nullptr || !found->is_string()) return std::nullopt;
  return std::string(found->get_string());
}

std::optional<std::string> declared_range(const node_project& project, std::string_view name) {
  for (const auto* const group : {"dependencies", "optionalDependencies", "devDependencies"}) {
    if (auto range = string_at(project.package.if_contains(group), name)) return range;
  }
  return std::nullopt;
}

/// Finds a package's folder as Node does: through symbolic links, and in each parent folder.
std::optional<std::filesystem::path> find_installed(const std::filesystem::path& start,
                                                    std::string_view name) {
  std::error_code error;
  for (auto ancestor = std::filesystem::canonical(start, error); !ancestor.empty();
       ancestor = ancestor.parent_path()) {
    auto folder = ancestor / "node_modules" / name;
    if (std::filesystem::exists(folder / "package.json", error)) return folder;
    if (!ancestor.has_relative_path()) break;
  }
  return std::nullopt;
}

std::optional<std::string> installed_socket_io(const std::filesystem::path& start) {
  const auto folder = find_installed(start, "socket.io");
  if (!folder) return std::nullopt;
  const auto text = read_small_file(*folder / "package.json", text_file_bytes_max);
  if (!text) return std::nullopt;
  boost::system::error_code error;
  const auto manifest = boost::json::parse(without_utf8_mark(*text), error);
  return string_at(&manifest, "version");
}

/// Removes a number and its dot from the start of `text`.
std::optional<int> take_number(std::string_view& text) {
  int number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{}) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  if (text.starts_with('.')) text.remove_prefix(1);
  return number;
}

/// Judges a version of socket.io, or a range such as `^4.7.0`, `~4.5` or `4.x`. Any other form of
/// range gives `perhaps`.
fit fit_of(std::string_view range) {
  if (range.find_first_of(" |/") != std::string_view::npos) return fit::perhaps;
  const bool allows_later_minor = range.starts_with('^');
  range.remove_prefix(std::min(range.find_first_not_of("^~=v"), range.size()));
  const auto major = take_number(range);
  if (!major) return fit::perhaps;
  if (*major != supported_major) return fit::no;
  const auto minor = take_number(range);
  if (minor && *minor >= supported_minor_min) return fit::yes;
  return !minor || allows_later_minor ? fit::perhaps : fit::no;
}

remark about_release(std::string_view name, std::string_view version,
                     std::string_view description) {
  remark judgement{fit_of(version), fmt::format("{}: {}", name, description)};
  if (judgement.verdict == fit::yes) return judgement;
  judgement.text += fmt::format("; gossamer needs {0}.{1} or a later {0}.x", supported_major,
                                supported_minor_min);
  if (judgement.verdict == fit::perhaps)
    judgement.text += ", so install the project and check again";
  return judgement;
}

std::vector<remark> judge_releases(const node_project& project) {
  std::vector<remark> remarks;
  if (const auto range = declared_range(project, "socket.io")) {
    const auto version = installed_socket_io(project.folder);
    remarks.push_back(version ? about_release("socket.io", *version, *version + " is installed")
                              : about_release("socket.io", *range, *range + " is declared"));
  }
  for (const auto* const name : frameworks) {
    if (!declared_range(project, name)) continue;
    auto folder = find_installed(project.folder, name);
    // boardgame.io has a recent socket.io, but its server uses the copy in koa-socket-2.
    if (folder && std::string_view(name) == "boardgame.io")
      folder = find_installed(*folder, "koa-socket-2").value_or(*folder);
    const auto version = folder ? installed_socket_io(*folder) : std::nullopt;
    remarks.push_back(about_release(name, version.value_or("*"),
                                    "its socket.io is " + version.value_or("not installed")));
  }
  return remarks;
}

void add_notes(const node_project& project, std::vector<remark>& remarks) {
  const auto add = [&remarks](fit verdict, std::string_view name, std::string_view text) {
    remarks.push_back({verdict, fmt::format("{}: {}", name, text)});
  };
  for (const auto& note : package_notes) {
    for (const auto name : note.names) {
      if (declared_range(project, name)) add(note.verdict, name, note.text);
    }
  }
  if (project.options.contains("adapter")) add(fit::yes, "adapter", about_adapter);
  if (project.options.contains("wsEngine")) add(fit::yes, "wsEngine", about_ws_engine);
  const auto* const transports = project.options.if_contains("transports");
  if (transports == nullptr || !transports->is_array()) return;
  for (const auto& transport : transports->get_array()) {
    if (transport == "webtransport") add(fit::no, "transports", about_webtransport);
  }
}

/// Returns the worst remark first, and nothing if the project has no Socket.IO server.
std::vector<remark> remarks_on(const node_project& project) {
  auto remarks = judge_releases(project);
  if (!remarks.empty()) add_notes(project, remarks);
  std::ranges::stable_sort(remarks, std::ranges::greater{}, &remark::verdict);
  return remarks;
}

}  // namespace

bool needs_change_for_node_package(const node_project& project) {
  return std::ranges::contains(remarks_on(project), fit::no, &remark::verdict);
}

bool uses_node_package(const node_project& project) {
  return declared_range(project, "socket.io-gossamer").has_value();
}

std::string advise_on_node_package(const node_project& project) {
  const auto remarks = remarks_on(project);
  if (remarks.empty()) return {};
  const auto worst = remarks.front().verdict;
  const auto* const verdict = worst == fit::yes       ? "can run unchanged"
                              : worst == fit::perhaps ? "may be able to run unchanged"
                                                      : "needs a change to run";
  auto text = fmt::format(
      "This project {} on the npm package socket.io-gossamer (docs/node.md):\n"
      "    npx --no -- gossamer run app.js\n",
      verdict);
  for (const auto& entry : remarks) text += fmt::format("  - {}\n", entry.text);
  return text +
         "This check does not read your code. If that keeps games, documents or users in\n"
         "variables, each worker has its own: see docs/affinity.md.\n";
}

}  // namespace gossamer::cli
